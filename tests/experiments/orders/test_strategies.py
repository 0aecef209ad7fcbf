"""Every strategy takes steps that a file repeats, and only those that the fault model allows."""

from collections import Counter
from functools import partial
from random import Random

import pytest
from support.command import ROOT

from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of_drawn
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.order_space import file_checks, order_document
from splitbrain.experiments.tools.search.hunt.orders import SeedWatch
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.target import read_for
from splitbrain.experiments.tools.search.orders.counterexample import document_of
from splitbrain.experiments.tools.search.orders.coverage import Coverage
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel, Links
from splitbrain.experiments.tools.search.orders.partitions import HEALED, Partitions
from splitbrain.experiments.tools.search.orders.random_order import (
    as_noise,
    as_walk,
    in_bursts,
    in_rounds,
    within_bounds,
)
from splitbrain.experiments.tools.search.orders.round_style import draw_round_style
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject
from splitbrain.experiments.tools.search.orders.traits import Traits

pytestmark = pytest.mark.costly

WITH_TRAITS = [partial(strategy, traits=Traits()) for strategy in (in_bursts, within_bounds)]
STRATEGIES = pytest.mark.parametrize("strategy", [as_walk, in_rounds, as_noise, *WITH_TRAITS])
TUNING = ROOT / "tests" / "blind" / "tuning"


def prepared(any_timer):
    target = read_target(ROOT / "benchmarks" / "blind" / "zab.yaml", sets={"safe_with_any_timing": any_timer})
    document, file = read_for(target, 0)
    base = order_document(document, file_checks(file, None))
    return base, Subject(plan_of_drawn(base))


def taken(strategy, subject, model, seed):
    with SeedWatch(subject.plan).probes as probes, OrderRun(subject, seed) as run:
        run.start()
        strategy(run, model, Coverage(run, probes), Random(seed))
    assert (run.error, run.violated) == (None, set())
    return run


@pytest.mark.sampled(every=2)
@STRATEGIES
@pytest.mark.parametrize("any_timer", ["true", "false"])
def test_a_file_with_the_same_steps_sends_the_same_messages(strategy, any_timer):
    base, subject = prepared(any_timer)
    run = taken(strategy, subject, FaultModel(crashing=(0, 1, 2), duplicates=(Links(range(3), range(3)),)), 0)
    again = InMemoryRun(plan_of_drawn(document_of(base, subject, 0, run.steps)))
    again.run()
    order = again.simulator.order
    assert order.taken == list(map(run.order.by_function, run.steps))
    assert [(sent.message, sent.sent_ns) for sent in order.sent] == [(x.message, x.sent_ns) for x in run.order.sent]


@pytest.mark.sampled(every=2)
@STRATEGIES
def test_it_keeps_to_the_fault_model(strategy):
    model = FaultModel(crashing=(1, 2), most_crashing=1, longest_ns=10**9)
    subject = prepared("false")[1]
    for seed in range(8):
        run = taken(strategy, subject, model, seed)
        assert {step.node for step in run.steps if step.action == "crash"} in (set(), {1}, {2})
        assert set(Counter(step for step in run.steps if step.action == "deliver").values()) == {1}
        assert run.loop.now_ns <= model.longest_ns + 1_000 * len(run.steps)


def test_orders_within_bounds_interleave_two_recoveries():
    sets = {"system.use": f"{TUNING}/atlas_mistakes.py:SharesBallots"}
    document, file = read_for(read_target(TUNING / "atlas.yaml", sets=sets), 0)
    subject = Subject(plan_of_drawn(order_document(document, file_checks(file, None))))
    traits, probes = Traits(), SeedWatch(subject.plan).probes
    for seed in range(1_000):
        with OrderRun(subject, seed) as run:
            run.start()
            within_bounds(run, FaultModel(), Coverage(run, probes), Random(seed), traits=traits)
        if run.violated:
            break
    assert run.violated == {"invariants"}


@pytest.mark.parametrize(("count", "hub"), [(2, None), (3, None), (4, 0), (5, None), (6, 2)])
def test_a_partition_leaves_a_server_awake_and_cuts_none_from_itself(count, hub):
    for rng in map(Random, range(30)):
        partitions, partition = Partitions(range(count), hub, draw_round_style(rng), rng), HEALED
        for _ in range(40):
            partition = partitions.after(partition, leader=rng.randrange(count), active=rng.randrange(count))
            assert len(set(partition.paused)) < count
            assert all(sender != receiver for sender, receiver in partition.cut)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "mistake"),
    [("kafka", "GivesUpProposal"), ("ensemble", "RanksByZxid"), ("replica_set", "PositionWithoutTerm")],
)
def test_a_hunt_finds_a_mistake_that_needs_several_changes_of_leader(protocol, mistake):
    sets = {"system.use": f"{TUNING / protocol}_mistakes.py:{mistake}", "safe_with_any_timing": "false"}
    progress = Progress(first=0)
    search(read_target(TUNING / f"{protocol}.yaml", sets=sets), progress, Effort(40, True, jobs=1, orders=None), id)
    assert progress.found


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "mistake"), [("atlas", "IgnoresAccepted"), ("fast_paxos", "SingleBallot")])
def test_a_hunt_finds_a_mistake_in_recovery_without_a_leader(protocol, mistake):
    sets = {"system.use": f"{TUNING / protocol}_mistakes.py:{mistake}", "cluster.nodes": "3"}
    progress = Progress(first=0)
    search(read_target(TUNING / f"{protocol}.yaml", sets=sets), progress, Effort(10, True, jobs=1, orders=None), id)
    assert progress.found
