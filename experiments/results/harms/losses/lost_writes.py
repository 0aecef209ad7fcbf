"""The harms that are lost writes. Their counts are those of the metrics; a harm adds who wrote them, and when.

If there is no harm, it remains to decide whether the final reads prove that nothing was lost, or leave that open.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers.final_reads import why_unfinished
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.metrics.final_reads import RECORDS_LOST
from splitbrain.experiments.measure.metrics.losses.account import Losses, losses_in
from splitbrain.experiments.measure.metrics.losses.items import ITEMS, finished_ns
from splitbrain.experiments.measure.metrics.sample import Sample
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait, final_reads
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.severity import grave_harm
from splitbrain.experiments.results.store.harms import Harm, RowCount
from splitbrain.experiments.results.store.timeline import UserGroup

MOST_SPANS = 100  # a harm has about so many spans at most, since closer ones are joined
_STORING_MODELS = {model for item in ITEMS for model in item.models}  # their workloads write what can be lost


def losses_of(recording: Recording, *, row_at: Callable[[int], int] | None = None) -> tuple[Harm, ...] | None:
    """The losses of a whole recording. They are empty if it proves that there were none, and None if it can't tell.

    Args:
        row_at: gives the row of the table that covers a time in ns, if the run has rows.
    """
    if recording.final is None:
        return None
    by_item = losses_in(recording)
    harms = [harm for item, losses in by_item.items() for harm in _harms(recording, item, losses, row_at)]
    if records := RECORDS_LOST.of(Sample(recording, ())):
        harms.append(grave_harm("lost", item="record", count=int(records)))
    if harms:
        return tuple(harms)
    reads = final_reads(recording)
    if why_unfinished(recording, reads):
        return _doubt_about_unread_keys(recording, [read for _, read in reads])
    has_other_model = not _STORING_MODELS.issuperset(recording.models.values())  # those can't be judged
    if has_other_model or any(losses.is_lower_bound() for losses in by_item.values()):
        return None
    return () if _has_writes(recording) else None


def _doubt_about_unread_keys(recording: Recording, reads: Sequence[Operation]) -> tuple[Harm] | None:
    """The result for a run whose final reads are incomplete, and show no loss.

    If all final reads of some key failed, it is a harm that says that losses are unknown. Otherwise it is None.
    """
    unread_keys = {read.key for read in reads} - {read.key for read in reads if read.outcome == "ok"}
    if unread_keys:
        for item in ITEMS:
            if item.is_written_in(recording):
                return (grave_harm("lost", item=item.name, is_unknown=True),)
    return None


def checks_losses(recording: Recording) -> bool:
    """Whether a run has final reads, or no writes to look for."""
    return recording.final is not None or not _has_writes(recording)


def _has_writes(recording: Recording) -> bool:
    """Whether a write was acknowledged that the metrics would count if it were lost."""
    storing_workloads = {name for name, model in recording.models.items() if model in _STORING_MODELS}
    return any(
        group.workload in storing_workloads and group.function not in READS and requests.answered.any()
        for group, requests in table_of(before_final_wait(recording)).requests.items()
    )


def _harms(recording: Recording, item: str, losses: Losses, row_at: Callable[[int], int] | None) -> Iterator[Harm]:
    """Up to three harms of an item: for all that are lost, for the overwritten ones, and for those in doubt.

    If all were overwritten, the first would only repeat the second.
    """
    if len(losses.lost) > len(losses.overwritten):
        counts_by_row = Counter(row_at(finished_ns(write)) for write in losses.lost) if row_at else Counter()
        yield replace(
            _harm(recording, item, losses.lost),
            is_lower_bound=item == "write" and losses.is_lower_bound(),
            acknowledged_by_row=tuple(map(RowCount._make, sorted(counts_by_row.items()))),
        )
    if losses.overwritten:
        yield replace(_harm(recording, item, losses.overwritten), is_overwritten=True)
    if losses.maybe_lost:
        yield replace(_harm(recording, item, losses.maybe_lost), is_unknown=True)


def _harm(recording: Recording, item: str, writes: Sequence[Operation]) -> Harm:
    """The loss of some writes. Its share is theirs among all that the same users had acknowledged in its spans."""
    users = {_users_of(recording, write) for write in writes}
    spans = _joined(map(finished_ns, writes), gap_ns=max(SECOND, recording.end_ns // MOST_SPANS))
    acknowledged = _acknowledged(recording, users, spans)  # the order of a lost event may not be among them
    return grave_harm(
        "lost",
        item=item,
        count=len(writes),
        users=tuple(sorted(users)),
        share=len(writes) / max(len(writes), acknowledged),
        length_ms=sum(span.length_ns for span in spans) / 1e6,
        spans_ms=tuple(span.in_ms for span in spans),
    )


def _users_of(recording: Recording, write: Operation) -> UserGroup:
    return UserGroup(recording.topology.regions[write.node], write.workload, write.function)


def _joined(times_ns: Iterable[int], gap_ns: int) -> list[Span]:
    """Spans that cover these times, joined if less than `gap_ns` lies between them.

    A span does not include its end, so each ends 1 ns after its last time.
    """
    spans: list[Span] = []
    for at_ns in sorted(times_ns):
        if spans and at_ns - spans[-1].end_ns < gap_ns:
            spans[-1] = Span(spans[-1].begin_ns, at_ns + 1)
        else:
            spans.append(Span(at_ns, at_ns + 1))
    return spans


def _acknowledged(recording: Recording, users: set[UserGroup], spans: Sequence[Span]) -> int:
    """How many operations of some users were acknowledged in some spans."""
    history = recording.history
    if isinstance(history, LongHistory):
        history = history.only("return_ns BETWEEN ? AND ?", spans[0].begin_ns, spans[-1].end_ns)
    count = 0
    for operation in history:
        if operation.outcome == "ok" and _users_of(recording, operation) in users:
            at_ns = operation.return_ns or 0
            if any(begin_ns <= at_ns < end_ns for begin_ns, end_ns in spans):
                count += 1
    return count
