"""Tests every crash point of a plan: crashes at each disk write in turn, in every way, and checks each run."""

from collections.abc import Callable
from functools import partial

import msgspec

from splitbrain.cluster.fabric import Progress
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.cluster.sim.crash_points import CrashPoint, Write, WritesLoop
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.results.judge import Judged, judge_run
from splitbrain.experiments.results.judge.judge import with_verdicts
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.in_memory import InMemoryRun

NAME = "crash-points"
LISTED = 20  # maximum number of failures in a verdict's evidence


class CrashPointFailed(msgspec.Struct, frozen=True, kw_only=True):
    """A crash from which the system did not recover as it should."""

    point: CrashPoint
    node: str
    time_ms: float
    reason: str  # the invariant that broke, or the checkers and expectations that failed


class Explored(msgspec.Struct, frozen=True, kw_only=True):
    """The result of all crash points of a plan."""

    writes: int
    points: int
    failed: tuple[CrashPointFailed, ...]


def explore(plan: Plan, watch: Callable[[str], None] = lambda _: None) -> Explored:
    """Run a plan on the simulator once for each crash point, besides the faults of its schedule, and judge each run.

    An actor's invariants are asserted after each step, too.
    """
    writes = writes_of(plan)
    points = [(write, point) for number, write in enumerate(writes, 1) for point in write.points(number)]
    failed = []
    for done, (write, point) in enumerate(points):
        watch(f"crash point {done + 1:,} of {len(points):,}")
        reason = _reason(plan, point)
        if reason is not None:
            name = plan_actors.topology_of(plan).name(write.node)
            failed.append(CrashPointFailed(point=point, node=name, time_ms=write.time_ns / 1e6, reason=reason))
    return Explored(writes=len(writes), points=len(points), failed=tuple(failed))


def why_no_crash_points(plan: Plan) -> str | None:
    """Why a plan can't be run again with a crash at each disk write; None if it can."""
    if plan.fabric != SIMULATOR:
        return "only the simulator can crash at each disk write"
    reason = why_not_repeatable(plan)
    return reason and f"{reason}, so another run would not reach the same disk writes"


def with_crash_points(plan: Plan, judged: Judged, watch: Callable[[Progress], None] = lambda _: None) -> Judged:
    """Explore the plan's crash points, and add the verdict on them to a run's results."""

    def report(point: str) -> None:
        watch(Progress(plan.duration_ns, plan.duration_ns, answered=0, failed=0, leader=None, faults=(point,)))

    return with_verdicts(judged, {NAME: verdict_of(explore(plan, report))})


def verdict_of(explored: Explored) -> Verdict:
    """The verdict on all crash points; unknown if the system never wrote to a disk."""
    reason = "" if explored.points else "no server wrote to its disk, so there was no point to crash at"
    violations = first_in_reason(map(_violation, explored.failed))
    return Verdict(
        valid=False if explored.failed else True if explored.points else "unknown",
        checked=explored.points,
        method="a run for each disk write and each number of unsynced records that survive",
        reason=violations[0].text if violations else reason,
        violations=violations,
        evidence={"writes": explored.writes, "failed": msgspec.to_builtins(explored.failed[:LISTED])},
    )


def _violation(failed: CrashPointFailed) -> Violation:
    text = (
        f"a crash of {failed.node} at write {failed.point.write} ({failed.time_ms:.3f} ms) that keeps"
        f" {failed.point.kept} unsynced records: {failed.reason}"
    )
    return Violation(property="crash recovery", text=text, nodes=(failed.node,), time_ns=round(failed.time_ms * 1e6))


def writes_of(plan: Plan) -> list[Write]:
    """The disk writes of the plan's servers in a run without a crash point, up to the final phase."""
    run = _run(msgspec.structs.replace(plan, final=None), None)
    if run.failure is not None:  # the list would be incomplete
        raise run.failure
    assert isinstance(run.loop, WritesLoop)
    return run.loop.writes


def _reason(plan: Plan, point: CrashPoint) -> str | None:
    """Why a run with this crash fails; None if it passes."""
    run = _run(plan, point)
    if isinstance(run.failure, AssertionError):  # in a handler itself
        return f"assertion failed: {str(run.failure) or 'see the actor'}"
    if run.failure is not None:
        return run.failure_text()
    recording = run.recording()
    for observed in of_kinds(recording.events, InvariantBroken):
        if isinstance(observed.event, InvariantBroken):
            return f"assertion failed: {observed.event.invariant}"
    judged = judge_run(plan, recording, with_metrics=False)
    failures = [f"{name}: {verdict.reason}" for name, verdict in judged.verdicts.items() if verdict.valid is False]
    failures += [f"{line.text} failed" for line in judged.expect if line.holds is False]
    return "; ".join(failures) or None


def _run(plan: Plan, point: CrashPoint | None) -> InMemoryRun:
    setup = msgspec.structs.replace(runner.setup_of(plan, name="crash-points"), checked=True, record="events")
    run = InMemoryRun(plan, setup=setup, with_digest=False, make_loop=partial(WritesLoop, point=point))
    run.run()
    return run
