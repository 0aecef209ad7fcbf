"""Metrics of transactions against the versions that the store gave to each read, and the transactions that it ended."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from itertools import combinations
from statistics import median_low

import pytest
from support.stores.spied import MS, Spied

from splitbrain.actors.services.transactions.client import TransactionClient, TransactionWorkload
from splitbrain.actors.services.transactions.lifecycle import Lifecycle

ANOMALIES = ("dirty_reads", "nonrepeatable_reads", "phantom_reads", "lost_updates", "write_skews")
COVERS = (
    *ANOMALIES,
    *("aborts", "abort_share", "transaction_retries", "oversold", "sale_latency_p50_ms", "wrong_totals"),
)


@dataclass
class Life:
    """What the store did for one transaction. A version is (key, the transaction that wrote it, value)."""

    reads: list = field(default_factory=list)
    updates: dict = field(default_factory=dict)  # key -> the version that it had read when it first wrote the key
    ranges: list = field(default_factory=list)
    writes: dict = field(default_factory=dict)
    aborted: str = ""
    committed: bool = False
    counted: bool = False
    latency_ns: int = 0
    is_retry: bool = False


def lives_of(document):
    """Run a file. Returns: its metrics, the spies, and the transactions of each store by their numbers."""
    spied, lives, writers = Spied(), defaultdict(lambda: defaultdict(Life)), {}

    def on_seen(store, transaction, key):
        if key not in transaction.writes:
            dirty = store.writer(key) if transaction.rules.sees == "written" else None
            numbers = [one.number for one in store.values.by_key.get(key, ())]
            commit = max((one for one in numbers if one <= store.sees_until(transaction)), default=0)
            writer = dirty.number if dirty else writers.get((spied.service_of(store), commit))
            return lambda value: lives[spied.service_of(store)][transaction.number].reads.append((key, writer, value))
        return None

    def on_keep(store, transaction, key, _):
        life = lives[spied.service_of(store)][transaction.number]
        life.updates.setdefault(key, next((one for one in reversed(life.reads) if one[0] == key), None))

    def on_end(store, transaction, commit, why=""):
        if transaction.number in store.open:
            life = lives[spied.service_of(store)][transaction.number]
            life.writes, life.committed, life.aborted = transaction.writes, commit is not None, why
            if commit:
                writers[spied.service_of(store), commit] = transaction.number

    def on_close(client, _, attempt, error):
        life = lives[spied.service_of(client)][attempt.transaction]
        life.counted, life.is_retry = attempt.intended_ns >= spied.warm_up_ns, attempt.number > 1
        life.latency_ns = spied.now_ns - attempt.intended_ns
        life.ranges = [(at, {key for key, _ in found}) for f, at, found in attempt.done if f == "range"]

    spied.before(Lifecycle, "seen", on_seen)
    spied.before(Lifecycle, "keep", on_keep)
    spied.before(Lifecycle, "end", on_end)
    spied.before(TransactionClient, "close", on_close)
    return spied.run(document), spied, lives


def anomalies_of(lives):
    """By the versions, for transactions that the store committed after the warm-up."""
    done = [one for one in lives.values() if one.committed]
    counted = [one for one in done if one.counted]

    def is_dirty(key, writer, value):
        return writer is not None and not (lives[writer].committed and lives[writer].writes[key] == value)

    def precedes(one, other):
        return any(other.updates.get(version[0]) == version for version in one.reads if version[2] is not None)

    updaters = defaultdict(list)
    for one in done:
        for version in filter(None, one.updates.values()):
            updaters[version].append(one)
    pairs = (pair for pair in combinations(done, 2) if pair[0].counted or pair[1].counted)
    return {
        "dirty_reads": sum(any(is_dirty(*version) for version in one.reads) for one in counted),
        "lost_updates": sum(min(len(those) - 1, sum(one.counted for one in those)) for those in updaters.values()),
        "nonrepeatable_reads": sum(len(set(one.reads)) > len({key for key, _, _ in one.reads}) for one in counted),
        "write_skews": sum(
            precedes(one, other) and precedes(other, one) and one.writes.keys().isdisjoint(other.writes)
            for one, other in pairs
        ),
    }


class Scripted(TransactionWorkload, frozen=True):
    """Transactions on three keys, whose values are unique, or repeat in one of several ways."""

    does: str = "unique"

    def plan(self, draws):
        return (*draws.sample("abc", 2), draws.choice("abc"), draws.random() < 0.3)

    def steps(self, plan, done, unique):
        first, second, third, is_rare = plan
        if not done and self.does == "delete" and is_rare:
            return (("range", ("a", "z"), None),) * 2
        if not done:
            return _reads((first, second, "z" if self.does == "count" else third))
        if len(done) != 3:
            return ()
        had, has = done[0][2] or 0, done[1][2] or 0
        return {
            "unique": lambda: (("w", first, unique()),),
            "count": lambda: (("w", first, had + 1),),
            "move": lambda: (("w", first, had - 1), ("w", second, has + 1)),
            "twice": lambda: (("w", first, had + 2), ("r", first, None), ("w", first, had + (-1 if is_rare else 1))),
            "reset": lambda: (("w", first, 0 if is_rare else had + 1),),
            "delete": lambda: (("w", third, None if done[2][2] else unique()),),
            "blind": lambda: (("w", first.upper(), unique()), ("r", second.upper(), None)),
        }[self.does]()


def _reads(keys):
    return tuple(("r", key, None) for key in keys)


def scripted(does, level, *, stores=("db",), clients=4, **more):
    use = {"use": f"{__file__}:Scripted", "does": does, "clients": clients, "roll_back": "10%", "rate": "1500/s"}
    return {
        "services": {name: {"transactions": {"level": level}} for name in stores},
        "workload": [{"name": f"of-{name}", "service": name, **use} for name in stores],
        "duration": "80ms",
    } | more


def test_unique_values_give_the_true_anomalies_of_two_stores_after_a_warm_up_and_with_another_fault():
    chaos = [{"at": "40ms", "pause": {"nodes": "b"}, "for": "10ms"}]
    document = scripted("unique", "read-uncommitted", stores="ab", warm_up="20ms", chaos=chaos)
    metrics, _, lives = lives_of(document)
    truths = {name: anomalies_of(lives[name]) for name in "ab"}
    for metric in truths["a"]:
        assert [metrics[f"{metric}[service={name}]"] for name in "ab"] == [truths[name][metric] for name in "ab"]
        assert metrics[metric] == truths["a"][metric] + truths["b"][metric] > 0


@pytest.mark.costly
@pytest.mark.parametrize("does", ["count", "move", "twice", "reset", "delete"])
@pytest.mark.parametrize("level", ["repeatable-read", "two-phase-locking"])
def test_repeated_values_show_no_anomaly_that_the_level_forbids(does, level):
    metrics, spied, _ = lives_of(scripted(does, level, clients=2))
    for name in set(ANOMALIES) - {"phantom_reads"}:
        assert metrics[name] == 0 or "equal values" in spied.reasons[name]


def test_balances_that_go_up_and_down_give_no_count_and_say_why():
    metrics, spied, _ = lives_of(scripted("move", "read-committed", clients=1))
    assert metrics["lost_updates"] is None
    assert "more than once" in spied.reasons["lost_updates"]


@pytest.mark.costly
def test_the_lost_updates_of_counters_are_the_increments_that_their_highest_values_lack():
    metrics, _, lives = lives_of(scripted("count", "read-committed"))
    written = [pair for one in lives["db"].values() if one.committed for pair in one.writes.items()]
    assert metrics["lost_updates"] == len(written) - sum(dict(sorted(written)).values()) > 0


@pytest.mark.costly
def test_a_row_that_is_deleted_between_two_ranges_is_a_nonrepeatable_read_and_a_phantom():
    metrics, _, lives = lives_of(scripted("delete", "read-committed", duration="300ms"))
    done = [one for one in lives["db"].values() if one.committed]
    ranged = [[keys for _, keys in one.ranges] for one in done if one.ranges]
    assert metrics["phantom_reads"] == sum(first != second for first, second in ranged)
    changed = sum(
        len({(key, value) for key, _, value in one.reads}) > len({read[0] for read in one.reads})
        for one in done
        if not one.ranges
    )
    assert metrics["nonrepeatable_reads"] - changed >= sum(bool(first - second) for first, second in ranged) > 0


def test_writes_of_unread_keys_give_no_count_of_write_skews():
    metrics, spied, _ = lives_of(scripted("blind", "snapshot"))
    assert metrics["write_skews"] is None
    assert "without being read" in spied.reasons["write_skews"]


def sale(level, **more):
    buyers = {"clients": 5, "rate": "600/s", "stock": 40}
    return {
        "services": {name: {"transactions": {"level": level}} for name in "ab"},
        "workload": [
            *({"name": name, "service": name[0], "flash-sale": buyers} for name in ("a1", "a2", "b1")),
            {"name": "reports", "service": "a", "report": {"clients": 2, "rate": "400/s"}},
        ],
        "duration": "120ms",
        "warm_up": "15ms",
    } | more


def orders_of(lives):
    """(item, its buyer), in the order of the store's numbers."""
    return [
        (item, one) for one in lives.values() if one.committed for key, item in one.writes.items() if "order" in key
    ]


