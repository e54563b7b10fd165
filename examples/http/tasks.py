"""Runs and submits a pool's tasks in Python. The agent beside this program is the member of the cluster, and keeps its lease.

    python3 tasks.py http://127.0.0.1:7654 shop/sums                    # runs tasks until Ctrl-C
    python3 tasks.py http://127.0.0.1:7654 shop/sums order-17 1 2 3     # submits one, and prints its result

Copy this file and `tenure.py`: they need only Python 3.8 and its standard library.
"""

import secrets
import sys
import time
from urllib.parse import quote

from tenure import Problem, ask, token_beside

WAIT_MS = 20_000  # how long one request may wait for a task, or for a result


class Postpone(Exception):
    """Raised by a handler to run its task again after delay_ms, without using up a try."""

    def __init__(self, delay_ms):
        super().__init__(f"postponed by {delay_ms} ms")
        self.delay_ms = round(delay_ms)


class Pool:
    """One pool of a cluster: `shop/sums`."""

    def __init__(self, url, pool, token=None):
        cluster, _, name = pool.partition("/")
        self.cluster = f"{url.rstrip('/')}/clusters/{quote(cluster, safe='')}"
        self.pool = f"{self.cluster}/pools/{quote(name, safe='')}"
        self.token = token or token_beside(url)

    def submit(self, payload, key, replace=False):
        """Returns False if a task with that key stays. With replace, only a running one does."""
        options = {"replace": True} if replace else {}
        return self.ask(f"{self.pool}/tasks", {"payload": payload, "key": key, **options})["created"]

    def reschedule(self, key, delay_ms=None, priority=None):
        """Moves a waiting task. Returns False if it is running, has ended or does not exist."""
        changes = {name: value for name, value in (("delayMs", delay_ms), ("priority", priority)) if value is not None}
        return self.ask(f"{self.pool}/tasks/{quote(key, safe='')}/reschedule", changes)["rescheduled"]

    def pause(self):
        """Stops workers from starting tasks, except the number of them in the result's "olderWorkers"."""
        return self.ask(f"{self.pool}/pause", {})

    def resume(self):
        self.ask(f"{self.pool}/resume", {})

    def result(self, key):
        """Waits for the end of a task: {"state": "done", "value": ...}, or another state and an "error"."""
        while True:
            task = self.ask(f"{self.pool}/tasks/{quote(key, safe='')}?waitMs={WAIT_MS}")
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
                at, claim = f"{self.pool}/tasks/{quote(task['key'], safe='')}", {"program": program, "claim": task["claim"]}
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
                    print(f"The result of {task['key']} was not stored: {error}", file=sys.stderr)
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


if __name__ == "__main__":
    pool = Pool(*sys.argv[1:3])
    if len(sys.argv) > 3:
        key, numbers = sys.argv[3], [int(number) for number in sys.argv[4:]]
        pool.submit(numbers, key)
        print(pool.result(key))
    else:
        try:
            pool.work(sum)
        except KeyboardInterrupt:
            print("left")
