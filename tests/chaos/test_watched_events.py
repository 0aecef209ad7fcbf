"""A controller observes only the events that its schedule waits for, and does the same as if it saw them all."""

import pytest

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.history import Invoke
from splitbrain.chaos.controller import Controller, Step
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of_drawn, run_in_memory
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.target import drawn_for

KNOWN = (Committed, Invoke)


def watched(events=KNOWN, **step):
    fault = {"fault": "crash", "settings": {"nodes": ["leader"]}}
    return Controller((Step(**fault | step),), seed=1, duration_ns=1, events=events).watches


def test_only_what_a_step_waits_for_is_observed():
    assert Committed not in watched(when="leader changes")
    assert Committed in watched(when="each Committed")
    assert Invoke not in watched(when="each Committed")


@pytest.mark.parametrize(
    "step", [{"when": "commit > 3"}, {"when": "each LogChanged"}, {"settings": {"nodes": ["hottest"]}}]
)
def test_all_events_are_observed_where_any_may_count(step):
    assert watched(**step) is None


@pytest.mark.costly
def test_a_run_is_the_same_whatever_else_is_observed():
    target = read_target(CATALOG / "hunt-raft.yaml")
    narrowed = 0
    for seed in range(12):
        plan = plan_of_drawn(drawn_for(target, seed))
        narrow = controller_of(plan)
        wide = Controller(plan.chaos, seed=plan.seed, duration_ns=plan.duration_ns)
        narrowed += wide.watches is None and narrow.watches is not None
        assert run_in_memory(plan, narrow).digest == run_in_memory(plan, wide).digest
    assert narrowed
