"""Compiled handlers do what the readable ones do, and know which methods they do without."""

from collections import Counter
from typing import Any

import pytest
from msgspec.structs import replace
from support.fabrics.compiled_parts import needs_compiled

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.request import Request
from splitbrain.benchmarks import load
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fast_loop import FastLoop, QuickSteps

pytestmark = needs_compiled

END_NS = 1_060_000_000  # the client begins after a second
METHODS = sorted(
    name
    for base in Raft.__mro__[:-2]
    for name, what in vars(base).items()
    if callable(what) and not name.startswith("__") and not isinstance(what, type)
)


def counting(method: str, counts: Counter[str]) -> type[Raft]:
    """A Raft that counts how often this method is called, and is right."""
    right = getattr(load.FirstLeads, method)

    def counted(*args: Any, **more: Any) -> Any:
        counts[method] += 1
        return right(*args, **more)

    return type("Counting", (load.FirstLeads,), {method: counted})


def calls(method: str, steps: Any) -> tuple[int, str]:
    """How often a method was called in a short run, and the run's digest."""
    counts: Counter[str] = Counter()
    setup, kind = load.raft(3, window=4), counting(method, counts)
    actors = tuple(replace(spec, kind=kind) if spec.kind is load.FirstLeads else spec for spec in setup.actors)
    loop_kind = type("Loop", (FastLoop,), {"quick_steps": steps})
    loop = loop_kind(replace(setup, actors=actors), Journal(None, host="sim", origin_ns=0), load.Nobody())
    for node in range(len(actors)):
        loop.start(node)
    loop.run_until(END_NS, lambda _: None)
    return counts[method], loop.hexdigest()


@pytest.mark.parametrize("method", METHODS)
def test_a_method_that_a_subclass_overrides_is_called_as_often_as_without_anything_compiled(method: str) -> None:
    assert calls(method, QuickSteps) == calls(method, None)


def test_a_mixin_that_overrides_a_method_is_not_passed_by() -> None:
    mixin = type("Mixin", (), {"redirect": Raft.redirect})
    kind: Any = type("Mixed", (mixin, Raft), {})
    assert set(Raft.quick) - set(kind.quick) == {Request}


def test_the_compiled_handlers_are_there() -> None:
    assert Raft.quick, "the right code has them"
    assert load.FirstLeads.quick == Raft.quick, "a subclass that overrides nothing of theirs too"
