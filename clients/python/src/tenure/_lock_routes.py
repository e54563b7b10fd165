"""The requests of a lock."""

import math
import urllib.parse
from typing import Any

from ._errors import Problem
from ._line import _Line
from ._process import _process
from ._retry import _is_transient
from ._routes import _Routes


class _LockRoutes(_Routes):
    """The election's protocol, on the routes of one lock."""

    def __init__(self, api: str, name: str, key: str | None, holder: str, **options: Any) -> None:
        super().__init__(api, name, holder, **options)
        self.url = f"{api.rstrip('/')}/locks/{urllib.parse.quote(name, safe='')}"
        self.api = api
        self.key = key
        self.max_hold_ms = math.inf
        self.title = f"Lock {name!r}" if key is None else f"Lock {name!r} with key {key!r}"

    def line(self) -> _Line:
        line: _Line = _process().shared((self.url, self.key), _Line())
        return line

    def _post(self, what: str, body: dict[str, Any], timeout_s: float, headers: dict[str, str]) -> Any:
        return super()._post(what, body if self.key is None else {**body, "key": self.key}, timeout_s, headers)

    def _retries(self, error: Exception) -> bool:
        """Unlike a standby, a caller does not wait for an operator to repair the API, as after `TableMissing`."""
        if isinstance(error, Problem) and error.status == 500:
            return error.code in ("", "Internal", "InternalError")
        return _is_transient(error)
