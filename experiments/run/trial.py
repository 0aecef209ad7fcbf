"""A trial: one document run by one seed on the simulator, in this process and in memory, and judged.

It is the same run as `splitbrain run` makes of the document, with the same digest. It writes no folder and no
Parquet files, and computes only the metrics that an expectation names.
"""

import re
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.chaos.controller import Controller
from splitbrain.cluster.fabric import SharedState
from splitbrain.cluster.failures import CannotStep, Livelock
from splitbrain.cluster.processes.distinct_lines import DistinctLines, Occurrence
from splitbrain.cluster.processes.failpoints import Failpoint, Hits
from splitbrain.cluster.sim.interrupts import watched
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of, require
from splitbrain.experiments.define.plan.programs import clock_of, on_best_clock
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import Point, Spec, spec_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.own.errors import check_errors, metric_errors
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.metrics import METRICS, Sample, after_warm_up, measure
from splitbrain.experiments.measure.metrics.all_requests import percentiles_of_all
from splitbrain.experiments.measure.metrics.own import own_outcomes
from splitbrain.experiments.measure.metrics.reading import may_be_bound
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.anomalies.anomaly import anomalies_of
from splitbrain.experiments.results.judge import named_checkers
from splitbrain.experiments.results.judge.judge import judged_line
from splitbrain.experiments.results.judge.log_search import LogSearch
from splitbrain.experiments.results.judge.untested import Gaps, gaps_of, gaps_without_checks
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.results.overview.measured import value_words
from splitbrain.experiments.results.store.summary import Anomaly, Expected
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.following import Unfollowed, unfollowed
from splitbrain.experiments.run.in_memory import MOST_BULKS, InMemoryRun

DOCUMENT = "<document>"
WITHOUT_MUTANT = 25  # times `MOST_BULKS`: its steps are the load of its file, and a run that is cut off shows nothing
UNKNOWN_LIMIT = "a metric has no value, or is only a lower bound; `splitbrain run` on the file names the cause"
OPT_OUT = "to share it on purpose, write `private_state: []` under `cluster:`"
CRASHED = "no handler fails"
"""The violation reported when a node's code raises an exception, or never comes to rest."""
LIVELOCK = Livelock.__name__
"""The property of that violation in the second case. Its values are the last steps."""


class SeveralRuns(ValueError):
    """The document describes more than one run: it has variants, a matrix, repeats or several seeds."""


class Trial(msgspec.Struct, frozen=True, kw_only=True):
    """The result of one run."""

    violated: frozenset[str]  # checkers that found it invalid, and lines of `expect:` that don't hold
    reasons: dict[str, str]  # for each of them what broke, in a sentence
    digest: str | None  # None if it was not requested
    wall_s: float
    faults: int  # injected
    messages: int  # delivered
    operations: int  # invoked
    entries: int = 0  # heap entries (messages, timers, ends of syncs, ...): the cost of the run
    met: tuple[str, ...] = ()  # the lines of `sometimes` that hold
    error: str | None = None  # the traceback, if some code failed
    is_cut_off: bool = False  # it took too many steps and was not checked
    unknown: dict[str, str] = {}  # checker or expectation on metrics -> why it could not judge the run
    decided: tuple[str, ...] = ()  # the checkers that found it valid or invalid
    decided_limits: tuple[str, ...] = ()  # the expectations on metrics that it has met or missed
    violations: dict[str, tuple[Violation, ...]] = {}  # for each of `violated` what its reason is about
    mistakes: dict[str, str] = {}  # the user's own checks and metrics that are wrong themselves -> the error
    note: str | None = None  # why its programs ran in real time, though the plan did not say so
    gaps: Gaps = {}  # what it left untested
    unfollowed: Unfollowed | None = None  # if steps of its order or faults of its schedule did not happen
    programs: dict[str, str] = {}  # path -> hash of each program that real servers executed
    log_lines: dict[str, Occurrence] = {}  # the first of each distinct line that real servers logged in virtual time
    failpoints: dict[Failpoint, Hits] = {}  # that real servers have passed in virtual time, after their boot
    anomalies: dict[str, Anomaly] = {}  # by failed check, if they were requested
    shared: tuple[SharedState, ...] = ()  # the state in classes and modules that it has changed, or has made private
    why_cut_off: str = ""
    recording: Recording | None = None  # if it was requested

    @property
    def is_livelock(self) -> bool:
        """Whether the run would never have ended."""
        return any(violation.property == LIVELOCK for violation in self.violations.get(CRASHED, ()))


