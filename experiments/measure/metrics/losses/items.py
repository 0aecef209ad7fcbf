"""What a run can lose, such as writes or messages, and how the reads of each workload show that one is missing."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, TypeGuard

from splitbrain.actors.events.clocks import Stamped
from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import SIBLINGS
from splitbrain.experiments.measure.checkers.final_reads import final_reads_differ
from splitbrain.experiments.measure.checkers.functions import READS
from splitbrain.experiments.measure.checkers.history.sets import ADDS
from splitbrain.experiments.measure.metrics.clocks import lost_by_stamps
from splitbrain.experiments.measure.metrics.distributed import last_read_of_orders
from splitbrain.experiments.measure.metrics.messages import effects_by_system
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.replicas import NO_LATE_READ, judged_stores
from splitbrain.experiments.measure.metrics.sample import NoValue, Sample
from splitbrain.experiments.measure.metrics.stale_reads import has_registers_or_sets, histories_by_store, stale_reads
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.measure.recording.long_history import by_key, of_functions
from splitbrain.experiments.measure.recording.services import sent_by

if TYPE_CHECKING:  # few runs miss a write, so these and the checkers are imported late
    from splitbrain.experiments.measure.metrics.losses.missing_writes import Fate, FinalReads, Lacked, Missing, Servers

UNREADABLE = (NoValue, TypeError, ValueError, LookupError)  # a user's class may give results of any shape
_NO_READ = "no read succeeded"


class Item(NamedTuple):
    """Something that can be lost."""

    name: str
    models: tuple[str, ...]  # the models of the workloads that write it
    lost_metric: str
    # Each finds missing ones, and raises NoValue if it may have overlooked some. The first fate of a write counts.
    searches: tuple[Callable[[Recording], Iterable[Missing]], ...]

    @property
    def lagging_metric(self) -> str:
        return f"{self.name}s_lagging"

    def is_written_in(self, run: Recording) -> bool:
        """Services may call a cache with the functions of a register, and a cache may forget what it got."""
        models = set(run.models.values()).intersection(self.models)
        return bool(models.difference(MODELS)) or (bool(models) and has_registers_or_sets(run))


def finished_ns(write: Operation) -> int:
    """When a write was acknowledged; without that, when its client gave up."""
    return write.return_ns or write.ended_ns or write.invoke_ns


@once_per_history
def workloads_that_hide(run: Recording) -> frozenset[str]:
    """The workloads of registers and sets that wrote a key without a final read, or replaced the value of a write."""
    finals, hiding = final_servers(run), set[str]()
    for history in histories_by_store(run):
        writers: dict[str, set[str]] = {}  # by key, the workloads that got an acknowledgement
        read, replaced, overwritten = set[str](), set[str](), set[str]()
        for operation in history:
            if operation.function in READS:
                if operation.outcome == "ok" and operation.process in finals:
                    read.add(operation.key)
                continue
            if operation.outcome == "ok":
                writers.setdefault(operation.key, set()).add(operation.workload)
            if operation.outcome != "fail" and operation.function not in ADDS:
                (overwritten if operation.key in replaced else replaced).add(operation.key)
        hiding.update(*(names for key, names in writers.items() if key in overwritten or key not in read))
    return frozenset(hiding)


def _final_reads_of(run: Recording) -> FinalReads:
    from splitbrain.experiments.measure.metrics.losses.missing_writes import FinalReads

    return FinalReads(run)


def _rolled_back(run: Recording) -> Iterator[Missing]:
    """The writes that a promoted standby lacked, by the servers' own record, unless the final reads show them all."""
    if not any(of_kinds(run.events, Promoted)) or not workloads_that_hide(run):
        return
    from splitbrain.experiments.measure.metrics.losses.promotions import lost_in_promotions

    for write in lost_in_promotions(run):
        if run.models.get(write.workload) in (*MODELS, *SIBLINGS):
            yield write, "rolled back"


def _lost_to_older(run: Recording) -> Iterator[Missing]:
    """The writes that a store dropped for an older one with a later stamp. Later writes may hide them in the end."""
    if any(of_kinds(run.events, Stamped)):
        yield from ((write, "lost") for write in lost_by_stamps(run))


def _of_registers_and_sets(run: Recording) -> Iterator[Missing]:
    found = stale_reads(run)
    if found is None:
        return
    if not found.is_tested:
        raise NoValue("no read began after a write to its key was acknowledged")
    if found.missed_finally:  # else the history needs no further pass
        for history in histories_by_store(run):
            yield from _final_reads_of(run).of_registers_and_sets(history)


def _of_siblings(run: Recording) -> Iterator[Missing]:
    if "siblings" not in run.models.values():
        return
    stores = [store for _, store in judged_stores(Sample(run, ()))]
    if any(store.lost for store in stores) or (stores and (final_reads_differ(run) or _has_unread_puts(run))):
        yield from _missing_puts(run)
    if not stores and not has_registers_or_sets(run):
        raise NoValue("no put was acknowledged")
    if not all(store.last_reads for store in stores):
        raise NoValue(NO_LATE_READ)


