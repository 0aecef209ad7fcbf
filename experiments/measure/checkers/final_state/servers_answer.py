"""Checks that no program or real server hangs for good, as after a deadlock or an endless retry."""

from collections import defaultdict

from splitbrain.actors.history import Operation
from splitbrain.actors.programs.client_events import AnswerIgnored
from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.actors.real.events import ProcessExited
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_reads import by_final_reads, why_unfinished
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.pending_work import OPEN
from splitbrain.experiments.measure.recording.programs import UNANSWERED, server_names

METHOD = "the final reads at each server"


def servers_answer(run: Recording) -> Verdict:
    """Every program responds to a final read with a value or an error. Hunts of programs add this check.

    A real server must respond with a value, or redirect to one that does, since its errors include the lack of a
    leader.

    Returns: unknown without final reads, or if their answers may only be late.
    """
    if (is_real := ProcessExited in (run.system_events or ())) or run.final is None:
        return _verdict(run, is_real=is_real)
    return by_final_reads(_verdict, run)


def _verdict(run: Recording, *, is_real: bool = False) -> Verdict:
    servers, reads = server_names(run), defaultdict[str, list[tuple[int, Operation]]](list)
    for index, read in final_reads(run):
        reads[servers[read.process]].append((index, read))
    if run.final is None or not reads:
        return verdict_of({}, checked=0, method=METHOD, unknown="the run has no final reads")
    silent = []
    for server, attempts in sorted(reads.items()):
        (index, first), errors = attempts[0], {read.error for _, read in attempts}
        has_timed_out = first.error == "timed-out" and errors <= set(UNANSWERED)
        outcomes = [read.outcome for _, read in attempts if read.error != OPEN]
        keeps_failing = len(outcomes) > 1 and "ok" not in outcomes
        if has_timed_out or (is_real and keeps_failing):
            calm_s = (first.invoke_ns - run.final.healed_ns) / 1e9
            what = f"{server} responds to no {first.function}, even after {calm_s:.0f} s without faults"
            what += "" if has_timed_out else f" ({first.error})"
            silent.append({"operation": index, "what": what, "about": {"nodes": (server,)}})
    if silent and any(late.time_ns > (run.final.reads_from_ns or 0) for late in of_kinds(run.events, AnswerIgnored)):
        return verdict_of({}, checked=len(reads), method=METHOD, unknown="responses came after the clients' timeout")
    if is_real and not silent and (reason := why_unfinished(run, final_reads(run))):
        return verdict_of({}, checked=len(reads), method=METHOD, unknown=reason)
    return verdict_of({"no-answer": silent}, history=run.history, checked=len(reads), method=METHOD)


SERVERS_ANSWER = Checker(
    "servers-answer",
    servers_answer,
    servers_answer,
    events=(ProgramFailed, ProcessExited),
    bytes_an_operation=0,
    reads_the_end=True,
    compares_servers=True,
)
