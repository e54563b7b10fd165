"""A client of Tenure's agent and lease API. Copy this file, or install its folder with pip.

It needs only Python 3.8 and its standard library. Calls to Lambda also need botocore.

- `Lock`: a mutex for each key, shared with the library's `Mutex`.
- `Candidate`: the agent campaigns for this process. This is the simplest way to lead.
- `Lease`: this process is the candidate and keeps the clocks, so it also works with the lease API on Lambda.
- `Pool`: submits and runs a pool's tasks through the agent.
"""

from __future__ import annotations

import atexit
import base64
import contextlib
import contextvars
import functools
import http.client
import json
import logging
import math
import os
import random
import re
import secrets
import selectors
import socket
import ssl
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import weakref
from typing import TYPE_CHECKING, Any, Callable, Iterator

if TYPE_CHECKING:
    import asyncio  # slow to load, so only `async with` does that

log = logging.getLogger("tenure")

WAIT_MS = 20_000  # how long one request may wait for a lease, a task or a result
HOLD_OFF_S = 5  # after a term of a Candidate, the other candidates go first
DRAIN_MS = 25_000  # fits the 30 s that ECS and Kubernetes allow for a shutdown
GRACE_S = 5  # how long after a timeout a reply may still come, as from a cold start
RESIGN_MS = 3_000  # for how long a failed release is repeated
REFUSALS = 6  # how often a 403 is retried if the credentials have worked before, so that they can be renewed
POLL_S = 0.5  # a lock's waiter must ask this often to keep its turn
TURN_AFTER_MS = 2_000  # from then on, the server may have reserved a turn for a waiter
MAX_POLLS = 4  # concurrent polls of one process, so that a function has invocations left for heartbeats
IDLE_MS = 4_000  # an older connection may have been dropped without notice, as during a freeze


class _Picklable(Exception):
    """By default, pickle would call the constructor with the message as its only argument."""

    def __reduce__(self) -> tuple[Any, ...]:
        return _restore, (type(self), self.args), self.__dict__


def _restore(kind: type[Exception], args: tuple[Any, ...]) -> Exception:
    return kind.__new__(kind, *args)


class Problem(_Picklable):
    """An error response (RFC 9457). Branch on `code`."""

    def __init__(self, status, body):
        # If IAM refuses a request, AWS answers, with other fields.
        super().__init__(body.get("detail") or body.get("Message") or body.get("message") or f"status {status}")
        self.status = status
        self.code = body.get("code", "")
        self.body = body


def _is_transient(error: Exception) -> bool:
    return not isinstance(error, Problem) or error.status in (408, 429) or error.status >= 500


class _Backoff:
    """Logs consecutive failures, and spaces the retries exponentially, with jitter."""

    def __init__(self, what: str, longest_s: float = 4) -> None:
        self.failures = 0
        self._what = what
        self._longest_s = longest_s

    def failed(self, error: Exception) -> None:
        self.failures += 1
        status = f"status {error.status}" if isinstance(error, Problem) else "no answer"
        log.warning("%s failed (%s): %s", self._what, status, error)

    def delay_s(self) -> float:
        jitter = random.SystemRandom().uniform(0.75, 1)  # leaves the program's seeded generator alone
        return min(self._longest_s, 0.25 * 2.0 ** min(self.failures - 1, 8)) * jitter


class _Watch:
    """Times an unchanged version across requests, because the server watches only during one.

    It counts by the monotonic clock alone, from after the first answer with that version to before the next request.
    """

    def __init__(self) -> None:
        self._first: tuple[str, float] | None = None

    def saw(self, version: str) -> None:
        if self._first is None or self._first[0] != version:
            self._first = (version, time.monotonic())

    def fields(self) -> dict[str, Any]:
        if self._first is None:
            return {}
        version, at = self._first
        return {"seen": {"version": version, "unchangedMs": int((time.monotonic() - at) * 1000)}}


class Stamp:
    """One moment on both clocks."""

    def __init__(self):
        self.mono = time.monotonic()
        self.wall = time.time()

    def elapsed_ms(self):
        return max(time.monotonic() - self.mono, time.time() - self.wall) * 1000


class Lease:
    """One candidate of one election. The API makes its writes, and its own clocks decide whether it leads:

    - the stamp is taken BEFORE a heartbeat is sent, and only an answer of 200 lets the lease count from it;
    - the larger of the monotonic and the wall clock's difference counts, because the monotonic one stops while a machine sleeps;
    - the lease is shorter by the drift margin (`holdMs`), and the work has to stop `step_down_ms` before its end;
    - a term that is over is never taken up again: the next one is acquired with an attempt of its own.

        lease = Lease('http://127.0.0.1:7654', 'billing', 'worker-1')
        with lease.acquire() as term:
            while term.held():
                charge_next_customer(token=term.number)   # to a system that refuses lower tokens

    url: that of the agent or the function URL, or the ARN of the API's function for a plain Invoke.
    token: the agent's. Default: of an agent on this machine, what is in its own file.
    sign(method, url, headers, body) -> headers: for a function URL, which wants requests signed. See `aws_signer`.
    long_poll: False waits between short requests. That occupies no invocation of a function, but can delay a failover.
    """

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

    def acquire(self, stop=None):
        """Waits until it leads, and returns the `Term`; or None once `stop` (a threading.Event) is set."""
        return _Acquisition(self, stop or threading.Event(), _Watch()).win()

    def post(self, what, body, timeout_s):
        return self._post(what, body, timeout_s, {})

    def _post(self, what: str, body: dict[str, Any], timeout_s: float, headers: dict[str, str]) -> Any:
        if self.url.startswith("arn:"):
            function, _, path = self.url.partition("/")
            return _invoke(function, f"/{path}/{what}", body, timeout_s, headers)
        send = functools.partial(_process().connections.send, timeout_s=timeout_s)
        return _ask(send, f"{self.url}/{what}", body, headers, self.token, self.sign)

    def _term(self, won: dict[str, Any], attempt: str) -> Term:
        return Term(self, won["term"], attempt, won["beat"], won.get("fence"))

    def _retries(self, error: Exception) -> bool:
        return _is_transient(error)


