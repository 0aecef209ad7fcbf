"""Builds the record of what became of each step of a run's schedule.

A fault was injected if it was in force as written, even if the run ended before its heal. It need not have met a
message: a design that does not use a link has survived the cut of that link. `shortfalls.py` finds the injections that
were not as written.

A step has `count` *rounds* of `repeat` *turns*. One that recurs without a `count` is due as often as its turn came, and
at least once, so the run's end may cut off its last round. A step that chance decides is due whenever it is drawn. A
`random` step may skip some of its turns, but not all. Steps with `allow_empty` are optional.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from msgspec.structs import asdict, replace

from splitbrain.chaos.harmless import Design, why_harmless
from splitbrain.chaos.schedule import Step, built_in_fault, every_step, names_in
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.journal import FaultSkipped, RunStopped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import system_in_plan, workloads_of
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.results.judge.built_in_steps import has_built_in_steps
from splitbrain.experiments.results.judge.failed_starts import NOT_BACK, Stuck, failed_start, stuck_servers, why_stuck
from splitbrain.experiments.results.judge.shortfalls import (
    ALLOW,
    SettingsByKey,
    Shortfall,
    awaited_by,
    longer_run,
    of_injections,
    of_skip,
)
from splitbrain.experiments.results.store.summary import StepRecord
from splitbrain.experiments.text.plurals import counted

NO_TURN = ("chance", "unseen")  # the causes of skips which say that a step's turn did not come


class Written(NamedTuple):
    """A step with what the blocks around it add."""

    step: Step
    top: Step  # the outermost block, or the step itself: the one with the trigger
    place: str  # its index in the schedule and in each block: `2.0`
    keys: tuple[str, ...]  # those of the blocks, then its own
    repeats: int  # in one round of `top`
    is_by_chance: bool

    @property
    def key(self) -> str:
        return self.keys[-1]

    @property
    def top_key(self) -> str:
        return self.keys[0]

    @property
    def is_optional(self) -> bool:
        return self.is_by_chance or self.step.allow_empty

    @property
    def is_at_random_times(self) -> bool:
        return self.is_by_chance and bool(self.top.between_ns or self.top.after)

    @property
    def rounds(self) -> int | None:
        """How often `top` must begin; None if the run decides. Beside `random` or `end`, a count is a maximum."""
        if self.top.at_ns is not None:
            return 1
        if self.top.between_ns or self.top.end_ns is not None:
            return None
        return self.top.count

    @property
    def due(self) -> int:
        """How many turns it must have at least."""
        return 1 if self.is_by_chance else self.repeats * (self.rounds or 1)


@dataclass
class Turns:
    """What a run has recorded of one step."""

    injections: list[Shortfall | None] = field(default_factory=list)  # None if there is nothing to say of one
    skips: list[FaultSkipped] = field(default_factory=list)

    @property
    def was_injected(self) -> bool:
        return any(remark is None or remark.outcome == "injected" for remark in self.injections)


def step_records(plan: Plan, recording: Recording, hits: Sequence[Hit]) -> tuple[StepRecord, ...]:
    """A record for each step with a fault, in the order of the schedule."""
    stuck = stuck_servers(recording)  # only the very end shows them
    recording = before_final_wait(recording)
    names_steps = all(fault.key for fault in recording.faults) and all(skip.cause for skip in recording.skipped)
    if not names_steps:
        return released_records(plan, recording)
    steps = {written.key: written for written in _written(plan) if written.step.fault}
    begun = {fault.key for fault in recording.faults}
    settings = {key: _settings(written.step) for key, written in steps.items() if key in begun}
    turns = _turns_by_key(recording, of_injections(plan, recording, hits, settings, stuck=stuck))
    awaited = _awaited_by_steps(plan, recording, settings, stuck) if stuck else {}
    injected_tops = {written.top_key for written in steps.values() if turns[written.key].was_injected}
    remedies, design = role_remedies(plan, recording), _design(plan)
    records = []
    for key, written in steps.items():
        unreached = _unreached(written, turns, plan, recording, awaited=awaited.get(key))
        may_skip = written.is_at_random_times and written.top_key in injected_tops
        record = _record(written, turns[key], unreached, may_skip=may_skip)
        record = replace(record, remedy=_remedy(record, written, remedies, plan))
        records.append(_unless_harmless(record, written.step, settings.get(key, {}), design))
    return tuple(records)


def _turns_by_key(recording: Recording, remarks: Mapping[int, Shortfall]) -> defaultdict[str, Turns]:
    """`remarks` are by the number of an injection."""
    turns: defaultdict[str, Turns] = defaultdict(Turns)
    for fault in recording.faults:
        turns[fault.key].injections.append(remarks.get(fault.number))
    for skip in recording.skipped:
        turns[skip.key].skips.append(skip)
    return turns


def _remedy(record: StepRecord, written: Written, of_roles: Mapping[str, str], plan: Plan) -> str:
    remedy = of_roles.get(written.top_key) or of_roles.get(written.key) or record.remedy
    if remedy == ALLOW and has_built_in_steps(plan):  # the user can't edit those
        return ""
    return remedy


def places_by_key(plan: Plan) -> dict[str, str]:
    """For the key of each step, its `place` in a record."""
    return {written.key: written.place for written in _written(plan)}


def role_remedies(plan: Plan, recording: Recording) -> dict[str, str]:
    """By the key of each step that was skipped for want of a leader that no real server reports."""
    skipped = {skip.key for skip in recording.skipped if skip.cause in ("target", "unseen")}
    if not skipped or all(part.system.name != "server" for part in plan.parts) or failed_start(recording):
        return {}
    from splitbrain.experiments.results.judge.client_advice import role_remedy  # lazy: few runs have real servers

    steps = {written.key: written.step for written in _written(plan) if written.key in skipped}
    return {key: remedy for key, step in steps.items() if (remedy := role_remedy(step, plan, recording))}


def released_records(plan: Plan, recording: Recording) -> tuple[StepRecord, ...]:
    """The events of earlier releases name no steps: a record for each skip, and for each fault that no event names."""
    steps, records = _written(plan), []
    optional = {written.step.name for written in steps if written.is_optional}
    for skip in recording.skipped:
        is_optional = skip.fault in optional and not skip.error
        record = StepRecord(place="", fault=skip.fault, injected=0, is_optional=is_optional)
        records.append(replace(record, **of_skip(skip)._asdict()))
    named = {fault.fault for fault in recording.faults} | {skip.fault for skip in recording.skipped}
    for written in steps:
        if written.step.fault and written.step.name not in named:
            records.append(_record(written, Turns(), _unreached(written, {}, plan, recording)))
    return tuple(records)


def _record(written: Written, turns: Turns, unreached: Shortfall, *, may_skip: bool = False) -> StepRecord:
    """Count a step's turns, and say what went wrong first.

    Args:
        unreached: the reason to give if it had too few turns.
        may_skip: whether it is excused for the turns that it missed.
    """
    injections = _without_cut_off_rounds(written, turns.injections)
    refusals = [of_skip(skip) for skip in turns.skips if skip.cause not in NO_TURN]
    count = len(injections) + len(refusals)
    remarks = [*refusals, *filter(None, injections)]
    shortfalls = [remark for remark in remarks if remark.outcome != "injected"]
    is_excused = written.step.allow_empty or may_skip or (written.is_by_chance and not shortfalls)
    record = StepRecord(
        place=written.place,
        fault=written.step.name,
        written=max(written.due, count),
        injected=count - len(shortfalls),
        is_optional=is_excused and not any(skip.error for skip in turns.skips),
    )
    if shortfalls:
        earliest = min(shortfalls, key=lambda shortfall: shortfall.at_ns or 0)
        return replace(record, **earliest._asdict())
    if count < written.due:
        return replace(record, **unreached._asdict())
    if remarks:
        return replace(record, **remarks[0]._asdict())
    return record


def _without_cut_off_rounds(written: Written, injections: list[Shortfall | None]) -> list[Shortfall | None]:
    """If the run decides the number of rounds and one was whole, those that its end has cut off don't count."""
    has_whole_round = None in injections
    if written.rounds is not None or not has_whole_round:
        return injections
    return [remark for remark in injections if remark is None or remark.outcome != "never reached"]


