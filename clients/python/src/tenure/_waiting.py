"""Lets one coroutine serve both threads and asyncio: it awaits only a `Wait`, which either blocks or suspends."""

import concurrent.futures
import contextlib
import math
import threading
import time
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from concurrent.futures import Future
from typing import Any

# Returns when one of the futures is done, or after the seconds, which may be infinite.
type Wait = Callable[[Sequence[Future[Any]], float], Awaitable[None]]


async def _block(futures: Sequence[Future[Any]], timeout_s: float) -> None:
    if futures:
        concurrent.futures.wait(futures, _limit(timeout_s), concurrent.futures.FIRST_COMPLETED)
    else:
        time.sleep(max(0, timeout_s))


async def _suspend(futures: Sequence[Future[Any]], timeout_s: float) -> None:
    import asyncio  # slow to load

    loop, woken = asyncio.get_running_loop(), asyncio.Event()

    def wake(_: object) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(woken.set)

    for future in futures:
        future.add_done_callback(wake)
    with contextlib.suppress(TimeoutError):
        await asyncio.wait_for(woken.wait(), _limit(timeout_s))


def _limit(timeout_s: float) -> float | None:
    return None if timeout_s == math.inf else max(0, timeout_s)


def _run_blocking[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that awaits only `_block`."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    raise AssertionError("A blocking call was suspended.")


def _in_background(make: Callable[[], Coroutine[Any, Any, object]]) -> Future[None]:
    """Runs a blocking coroutine where no cancellation reaches it. Its thread is no daemon, so an exit waits for it."""
    ended: Future[None] = Future()

    def run() -> None:
        try:
            _run_blocking(make())
        finally:
            ended.set_result(None)

    try:
        threading.Thread(target=run, daemon=False).start()
    except RuntimeError:  # there are no more threads, or the interpreter is ending
        ended.set_result(None)
    return ended
