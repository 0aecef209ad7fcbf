"""Finds the injections that a run did not measure: those that its end cut short, and those that met no request.

A request is *measured* if it was due after the warm-up. It meets a fault if it was due or waiting while that was in
force. An *instant* step is over at once, so it only needs a request after it.
"""

from bisect import bisect_left
from collections.abc import Mapping, Sequence

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.schedule import NEVER_NS, Step, built_in_fault
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import Span, measured
from splitbrain.experiments.results.judge.shortfalls import Shortfall, longer_run

INSTANT_NS = 100 * MS  # stopping a node for no longer is instant, like `restart`: what counts is what comes after
AFTER_WARM_UP = "begin it later, or shorten warm_up"
MORE_REQUESTS = "raise the rate of requests"


def unmeasured_injections(plan: Plan, run: Recording, steps: Mapping[str, Step]) -> dict[int, Shortfall]:
    """Why each such injection was not measured, by its number.

    Args:
        run: without its final phase.
        steps: those of the plan, by key.
    """
    if plan.order is not None:  # it takes over from the schedule, and has no times
        return {}
    unmeasured = {}
    whole = []
    for fault in run.faults:
        if fault.key not in steps:
            continue
        if shortfall := _cut_short(fault, steps[fault.key], plan, run):
            unmeasured[fault.number] = shortfall
        else:
            whole.append(fault)
    if run.needs_coverage:  # else it has no workload, or a script sends its requests
        spans = [_span_of(fault, steps[fault.key], run) for fault in whole]
        for fault, span, is_met in zip(whole, spans, _meet_requests(spans, run), strict=True):
            if not is_met:
                unmeasured[fault.number] = _without_requests(fault, span, plan, run)
    return unmeasured


def _written_end_ns(fault: FaultRecord, step: Step) -> int | None:
    """The earliest time at which the file ends an injection; None if it names none.

    This counts from the planned time, so that the lag of a real machine does not decide whether a step fits.
    """
    if step.for_ns is None:
        return step.until_ns
    return fault.planned_ns + (step.for_ns if step.shortest_ns is None else step.shortest_ns)


def _cut_short(fault: FaultRecord, step: Step, plan: Plan, run: Recording) -> Shortfall | None:
    end_ns, stop_ns = _written_end_ns(fault, step), run.asked_until_ns
    was_over = fault.healed_ns is not None and fault.healed_ns < stop_ns  # by its `until` condition, or by itself
    if end_ns is None or end_ns <= stop_ns or was_over:
        return None
    why = f"the run ended at {stop_ns / SECOND:g} s, before the step's end at {end_ns / SECOND:g} s"
    remedy = "" if stop_ns < plan.duration_ns else longer_run(plan, end_ns)
    return Shortfall("not measured", fault.injected_ns, why, remedy)


def _span_of(fault: FaultRecord, step: Step, run: Recording) -> Span:
    """The time in which a request meets an injection."""
    return Span(fault.began_ns, NEVER_NS if _is_instant(fault, step) else run.fault_end_ns(fault))


def _is_instant(fault: FaultRecord, step: Step) -> bool:
    if fault.traits.is_momentary or fault.healed_ns == fault.injected_ns:
        return True
    if fault.traits.stops and step.for_ns is not None:
        return step.for_ns <= INSTANT_NS
    built_in = built_in_fault(step)
    return built_in is not None and built_in.ends_with_its_moves and built_in.moves_ns(len(fault.nodes)) <= INSTANT_NS


def _meet_requests(spans: Sequence[Span], run: Recording) -> list[bool]:
    """For each span, whether a measured request was due or waiting in it."""
    if not spans:
        return []
    waits = sorted(_measured_waits(run, spans))
    latest_ends_ns = []  # of each wait and all before it
    latest_ns = 0
    for _, ended_ns in waits:
        latest_ns = max(latest_ns, ended_ns)
        latest_ends_ns.append(latest_ns)
    results = []
    for span in spans:
        due_before_end = bisect_left(waits, (span.end_ns,))
        results.append(due_before_end > 0 and latest_ends_ns[due_before_end - 1] >= span.begin_ns)
    return results


def _measured_waits(run: Recording, spans: Sequence[Span]) -> list[tuple[int, int]]:
    """When each measured request was due, and when it ended. Of a long history, only those that decide on the spans."""
    begin_ns, end_ns = measured(run)
    waits = [(unsent.intended_ns, max(unsent.intended_ns, unsent.given_up_ns)) for unsent in run.abandoned]
    if isinstance(run.history, LongHistory):
        ended = f"coalesce(return_ns, ended_ns, {run.end_ns})"
        query = f"""SELECT min(intended_ns), max({ended}) FROM history ASOF JOIN (SELECT unnest(?) AS end_ns)
                    ON intended_ns < end_ns WHERE intended_ns >= ? AND intended_ns < ? GROUP BY end_ns"""
        waits += run.history.ask(query, sorted({span.end_ns for span in spans}), begin_ns, end_ns)
    else:
        waits += [(sent.intended_ns, sent.return_ns or sent.ended_ns or run.end_ns) for sent in run.history]
    return [wait for wait in waits if begin_ns <= wait[0] < end_ns]


def _without_requests(fault: FaultRecord, span: Span, plan: Plan, run: Recording) -> Shortfall:
    if span.end_ns <= run.warm_up_ns:
        return Shortfall("not measured", fault.injected_ns, "it ended within the warm-up", AFTER_WARM_UP)
    if span.end_ns >= run.asked_until_ns:
        remedy = "" if run.asked_until_ns < plan.duration_ns else longer_run(plan)
        return Shortfall("not measured", fault.injected_ns, "no measured request came after it began", remedy)
    return Shortfall("not measured", fault.injected_ns, "no measured request met it", MORE_REQUESTS)
