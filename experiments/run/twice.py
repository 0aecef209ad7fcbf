"""Run a plan twice, in two processes with different hash seeds, and find the first event in which the runs differ.

The second process runs the plan once beforehand, as a sweep's worker has run others. This exposes state that outlives a
run, such as a generator in a module. As a program, this module is one of the two processes: `python -m
splitbrain.experiments.run.twice PLAN TRACE RUNS_BEFORE`.
"""

import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.named import who_is
from splitbrain.cluster.sim.trace import Divergence, TraceLine, first_divergence
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.real_servers import has_real_servers
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.fresh_runs import BY_HASHES, PLAN, folder_with, fresh_run, output_of, started
from splitbrain.experiments.run.kept_code import running_code_of
from splitbrain.experiments.run.lingering_threads import limit_wait_at_exit
from splitbrain.experiments.run.packet_difference import with_difference
from splitbrain.experiments.text.plurals import counted

RUNS_BEFORE = {"1": 0, "2": 1}  # by hash seed
BY_PROCESS = "two new processes agree with each other, but not with the stored run"
BY_MACHINE = (
    "a server or client probably uses something outside its node, such as a file that changes, or RDRAND; "
    "see guides/virtual-servers.md#if-two-runs-differ in the manual"
)


class Twice(msgspec.Struct, frozen=True, kw_only=True):
    """The result of running a plan twice."""

    same: bool
    digests: tuple[str, str]
    shared: int | None = None  # how many events the two runs have in common before they diverge
    node: str | None = None  # the node that made the first event that differs
    line: str | None = None  # the line of code that caused it
    one: str | None = None  # that event in the first run, in words
    other: str | None = None
    cause: str | None = None  # why the run does not repeat, with the remedy

    def words(self) -> str:
        """The result as text."""
        return self._difference() + (f"\ncause: {self.cause}" if self.cause else "")

    def _difference(self) -> str:
        if self.same:
            return f"twice the same: {self.digests[0]}"
        if self.shared is None:
            return f"the digests differ ({' and '.join(self.digests)}), though no trace of the nodes differs"
        where = f" at {self.line}" if self.line else ""
        return (
            f"the two runs diverge after {counted(self.shared, 'event')}: {self.node}{where}\n  {self.one}\n  "
            f"{self.other}"
        )


def run_twice(plan: Plan, digest: str | None = None) -> Twice:
    """Run a plan in two processes, side by side; on the simulator, unless its own fabric is repeatable.

    Args:
        digest: that of an earlier run, which both must have too.

    Raises: FabricError if one of them failed.
    """
    plan = msgspec.structs.replace(plan, fabric=plan.fabric if FABRIC_TABLE[plan.fabric].is_repeatable else SIMULATOR)
    with folder_with(plan) as folder, ExitStack() as running:
        traces = [folder / f"{hash_seed}.trace" for hash_seed in RUNS_BEFORE]
        processes = [
            running.enter_context(started(__name__, [str(folder / PLAN), str(trace), str(before)], hash_seed))
            for trace, (hash_seed, before) in zip(traces, RUNS_BEFORE.items(), strict=True)
        ]
        first, second = [output_of(process).split()[-1] for process in processes]
        parting = first_divergence(*traces) if all(map(Path.exists, traces)) else None  # a fabric need not write one
    twice = _compared(plan, (first, second), parting)
    if twice.same and digest not in (None, first):
        return Twice(same=False, digests=(str(digest), first), cause=BY_PROCESS)
    if not twice.same and has_real_servers(plan):
        return msgspec.structs.replace(twice, cause=BY_MACHINE)
    if twice.same or plan.fabric != SIMULATOR or kind_of(plan).may_diverge:
        return twice
    return msgspec.structs.replace(twice, cause=_cause(plan, second))


def _cause(plan: Plan, second_digest: str) -> str:
    """Why the runs differ. A third one has the hash seed of the second, but no run before it."""
    run = fresh_run(plan, "2")
    if run.digest == second_digest and not run.inputs:
        return BY_HASHES
    return ". ".join(run.inputs) or run.hidden_state()


def _compared(plan: Plan, digests: tuple[str, str], parting: Divergence | None) -> Twice:
    if parting is None:
        return Twice(same=digests[0] == digests[1], digests=digests)
    name = plan_actors.topology_of(plan).name
    one, other = parting.one, parting.other
    if has_real_servers(plan):
        one, other = with_difference(one, other), with_difference(other, one)
    first = one or other
    assert first is not None
    lines = dict.fromkeys(line.line for line in (one, other) if line is not None and line.line)
    return Twice(
        same=False,
        digests=digests,
        shared=parting.number,
        node=who_is(first.node, name),
        line=" or ".join(lines) or None,
        one=_words(one, name),
        other=_words(other, name),
    )


def _words(line: TraceLine | None, name: Callable[[NodeId], str]) -> str:
    return "the run is over" if line is None else line.words(name)


def main(plan: str, trace: str, before: str) -> None:
    """Run the plan `before` times, then once more; write that run's trace and print its digest."""
    decoded = plans.decode(Path(plan).read_bytes())
    with running_code_of(Path(plan).parent, say=lambda _: None):
        for _ in range(int(before)):
            _run(decoded, None)
        print(_run(decoded, Path(trace)))


def _run(plan: Plan, trace: Path | None) -> str | None:
    with tempfile.TemporaryDirectory(prefix="splitbrain-twice-") as folder:
        return runner.run_plan(plan, Path(folder), watch=lambda _: None, trace=trace).digest


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    finally:
        limit_wait_at_exit()
