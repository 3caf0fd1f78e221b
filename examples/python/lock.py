"""Holds a lock until standard input ends, and appends each input line to a shared ledger file.

A holder that is paused can lose the lock without noticing. So it sends a fencing token with every
write, and the ledger rejects a token that is lower than one it has already seen.
"""

import fcntl
import sys

from kazoo.client import KazooClient


def append(ledger, token, text):
    """Stands for the protected system, which must compare the token and write in one step."""
    with open(ledger, "a+", encoding="utf-8") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        file.seek(0)
        if any(int(line.split(" ")[0]) > token for line in file):
            return False
        file.write(f"{token} {text}\n")
        return True


if len(sys.argv) != 3:
    sys.exit("expected the arguments: HOSTS LEDGER_FILE")
client = KazooClient(sys.argv[1], timeout=15)
client.start(timeout=60)
lock = client.Lock("/examples/python/lock")
print("waiting for the lock", flush=True)
with lock:
    # The zxid that created the holder's znode. Each later holder has a higher one.
    token = client.retry(client.exists, f"{lock.path}/{lock.node}").czxid
    print("acquired the lock with token", token, flush=True)
    for line in sys.stdin:
        if not append(sys.argv[2], token, line.rstrip("\n")):
            print("rejected: the lock has a newer holder", flush=True)
            break
        print("written", flush=True)
client.stop()
