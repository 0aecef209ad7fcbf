"""Each workload catches trivially broken stores and passes a right one, as classes, programs and real servers."""

import shlex
import sys
from pathlib import Path
from typing import NamedTuple

import pytest
from support.controls import stores
from support.controls.stores import (
    APPLIES_FAILED,
    APPLIES_REFUSED,
    BLIND,
    CONFUSES,
    DROPS,
    DROPS_COMMITS,
    DROPS_REPEATED,
    DROPS_ZERO,
    FORGETS,
    MUTE,
    NEVER_COMMITS,
    NEVER_READS,
    REFUSES,
    RIGHT,
    TWICE,
    UNREPLICATED,
)
from support.real_servers import needs
from support.search import sized
from support.toolchains import needs_stepper

import splitbrain
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.effects import EFFECTS
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.results.judge.untested import clauses_of
from splitbrain.experiments.run.trial import try_document

FOLDER = Path(stores.__file__).parent


class Row(NamedTuple):
    workload: str
    store: type
    check: str  # or a line of `expect`
    bugs: tuple[str, ...]  # those that break its guarantee
    settings: dict = {}  # only where the defaults leave out a feature that a store need not have
    has_final: bool = False
    more: dict = {}  # keys of the file


COMMON = (UNREPLICATED, APPLIES_REFUSED, DROPS, MUTE)
OF_REGISTERS = (*COMMON, CONFUSES)  # a write that is applied twice in a row changes nothing
OF_LISTS = (*COMMON, CONFUSES, TWICE)
WITH_CAS = {"mix": {"read": "50%", "write": "30%", "cas": "20%"}}
ONE_STEP = {"longest": 1}  # so that only final reads show a dropped write
BRIEF = {"writes_per_key": 4}  # so that later writes don't hide all dropped ones
CALLS = {"mix": {"read": "50%", "write": "50%"}}
AS_REGISTERS = {"check": [{"linearizable": {"model": "register"}}]}
WITH_SALES = {"workload": [{"flash-sale": {}}, {"report": {}}]}
CHARGES = {"method": "charge", "customers": 4}

TABLE = {
    "register": Row("register", stores.Registers, "linearizable", OF_REGISTERS),
    "register-cas": Row("register", stores.Registers, "linearizable", (BLIND, APPLIES_FAILED), WITH_CAS),
    "append": Row("append", stores.Registers, "linearizable", OF_LISTS),
    "set": Row("set", stores.Sets, "set-full", (*COMMON, TWICE), has_final=True),
    "set-keys": Row("set", stores.Sets, "set-full", (CONFUSES,), {"keys": 4}, has_final=True),
    "rw-register": Row("rw-register", stores.Transactions, "strict-serializable", (*OF_REGISTERS, BLIND)),
    "list-append": Row("list-append", stores.Transactions, "strict-serializable", (*OF_LISTS, BLIND)),
    "list-append-final": Row(
        "list-append", stores.Transactions, "read-uncommitted", (DROPS,), ONE_STEP, has_final=True
    ),
    "rw-register-final": Row("rw-register", stores.Transactions, "read-uncommitted", (DROPS,), BRIEF, has_final=True),
    "predicate": Row("predicate", stores.Transactions, "strict-serializable", (*OF_REGISTERS, BLIND)),
    # Whole transfers keep the total, even if they were refused or reach only one server.
    "bank": Row("bank", stores.Transactions, "bank", (BLIND, DROPS, CONFUSES, MUTE)),
    "queue": Row("queue", stores.Queues, "queue", OF_LISTS, {"keys": 4}, has_final=True),
    "total-queue": Row("queue", stores.Queues, "total-queue", (APPLIES_REFUSED, DROPS), has_final=True),
    "carts": Row("carts", stores.Carts, "carts-kept", OF_LISTS, has_final=True),
    "kafka": Row("kafka", stores.Logs, "kafka", OF_LISTS),
    "ledger": Row("ledger", stores.Ledgers, "ledger", OF_LISTS),
    "messages": Row("messages", stores.Messages, "delivered", (*COMMON, TWICE), has_final=True),
    "orders": Row("orders", stores.Orders, "events-told", (*COMMON, TWICE), has_final=True),
    "transfers": Row("transfers", stores.Accounts, "transfers-kept", OF_LISTS, has_final=True),
    "echo": Row("echo", stores.Echoes, "servers-up", (MUTE,)),
    "unique-ids": Row("unique-ids", stores.Counters, "unique-ids", (UNREPLICATED, DROPS, MUTE)),
    "broadcast": Row("broadcast", stores.Sets, "final-reads", (*COMMON, TWICE, DROPS_ZERO)),
    "g-set": Row("g-set", stores.Sets, "final-reads", (*COMMON, TWICE, DROPS_ZERO)),
    "g-counter": Row("g-counter", stores.Counters, "g-counter", (*COMMON, TWICE)),
    "pn-counter": Row("pn-counter", stores.Counters, "pn-counter", (*COMMON, TWICE)),
    "lin-kv": Row(
        "lin-kv", stores.Registers, "linearizable", (*OF_REGISTERS, BLIND, APPLIES_FAILED, DROPS_ZERO, DROPS_REPEATED)
    ),
    "kafka-log": Row("kafka-log", stores.Logs, "kafka", (*OF_LISTS, DROPS_REPEATED), has_final=True),
    "txn-list-append": Row("txn-list-append", stores.Transactions, "strict-serializable", (*OF_LISTS, DROPS_REPEATED)),
    "txn-list-append-final": Row(
        "txn-list-append", stores.Transactions, "read-uncommitted", (DROPS,), {"max_txn_length": 1}, has_final=True
    ),
    "txn-rw-register": Row(
        "txn-rw-register", stores.Transactions, "strict-serializable", (*OF_REGISTERS, DROPS_REPEATED)
    ),
    "txn-replicated": Row("txn-rw-register", stores.Transactions, "replicated", (UNREPLICATED,)),
    "calls": Row("calls", stores.Registers, "linearizable", OF_REGISTERS, CALLS, more=AS_REGISTERS),
    "changes": Row("changes", stores.Changes, "counts-kept", OF_LISTS, {"type": "counter"}, has_final=True),
    "siblings": Row("siblings", stores.Siblings, "writes-visible", (UNREPLICATED, DROPS, MUTE)),
    "siblings-written": Row("siblings", stores.Siblings, "values-written", (APPLIES_REFUSED, CONFUSES)),
    "turns": Row("turns", stores.Siblings, "writes-visible", (UNREPLICATED, DROPS, MUTE)),
    "words": Row("words", stores.Siblings, "writes-visible", (UNREPLICATED, DROPS, MUTE), {"keys": 26}),
    "flash-sale": Row("flash-sale", stores.Transactions, "oversold <= 0", (UNREPLICATED, BLIND, DROPS, MUTE)),
    "report": Row("report", stores.Transactions, "wrong_totals <= 0", (BLIND, DROPS, MUTE), more=WITH_SALES),
    "shop": Row("shop", stores.Transactions, "lost_updates <= 0", (UNREPLICATED, BLIND, DROPS, MUTE), CHARGES),
}
BY_HAND = "manual"  # its clients draw no calls, so it has a test of its own
IDLE_STORES = (NEVER_COMMITS, REFUSES, NEVER_READS, FORGETS)  # they need not break a guarantee


