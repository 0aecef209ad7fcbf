"""Why Maelstrom might pass a run that does not pass here. Each reason is a clause that follows "Maelstrom, which"."""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.actors.programs.storms import IN_STORM
from splitbrain.experiments.measure.checkers.history.final_counter import pn_counter
from splitbrain.experiments.measure.checkers.history.sets import items_of
from splitbrain.experiments.measure.checkers.transactions.levels import broken_by
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.tools.maelstrom.experiment import Options

NOT_IN_ELLE = frozenset(
    (
        *("own-write-unseen", "unwritten-read", "OTV", "fractured-read", "long-fork"),
        *("conflict-missed", "cause-missed", "cause-missed-process", "lost-write"),
    )
)


def why_stricter(options: Options, verdicts: Mapping[str, Verdict], run: Recording) -> str | None:
    """Why Maelstrom might pass all of these verdicts that are not valid; None if it would agree with one."""
    failed = {name: verdict for name, verdict in verdicts.items() if verdict.valid is not True}
    reasons = [_of_check(name, verdict, options, run) for name, verdict in failed.items()]
    return reasons[0] if reasons and all(reasons) else None


def _of_check(name: str, verdict: Verdict, options: Options, run: Recording) -> str | None:
    if name == "servers-up":
        return _of_failure(options.workload, run)
    if name == "replicated":
        return "does not check that servers replicate"
    if name == "final-reads":
        return _of_set(verdict, run)
    if verdict.valid is not False:
        return None
    if name in ("g-counter", "pn-counter"):
        return _of_counter(run)
    if name == "kafka":
        is_alone = {violation.property for violation in verdict.violations} == {"committed-offset"}
        return "does not check the offsets that a server lists" if is_alone else None
    if not options.workload.startswith("txn-"):
        return None
    return _of_transactions(set(verdict.evidence.get("anomalies", ())), options.consistency_models)


def _of_failure(workload: str, run: Recording) -> str | None:
    first = next(iter(of_kinds(run.events, ProgramFailed)), None)
    if first is None or not isinstance(first.event, ProgramFailed):
        return None
    if not first.event.is_proven or first.event.what.startswith(IN_STORM):
        return "has no limit on messages"
    if first.node in run.topology.clients and workload != "echo":
        return "counts a malformed response as unknown, and fails only if no request of its type succeeds"
    return None


def _of_set(verdict: Verdict, run: Recording) -> str | None:
    answered = [read for _, read in final_reads(run) if read.outcome == "ok"]
    if not answered or not verdict.evidence.get("attempt_count"):
        return None
    if lost := set(verdict.evidence["lost"]):
        is_somewhere = any(lost.issubset(items_of(read)) for read in answered)
        return "notices this only if that server happens to be read last" if is_somewhere else None
    if verdict.valid is False:
        return "lets a read have repeated, refused or unknown values"
    return "needs no final read of every server" if verdict.evidence["stable_count"] else None


def _of_counter(run: Recording) -> str | None:
    history = [replace(one, outcome="info") if one.outcome == "fail" else one for one in run.history]
    verdict = pn_counter(history, final=[index for index, _ in final_reads(run)])
    return "lets an add take effect after a definite error" if verdict.valid is True else None


def _of_transactions(anomalies: set[str], levels: Sequence[str]) -> str | None:
    own, shared = anomalies & NOT_IN_ELLE, anomalies - NOT_IN_ELLE
    if "own-write-unseen" in own:
        shared.add("internal")  # as Elle calls it
    if not broken_by(shared).isdisjoint(levels):
        return None
    if "lost-write" in anomalies:
        return "makes no final reads of transactions"
    forbidden = sorted(kind for kind in own if not broken_by([kind]).isdisjoint(levels))
    return f"does not forbid {', '.join(forbidden)} in {', '.join(levels)}" if forbidden else None
