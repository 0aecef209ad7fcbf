"""Under a hunt's faults and settings too, compiled handlers give the same run, and do without no other methods."""

from collections import Counter
from functools import cache
from types import FunctionType
from typing import Any

import pytest
from msgspec.structs import replace
from support.fabrics.compiled_parts import needs_compiled

from splitbrain.actors.client import Client
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.run.runner import controller_of, setup_of
from splitbrain.experiments.run.trial import plan_of_drawn
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

pytestmark = needs_compiled


class PythonLoop(FastLoop):
    quick_steps = None


@cache
def plans() -> list[Plan]:
    swarm = swarm_of(CATALOG / "hunt-raft.yaml")
    return [plan_of_drawn(draw_document(swarm, seed, calm=False)) for seed in range(30)]


def counting(kind: type[Actor], quick: dict[Any, Any], counts: Counter[str]) -> type[Actor]:
    """A subclass with only these compiled handlers, which counts the calls of all of its methods."""

    def counted(name: str, method: Any) -> Any:
        def call(*args: Any, **more: Any) -> Any:
            counts[name] += 1
            return method(*args, **more)

        return call

    written = {name: what for base in reversed(kind.__mro__) for name, what in vars(base).items()}
    methods = {name: counted(name, what) for name, what in written.items() if isinstance(what, FunctionType)}
    return type("Counting", (kind,), methods | {"quick": quick})


@cache
def ran(kind: type[Actor], handled: Any) -> tuple[list[str], Counter[str]]:
    """The digests and the calls of the runs, with one compiled handler of a class; for None with nothing compiled."""
    counts: Counter[str] = Counter()
    own = counting(kind, {} if handled is None else {handled: kind.quick[handled]}, counts)
    digests = []
    for plan in plans():
        setup, controller = setup_of(plan, name="test"), controller_of(plan)
        actors = tuple(replace(spec, kind=own) if spec.kind is kind else spec for spec in setup.actors)
        loop_kind = PythonLoop if handled is None else FastLoop
        loop = loop_kind(replace(setup, actors=actors), Journal(None, host="sim", origin_ns=0), controller)
        Simulator(loop, controller).run()
        digests.append(loop.hexdigest())
    return digests, counts


@pytest.mark.parametrize(("kind", "handled"), [(kind, handled) for kind in (Raft, Client) for handled in kind.quick])
def test_a_compiled_handler_does_without_the_methods_that_it_names_alone(kind: type[Actor], handled: Any) -> None:
    (digests, calls), (quick_digests, quick_calls) = ran(kind, None), ran(kind, handled)
    assert quick_digests == digests
    passed_by = {name for name in calls | quick_calls if calls[name] != quick_calls[name]}
    assert passed_by
    assert not passed_by - kind.quick[handled].stands_for
