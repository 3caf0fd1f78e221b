"""Takes part in an election until standard input ends. One participant at a time is the leader."""

import sys
import threading

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

if len(sys.argv) != 3:
    sys.exit("expected the arguments: HOSTS NAME")
name = sys.argv[2]
client = KazooClient(sys.argv[1], timeout=15)
connected = threading.Event()
disconnected = threading.Event()


@client.add_listener
def on_state(state):
    if state == KazooState.CONNECTED:
        connected.set()
    else:
        connected.clear()
        disconnected.set()


def lead():
    # kazoo does not interrupt a leader that loses its connection, so the leader must check.
    disconnected.clear()
    if connected.is_set():
        print(name, "is the leader", flush=True)
        disconnected.wait()
        print(name, "is no longer the leader", flush=True)


def campaign():
    election = client.Election("/examples/python/election", name)
    while connected.wait():
        try:
            election.run(lead)
        except KazooException as error:
            print("retrying after", repr(error), file=sys.stderr)


client.start(timeout=60)
print(name, "is a candidate", flush=True)
threading.Thread(target=campaign, daemon=True).start()
sys.stdin.read()
client.stop()
