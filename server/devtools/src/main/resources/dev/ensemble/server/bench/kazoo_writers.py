"""Clients of kazoo that write through one address until standard input ends.

kazoo_writers.py ADDRESS CLIENTS PAUSE_MILLIS

Each client is a process. Prints the totals: writes acknowledged, requests failed, failed requests
that were done, connections ended.
"""

import logging
import multiprocessing
import sys
import time
from multiprocessing.synchronize import Event

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, NodeExistsError


def write(address: str, number: int, pause: float, stop: Event, results: multiprocessing.Queue) -> None:
    logging.disable(logging.CRITICAL)
    client = KazooClient(address, timeout=30)
    ended = 0

    def state_changed(state: str) -> None:
        nonlocal ended
        ended += state == "SUSPENDED"

    client.start(timeout=60)
    path = f"/kazoo-{number}"
    try:
        client.retry(client.create, path, b"")
    except NodeExistsError:
        pass
    client.add_listener(state_changed)
    version = client.retry(client.exists, path).version
    acknowledged = failed = done = 0
    while not stop.is_set():
        try:
            version = client.set(path, b"x" * 100, version).version
            acknowledged += 1
        except ConnectionLoss:
            failed += 1
            time.sleep(0.2)
            found = client.retry(client.exists, path).version
            done += found > version
            version = found
        time.sleep(pause)
    results.put((acknowledged, failed, done, ended))
    client.stop()


def main() -> None:
    address, clients, pause = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]) / 1000
    stop = multiprocessing.Event()
    results: multiprocessing.Queue = multiprocessing.Queue()
    for number in range(clients):
        arguments = (address, number, pause, stop, results)
        multiprocessing.Process(target=write, args=arguments, daemon=True).start()
    sys.stdin.read()
    stop.set()
    print(*map(sum, zip(*(results.get(timeout=60) for _ in range(clients)))))


if __name__ == "__main__":
    main()
