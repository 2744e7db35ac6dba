import hashlib
import json
import multiprocessing
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from itertools import repeat
from threading import Thread

import pyroscope

TICK_SECONDS = 0.5
OBJECT_BYTES = 512
LENGTH = OBJECT_BYTES - sys.getsizeof(b"")
WORKERS = int(os.environ.get("WORKERS", "1"))
SECONDS = int(os.environ["RUN_SECONDS"])
DATA = b"x" * 2**18


def configure():
    recommended = dict(cpu_implementation=pyroscope.ProfilerImplementation.Signal, mem_enabled=True)
    assert pyroscope.configure(
        application_name=os.environ["SERVICE"],
        server_address=os.environ["SERVER_URL"],
        basic_auth_username=os.environ.get("PYROSCOPE_BASIC_AUTH_USER", ""),
        basic_auth_password=os.environ.get("PYROSCOPE_BASIC_AUTH_PASSWORD", ""),
        **recommended | eval(f"dict({os.environ.get('OPTIONS', '')})", vars(pyroscope)),
    )


def work():
    configure()
    held = [bytes(LENGTH) for _ in range(2**19 // WORKERS)]
    allocated = 0
    pool = ThreadPoolExecutor(4)
    for _ in ticks():
        seconds = TICK_SECONDS / 10 / min(WORKERS, 2)
        match os.environ.get("THREADS"):
            case "pool":
                list(pool.map(burn, [seconds / 4] * 4))
            case "short":
                # Like a server with a thread per request: none lives for a whole sampling period.
                for _ in range(10):
                    thread = Thread(target=burn, args=[seconds / 10])
                    thread.start()
                    thread.join()
            case _:
                burn(seconds)
        for _ in repeat(None, 32_768 // WORKERS):
            bytes(LENGTH)
        allocated += 32_768 // WORKERS
        report(allocated, len(held))


def ticks():
    start = time.monotonic()
    for tick in range(int(SECONDS / TICK_SECONDS) + 1):
        time.sleep(max(0, start + tick * TICK_SECONDS - time.monotonic()))
        yield


def burn(seconds):
    for step in with_gil, without_gil:
        end = time.thread_time() + seconds / 2
        while time.thread_time() < end:
            step()


def with_gil():
    # Counting would allocate numbers, and so add to the memory profile.
    for _ in repeat(None, 50_000):
        pass


def without_gil():
    hashlib.sha512(DATA)


def report(allocated=0, held=0):
    with open("/proc/thread-self/schedstat", "rb", buffering=0) as file:
        _, waiting, _ = map(int, file.read(100).split())
    reading = {
        "pid": os.getpid(),
        "unixMs": time.time() * 1000,
        "cpuNanos": time.process_time_ns(),
        "runnableNanos": time.process_time_ns() + waiting,
        "wallNanos": time.monotonic_ns(),
        "allocatedObjects": allocated,
        "allocatedBytes": allocated * OBJECT_BYTES,
        "heldObjects": held,
        "heldBytes": held * OBJECT_BYTES,
    }
    # A single write keeps the lines of the workers apart.
    os.write(1, f"{json.dumps(reading)}\n".encode())


if __name__ == "__main__":
    # Each worker starts the SDK after the fork, and all have the same labels.
    workers = [multiprocessing.get_context("fork").Process(target=work) for _ in range(WORKERS)]
    for worker in workers:
        worker.start()
        time.sleep(TICK_SECONDS / WORKERS)
    for worker in workers:
        worker.join()
        assert worker.exitcode == 0
