"""A lost lease is logged once, with what was measured."""

import os
import time

import pytest
from fronts import answer, front, throttled
from support import lock, own_key, until
from tenure import Lease, LockLost, Problem
from tenure._clock import Stamp
from tenure._loss import _LossMeter


def test_a_lock_names_its_failed_heartbeats(caplog: pytest.LogCaptureFixture) -> None:
    faults = []
    measured = r"Failed heartbeats: 1\. The last failure: .*Rate Exceeded"
    with pytest.raises(LockLost, match=measured), lock(front(heartbeat=faults), lease_ms=8000) as lease:
        faults.extend([throttled, answer(409, {"code": "LeadershipLost"})])
        assert lease.lost.wait()
    until(lambda: "was lost" in caplog.text)
    assert caplog.text.count("was lost (superseded). ") == 1


@pytest.mark.parametrize("jump_s, losses", [(0, 0), (3600, 1)])
def test_a_term_logs_a_loss_but_no_resignation(caplog: pytest.LogCaptureFixture, jump_s: int, losses: int) -> None:
    with Lease(os.environ["ELECTION_API"], own_key(), "ada").acquire() as term:
        wall = time.time
        time.time = lambda: wall() + jump_s
    assert not term.held()
    assert caplog.text.count("was lost") == caplog.text.count("The wall clock jumped") == losses


def test_a_stall_during_a_request_is_a_stall_until_a_heartbeat_succeeds() -> None:
    now = [0.0]
    time.monotonic = time.time = lambda: now[0]
    meter = _LossMeter()
    meter.running(5, sends=True)
    now[0] = 20
    assert "ran 15.0 s late" in meter.explain()
    assert "no reply" not in meter.explain()
    meter.running(3)
    meter.landed(Stamp())
    assert meter.explain() == ""


@pytest.mark.parametrize(
    "waits, unanswered_s",
    [
        ([(0.1, Problem(429, {}))] * 17, None),
        ([(1, Problem(429, {})), (1, Problem(503, {})), (0.9, None)], None),
        ([(2, TimeoutError()), (0.1, Problem(429, {}))], 2.0),
        ([(0.1, Problem(429, {})), (2, TimeoutError()), (1, None)], 3.0),
        ([(4, ConnectionResetError()), (1, None)], 5.0),
        ([(1, OSError()), (1, OSError()), (0.1, Problem(429, {}))], 2.0),
    ],
)
def test_only_heartbeats_without_a_reply_count_as_unanswered(
    waits: list[tuple[float, Exception | None]], unanswered_s: float | None
) -> None:
    now = [0.0]
    time.monotonic = time.time = lambda: now[0]
    meter = _LossMeter()
    for wait_s, error in waits:
        meter.running(5, sends=True)
        now[0] += wait_s
        if error is not None:
            meter.failed(error)
    assert ("no reply" in meter.explain()) == (unanswered_s is not None)
    assert unanswered_s is None or f"no reply for {unanswered_s} s" in meter.explain()