def _unreached(
    written: Written,
    turns: Mapping[str, Turns],
    plan: Plan,
    recording: Recording,
    *,
    awaited: Stuck | None = None,
) -> Shortfall:
    """Why a step's turn did not come, if it did not. `awaited` has the stuck servers for which it has waited."""
    at_ns = written.step.at_ns if written.repeats == 1 else None
    if why := failed_start(recording):
        return Shortfall("never reached", at_ns, why)
    for key in ("", *written.keys):
        for skip in turns.get(key, Turns()).skips:
            if skip.cause in NO_TURN:
                return of_skip(skip)
    if any(of_kinds(recording.events, RunStopped)):
        return Shortfall("never reached", at_ns, "the run was stopped before its turn")
    if written.is_by_chance:
        return Shortfall("never reached", at_ns, "it was not drawn before the run ended")
    if awaited and (written.top.at_ns or 0) < plan.duration_ns:
        return Shortfall("never reached", at_ns, why_stuck(recording, awaited))
    if written.top.when and (rounds := written.top.count or 1) > 1:
        why = f"the run ended before {counted(rounds, 'round')} of when: {written.top.when}"
        return Shortfall("never reached", None, why, "write a lower count, or allow_empty: true beside the fault")
    remedy = "" if recording.end_ns < plan.duration_ns else longer_run(plan)  # an interrupt has ended it early
    return Shortfall("never reached", at_ns, "the run ended before its turn", remedy)


