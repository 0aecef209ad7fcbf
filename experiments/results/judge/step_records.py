"""Builds the record of what became of each step of a run's schedule.

A fault was injected if it was in force as written, and one of its step's turns was measured. It need not have met a
message: a design that does not use a link has survived the cut of that link. `shortfalls.py` finds the injections that
were not as written, and `unmeasured_steps.py` those that were not measured.

A record counts a step's turns (see `expanded_steps.py`), reports one of them, and says whether the step may fall short.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import asdict

from splitbrain.chaos.harmless import Design, why_harmless
from splitbrain.chaos.schedule import Step, built_in_fault, every_step
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.journal import FaultSkipped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import system_in_plan, workloads_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.results.judge.built_in_steps import has_built_in_steps
from splitbrain.experiments.results.judge.expanded_steps import ExpandedStep, expanded_steps
from splitbrain.experiments.results.judge.failed_starts import failed_start, stuck_servers
from splitbrain.experiments.results.judge.shortfalls import ALLOW, Shortfall, of_injections, of_skip
from splitbrain.experiments.results.judge.undrawn_steps import undrawn_keys
from splitbrain.experiments.results.judge.unmeasured_steps import unmeasured_injections
from splitbrain.experiments.results.judge.unreached_steps import MORE_TURNS, NO_TURN, missed_turns, why_unreached
from splitbrain.experiments.results.judge.waiting_steps import awaited_by_steps
from splitbrain.experiments.results.store.summary import StepRecord

AS_WRITTEN = Shortfall("injected", None, "")  # an injection of which there is nothing to say


class Turns(NamedTuple):
    """What a run has recorded of one step."""

    outcomes: list[Shortfall]  # one for each turn that came: those that were skipped, then the injections
    has_error: bool  # whether the controller took one of its skips for an error

    @property
    def shortfalls(self) -> list[Shortfall]:
        return [turn for turn in self.outcomes if turn.outcome != "injected"]

    @property
    def injected(self) -> int:
        return len(self.outcomes) - len(self.shortfalls)


def step_records(plan: Plan, recording: Recording, hits: Sequence[Hit]) -> tuple[StepRecord, ...]:
    """A record for each step with a fault, in the order of the schedule."""
    stuck = stuck_servers(recording)  # only the very end shows them
    run = before_final_wait(recording)
    names_steps = all(fault.key for fault in run.faults) and all(skip.cause for skip in run.skipped)
    if not names_steps:
        from splitbrain.experiments.results.judge.unkeyed_steps import unkeyed_records  # lazy: few runs need it

        return unkeyed_records(plan, run)
    with_blocks = expanded_steps(plan)
    steps = {expanded.key: expanded for expanded in with_blocks if expanded.step.fault}
    begun = {fault.key for fault in run.faults}
    settings = {key: _settings(expanded.step) for key, expanded in steps.items() if key in begun}
    unmeasured = unmeasured_injections(plan, run, {key: expanded.step for key, expanded in steps.items()})
    turns_by_key = _turns_by_key(steps, run, of_injections(plan, run, hits, settings, stuck=stuck), unmeasured)
    injected_tops = {expanded.top_key for key, expanded in steps.items() if turns_by_key[key].injected}
    awaited = awaited_by_steps(plan, run, settings, stuck) if stuck else {}
    missed, remedies, design = missed_turns(run), _role_remedies(plan, run), _design(plan)
    undrawn = undrawn_keys(with_blocks, plan, run, missed)
    records = []
    for key, expanded in steps.items():
        turns = turns_by_key[key]
        if turns.injected and (harmless := _unable_to_hurt(expanded.step, settings[key], design)):
            reported = harmless
        else:
            unreached = why_unreached(
                expanded, plan, run, missed=missed, awaited=awaited.get(key, {}), is_undrawn=key in undrawn
            )
            turn = _turn_to_report(turns, expanded.due, unreached)
            reported = turn._replace(remedy=_remedy(turn, expanded, remedies, plan))
        record = reported.as_record(
            expanded.place,
            expanded.step.name,
            written=max(expanded.due, len(turns.outcomes)),
            injected=turns.injected,
            is_optional=_is_optional(
                expanded, turns, reported, was_top_injected=expanded.top_key in injected_tops, is_undrawn=key in undrawn
            ),
        )
        records.append(record)
    return tuple(records)


def _turns_by_key(
    steps: Mapping[str, ExpandedStep],
    recording: Recording,
    remarks: Mapping[int, Shortfall],
    unmeasured: Mapping[int, Shortfall],
) -> dict[str, Turns]:
    """`remarks` and `unmeasured` are by the number of an injection."""
    injections: dict[str, dict[int, Shortfall]] = defaultdict(dict)
    for fault in recording.faults:
        injections[fault.key][fault.number] = remarks.get(fault.number, AS_WRITTEN)
    skips: dict[str, list[FaultSkipped]] = defaultdict(list)
    for skip in recording.skipped:
        skips[skip.key].append(skip)
    turns = {}
    for key, expanded in steps.items():
        refusals = [of_skip(skip) for skip in skips[key] if skip.cause not in NO_TURN]
        outcomes = refusals + _without_cut_off_rounds(expanded, _with_unmeasured(injections[key], unmeasured))
        turns[key] = Turns(outcomes, has_error=any(skip.error for skip in skips[key]))
    return turns


def _with_unmeasured(injections: Mapping[int, Shortfall], unmeasured: Mapping[int, Shortfall]) -> list[Shortfall]:
    """The injections of one step. One measured turn is enough; without any, those that went as written fall short."""
    as_written = {number for number, turn in injections.items() if turn.outcome == "injected"}
    if as_written - unmeasured.keys():
        return list(injections.values())
    return [unmeasured[number] if number in as_written else turn for number, turn in injections.items()]


def _without_cut_off_rounds(expanded: ExpandedStep, injections: list[Shortfall]) -> list[Shortfall]:
    """If the run decides the number of rounds and one was whole, those that its end has cut off don't count."""
    if expanded.rounds is None and AS_WRITTEN in injections:
        return [turn for turn in injections if turn.outcome != "never reached"]
    return injections


