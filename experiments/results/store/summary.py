"""`summary.json`: how a run ended. Its keys are part of the command line's JSON output."""

from collections import Counter
from collections.abc import Sequence
from typing import Any, Literal, TypeAlias

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store.description import METRICS_VERSION
from splitbrain.experiments.results.store.harms import Impact, exits_by_key
from splitbrain.experiments.results.store.timeline import Timeline, UserTimeline
from splitbrain.experiments.text.plurals import counted

FORMAT = 1
SCHEDULE = "schedule"  # the verdict of a run whose schedule was not carried out
CARRIED_OUT = "commands are carried out"  # the property that a command of that schedule breaks if it is not done
TESTED = "steps are tested"  # the property that a step of that schedule breaks if its record is untested
OTHER_ERRORS, NEVER_SENT = "other errors", "never sent"
CONTRACT = (
    "run",
    "dir",
    "experiment",
    "variant",
    "fabric",
    "seed",
    "params",
    "digest",
    "verdicts",
    "expect",
    "metrics",
    "messages",
    "wall_s",
    "virtual_s",
)
"""The keys that `--json` prints for a run, in this order."""
OPTIONAL = ("notes", "no_value", "untested", "not_tested", "machines", "lost_clients", "stopped")
"""The keys that it prints only if they are not empty."""
OF_IMPACT = ("harms", "usual_harms", "outages", "exits", "start_harms", "as_usual")
"""The fields of `Impact` that follow them."""


class Expected(msgspec.Struct, frozen=True, kw_only=True):
    """An expectation, whether it held, and the measured value."""

    text: str
    holds: bool | Literal["unknown"]
    value: Any = None
    reason: str | msgspec.UnsetType = msgspec.UNSET  # why it is unknown, or fails although `value` would pass
    right: Any = msgspec.UNSET  # like `value`, of the right side of a comparison if that names a metric


class GroupExpected(Expected, frozen=True, kw_only=True):
    """An expectation evaluated over several runs: those of `variants`, or all if that is empty."""

    variants: tuple[str, ...] = ()
    scenarios: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET  # those in which it has this result, its worst


class FaultEffect(msgspec.Struct, frozen=True, kw_only=True):
    """An injected fault and its effect."""

    fault: str
    detail: str  # the nodes or links that it hit
    injected_ns: int
    healed_ns: int | None  # None: not before the end
    recovery_ns: int  # this and the next two fields are defined in `experiments/measure/metrics/recovery.py`
    open: bool
    asked: bool
    messages: int  # messages that it dropped, delayed, duplicated or corrupted
    operations: int  # operations that timed out or ended with an error while it was active
    cut_short: bool = False  # only before revision 10: the next fault ended the measurement
    label: str = ""  # its name in the labels `before`, `during` and `after`, if its phases are measured


StepOutcome: TypeAlias = Literal["injected", "skipped", "hit nobody", "never reached", "unable to hurt", "not measured"]


class StepRecord(msgspec.Struct, frozen=True, kw_only=True):
    """What became of one step of the schedule that has a fault. It *falls short* with any outcome but `injected`."""

    place: str  # its index in the plan's schedule, and in each block around it, such as 2.0; "" if unknown
    fault: str
    outcome: StepOutcome = "injected"  # if it fell short several times, that of the first
    written: int = 1  # how often the schedule asks for it
    injected: int = 1
    at_ns: int | None = None  # when it was due the first time that it fell short, if that is known
    why: str = ""
    remedy: str = ""  # the key to add or change, such as "write max_affected: all"
    is_optional: bool = False  # whether the schedule lets it fall short, as a random one does

    @property
    def is_untested(self) -> bool:
        """Whether the run did not test what the step asks for."""
        return self.outcome != "injected" and not self.is_optional

    @property
    def subject(self) -> str:
        """The step, and when it first fell short: `repair at 30 s`."""
        return self.fault if self.at_ns is None else f"{self.fault} at {round(self.at_ns / 1e9, 2):g} s"

    @property
    def text(self) -> str:
        """The step, why it fell short, and the remedy."""
        times = f" (injected {self.injected:,} of {self.written:,} times)" if 0 < self.injected < self.written else ""
        remedy = f"; {self.remedy}" if self.remedy and self.is_untested else ""
        return f"{self.subject}{times}: {self.why or self.outcome}{remedy}"

    @property
    def note(self) -> str:
        """The line for a run's screen; empty if all went as written, or if an optional step had no turn."""
        if self.is_untested:
            return f"not tested: {self.text}"
        if self.outcome in ("skipped", "hit nobody"):
            return f"not injected: {self.text}"
        return self.text if self.outcome == "injected" and self.why else ""


