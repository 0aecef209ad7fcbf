"""The harms that are lost writes: a client saw them acknowledged, and they are proven gone.

The proof is final reads, a failed check, or the servers' record. A write that any server still returns is not lost.

For each kind of item, such as writes or messages, `items.py` finds the missing ones and their fates. Here those of one
fate are counted in a `_Tally`, which becomes a harm. If there is no harm, it remains to decide whether the reads prove
that nothing was lost, or leave that open.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from msgspec.structs import replace

from splitbrain.actors.events.streams import HighWatermark
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import checkers_of
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.final_reads import why_unfinished
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import COMPARES, READS, WRITES
from splitbrain.experiments.measure.checkers.table import CHECKERS
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.metrics.consumers import progress
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.reading import counts_all_losses
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.pending_work import settle_times_in
from splitbrain.experiments.measure.recording.services import of_workloads
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.losses.items import ITEMS, Item, JudgedRun, Metrics, do_all_reads_lack
from splitbrain.experiments.results.harms.severity import grave_harm
from splitbrain.experiments.results.store.harms import Harm, RowCount
from splitbrain.experiments.results.store.timeline import UserGroup

if TYPE_CHECKING:
    from splitbrain.experiments.results.harms.losses.missing_writes import Fate

MOST_SPANS = 100  # a harm has about so many spans at most, since closer ones are joined
UNREADABLE = (NoValue, TypeError, ValueError, LookupError)  # a user's class may give results of any shape
_LOSS_VIOLATIONS = ("lost", "lost-write", "order-lost")  # the names that checks give to a loss
_CHECKS_OF_LAST_READS = ("set", "carts-kept")  # checks that find only the losses which last to the end
_STORING_MODELS = {model for item in ITEMS for model in item.models}  # their workloads write what can be lost
_UNDELIVERED_METRICS = {"messages": "undelivered_messages", "orders": "events_lost"}  # the metric of each model


def losses_of(
    plan: Plan,
    recording: Recording,
    metrics: Metrics,
    verdicts: Iterable[Verdict] = (),
    *,
    row_at: Callable[[int], int] | None = None,
) -> tuple[Harm, ...] | None:
    """The losses of a whole recording. They are empty if it proves that there were none, and None if it can't tell.

    Args:
        row_at: gives the row of the table that covers a time in ns, if the run has rows.
    """
    judged = JudgedRun(plan, recording, metrics, has_check_found_loss=_has_check_found_loss(verdicts))
    harms: list[Harm] = []
    may_have_unseen_loss = not _STORING_MODELS.issuperset(recording.models.values())  # other models can't be judged
    for item in ITEMS:
        tallies: dict[Fate, _Tally] = defaultdict(lambda: _Tally(recording, row_at))
        try:
            if item.is_written_in(recording):
                for write, fate in item.missing(judged):
                    if do_all_reads_lack(fate):  # `lacking.py` counts the others
                        tallies["unknown" if fate == "early" else fate].add(write)
        except UNREADABLE:
            may_have_unseen_loss = True
        if tallies:  # even a missing write that is not proven lost leaves a doubt
            may_have_unseen_loss = True
        harms += _harms(judged, item, tallies)
    harms += _lost_records(recording)
    if harms:
        return tuple(harms)
    if recording.final:
        reads = final_reads(recording)
        if why_unfinished(recording, reads):
            return _doubt_about_unread_keys(recording, [read for _, read in reads])
    if may_have_unseen_loss or not _have_reads_shown_all_writes(recording, metrics):
        return None
    return ()


def _has_check_found_loss(verdicts: Iterable[Verdict]) -> bool:
    failed = [verdict for verdict in verdicts if verdict.valid is False]
    return any(violation.property in _LOSS_VIOLATIONS for verdict in failed for violation in verdict.violations)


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


def _lost_records(recording: Recording) -> list[Harm]:
    """The committed records that the new leader of a log lacked. Its consumers may have got them before."""
    has_log = HighWatermark in (recording.system_events or ())
    count = sum(partition.lost for partition in progress(recording).partitions.values()) if has_log else 0
    return [grave_harm("lost", item="record", count=count)] if count else []


def _have_reads_shown_all_writes(recording: Recording, metrics: Metrics) -> bool:
    """Whether a run in which no write is missing has read enough to prove that none was lost.

    For registers and sets, whose models are `MODELS`, the metrics tell. Any other workload must have read each key
    after its last write, and `siblings` needs both.
    """
    models = set(recording.models.values())
    has_registers_or_sets = not models.isdisjoint(MODELS)
    if (has_registers_or_sets or "siblings" in models) and not counts_all_losses(metrics):
        return False
    other_workloads = {name: model for name, model in recording.models.items() if model not in MODELS}
    last_write_ns, last_read_ns = _last_writes_and_reads_ns(recording, other_workloads)
    if not last_write_ns and not has_registers_or_sets:
        return False  # nothing was written, so nothing was shown to be kept
    # A last read may lack a write that is still on its way, which is no sign of a loss, but leaves it open.
    wait_ns = 0 if recording.final else settle_times_in(recording).after_write_ns
    is_read = all(at_ns + wait_ns < last_read_ns.get(key, 0) for key, at_ns in last_write_ns.items())
    is_delivered = all(metrics.get(name) == 0 for model, name in _UNDELIVERED_METRICS.items() if model in models)
    return is_read and is_delivered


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


@dataclass
class _Tally:
    """Counts the missing writes of one item and fate, with their users and the times of their acknowledgements."""

    recording: Recording
    row_at: Callable[[int], int] | None
    count: int = 0
    counts_by_row: Counter[int] = field(default_factory=Counter)
    users: set[UserGroup] = field(default_factory=set)
    # Time is divided into intervals of `_resolution_ns`. For each, only the first and the last time are kept.
    times_ns: dict[int, tuple[int, int]] = field(default_factory=dict)

    @property
    def _resolution_ns(self) -> int:
        """Writes that are closer than this belong to one span of the harm."""
        return max(SECOND, self.recording.end_ns // MOST_SPANS)

    def add(self, write: Operation) -> None:
        at_ns = write.return_ns or 0
        self.count += 1
        if self.row_at:
            self.counts_by_row[self.row_at(at_ns)] += 1
        self.users.add(_users_of(self.recording, write))
        interval = at_ns // self._resolution_ns
        first_ns, last_ns = self.times_ns.get(interval, (at_ns, at_ns))
        self.times_ns[interval] = min(first_ns, at_ns), max(last_ns, at_ns)

    def harm(self, item: str) -> Harm:
        """The loss of these writes, of which there must be one at least.

        Its share is theirs among all that the same users had acknowledged in its spans.
        """
        spans = _joined(self.times_ns.values(), self._resolution_ns)
        return grave_harm(
            "lost",
            item=item,
            count=self.count,
            users=tuple(sorted(self.users)),
            share=self.count / _acknowledged(self.recording, self.users, spans),
            length_ms=sum(span.length_ns for span in spans) / 1e6,
            spans_ms=tuple(span.in_ms for span in spans),
        )


def _harms(judged: JudgedRun, item: Item, tallies: Mapping[Fate, _Tally]) -> Iterator[Harm]:
    """Up to three harms of an item: for those that are lost, those that were overwritten, and those in doubt."""
    if loss := _proven_loss(judged, item, lost=tallies["lost"], unproven=tallies["unproven"]):
        yield replace(loss, is_lower_bound=item.name == "write" and _may_hide_more(loss, judged.metrics))
    if tallies["overwritten"].count:
        yield replace(tallies["overwritten"].harm(item.name), is_overwritten=True)
    if tallies["unknown"].count:
        yield replace(tallies["unknown"].harm(item.name), is_unknown=True)


def _proven_loss(judged: JudgedRun, item: Item, *, lost: _Tally, unproven: _Tally) -> Harm | None:
    """The harm of the items that are lost; None if there are none.

    Its count is that of `lost` or that of the item's metric, whichever is larger. A metric does not say which items it
    counts, so the harm has users and times only if a tally has just as many. If the metric counts 3, for example:
      3 or more in `lost`                  the harm is that of those.
      1 or 2 in `lost`                     it has the count of 3, and the rows of those in `lost`.
      none in `lost`, but 3 in `unproven`  the metric proves those, and the harm is theirs.
      otherwise                            it has only the count.
    """
    count = max(lost.count, _lost_by_metric(judged, item))
    if not count:
        return None
    tally = unproven if not lost.count and unproven.count == count else lost
    harm = tally.harm(item.name) if tally.count == count else grave_harm("lost", item=item.name, count=count)
    return replace(harm, acknowledged_by_row=tuple(map(RowCount._make, sorted(tally.counts_by_row.items()))))


def _lost_by_metric(judged: JudgedRun, item: Item) -> int:
    """How many items their metric proves lost."""
    if item.loss_metric is None:
        return 0
    # With a final phase, most metrics also count an item that only one server lacks, which is not lost. That of writes
    # is still needed, since it counts the losses that later writes hide from the final reads.
    if judged.recording.final and item.name != "write":
        return 0
    return int(judged.metrics.get(item.loss_metric, 0))


def _may_hide_more(loss: Harm, metrics: Metrics) -> bool:
    """Whether further writes may be lost unseen, because later writes replaced their values before any read."""
    # `confirmed_lost` is from the servers' own record, which has all losses. They are all in the harm if it counts as
    # many, or more than the reads show. Otherwise the record's entries could not be matched with writes.
    confirmed = metrics.get("confirmed_lost")
    if confirmed and (loss.count >= confirmed or loss.count > metrics.get("writes_lost", 0)):
        return False
    may_replace_values = not loss.users or any(group.function in WRITES + COMPARES for group in loss.users)
    return may_replace_values and bool(metrics.get("writes_lost_is_bound"))


def _users_of(recording: Recording, write: Operation) -> UserGroup:
    return UserGroup(recording.topology.regions[write.node], write.workload, write.function)


def _joined(times_ns: Iterable[tuple[int, int]], gap_ns: int) -> list[Span]:
    """Spans that cover these first and last times, joined if less than `gap_ns` lies between them.

    A span does not include its end, so each ends 1 ns after its last time.
    """
    spans: list[Span] = []
    for first_ns, last_ns in sorted(times_ns):
        if spans and first_ns - spans[-1].end_ns < gap_ns:
            spans[-1] = Span(spans[-1].begin_ns, last_ns + 1)
        else:
            spans.append(Span(first_ns, last_ns + 1))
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