def is_for_programs(row):
    return issubclass(WORKLOADS[row.workload], ProgramWorkload)


def has_real_server(row):
    """The client of the real server has neither causal contexts nor replicated types, and its test reads a verdict."""
    is_served = row.store not in (stores.Siblings, stores.Changes) and not is_for_programs(row)
    return is_served and row.check in CHECKERS


def experiment(row, bug, *, is_real=False):
    """A run without faults. Programs get their default rate, and the others their default closed loop."""
    document = {"name": "control", "cluster": {"nodes": 2}, "workload": {row.workload: row.settings}}
    document |= {"expect" if " " in row.check else "check": [row.check]} | row.more
    document |= {"final": {"wait": "1s"}} if row.has_final else {}
    if is_for_programs(row):
        command = [sys.executable, "-S", str(FOLDER / "as_program.py"), row.store.__name__, bug, row.workload]
        document |= {"system": {"program": {"command": shlex.join(command)}}, "duration": "20s"}
    elif is_real:
        command = f'exec "$PYTHON" -S "$CLIENT_DIR/as_server.py" {row.store.__name__} {bug}'
        document |= {
            "system": {"server": {"run": command, "client": f"{FOLDER}/connection.py:Client"}},
            "duration": "1s",
        }
    else:
        server = "ContextServer" if row.store is stores.Siblings else "Server"
        system = {"use": f"{FOLDER}/as_class.py:{server}", "with": {"store": row.store.__name__, "bug": bug}}
        duration = "100ms" if row.store is stores.Transactions else "30ms"  # some hundred operations
        document |= {"system": system, "duration": duration}
    if bug == MUTE and row.workload != "echo":  # silence breaks no safety property
        document |= {"check": ["liveness"], "duration": "30s"}
        document.pop("final", None)
        document.pop("expect", None)
    return document


def simulated_verdict(row, bug, seed):
    """Whether the run is valid, or the reasons why that is unknown. A store that crashes does not count as caught."""
    document = experiment(row, bug)
    trial = try_document(document, seed, with_digest=False)
    for name in trial.violated - {row.check, "liveness"}:
        assert "no client has written 0 to this key" in trial.reasons[name]  # lin-kv's client sees that first
    assert not trial.is_cut_off
    if trial.violated:
        return False
    return trial.unknown or True


CASES = [
    pytest.param(row, bug, id=f"{name}-{bug}", marks=needs_stepper if is_for_programs(row) else ())
    for name, row in TABLE.items()
    for bug in (RIGHT, *row.bugs)
]


def test_every_workload_has_controls():
    assert {row.workload for row in TABLE.values() if row.bugs} | {BY_HAND} == set(WORKLOADS)


def test_every_model_has_effects_unless_it_changes_nothing():
    assert {WORKLOADS[name].model for name in WORKLOADS} - set(EFFECTS) == {"", "echo"}


