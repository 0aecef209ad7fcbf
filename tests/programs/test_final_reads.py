"""The check `final-reads`, stable latencies and the acceptable sums of counters, against their definitions."""

from itertools import combinations
from random import Random

from support.histories.final_reads import SERVERS, by_definition, operation, random_set_run, recording

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.history.set_stability import at_shares


def test_final_reads_agrees_with_its_definition():
    verdicts = set()
    for seed in range(400):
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
