"""Starts Gunicorn with the given arguments, and sends it requests. This is also its configuration."""

import os
import socket
import subprocess
import sys
import time
from threading import Thread

import main

ADDRESS = f"{os.environ['SERVICE']}.sock"
bind = f"unix:{ADDRESS}"


def post_fork(server, worker):
    main.configure()
    Thread(target=lambda: [main.report() for _ in main.ticks()], daemon=True).start()


def app(environ, start_response):
    main.burn(main.TICK_SECONDS / 100)
    start_response("200 OK", [])
    return []


if __name__ == "__main__":
    command = [sys.executable, "-m", "gunicorn", "--config=server.py", *sys.argv[1:], "server:app"]
    with subprocess.Popen(command) as gunicorn:
        time.sleep(5)
        for _ in main.ticks():
            for _ in range(10):
                with socket.socket(socket.AF_UNIX) as client:
                    client.connect(ADDRESS)
                    client.sendall(b"GET / HTTP/1.0\r\n\r\n")
                    assert b"200 OK" in client.makefile("rb").read()
        gunicorn.terminate()
