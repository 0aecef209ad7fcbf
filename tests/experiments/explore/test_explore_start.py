"""After a long order with all kinds of steps, a search has the messages and timers that the simulator has."""

from random import Random

import pytest
from msgspec.structs import replace

from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.tools.search.explore.prefix import prefix_of
from splitbrain.experiments.tools.search.explore.symbolic_space import LocalTimeSpace
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.orders.run import OrderRun

RAFT = "{name: raft, cluster: {nodes: 3}, system: raft, workload: register, duration: 1s, check: [invariants]}"
CLIENT = 3


def drawn_step(run, rng):
    one, other = rng.sample(range(CLIENT), 2)
    if (pending := run.order.pending()) and rng.random() < 0.7:
        return replace(rng.choice(pending).delivery, action="drop" if rng.random() < 0.1 else "deliver")
    steps = [OrderStep(action, one) for action in ("crash", "start", "start", "stall", "sync", "sync")]
    steps += [OrderStep("cut", one, other), OrderStep("heal", one, other), OrderStep("request", one, CLIENT)]
    steps += [OrderStep("timer", node.id, name=name) for node in run.loop.nodes.values() for name in node.deadlines()]
    return rng.choice(steps + [sent.delivery for sent in run.order.sent[-2:]])


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(8))
def test_it_starts_in_the_state_of_the_simulator(tmp_path, seed):
    (tmp_path / "raft.yaml").write_text(RAFT)
    target, rng = read_target(tmp_path / "raft.yaml", Bounds(), sets={}), Random(seed)
    with OrderRun(target.subject, 1) as run:
        run.start()
        for _ in range(150):
            run.take(drawn_step(run, rng))
    prefix = prefix_of(target.subject, run.steps, is_in_order=False)
    with OrderRun(target.subject, 1) as run:
        run.start()
        run.follow(prefix.steps)
        messages = {sent.delivery: sent.message for sent in run.order.pending()}
        nodes = [(node.deadlines(), len(node.disk.unsynced())) for _, node in sorted(run.loop.nodes.items())]
    space = LocalTimeSpace(target._replace(prefix=prefix), stalls=False)
    states = [space.transitions.locals[local] for local in space.first().locals]
    space.transitions.kept.end()
    assert [(state.deadlines_ns, state.unsynced) for state in states] == nodes
    assert {step: space.transitions.inputs[sent.given].what for step, sent in space._start.flying.items()} == messages