def _has_unread_puts(run: Recording) -> bool:
    """Whether a key got a put, but no final read."""
    read_keys = {read.key for _, read in final_reads(run) if read.outcome == "ok"}
    return any(put.key not in read_keys for put in of_functions(run.history, "put"))


def _missing_puts(run: Recording) -> Iterator[Missing]:
    """The missing puts of `siblings`. In a store that keeps the last write, one may have been overwritten."""
    from splitbrain.experiments.measure.metrics.last_write_wins import WriteOrder, overwriting_clients

    def newer_than_result(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        written_ns = WriteOrder(writes, run.clock_bound_ns).written_ns(read)
        return (write for write in writes if write.invoke_ns > written_ns)

    overwriting = overwriting_clients(run)
    newer_than_reads = {}
    if overwriting:  # a put that is newer than what the reads return was not overwritten, but is missing all the same
        newer = missing_of_keys(run, "siblings", newer_than_result)
        newer_than_reads = {(write.process, write.invoke_ns): fate for write, fate in newer}
    for write, fate in missing_of_keys(run, "siblings", _lacked_puts):
        as_newer = newer_than_reads.get((write.process, write.invoke_ns))
        if write.node not in overwriting or _is_fate(as_newer):
            yield write, fate
        elif _is_fate(fate):
            yield write, "overwritten"
        elif as_newer:
            yield write, as_newer


def _is_fate(finding: Fate | Servers | None) -> TypeGuard[Fate]:
    """A write that only lags has no fate, but the servers that lack it."""
    return isinstance(finding, str)


def missing_of_keys(run: Recording, model: str, lacked: Lacked) -> Iterator[Missing]:
    """The missing writes of a model's workloads, each of whose reads returns one key whole."""
    reads = _final_reads_of(run)
    for system in Sample(run, run.history).systems:
        for _, placed in by_key(_of_model(system.recording, model)):
            yield from reads.of_object([operation for _, operation in placed], lacked)


def _of_services(run: Recording, model: str, lacked: Lacked) -> Iterator[Missing]:
    """The missing writes of a model's workloads, whose reads return all that was written through their service."""
    topology, reads = run.topology, _final_reads_of(run)
    for service in dict.fromkeys(map(topology.service_of, topology.clients)):
        clients = [node for node in topology.clients if topology.service_of(node) == service]
        yield from reads.of_object(sent_by(_of_model(run, model), clients), lacked)


def _missing_items(run: Recording) -> Iterator[Missing]:
    """The items of carts that the final reads lack."""
    if not any(read.function == "read" and read.outcome == "ok" for read in _of_model(run, "carts")):
        raise NoValue(_NO_READ)
    return missing_of_keys(run, "carts", _lacked_items)


def _missing_messages(run: Recording) -> Iterator[Missing]:
    """The messages that the final reads lack."""

    def lacked(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        return _not_among(read.result, writes, read)

    systems = effects_by_system(Sample(run, ()))
    for system, effects in systems:
        for write, fate in _of_services(system.recording, "messages", lacked):
            yield write, "waiting" if fate == "lost" and effects and effects.is_too_soon else fate
    if not systems or any(effects is None for _, effects in systems):
        raise NoValue(_NO_READ)


def _missing_orders(run: Recording) -> Iterator[Missing]:
    """The orders that the final reads lack."""

    def lacked(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        result: Any = read.result  # the orders, and then their events
        return _not_among(result[0], writes, read)

    return _of_orders(run, lacked)


def _missing_events(run: Recording) -> Iterator[Missing]:
    """The orders that were kept, but whose events are missing. One needs no acknowledgement, since it exists."""

    def lacked(writes: Sequence[Operation], read: Operation) -> Iterator[Operation]:
        result: Any = read.result
        orders, events = map(set, result)
        return (write for write in writes if write.value in orders and write.value not in events)

    return _of_orders(run, lacked)


def _of_orders(run: Recording, lacked: Lacked) -> Iterator[Missing]:
    for system in Sample(run, run.history).systems:
        orders = _of_model(system.recording, "orders")
        if orders and last_read_of_orders(Sample(system.recording, orders)) is None:
            raise NoValue(_NO_READ)
    return _of_services(run, "orders", lacked)


def _of_model(run: Recording, model: str) -> Sequence[Operation]:
    return Sample(run, run.history).of_model(model) or ()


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
    Item(
        "write",
        (*MODELS, *SIBLINGS),
        "writes_lost",
        (_rolled_back, _lost_to_older, _of_registers_and_sets, _of_siblings),
    ),
    Item("item", ("carts",), "items_lost", (_missing_items,)),
    Item("message", ("messages",), "lost_messages", (_missing_messages,)),
    Item("order", ("orders",), "orders_lost", (_missing_orders,)),
    Item("event", ("orders",), "events_lost", (_missing_events,)),
)
