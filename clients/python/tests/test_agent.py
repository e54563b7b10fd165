"""`Candidate` and `Pool`, for which the agent keeps the lease."""

import os
import threading

import pytest
from support import own_key
from tenure import Candidate, Pool, Postpone, ask


def test_the_term_of_a_candidate_has_a_fence() -> None:
    stop, fences = threading.Event(), []
    candidate = Candidate(own_key(), port=int(os.environ["ELECTION_API"].split(":")[2]))
    candidate.run(lambda term: (fences.extend(term.fence), stop.set()), stop)
    assert fences == ["ConditionCheck"]


@pytest.mark.parametrize("options", [{}, {"yieldTo": "priority"}])
def test_a_candidate_sends_only_the_options_that_it_was_given(options: dict[str, str]) -> None:
    """An agent refuses a field that it does not know, so a default would break with an earlier release."""
    stop, bodies = threading.Event(), {}

    class Recording(Candidate):
        def request(self, route: str, body: object = None) -> object:
            bodies[route] = body
            return super().request(route, body)

    candidate = Recording(own_key(), port=int(os.environ["ELECTION_API"].split(":")[2]), **options)
    candidate.run(lambda _: stop.set(), stop)
    assert bodies["campaign"] == {"program": candidate.program, **options}


def test_a_pool_pauses_replaces_reschedules_and_postpones(caplog: pytest.LogCaptureFixture) -> None:
    pool, seen = Pool(os.environ["ELECTION_API"], "shop/sums"), []
    assert not pool.submit(1, "a")  # the servers have submitted it, with a delay of an hour

    def handler(payload: int) -> None:
        seen.append(payload)
        raise Postpone(0) if len(seen) == 1 else SystemExit

    assert pool.pause()["paused"] is True
    assert pool.submit(2, "a", replace=True) is True
    assert pool.reschedule("a", priority=1) is True
    assert pool.reschedule("b", 0) is False
    pool.resume()
    with pytest.raises(SystemExit):
        pool.work(handler)
    assert seen == [2, 2]
    task = ask(os.environ["LIBRARY_API"] + "/task")
    assert (task["state"], task["tries"], task["priority"]) == ("open", 0, 1)
    assert caplog.text == ""
