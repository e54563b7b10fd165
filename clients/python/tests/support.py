"""Helpers for the tests and their programs."""

import asyncio
import json
import multiprocessing
import os
import re
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tenure import Lock, ask

ROOT = Path(__file__).resolve().parents[3]
ARN = "arn:aws:lambda:eu-west-1:000000000000:function:api"
LONG_MS = 600_000


def agent() -> str:
    return os.environ["LEASE_API"]


def own_key() -> str:
    return os.environ["TEST_KEY"]


def lock(api: str | None = None, **options: Any) -> Lock:
    """This test's lock. Its lease is long, so a key that becomes free was released."""
    return Lock(api or agent(), "orders", **{"key": own_key(), "lease_ms": LONG_MS, **options})


def occupy(holder: str, lease_ms: int = LONG_MS) -> dict:
    """Takes this test's key without renewing it. Raises if the key is not free."""
    wish = {"id": holder, "key": own_key(), "attempt": "a" * 16, "leaseMs": lease_ms}
    return ask(f"{agent()}/locks/orders/acquire", wish)


def spy(see: Callable = lambda *_: None) -> Callable:
    """A signer that calls `see(route, body)`. With it, the client takes the API for a function."""

    def sign(method: str, url: str, headers: dict, body: bytes) -> dict:
        see(url.split("/")[-1], json.loads(body))
        return headers

    return sign


def background(work: Callable, *args: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=args, daemon=True)
    thread.start()
    return thread


def hang(*_: object) -> None:
    threading.Event().wait()


def until(condition: Callable) -> None:
    while not condition():
        time.sleep(0.02)


async def eventually(condition: Callable) -> None:
    while not condition():
        await asyncio.sleep(0.01)


async def use(one: Lock) -> bool:
    async with one as lease:
        return lease.held()


def in_fork(work: Callable) -> Any:
    """The result of `work` in a forked child."""
    context = multiprocessing.get_context("fork")
    reader, writer = context.Pipe()
    child = context.Process(target=lambda: writer.send(work()))
    child.start()
    child.join()
    assert child.exitcode == 0
    return reader.recv()


def python(*args: object, **options: Any) -> subprocess.CompletedProcess:
    return subprocess.run([sys.executable, *args], capture_output=True, text=True, **options)


def manual_program() -> str:
    page = (ROOT / "docs/elections/python.md").read_text(encoding="utf-8")
    return (
        re.search(r"```python\n(.*?)```", page, re.S)[1].replace("order#17", own_key()).replace("order-17", own_key())
    )


def code_at(marker: str) -> str:
    """The Python block that follows a marker of the manual."""
    pattern = rf"<!-- test: {marker} -->\n```python\n(.*?)```"
    pages = (page.read_text(encoding="utf-8") for page in (ROOT / "docs").glob("*/*.md"))
    (code,) = [code for page in pages for code in re.findall(pattern, page, re.S)]
    return code


def resolve_to_loopback() -> None:
    resolve = socket.getaddrinfo
    socket.getaddrinfo = lambda _, *rest: resolve("127.0.0.1", *rest)