class _Acquisition:
    """One wait for a term."""

    def __init__(self, lease: Lease, stop: threading.Event, watch: _Watch, timeout_s: float = math.inf) -> None:
        self.office: dict[str, Any] = {}  # who held it at the last answer
        self.failure: Exception | None = None  # of the last request
        self._lease = lease
        self._stop = stop
        self._watch = watch
        self._deadline = time.monotonic() + timeout_s
        self._attempt = secrets.token_urlsafe(12)
        self._retry_after_s = 0.0

    def win(self) -> Term | None:
        backoff = _Backoff(f"{self._lease.url}/acquire")
        while not self._stop.is_set():
            is_last_try = self.left_s() == 0
            try:
                term = self._try()
                if term is not None:
                    return term
                self.failure, backoff.failures = None, 0
                self._pause()
            except (Problem, OSError) as error:
                lapsed = self.office and isinstance(error, Problem) and error.status == 403
                if not self._lease._retries(error) and not (lapsed and backoff.failures < REFUSALS):
                    raise
                self.failure = error  # the outcome is unknown, so the attempt stays the same
                backoff.failed(error)
                self._stop.wait(min(backoff.delay_s(), self.left_s()))
            if self.left_s() == 0 and (is_last_try or not self._has_turn()):
                break
        return None

    def left_s(self) -> float:
        return max(0.0, self._deadline - time.monotonic())

    def _try(self) -> Term | None:
        self._retry_after_s = 0.0
        try:
            term = self._lease._term(_having("term", self._request()), self._attempt)
            if self._begin(term):
                return term
        except Problem as problem:
            if problem.code == "Held":
                self._refused(problem.body)
                return None
            if problem.code not in ("AttemptUsed", "LeadershipLost"):
                raise
        self._attempt = secrets.token_urlsafe(12)
        return None

    def _wish(self, wait_ms: int) -> dict[str, Any]:
        return {
            "id": self._lease.candidate,
            "attempt": self._attempt,
            "leaseMs": self._lease.lease_ms,
            "renewMs": self._lease.renew_ms,
            "waitMs": wait_ms,
            **self._watch.fields(),
        }

    def _request(self) -> Any:
        wait_ms = WAIT_MS if self._lease.long_poll else 0
        return self._lease.post("acquire", self._wish(wait_ms), timeout_s=wait_ms / 1000 + 10)

    def _begin(self, term: Term) -> bool:
        return term.begin(self.left_s() + GRACE_S)

    def _refused(self, refusal: dict[str, Any]) -> None:
        self.office = refusal["office"]
        self._watch.saw(self.office["version"])
        self._retry_after_s = max(0.01, refusal.get("retryAfterMs", math.inf) / 1000)

    def _has_turn(self) -> bool:
        """Whether the last request was answered with `Held`, so that one more must end the wait."""
        return self._retry_after_s > 0

    def _pause(self) -> None:
        if not self._lease.long_poll:
            self._stop.wait(self._poll_s(self._lease.renew_ms / 1000))

    def _poll_s(self, longest_s: float) -> float:
        return min(longest_s * random.SystemRandom().uniform(0.5, 1), self._retry_after_s, self.left_s())


def ask(url, body=None, timeout_s=30, token=None, sign=None):
    """Sends one request: a GET without a body. Returns the answer; raises `Problem`, or OSError if none came.

    Without `token` and `sign`, it reads the token of a local agent each time: the agent creates it when it first starts.
    """
    return _ask(functools.partial(_send_once, timeout_s=timeout_s), url, body, {}, token, sign)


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


def _send_once(request: urllib.request.Request, timeout_s: float) -> tuple[int, bytes]:
    """Uses a new connection, for requests that may not be safe to repeat."""
    proxies = urllib.request.ProxyHandler({} if _is_local(request.full_url) else None)
    try:
        with urllib.request.build_opener(proxies, _https()).open(request, timeout=timeout_s) as answer:
            return answer.status, answer.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


@functools.lru_cache(maxsize=None)
def _https() -> urllib.request.HTTPSHandler:
    """Shared, because since Python 3.12 each new handler loads all root certificates."""
    return urllib.request.HTTPSHandler()


class _Route:
    """The way to a server: direct, or through the proxy that urllib would use."""

    def __init__(self, request: urllib.request.Request) -> None:
        proxy = None if _is_local(request.full_url) else urllib.request.getproxies().get(request.type)
        if proxy and urllib.request.proxy_bypass(request.host):
            proxy = None
        self.key = (request.type, request.host, proxy)
        self.scheme, self.host = request.type, request.host
        self.target = request.selector
        self.headers = {"User-agent": "tenure.py", **request.headers}
        self.tunnel: dict[str, Any] = {}
        if proxy:
            self._use_proxy(proxy, request)

    def _use_proxy(self, proxy: str, request: urllib.request.Request) -> None:
        scheme, _, rest = proxy.rpartition("://")
        login, _, address = rest.rpartition("@")
        self.host = address.partition("/")[0]
        encoded = base64.b64encode(urllib.parse.unquote_to_bytes(login)).decode()
        headers = {"Proxy-Authorization": f"Basic {encoded}"} if login else {}
        if request.type == "https":
            self.tunnel = {"host": request.host, "headers": headers}
        else:
            self.scheme, self.target = scheme.lower() or "http", request.full_url
            self.headers.update(headers)


