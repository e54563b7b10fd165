"""Submits and runs tasks."""

from __future__ import annotations

import secrets
import time
import urllib.parse

from ._errors import Postpone, Problem
from ._request import ask
from ._retry import _RetryLog
from ._settings import WAIT_MS, log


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
        retries = _RetryLog()
        while True:
            try:
                return ask(url, body, WAIT_MS / 1000 + 10, self.token)
            except Problem as problem:
                if problem.status < 500:
                    raise
                retries.failed(url, problem)
            except OSError as error:
                retries.failed(url, error)
            time.sleep(0.5)
