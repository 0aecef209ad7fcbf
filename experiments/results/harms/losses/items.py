"""What a run can lose, such as writes or messages, and how the reads of each workload show that one is missing."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias, TypeGuard

from splitbrain.actors.history import Operation
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.final_reads import final_reads_differ
from splitbrain.experiments.measure.checkers.history.sets import ADDS
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.replicas import judged_stores
from splitbrain.experiments.measure.metrics.sample import NoValue, Sample
from splitbrain.experiments.measure.metrics.stale_reads import histories_by_store, stale_reads
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import by_key
from splitbrain.experiments.measure.recording.services import sent_by
from splitbrain.experiments.results.harms.causes.calls import overwriting_workloads

if TYPE_CHECKING:  # few runs miss a write, so this and the checkers are imported late
    from splitbrain.experiments.results.harms.losses.missing_writes import Fate, Lacked, LastReads, Missing, Servers

Metrics: TypeAlias = Mapping[str, float]


class JudgedRun(NamedTuple):
    """A whole recording, and what its metrics and checks found."""

    plan: Plan
    recording: Recording
    metrics: Metrics
    has_check_found_loss: bool  # a failed check can prove a loss that only an ordinary read shows


class Item(NamedTuple):
    """Something that can be lost."""

    name: str
    models: tuple[str, ...]  # the models of the workloads that write it
    missing: Callable[[JudgedRun], Iterable[Missing]]  # finds each missing one, as its write and its fate
    loss_metric: str | None = None  # counts the acknowledged ones that are gone, also without a final phase

    def is_written_in(self, recording: Recording) -> bool:
        return any(model in self.models for model in recording.models.values())


def do_all_reads_lack(finding: Fate | Servers | None) -> TypeGuard[Fate]:
    """Only then has a missing write a fate. If some server still has it, the finding is the servers that lack it."""
    return isinstance(finding, str)


def _last_reads(recording: Recording) -> LastReads:
    from splitbrain.experiments.results.harms.losses.missing_writes import LastReads

    return LastReads(recording)


def _missing_writes(judged: JudgedRun) -> Iterator[Missing]:
    """The writes that the servers' own record shows as lost, and then any others that the last reads lack."""
    plan, recording, metrics, _ = judged
    recorded = {}
    do_final_reads_show_all = recording.final and metrics.get("writes_lost_is_bound") == 0
    if metrics.get("confirmed_lost") and not do_final_reads_show_all:
        from splitbrain.experiments.results.harms.losses.promotions import lost_in_promotions

        # A process and a time of invocation identify an operation.
        recorded = {(write.process, write.invoke_ns): write for write in lost_in_promotions(plan, recording)}
    yield from ((write, "lost") for write in recorded.values())
    for write, fate in chain(_of_registers_and_sets(judged), _of_siblings(judged)):
        if (write.process, write.invoke_ns) not in recorded:
            yield write, fate


def _of_registers_and_sets(judged: JudgedRun) -> Iterator[Missing]:
    """The missing writes of registers and sets. A failed check proves the loss only of a set's elements."""
    recording = judged.recording
    stale = stale_reads(recording)
    may_have_losses = stale and (stale.missed_finally or (stale.missed_last and judged.has_check_found_loss))
    if not may_have_losses:
        return
    for history in histories_by_store(recording):
        for write, fate in _last_reads(recording).of_registers_and_sets(history):
            is_proven = fate == "unproven" and judged.has_check_found_loss and write.function in ADDS
            yield write, "lost" if is_proven else fate


