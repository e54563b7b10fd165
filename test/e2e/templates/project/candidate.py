"""Leads for one term through the function URL, and exits if it loses that."""

import sys
import time

from tenure import Lease, aws_signer

url, election, name = sys.argv[1:]
lease = Lease(url, election, name, lease_ms=30_000, renew_ms=3_000, sign=aws_signer())  # type: ignore[no-untyped-call]
with lease.acquire() as term:  # type: ignore[no-untyped-call]
    print(f"leads in term {term.number}", flush=True)
    while term.held():
        time.sleep(0.5)