def _awaited_by_steps(plan: Plan, recording: Recording, settings: SettingsByKey, stuck: Stuck) -> dict[str, Stuck]:
    """By key, the stuck servers for which a step waited at the run's end, itself or behind other steps."""
    steps = {written.key: written for written in _written(plan)}
    awaited: dict[str, Stuck] = {}
    for fault in recording.faults:
        is_unfinished = recording.fault_end_ns(fault) >= recording.asked_until_ns
        if is_unfinished and (servers := awaited_by(fault, recording, settings.get(fault.key, {}), stuck)):
            awaited[fault.key] = servers
    begun = {fault.key for fault in recording.faults} | {skip.key for skip in recording.skipped}
    for key, written in steps.items():
        is_due = written.step.at_ns is not None and written.step.at_ns < plan.duration_ns
        if is_due and written.step.fault and key not in begun:  # a fault may wait until no server is starting
            awaited[key] = {node: what for node, what in stuck.items() if what == NOT_BACK}
    return _with_steps_behind(awaited, steps)


def _with_steps_behind(directly: Mapping[str, Stuck], steps: Mapping[str, Written]) -> dict[str, Stuck]:
    """Add the steps that wait for a waiting step, each with the servers that hold up that one."""
    awaited = dict(directly)
    unvisited = [key for key in awaited if awaited[key]]
    while unvisited:
        held = unvisited.pop()
        for key, written in steps.items():
            if key not in awaited and _waits_for(written, steps[held], steps):
                awaited[key] = awaited[held]
                unvisited.append(key)
    return awaited


def _waits_for(written: Written, other: Written, steps: Mapping[str, Written]) -> bool:
    """Whether a step can't end before another: it is `after` that one, a block around it, or in a sequence with it."""
    if other.step.label in names_in(written.top.after):
        return True
    shared = [key for key in written.keys if key in other.keys]
    if not shared:
        return False
    innermost = shared[-1]
    if innermost == other.key:  # it is inside the other
        return False
    return innermost == written.key or not steps[innermost].step.together


def _settings(step: Step) -> dict[str, Any]:
    """Those of a built-in fault, with its defaults. A user's fault has none here: a reader must not load its class."""
    return asdict(fault) if (fault := built_in_fault(step)) else {}


def _unless_harmless(record: StepRecord, step: Step, settings: Mapping[str, Any], design: Design) -> StepRecord:
    """The record, or one that says why the injected fault could not hurt this design."""
    if not settings or not record.injected:
        return record
    harmless = why_harmless(step.name, settings, design)
    if harmless is None:
        return record
    shortfall = Shortfall("unable to hurt", step.at_ns, harmless.why, harmless.remedy)
    return replace(record, is_optional=step.allow_empty, **shortfall._asdict())


def _design(plan: Plan) -> Design:
    cluster = plan.cluster
    costs = cluster.cpu_message_ns, cluster.capacity, cluster.bandwidth_bits_s, cluster.disk_throughput_bytes_s
    is_modelled = any(cost is not None for cost in (*costs, *(part.cpu for part in plan.parts)))
    return Design(
        has_rate=any(workload.is_open for workload in workloads_of(plan)),
        has_costs=is_modelled or not FABRIC_TABLE[plan.fabric].is_one_process,
        systems=[(system_in_plan(plan, part.system), part.system.settings) for part in plan.parts],
        faults={step.name for step in every_step(plan.chaos)},
    )


def _written(plan: Plan) -> list[Written]:
    """All steps, blocks too. A step `after` one that chance decides depends on chance as well."""
    by_chance: set[str] = set()
    while True:
        steps: list[Written] = []
        for index, top in enumerate(plan.chaos):
            is_by_chance = not by_chance.isdisjoint(names_in(top.after))
            steps += _within(Written(top, top, "", (), 1, is_by_chance), top, index)
        labels = {written.step.label for written in steps if written.is_by_chance and written.step.label}
        if labels == by_chance:
            return steps
        by_chance = labels


def _within(block: Written, step: Step, index: int) -> Iterator[Written]:
    """A step of a block, and those inside it. Keys are those of `chaos.schedule.keyed`."""
    written = block._replace(
        step=step,
        place=f"{block.place}.{index}".lstrip("."),
        keys=(*block.keys, step.key or ".".join((*block.keys[-1:], str(index)))),
        repeats=block.repeats * step.repeat,
        is_by_chance=block.is_by_chance or step.probability < 1 or bool(step.between_ns or step.one_of),
    )
    yield written
    for child_index, child in enumerate(step.children):
        yield from _within(written, child, child_index)
