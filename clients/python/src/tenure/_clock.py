"""Measures time across a sleep of the machine."""

import time


class Stamp:
    """One moment on both clocks."""

    def __init__(self) -> None:
        self.mono = time.monotonic()
        self.wall = time.time()

    def elapsed_ms(self) -> float:
        return max(time.monotonic() - self.mono, time.time() - self.wall) * 1000
