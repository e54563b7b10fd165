"""What a handler raises or returns, and the token files that the agent accepts."""

from __future__ import annotations

import asyncio
import os
import sys
from pathlib import Path
from typing import Any

import pytest
from tenure import Pool, Postpone, Problem, token_beside


class Unprintable(Exception):
    def __str__(self) -> str:
        raise RuntimeError("no text")


class Unreadable(dict):
    def items(self) -> Any:
        raise RuntimeError("no items")


def nested(depth: int) -> list:
    value: list = []
    for _ in range(depth):
        value = [value]
    return value


RAISED = {
    "long": ValueError("ошибка 😀 " * 5_000),
    "surrogate": ValueError("\udc80\x00"),
    "empty": ValueError(),
    "unprintable": Unprintable(),
    "cancelled": asyncio.CancelledError(),
    "negative-delay": Postpone(-1),
    "endless-delay": Postpone(10**15),
}
RETURNED = {
    "huge": "x" * 20_000_000,
    "nan": float("nan"),
    "object": object(),
    "deep": nested(200_000),
    "unreadable": Unreadable(a=1),
}


def test_no_exception_or_result_ends_the_worker_except_a_request_to_exit() -> None:
    pool = Pool(os.environ["ELECTION_API"], "shop/odd")
    for key in [*RAISED, *RETURNED, "exit"]:
        pool.ask(
            f"{pool.pool}/tasks", {"payload": key, "key": key, "maxTries": 1, "priority": 3 if key == "exit" else 1}
        )

    def handler(key: str) -> Any:
        if key == "exit":
            sys.exit(143)  # as a handler of SIGTERM does
        if key in RAISED:
            raise RAISED[key]
        return RETURNED[key]

    with pytest.raises(SystemExit):
        pool.work(handler)
    states = {key: pool.ask(f"{pool.pool}/tasks/{key}")["state"] for key in [*RAISED, *RETURNED, "exit"]}
    assert states == {**dict.fromkeys(RAISED, "failed"), **dict.fromkeys(RETURNED, "done"), "exit": "open"}


def test_a_new_pool_names_the_command_that_creates_it() -> None:
    with pytest.raises(Problem, match="tenure submit shop/new PAYLOAD --tasks-table"):
        Pool(os.environ["ELECTION_API"], "shop/new").work(print)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
def test_reads_a_token_file_as_editors_save_it(encoding: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "token"
    file.write_bytes("a-token_of!some~length\r\n".encode(encoding))
    monkeypatch.setenv("TENURE_AGENT_TOKEN_FILE", str(file))
    assert token_beside("http://127.0.0.1:1") == "a-token_of!some~length"
