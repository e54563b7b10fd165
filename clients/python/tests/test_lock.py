"""Holding a `Lock`."""

import contextlib
import os
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from urllib.error import URLError

import pytest
from fronts import front
from support import (
    LONG_MS,
    agent,
    background,
    hang,
    in_fork,
    lock,
    manual_program,
    own_key,
    python,
    spy,
)
from tenure import Lease, Lock, LockLost, LockTimeout, Problem


def test_the_manuals_program_loses_no_update() -> None:
    with ThreadPoolExecutor(3) as threads:
        runs = list(threads.map(lambda _: python("-c", manual_program()), range(3)))
    assert sorted(run.stdout or run.stderr for run in runs) == [f"The total is {n}\n" for n in (30, 60, 90)]


def test_is_renewed_names_its_holder_and_leaves_other_keys_free() -> None:
    with (
        lock(id="first", lease_ms=8000) as lease,
        lock(key="../ü #" + own_key(), timeout=0),
    ):
        for timeout in (0, 12):
            with pytest.raises(LockTimeout, match="held by first") as raised:
                lock(timeout=timeout).acquire()
            assert raised.value.holder == "first"
            assert lease.held()
    assert not lease.held()
    assert not lease.lost.is_set()


def test_is_no_longer_renewed_after_its_longest_hold() -> None:
    with pytest.raises(LockLost, match=r"max_hold_ms, which is 100\)"):
        with (
            lock(max_hold_ms=100, lease_ms=8000) as hung,
            lock(max_hold_ms=LONG_MS) as lease,
        ):
            assert (hung.lost.is_set(), hung.held(), lease.held()) == (
                True,
                False,
                True,
            )


@pytest.mark.parametrize("hold, gap, timeout, paused", [(1, 0, None, 1.5), (0.1, 0.5, None, 0), (1, 0, 0, 0)])
def test_pauses_only_if_it_has_mostly_held_the_lock(
    hold: float, gap: float, timeout: int | None, paused: float
) -> None:
    now, pauses = 0, []
    time.monotonic = lambda: now
    time.sleep = pauses.append
    for _ in range(6):
        with lock(timeout=timeout):
            now += hold
        now += gap
    assert sum(pauses) == paused


def test_can_be_shared_by_threads_and_is_released_when_the_work_raises() -> None:
    shared, tokens = lock(), []

    def work() -> None:
        with contextlib.suppress(SystemExit), shared as lease:
            tokens.append(lease.token)
            raise SystemExit

    for thread in [background(work) for _ in range(3)]:
        thread.join()
    assert tokens[0] < tokens[1] < tokens[2]


def test_a_forked_child_is_a_rival_with_its_own_id() -> None:
    ids = []
    shared = lock(timeout=0, sign=spy(lambda _, body: ids.append(body["id"])))

    def child() -> None:
        with pytest.raises(LockTimeout), shared:
            pass
        assert f"-{os.getpid()}-" in ids[-1]

    with shared:
        in_fork(child)
    assert len(set(ids)) == 1


@pytest.mark.parametrize(
    "kind, text",
    [
        (
            LockLost,
            r"^Lock 'orders' with key .* was lost .*\(expired\)\. Heartbeats had no reply for [\d.]+ s\.",
        ),
        (KeyError, "mine"),
    ],
)
def test_reports_a_loss_while_its_heartbeats_hang_unless_the_work_raises(kind: type, text: str) -> None:
    faults = []
    with (
        pytest.raises(kind, match=text),
        lock(front(heartbeat=faults), lease_ms=8000) as lease,
    ):
        faults.extend([hang] * 20)
        assert lease.lost.wait()
        assert not lease.held()
        if kind is KeyError:
            raise KeyError("mine")


@pytest.mark.parametrize(
    "call, kind, text",
    [
        (
            lambda: Lease("http://127.0.0.1:1", "billing", "a").post("acquire", {}, 5),
            URLError,
            None,
        ),
        (lambda: Lock("127.0.0.1:1", "orders"), ValueError, "api must be"),
        (lambda: lock(key=17), TypeError, "key must be a string, but is 17"),
        (lambda: lock(timeout=-1), ValueError, "timeout must be"),
        (lambda: lock(max_hold_ms=0), ValueError, "max_hold_ms must be"),
        (lambda: Lock(agent(), "others").acquire(), Problem, "others"),
    ],
)
def test_refuses_bad_input(call: Callable, kind: type, text: str | None) -> None:
    with pytest.raises(kind, match=text):
        call()


def test_is_not_reentrant() -> None:
    one = lock()
    with one, pytest.raises(RuntimeError, match="not reentrant"), one:
        pass
