"""Sends the requests of one call of a `Once`."""

import math
import time
from collections.abc import Callable
from typing import Any

from ._errors import InputMismatch, OutcomeUnknown, Problem, ResultNotStored
from ._lock_routes import _LockRoutes
from ._once_traffic import _RequestQueue, _Traffic
from ._process import _process
from ._responses import _having
from ._retry import _Backoff
from ._settings import GRACE_S
from ._waiting import Wait

_ERRORS = {"OutcomeUnknown": OutcomeUnknown, "InputMismatch": InputMismatch, "ResultNotStored": ResultNotStored}
MAX_REMAINING_MS = 900_000


class _OnceRoutes:
    """ends_at: the timeout of the function's invocation on the monotonic clock, or infinity."""

    def __init__(self, routes: _LockRoutes, ends_at: float) -> None:
        self.title, self.url, self.retries = routes.title, routes.url, routes._retries
        self.traffic: _Traffic = _process().shared((routes.api, "once"), _Traffic())
        self.attempt: str | None = None  # drawn by the server
        self._routes = routes
        self._ends_at = ends_at

    def left_s(self) -> float:
        return self._ends_at - time.monotonic()

    def remaining(self) -> dict[str, int]:
        """The field by which the server fits a lease to the invocation."""
        left_ms = self.left_s() * 1000
        return {} if left_ms == math.inf else {"remainingMs": round(min(MAX_REMAINING_MS, max(1, left_ms)))}

    def post(self, what: str, body: dict[str, Any], timeout_s: float) -> Any:
        call = {"id": self._routes.candidate} | ({} if self.attempt is None else {"attempt": self.attempt})
        try:
            return self._routes._post(what, {**call, **body}, timeout_s, {})
        except (Problem, OSError) as error:
            if self.retries(error):
                self.traffic.note_failure(what in ("start", "heartbeat") and isinstance(error, Problem))
            if not isinstance(error, Problem) or error.code not in _ERRORS:
                raise
            answer = _ERRORS[error.code](str(error))
            answer.token = error.body.get("term")
            raise answer from None

    async def ask[T](self, wait: Wait, queue: _RequestQueue, send: Callable[[float], T], within_s: float) -> T:
        """Calls `send` with its timeout, in its turn.

        A short invocation cannot tell a lost response from a cold server, so it sends a copy beside a slow request.
        """
        left_s = max(0.1, self.left_s())
        is_short = left_s <= 3 * GRACE_S
        until = time.monotonic() + min(within_s, left_s)
        replies = [queue.submit(lambda: send(left_s if is_short else GRACE_S))]
        try:
            if is_short:
                await wait(replies, left_s / 3)
                if replies[0].running():
                    replies.append(queue.submit(lambda: send(left_s)))
            await wait(replies, until - time.monotonic())
            for reply in replies:
                if reply.done():
                    return reply.result()
            raise TimeoutError("no answer in time")
        finally:
            for reply in replies:
                reply.cancel()

    async def insist(self, wait: Wait, what: str, field: str, body: dict[str, Any], for_s: float) -> dict[str, Any]:
        """Repeats a request that ends a try, for that long after its first failure, or until the invocation's end."""
        if self.left_s() <= 0:  # Lambda froze this call, and has thawed it for a later invocation
            self._ends_at = math.inf
        backoff = _Backoff(f"{self.url}/{what}", 1)
        until = self._ends_at - 0.1
        while True:
            try:
                answer = await self.ask(wait, self.traffic.outcomes, lambda s: self.post(what, body, s), math.inf)
                return _having(field, answer)
            except (Problem, OSError) as error:
                until = min(until, time.monotonic() + for_s)
                backoff.failed(error)
                pause_s = _pause_after(backoff)
                if not self.retries(error) or time.monotonic() + pause_s >= until:
                    raise
            await wait([], pause_s)


def _pause_after(backoff: _Backoff) -> float:
    """The first retry follows at once, because a function has little time."""
    return backoff.delay_s() if backoff.failures > 1 else 0.01
