"""This tiny shop sends its profiles to Hearth. Every version after 1.0.0 has a performance bug."""

import os
import time

import pyroscope

VERSION = os.environ.get("APP_VERSION", "1.0.0")
ORDER_COUNT = int(os.environ.get("ORDERS", "1000"))

CATALOG = [(f"product-{i}", i * 7919 % 10_000) for i in range(20_000)]
PRICES = dict(CATALOG)


def main():
    pyroscope.configure(
        application_name="shop-python",
        server_address=os.environ.get("PYROSCOPE_SERVER_ADDRESS", "http://localhost:4040"),
        # A server with authentication needs a token as the password, and any user name.
        basic_auth_username=os.environ.get("PYROSCOPE_BASIC_AUTH_USER", ""),
        basic_auth_password=os.environ.get("PYROSCOPE_BASIC_AUTH_PASSWORD", ""),
        # Hearth recognizes releases by this label.
        tags={"version": VERSION},
        # Unlike the default profiler, this one does not count waiting for a core as CPU time.
        cpu_implementation=pyroscope.ProfilerImplementation.Signal,
    )

    start = time.thread_time()
    for _ in range(ORDER_COUNT):
        handle_order()
        time.sleep(0.05)
    # You can compare the flame graph with what the operating system has counted.
    print(f"{ORDER_COUNT} orders used {(time.thread_time() - start) * 1000:.0f} ms of CPU time")

    # Upload the last seconds too.
    pyroscope.shutdown()


def handle_order():
    cart = CATALOG[-50:]
    total = price_cart(cart)
    return total, recommend(total / len(cart))


def price_cart(cart):
    total = 0
    for name, _ in cart:
        total += PRICES[name] if VERSION == "1.0.0" else scan_for_price(name)
    return total


def scan_for_price(wanted):
    """This is the bug: it searches the whole catalog instead of using the dictionary."""
    return next(cents for name, cents in CATALOG if name == wanted)


def recommend(cents):
    """Returns the products whose prices are closest to the given one."""
    return sorted(CATALOG, key=lambda product: abs(product[1] - cents))[:5]


if __name__ == "__main__":
    main()