class CommandRecord(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What came of an operator's command. `measure/recording/command_outcomes.py` has the rules."""

    label: str  # of the fault that gave it, as in `FaultEffect`
    place: str  # of its step, as in `StepRecord`
    title: str  # `repair at n1`
    outcome: Literal["done", "refused", "not finished"]
    given_ns: int
    ended_ns: int  # if it is not finished: when it was taken back, or else the end of the run
    reason: str = ""  # of a refusal
    is_undoing: bool = False  # it takes the fault's command back, at the end of the step
    is_past_end: bool = False  # it ended only after the run's `duration`, when all faults had been healed

    @property
    def is_done_in_time(self) -> bool:
        return self.outcome == "done" and not self.is_past_end

    @property
    def took_ms(self) -> float:
        return (self.ended_ns - self.given_ns) / 1e6


class Effects(msgspec.Struct, frozen=True, kw_only=True):
    """What the faults of a run did."""

    injected: int = 0
    faults: tuple[FaultEffect, ...] = ()  # only the first few
    remarks: tuple[str, ...] = ()
    # For each error that counts against availability, how many operations after the warm-up got it as their reply.
    errors: dict[str, int] | None = None  # None: not counted
    timeline: Timeline | None = None  # None: not stored, or the run ended within the warm-up
    users: UserTimeline | None = None  # None: not measured
    reasons: dict[str, int] | None = None  # like `errors`, but of all requests that did not succeed
    refused: int = 0  # those of them that a service refused, which counts as an answer
    missed: int = 0  # of the injected faults, those that are known to have hit nothing
    recovery_note: str = ""  # the one of `remarks` that explains the times of recovery
    steps: tuple[StepRecord, ...] | None = None  # None: not stored
    commands: tuple[CommandRecord, ...] | None = None  # likewise

    @property
    def steps_with_undone_commands(self) -> tuple[StepRecord, ...]:
        """The steps that fell short only by the outcomes of their commands: each of their turns gave its command."""
        turns = Counter(place for place, _ in {(command.place, command.label) for command in self.commands or ()})
        skipped = (step for step in self.steps or () if step.outcome == "skipped" and step.place)
        return tuple(step for step in skipped if turns[step.place] >= step.written)


class AnomalyStep(msgspec.Struct, frozen=True):
    """An operation or an event that is part of an anomaly."""

    time_ns: int  # when it began
    place: str  # the region, and the client where that matters
    action: str
    is_wrong: bool = False  # whether this is the result that the others rule out


class Anomaly(msgspec.Struct, frozen=True):
    """Why a check failed, for people."""

    title: str  # a sentence that stands alone
    steps: tuple[AnomalyStep, ...] = ()  # in order of time
    detail: str = ""  # the checker's own sentence, if title and steps don't say as much


class LostClient(msgspec.Struct, frozen=True, kw_only=True):
    """A client node that was lost with its host."""

    node: str  # its name, such as c1
    region: str
    time_ns: int  # since the start of the run


class Stop(msgspec.Struct, frozen=True, kw_only=True):
    """The condition of `stop_when` that ended a run."""

    condition: str
    time_ns: int  # when it came true

    @property
    def text(self) -> str:
        return f"stopped at {self.time_ns / 1e9:.1f} s by stop_when: {self.condition}"


def why_partial(lost: Sequence[LostClient], stop: Stop | None) -> str:
    """Why a run's clients did not send all that they should, such as `clients lost at 2.0 s`; empty if they did.

    Such a run is *partial*. It can break a limit, but meets none, since the missing requests might have broken it.
    """
    if lost:
        return f"clients lost at {min(client.time_ns for client in lost) / 1e9:.1f} s"
    return stop.text if stop else ""


class Summary(msgspec.Struct, frozen=True, kw_only=True):
    """How a run ended."""

    format: int = FORMAT
    run: str
    dir: str
    experiment: str
    variant: str | None
    fabric: str
    seed: int
    params: dict[str, Any]
    digest: str | None  # None on Ray
    verdicts: dict[str, Verdict] = {}
    expect: tuple[Expected, ...] = ()
    metrics: dict[str, float] = {}
    no_value: dict[str, str] = {}  # metrics whose assumptions don't hold in the run, each with the reason
    messages: int = 0
    wall_s: float = 0.0
    virtual_s: float | None = None
    ok: bool = False
    interrupted: bool = False
    failed: str | None = None  # the error that ended it: of the fabric, or of a node's code
    notes: tuple[str, ...] = ()
    too_small: bool = False  # the machine could not keep up, so expectations take its performance metrics as ranges
    start_s: float | None = None  # until all nodes ran, on Ray
    memory_mb: float | None = None  # of the hosts' processes at the end, on Ray
    effects: Effects | None = None  # None: not stored, as when nothing readable was recorded
    untested: tuple[str, ...] = ()  # what the checks that passed had no chance to find, such as "no compare failed"
    first_leader: str = ""  # the region of the first leader after the warm-up; "": none, many groups, or not stored
    anomalies: dict[str, Anomaly] = {}  # by failed check; `anomaly_lines` finds any that are missing
    machines: dict[str, tuple[str, ...]] = {}  # on a Ray cluster: the names of the nodes, by their machine's address
    impact: Impact | None = None  # None: not measured, as when nothing readable was recorded
    lost_clients: tuple[LostClient, ...] = ()  # those that a lost host took with it
    stopped: Stop | None = None  # None: `stop_when` did not end it
    metrics_version: int = 1  # of the definitions by which `metrics` were measured

    @property
    def has_old_metrics(self) -> bool:
        """Whether its metrics were measured by earlier definitions. `other_releases.corrected` gives today's."""
        return bool(self.metrics) and self.metrics_version < METRICS_VERSION

    @property
    def state(self) -> Literal["complete", "failed", "interrupted"]:
        """How the run ended."""
        return "failed" if self.failed is not None else "interrupted" if self.interrupted else "complete"

    @property
    def why_partial(self) -> str:
        """Why the run can break a limit, but meets none; empty if it is whole."""
        return why_partial(self.lost_clients, self.stopped)

    @property
    def users(self) -> UserTimeline | None:
        """What screens need of the table of users; None if the run did not store it."""
        return self.effects.users if self.effects else None

    @property
    def was_late(self) -> bool:
        """Whether the machine's lag explains some of what the run's users saw."""
        return self.impact is not None and bool(self.impact.machine_late)

    @property
    def untested_steps(self) -> tuple[StepRecord, ...]:
        """The steps that the run did not test, and the optional ones too if no fault hit anything."""
        effects = self.effects or Effects()
        fallen_short = (step for step in effects.steps or () if step.outcome != "injected")
        no_fault_hit = effects.injected <= effects.missed
        return tuple(step for step in fallen_short if step.is_untested or no_fault_hit)

    @property
    def steps_called_untested(self) -> tuple[StepRecord, ...]:
        """The `untested_steps` that views call `not tested`. Of the others, they state the commands' outcomes."""
        with_outcome = (self.effects or Effects()).steps_with_undone_commands
        return tuple(step for step in self.untested_steps if step not in with_outcome)

    @property
    def beside_harms(self) -> Summary:
        """For a view with a table of harms: the verdict on the schedule does not repeat what that says of a step."""
        verdict = self.verdicts.get(SCHEDULE)
        if verdict is None or not verdict.violations:
            return self
        if verdict.violations[0].property == TESTED:
            short = replace(verdict, reason=f"{counted(verdict.checked, 'step')} not tested")
            return replace(self, verdicts=self.verdicts | {SCHEDULE: short})
        steps = [step for step in (self.effects or Effects()).steps_with_undone_commands if step.is_untested]
        if verdict.violations[0].property != CARRIED_OUT or not steps:
            return self
        first = min(steps, key=lambda step: step.at_ns or 0)
        more = f", and {len(steps) - 1} more" if len(steps) > 1 else ""
        remedy = f"; {first.remedy}" if first.remedy else ""
        short = replace(verdict, reason=f"{first.subject} was not carried out{more}{remedy}")
        return replace(self, verdicts=self.verdicts | {SCHEDULE: short})

    @property
    def remarks_beside_harms(self) -> tuple[str, ...]:
        """The remarks on its faults, without those that a table of harms has as notes, or as outcomes of commands."""
        from splitbrain.experiments.text.node_ranges import short_lists  # lazy: only views need it

        effects = self.effects or Effects()
        in_table = {step.note for step in (*self.untested_steps, *effects.steps_with_undone_commands)}
        return tuple(short_lists(remark) for remark in effects.remarks if remark not in in_table)

    def contract(self) -> dict[str, Any]:
        """The JSON object of one run that `--json` prints; it has some keys, such as `notes`, only if not empty."""
        plain = msgspec.to_builtins(self)
        plain["not_tested"] = msgspec.to_builtins(self.untested_steps)
        optional = (name for name in OPTIONAL if plain[name])
        impact = plain["impact"] or {}
        of_impact = {key: impact.get(key, []) for key in OF_IMPACT}
        if self.impact:
            of_impact |= msgspec.to_builtins(exits_by_key(self.impact.exits))
            if self.impact.machine_late:
                of_impact["machine_late"] = impact["machine_late"]
        return {name: plain[name] for name in (*CONTRACT, *optional)} | of_impact


def notes_on(steps: Sequence[StepRecord]) -> list[str]:
    """The notes of these steps, those of the untested ones first."""
    return [step.note for step in sorted(steps, key=lambda step: not step.is_untested) if step.note]


def untested_line(untested: Sequence[str]) -> str:
    """The line that goes with a pass; empty if nothing was left untested."""
    return f"untested: {'; '.join(untested)}" if untested else ""
