"""A period takes work for its own requests and outages, and not for those of the whole run."""

from functools import partial

import numpy as np
import pytest
from msgspec.structs import replace
from support.growth import grown, lines_run
from support.stores.made_evidence import impact_of, made, ns, span

from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.periods.run import CountedRun

FEW, MANY = 21, 84  # steps


def with_outages(steps, *, are_named):
    """Every 3 s, a step stops all answers for 1 s. Named steps have a period each, and the others share one."""
    due_ns = np.arange(0, ns(3 * steps + 3), ns(0.05))
    requests = RequestColumns._make(np.zeros((len(RequestColumns._fields), len(due_ns)), np.int64))
    requests.due_ns[:], requests.ended_ns[:], requests.sizes[:] = due_ns, due_ns + ns(0.01), 1
    requests.answered[:] = (due_ns < ns(3)) | (due_ns % ns(3) >= ns(1))
    times = [span(3 * number, 3 * number + 1) for number in range(1, steps + 1)]
    faults = [FaultSpan(f"step{number}" if are_named else "step", number, time) for number, time in enumerate(times)]
    return Evidence(replace(made([], []).facts, span=span(0, 3 * steps + 3), faults=tuple(faults)), requests)


@pytest.mark.costly
@pytest.mark.parametrize("are_named", [False, True])
def test_four_times_the_steps_take_under_eight_times_the_work(are_named, monkeypatch):
    outages_by_length = {}
    runs = [with_outages(steps, are_named=are_named) for steps in (FEW, MANY)]
    for evidence in runs:  # finding the outages is the work of the metrics
        outages_by_length[evidence.facts.span] = evidence.outages()
    monkeypatch.setattr(CountedRun, "all_outages", property(lambda run: outages_by_length[run.facts.span]))
    assert sum(harm.bursts for harm in impact_of(runs[0]).harms) == FEW

    small, large = (lines_run(partial(impact_of, evidence)) for evidence in runs)
    assert not grown(small, large, times=8, least=MANY * MANY // 4)
