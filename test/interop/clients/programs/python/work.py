import time


def burn():
    end = time.thread_time() + 3
    state = 1
    while time.thread_time() < end:
        for _ in range(100_000):
            state = state * 31 % 1_000_003


def main():
    start = time.monotonic()
    burn()
    print(f"burn took {(time.monotonic() - start) * 1000:.0f} ms", flush=True)


if __name__ == "__main__":
    main()
