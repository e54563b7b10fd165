"""The function of the Terraform tutorial, judged by what each account owes."""

import os
import runpy
import signal
from collections.abc import Callable
from functools import partial
from typing import Any

import boto3
import pytest
from botocore.exceptions import ClientError
from support import ROOT, own_key

MONDAY, TUESDAY = "2027-01-04T03:00:00.000Z", "2027-01-05T03:00:00.000Z"


class Billing:
    """The function with a table of its own, and two accounts that pay 30 and 12 a night."""

    def __init__(self) -> None:
        self.table = os.environ["ACCOUNTS_TABLE"] = own_key()
        self.fees = {f"{own_key()}-ada": 30, f"{own_key()}-grace": 12}
        self.dynamodb = boto3.client("dynamodb", region_name=os.environ["AWS_REGION"])
        self.dynamodb.create_table(
            TableName=self.table,
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        os.environ["AWS_DEFAULT_REGION"] = os.environ["AWS_REGION"]

    def run(self, firing: str, **hooks: Callable) -> None:
        """hooks: `before` and `after` are called around each transaction."""
        example = runpy.run_path(str(ROOT / "examples/terraform/billing.py"))
        for moment, hook in hooks.items():
            example["dynamodb"].meta.events.register(f"{moment}-call.dynamodb.TransactWriteItems", hook)
        example["handler"]({"firing": firing, "payload": {"fees": self.fees}}, None)

    def owed(self) -> list[int]:
        read = partial(self.dynamodb.get_item, TableName=self.table, ConsistentRead=True)
        items = [read(Key={"id": {"S": account}}).get("Item") for account in self.fees]
        return [int(item["owed"]["N"]) if item else 0 for item in items]


def refuse(**_: Any) -> None:
    raise ClientError({"Error": {"Code": "InternalServerError"}}, "TransactWriteItems")


def test_a_repeated_or_older_firing_charges_nobody_twice() -> None:
    billing = Billing()
    for firing in (MONDAY, MONDAY, TUESDAY, MONDAY):
        billing.run(firing)
    assert billing.owed() == [60, 24]


@pytest.mark.parametrize("moment, owed", [("before", [0, 0]), ("after", [30, 0])])
def test_an_error_fails_the_run_and_a_later_try_completes_it(moment: str, owed: list[int]) -> None:
    billing = Billing()
    with pytest.raises(ClientError):
        billing.run(MONDAY, **{moment: refuse})
    assert billing.owed() == owed
    billing.run(TUESDAY)
    billing.run(MONDAY)
    assert billing.owed() == [60, 24]


def test_a_try_after_a_kill_charges_only_the_rest() -> None:
    billing = Billing()
    child = os.fork()
    if child == 0:
        try:
            billing.run(MONDAY, after=lambda **_: os.kill(os.getpid(), signal.SIGKILL))
        finally:
            os._exit(1)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == -signal.SIGKILL
    assert billing.owed() == [30, 0]
    billing.run(MONDAY)
    assert billing.owed() == [30, 12]
