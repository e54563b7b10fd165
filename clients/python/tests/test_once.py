"""`Once` against a real agent. The routes' own rules are tested in their simulation."""

import asyncio
import logging
import os
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import boto3
import pytest
from fronts import Handler, forward, front, throttled
from support import LONG_MS, agent, background, code_at, eventually, hang, own_key, python, spy, until
from tenure import InputMismatch, LockTimeout, LockUnavailable, Once, OnceLease, OutcomeUnknown, ResultNotStored, once

NEVER = {"safe_to_repeat": False}


def charge(api: str | None = None, key: str | None = None, **options: Any) -> Once:
    """This test's key. Its lease is long, so a key that becomes free was released."""
    return Once(api or agent(), "charges", key or own_key(), **{"lease_ms": LONG_MS, **options})


def fails(error: Exception) -> Callable:
    def work(_: object) -> str | None:
        raise error

    return work


def reply_lost(route: str) -> dict:
    def fault(handler: Handler) -> None:
        forward({"rawPath": handler.path, "body": handler.sent})
        handler.drop()

    return {route: [None, fault] if route == "start" else [fault]}


class Context:
    def __init__(self, left_ms: int) -> None:
        self.ends_at = time.monotonic() + left_ms / 1000

    def get_remaining_time_in_millis(self) -> int:
        return int((self.ends_at - time.monotonic()) * 1000)


def test_a_first_call_takes_three_requests_and_a_duplicate_one() -> None:
    sent = []
    one = charge(sign=spy(lambda route, _: sent.append(route)))
    assert one.run(lambda _: {"id": 2**70, "to": "Zoë"}, input={"cents": 30}, **NEVER) == {"id": 2**70, "to": "Zoë"}
    assert one.run(hang, input={"cents": 30.0}, **NEVER)["id"] == 2**70
    assert sent == ["start", "start", "finish", "start"]
    with pytest.raises(InputMismatch):
        one.run(hang, input={"cents": 31}, **NEVER)


def test_twenty_duplicates_get_one_result_and_only_one_of_them_polls() -> None:
    polls, runs = [], []
    one = charge(sign=spy(lambda _, body: "seen" in body and polls.append(body["id"])))

    def work(_: object) -> str | None:
        runs.append(1)
        until(lambda: max(map(polls.count, polls), default=0) >= 8)
        assert sum(polls.count(caller) > 3 for caller in set(polls)) == 1
        return "paid"

    with ThreadPoolExecutor(20) as threads:
        assert list(threads.map(lambda _: one.run(work, **NEVER), range(20))) == ["paid"] * 20
    assert runs == [1]


def test_an_error_blocks_the_key_unless_it_proves_that_nothing_has_happened() -> None:
    def is_refused(error: Exception) -> bool:
        return isinstance(error, ConnectionRefusedError)

    for error in (ConnectionRefusedError(), TimeoutError()):
        with pytest.raises(type(error)):
            charge().run(fails(error), safe_to_repeat=is_refused)
    with pytest.raises(OutcomeUnknown) as unknown:
        charge().run(hang, safe_to_repeat=is_refused)
    assert charge().run(lambda lease: lease.token, safe_to_repeat=True) > unknown.value.token


@pytest.mark.parametrize("route", ["start", "finish"])
def test_a_lost_reply_runs_the_work_once(route: str) -> None:
    runs = []
    assert charge(front(**reply_lost(route))).run(lambda _: runs.append(1) or "paid", **NEVER) == "paid"
    assert runs == [1]


def test_a_call_that_gives_up_after_a_lost_reply_leaves_the_key_free() -> None:
    faults = reply_lost("start")["start"] + [throttled] * 1000
    with pytest.raises(LockUnavailable):
        charge(front(start=faults), timeout=1).run(hang, **NEVER)
    assert charge(timeout=20).run(lambda _: "paid", **NEVER) == "paid"


def test_a_result_that_is_not_json_is_in_the_error_and_its_work_is_done() -> None:
    value = {"secret": object()}
    with pytest.raises(ResultNotStored) as first:
        charge().run(lambda _: value, **NEVER)
    assert first.value.returned is value
    with pytest.raises(ResultNotStored):
        charge().run(hang, safe_to_repeat=True)


def test_a_completion_commits_with_its_transaction_or_not_at_all() -> None:
    dynamodb = boto3.client("dynamodb", region_name="eu-west-1")
    item = {"pk": {"S": own_key()}, "sk": {"S": "debit"}}
    debit = {"Put": {"TableName": "python", "Item": item, "ConditionExpression": "attribute_not_exists(pk)"}}

    def work(lease: OnceLease) -> str | None:
        try:
            lease.write(dynamodb, [debit, lease.complete("paid")])
        except dynamodb.exceptions.TransactionCanceledException:
            return "declined"

    def unsent(lease: OnceLease) -> str:
        lease.complete("paid")
        return "paid"

    assert charge().run(work, safe_to_repeat=True) == "paid"
    assert charge(key=f"{own_key()} again").run(work, safe_to_repeat=True) == "declined"
    with pytest.raises(OutcomeUnknown):
        charge(key=f"{own_key()} unsent").run(unsent, safe_to_repeat=True)