class _Connections:
    """Kept connections, for requests that are safe to repeat. A request never waits for one: it opens another."""

    def __init__(self) -> None:
        self._idle: list[tuple[object, Stamp, http.client.HTTPConnection]] = []  # oldest first
        self._guard = threading.RLock()  # a signal handler may release a lock
        self._loading = threading.RLock()
        atexit.register(self._close)

    def send(self, request: urllib.request.Request, timeout_s: float) -> tuple[int, bytes]:
        route = _Route(request)
        kept = self._take(route)
        if kept is not None:
            try:
                kept.sock.settimeout(timeout_s)
                return self._exchange(kept, route, request)
            except (ConnectionError, ssl.SSLError) as error:  # the server may close it at the moment of the request
                log.warning("%s failed (no answer), and is sent on a new connection: %s", request.full_url, error)
        connection = self._open(route, timeout_s)
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            raise urllib.error.URLError(error) from error  # as `ask` does
        return self._exchange(connection, route, request)

    def _take(self, route: _Route) -> http.client.HTTPConnection | None:
        with self._guard:
            while self._idle and self._idle[0][1].elapsed_ms() > IDLE_MS:
                self._idle.pop(0)[2].close()
            entry = next((entry for entry in reversed(self._idle) if entry[0] == route.key), None)
            if entry is None:
                return None
            self._idle.remove(entry)
        connection = entry[2]
        with selectors.DefaultSelector() as selector:
            selector.register(connection.sock, selectors.EVENT_READ)
            if not selector.select(0):
                return connection
        connection.close()  # an idle connection is readable only if the server has ended it
        return None

    def _open(self, route: _Route, timeout_s: float) -> http.client.HTTPConnection:
        if route.scheme == "http":
            return http.client.HTTPConnection(route.host, timeout=timeout_s)
        if route.scheme != "https":
            raise OSError(f"a URL must start with http or https, but starts with {route.scheme!r}")
        with self._loading:
            context = _tls_context(os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR"))
        connection = http.client.HTTPSConnection(route.host, timeout=timeout_s, context=context)
        if route.tunnel:
            connection.set_tunnel(**route.tunnel)
        return connection

    def _exchange(
        self, connection: http.client.HTTPConnection, route: _Route, request: urllib.request.Request
    ) -> tuple[int, bytes]:
        try:
            connection.request(request.get_method(), route.target, request.data, route.headers)
            with connection.getresponse() as answer:
                text = answer.read()
        except BaseException:
            connection.close()
            with self._guard:
                self._close()  # the others may be dead too, and each would cost a heartbeat
            raise
        if connection.sock is not None:
            with self._guard:
                self._idle.append((route.key, Stamp(), connection))
        return answer.status, text

    def _close(self) -> None:
        idle, self._idle = self._idle, []
        for _, _, connection in idle:
            connection.close()


@functools.lru_cache(maxsize=1)
def _tls_context(_file: str | None, _folder: str | None) -> ssl.SSLContext:
    """Loading the root certificates is slow. This is the hook of PEP 476, by which programs configure urllib."""
    return ssl._create_default_https_context()


class _Process:
    """What the threads of one process share, and a forked child must not use."""

    def __init__(self) -> None:
        self.connections = _Connections()
        self.creating_client = threading.Lock()  # a session of botocore is not thread-safe
        self._guard = threading.RLock()
        self._shared: weakref.WeakValueDictionary[object, Any] = weakref.WeakValueDictionary()

    def shared(self, key: object, new: Any) -> Any:
        """The object that is in use under this key, or else `new`."""
        with self._guard:
            return self._shared.setdefault(key, new)


_processes: dict[int, _Process] = {}


def _process() -> _Process:
    """Found by the process id, because servers that fork in C do not run Python's fork handlers."""
    pid = os.getpid()
    return _processes.get(pid) or _processes.setdefault(pid, _Process())


def _parse(status: int, text: str | bytes) -> Any:
    try:
        body = json.loads(text)
    except ValueError:
        body = None
    if status >= 300:
        raise Problem(status, body if isinstance(body, dict) else {})
    if body is None:
        raise OSError(f"the answer is not JSON: {text[:80]!r}")
    return body


def _having(field: str, answer: Any) -> dict[str, Any]:
    if isinstance(answer, dict) and field in answer:
        return answer
    raise OSError(f"the answer is not the lease API's: it has no `{field}`")


def _invoke(function: str, path: str, body: dict[str, Any], timeout_s: float, headers: dict[str, str]) -> Any:
    """Like `ask`, but by a plain Invoke of the API's function."""
    from botocore.exceptions import BotoCoreError, ClientError, NoCredentialsError, ParamValidationError

    event = {
        "version": "2.0",
        "rawPath": path,
        "headers": {"content-type": "application/json", **headers},
        "requestContext": {"http": {"method": "POST"}},
        "body": json.dumps(body),
    }
    try:
        with _process().creating_client:
            client = _lambda_client(function.split(":")[3], math.ceil(timeout_s), os.getpid())
        reply = client.invoke(FunctionName=function, Payload=json.dumps(event))
        payload = reply["Payload"].read()
    except ClientError as error:
        raise Problem(error.response["ResponseMetadata"]["HTTPStatusCode"], {"detail": str(error)}) from None
    except (NoCredentialsError, ParamValidationError):
        raise
    except BotoCoreError as error:
        raise OSError(str(error)) from error
    if "FunctionError" in reply:
        raise Problem(502, {"detail": f"the API's function failed: {payload[:200]!r}"})
    result = _having("statusCode", _parse(200, payload))
    text = result.get("body", "")
    return _parse(result["statusCode"], base64.b64decode(text) if result.get("isBase64Encoded") else text)


@functools.lru_cache(maxsize=None)
def _session() -> Any:
    from botocore.session import Session

    return Session()


@functools.lru_cache(maxsize=8)
def _lambda_client(region: str, timeout_s: int, _pid: int) -> Any:
    """A client has one timeout, and its connections must not cross a fork. The callers do the retries."""
    from botocore.config import Config

    config = Config(connect_timeout=timeout_s, read_timeout=timeout_s, retries={"total_max_attempts": 1})
    return _session().create_client("lambda", region_name=region, config=config)


def _is_local(url):
    return urllib.parse.urlsplit(url).hostname in ("127.0.0.1", "localhost", "::1")


def token_beside(url):
    """The token of an agent on this machine, which keeps it in a file of its user; it goes to no other machine."""
    if not _is_local(url):
        return None
    try:
        with open(os.environ.get("TENURE_AGENT_TOKEN_FILE") or os.path.expanduser("~/.tenure/agent-token")) as file:
            return file.read().strip()
    except OSError:
        return None  # the agent has not started yet, or runs with --no-token


def aws_signer(region: str | None = None, service: str = "lambda") -> Callable[..., dict[str, str]]:
    """A `sign` for a function URL (AWS Signature Version 4), by botocore, which comes with boto3 and is there on Lambda.

    The credentials are those that botocore finds: the environment, a profile, the role of the host. They are read at
    each request, so that temporary ones are renewed. The Region is the URL's, or else that of the environment.
    """
    try:
        from botocore.auth import SigV4Auth
        from botocore.awsrequest import AWSRequest
        from botocore.exceptions import BotoCoreError
        from botocore.session import Session
    except ImportError as missing:
        raise RuntimeError(
            "aws_signer() signs with botocore, which this Python does not have: `pip install botocore`, or give Lease a `sign` "
            "of your own: sign(method, url, headers, body) -> headers."
        ) from missing
    session = Session()

    def sign(method, url, headers, body):
        try:
            found = session.get_credentials()
            credentials = found and found.get_frozen_credentials()
        except BotoCoreError as error:
            raise OSError(f"no AWS credentials at the moment: {error}") from error  # as a request without an answer
        if credentials is None:
            raise RuntimeError("aws_signer() found no AWS credentials: set AWS_ACCESS_KEY_ID and so on, a profile, or a role.")
        request = AWSRequest(method=method, url=url, data=body, headers=headers)
        SigV4Auth(credentials, service, region or _region_of(url, session)).add_auth(request)
        return dict(request.headers.items())

    return sign


def _function_url_region(url: str) -> str | None:
    named = re.search(r"\.lambda-url\.([a-z0-9-]+)\.on\.aws\.?$", urllib.parse.urlsplit(url).hostname or "")
    return named.group(1) if named else None


def _region_of(url, session):
    region = _function_url_region(url) or os.environ.get("AWS_REGION") or session.get_config_variable("region")
    if region:
        return region
    raise RuntimeError(f"aws_signer() cannot tell the Region of {url}: say aws_signer(region='eu-west-1'), or set AWS_REGION.")


class Term:
    """One term of a `Lease`. `number` is the fencing token, and `fence` an item for boto3's `transact_write_items`."""

    def __init__(self, lease, number, attempt, beat, fence: Any = None):
        self.lease = lease
        self.number = number
        self.attempt = attempt
        self.fence = fence
        self.why: str | None = None  # how it ended
        self._backoff = _Backoff(f"{lease.url}/heartbeat", min(4, lease.renew_ms / 3000))
        self._beat = beat
        self._successor = None  # the successor that an operator has named
        self._held_from = None  # when the last applied heartbeat was sent
        self._hold_ms = 0
        self._asked = Stamp()
        self._lock = threading.Lock()  # guards the fields above
        self._sending = threading.Lock()  # one write of this term at a time
        self._over = threading.Event()  # the work must stop
        self._yielded = None  # when a hand-over began
        self._final = threading.Event()  # no more heartbeats
        self._thread = threading.Thread(target=self._heartbeats, daemon=True)

    def held(self) -> bool:
        """True while the work may go on. A pause may come right after it: writes carry `number`.

        Calling it shows that the work is alive: heartbeats stop if it is not called for a whole lease.
        """
        with self._lock:
            self._asked = Stamp()
        return self.remaining_ms() > 0

    def remaining_ms(self) -> float:
        """How long the work may go on without another heartbeat; 0 once it may not. Never rises again from 0."""
        with self._lock:
            if self._over.is_set() or self._held_from is None:
                return 0
            left = self._hold_ms - self.lease.step_down_ms - self._held_from.elapsed_ms()
            if left > 0:
                return left
            self._end("expired")
            return 0

    def resign(self, to: str | None = None) -> bool:
        """Releases the lease. Call it when the work has ended. True if this term is known to be over in the record.

        The lease is reserved for the candidate `to`, if given; else for the candidate that an operator has named.
        """
        with self._lock:
            self._end("resigned")
            heir = to or self._successor
        backoff = _Backoff(f"{self.lease.url}/resign", 1)
        with self._sending:
            began = Stamp()
            while True:
                try:
                    _having("released", self._send("resign", **({"to": heir} if heir else {})))
                    return True
                except (Problem, OSError) as error:
                    backoff.failed(error)
                    retries = _is_transient(error) or (isinstance(error, Problem) and error.code == "BeatTaken")
                if not retries or (backoff.failures >= 3 and began.elapsed_ms() >= RESIGN_MS):
                    return False  # the others wait for the lease to expire
                time.sleep(backoff.delay_s())

    def begin(self, limit_s: float = math.inf) -> bool:
        """Sends the first heartbeat: an election alone starts no lease."""
        began = Stamp()
        while not self._over.is_set() and began.elapsed_ms() < min(self.lease.lease_ms, limit_s * 1000):
            if self._heartbeat() is True and self.remaining_ms() > 0:
                self._thread.start()
                return True
            self._over.wait(self._backoff.delay_s())
        self.resign()
        return False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.resign()

    def _heartbeats(self):
        """Sends heartbeats at a fixed rate: the next one is due `renew_ms` after the last one was sent."""
        sent = Stamp()
        while not self._final.wait(self._pause_s(sent)):
            if not self._is_draining() and (self._is_silent() or self.remaining_ms() <= 0):
                return  # the lease is expiring or has expired
            sent = Stamp()
            if self._heartbeat() == "taken":
                self._heartbeat()  # an earlier try was applied without a reply, so send the next one now

    def _pause_s(self, sent: Stamp) -> float:
        due_s = max(0.0, self.lease.renew_ms - sent.elapsed_ms()) / 1000
        return min(due_s, self._backoff.delay_s()) if self._backoff.failures else due_s

    def _is_silent(self) -> bool:
        with self._lock:
            return self._asked.elapsed_ms() > self.lease.lease_ms

    def _is_draining(self):
        """After a hand-over has begun, the lease is renewed while the work finishes, for at most DRAIN_MS."""
        with self._lock:
            if self._yielded is None or self._yielded.elapsed_ms() >= DRAIN_MS:
                return False
            return self._held_from.elapsed_ms() < self._hold_ms

    def _heartbeat(self):
        """Sends one heartbeat. Only a 200 extends the lease; a missing reply neither extends nor ends it."""
        with self._sending:
            if self._final.is_set():
                return False
            stamp = Stamp()
            try:
                answer = _having("holdMs", self._send("heartbeat"))
            except Problem as problem:
                if problem.code == "LeadershipLost":
                    with self._lock:
                        self._end(problem.body.get("reason", "superseded"))
                elif problem.code != "BeatTaken":
                    self._backoff.failed(problem)
                return "taken" if problem.code == "BeatTaken" else False
            except OSError as error:
                self._backoff.failed(error)
                return False
            self._backoff.failures = 0
        if self._held_from is not None and self.remaining_ms() <= 0 and not self._is_draining():
            return False  # a reply after the deadline does not revive the term
        with self._lock:
            self._held_from, self._hold_ms = stamp, answer["holdMs"]
            if answer["yields"]:
                self._successor = answer.get("challenger", {}).get("to")
                self._yielded = self._yielded or Stamp()
                self._end("yielded")  # an operator has challenged: stop the work, then resign
        return True

    def _send(self, what, **more):
        self._beat += 1
        body = {"id": self.lease.candidate, "term": self.number, "attempt": self.attempt, "beat": self._beat, **more}
        return self.lease.post(what, body, timeout_s=max(0.1, self.lease.renew_ms * 0.0009))  # a slow reply still counts

    def _end(self, why):
        if not self._over.is_set():
            self.why = why
            self._over.set()
        if why != "yielded":
            self._final.set()


class LockTimeout(TimeoutError):
    """A lock was not acquired in time. `holder` is the id of its holder, or None if none was seen."""

    holder: str | None = None


class LockUnavailable(LockTimeout):
    """The wait has ended and no live holder was seen, as in an outage. Do not assume that somebody else does the work."""


class LockLost(Exception):
    """A lock was lost before its work had ended, so another holder may have started."""


_NO_KEY: Any = object()  # None is refused: a missing id would work beside the holder of its key


class Lock:
    """A mutex for each key. It excludes the library's `Mutex` with the same name and key, and is not reentrant.

        with Lock(api, "orders", key=order_id, timeout=20) as lease:
            dynamodb.transact_write_items(TransactItems=[lease.fence, write])

    In a coroutine, use `async with`. Threads and tasks can share one Lock.

    api: the agent's URL, a function URL, or the ARN of the API's function for a plain Invoke.
    timeout: the seconds to wait before `LockTimeout`. None waits without a limit. 0 does not wait for a live holder,
        but takes over from a crashed one, which can take a lease.
    max_hold_ms: after this time the lock counts as lost, and is no longer renewed. Default: no limit.
    id: the holder's name, for people. Default: the host, the process id and a random part.
    token, sign: as for `Lease`. By default, requests to a function URL are signed with `aws_signer()`.
    """

    def __init__(
        self,
        api: str,
        name: str,
        key: str = _NO_KEY,
        *,
        timeout: float | None = None,
        lease_ms: int = 10_000,
        max_hold_ms: float | None = None,
        id: str | None = None,
        token: str | None = None,
        sign: Callable[..., dict[str, str]] | None = None,
    ) -> None:
        if not isinstance(api, str) or not re.match(r"https?://[^/]|arn:[\w-]+:lambda:[\w-]+:\d+:function:.", api):
            raise ValueError(f"api must be an http(s) URL or a Lambda function's ARN, but is {api!r}.")
        if key is not _NO_KEY and not isinstance(key, str):
            raise TypeError(f"key must be a string, but is {key!r}. Convert a number with str(), or leave it out.")
        if timeout is not None and not (isinstance(timeout, (int, float)) and timeout >= 0):
            raise ValueError(f"timeout must be None or a number of seconds from 0, but is {timeout!r}.")
        if max_hold_ms is not None and not (type(max_hold_ms) in (int, float) and max_hold_ms >= 1):
            raise ValueError(f"max_hold_ms must be None or a number of milliseconds from 1, but is {max_hold_ms!r}.")
        if not sign and not token and _function_url_region(api):
            sign = _ambient_signer()
        host = re.sub(r"[^A-Za-z0-9.-]", "", socket.gethostname())[:32]
        holder = f"{host}-{os.getpid()}-{secrets.token_hex(3)}" if id is None else id
        given = None if key is _NO_KEY else key
        self._routes = _LockRoutes(api, name, given, holder, lease_ms=lease_ms, token=token, sign=sign)
        self._routes.long_poll = not sign and not api.startswith("arn:")  # it would occupy a function's invocation
        self._routes.max_hold_ms = max_hold_ms or math.inf
        self._timeout_s = math.inf if timeout is None else timeout
        self._entered = threading.local()  # threads may share a Lock
        self._holds: dict[object, _AsyncHold] = {}  # by task, oldest first

    def acquire(self) -> LockLease:
        """Waits for the lock. Call `release()` on the result, or use it in `with`."""
        return _LockWait(self._routes, self._timeout_s, self._routes.long_poll).run()

    def __enter__(self) -> LockLease:
        if hasattr(self._entered, "lease"):
            raise RuntimeError(f"{self._routes.title} is already held by this thread, and is not reentrant.")
        lease = self._entered.lease = self.acquire()
        return lease

    def __exit__(self, *raised: object) -> None:
        lease = self._entered.lease
        del self._entered.lease
        lease.__exit__(*raised)

    async def __aenter__(self) -> LockLease:
        import asyncio

        task = asyncio.current_task()
        if task in self._holds:
            raise RuntimeError(f"{self._routes.title} is already held by this task, and is not reentrant.")
        wait = _LockWait(self._routes, self._timeout_s, long_poll=False)  # a long poll would outlive a cancellation
        hold = _AsyncHold(wait, asyncio.get_running_loop())
        lease = await hold.enter()
        self._holds[task] = hold
        return lease

    async def __aexit__(self, kind: object = None, *_: object) -> None:
        task = None
        with contextlib.suppress(ImportError, RuntimeError):  # the interpreter or the loop has ended
            import asyncio

            task = asyncio.current_task()
        # Another task may end the block, as that of an async generator. Only the newest hold can still be valid, so
        # ending the oldest never takes the lock from running work.
        hold = self._holds.pop(task if task in self._holds else next(iter(self._holds)))
        await hold.exit(kind)


class _Line:
    """The waiters of one process for one lock. Only the first one polls."""

    def __init__(self) -> None:
        self.holder: str | None = None  # at the last answer
        self.answered_at = -math.inf
        self._waits: dict[_LockWait, Callable[[], None]] = {}
        self._guard = threading.RLock()

    def join(self, wait: _LockWait, on_first: Callable[[], None]) -> None:
        with self._guard:
            self._waits[wait] = on_first
            if self.first() is wait:
                self.holder = None
                on_first()

    def leave(self, wait: _LockWait) -> None:
        with self._guard:
            was_first = self.first() is wait
            self._waits.pop(wait, None)
            following = self.first()
            if was_first and following is not None:
                self._waits[following]()

    def first(self) -> _LockWait | None:
        with self._guard:
            return next(iter(self._waits), None)


class _LockWait(_Acquisition):
    """One wait for a lock, which keeps its turn across requests."""

    def __init__(self, routes: _LockRoutes, timeout_s: float, long_poll: bool) -> None:
        super().__init__(routes, threading.Event(), _watch_of(routes.url, routes.key), timeout_s)
        self.woken = threading.Event()  # by a release in this process, or a cancellation
        self._routes = routes
        self._timeout_s = timeout_s
        self._long_poll = long_poll
        self._line = routes.line() if timeout_s > 0 and not long_poll else _Line()
        self._polls = _process().shared(routes.api, threading.Semaphore(MAX_POLLS))
        self._began = time.monotonic()
        self._first_office: dict[str, Any] = {}
        self._holder: str | None = None

    def run(self) -> LockLease:
        is_first = threading.Event()
        try:
            self.join(is_first.set)
            is_first.wait(min(self.left_s(), threading.TIMEOUT_MAX))
            return self.take()
        finally:
            self.leave()

    def join(self, on_first: Callable[[], None]) -> None:
        self._line.join(self, on_first)

    def leave(self) -> None:
        self._line.leave(self)

    def cancel(self) -> None:
        self._stop.set()
        self.woken.set()

    def take(self) -> LockLease:
        """Call it when this wait is the first in its line, or has no time left."""
        # If the first waiter's polls hang, its last answer says nothing about the holder.
        is_recent = time.monotonic() - self._line.answered_at < 4 * POLL_S
        if self._line.first() is not self and self._line.holder and is_recent:
            raise self._timeout(self._line.holder)
        self._give_way()
        lease = self.win()
        if isinstance(lease, LockLease):
            self._line.holder = self._routes.candidate
            self._line.answered_at = time.monotonic()
            return lease
        if self._stop.is_set() and (self.failure or (self._has_turn() and self._waited_ms() >= TURN_AFTER_MS)):
            # A last try gives up the turn, and releases a grant whose reply was lost.
            self._deadline = -math.inf
            with contextlib.suppress(Problem, OSError):
                self._try()
        is_failed_takeover = self._timeout_s == 0 and self.failure
        raise self._timeout(None if is_failed_takeover else self._holder) from self.failure

    def _timeout(self, holder: str | None) -> LockTimeout:
        held = f"It is held by {holder}." if holder else "No live holder was seen."
        failed = f" The last request failed: {self.failure}" if self.failure else ""
        kind = LockTimeout if holder else LockUnavailable
        error = kind(f"{self._routes.title} was not acquired within {self._timeout_s:g} s. {held}{failed}")
        error.holder = holder
        return error

    def _request(self) -> Any:
        with self._poll_slot():
            left_s = self.left_s()
            headers = {"tenure-waited-ms": str(self._waited_ms())} if left_s > 0 else {}
            if self._first_office.get("term"):
                headers["tenure-first-term"] = str(self._first_office["term"])
            # The first request does not wait, so that the watch starts and the first term is known at once.
            if self._long_poll and self.office and self._timeout_s > 0:
                wait_ms = math.ceil(min(WAIT_MS, left_s * 1000))
                timeout_s = min(wait_ms / 1000 + 10, left_s + GRACE_S)
            else:
                wait_ms = 0
                timeout_s = min(10, left_s + GRACE_S)
                if self.office:
                    timeout_s = 10 if timeout_s == 10 else GRACE_S  # each new value costs a client of botocore
            try:
                return self._routes._post("acquire", self._wish(wait_ms), timeout_s, headers)
            except (Problem, OSError) as error:
                if _is_transient(error):
                    self._line.holder = None  # later waiters must not take an outage for a holder
                raise

    @contextlib.contextmanager
    def _poll_slot(self) -> Iterator[None]:
        """Limits only repeated requests, so that free locks are not delayed."""
        is_poll = not self._long_poll and (self.office or self.failure or self._line.first() is not self)
        has_slot = is_poll and self._polls.acquire(timeout=min(self.left_s() + POLL_S, threading.TIMEOUT_MAX))
        try:
            yield
        finally:
            if has_slot:
                self._polls.release()

    def _begin(self, term: Term) -> bool:
        try:
            if not self._stop.is_set():
                return super()._begin(term)
        except BaseException:  # such as KeyboardInterrupt, after which nobody would stop the heartbeats
            term.resign()
            raise
        term.resign()
        return False

    def _refused(self, refusal: dict[str, Any]) -> None:
        super()._refused(refusal)
        self._line.answered_at = time.monotonic()
        self._holder = self._line.holder = self.office.get("holder") or self._holder
        if self._timeout_s == 0:
            self._outwait_silence()
        self._first_office = self._first_office or self.office

    def _outwait_silence(self) -> None:
        """Extends the wait by one lease if the holder's heartbeat is overdue, and ends it at any sign of life."""
        if not self._first_office:
            # The age compares two clocks, so it is only a hint. The watch decides.
            if abs(self.office.get("ageMs", 0)) > self.office.get("leaseMs", math.inf):
                self._deadline = time.monotonic() + self.office["takeoverMs"] / 1000 + GRACE_S
        elif self.office["version"] != self._first_office["version"]:
            self._deadline = -math.inf

    def _pause(self) -> None:
        if self._long_poll and self._timeout_s > 0:
            return
        if self.woken.wait(self._poll_s(POLL_S)) and not self._stop.is_set():
            self.woken.clear()
            self._give_way()

    def _give_way(self) -> None:
        time.sleep(min(_streak_of(self._routes.url, self._routes.key).pause_s(), self.left_s() / 2))

    def _waited_ms(self) -> int:
        return max(0, int((time.monotonic() - self._began) * 1000))


class _AsyncHold:
    """One `async with`. A single thread acquires the lock and releases it, so no cancellation can come in between.

    The thread starts when the wait is the first in its line or has no time left, so the other waiters need none.
    """

    def __init__(self, wait: _LockWait, loop: asyncio.AbstractEventLoop) -> None:
        self._wait = wait
        self._loop = loop
        self._granted: asyncio.Future[LockLease] = loop.create_future()
        self._released: asyncio.Future[None] = loop.create_future()
        self._ended = threading.Event()
        self._once = threading.Lock()  # taken by whoever starts the thread, or prevents that
        self._finished = threading.Event()
        self._thread = threading.Thread(target=contextvars.copy_context().run, args=(self._run,), daemon=True)

    async def enter(self) -> LockLease:
        left_s = self._wait.left_s()
        timer = self._loop.call_later(left_s, self._start) if left_s < math.inf else None
        try:
            self._wait.join(self._start)
            return await self._granted
        except BaseException:
            self._abandon()
            raise
        finally:
            if timer is not None:
                timer.cancel()

    async def exit(self, kind: object) -> None:
        self._ended.set()
        if not self._loop.is_running():
            return  # the coroutine is being collected
        try:
            await self._released
        except BaseException:
            self._abandon()
            raise
        self._granted.result().__exit__(kind)

    def _start(self) -> None:
        if self._once.acquire(blocking=False):
            try:
                self._thread.start()
            except RuntimeError as error:  # no more threads
                self._finished.set()
                self._settle(self._granted, error)

    def _abandon(self) -> None:
        """Returns at once. A thread that is no daemon keeps the process alive until the key is free."""
        self._wait.cancel()
        self._ended.set()
        if sys.is_finalizing():
            return
        has_started = not self._once.acquire(blocking=False)
        if has_started and not self._finished.is_set():
            with contextlib.suppress(RuntimeError):
                threading.Thread(target=self._finished.wait, args=(2 * GRACE_S,), daemon=False).start()
        else:
            self._wait.leave()

    def _run(self) -> None:
        future: asyncio.Future[Any] = self._granted
        try:
            try:
                lease = self._wait.take()
            finally:
                self._wait.leave()
            self._settle(future, lease)
            future = self._released
            while not self._loop.is_closed() and not self._ended.wait(POLL_S):
                pass
            lease.release()
            self._settle(future, None)
        except BaseException as error:
            self._settle(future, error)
        finally:
            self._finished.set()

    def _settle(self, future: asyncio.Future[Any], outcome: object) -> None:
        def settle() -> None:
            if future.done():
                return  # cancelled
            if isinstance(outcome, BaseException):
                future.set_exception(outcome)
            else:
                future.set_result(outcome)

        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(settle)


_ambient_signer = functools.lru_cache(maxsize=None)(aws_signer)


@functools.lru_cache(maxsize=1024)
def _watch_of(_url: str, _key: str | None) -> _Watch:
    """Kept across calls, so that waits which are each shorter than the lease also replace a dead holder."""
    return _Watch()


class _Streak:
    """Rivals only poll, so a process that takes a lock again and again must pause for them now and then."""

    MAX_S = 2.0
    PAUSE_S = 0.75

    def __init__(self) -> None:
        self._held_s = 0.0  # less the gaps between the holds
        self._counted_at = 0.0
        self._paused_until = 0.0  # for all threads

    def released(self, acquired_at: float) -> None:
        self._counted_at = time.monotonic()
        self._held_s += self._counted_at - acquired_at

    def pause_s(self) -> float:
        gap_s = time.monotonic() - self._counted_at
        self._counted_at += gap_s
        self._held_s = max(0.0, self._held_s - gap_s)
        if self._held_s >= self.MAX_S:
            self._held_s = 0.0
            self._paused_until = self._counted_at - gap_s + self.PAUSE_S
        return max(0.0, self._paused_until - self._counted_at)


@functools.lru_cache(maxsize=1024)
def _streak_of(_url: str, _key: str | None) -> _Streak:
    return _Streak()


class _LockRoutes(Lease):
    """The election's protocol, on the routes of one lock."""

    def __init__(self, api: str, name: str, key: str | None, holder: str, **options: Any) -> None:
        super().__init__(api, name, holder, **options)
        self.url = f"{api.rstrip('/')}/locks/{urllib.parse.quote(name, safe='')}"
        self.api = api
        self.key = key
        self.max_hold_ms = math.inf
        self.title = f"Lock {name!r}" if key is None else f"Lock {name!r} with key {key!r}"

    def line(self) -> _Line:
        return _process().shared((self.url, self.key), _Line())

    def _post(self, what: str, body: dict[str, Any], timeout_s: float, headers: dict[str, str]) -> Any:
        return super()._post(what, body if self.key is None else {**body, "key": self.key}, timeout_s, headers)

    def _term(self, won: dict[str, Any], attempt: str) -> LockLease:
        return LockLease(self, won, attempt)

    def _retries(self, error: Exception) -> bool:
        """Unlike a standby, a caller does not wait for an operator to repair the API, as after `TableMissing`."""
        if isinstance(error, Problem) and error.status == 500:
            return error.code in ("", "Internal", "InternalError")
        return _is_transient(error)


class LockLease(Term):
    """A held `Lock`, which a thread renews until it is released.

    fence: an item for boto3's `transact_write_items`, which cancels the transaction once another holder has started.
    token: the fencing token, for other databases.
    lost: a threading.Event, which is set when the lock is lost.
    """

    def __init__(self, routes: _LockRoutes, won: dict[str, Any], attempt: str) -> None:
        super().__init__(routes, won["term"], attempt, won["beat"], won.get("fence"))
        self.token: int = won["term"]
        self.lost = threading.Event()
        self._released = False
        self._streak = _streak_of(routes.url, routes.key)
        self._acquired_at = time.monotonic()
        self._work_began: Stamp | None = None

    def remaining_ms(self) -> float:
        left_ms = super().remaining_ms()
        if self._work_began is None:
            return left_ms
        allowed_ms = self.lease.max_hold_ms - self._work_began.elapsed_ms()
        if allowed_ms <= 0:
            with self._lock:
                self._end(f"held for longer than max_hold_ms, which is {self.lease.max_hold_ms}")
        return max(0, min(left_ms, allowed_ms))

    def begin(self, limit_s: float = math.inf) -> bool:
        began = super().begin(limit_s)
        if began:
            self._work_began = Stamp()
            threading.Thread(target=self._await_end, daemon=True).start()
        return began

    def release(self) -> None:
        """Releases the lock, once. If the API cannot be reached, that is logged, and the lease expires."""
        if not self._released:
            self._released = True
            self.remaining_ms()  # notices an expiry during a pause
            self.resign()
            self._streak.released(self._acquired_at)
            line = self.lease.line()
            line.holder = None
            waiter = line.first()
            if waiter is not None:
                waiter.woken.set()

    def __enter__(self) -> LockLease:
        return self

    def __exit__(self, kind: object = None, *_: object) -> None:
        self.release()
        if kind is None and self.lost.is_set():
            raise LockLost(f"{self.lease.title} was lost before its work had ended ({self.why}).")

    def _await_end(self) -> None:
        """Notices the expiry on time, even while a heartbeat hangs."""
        while not self._over.wait(self.remaining_ms() / 1000):
            pass
        if self.why != "resigned":
            log.warning("%s was lost (%s).", self.lease.title, self.why)

    def _is_silent(self) -> bool:
        return False

    def _end(self, why: str) -> None:
        super()._end(why)
        if self.why != "resigned":
            self.lost.set()


class Unavailable(Exception):
    """The agent is not running, has restarted, or still serves an earlier process. Retrying helps."""


class Candidate:
    """One candidate, for which a local agent campaigns. `options` are fields of `POST .../campaign`, such as `id` or `leaseMs`."""

    def __init__(self, election, port=7654, **options):
        self.url = f"http://127.0.0.1:{port}/elections/{urllib.parse.quote(election, safe='')}"
        self.options = options
        self.program = secrets.token_hex(16)

    def run(self, work, stop):
        """Calls `work(term)` once for each term that is won, until `stop`, a threading.Event, is set."""
        while not stop.is_set():
            grant = self._campaign(stop)
            try:
                if grant is not None:
                    work(AgentTerm(self, grant["term"], stop, grant.get("fence")))
            finally:
                try:
                    self.request("leadership/resign", {"program": self.program})
                except Unavailable as error:
                    log.warning("could not resign: %s", error)  # a lease that is left expires
            stop.wait(HOLD_OFF_S)

    def _campaign(self, stop):
        while not stop.is_set():
            try:
                self.request("campaign", {"program": self.program, **self.options})  # idempotent, and a new agent needs it
                state = self.request(f"leadership?program={self.program}&waitMs=1000")
                if state["held"]:
                    return state
                if "ended" in state:
                    raise Unavailable(state["ended"])
            except Unavailable as error:
                log.warning("waiting for the agent: %s", error)
                stop.wait(1)
        return None

    def request(self, route, body=None):
        """Raises Unavailable, or ValueError if the request itself is wrong."""
        try:
            return ask(f"{self.url}/{route}", body, timeout_s=10)
        except OSError as error:
            raise Unavailable(error) from error
        except Problem as problem:
            transient = problem.status >= 500 or problem.code in ("Busy", "NoCandidate", "Unauthorised")
            raise (Unavailable if transient else ValueError)(f"{problem.code}: {problem}") from None


class AgentTerm:
    """One term of a `Candidate`. `number` is the fencing token, and `fence` is as in `Term`."""

    def __init__(self, candidate, number, stop, fence: Any = None):
        self.number = number
        self.fence = fence
        self._candidate = candidate
        self._stop = stop
        self._over = False

    def held(self, need_s=1):
        """Whether the work may continue for `need_s` seconds. Call it before each step.

        If less of the lease is left, it waits for the next heartbeat. If the lease is too short even then, it logs a warning
        and returns False, and a shorter step may still go on. Once the term has ended, it stays False.
        """
        began = Stamp()
        longest_ms = 0
        while not self._over and not self._stop.is_set():
            left_ms, contact_ms = self._grant()
            if left_ms <= 0:
                self._over = True
            elif left_ms >= need_s * 1000:
                return True
            else:
                longest_ms = max(longest_ms, left_ms)
                if need_s * 1000 >= contact_ms or began.elapsed_ms() > contact_ms:
                    log.warning(
                        "held(%s) is False, because the agent has granted at most %.1f s. Take shorter steps, or give the "
                        "Candidate a leaseMs (and contactMs, if you set one) of at least %d.",
                        need_s, longest_ms / 1000, need_s * 2000,
                    )
                    return False
                self._stop.wait(0.1)
        return False

    def _grant(self):
        """For how many ms the work may go on, and the most that the agent ever grants."""
        asked = Stamp()  # a grant counts from before its request
        try:
            state = self._candidate.request(f"leadership?program={self._candidate.program}")
        except Unavailable as error:
            log.warning("term %d ends: %s", self.number, error)
            return 0, 0
        if state.get("term") != self.number:
            return 0, 0
        return state["remainingMs"] - asked.elapsed_ms(), state["contactMs"]


class Postpone(_Picklable):
    """Raised by a handler to run its task again after delay_ms, without using up a try."""

    def __init__(self, delay_ms):
        super().__init__(f"postponed by {delay_ms} ms")
        self.delay_ms = round(delay_ms)


class Pool:
    """One pool of a cluster: `shop/sums`. The agent is the member of the cluster, and keeps its lease."""

    def __init__(self, url, pool, token=None):
        cluster, _, name = pool.partition("/")
        self.cluster = f"{url.rstrip('/')}/clusters/{urllib.parse.quote(cluster, safe='')}"
        self.pool = f"{self.cluster}/pools/{urllib.parse.quote(name, safe='')}"
        self.token = token

    def submit(self, payload, key, replace=False):
        """Returns False if a task with that key stays. With replace, only a running one does."""
        options = {"replace": True} if replace else {}
        return self.ask(f"{self.pool}/tasks", {"payload": payload, "key": key, **options})["created"]

    def reschedule(self, key, delay_ms=None, priority=None):
        """Moves a waiting task. Returns False if it is running, has ended or does not exist."""
        changes = {name: value for name, value in (("delayMs", delay_ms), ("priority", priority)) if value is not None}
        return self.ask(f"{self.pool}/tasks/{urllib.parse.quote(key, safe='')}/reschedule", changes)["rescheduled"]

    def pause(self):
        """Stops workers from starting tasks, except the number of them in the result's "olderWorkers"."""
        return self.ask(f"{self.pool}/pause", {})

    def resume(self):
        self.ask(f"{self.pool}/resume", {})

    def result(self, key):
        """Waits for the end of a task: {"state": "done", "value": ...}, or another state and an "error"."""
        while True:
            task = self.ask(f"{self.pool}/tasks/{urllib.parse.quote(key, safe='')}?waitMs={WAIT_MS}")
            if task["state"] != "open":
                return task

    def work(self, handler, contact_ms=300_000):
        """Runs tasks one at a time. contact_ms must exceed the longest task, or the agent considers this program dead."""
        program = secrets.token_urlsafe(12)
        self.ask(f"{self.cluster}/join", {"program": program, "contactMs": contact_ms})
        try:
            while True:
                task = self.ask(f"{self.pool}/claim", {"program": program, "waitMs": WAIT_MS}).get("task")
                if task is None:
                    continue
                at, claim = f"{self.pool}/tasks/{urllib.parse.quote(task['key'], safe='')}", {"program": program, "claim": task["claim"]}
                try:
                    value = handler(task["payload"])
                except Postpone as postponed:
                    self.ask(f"{at}/postpone", {**claim, "delayMs": postponed.delay_ms})
                    continue
                except Exception as error:  # the task is retried later
                    self.ask(f"{at}/fail", {**claim, "error": str(error)})
                    continue
                try:
                    self.ask(f"{at}/complete", {**claim, "value": value})
                except (Problem, TypeError, ValueError) as error:  # too large, or not JSON: the task must not run again
                    log.warning("The result of %s was not stored: %s", task["key"], error)
                    self.ask(f"{at}/complete", claim)
        finally:
            self.ask(f"{self.cluster}/membership/leave", {"program": program})

    def ask(self, url, body=None):
        """Retries until there is an answer. That is safe, except that a replacement may then run twice."""
        while True:
            try:
                return ask(url, body, WAIT_MS / 1000 + 10, self.token)
            except Problem as problem:
                if problem.status < 500:
                    raise
            except OSError:
                pass
            time.sleep(0.5)