def title_of(violation: str, reason: str) -> str:
    """What has failed, as a clause that may precede the reason."""
    if violation != CRASHED:
        return f"{violation} failed"
    return "the run never ends" if reason.startswith(LIVELOCK) else "a handler failed"


class UnjudgedRun(msgspec.Struct, frozen=True, kw_only=True):
    """A run that is over and not yet judged."""

    recording: Recording
    digest: str | None
    messages: int
    entries: int
    failure: Exception | None = None  # what a node's code raised, which ended the run
    failed: str = ""  # its description, with the node, the time and the handler
    ended_ns: int  # when the run came to its end
    is_cut_off: bool = False  # it took too many steps
    why_cut_off: str = ""
    unfollowed: Unfollowed | None = None
    programs: dict[str, str] = {}
    log_lines: dict[str, Occurrence] = {}
    failpoints: dict[Failpoint, Hits] = {}
    shared: tuple[SharedState, ...] = ()


def try_document(document: Mapping[str, Any], seed: int | None = None, *, with_digest: bool = True) -> Trial:
    """Run a document once and judge it.

    Args:
        document: an experiment file as YAML reads it.
        seed: overrides the document's.
        with_digest: also make the digest of all that happened, which takes about a seventh of the time.

    Raises:
        splitbrain.experiments.define.spec.InvalidFile: it is not a valid experiment.
        SeveralRuns: it describes more than one run.
    """
    return try_plan(plan_of(document, seed), with_digest=with_digest)


def plan_of(document: Mapping[str, Any], seed: int | None = None) -> Plan:
    """The plan of a document of one run. Raises as `try_document`."""
    spec = spec_of(tree_of(document, DOCUMENT), Path(DOCUMENT), {})
    plans = unfold(spec, fabric="sim")
    if len(plans) != 1:
        raise SeveralRuns(f"{len(plans)} runs; take out variants, matrix and repeat, and name one seed")
    return plans[0] if seed is None else msgspec.structs.replace(plans[0], seed=seed)


def plan_of_drawn(document: Mapping[str, Any], file: Any = None) -> Plan:
    """`plan_of` for a document that a swarm drew. It skips the checks that were made when the file was read.

    Args:
        file: the document's model, if it was made before.

    Raises: Unreadable if the document is invalid nevertheless.
    """
    point = Point(variant=None, matrix={}, params={}, file=file or file_model().model_validate(document))
    (plan,) = unfold(Spec(path=Path(DOCUMENT), points=(point,)), fabric="sim")
    return plan


