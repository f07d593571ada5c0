"""Shows on a terminal what a benchmark is doing, and for how long."""
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

CLEAR_LINE = "\r\033[K"


@contextmanager
def progress(task: str, detail: Callable[[], str] = str) -> Iterator[None]:
    if not sys.stderr.isatty():
        yield
        return
    start = time.monotonic()
    done = threading.Event()

    def show() -> None:
        while not done.wait(1):
            print(f"{CLEAR_LINE}{task}, {time.monotonic() - start:.0f} s{detail()}", end="", file=sys.stderr, flush=True)

    thread = threading.Thread(target=show)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        print(CLEAR_LINE, end="", file=sys.stderr, flush=True)