def test_the_decorator_finds_the_context_and_fits_the_lease_and_the_wait_to_it() -> None:
    bodies = []
    options = {"key": lambda event, _: event["id"], "sign": spy(lambda _, body: bodies.append(body)), **NEVER}

    @once(agent(), "charges", **options)
    def handler(event: dict, context: Context, *, lease: OnceLease) -> bool:
        return lease.held()

    assert handler({"id": own_key()}, Context(60_000)) is True
    assert 0 < bodies[0]["remainingMs"] <= 60_000
    began = threading.Event()
    background(lambda: charge(key=f"{own_key()} slow").run(lambda _: (began.set(), hang()), **NEVER))
    began.wait()
    with pytest.raises((LockTimeout, LockUnavailable)):
        handler({"id": f"{own_key()} slow"}, Context(1_000))


def test_work_that_outlives_its_invocation_still_repeats_its_result() -> None:
    context = Context(8_000)

    def work(_: object) -> str:
        until(lambda: context.get_remaining_time_in_millis() < -10)
        return "paid"

    assert charge(front(finish=[throttled])).run(work, context=context, **NEVER) == "paid"


def test_the_manuals_program_charges_once() -> None:
    program = code_at("once-python").replace("order-17", own_key())
    first, second = python("-c", program), python("-c", program)
    assert (first.stdout, first.stderr) == ("charging\n{'charge': 'ch_42'}\n", "")
    assert (second.stdout, second.stderr) == ("{'charge': 'ch_42'}\n", "")


def test_the_manuals_handler_debits_each_order_once() -> None:
    os.environ["AWS_DEFAULT_REGION"] = "eu-west-1"
    module = {}
    exec(code_at("once-python-decorator"), module)
    for name, cents in [("tea", 300), ("tea", 300), ("milk", 50)]:
        order = {"id": f"{own_key()} {name}", "account": own_key(), "cents": cents}
        assert module["handler"](order, Context(60_000)) == {"paid": cents}
    key = {"pk": {"S": f"account#{own_key()}"}, "sk": {"S": "balance"}}
    item = module["dynamodb"].get_item(TableName="python", Key=key, ConsistentRead=True)["Item"]
    assert item["cents"] == {"N": "-350"}


def test_a_function_without_its_context_says_why_it_waits(caplog: pytest.LogCaptureFixture) -> None:
    os.environ["AWS_LAMBDA_FUNCTION_NAME"] = "charger"
    began = threading.Event()
    background(lambda: charge().run(lambda _: (began.set(), hang()), **NEVER))
    began.wait()
    with caplog.at_level(logging.WARNING, "tenure"):
        background(lambda: charge().run(hang, **NEVER))
        until(lambda: "Pass Lambda's `context`" in caplog.text)


def test_many_coroutines_share_a_limited_number_of_requests() -> None:
    in_flight, most, guard = [0], [0], threading.Lock()

    def counted(handler: Handler) -> None:
        with guard:
            in_flight[0] += 1
            most[0] = max(most[0], in_flight[0])
        reply = forward({"rawPath": handler.path, "body": handler.sent})
        with guard:
            in_flight[0] -= 1
        handler.reply(*reply)

    api = front(start=[counted] * 1000)

    async def main() -> list:
        calls = (
            charge(api, f"{own_key()} {n}").run_async(lambda _, n=n: asyncio.sleep(0, n), **NEVER) for n in range(60)
        )
        return await asyncio.gather(*calls)

    assert asyncio.run(main()) == list(range(60))
    assert 1 < most[0] <= 16


@pytest.mark.parametrize(("held_up", "is_paused"), [(15, False), (16, True)])
def test_only_many_throttled_starts_give_way_to_a_running_try(held_up: int, is_paused: bool) -> None:
    began, go_on, faults = threading.Event(), threading.Event(), []
    api = front(start=faults)
    first = background(lambda: charge(api).run(lambda _: (began.set(), go_on.wait()), **NEVER))
    began.wait()
    traffic = charge(api)._call(False, None, None)._routes.traffic
    faults.extend([throttled] * 10_000)
    calls = [background(lambda n=n: charge(api, f"{own_key()} {n}").run(lambda _: 1, **NEVER)) for n in range(held_up)]
    until(lambda: len(traffic.held_up) == held_up)
    assert (traffic.pause_s() > 0) == is_paused
    faults.clear()
    go_on.set()
    for call in (first, *calls):
        call.join()
    assert not traffic.held_up


def test_a_cancellation_frees_an_unstarted_key_and_keeps_a_finished_result() -> None:
    async def cancelled_at(route: str, key: str) -> None:
        reached, go_on = threading.Event(), threading.Event()

        def delayed(handler: Handler) -> None:
            reached.set()
            go_on.wait()
            handler.reply(*forward({"rawPath": handler.path, "body": handler.sent}))

        def refused(handler: Handler) -> None:
            reached.set()
            throttled(handler)

        api = front(start=[None, delayed]) if route == "start" else front(finish=[refused] * 3)
        task = asyncio.create_task(charge(api, key).run_async(lambda _: asyncio.sleep(0, "first"), **NEVER))
        await eventually(reached.is_set)
        task.cancel()
        go_on.set()
        await asyncio.wait([task])
        assert task.cancelled()

    for route, expected in {"start": "second", "finish": "first"}.items():
        key = f"{own_key()} {route}"
        asyncio.run(cancelled_at(route, key))
        assert charge(key=key, timeout=30).run(lambda _: "second", **NEVER) == expected


@pytest.mark.parametrize("options", [{"safe_to_repeat": None}, {"safe_to_repeat": ValueError}, {**NEVER, "context": 3}])
def test_bad_options_are_refused_before_any_request(options: dict) -> None:
    with pytest.raises(TypeError):
        charge("http://127.0.0.1:1").run(hang, **options)
