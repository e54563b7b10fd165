"""A pytest plugin that gives concurrent tests separate ports, and writes all outcomes to a file."""
import json
import os

WORKER = os.environ.get("PYTEST_XDIST_WORKER")
outcomes = {}

if WORKER is not None:
    port = int(os.environ["KAZOO_FIRST_PORT"]) + 100 * int(WORKER[2:])
    os.environ["ZOOKEEPER_PORT_OFFSET"] = str(port)


def pytest_runtest_logreport(report):
    """Called for each phase of a test: setup and teardown count only if they fail or skip."""
    if report.when == "call" or not report.passed:
        outcomes.setdefault(report.nodeid, report.outcome)
        if report.failed:
            outcomes[report.nodeid] = "failed"


def pytest_sessionfinish():
    if WORKER is None:
        with open(os.environ["KAZOO_OUTCOMES"], "w") as file:
            json.dump(outcomes, file)
