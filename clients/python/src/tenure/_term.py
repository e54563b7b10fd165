"""Renews and releases a lease."""

import math
import threading
import time
from typing import Any

from ._clock import Stamp
from ._errors import Problem
from ._loss import _LossMeter
from ._responses import _having
from ._retry import _Backoff, _is_transient
from ._settings import DRAIN_MS, RESIGN_MS, log

SILENT = " Heartbeats had stopped, because held() was not called for a whole lease."


class Term:
    """One term of a `Lease`. `number` is the fencing token, and `fence` an item for boto3's `transact_write_items`."""

    _ASKED_FOR: tuple[str, ...] = ("resigned", "yielded")  # the ends that are no loss

    def __init__(self, lease, number, attempt, beat, fence: Any = None):
        self.lease = lease
        self.number = number
        self.attempt = attempt
        self.fence = fence
        self.why: str | None = None  # how it ended
        self._backoff = _Backoff(f"{lease.url}/heartbeat", min(4, lease.renew_ms / 3000))
        self._beat = beat
        self._successor = None  # the successor that an operator has named
        self._held_from = None  # when the last applied heartbeat was sent
        self._hold_ms = 0
        self._asked = Stamp()
        self._meter = _LossMeter()
        self._measured = ""  # the sentences on why it was lost
        self._must_log_loss = False
        self._lock = threading.Lock()  # guards the fields above
        self._sending = threading.Lock()  # one write of this term at a time
        self._over = threading.Event()  # the work must stop
        self._yielded = None  # when a hand-over began
        self._final = threading.Event()  # no more heartbeats
        self._thread = threading.Thread(target=self._heartbeats, daemon=True)

    def held(self) -> bool:
        """True while the work may go on. A pause may come right after it: writes carry `number`.

        Calling it shows that the work is alive: heartbeats stop if it is not called for a whole lease.
        """
        with self._lock:
            self._asked = Stamp()
        return self.remaining_ms() > 0

    def remaining_ms(self) -> float:
        """How long the work may go on without another heartbeat; 0 once it may not. Never rises again from 0."""
        with self._lock:
            if self._over.is_set() or self._held_from is None:
                return 0
            left = self._hold_ms - self.lease.step_down_ms - self._held_from.elapsed_ms()
            if left > 0:
                return left
            self._end("expired")
        self._log_loss()
        return 0

    def resign(self, to: str | None = None) -> bool:
        """Releases the lease. Call it when the work has ended. True if this term is known to be over in the record.

        The lease is reserved for the candidate `to`, if given; else for the candidate that an operator has named.
        """
        self.remaining_ms()  # notices an expiry during a pause
        with self._lock:
            self._end("resigned")
            heir = to or self._successor
        backoff = _Backoff(f"{self.lease.url}/resign", 1)
        with self._sending:
            began = Stamp()
            while True:
                try:
                    _having("released", self._send("resign", **({"to": heir} if heir else {})))
                    return True
                except (Problem, OSError) as error:
                    backoff.failed(error)
                    retries = _is_transient(error) or (isinstance(error, Problem) and error.code == "BeatTaken")
                if not retries or (backoff.failures >= 3 and began.elapsed_ms() >= RESIGN_MS):
                    return False  # the others wait for the lease to expire
                time.sleep(backoff.delay_s())

    def begin(self, limit_s: float = math.inf) -> bool:
        """Sends the first heartbeat: an election alone starts no lease."""
        began = Stamp()
        while not self._over.is_set() and began.elapsed_ms() < min(self.lease.lease_ms, limit_s * 1000):
            if self._heartbeat() is True and self.remaining_ms() > 0:
                self._thread.start()
                return True
            self._over.wait(self._backoff.delay_s())
        self.resign()
        return False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.resign()

    def _heartbeats(self):
        """Sends heartbeats at a fixed rate: the next one is due `renew_ms` after the last one was sent."""
        sent = Stamp()
        while not self._wait(self._pause_s(sent)):
            if not self._is_draining() and (self.remaining_ms() <= 0 or self._is_silent()):
                with self._lock:
                    self._meter.running(math.inf)
                    self._measured = self._measured if self._over.is_set() else SILENT
                return  # the lease is expiring or has expired
            sent = Stamp()
            if self._heartbeat() == "taken":
                self._heartbeat()  # an earlier try was applied without a reply, so send the next one now
            self._log_loss()

    def _wait(self, pause_s: float) -> bool:
        with self._lock:
            self._meter.running(pause_s)
        return self._final.wait(pause_s)

    def _pause_s(self, sent: Stamp) -> float:
        due_s = max(0.0, self.lease.renew_ms - sent.elapsed_ms()) / 1000
        return min(due_s, self._backoff.delay_s()) if self._backoff.failures else due_s

    def _is_silent(self) -> bool:
        with self._lock:
            return self._asked.elapsed_ms() > self.lease.lease_ms

    def _is_draining(self):
        """After a hand-over has begun, the lease is renewed while the work finishes, for at most DRAIN_MS."""
        with self._lock:
            if self._yielded is None or self._yielded.elapsed_ms() >= DRAIN_MS:
                return False
            return self._held_from.elapsed_ms() < self._hold_ms

    def _heartbeat(self):
        """Sends one heartbeat. Only a 200 extends the lease; a missing reply neither extends nor ends it."""
        with self._sending:
            if self._final.is_set():
                return False
            stamp = Stamp()
            with self._lock:
                self._meter.running(2 * self._timeout_s(), sends=True)  # the timeout applies to connecting and to reading
            try:
                answer = _having("holdMs", self._send("heartbeat"))
            except Problem as problem:
                if problem.code == "LeadershipLost":
                    with self._lock:
                        self._end(problem.body.get("reason", "superseded"))
                elif problem.code != "BeatTaken":
                    self._failed(problem)
                return "taken" if problem.code == "BeatTaken" else False
            except OSError as error:
                self._failed(error)
                return False
            self._backoff.failures = 0
        if self._held_from is not None and self.remaining_ms() <= 0 and not self._is_draining():
            return False  # a reply after the deadline does not revive the term
        with self._lock:
            self._held_from, self._hold_ms = stamp, answer["holdMs"]
            self._meter.landed(stamp)
            if answer["yields"]:
                self._successor = answer.get("challenger", {}).get("to")
                self._yielded = self._yielded or Stamp()
                self._end("yielded")  # an operator has challenged: stop the work, then resign
        return True

    def _failed(self, error: Exception) -> None:
        self._backoff.failed(error)
        with self._lock:
            self._meter.failed(error)

    def _timeout_s(self) -> float:
        return max(0.1, self.lease.renew_ms * 0.0009)  # a slow reply still counts

    def _title(self) -> str:
        return f"Term {self.number} of {self.lease.url}"

    def _log_loss(self) -> None:
        """Logs a loss once, outside the lock, because a log handler may call this term."""
        with self._lock:
            must_log, self._must_log_loss = self._must_log_loss, False
        if must_log:
            log.warning("%s was lost (%s).%s", self._title(), self.why, self._measured)

    def _send(self, what, **more):
        self._beat += 1
        body = {"id": self.lease.candidate, "term": self.number, "attempt": self.attempt, "beat": self._beat, **more}
        return self.lease.post(what, body, timeout_s=self._timeout_s())

    def _end(self, why):
        if not self._over.is_set():
            self.why = why
            if why not in self._ASKED_FOR and self._thread.ident is not None:  # the work has begun
                self._measured += self._meter.explain()
                self._must_log_loss = True
            self._over.set()
        if why != "yielded":
            self._final.set()