def _of_siblings(judged: JudgedRun) -> Iterator[Missing]:
    """The missing puts of `siblings`. In a store that keeps the last write, one may only have been overwritten."""
    plan, recording, metrics, has_check_found_loss = judged
    if "siblings" not in recording.models.values():
        return
    does_last_read_lack_any = any(store.lost for _, store in judged_stores(Sample(recording, ())))
    if not does_last_read_lack_any and not final_reads_differ(recording):
        return
    from splitbrain.experiments.measure.checkers.final_state.missed_replicas import servers_without_overlap
    from splitbrain.experiments.measure.metrics.last_write_wins import WriteOrder

    def newer_than_result(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        written_ns = WriteOrder(writes, recording.clock_bound_ns).written_ns(read)
        return (write for write in writes if write.invoke_ns > written_ns)

    overwriting = overwriting_workloads(plan, recording)
    newer_than_reads = {}
    if overwriting:  # a put that is newer than what the reads return was not overwritten, but is missing all the same
        newer = missing_of_keys(recording, "siblings", newer_than_result)
        newer_than_reads = {(write.process, write.invoke_ns): fate for write, fate in newer}
    # The workload ends with reads of its own. They prove a loss if their quorums overlap those of all writes.
    is_proven = has_check_found_loss or (metrics.get("writes_lost") and not servers_without_overlap(recording))
    for write, fate in missing_of_keys(recording, "siblings", _lacked_puts):
        as_newer = newer_than_reads.get((write.process, write.invoke_ns))
        if write.workload not in overwriting or do_all_reads_lack(as_newer):
            yield write, "lost" if fate == "unproven" and is_proven else fate
        elif do_all_reads_lack(fate):
            yield write, "overwritten"
        elif as_newer:
            yield write, as_newer


def missing_of_keys(recording: Recording, model: str, lacked: Lacked) -> Iterator[Missing]:
    """The missing writes of a model's workloads, each of whose reads returns one key whole."""
    reads = _last_reads(recording)
    for system in Sample(recording, recording.history).systems:
        for _, placed in by_key(_of_model(system.recording, model)):
            yield from reads.of_object([operation for _, operation in placed], lacked)


def _of_services(recording: Recording, model: str, lacked: Lacked) -> Iterator[Missing]:
    """The missing writes of a model's workloads, whose reads return all that was written through their service."""
    topology, reads = recording.topology, _last_reads(recording)
    for service in dict.fromkeys(topology.asked):
        clients = [node for node in topology.clients if topology.service_of(node) == service]
        yield from reads.of_object(sent_by(_of_model(recording, model), clients), lacked)


def _missing_items(judged: JudgedRun) -> Iterator[Missing]:
    """The items of carts that the last reads lack."""
    return missing_of_keys(judged.recording, "carts", _lacked_items)


def _missing_messages(judged: JudgedRun) -> Iterator[Missing]:
    """The messages that the last reads lack."""

    def lacked(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        return _not_among(read.result, writes, read)

    may_yet_come = "lost_messages" not in judged.metrics  # it has no value while consumers are at work
    for write, fate in _of_services(judged.recording, "messages", lacked):
        yield write, "unknown" if fate == "lost" and may_yet_come else fate


def _missing_orders(judged: JudgedRun) -> Iterator[Missing]:
    """The orders that the last reads lack. A failed check proves their loss."""

    def lacked(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        result: Any = read.result  # the orders, and then their events
        return _not_among(result[0], writes, read)

    for write, fate in _of_services(judged.recording, "orders", lacked):
        is_proven = fate == "unproven" and judged.has_check_found_loss
        yield write, "lost" if is_proven else fate


def _missing_events(judged: JudgedRun) -> Iterator[Missing]:
    """The orders that were kept, but whose events are missing."""

    def lacked(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        result: Any = read.result
        orders, events = map(set, result)
        return (write for write in _not_among(events, writes, read) if write.value in orders)

    return _of_services(judged.recording, "orders", lacked)


def _of_model(recording: Recording, model: str) -> Sequence[Operation]:
    return Sample(recording, recording.history).of_model(model) or ()


def _not_among(values: Any, writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
    """The writes that were acknowledged before a read began, and whose values are not among `values`."""
    shown = set(values)
    acknowledged = (write for write in writes if write.outcome == "ok" and (write.return_ns or 0) < read.invoke_ns)
    return (write for write in acknowledged if write.value not in shown)


def _lacked_puts(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
    from splitbrain.experiments.measure.checkers.final_state.write_anomalies import judge_siblings

    return (finding.write for finding in judge_siblings([*writes, read]).lost)


def _lacked_items(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
    from splitbrain.experiments.measure.checkers.final_state.carts import cart_outcomes

    if (outcomes := cart_outcomes([*writes, read])) is None:
        raise NoValue("a read returned no cart")
    lost = {item for _, item in outcomes.lost}
    return (write for write in writes if write.function == "add" and write.outcome == "ok" and write.value in lost)


ITEMS = (
    Item("write", (*MODELS, "siblings"), _missing_writes, "writes_lost_to_older"),
    Item("item", ("carts",), _missing_items, "items_lost"),
    Item("message", ("messages",), _missing_messages, "lost_messages"),
    Item("order", ("orders",), _missing_orders),
    Item("event", ("orders",), _missing_events, "events_lost"),
)
