"""The logger and the limits."""

import logging

log = logging.getLogger("tenure")

WAIT_MS = 20_000  # how long one request may wait for a lease, a task or a result
HOLD_OFF_S = 5  # after a term of a Candidate, the other candidates go first
DRAIN_MS = 25_000  # fits the 30 s that ECS and Kubernetes allow for a shutdown
GRACE_S = 5  # how long after a timeout a reply may still come, as from a cold start
RESIGN_MS = 3_000  # for how long a failed release is repeated
REFUSALS = 6  # how often a 403 is retried if the credentials have worked before, so that they can be renewed
POLL_S = 0.5  # a lock's waiter must ask this often to keep its place in the queue
TURN_AFTER_MS = 2_000  # from then on, the server may have reserved the lock for a waiter
MAX_POLLS = 4  # concurrent polls of one process, so that a function has invocations left for heartbeats
IDLE_MS = 4_000  # an older connection may have been dropped without notice, as during a freeze
