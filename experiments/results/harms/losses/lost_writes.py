"""The harms that are lost writes. Their counts are those of the metrics; a harm adds who wrote them, and when.

If there is no harm, it remains to decide whether the reads prove that nothing was lost, or leave that open.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import checkers_of
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.final_reads import why_unfinished
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.checkers.table import CHECKERS
from splitbrain.experiments.measure.metrics.final_reads import RECORDS_LOST
from splitbrain.experiments.measure.metrics.losses.account import Losses, losses_in
from splitbrain.experiments.measure.metrics.losses.items import ITEMS, finished_ns
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.sample import Sample
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.pending_work import settle_times_in
from splitbrain.experiments.measure.recording.services import of_workloads
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.severity import grave_harm
from splitbrain.experiments.results.store.harms import Harm, RowCount
from splitbrain.experiments.results.store.timeline import UserGroup

MOST_SPANS = 100  # a harm has about so many spans at most, since closer ones are joined
_CHECKS_OF_LAST_READS = ("set", "carts-kept")  # checks that find only the losses which last to the end
_STORING_MODELS = {model for item in ITEMS for model in item.models}  # their workloads write what can be lost


def losses_of(recording: Recording, *, row_at: Callable[[int], int] | None = None) -> tuple[Harm, ...] | None:
    """The losses of a whole recording. They are empty if it proves that there were none, and None if it can't tell.

    Args:
        row_at: gives the row of the table that covers a time in ns, if the run has rows.
    """
    by_item = losses_in(recording)
    harms = [harm for item, losses in by_item.items() for harm in _harms(recording, item, losses, row_at)]
    if records := RECORDS_LOST.of(Sample(recording, ())):
        harms.append(grave_harm("lost", item="record", count=int(records)))
    if harms:
        return tuple(harms)
    if recording.final:
        reads = final_reads(recording)
        if why_unfinished(recording, reads):
            return _doubt_about_unread_keys(recording, [read for _, read in reads])
    has_other_model = not _STORING_MODELS.issuperset(recording.models.values())  # those can't be judged
    if has_other_model or any(losses.is_lower_bound() for losses in by_item.values()):
        return None
    return () if _have_reads_shown_all_writes(recording) else None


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


def checks_losses(plan: Plan, recording: Recording) -> bool:
    """Whether a run looks for lost writes, by final reads or by a check, or has no writes to look for."""
    names = (split_check_name(name)[0] for name in checkers_of(plan))
    checkers = (CHECKERS[name] for name in names if name in CHECKERS)
    has_check = any("lost-write" in checker.finds or checker.name in _CHECKS_OF_LAST_READS for checker in checkers)
    if recording.final or has_check:
        return True
    storing_workloads = {name for name, model in recording.models.items() if model in _STORING_MODELS}
    has_writes = any(
        group.workload in storing_workloads and group.function not in READS and requests.answered.any()
        for group, requests in table_of(recording).requests.items()
    )
    return not has_writes


def _have_reads_shown_all_writes(recording: Recording) -> bool:
    """Whether a run in which no write is missing has read enough to prove that none was lost.

    For registers and sets, whose models are `MODELS`, `Losses` tells. Any other workload must have read each key after
    its last write.
    """
    has_registers_or_sets = not set(recording.models.values()).isdisjoint(MODELS)
    other_workloads = {name: model for name, model in recording.models.items() if model not in MODELS}
    last_write_ns, last_read_ns = _last_writes_and_reads_ns(recording, other_workloads)
    if not last_write_ns and not has_registers_or_sets:
        return False  # nothing was written, so nothing was shown to be kept
    # A last read may lack a write that is still on its way, which is no sign of a loss, but leaves it open.
    wait_ns = 0 if recording.final else settle_times_in(recording).after_write_ns
    return all(at_ns + wait_ns < last_read_ns.get(key, 0) for key, at_ns in last_write_ns.items())


def _last_writes_and_reads_ns(recording: Recording, models: dict[str, str]) -> tuple[dict[str, int], dict[str, int]]:
    """By key, when its last write was acknowledged, and when its last successful read began.

    Args:
        models: the model of each workload to look at. A read of `siblings` or `carts` returns one key. A read of any
            other model returns all that its workload wrote, so the workload's name serves as the key.
    """
    last_write_ns: dict[str, int] = {}
    last_read_ns: dict[str, int] = {}
    if not models:
        return last_write_ns, last_read_ns  # without a pass over the history
    for operation in of_workloads(recording.history, models):
        if operation.outcome != "ok":
            continue
        key = operation.key if models[operation.workload] in ("siblings", "carts") else operation.workload
        if operation.function in READS:
            last_read_ns[key] = operation.invoke_ns
        else:
            last_write_ns[key] = max(last_write_ns.get(key, 0), operation.return_ns or 0)
    return last_write_ns, last_read_ns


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
