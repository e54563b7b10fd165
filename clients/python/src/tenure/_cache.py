"""Caches that do not cross a fork."""

from __future__ import annotations

import functools
import os
from typing import Callable, TypeVar

_T = TypeVar("_T")


def _per_process(maxsize: int) -> Callable[[Callable[..., _T]], Callable[..., _T]]:
    """Like `lru_cache`, but a forked child gets none of its parent's results."""

    def decorate(make: Callable[..., _T]) -> Callable[..., _T]:
        cached = functools.lru_cache(maxsize)(lambda _pid, *args: make(*args))
        return lambda *args: cached(os.getpid(), *args)

    return decorate
