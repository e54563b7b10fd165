"""A held lock."""

import math
import threading
import time
from typing import Any

from ._clock import Stamp
from ._errors import LockLost
from ._lock_routes import _LockRoutes
from ._streak import _streak_of
from ._term import Term


class LockLease(Term):
    """A held `Lock`, which a thread renews until it is released.

    fence: an item for boto3's `transact_write_items`, which cancels the transaction once another holder has started.
    token: the fencing token, for other databases.
    lost: a threading.Event, which is set when the lock is lost.
    """

    _ASKED_FOR = ("resigned",)

    def __init__(self, routes: _LockRoutes, won: dict[str, Any], attempt: str) -> None:
        super().__init__(routes, won["term"], attempt, won["beat"], won.get("fence"))
        self.token: int = won["term"]
        self.lost = threading.Event()
        self._released = False
        self._streak = _streak_of(routes.url, routes.key)
        self._acquired_at = time.monotonic()
        self._work_began: Stamp | None = None

    def remaining_ms(self) -> float:
        left_ms = super().remaining_ms()
        if self._work_began is None:
            return left_ms
        allowed_ms = self.lease.max_hold_ms - self._work_began.elapsed_ms()
        if allowed_ms <= 0:
            with self._lock:
                self._end(f"held for longer than max_hold_ms, which is {self.lease.max_hold_ms}")
        return max(0, min(left_ms, allowed_ms))

    def begin(self, limit_s: float = math.inf) -> bool:
        began = super().begin(limit_s)
        if began:
            self._work_began = Stamp()
            threading.Thread(target=self._await_end, daemon=True).start()
        return began

    def release(self) -> None:
        """Releases the lock, once. If the API cannot be reached, that is logged, and the lease expires."""
        if not self._released:
            self._released = True
            self.resign()
            self._streak.released(self._acquired_at)
            self.lease.line().released()

    def __enter__(self) -> LockLease:
        return self

    def __exit__(self, kind: object = None, *_: object) -> None:
        self.release()
        if kind is None and self.lost.is_set():
            raise LockLost(f"{self.lease.title} was lost before its work had ended ({self.why}).{self._measured}")

    def _await_end(self) -> None:
        """Notices the expiry on time, even while a heartbeat hangs."""
        while not self._over.wait(self.remaining_ms() / 1000):
            pass
        self._log_loss()

    def _title(self) -> str:
        return str(self.lease.title)

    def _is_silent(self) -> bool:
        return False

    def _end(self, why: str) -> None:
        super()._end(why)
        if self.why != "resigned":
            self.lost.set()
