"""The check `final-reads`, stable latencies and the acceptable sums of counters, against their definitions."""

from itertools import combinations
from random import Random

from splitbrain.actors.final_reads import FinalReadSent, FinalReadsLeft
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import MS
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.checkers import CHECKERS
from splitbrain.experiments.checkers.history.set_stability import at_shares
from splitbrain.experiments.recording import Observed, Recording
from splitbrain.experiments.recording.recording import FinalRecord

SERVERS, FINAL_MS = 3, 1_000


def operation(process, function, begin_ms, end_ms, outcome="ok", value=None, result=None):
    return Operation(
        process=process,
        node=SERVERS,
        workload="w",
        function=function,
        key="",
        value=value,
        outcome=outcome,
        result=result if outcome == "ok" else None,
        intended_ns=begin_ms * MS,
        invoke_ns=begin_ms * MS,
        return_ns=None if outcome == "info" else end_ms * MS,
    )


def recording(ordinary, finals):
    """A run whose servers give these answers to their final reads; None: no answer."""
    reads = [
        operation(100 + server, "read", FINAL_MS, FINAL_MS + 1, "info" if answer is None else "ok", result=answer)
        for server, answer in enumerate(finals)
    ]
    events = [FinalReadsLeft(SERVERS), *(FinalReadSent(100 + server, server) for server in range(SERVERS))]
    return Recording(
        topology=Topology(("here",) * (SERVERS + 1), SERVERS, first_number=0),
        duration_ns=500 * MS,
        warm_up_ns=0,
        end_ns=2 * FINAL_MS * MS,
        history=[*sorted(ordinary, key=lambda one: one.invoke_ns), *reads],
        events=[Observed(FINAL_MS * MS, SERVERS, event) for event in events],
        faults=[],
        skipped=[],
        traffic=Traffic(0, 0, 0, 0),
        final=FinalRecord(500 * MS, 500 * MS, FINAL_MS * MS),
    )


def random_set_run(rng):
    times = iter(rng.sample(range(200), 12))
    outcomes = ("ok",) * 8 + ("info",) * 3 + ("fail",)
    adds = [operation(n, "add", at := next(times), at + rng.randrange(40), rng.choice(outcomes), n) for n in range(3)]

    def answer(until_ms, share):
        possible = [add.value for add in adds if add.invoke_ns <= until_ms * MS and add.outcome != "fail"]
        return (*(one for one in possible if rng.random() < share), *(rng.randrange(4),) * (rng.random() < 0.02))

    reads = [operation(10 + n, "read", at, at + 20, result=answer(at + 20, 0.6)) for n, at in enumerate(times)]
    finals = [None if rng.random() < 0.05 else answer(FINAL_MS, 0.95) for _ in range(SERVERS)]
    return adds, recording([*adds, *reads[: rng.randrange(9)]], finals)


def by_definition(adds, history):
    """The anomalies of a history, and the stable latency of each element that is not lost."""
    reads = [one for one in history if one.function == "read" and one.outcome == "ok"]
    found, latencies = {"lost": set(), "unexpected": set(), "duplicated": set()}, {}
    for read in reads:
        sent = {add.value for add in adds if add.outcome != "fail" and add.invoke_ns <= read.return_ns}
        found["unexpected"] |= set(read.result) - sent
        found["duplicated"] |= {element for element in read.result if read.result.count(element) > 1}
    for add in adds:
        witnesses = [read for read in reads if add.value in read.result] + [add] * (add.outcome == "ok")
        known_ns = min((one.return_ns for one in witnesses), default=2 * FINAL_MS * MS)
        absent = [read.invoke_ns for read in reads if add.value not in read.result]
        if known_ns < FINAL_MS * MS and FINAL_MS * MS in absent:
            found["lost"].add(add.value)
        elif reads and add.value in reads[-1].result:
            latencies[add.value] = max([0, *(time_ns - known_ns for time_ns in absent)]) // MS
    return found, latencies


def test_final_reads_agrees_with_its_definition():
    verdicts = set()
    for seed in range(600):
        adds, run = random_set_run(Random(seed))
        verdict = CHECKERS["final-reads"](run)
        found, latencies = by_definition(adds, run.history)
        assert {kind: set(verdict.evidence[kind]) for kind in found} == found, seed
        assert (verdict.valid is False) == any(found.values()), seed
        assert verdict.valid is not True or all(read.outcome == "ok" for read in run.history[-SERVERS:]), seed
        assert verdict.evidence["stable_count"] == len(latencies), seed
        worst = {one["element"]: one["stable_latency_ms"] for one in verdict.evidence["worst_stale"]}
        assert worst == {element: ms for element, ms in latencies.items() if ms}, seed
        verdicts.add(verdict.valid)
    assert verdicts == {True, False, "unknown"}


def test_final_reads_is_unknown_without_an_element():
    assert CHECKERS["final-reads"](recording([], [(), (), ()])).valid == "unknown"


def test_the_ranks_of_stable_latencies():
    assert at_shares(range(100)) == {"min": 0, "p50": 50, "p95": 95, "p99": 99, "max": 99}
    assert at_shares([]) == {}


def test_each_final_read_of_a_counter_is_in_the_acceptable_ranges():
    verdicts = set()
    for seed in range(200):
        rng = Random(seed)
        outcomes = rng.choices(("ok", "info", "fail"), k=6)
        adds = [operation(n, "add", n, n + 1, outcome, rng.randrange(-5, 5)) for n, outcome in enumerate(outcomes)]
        certain, maybe = ([add.value for add in adds if add.outcome == outcome] for outcome in ("ok", "info"))
        sums = {sum(certain) + sum(some) for size in range(7) for some in combinations(maybe, size)}
        finals = [rng.choice(sorted(sums)) + (rng.random() < 0.3) for _ in range(SERVERS)]
        verdict = CHECKERS["pn-counter"](recording(adds, finals))
        assert {value for low, high in verdict.evidence["acceptable"] for value in range(low, high + 1)} == sums
        assert verdict.evidence["final_reads"] == finals
        wrong = [(f"n{server}",) for server, value in enumerate(finals) if value not in sums]
        assert [violation.nodes for violation in verdict.violations] == wrong
        verdicts.add(verdict.valid)
    assert verdicts == {True, False}
