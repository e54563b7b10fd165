"""The pool driver of Python. See clients.ts."""

import os
import sys
from decimal import Decimal
from typing import Any

from tenure import NotCreated, Pool


def handle(payload: str) -> object:
    print(payload, "starts", flush=True)
    if payload == "slow":
        sys.stdin.read()
    print(payload, "ends", flush=True)
    return {"large": "x" * 10_000, "not-json": Decimal(1)}.get(payload, payload)


def report(answer: bool | NotCreated) -> None:
    if answer is True:
        print("new")
    elif isinstance(answer, NotCreated) and not answer:
        print("conflict" if answer.conflict else "repeat")


pool: Any = Pool(os.environ["API"], f"{os.environ['NAME']}/sums")  # type: ignore[no-untyped-call]
action, *payloads = sys.argv[1:]
if action == "work":
    pool.work(handle)
else:
    for payload in payloads:
        report(pool.submit(payload, "single"))
    for payload in payloads:
        report(pool.submit_all({"listed": payload})["listed"])
