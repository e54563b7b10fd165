"""Sends one authenticated request."""

import functools
import http.client
import json
import urllib.request
from collections.abc import Callable
from typing import Any

from ._connections import _send_once
from ._responses import _parse
from ._token import token_beside


def ask(url, body=None, timeout_s=30, token=None, sign=None):
    """Sends one request: a GET without a body. Returns the answer; raises `Problem`, or OSError if none came.

    Without `token` and `sign`, it reads the token of a local agent each time: the agent creates it when it first starts.
    """
    return _ask_with({}, url, body, timeout_s, token, sign)


def _ask_with(
    headers: dict[str, str],
    url: str,
    body: Any,
    timeout_s: float,
    token: str | None,
    sign: Callable[..., dict[str, str]] | None = None,
) -> Any:
    return _ask(functools.partial(_send_once, timeout_s=timeout_s), url, body, headers, token, sign)


def _ask(
    send: Callable[[urllib.request.Request], tuple[int, bytes]],
    url: str,
    body: Any,
    more_headers: dict[str, str],
    token: str | None,
    sign: Callable[..., dict[str, str]] | None,
) -> Any:
    method, data = ("GET", None) if body is None else ("POST", json.dumps(body).encode())
    headers = {"content-type": "application/json", **more_headers}
    bearer = token if token or sign else token_beside(url)
    if bearer:
        headers["authorization"] = f"Bearer {bearer}"
    if sign:
        headers = sign(method, url, headers, data)
    try:
        status, text = send(urllib.request.Request(url, data=data, headers=headers, method=method))
    except http.client.HTTPException as error:
        raise OSError(f"the answer was cut off: {error!r}") from error
    if status == 401 and not (token or sign) and token_beside(url) != bearer:
        return _ask(send, url, body, more_headers, None, None)  # the agent has started just now
    return _parse(status, text)
