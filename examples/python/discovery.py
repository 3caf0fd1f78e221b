"""Registers an address until standard input ends, and prints all addresses whenever they change."""

import sys
import uuid
from urllib.parse import quote, unquote

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import NodeExistsError

SERVICE = "/examples/python/instances"

if len(sys.argv) != 3:
    sys.exit("expected the arguments: HOSTS ADDRESS")
client = KazooClient(sys.argv[1], timeout=15)
# The name is unique, so that a restarted instance does not mistake its predecessor's znode for its own.
path = f"{SERVICE}/{quote(sys.argv[2], safe=':')}@{uuid.uuid4()}"


def register():
    try:
        client.retry(client.create, path, ephemeral=True, makepath=True)
    except NodeExistsError:
        pass  # The session has survived, and so has its znode.


@client.add_listener
def on_state(state):
    # The session may have expired in the meantime. A listener must not block.
    if state == KazooState.CONNECTED:
        client.handler.spawn(register)


client.start(timeout=60)
client.retry(client.ensure_path, SERVICE)


@client.ChildrenWatch(SERVICE)
def show(children):
    addresses = sorted(unquote(child.split("@")[0]) for child in children)
    print(f"instances: [{', '.join(addresses)}]", flush=True)


sys.stdin.read()
client.stop()