@pytest.mark.costly
def test_items_are_oversold_in_one_store_by_the_buyers_of_all_its_workloads():
    metrics, _, lives = lives_of(sale("read-committed", warm_up="0s"))
    twice = {name: sum(n - 1 for n in Counter(item for item, _ in orders_of(lives[name])).values()) for name in "ab"}
    assert metrics["oversold"] == twice["a"] + twice["b"]
    assert metrics["oversold[workload=a1]"] + metrics["oversold[workload=a2]"] == twice["a"] > 0
    assert metrics["oversold[service=b]"] == metrics["oversold[workload=b1]"] == twice["b"]
    reports = [one for one in lives["a"].values() if one.committed and one.ranges]
    totals = [(sum(value for key, _, value in one.reads if "sold" in key), len(one.ranges[1][1])) for one in reports]
    assert metrics["wrong_totals"] == sum(sold != orders for sold, orders in totals) > 0


def test_aborts_are_those_of_the_stores_and_a_sale_takes_all_its_tries():
    metrics, _, lives = lives_of(sale("snapshot"))
    counted = [one for name in "ab" for one in lives[name].values() if one.counted]
    assert metrics["aborts"] == sum(bool(one.aborted) for one in counted) > 0
    assert metrics["abort_share"] == metrics["aborts"] / len(counted)
    assert metrics["transaction_retries"] == sum(one.is_retry for one in counted) > 0
    sales = [one.latency_ns for name in "ab" for _, one in orders_of(lives[name]) if one.counted]
    assert metrics["sale_latency_p50_ms"] == median_low(sales) / MS
    assert metrics["oversold"] == 0


def test_a_counter_that_writes_its_orders_twice_has_sold_them_once():
    document = {
        "services": {"db": {"transactions": {}}, "counter": {"counter": {"reconcile": "50ms", "timeout": "20ms"}}},
        "workload": {"service": "counter", "calls": {"rate": "200/s", "keys": 1, "mix": {"buy": "100%"}}},
        "duration": "400ms",
        "chaos": [{"at": "40ms", "delay": {"nodes": "db", "time": "30ms"}, "for": "100ms"}],
    }
    metrics = Spied().run(document)
    assert (metrics["oversold"], metrics["oversold[service=db]"]) == (0, 0)
    assert metrics["sale_latency_p50_ms[service=db]"] is None