def try_plan(
    plan: Plan,
    *,
    with_digest: bool = True,
    sometimes: Sequence[str] = (),
    with_anomalies: bool = False,
    with_recording: bool = False,
) -> Trial:
    """Run a plan once and judge it.

    Args:
        sometimes: expectations, or conditions on log lines; those that hold are listed in `Trial.met`.

    An exception in a node's code ends the run and counts as a violation of `CRASHED`. The run so far is checked too,
    because a violation often makes code fail a little later.

    Raises: FabricError if its programs can't be started.
    """
    if clock_of(plan) == "auto":
        attempt = partial(try_plan, with_digest=with_digest, sometimes=sometimes, with_anomalies=with_anomalies)
        attempt = partial(attempt, with_recording=with_recording)
        return on_best_clock(plan, lambda timed, note: msgspec.structs.replace(attempt(timed), note=note))
    began_s, search = time.perf_counter(), LogSearch(sometimes)
    ran = run_in_memory(plan, runner.controller_of(plan), with_digest=with_digest, on_log=search.add)
    verdicts = {} if ran.is_cut_off else _verdicts(plan, ran.recording)
    lines = {} if ran.is_cut_off else judged_lines(plan.expect, ran.recording, verdicts)
    broken = _violations(plan, verdicts, lines)
    limits = {text: line.holds for text, line in lines.items() if expect.parse(text).checker is None}
    unknown = {name: verdict.reason for name, verdict in verdicts.items() if verdict.valid == "unknown"}
    unknown |= {text: UNKNOWN_LIMIT for text, holds in limits.items() if holds == "unknown"}
    error = None
    if ran.failure is not None:
        broken[CRASHED] = ran.failed
        error = "".join(traceback.format_exception(ran.failure))
    return Trial(
        violated=frozenset(broken),
        reasons={name: reason + _state_clause(plan, ran.shared) for name, reason in broken.items()},
        violations={name: _about(name, reason, verdicts, ran) for name, reason in broken.items()},
        digest=ran.digest,
        wall_s=time.perf_counter() - began_s,
        faults=len(ran.recording.faults),
        messages=ran.messages,
        entries=ran.entries,
        operations=len(ran.recording.history),
        met=lines_met(search, ran.recording, verdicts),
        mistakes={} if ran.is_cut_off else check_errors(verdicts) | _metric_errors((*plan.expect, *search.others), ran),
        error=error,
        gaps={} if ran.is_cut_off else (gaps_of if verdicts else gaps_without_checks)(plan, ran.recording),
        unknown=unknown,
        decided=tuple(name for name, verdict in verdicts.items() if verdict.valid != "unknown"),
        decided_limits=tuple(text for text in limits if text not in unknown),
        is_cut_off=ran.is_cut_off,
        why_cut_off=ran.why_cut_off,
        unfollowed=ran.unfollowed,
        programs=ran.programs,
        log_lines=ran.log_lines,
        failpoints=ran.failpoints,
        shared=ran.shared,
        anomalies=anomalies_of(verdicts, ran.recording) if with_anomalies else {},
        recording=ran.recording if with_recording else None,
    )


def _state_clause(plan: Plan, shared: Sequence[SharedState]) -> str:
    """The end of a reason, which names the state that the plan makes private."""
    private = [one for one in shared if one.name in (plan.cluster.private_state or ())]
    return f"; {private_clause(private)}; {OPT_OUT}" if private else ""


def private_clause(private: Sequence[SharedState]) -> str:
    """Says what a run does with this private state."""
    names = ", ".join(re.sub("^(the|a) ", "", str(one)) for one in private)
    return f"each server has its own {names}, as a process would, and loses it at a crash"


def _metric_errors(texts: Sequence[str], ran: UnjudgedRun) -> dict[str, str]:
    """The errors of the user's own metrics that these lines name."""
    functions = ran.recording.own.metrics
    named = {ref.name for text in texts if functions for ref in expect.parse(text).references} & functions.keys()
    outcomes = own_outcomes(ran.recording, named) if named else {}
    return metric_errors({name: str(outcome) for name, outcome in outcomes.items() if isinstance(outcome, NoValue)})


def why_not_repeated(plan: Plan) -> str | None:
    """As `why_not_repeatable`, but a plan of programs is run twice to find out."""
    if (reason := why_not_repeatable(plan)) is not None or not kind_of(plan).may_diverge:
        return reason
    try:
        digests = {run_in_memory(plan, runner.controller_of(plan)).digest for _ in range(2)}
    except CannotStep as error:
        return f"its program can't run in virtual time ({error.reason})"
    return None if len(digests) == 1 else "two runs of its program with this seed differ"


def _about(name: str, reason: str, verdicts: Mapping[str, Verdict], ran: UnjudgedRun) -> tuple[Violation, ...]:
    """The violations of a checker; `CRASHED` has the error's type as its property, an expectation its line."""
    if name in verdicts:
        return verdicts[name].violations
    if name == CRASHED:
        steps = ran.failure.last_steps if isinstance(ran.failure, Livelock) else ()
        return (Violation(property=type(ran.failure).__name__, text=reason, values=steps, time_ns=ran.ended_ns),)
    return (Violation(property=name, text=reason),)


