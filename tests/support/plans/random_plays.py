"""Uses a simulation at random: steps, runs, looks, changes what it was given, and injects and heals faults."""

from contextlib import suppress
from random import Random
from typing import Any

from support.plans.random_files import OFTEN, _settings
from support.systems import SIMULATED_FAULTS

import splitbrain
from splitbrain import BadRequest, InvalidFile, NotInjected, Run, Simulation
from splitbrain.chaos.faults import FAULTS

TARGETS = ("leader", "random", "follower", "minority", "hottest", "not leader", "all")
COMMON = ("crash", "pause", "partition", "delay", "slow_cpu", "rolling_restart", "flapping", "restart")


def results_of(run: Run) -> tuple[Any, ...]:
    """All that two executions of one run have in common."""
    summary = run.stored.summary
    assert summary is not None
    return summary.digest, summary.messages, summary.virtual_s, run.verdicts, run.metrics, run.ok


def play(sim: Simulation, draw: Random, *, moves: int, stride_ms: int, faults: bool = False) -> None:
    """Make some moves, each of which lets up to `stride_ms` pass."""
    injected: list[splitbrain.InjectedFault] = []
    for _ in range(moves):
        move = draw.randrange(10 if faults else 6)
        if move == 0:
            for _ in range(draw.choice((1, 2, 30, 200))):
                spoil(sim.step())
        elif move == 1:
            sim.run_for(f"{draw.randrange(stride_ms * 1_000_000)}ns")
        elif move == 2:  # phases and faults begin at round times
            stride_ns = draw.choice((50, 100)) * 1_000_000
            sim.run_until(f"{(sim.now_ns // stride_ns + 1) * stride_ns}ns")
        elif move == 3:
            spoil(sim.pending())
        elif move == 4:
            spoil(sim.inspect(draw.choice(sim.servers + sim.clients)).attributes)
        elif move == 5:
            with suppress(TimeoutError):
                sim.run_until(lambda: draw.random() < 0.05, within=f"{stride_ms}ms")
        elif move < 9:
            with suppress(InvalidFile, NotInjected, BadRequest):
                injected.append(_inject(sim, draw))
        elif injected:
            sim.heal(draw.choice((None, *injected[-3:])))


def _inject(sim: Simulation, draw: Random) -> splitbrain.InjectedFault:
    fault = draw.choice(COMMON if draw.random() < 0.5 else SIMULATED_FAULTS)
    keys = _settings(FAULTS[fault], draw, said=OFTEN, words=(*TARGETS, *sim.servers))
    if fault in ("crash", "partition"):
        keys = {"nodes" if fault == "crash" else "isolate": draw.choice((*TARGETS, *sim.servers))}
    ends = (
        {},
        {"for_": f"{draw.randrange(1, 300)}ms"},
        {"until": f"{sim.now_ns // 1_000_000 + draw.randrange(1, 300)}ms"},
        {"until": draw.choice(("leader elected", "node crashes"))},
    )
    return sim.inject(fault, **keys, **draw.choice(ends[:1] if fault == "restart" else ends))


def spoil(value: Any, depth: int = 6) -> None:
    """Empty each list, dict and set that can be reached from a value."""
    if depth == 0 or value is None or isinstance(value, int | float | str | type) or callable(value):
        return
    if isinstance(value, dict):
        parts = list(value.values())
    elif hasattr(value, "__iter__") and hasattr(value, "__len__"):
        parts = list(value)[-20:]
    else:
        names = [*getattr(value, "__struct_fields__", getattr(value, "__slots__", ())), *getattr(value, "__dict__", ())]
        parts = [getattr(value, name, None) for name in names]
    for part in parts:
        spoil(part, depth - 1)
    if type(value).__module__ in ("builtins", "collections") and hasattr(value, "clear"):
        value.clear()
