"""A plugin of pytest: tests that run at the same time start their servers on ports of their own, and all outcomes go to a file."""
import json
import os

WORKER = os.environ.get("PYTEST_XDIST_WORKER")
outcomes = {}

if WORKER is not None:
    port = int(os.environ["KAZOO_FIRST_PORT"]) + 100 * int(WORKER[2:])
    os.environ["ZOOKEEPER_PORT_OFFSET"] = str(port)


def pytest_runtest_logreport(report):
    """Called for each phase of a test: its preparation and its end count only if they fail, or leave it out."""
    if report.when == "call" or not report.passed:
        outcomes.setdefault(report.nodeid, report.outcome)
        if report.failed:
            outcomes[report.nodeid] = "failed"


def pytest_sessionfinish():
    if WORKER is None:
        with open(os.environ["KAZOO_OUTCOMES"], "w") as file:
            json.dump(outcomes, file)
