"""Metrics of transactions: aborts, retries, anomalies (counted in `isolation`), and the results of a flash sale."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any

from splitbrain.actors.events.transactions import TriedAgain
from splitbrain.actors.history import Operation
from splitbrain.actors.services.transactions.counter import ORDER, SOLD, all_of
from splitbrain.experiments.measure.metrics.isolation import Anomalies, steps_of
from splitbrain.experiments.measure.metrics.sample import Metric, Sample, in_ms
from splitbrain.experiments.measure.metrics.stores import by_store
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import of_functions
from splitbrain.experiments.measure.recording.services import calls

ABORTED = "refused: "
ROLLED_BACK = "refused: rolled back"
BY = ("workload",)
OF_VALUES = (
    "These count acknowledged transactions, at each store separately. They have no value if the count depends on "
    "which of two equal values of a key was read, as with balances that go up and down, or deleted keys. For "
    "`lost_updates` and `write_skews`, unique values and one-way counters avoid that. `write_skews` needs "
    "transactions to read a key before writing it. A range counts for the keys that it returned."
)


def _begun(sample: Sample) -> list[Operation]:
    """The transactions after the warm-up, at all transactional stores."""
    return [txn for txns in by_store(sample.recording, TriedAgain, sample.calls_of("txn")).values() for txn in txns]


def _aborts(begun: Iterable[Operation]) -> int:
    """Count the aborts by the store; rollbacks that a client requested do not count."""
    ends = (txn.error or "" for txn in begun if txn.outcome == "fail")
    return sum(error.startswith(ABORTED) and error != ROLLED_BACK for error in ends)


def _abort_share(sample: Sample) -> float | None:
    begun = _begun(sample)
    return _aborts(begun) / len(begun) if begun else None


def _retries(sample: Sample) -> int:
    """Count retries, except those of transactions of the warm-up. A process runs one transaction at a time."""
    run = sample.recording
    early = (item for item in of_functions(run.history, "txn") if item.intended_ns < run.warm_up_ns)
    until_ns = {item.process: item.ended_ns or run.end_ns for item in early} if run.warm_up_ns else {}
    tries = ((item.time_ns, item.event) for item in of_kinds(run.events, TriedAgain))
    return sum(at_ns >= until_ns.get(tried.process, 0) for at_ns, tried in tries if isinstance(tried, TriedAgain))


def _other_writes(run: Recording, store: str) -> Iterator[Operation]:
    """The requests to a store that may write, except the transactions in the history."""
    yield from by_store(run, TriedAgain, of_functions(run.history, "write", "append", "step")).get(store, ())
    if len(run.topology.services) > 1 and not run.topology.focus:
        yield from calls(run)[store].operations


def _counted(count: Callable[[Anomalies], int]) -> Callable[[Sample], float | None]:
    """A measure that counts an anomaly at each store; it returns None for a run without transactions."""

    def measure(sample: Sample) -> float | None:
        run = sample.recording
        counts = [
            count(Anomalies(begun, partial(_other_writes, run, store), since_ns=run.warm_up_ns))
            for store, begun in by_store(run, TriedAgain, of_functions(run.history, "txn")).items()
            if any(txn.intended_ns >= run.warm_up_ns for txn in begun)
        ]
        return sum(counts) if counts else None

    return measure


def _orders(operation: Operation) -> list[tuple[Any, Any, Any]]:
    """(name, product, number of the item) of each acknowledged order, by a transaction or by a `buy` from a counter."""
    if operation.outcome != "ok":
        return []
    if operation.function == "buy":
        return (
            [((operation.process, operation.invoke_ns), operation.key, operation.result)]
            if type(operation.result) is int
            else []
        )
    written = {key: value for f, key, value in steps_of(operation) if f == "w"}
    orders = ((key, key.split("/")[1], item) for key, item in written.items() if key.startswith(ORDER))
    return [(key, product, item) for key, product, item in orders if SOLD + product in written]


def _oversold(sample: Sample) -> int:
    """Count the orders of an item that had been sold already, in any workload or in the warm-up."""
    run, count = sample.recording, 0
    history = run.history if run.all_workloads is None else run.all_workloads
    counted = {(sale.process, sale.invoke_ns) for name in ("txn", "buy") for sale in sample.calls_of(name)}
    if not counted:
        return 0
    for sales in by_store(run, TriedAgain, of_functions(history, "txn", "buy")).values():
        names: dict[tuple[Any, Any], set[Any]] = {}  # the orders of each item; an order may be written twice
        for sale in sorted(sales, key=lambda sale: sale.return_ns or 0):
            for name, product, item in _orders(sale):
                earlier = names.setdefault((product, item), set())
                count += bool(earlier) and name not in earlier and (sale.process, sale.invoke_ns) in counted
                earlier.add(name)
    return count


def _sale_latency_p50_ms(sample: Sample) -> float | None:
    sales = (sale for name in ("txn", "buy") for sale in sample.calls_of(name) if _orders(sale))
    of_clients = (
        sale for sale in sales if sale.node in sample.recording.topology.clients
    )  # a counter service is not a buyer
    return in_ms(percentile(sorted_ns((sale.return_ns or 0) - sale.intended_ns for sale in of_clients), 500))


def _wrong_totals(store: Anomalies) -> int:
    """Reports in which the number of orders differs from the number of items sold."""
    counters, orders, count = all_of(SOLD), all_of(ORDER), 0
    for _, steps in store.counted():
        ranges = {key: value or () for f, key, value in steps if f == "range"}
        if counters in ranges and orders in ranges:
            count += sum(sold for _, sold in ranges[counters]) != len(ranges[orders])
    return count


_row = partial(Metric, better="lower", events=(TriedAgain,))

TRANSACTIONS = (
    _row(
        "aborts",
        "count",
        "transactions that the store aborted; each try counts",
        lambda sample: _aborts(_begun(sample)),
    ),
    _row("abort_share", "share", "fraction of the started transactions that the store aborted", _abort_share),
    _row("transaction_retries", "count", "transactions restarted after an abort", _retries),
    _row(
        "dirty_reads",
        "count",
        "committed transactions that read what was rolled back, or replaced by its own writer (P1)",
        _counted(Anomalies.dirty_reads),
        more=OF_VALUES,
        functions=("txn",),
        is_anomaly=True,
    ),
    _row(
        "nonrepeatable_reads",
        "count",
        "committed transactions that read a key twice and got different values, or found it deleted (P2)",
        _counted(Anomalies.nonrepeatable_reads),
        functions=("txn",),
        is_anomaly=True,
    ),
    _row(
        "phantom_reads",
        "count",
        "committed transactions that read a range twice and got different keys (P3)",
        _counted(Anomalies.phantom_reads),
        functions=("txn",),
        is_anomaly=True,
    ),
    _row(
        "lost_updates",
        "count",
        "committed updates that read and replaced the same value as an earlier one, so that only one lasts (P4)",
        _counted(Anomalies.lost_updates),
        more=OF_VALUES,
        functions=("txn",),
        is_anomaly=True,
    ),
    _row(
        "write_skews",
        "count",
        "pairs of committed transactions that each read what the other read and replaced, and share no write (A5B)",
        _counted(Anomalies.write_skews),
        more=OF_VALUES,
        functions=("txn",),
        is_anomaly=True,
    ),
    _row(
        "oversold",
        "count",
        "acknowledged orders of an item that was already sold",
        _oversold,
        labels=BY,
        is_anomaly=True,
    ),
    _row(
        "sale_latency_p50_ms",
        "ms",
        "median latency of buyers who got an item, from the scheduled start to the return, all tries included",
        _sale_latency_p50_ms,
        least=0.05,
        labels=BY,
        functions=("txn", "buy"),
    ),
    _row(
        "wrong_totals",
        "count",
        "reports in which the number of orders differs from the number of items sold",
        _counted(_wrong_totals),
        functions=("txn",),
        is_anomaly=True,
    ),
)
