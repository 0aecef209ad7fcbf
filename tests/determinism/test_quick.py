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


def ran(kind: type[Raft], steps: Any, **settings: Any) -> str:
    """The digest of a short run of servers of this kind."""
    setup = load.raft(3, window=4)
    actors = tuple(
        replace(spec, kind=kind, settings=replace(spec.settings, **settings)) if spec.kind is load.FirstLeads else spec
        for spec in setup.actors
    )
    loop_kind = type("Loop", (FastLoop,), {"quick_steps": steps})
    loop = loop_kind(replace(setup, actors=actors), Journal(None, host="sim", origin_ns=0), load.NoFaults())
    for node in range(len(actors)):
        loop.start(node)
    loop.run_until(END_NS, lambda _: None)
    return str(loop.hexdigest())


def calls(method: str, steps: Any) -> tuple[int, str]:
    """How often a method was called in a short run, and the run's digest."""
    counts: Counter[str] = Counter()
    digest = ran(counting(method, counts), steps)
    return counts[method], digest


@pytest.mark.parametrize("method", METHODS)
@pytest.mark.sampled(every=4)
def test_a_method_that_a_subclass_overrides_is_called_as_often_as_without_anything_compiled(method: str) -> None:
    assert calls(method, QuickSteps) == calls(method, None)


def test_a_mixin_that_overrides_a_method_is_not_passed_by() -> None:
    mixin = type("Mixin", (), {"redirect": Raft.redirect})
    kind: Any = type("Mixed", (mixin, Raft), {})
    assert set(Raft.quick) - set(kind.quick) == {Request}


@pytest.mark.parametrize("hiding", [{"window": 1}, {"__slots__": ("commit",)}])
def test_a_subclass_that_hides_a_field_runs_in_python(hiding: dict[str, Any]) -> None:
    kind: Any = type("Hiding", (load.FirstLeads,), hiding)
    assert not kind.quick
    assert ran(kind, QuickSteps) == ran(kind, None)


class ForgetsCommits(load.FirstLeads):
    """Its commit index falls behind the start of its log."""

    def take_snapshot(self) -> None:
        super().take_snapshot()
        self.commit = 0


def test_a_wrong_commit_index_does_what_it_does_in_python() -> None:
    assert ForgetsCommits.quick == Raft.quick
    compiled, plain = (ran(ForgetsCommits, steps, snapshot_every=20, trailing=2) for steps in (QuickSteps, None))
    assert compiled == plain


def test_the_compiled_handlers_are_there() -> None:
    assert Raft.quick, "the right code has them"
    assert load.FirstLeads.quick == Raft.quick, "a subclass that overrides nothing of theirs too"
