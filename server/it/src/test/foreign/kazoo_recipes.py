"""Recipes of kazoo that two clients use without a pause until standard input ends.

kazoo_recipes.py SERVERS

Two threads count under a lock, an election has one winner throughout, and a watch sees the last
value of the counter. Prints the counts of locks, writes and connections that ended, and fails if a
recipe or a session did.
"""

import logging
import sys
import threading
import time
from collections import Counter

from kazoo.client import KazooClient

SESSION_SECONDS = 30
TURN_SECONDS = 1.0


def main() -> None:
    logging.basicConfig(level=logging.ERROR)
    states: Counter[str] = Counter()
    problems: list[str] = []
    stop = threading.Event()
    turns = holders = written = 0
    seen = b""

    clients = [KazooClient(sys.argv[1], timeout=SESSION_SECONDS) for _ in range(2)]
    for client in clients:
        client.start(timeout=60)
        client.add_listener(lambda state: states.update([state]))
    clients[0].ensure_path("/kazoo/counter")

    @clients[1].DataWatch("/kazoo/counter")
    def changed(data: bytes, _stat: object) -> None:
        nonlocal seen
        seen = data

    def count(client: KazooClient) -> None:
        nonlocal turns, holders, written
        try:
            while not stop.is_set():
                with client.Lock("/kazoo/lock"):
                    holders += 1
                    if holders != 1:
                        problems.append(f"{holders} hold the lock")
                    turns += 1
                    end = time.monotonic() + TURN_SECONDS
                    while time.monotonic() < end:
                        written += 1
                        client.set("/kazoo/counter", b"%d" % written)
                    holders -= 1
        except Exception as e:  # Whatever a recipe raises is a result.
            problems.append(f"the lock failed: {e!r}")

    elected = threading.Event()

    def lead() -> None:
        elected.set()
        stop.wait()

    election = clients[0].Election("/kazoo/election", "first")
    threads = [threading.Thread(target=election.run, args=(lead,))]
    threads += [threading.Thread(target=count, args=(client,)) for client in clients]
    for thread in threads:
        thread.start()
    elected.wait(60)
    print("started", flush=True)
    sys.stdin.read()
    contenders = clients[1].retry(clients[1].Election("/kazoo/election").contenders)
    if contenders != ["first"]:
        problems.append(f"the election has {contenders}")
    stop.set()
    for thread in threads:
        thread.join(60)
    end = time.monotonic() + 60
    while seen != b"%d" % written and time.monotonic() < end:
        time.sleep(0.1)
    if seen != b"%d" % written:
        problems.append(f"the watch saw {seen!r} last, not {written}")
    if states["LOST"]:
        problems.append("a session has ended")
    print(f"locks {turns}, writes {written}, connections ended {states['SUSPENDED']}")
    for client in clients:
        client.stop()
    if problems:
        sys.exit("\n".join(problems))


if __name__ == "__main__":
    main()
