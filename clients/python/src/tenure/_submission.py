"""The requests and the answers of submitted tasks."""

import json
import secrets
from collections.abc import Iterator, Mapping
from typing import Any

_MAX_BATCH_TASKS = 1_000
_MAX_BATCH_BYTES = 1_000_000


class NotCreated(int):
    """The false answer for a key that already has a task. `conflict` says whether that task has another payload."""

    conflict = False

    def __repr__(self) -> str:
        return f"NotCreated(conflict={self.conflict})"


def _new_call() -> dict[str, str]:
    """The header for all requests of one call, by which the agent recognises the tasks that the call has stored."""
    return {"tenure-call-id": secrets.token_urlsafe(16)}


def _answer_of(submitted: dict[str, Any]) -> bool | NotCreated:
    if submitted["created"]:
        return True
    answer = NotCreated()
    answer.conflict = submitted.get("conflict", False)
    return answer


def _batches_of(payloads: Mapping[str, Any]) -> Iterator[list[dict[str, Any]]]:
    batch: list[dict[str, Any]] = []
    size = 0
    for key, payload in payloads.items():
        text = json.dumps(payload, ensure_ascii=False, separators=(",", ":"))
        task = {"key": key, "payloadJson": text}
        task_size = len(json.dumps(task)) + 2
        if batch and (len(batch) == _MAX_BATCH_TASKS or size + task_size > _MAX_BATCH_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(task)
        size += task_size
    if batch:
        yield batch
