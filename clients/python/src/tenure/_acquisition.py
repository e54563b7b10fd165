"""Waits for a lease."""

import math
import random
import secrets
import threading
import time
from typing import Any

from ._errors import Problem
from ._responses import _having
from ._retry import _Backoff, _RetryLog
from ._routes import _Routes
from ._settings import GRACE_S, REFUSALS, WAIT_MS
from ._term import Term
from ._watch import _Watch


class _Acquisition:
    """One wait for a term."""

    def __init__(self, routes: _Routes, stop: threading.Event, watch: _Watch, timeout_s: float = math.inf) -> None:
        self.office: dict[str, Any] = {}  # who held it at the last answer
        self.failure: Exception | None = None  # of the last request
        self._routes = routes
        self._stop = stop
        self._watch = watch
        self._deadline = time.monotonic() + timeout_s
        self._attempt = secrets.token_urlsafe(12)
        self._retry_after_s = 0.0
        self._log = _RetryLog()

    def win(self) -> Term | None:
        backoff = _Backoff(f"{self._routes.url}/acquire")
        while not self._stop.is_set():
            is_last_try = self.left_s() == 0
            try:
                term = self._try()
                if term is not None:
                    return term
                self.failure, backoff.failures = None, 0
                self._pause()
            except (Problem, OSError) as error:
                lapsed = self.office and isinstance(error, Problem) and error.status == 403
                if not self._routes._retries(error) and not (lapsed and backoff.failures < REFUSALS):
                    raise
                self.failure = error  # the outcome is unknown, so the attempt stays the same
                backoff.failed(error)
                self._stop.wait(min(backoff.delay_s(), self.left_s()))
            if self.left_s() == 0 and (is_last_try or not self._is_queued()):
                break
        return None

    def left_s(self) -> float:
        return max(0.0, self._deadline - time.monotonic())

    def _try(self) -> Term | None:
        self._retry_after_s = 0.0
        try:
            term = self._term(_having("term", self._request()))
            if self._begin(term):
                return term
            if not self._stop.is_set():
                self._log.warn(term.why, "%s: a term ended before its work began (%s).", self._routes.url, term.why)
        except Problem as problem:
            if problem.code == "Held":
                self._refused(problem.body)
                return None
            if problem.code not in ("AttemptUsed", "LeadershipLost"):
                raise
            self._log.failed(f"{self._routes.url}/acquire", problem)
        self._attempt = secrets.token_urlsafe(12)
        return None

    def _wish(self, wait_ms: int) -> dict[str, Any]:
        return {
            "id": self._routes.candidate,
            "attempt": self._attempt,
            "leaseMs": self._routes.lease_ms,
            "renewMs": self._routes.renew_ms,
            "waitMs": wait_ms,
            **self._watch.fields(),
        }

    def _request(self) -> Any:
        wait_ms = WAIT_MS if self._routes.long_poll else 0
        return self._routes.post("acquire", self._wish(wait_ms), timeout_s=wait_ms / 1000 + 10)

    def _term(self, won: dict[str, Any]) -> Term:
        return Term(self._routes, won["term"], self._attempt, won["beat"], won.get("fence"))

    def _begin(self, term: Term) -> bool:
        return term.begin(self.left_s() + GRACE_S)

    def _refused(self, refusal: dict[str, Any]) -> None:
        self.office = refusal["office"]
        self._watch.saw(self.office["version"])
        self._retry_after_s = max(0.01, refusal.get("retryAfterMs", math.inf) / 1000)

    def _is_queued(self) -> bool:
        """Whether the last request was answered with `Held`, so that one more must end the wait."""
        return self._retry_after_s > 0

    def _pause(self) -> None:
        if not self._routes.long_poll:
            self._stop.wait(self._poll_s(self._routes.renew_ms / 1000))

    def _poll_s(self, longest_s: float) -> float:
        return min(longest_s * random.SystemRandom().uniform(0.5, 1), self._retry_after_s, self.left_s())
