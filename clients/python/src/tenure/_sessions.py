"""Gives each process its own session of botocore."""

from __future__ import annotations

import contextlib
import os
from typing import Any, Callable

from ._cache import _per_process


def _session_per_process(create: Callable[[], Any]) -> Callable[[], Any]:
    """A forked child uses its parent's session only if it cannot find credentials itself.

    The child may run as another user. And botocore cannot look for any if gevent has patched `ssl` after its import.
    """
    latest, first_pid = create(), os.getpid()

    def find() -> Any:
        nonlocal latest
        if os.getpid() != first_pid:
            from botocore.exceptions import BotoCoreError

            with contextlib.suppress(RecursionError, BotoCoreError):
                session = create()
                if session.get_credentials() is not None:
                    latest = session
        return latest

    return _per_process(maxsize=1)(find)
