"""An election in which this process keeps the clocks."""

import threading

from ._acquisition import _Acquisition
from ._routes import _Routes
from ._watch import _Watch


class Lease(_Routes):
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

    def acquire(self, stop=None):
        """Waits until it leads, and returns the `Term`; or None once `stop` (a threading.Event) is set."""
        return _Acquisition(self, stop or threading.Event(), _Watch()).win()
