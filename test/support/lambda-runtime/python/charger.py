"""The function of `charger.ts`, with Python's decorator. Its events and responses are the same."""

import os
import threading
import uuid
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from tenure import LockTimeout, OutcomeUnknown, once

started, finished = threading.Event(), threading.Event()
left: list[Future[Any]] = []


def charge(event: dict[str, Any], _context: object) -> dict[str, str]:
    print(f"{event['order']} is charged", flush=True)
    if not event.get("leavesWork") and not event.get("hangs"):
        return {"charge": str(uuid.uuid4())}
    started.set()
    finished.wait()
    return {"charge": "frozen"}


def charge_once(event: dict[str, Any], context: object) -> Any:
    decorate = once(
        os.environ["LEASE_API"],
        "charges",
        key=lambda event, _: event["order"],
        safe_to_repeat=event.get("safeToRepeat", False),
        lease_ms=int(os.environ["LEASE_MS"]),
    )
    try:
        return decorate(charge)(event, context if event.get("passesContext") else None)
    except LockTimeout:
        return {"code": "Busy"}
    except OutcomeUnknown as error:
        returned = getattr(error, "returned", None)
        return {"code": "OutcomeUnknown", **({"returned": returned} if returned else {})}


def handler(event: dict[str, Any], context: object) -> Any:
    if event.get("resumes"):
        finished.set()
        return left.pop().result()
    if not event.get("leavesWork"):
        return charge_once(event, context)
    left.append(ThreadPoolExecutor().submit(charge_once, event, context))
    started.wait()
    return {}
