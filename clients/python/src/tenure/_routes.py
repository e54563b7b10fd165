"""The requests of a candidate."""

import functools
import urllib.parse
from typing import Any

from ._invoke import _invoke
from ._process import _process
from ._request import _ask
from ._retry import _is_transient


class _Routes:
    """A candidate's settings, and its requests to the routes of one election."""

    def __init__(
        self,
        url,
        election,
        candidate,
        lease_ms=10_000,
        renew_ms=None,
        step_down_ms=None,
        token=None,
        sign=None,
        *,
        long_poll=True,
    ):
        self.url = f"{url.rstrip('/')}/elections/{urllib.parse.quote(election, safe='')}"
        self.candidate = candidate
        self.lease_ms = lease_ms
        self.renew_ms = lease_ms * 3 // 10 if renew_ms is None else renew_ms
        self.step_down_ms = lease_ms // 10 if step_down_ms is None else step_down_ms
        self.token = token
        self.sign = sign
        self.long_poll = long_poll

    def post(self, what, body, timeout_s):
        return self._post(what, body, timeout_s, {})

    def _post(self, what: str, body: dict[str, Any], timeout_s: float, headers: dict[str, str]) -> Any:
        if self.url.startswith("arn:"):
            function, _, path = self.url.partition("/")
            return _invoke(function, f"/{path}/{what}", body, timeout_s, headers)
        send = functools.partial(_process().connections.send, timeout_s=timeout_s)
        return _ask(send, f"{self.url}/{what}", body, headers, self.token, self.sign)

    def _retries(self, error: Exception) -> bool:
        return _is_transient(error)
