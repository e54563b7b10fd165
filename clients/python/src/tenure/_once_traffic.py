"""Limits and orders the requests of a process's `Once` calls, so that load alone leaves no outcome unknown."""

import collections
import contextvars
import math
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

MAX_STARTS = 16  # requests in flight
MAX_OUTCOMES = 32
OVERLOAD = 16  # starts that are held up at the same time
PAUSE_S = 1
LONG_PAUSE_S = 4  # outlasts a round of heartbeats, which shows how much the running tries need


class _RequestQueue:
    """Sends requests in order, on a limited number of threads. A thread ends when the queue is empty."""

    def __init__(self, limit: int) -> None:
        self._spare = limit
        self._queued: collections.deque[tuple[Future[Any], Callable[[], Any]]] = collections.deque()
        self._guard = threading.RLock()

    def submit[T](self, send: Callable[[], T]) -> Future[T]:
        """Cancelling the future withdraws a request that has not been sent."""
        future: Future[T] = Future()
        context = contextvars.copy_context()
        with self._guard:
            if self._spare > 0:
                threading.Thread(target=self._work, daemon=True).start()
                self._spare -= 1
            self._queued.append((future, lambda: context.run(send)))
        return future

    def _work(self) -> None:
        while True:
            with self._guard:
                if not self._queued:
                    self._spare += 1
                    return
                future, send = self._queued.popleft()
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(send())
                except BaseException as error:
                    future.set_exception(error)


class _Traffic:
    """The requests to one API. Heartbeats and outcomes have a queue of their own, so they never wait for starts.

    While many starts are held up by failures, each failure pauses all starts, which leaves the capacity to the
    running tries. A few starts crowd nothing out, and cause no pause.
    """

    def __init__(self) -> None:
        self.starts = _RequestQueue(MAX_STARTS)
        self.outcomes = _RequestQueue(MAX_OUTCOMES)
        self.running: set[object] = set()
        self.held_up: set[object] = set()
        self._paused_until = -math.inf

    def note_failure(self, is_refused_lease: bool) -> None:
        pause_s = LONG_PAUSE_S if is_refused_lease else PAUSE_S
        self._paused_until = max(self._paused_until, time.monotonic() + pause_s)

    def pause_s(self) -> float:
        """For how long no try may start, unless the running ones end sooner."""
        is_overloaded = self.running and len(self.held_up) >= OVERLOAD
        return max(0, self._paused_until - time.monotonic()) if is_overloaded else 0


class _Waiters:
    """The calls of a process that wait for one key. The first one polls, and wakes the others when the key changes."""

    def __init__(self) -> None:
        self._wake_ups: dict[object, Future[None]] = {}
        self._guard = threading.RLock()

    def join(self, call: object) -> tuple[bool, Future[None]]:
        """Returns whether this call polls, and a future that is done when it should ask again."""
        with self._guard:
            woken = self._wake_ups[call] = Future[None]()
            return next(iter(self._wake_ups)) is call, woken

    def leave(self, call: object) -> None:
        with self._guard:
            has_polled = next(iter(self._wake_ups), None) is call
            self._wake_ups.pop(call, None)
            if has_polled and self._wake_ups:
                _wake(next(iter(self._wake_ups.values())))

    def wake_all(self) -> None:
        with self._guard:
            for woken in list(self._wake_ups.values()):
                _wake(woken)


def _wake(woken: Future[None]) -> None:
    if not woken.done():
        woken.set_result(None)
