"""Finds the turns of steps that did not go as written: skips, unfinished rollouts, commands that were not done."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any, NamedTuple, TypeAlias, get_args

from splitbrain.actors.real.events import ShellStarted
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.target_resolver import plain_reason
from splitbrain.cluster.fault_description import ActionKind, ImpairmentKind
from splitbrain.cluster.journal import CommandGiven, FaultSkipped, NodeStopped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.measure.checkers.internal.commands import undone_commands
from splitbrain.experiments.measure.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.results.judge.failed_starts import Stuck, why_stuck
from splitbrain.experiments.results.store.summary import StepOutcome, StepRecord

ALLOW = "to allow that, write allow_empty: true"
BLOCK_ALL_WRITES = "write read_only, which blocks all writes, or else allow_empty: true"
END_EARLIER = "end the earlier fault sooner, with for"
DISK_CALLS = {
    "disk_full": "write that needs more space",
    "failed_fsync": "sync call",
    "lost_writes": "sync call",
    "read_only": "write",
    "slow_fsync": "sync call",
    "torn_write": "write",
}
"""Each of `DISK_CALL_FAULTS` -> the call that it affects."""


class Shortfall(NamedTuple):
    """What became of one turn (a time that a step was due), as in `StepRecord`. "injected" makes it a mere remark."""

    outcome: StepOutcome
    at_ns: int | None
    why: str
    remedy: str = ""

    def as_record(self, place: str, fault: str, *, written: int, injected: int, is_optional: bool) -> StepRecord:
        """The record of a step that reports this turn."""
        return StepRecord(
            place=place,
            fault=fault,
            outcome=self.outcome,
            written=written,
            injected=injected,
            at_ns=self.at_ns,
            why=self.why,
            remedy=self.remedy,
            is_optional=is_optional,
        )


ByInjection: TypeAlias = Iterator[tuple[int, Shortfall]]  # each with the number of its injection
SettingsByKey: TypeAlias = Mapping[str, Mapping[str, Any]]  # a step's key -> the settings of its fault


def of_skip(skip: FaultSkipped) -> Shortfall:
    """A turn that the controller did not inject."""
    if skip.cause == "limit":
        return Shortfall("skipped", skip.planned_ns, plain_reason(skip), "write max_affected: all")
    if skip.cause == "unseen":
        return Shortfall("never reached", None, plain_reason(skip), "change the condition, or give it more time")
    if skip.cause == "target" or skip.error:
        return Shortfall("hit nobody", skip.planned_ns, plain_reason(skip), ALLOW)
    return Shortfall("skipped", skip.planned_ns, plain_reason(skip), ALLOW if skip.cause == "chance" else "")


def longer_run(plan: Plan, needed_ns: int | None = None) -> str:
    """The remedy for a run that was too short. A scenario with places ignores the file's `duration`."""
    scope = f"scenarios.{plan.scenario.name}." if plan.scenario and not plan.scenario.is_own else ""
    if needed_ns is None:
        return f"set a longer {scope}duration"
    return f"try --set {scope}duration={(needed_ns // (10 * SECOND) + 1) * 10}s"


def of_injections(
    plan: Plan, recording: Recording, hits: Sequence[Hit], settings: SettingsByKey, *, stuck: Stuck
) -> dict[int, Shortfall]:
    """By the number of the injection. Of several findings, the later one in this function counts.

    Args:
        stuck: the run's `stuck_servers`.
    """
    idle = chain(_of_hits(plan, recording, hits), _of_stops(recording, settings))
    unfinished = chain(_of_rollouts(plan, recording, settings, stuck), _of_commands(plan, recording))
    return dict(chain(idle, unfinished, _of_shells(recording)))


def _of_hits(plan: Plan, recording: Recording, hits: Sequence[Hit]) -> ByInjection:
    """Faults that met nothing. A disk fault then tests nothing, whereas a design has survived an unused link's cut."""
    for hit in hits:
        fault = hit.fault
        if hit.unaffected:
            why = f"no effect on {recording.topology.names(hit.unaffected)}, which made no {DISK_CALLS[fault.fault]}"
            if hit.nothing:
                spares_saves = fault.fault == "disk_full" and not kind_of(plan).has_containers
                remedy = BLOCK_ALL_WRITES if spares_saves else ALLOW
                yield fault.number, Shortfall("hit nobody", fault.injected_ns, why, remedy)
            else:
                yield fault.number, Shortfall("injected", fault.injected_ns, why)
        elif hit.nothing and not _did_only(fault, get_args(ImpairmentKind)):  # the counts don't show impairments
            yield fault.number, Shortfall("injected", fault.injected_ns, "it met no message, operation or node")


def _of_stops(recording: Recording, settings: SettingsByKey) -> ByInjection:
    """Faults that only stop servers, all of which earlier faults kept down. A server that drains may still be up."""
    down_until_ns: dict[int, int] = defaultdict(int)
    for fault in recording.faults:
        is_down = bool(fault.nodes) and all(fault.injected_ns < down_until_ns[node] for node in fault.nodes)
        why = f"already down: {recording.topology.names(fault.nodes)}"
        if is_down and fault.traits.only_stops:
            yield fault.number, Shortfall("hit nobody", fault.injected_ns, why, END_EARLIER)
        elif is_down and fault.traits.stops is None and _did_only(fault, ("crash", "kill")):
            # A user's fault may do more than its actions show, such as wipe a disk, so this is only a remark.
            yield fault.number, Shortfall("injected", fault.injected_ns, why)
        if fault.traits.keeps_down and not settings.get(fault.key, {}).get("grace_ns"):
            for node in fault.nodes:
                down_until_ns[node] = max(down_until_ns[node], recording.fault_end_ns(fault))