def idle_cases():
    """The first row of each workload that changes and reads a store."""
    rows = {row.workload: row for row in reversed(TABLE.values()) if row.store is not stores.Echoes}
    for name, row in rows.items():
        for bug in IDLE_STORES if name != "unique-ids" else (FORGETS,):
            yield pytest.param(row, bug, id=f"{name}-{bug}", marks=needs_stepper if is_for_programs(row) else ())


@pytest.mark.sampled(every=38)
@pytest.mark.parametrize(("row", "bug"), list(idle_cases()))
def test_a_store_that_does_nothing_never_passes_without_a_word(row, bug):
    document = experiment(row, bug)
    if is_for_programs(row):
        document["duration"] = "5s"
    trial = try_document(document, 0, with_digest=False)
    assert not trial.error
    if "check" in document:
        assert row.check in (*trial.violated, *trial.unknown)
    else:
        assert trial.violated or next(clauses_of(trial.gaps), None)


@pytest.mark.parametrize(("duration", "is_unknown"), [("100ms", False), ("1s", True)])
def test_reads_that_miss_all_writes_are_unknown_unless_the_run_is_short(duration, is_unknown):
    row = Row("register", stores.Registers, "linearizable", (), {"keys": 100_000, "rate": "100/s"})
    trial = try_document(experiment(row, RIGHT) | {"duration": duration}, 0, with_digest=False)
    assert ("fewer keys" in trial.unknown.get("linearizable", "")) is is_unknown
    assert bool(trial.unknown) is is_unknown
    assert "no read saw any write" in clauses_of(trial.gaps)


@pytest.mark.costly
@needs_stepper
@pytest.mark.parametrize(("bug", "untested"), [(RIGHT, []), (DROPS_COMMITS, ["no read saw any committed offset"])])
def test_a_log_that_drops_its_offsets_is_named(bug, untested):
    trial = try_document(experiment(TABLE["kafka-log"], bug), 0, with_digest=False)
    assert list(clauses_of(trial.gaps)) == untested


@pytest.mark.slow
@pytest.mark.parametrize("bug", [RIGHT, UNREPLICATED, APPLIES_REFUSED, DROPS, FORGETS])
def test_requests_by_hand(bug, tmp_path):
    document = experiment(Row(BY_HAND, stores.Registers, "linearizable", ()), bug) | {"duration": "1s"}
    with splitbrain.simulate(document, store=tmp_path) as sim:
        for value in range(1, 7):
            sim.request("n1", "write", "x", value)
            sim.run_for("10ms")
            sim.request("n2", "read", "x").wait()
        assert sim.finish().ok is (bug == RIGHT)


@pytest.mark.costly
@pytest.mark.sampled(every=35)
@pytest.mark.parametrize(("row", "bug"), CASES)
def test_a_few_seeds(row, bug):
    verdicts = (simulated_verdict(row, bug, seed) for seed in range(2))
    if bug == RIGHT:
        assert list(verdicts) == [True, True]
    else:
        assert False in verdicts


@pytest.mark.slow
@pytest.mark.sampled(every=54)  # test_a_few_seeds has all cases
@pytest.mark.parametrize(("row", "bug"), CASES)
def test_twenty_seeds(row, bug):
    verdicts = [simulated_verdict(row, bug, seed) for seed in range(20)]
    if bug == RIGHT:
        assert verdicts == [True] * 20
    else:
        assert verdicts.count(False) >= 19


REAL_BUGS = {  # each workload, checker and bug that a real server can have, at least once
    "register-cas": APPLIES_FAILED,
    "append": TWICE,
    "set": UNREPLICATED,
    "list-append": BLIND,
    "rw-register-final": DROPS,
    "predicate": CONFUSES,
    "bank": BLIND,
    "queue": TWICE,
    "total-queue": APPLIES_REFUSED,
    "carts": DROPS,
    "kafka": CONFUSES,
    "ledger": APPLIES_REFUSED,
    "messages": DROPS,
    "orders": TWICE,
    "transfers": UNREPLICATED,
    "calls": MUTE,
}
ALL_REAL_CASES = [case for case in CASES if has_real_server(case.values[0])]
REAL_CASES = [
    pytest.param(TABLE[name], bug, id=f"{name}-{bug}") for name, broken in REAL_BUGS.items() for bug in (RIGHT, broken)
]


def test_the_cases_on_real_servers_have_every_workload_checker_and_bug():
    def features(cases):
        return {feature for row, bug in (case.values for case in cases) for feature in (row.workload, row.check, bug)}

    assert features(REAL_CASES) == features(ALL_REAL_CASES)


@needs()
@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.parametrize(("row", "bug"), sized(REAL_CASES, search=ALL_REAL_CASES))
def test_a_real_server(row, bug, tmp_path):
    document = experiment(row, bug, is_real=True)
    verdicts = splitbrain.run(document, store=tmp_path).runs[0].verdicts
    assert verdicts["servers-up"].valid is True
    assert verdicts["liveness" if bug == MUTE else row.check].valid is (bug == RIGHT)
