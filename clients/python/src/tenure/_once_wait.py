"""Waits until the server answers a call of a `Once`, or lets it start its work."""

import functools
import math
import os
import random
import time
from typing import Any

from ._clock import Stamp
from ._errors import InputMismatch, LockTimeout, LockUnavailable, OutcomeUnknown, Problem, ResultNotStored
from ._once_lease import OnceLease
from ._once_routes import _OnceRoutes, _pause_after
from ._once_traffic import _Waiters
from ._process import _process
from ._responses import _having
from ._retry import _Backoff
from ._settings import GRACE_S, POLL_S, log
from ._waiting import Wait
from ._watch import _watch_of

WAIT_FRACTION = 0.75  # of an invocation's remaining time
EXPLAIN_AFTER_S = 1  # Lambda's default timeout is 3 s
SHORT_INVOCATION_S = 60  # its starts never pause, because work that starts late would be killed
BACK_OFF_AFTER_S = 3
MAX_BACKOFF_S = 20
FOLLOW_S = 30  # a waiter that does not poll still asks this often, in case the poller's event loop has stopped


class _OnceWait:
    def __init__(self, routes: _OnceRoutes, key: str | None, fields: dict[str, Any], timeout_s: float) -> None:
        self.waiters: _Waiters = _process().shared((routes.url, key), _Waiters())
        self._routes, self._fields = routes, fields
        self._watch = _watch_of(routes.url, key)
        self._began = self._failing_since = time.monotonic()
        self._starts_until = self._began + routes.left_s() * WAIT_FRACTION
        self._waits_until = min(self._starts_until, self._began + timeout_s)
        # After the timeout, a key that is free is still taken.
        self._asks_until = min(self._starts_until, self._waits_until + GRACE_S)
        self._backoff = _Backoff(f"{routes.url}/start", 1)
        self._holder: str | None = None
        self._failure: Exception | None = None

    async def run(self, wait: Wait) -> OnceLease | dict[str, Any]:
        """Returns the lease under which the work must run, or the answer with the result."""
        try:
            while True:
                try:
                    answer = await self._ask(wait)
                except (Problem, OSError) as error:
                    await self._pause(wait, error)
                    until = self._waits_until
                else:
                    if answer is not None:
                        return answer
                    until = self._asks_until
                if time.monotonic() >= until:
                    raise self._ended() from self._failure
        except OutcomeUnknown, InputMismatch, ResultNotStored:
            self.waiters.wake_all()
            raise
        finally:
            self.waiters.leave(self)
            self._routes.traffic.held_up.discard(self)

    async def _ask(self, wait: Wait) -> OnceLease | dict[str, Any] | None:
        """Returns None if the call must ask again at once."""
        routes = self._routes
        within_s = self._asks_until + GRACE_S - time.monotonic()
        reply = await routes.ask(wait, routes.traffic.starts, self._send, within_s)
        if reply is None:
            await wait([], min(routes.traffic.pause_s(), POLL_S, self._asks_until - time.monotonic()))
            return None
        sent, answer = reply
        self._failure, self._holder, self._backoff.failures = None, None, 0
        if answer["state"] == "ready":
            routes.attempt = answer["attempt"]
            return None
        if answer["state"] == "done":
            self.waiters.wake_all()
            return answer
        lease = OnceLease(routes, answer["grant"], sent)
        is_in_time = lease._has_time() and time.monotonic() < self._starts_until
        return lease if is_in_time else None

    def _send(self, timeout_s: float) -> tuple[Stamp, dict[str, Any]] | None:
        """Sends nothing if a try could start while starts are paused."""
        routes = self._routes
        if routes.attempt is not None and not self._may_end_soon() and routes.traffic.pause_s() > 0:
            return None
        body = {**self._fields, **routes.remaining(), **self._watch.fields()}
        return Stamp(), _having("state", routes.post("start", body, timeout_s))

    async def _pause(self, wait: Wait, error: Problem | OSError) -> None:
        """Raises an error that a retry cannot help."""
        left_s = self._waits_until - time.monotonic()
        if isinstance(error, Problem) and error.code == "Held":
            self._watch.saw(error.body["version"])
            self._failure, self._holder, self._backoff.failures = None, error.body.get("holder"), 0
            self._routes.traffic.held_up.discard(self)
            self._explain()
            polls, woken = self.waiters.join(self)
            poll_s = error.body["retryAfterMs"] / 1000 * random.SystemRandom().uniform(0.75, 1)
            await wait([woken], min(poll_s if polls else FOLLOW_S, left_s))
        elif self._routes.retries(error):
            self._failure, self._holder = error, None
            if self._backoff.failures == 0:
                self._failing_since = time.monotonic()
            self._backoff.failed(error)
            # A refused start backs off further than other requests, so that those of other processes go first.
            self._routes.traffic.held_up.add(self)
            overdue_s = max(0, time.monotonic() - self._failing_since - BACK_OFF_AFTER_S)
            longest_s = min(overdue_s, MAX_BACKOFF_S) if isinstance(error, Problem) else 0
            await wait([], min(_pause_after(self._backoff) + random.SystemRandom().uniform(0, longest_s), left_s))
        else:
            raise error

    def _lacks_context(self) -> bool:
        return self._routes.left_s() == math.inf and "AWS_LAMBDA_FUNCTION_NAME" in os.environ

    def _may_end_soon(self) -> bool:
        return self._routes.left_s() < SHORT_INVOCATION_S or self._lacks_context()

    def _explain(self) -> None:
        if self._lacks_context() and time.monotonic() - self._began >= EXPLAIN_AFTER_S:
            _warn_of_unknown_timeout(self._routes.url.rpartition("/")[2])

    def _ended(self) -> LockTimeout | LockUnavailable:
        held = f"Its work is run by {self._holder}." if self._holder else "No live runner was seen."
        failed = f" The last request failed: {self._failure}" if self._failure else ""
        kind = LockTimeout if self._holder else LockUnavailable
        error = kind(f"The wait for {self._routes.title} has ended, and this call has not run its work. {held}{failed}")
        error.holder = self._holder
        return error


@functools.cache
def _warn_of_unknown_timeout(name: str) -> None:
    log.warning(
        "This function waits for another try of Once %r. If that try has crashed, the wait lasts for its lease, and "
        "begins again after each timeout. Pass Lambda's `context`, so that leases and waits fit the timeout.",
        name,
    )
