"""Orders a process's waiters."""

import math
import threading
from collections.abc import Callable


class _Line:
    """The waiters of one process for one lock. Only the first one polls.

    Each waiter is represented by the event that wakes it.
    """

    def __init__(self) -> None:
        self.holder: str | None = None  # at the last answer
        self.answered_at = -math.inf
        self._waits: dict[threading.Event, Callable[[], None]] = {}
        self._guard = threading.RLock()

    def join(self, woken: threading.Event, on_first: Callable[[], None]) -> None:
        with self._guard:
            self._waits[woken] = on_first
            if self.first() is woken:
                self.holder = None
                on_first()

    def leave(self, woken: threading.Event) -> None:
        with self._guard:
            was_first = self.first() is woken
            self._waits.pop(woken, None)
            following = self.first()
            if was_first and following is not None:
                self._waits[following]()

    def released(self) -> None:
        """Wakes the first waiter, because this process has released the lock."""
        self.holder = None
        woken = self.first()
        if woken is not None:
            woken.set()

    def first(self) -> threading.Event | None:
        with self._guard:
            return next(iter(self._waits), None)
