"""`Pool.submit_all()`: its batches, and its single requests after a batch has failed."""

import json
import os
import signal
import threading
from collections.abc import Callable

import pytest
from fronts import Handler, answer, front
from tenure import Pool, Problem
from tenure._request import _ask_with

CREATED = answer(200, {"created": True})
NO_ROUTE = answer(404, {"code": "NotFound"})


@pytest.mark.parametrize(("payload", "count", "sizes"), [(1, 2_001, [1_000, 1_000, 1]), ("é" * 4_000, 50, [41, 9])])
def test_a_batch_has_a_thousand_tasks_or_a_megabyte(payload: object, count: int, sizes: list) -> None:
    sent = []

    def reply(handler: Handler) -> None:
        tasks = json.loads(handler.sent)["tasks"]
        sent.append(len(tasks))
        assert len(handler.sent) <= 2**20
        handler.reply(200, {"tasks": [{"key": task["key"], "created": True} for task in tasks]})

    keys = [str(n) for n in range(count)]
    assert Pool(front(batch=[reply] * 3), "shop/sums").submit_all(dict.fromkeys(keys, payload)) == dict.fromkeys(
        keys, True
    )
    assert sent == sizes


@pytest.mark.parametrize("failure", [NO_ROUTE, answer(503, {})])
def test_tasks_are_sent_together_and_reported_by_key(failure: Callable) -> None:
    together = threading.Barrier(3)

    def reply(handler: Handler) -> None:
        together.wait()
        CREATED(handler)

    pool = Pool(front(batch=[failure], tasks=[reply] * 3), "shop/sums")
    assert list(pool.submit_all({"c": 1, "a": 2, "b": 3}).items()) == [("c", True), ("a", True), ("b", True)]
    assert pool.submit_all({}) == {}


def passing(then: Callable | None = None, stored: int | None = None) -> Callable:
    """Passes a request on to the agent, or only the first `stored` tasks of a batch. `then` replaces the reply."""

    def fault(handler: Handler) -> None:
        body = json.loads(handler.sent)
        if stored is not None:
            del body["tasks"][stored:]
        headers = {name: value for name, value in handler.headers.items() if name.lower().startswith("tenure-")}
        reply = _ask_with(headers, os.environ["ELECTION_API"] + handler.path, body, 60, None)
        (then or answer(200, reply))(handler)

    return fault


@pytest.mark.parametrize(
    "failure", [passing(answer(503, {}), stored=3), passing(Handler.drop)], ids=["partway", "lost"]
)
def test_a_failed_batch_reports_its_own_tasks_as_new_and_no_others(failure: Callable) -> None:
    repeat, conflict, stored, last = (f"{os.environ['TEST_KEY']}-{n}" for n in range(4))
    pool = Pool(front(batch=[passing(), failure], tasks=[passing()] * 4), "shop/batches")
    pool.submit_all({repeat: 1, conflict: 1})
    answers = pool.submit_all({repeat: 1, conflict: 2, stored: {"name": "é", "cents": 30}, last: 1})
    assert [repr(one) for one in answers.values()] == [
        "NotCreated(conflict=False)",
        "NotCreated(conflict=True)",
        "True",
        "True",
    ]


@pytest.mark.parametrize("replace", [False, True])
def test_a_single_task_whose_reply_is_lost_is_new_only_for_that_call(replace: bool) -> None:
    pool = Pool(front(tasks=[passing(Handler.drop), passing()] * 2), "shop/batches")
    assert pool.submit(1, os.environ["TEST_KEY"], replace) is True
    assert not pool.submit(1, os.environ["TEST_KEY"])


def test_a_throttled_task_is_sent_again_with_its_key() -> None:
    sent = []
    api = front(lambda event: sent.append(json.loads(event["body"])), batch=[NO_ROUTE], tasks=[answer(503, {})])
    with pytest.raises(Problem):  # no such pool
        Pool(api, "shop/none").submit_all({"a": 1}, replace=True)
    assert sent == [{"payload": 1, "key": "a", "replace": True}]


def test_a_refusal_stops_the_list() -> None:
    refusals = [answer(400, {"detail": "too large"})] * 100
    with pytest.raises(Problem, match="too large"):
        Pool(front(batch=[NO_ROUTE], tasks=refusals), "shop/sums").submit_all({str(n): n for n in range(100)})
    assert len(refusals) >= 100 - 32


def test_the_agent_refuses_nan_as_it_does_for_one_task() -> None:
    with pytest.raises(Problem, match="JSON"):
        Pool(os.environ["ELECTION_API"], "shop/nan").submit_all({"a": float("nan")})


def test_ctrl_c_stops_the_list() -> None:
    pool, sent, resumed = Pool(front(batch=[NO_ROUTE]), "shop/sums"), [], threading.Event()
    main, before = threading.get_ident(), set(threading.enumerate())

    def submit(_call: dict, _payload: int, key: str, _replace: bool) -> None:
        sent.append(key)
        if key == "0":
            signal.pthread_kill(main, signal.SIGINT)
        resumed.wait()

    pool._submit = submit
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        pool.submit_all({str(n): n for n in range(100)})
    threads = [
        thread
        for thread in set(threading.enumerate()) - before
        if thread.is_alive() and "process_request" not in thread.name
    ]
    assert all(thread.daemon for thread in threads)
    resumed.set()
    for thread in threads:
        thread.join()
    assert len(sent) <= 32
