import os
import signal
import sys
import threading

sys.path.append(os.path.join(sys.path[0], "../../clients/python/src"))  # not needed after pip install
from tenure import Candidate

stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())


def report(term):
    while term.held():
        print(f"working in term {term.number}", flush=True)  # one step; send the number with each write
        stop.wait(0.5)
    print(f"term {term.number} is over", flush=True)


Candidate("reports", port=int(os.environ.get("AGENT_PORT", 7654))).run(report, stop)
