"""The lock driver of Python. See clients.ts."""

import os
import sys
import threading
from typing import Any

from tenure import Lock, LockLease, LockLost


def report_stop(lease: LockLease) -> None:
    lease.lost.wait()
    print(os.environ["ID"], "is told to stop", flush=True)


options: dict[str, Any] = {} if os.environ.get("NO_KEY") else {"key": os.environ.get("KEY")}
try:
    with Lock(os.environ["API"], os.environ["NAME"], **options) as held:
        threading.Thread(target=report_stop, args=[held], daemon=True).start()
        print(os.environ["ID"], "starts", flush=True)
        sys.stdin.read()
except LockLost:
    sys.exit(75)