def run_in_memory(
    plan: Plan,
    controller: Controller,
    *,
    with_digest: bool = True,
    whole: bool = False,
    on_log: Callable[[NodeId, str], None] = lambda *_: None,
) -> UnjudgedRun:
    """Simulate a plan without leaving a trace on disk.

    Args:
        whole: never cut the run off. Otherwise one without a digest is cut off after `MOST_BULKS`, or a multiple.
        on_log: gets each line of a real server.

    Raises: as `InMemoryRun.run`.
    """
    require(plan, "simulate", "this command")
    most_bulks = None if with_digest or whole else MOST_BULKS * (1 if _has_mutant(plan) else WITHOUT_MUTANT)
    run = InMemoryRun(plan, director=controller, with_digest=with_digest, most_bulks=most_bulks)
    loop, lines = run.loop, DistinctLines()

    def add_line(time_ns: int, node: NodeId, line: str) -> None:
        lines.add(time_ns, node, line)
        on_log(node, line)

    loop.programs.on_log = add_line
    run.run()
    digest = loop.hexdigest() if with_digest and loop.pacer is None else None
    recording = run.recording()
    return UnjudgedRun(
        digest=digest,
        recording=recording,
        messages=loop.delivered,
        entries=loop.number(),
        failure=run.failure,
        failed=run.failure_text(),
        ended_ns=loop.now_ns,
        is_cut_off=run.is_cut_off,
        why_cut_off=run.why_cut_off,
        unfollowed=unfollowed(plan, run.simulator.order, recording),
        programs=loop.programs.hashes,
        log_lines=lines.first,
        failpoints=loop.programs.failpoints,
        shared=run.simulator.shared_state(),
    )


def _has_mutant(plan: Plan) -> bool:
    return any(part.system.settings.get("mutant") for part in plan.parts)


def violations(plan: Plan, recording: Recording) -> dict[str, str]:
    """A run's violations: checker or line of `expect:` -> reason. An unknown verdict is not a violation."""
    verdicts = _verdicts(plan, recording)
    return _violations(plan, verdicts, judged_lines(plan.expect, recording, verdicts))


def _verdicts(plan: Plan, recording: Recording) -> dict[str, Verdict]:
    with watched(bool(plan.own_functions)):
        return verdicts_of(dict.fromkeys((*plan.check, *named_checkers(plan))), recording)


def _violations(plan: Plan, verdicts: Mapping[str, Verdict], lines: Mapping[str, Expected]) -> dict[str, str]:
    named = named_checkers(plan)
    invalid = {
        name: verdict.reason for name, verdict in verdicts.items() if verdict.valid is False and name not in named
    }
    return invalid | {text: f"{text}: {why_unmet(line)}" for text, line in lines.items() if line.holds is False}


def why_unmet(line: Expected) -> str:
    """Why an expectation has failed."""
    return line.reason or f"it was {value_words(line)}"


def lines_met(search: LogSearch, recording: Recording, verdicts: Mapping[str, Verdict]) -> tuple[str, ...]:
    """The lines of `sometimes` that hold in a run whose logs the search has read."""
    judged = judged_lines(search.others, recording, verdicts)
    return (*(text for text, line in judged.items() if line.holds is True), *search.met(recording.topology))


def judged_lines(texts: Sequence[str], recording: Recording, verdicts: Mapping[str, Verdict]) -> dict[str, Expected]:
    """Lines of expectations: whether each holds, and by which value. Only what they name is measured."""
    lines = {text: expect.parse(text) for text in texts}
    metrics: Mapping[str, float | None] = {}
    named = [reference for line in lines.values() for reference in line.references]
    references = [reference for reference in named if reference.name in METRICS]
    needs_all = len(recording.topology.services) > 1 or recording.final is not None
    if any(reference.labels or needs_all or may_be_bound(reference.name) for reference in references):
        metrics = measure(recording)
    elif references:
        counted = after_warm_up(recording)
        unsent = [operation for operation in recording.abandoned if operation.intended_ns >= recording.warm_up_ns]
        sample = Sample(recording, counted, unsent)
        metrics = {reference.name: METRICS[reference.name].of(sample) for reference in references}
        if any(expect.limited_latencies(line.claim) for line in lines.values()):
            metrics = {**metrics, "failed": METRICS["failed"].of(sample), **percentiles_of_all(sample, "")}
    if own := {reference.name for reference in named} - METRICS.keys():
        outcomes = own_outcomes(recording, own).items()
        metrics = {**metrics, **{name: value for name, value in outcomes if not isinstance(value, NoValue)}}
    if unjudged := [line.checker for line in lines.values() if line.checker and line.checker not in verdicts]:
        verdicts = {**verdicts, **verdicts_of(unjudged, recording)}
    return {text: judged_line(text, expect.GroupRun(None, (), metrics, verdicts)) for text in lines}
