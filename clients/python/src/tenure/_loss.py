"""Measures why the heartbeats of a term have stopped."""

import math
import time

from ._clock import Stamp
from ._errors import Problem

NORMAL_DELAY_S = 0.25  # shorter delays get no sentence


class _LossMeter:
    """What has happened since the last successful heartbeat. The term's lock guards it."""

    def __init__(self) -> None:
        self._ran_at = time.monotonic()
        self._sent_at = self._ran_at
        self._expected_at = math.inf
        self.landed(Stamp())

    def landed(self, sent: Stamp) -> None:
        self._since = sent
        self._stalled_s = 0.0
        self._unanswered_s = 0.0
        self._waited_s = 0.0  # since the last failure; a reply may still end this wait
        self._slowest_reply_s = 0.0
        self._failures = 0
        self._last_failure: Exception | None = None
        self._is_waiting_for_reply = False

    def running(self, within_s: float, *, sends: bool = False) -> None:
        """Notes that the heartbeat thread is running, and must run again within `within_s`."""
        self._advance()
        self._expected_at = self._ran_at + within_s
        if sends:
            self._sent_at = self._ran_at
            self._is_waiting_for_reply = True

    def failed(self, error: Exception) -> None:
        self._advance()
        if isinstance(getattr(error, "reason", error), TimeoutError):
            return  # a timeout is still no reply
        # Only a failure with an HTTP status was a reply.
        reply_s = self._ran_at - self._sent_at if isinstance(error, Problem) else 0.0
        self._unanswered_s += max(0.0, self._waited_s - reply_s)
        self._waited_s = 0.0
        self._slowest_reply_s = max(self._slowest_reply_s, reply_s)
        self._failures += 1
        self._last_failure = error
        self._is_waiting_for_reply = False

    def explain(self) -> str:
        """A sentence for each measurement that matters. Each begins with a space, to follow a message."""
        self._advance()
        jump_s = time.time() - self._since.wall - (self._ran_at - self._since.mono)
        # The lease may have ended while a slow reply was on its way.
        is_overdue = self._waited_s > self._slowest_reply_s + NORMAL_DELAY_S
        unanswered_s = self._unanswered_s + (self._waited_s if is_overdue else 0.0)
        text = ""
        if self._stalled_s > NORMAL_DELAY_S:
            text += (
                f" The heartbeat thread ran {self._stalled_s:.1f} s late: a call held the GIL, or the process was "
                "frozen or short of CPU."
            )
        if jump_s > NORMAL_DELAY_S:
            text += f" The wall clock jumped {jump_s:.1f} s ahead: it was set, or the machine was suspended."
        if unanswered_s > NORMAL_DELAY_S:
            text += f" Heartbeats had no reply for {unanswered_s:.1f} s."
        if self._failures:
            text += f" Failed heartbeats: {self._failures}. The last failure: {self._last_failure}"
        return text

    def _advance(self) -> None:
        """A stalled process cannot read a reply, so that time does not count against the API."""
        now = time.monotonic()
        late_s = now - self._expected_at
        self._stalled_s = max(self._stalled_s, late_s)
        if self._is_waiting_for_reply and late_s <= NORMAL_DELAY_S:
            self._waited_s += now - self._ran_at
        self._ran_at = now