def _did_only(fault: FaultRecord, kinds: Collection[ActionKind]) -> bool:
    """Whether a fault has actions, and all are of these kinds."""
    return bool(fault.actions) and all(action.kind in kinds for action in fault.actions or ())


def _of_rollouts(plan: Plan, recording: Recording, settings: SettingsByKey, stuck: Stuck) -> ByInjection:
    """Rollouts, which restart servers in turn, that ended before the turn of their last server."""
    for fault in recording.faults:
        if (reached := recording.restarted_by(fault)) is None or reached == fault.nodes:
            continue
        end_ns, down = recording.fault_end_ns(fault), _down_at_end(fault, recording)
        names = recording.topology.names(sorted(down))
        why = f"it restarted {len(reached):,} of {len(fault.nodes):,} servers"
        outcome: StepOutcome = "skipped"
        if awaited := awaited_by(fault, recording, settings.get(fault.key, {}), stuck):
            why, remedy = f"{why}; {why_stuck(recording, awaited)}", ""
        elif down and _is_stalled(fault, recording, settings.get(fault.key, {})):
            why, remedy = f"{why}, and waited for {names} to come back", END_EARLIER
        elif down.issuperset(set(fault.nodes) - set(reached)):
            why, remedy = f"{why}; already down: {names}", END_EARLIER
        elif end_ns >= recording.asked_until_ns:
            turn_ns = (end_ns - fault.injected_ns) // max(len(reached) - 1, 1)  # the last turn may have just begun
            outcome, remedy = "never reached", longer_run(plan, fault.injected_ns + turn_ns * len(fault.nodes))
        else:
            remedy = "write a longer for, or fewer nodes"
        yield fault.number, Shortfall(outcome, fault.injected_ns, why, remedy)


def awaited_by(fault: FaultRecord, recording: Recording, settings: Mapping[str, Any], stuck: Stuck) -> Stuck:
    """Those of the stuck servers for which a rollout waited at its end; none for any other fault."""
    if not stuck or not (reached := recording.restarted_by(fault)):
        return {}
    awaited = reached if _is_stalled(fault, recording, settings) else reached[-1:]
    return {node: stuck[node] for node in awaited if node in stuck}


def _down_at_end(rollout: FaultRecord, recording: Recording) -> set[int]:
    """The servers that other faults kept down or paused when a rollout ended."""
    end_ns = min(recording.fault_end_ns(rollout), recording.asked_until_ns)
    outages = (fault for fault in recording.faults if fault.traits.is_plain_outage)
    in_force = (fault for fault in outages if fault.injected_ns < end_ns <= recording.fault_end_ns(fault))
    return {node for fault in in_force for node in fault.nodes if node in recording.topology.servers}


def _is_stalled(rollout: FaultRecord, recording: Recording, settings: Mapping[str, Any]) -> bool:
    """Whether a rollout's next restart was overdue at its end."""
    end_ns, turn_ns = recording.fault_end_ns(rollout), int(settings.get("down_ns", 0) + settings.get("pause_ns", 0))
    stops_ns = (stop.time_ns for stop in of_kinds(recording.events, NodeStopped) if stop.node in rollout.nodes)
    return all(stop_ns + turn_ns < end_ns for stop_ns in stops_ns if rollout.earliest_ns <= stop_ns <= end_ns)


def _of_commands(plan: Plan, recording: Recording) -> ByInjection:
    """An operator's commands that no server carried out."""
    events = (seen.event for seen in of_kinds(recording.events, CommandGiven))
    given = {event.command: (event.fault, event.detail) for event in events if isinstance(event, CommandGiven)}
    for undone in undone_commands(recording):
        alike = [fault for fault in recording.faults if (fault.fault, fault.detail) == given[undone.command]]
        if fault := _last_begun(alike, undone.given_ns):
            remedy = longer_run(plan) if undone.ignored else ALLOW
            yield fault.number, Shortfall("skipped", undone.given_ns, undone.why, remedy)


def _of_shells(recording: Recording) -> ByInjection:
    """Shell commands on real servers that failed."""
    if not any(of_kinds(recording.events, ShellStarted)):
        return
    from splitbrain.experiments.measure.recording.shell_runs import shell_runs  # lazy: few runs have any

    faults = [fault for fault in recording.faults if fault.fault in ("command", "bit_rot")]
    for command in shell_runs(recording):
        alike = [fault for fault in faults if command.name in map(recording.topology.name, fault.nodes)]
        if command.is_error and (fault := _last_begun(alike, command.time_ns)):
            yield fault.number, Shortfall("hit nobody", fault.injected_ns, f"it failed on {command.name}", ALLOW)


def _last_begun(faults: Sequence[FaultRecord], time_ns: int) -> FaultRecord | None:
    return next((fault for fault in reversed(faults) if fault.earliest_ns <= time_ns), None)
