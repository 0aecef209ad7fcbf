"""What a checker needs of a run: events, several clients, reads of written keys, and memory. Else it says unknown.

Most checkers read the operations of a long run as a stream. For one that needs them all in memory, the size is
estimated first; if the machine has too little, the verdict is unknown.
"""

import msgspec

from splitbrain.actors.history import CallBegan
from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.coverage import coverages, unless_covered
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.one_client import LOCKS, OF_SEVERAL, is_of_one_client, without_contention
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait, ordinary_operations
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.partial import NotRecorded, guarded, require

HELD_BYTES = 600
"""The size of an operation in memory; `Checker.bytes_an_operation` is what the checker needs besides."""


def verdict_of(name: str, run: Recording) -> Verdict:
    """A checker's verdict; unknown if the run lacks what the checker needs, or has an operation that it can't read."""
    try:
        return _verdict_if_tested(name, run)
    except (TypeError, ValueError, LookupError, AttributeError) as error:
        if not run.has_users_system or not CHECKERS[name].models:
            raise
        problem = f"{name} can't read the results of this run ({type(error).__name__}: {error})"
        reason = f"{problem}; compare your replies with the values that `help(splitbrain.nodes.Reply)` lists"
        return Verdict(valid="unknown", checked=0, reason=reason)


def _verdict_if_tested(name: str, run: Recording) -> Verdict:
    checker = CHECKERS[name]
    if checker.within_ns is not None and not checker.bounds_convergence:
        run = before_final_wait(run)  # progress is judged while clients and operators send their requests
    try:
        require(checker.events, run.unrecorded)
        if checker.models and _needs_calls(run):
            require([CallBegan], run.unrecorded)
        verdict = _verdict_of(name, guarded(run))
    except (BadOperation, NotRecorded) as error:
        return Verdict(valid="unknown", checked=0, reason=str(error))
    if verdict.valid is False and checker.models and ProgramFailed in (run.system_events or ()):
        from splitbrain.experiments.measure.checkers.program_words import for_programs  # lazy: only for programs

        return for_programs(verdict, run)
    if not run.reads_may_meet_writes and checker.models:
        from splitbrain.experiments.measure.checkers import unwritten_reads  # lazy: few files have such workloads

        if set(run.models.values()) <= unwritten_reads.MODELS | unwritten_reads.OF_STEPS:
            verdict = unwritten_reads.unless_reads_meet_writes(verdict, run.history)
    locks = sorted(LOCKS.intersection(run.models.values())) if name == "linearizable" else []
    if (locks or name in OF_SEVERAL) and verdict.valid is True and is_of_one_client(ordinary_operations(run)):
        return without_contention(verdict, "mutual exclusion" if locks else name)
    if checker.models and run.needs_coverage:
        return unless_covered(verdict, run.history, coverages(run.history, run.models))
    return verdict


def _needs_calls(run: Recording) -> bool:
    """Whether the history depends on calls between services: they belong to it, or show who shares its keys."""
    topology = (run.whole or run).topology
    return len(topology.services) > 1 and (run.whole is not None or len(set(topology.asked)) > 1)


def _verdict_of(name: str, run: Recording) -> Verdict:
    checker = CHECKERS[name]
    if not isinstance(run.history, LongHistory) or not checker.bytes_an_operation:
        return checker(run)
    from splitbrain.experiments.measure.checkers.available_memory import may_take_mb  # lazy: few histories are long

    count = len(run.history)
    needs_mb = count * (HELD_BYTES + checker.bytes_an_operation) // 1_000_000
    may_mb = may_take_mb()
    if needs_mb > may_mb:
        needs = f"{name} holds all operations at once, and {count:,} of them take about {needs_mb:,} MB"
        reason = f"{needs}; {may_mb:,} MB are allowed, half of the free memory. A shorter run needs less"
        return Verdict(valid="unknown", checked=0, reason=reason)
    return checker(msgspec.structs.replace(run, history=list(run.history)))
