import hashlib
import json
import os
import sys
import time
from itertools import repeat

import pyroscope

TICK_SECONDS = 0.5
OBJECT_BYTES = 512
LENGTH = OBJECT_BYTES - sys.getsizeof(b"")
WORKERS = int(os.environ["WORKERS"])
DATA = b"x" * 2**20


def work():
    pyroscope.configure(
        application_name=os.environ["SERVICE"],
        server_address=os.environ["SERVER_URL"],
        basic_auth_username=os.environ["PYROSCOPE_BASIC_AUTH_USER"],
        basic_auth_password=os.environ["PYROSCOPE_BASIC_AUTH_PASSWORD"],
        gil_only=False,
        mem_enabled=True,
        # At the default rate, a point would have 100 samples, and often be 20% off by chance.
        sample_rate=400 // min(WORKERS, 2),
    )
    held = [bytes(LENGTH) for _ in range(2**19 // WORKERS)]
    allocated = 0
    due = time.monotonic()
    end = due + int(os.environ["RUN_SECONDS"])
    while time.monotonic() < end:
        burn(with_gil)
        burn(without_gil)
        for _ in repeat(None, 32_768 // WORKERS):
            bytes(LENGTH)
        allocated += 32_768 // WORKERS
        report(allocated, len(held))
        due += TICK_SECONDS
        time.sleep(max(0, due - time.monotonic()))


def burn(step):
    end = time.thread_time() + TICK_SECONDS / 20 / min(WORKERS, 2)
    while time.thread_time() < end:
        step()


def with_gil():
    # Counting would allocate numbers, and so add to the memory profile.
    for _ in repeat(None, 200_000):
        pass


def without_gil():
    hashlib.sha512(DATA)


def report(allocated, held):
    with open("/proc/thread-self/schedstat", "rb", buffering=0) as file:
        running, waiting, _ = map(int, file.read(100).split())
    reading = {
        "pid": os.getpid(),
        "unixMs": time.time() * 1000,
        "cpuNanos": running,
        "runnableNanos": running + waiting,
        "allocatedObjects": allocated,
        "allocatedBytes": allocated * OBJECT_BYTES,
        "heldObjects": held,
        "heldBytes": held * OBJECT_BYTES,
    }
    # A single write keeps the lines of the workers apart.
    os.write(1, f"{json.dumps(reading)}\n".encode())


# As under Gunicorn, each worker starts the SDK after the fork, and all have the same labels.
for _ in range(WORKERS):
    if os.fork() == 0:
        work()
        os._exit(0)
    time.sleep(TICK_SECONDS / WORKERS)
for _ in range(WORKERS):
    assert os.wait()[1] == 0
