"""The harms that are lost writes: a client saw them acknowledged, and they are proven gone.

The proof is final reads, a failed check, or the servers' record. A write that any server still returns is not lost.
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
from splitbrain.experiments.measure.metrics.downtime import table_of
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.reading import counts_all_losses
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.pending_work import settle_times_in
from splitbrain.experiments.measure.recording.services import of_workloads
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.losses.items import ITEMS, Item, JudgedRun, Metrics
from splitbrain.experiments.results.store.harms import Harm, RowCount
from splitbrain.experiments.results.store.timeline import UserGroup

if TYPE_CHECKING:
    from splitbrain.experiments.results.harms.losses.missing_writes import Fate

MOST_SPANS = 100  # of a harm; those that are less than a second apart are joined too
UNREADABLE = (NoValue, TypeError, ValueError, LookupError)  # a user's class may give results of any shape
_LOST = ("lost", "lost-write", "order-lost")  # the violations by which checks name a loss that no metric proves
_OF_LAST_READS = ("set", "carts-kept")  # checks that find only the losses which last to the end
_STORING_MODELS = {model for item in ITEMS for model in item.models}  # their workloads write what can be lost
_UNDELIVERED = {"messages": "undelivered_messages", "orders": "events_lost"}  # the metric of each model


def losses_of(
    plan: Plan,
    recording: Recording,
    metrics: Metrics,
    verdicts: Iterable[Verdict] = (),
    *,
    row_at: Callable[[int], int] | None = None,
) -> tuple[Harm, ...] | None:
    """The losses of a whole recording; None if it shows none, but could not have shown all.

    Args:
        row_at: gives the row of the table that covers a time in ns, if the run has rows.
    """
    judged = JudgedRun(plan, recording, metrics, has_failed_check=_has_check_found_loss(verdicts))
    harms: list[Harm] = []
    is_certain = _STORING_MODELS.issuperset(recording.models.values())
    for item in ITEMS:
        tallies: dict[Fate, _Tally] = defaultdict(lambda: _Tally(recording, row_at))
        try:
            if item.is_written_in(recording):
                for write, fate in item.missing(judged):
                    tallies[fate].add(write)
        except UNREADABLE:
            is_certain = False
        if tallies:  # even a missing write that is not proven lost leaves a doubt
            is_certain = False
        harms += _harms(judged, item, tallies)
    harms += _lost_records(recording)
    if harms:
        return tuple(harms)
    if recording.final:
        reads = final_reads(recording)
        if why_unfinished(recording, reads):
            return _doubt_about_unread_keys(recording, [read for _, read in reads])
    return () if is_certain and _are_all_read(recording, metrics) else None


def _has_check_found_loss(verdicts: Iterable[Verdict]) -> bool:
    failed = [verdict for verdict in verdicts if verdict.valid is False]
    return any(violation.property in _LOST for verdict in failed for violation in verdict.violations)


def _doubt_about_unread_keys(recording: Recording, reads: Sequence[Operation]) -> tuple[Harm] | None:
    """An unknown loss if all final reads of some key failed. A key that any server returned is not in doubt."""
    unread_keys = {read.key for read in reads} - {read.key for read in reads if read.outcome == "ok"}
    if unread_keys:
        for item in ITEMS:
            if item.is_written_in(recording):
                return (_loss_of_count(item.name, 0, is_unknown=True),)
    return None


def checks_losses(plan: Plan, recording: Recording) -> bool:
    """False if clients wrote what final reads can show, but the run has neither those nor a check for lost writes."""
    names = (split_check_name(name)[0] for name in checkers_of(plan))
    checkers = (CHECKERS[name] for name in names if name in CHECKERS)
    if recording.final or any("lost-write" in checker.finds or checker.name in _OF_LAST_READS for checker in checkers):
        return True
    storing_workloads = {name for name, model in recording.models.items() if model in _STORING_MODELS}
    return not any(
        group.workload in storing_workloads and group.function not in READS and requests.answered.any()
        for group, requests in table_of(recording).requests.items()
    )


def _lost_records(recording: Recording) -> list[Harm]:
    """The committed records that the new leader of a log lacked. Its consumers may have got them before."""
    has_log = HighWatermark in (recording.system_events or ())
    count = sum(partition.lost for partition in progress(recording).partitions.values()) if has_log else 0
    return [_loss_of_count("record", count, is_unknown=False)] if count else []


def _are_all_read(recording: Recording, metrics: Metrics) -> bool:
    """Whether the reads of a run, none of which lacks a write, have shown all of its writes."""
    models = set(recording.models.values())
    if not models.isdisjoint((*MODELS, "siblings")) and not counts_all_losses(metrics):
        return False
    # The metrics have vouched for the workloads of `MODELS`. Any other must read each key after its last write.
    other_workloads = {name: model for name, model in recording.models.items() if model not in MODELS}
    last_write_ns, last_read_ns = _last_writes_and_reads_ns(recording, other_workloads)
    # A last read may lack a write that is still on its way, which is no sign of a loss, but leaves it open.
    wait_ns = 0 if recording.final else settle_times_in(recording).after_write_ns
    is_read = all(at_ns + wait_ns < last_read_ns.get(key, 0) for key, at_ns in last_write_ns.items())
    is_delivered = all(metrics.get(name) == 0 for model, name in _UNDELIVERED.items() if model in models)
    may_have_writes = bool(last_write_ns) or not models.isdisjoint(MODELS)
    return may_have_writes and is_read and is_delivered


def _last_writes_and_reads_ns(recording: Recording, models: dict[str, str]) -> tuple[dict[str, int], dict[str, int]]:
    """By key, when its last write was acknowledged, and when its last successful read began.

    Args:
        models: those of the workloads to look at, by name. One whose reads return all its writes counts as one key.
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
    """The missing writes of one harm."""

    recording: Recording
    row_at: Callable[[int], int] | None
    count: int = 0
    counts_by_row: Counter[int] = field(default_factory=Counter)
    users: set[UserGroup] = field(default_factory=set)
    times_ns: dict[int, tuple[int, int]] = field(default_factory=dict)  # the first and last of each step of time

    @property
    def _step_ns(self) -> int:
        return max(SECOND, self.recording.end_ns // MOST_SPANS)

    def add(self, write: Operation) -> None:
        at_ns = write.return_ns or 0
        self.count += 1
        if self.row_at:
            self.counts_by_row[self.row_at(at_ns)] += 1
        self.users.add(_users_of(self.recording, write))
        step = at_ns // self._step_ns
        first_ns, last_ns = self.times_ns.get(step, (at_ns, at_ns))
        self.times_ns[step] = min(first_ns, at_ns), max(last_ns, at_ns)

    def harm(self, item: str, count: int, *, is_unknown: bool) -> Harm:
        """A harm with this count. It has users and times only if these writes are all that it counts."""
        if count != self.count:
            return _loss_of_count(item, count, is_unknown=is_unknown)
        spans = _joined(self.times_ns.values(), self._step_ns)
        return replace(
            _loss_of_count(item, count, is_unknown=is_unknown),
            users=tuple(sorted(self.users)),
            share=count / _acknowledged(self.recording, self.users, spans),
            length_ms=sum(end_ns - begin_ns for begin_ns, end_ns in spans) / 1e6,
            spans_ms=tuple((begin_ns / 1e6, end_ns / 1e6) for begin_ns, end_ns in spans),
        )


def _harms(judged: JudgedRun, item: Item, tallies: Mapping["Fate", _Tally]) -> Iterator[Harm]:
    """Up to three harms of an item: for those that are lost, those that were overwritten, and those in doubt."""
    lost, overwritten, unknown = tallies["lost"], tallies["overwritten"], tallies["unknown"]
    is_write = item.name == "write"
    # A metric counts what any final read lacks, so it adds only what later writes hide from them.
    counted_by_metric = int(judged.metrics.get(item.proof, 0)) if is_write or not judged.recording.final else 0
    if count := max(lost.count, counted_by_metric):
        tally = lost if lost.count else tallies["unproven"]
        harm = tally.harm(item.name, count, is_unknown=False)
        # Writes that only an ordinary read lacks are the lost ones only if the metric counts just as many.
        counts_by_row = tally.counts_by_row if tally is lost or tally.count == count else {}
        yield replace(
            harm,
            is_lower_bound=is_write and _may_hide_more(harm, judged.metrics),
            acknowledged_by_row=tuple(map(RowCount._make, sorted(counts_by_row.items()))),
        )
    if overwritten.count:
        yield replace(overwritten.harm(item.name, overwritten.count, is_unknown=False), is_overwritten=True)
    if unknown.count:
        yield unknown.harm(item.name, unknown.count, is_unknown=True)


def _may_hide_more(loss: Harm, metrics: Metrics) -> bool:
    """Whether later writes may have replaced further lost ones, so that no read could miss those."""
    # The servers' own record has them all, unless its entries could not be matched with writes, as if a term recurs.
    confirmed = metrics.get("confirmed_lost")
    if confirmed and (loss.count >= confirmed or loss.count > metrics.get("writes_lost", 0)):
        return False
    may_replace_values = not loss.users or any(group.function in WRITES + COMPARES for group in loss.users)
    return may_replace_values and bool(metrics.get("writes_lost_is_bound"))


def _users_of(recording: Recording, write: Operation) -> UserGroup:
    return UserGroup(recording.topology.regions[write.node], write.workload, write.function)


def _joined(times_ns: Iterable[tuple[int, int]], gap_ns: int) -> list[Span]:
    """Spans that cover these first and last times. Like all spans, they don't include their ends."""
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


def _loss_of_count(item: str, count: int, *, is_unknown: bool) -> Harm:
    """A loss of which only the count is known."""
    return Harm(
        kind="lost",
        users=(),
        share=None,
        length_ms=None,
        spans_ms=(),
        cause=None,
        count=count,
        item=item,
        is_unknown=is_unknown,
    )
