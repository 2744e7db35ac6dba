"""Handles requests that compute and wait in several ways for a second each."""

import asyncio
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pyroscope


def burn():
    end = time.thread_time() + 1
    while time.thread_time() < end:
        pass


def sleep():
    time.sleep(1)


def in_pool():
    burn()


def handle_request():
    burn()
    sleep()
    with ThreadPoolExecutor() as pool:
        pool.submit(in_pool)


def serve(route):
    with pyroscope.tag_wrapper({"endpoint": route}):
        return handle_request()


async def awaiting_task():
    with pyroscope.tag_wrapper({"endpoint": "/export"}):
        await asyncio.sleep(2)


async def other_task():
    burn()


async def run_tasks():
    await asyncio.gather(awaiting_task(), other_task())


pyroscope.configure(
    application_name=os.environ["SERVICE"],
    server_address=os.environ["SERVER_URL"],
    basic_auth_username=os.environ["PYROSCOPE_BASIC_AUTH_USER"],
    basic_auth_password=os.environ["PYROSCOPE_BASIC_AUTH_PASSWORD"],
    oncpu="waiting" not in sys.argv,
    gil_only="gil-only" in sys.argv,
    cpu_implementation=getattr(pyroscope.ProfilerImplementation, "Signal" if "signal" in sys.argv else "PySpy"),
)
time.sleep(1)  # The sampler starts in the background.
serve("/export")
asyncio.run(run_tasks())
time.sleep(12)  # The SDK uploads every 10 seconds.
