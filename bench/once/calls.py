"""Calls one key from several threads at once, and prints how many got the result and how often the work ran."""

import json
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

system, key, calls, work_s = sys.argv[1:]
runs: list[str] = []


class Context:
    def get_remaining_time_in_millis(self) -> int:
        return 60_000


def charge(order: dict[str, str], _context: Context) -> str:
    runs.append(order["id"])
    time.sleep(float(work_s))
    return "paid"


def with_tenure() -> tuple[Callable[..., Any], tuple[type[Exception], ...]]:
    from tenure import once

    decorate = once(
        os.environ["LEASE_API"],
        "charges",
        key=lambda order, _: order["id"],
        input=lambda order, _: order,
        safe_to_repeat=False,
    )
    return decorate(charge), ()


def with_powertools() -> tuple[Callable[..., Any], tuple[type[Exception], ...]]:
    import boto3
    from aws_lambda_powertools.utilities.idempotency import DynamoDBPersistenceLayer, idempotent
    from aws_lambda_powertools.utilities.idempotency.exceptions import IdempotencyAlreadyInProgressError

    endpoint = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
    client = boto3.client("dynamodb", endpoint_url=endpoint, region_name=os.environ["AWS_REGION"])
    store = DynamoDBPersistenceLayer(table_name=os.environ["POWERTOOLS_TABLE"], boto3_client=client)
    return idempotent(persistence_store=store)(charge), (IdempotencyAlreadyInProgressError,)


handler, refusals = with_tenure() if system == "tenure" else with_powertools()


def gets_result(_: int) -> bool:
    try:
        return bool(handler({"id": key}, Context()) == "paid")
    except refusals:
        return False


with ThreadPoolExecutor(int(calls)) as threads:
    results = sum(threads.map(gets_result, range(int(calls))))
print(json.dumps({"calls": int(calls), "results": results, "runs": len(runs)}))
