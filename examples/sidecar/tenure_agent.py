"""Leader election through a local `tenure agent`, which campaigns for this process. Copy this file: it needs only Python 3.8."""

import http.client
import json
import logging
import os
import secrets
import time
import urllib.parse

log = logging.getLogger("tenure")
HOLD_OFF_S = 5  # after a term, the other candidates go first


class Unavailable(Exception):
    """The agent is not running, has restarted, or still serves an earlier process. Retrying helps."""


class Candidate:
    """One candidate in one election. `options` are fields of `POST .../campaign`, such as `id` or `leaseMs`."""

    def __init__(self, election, port=7654, **options):
        self.path = f"/elections/{urllib.parse.quote(election, safe='')}"
        self.port = port
        self.options = options
        self.program = secrets.token_hex(16)

    def run(self, work, stop):
        """Calls `work(term)` once for each term that is won, until `stop`, a threading.Event, is set."""
        while not stop.is_set():
            number = self._campaign(stop)
            try:
                if number is not None:
                    work(Term(self, number, stop))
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
                    return state["term"]
                if "ended" in state:
                    raise Unavailable(state["ended"])
            except Unavailable as error:
                log.warning("waiting for the agent: %s", error)
                stop.wait(1)
        return None

    def request(self, route, body=None):
        """Raises Unavailable, or ValueError if the request itself is wrong."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=10)
        try:
            method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
            connection.request(method, f"{self.path}/{route}", data, {"content-type": "application/json", **_authorization()})
            response = connection.getresponse()
            answer = json.load(response)
        except (OSError, http.client.HTTPException) as error:
            raise Unavailable(error) from error
        finally:
            connection.close()
        if response.status == 200:
            return answer
        transient = response.status >= 500 or answer["code"] in ("Busy", "NoCandidate", "Unauthorised")
        raise (Unavailable if transient else ValueError)(f"{answer['code']}: {answer['detail']}")


class Term:
    """One term of leadership. `number` is the fencing token."""

    def __init__(self, candidate, number, stop):
        self.number = number
        self._candidate = candidate
        self._stop = stop
        self._over = False

    def held(self, need_s=1):
        """Whether the work may continue for `need_s` seconds. Call it before each step. Once false, it stays false."""
        if self._over or self._stop.is_set():
            return False
        mono, wall = time.monotonic(), time.time()  # a grant counts from before its request
        try:
            state = self._candidate.request(f"leadership?program={self._candidate.program}")
            elapsed_s = max(time.monotonic() - mono, time.time() - wall)  # the monotonic clock stops during suspend
            self._over = state.get("term") != self.number or state["remainingMs"] / 1000 - elapsed_s < need_s
        except Unavailable as error:
            log.warning("term %d ends: %s", self.number, error)
            self._over = True
        return not self._over


def _authorization():
    """Read for each request, because the agent creates its token file when it first starts."""
    try:
        with open(os.environ.get("TENURE_AGENT_TOKEN_FILE") or os.path.expanduser("~/.tenure/agent-token")) as file:
            return {"authorization": f"Bearer {file.read().strip()}"}
    except FileNotFoundError:
        return {}  # the agent has not started yet, or runs with --no-token