def _turn_to_report(turns: Turns, due: int, unreached: Shortfall) -> Shortfall:
    """The earliest turn that fell short, or else one that did not come, or else the first with a remark."""
    if turns.shortfalls:
        return min(turns.shortfalls, key=lambda shortfall: shortfall.at_ns or 0)
    if len(turns.outcomes) < due:
        return unreached
    return next((turn for turn in turns.outcomes if turn != AS_WRITTEN), AS_WRITTEN)


def _is_optional(
    expanded: ExpandedStep, turns: Turns, reported: Shortfall, *, was_top_injected: bool, is_undrawn: bool
) -> bool:
    """Whether the step may fall short without counting as not tested.

    Args:
        was_top_injected: whether any fault of its outermost block was injected, be it this step's or another's.
        is_undrawn: whether chance has passed it over.
    """
    if reported.outcome == "unable to hurt":  # that lies in its settings, so chance is no excuse
        return expanded.step.allow_empty
    if turns.has_error:
        return False
    if expanded.step.allow_empty:
        return True
    if expanded.is_at_random_times and was_top_injected:  # a `random` step may skip some of its turns, but not all
        return True
    is_only_unmeasured = {turn.outcome for turn in turns.outcomes} == {"not measured"}
    if is_only_unmeasured and expanded.is_by_chance and expanded.recurs:  # its block's measured turn drew another step
        return was_top_injected
    return is_undrawn and not turns.shortfalls  # it need not be drawn, but once drawn it is due


def _remedy(turn: Shortfall, expanded: ExpandedStep, of_roles: Mapping[str, str], plan: Plan) -> str:
    remedy = of_roles.get(expanded.top_key) or of_roles.get(expanded.key) or turn.remedy
    if turn.outcome == "not measured" and expanded.top.between_ns:  # the times of its turns depend on the seed
        return MORE_TURNS
    if remedy == ALLOW and has_built_in_steps(plan):  # the user can't edit those
        return ""
    return remedy


def _role_remedies(plan: Plan, recording: Recording) -> dict[str, str]:
    """By the key of each step that was skipped for want of a leader that no real server reports."""
    skipped = {skip.key for skip in recording.skipped if skip.cause in ("target", "unseen")}
    if not skipped or all(part.system.name != "server" for part in plan.parts) or failed_start(recording):
        return {}
    from splitbrain.experiments.results.judge.client_advice import role_remedy  # lazy: few runs have real servers

    steps = {expanded.key: expanded.step for expanded in expanded_steps(plan) if expanded.key in skipped}
    return {key: remedy for key, step in steps.items() if (remedy := role_remedy(step, plan, recording))}


def _settings(step: Step) -> dict[str, Any]:
    """Those of a built-in fault, with its defaults. A user's fault has none here: a reader must not load its class."""
    return asdict(fault) if (fault := built_in_fault(step)) else {}


def _unable_to_hurt(step: Step, settings: Mapping[str, Any], design: Design) -> Shortfall | None:
    """Why the step's fault could not hurt this design; None if it could, or if its settings are not known."""
    if settings and (harmless := why_harmless(step.name, settings, design)):
        return Shortfall("unable to hurt", step.at_ns, harmless.why, harmless.remedy)
    return None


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
