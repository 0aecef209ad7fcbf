"""The workloads lin-kv, txn-list-append, txn-rw-register and kafka-log, with right and wrong programs."""

import random
import re
from collections import Counter

import pytest
from support.store_runs import CHECKS, reasons, run
from support.toolchains import needs_stepper

import splitbrain
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.workloads import WORKLOADS

pytestmark = [pytest.mark.costly, needs_stepper]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("workload", "ways"),
    [
        ("lin-kv", ""),
        ("txn-list-append", ""),
        ("txn-rw-register", ""),
        ("kafka-log", ""),
        ("kafka-log", "sparse one-by-one no-commits"),
        ("kafka-log", "lazy list-next"),
    ],
)
def test_a_right_program_is_valid(workload, ways, tmp_path):
    done = run(workload, ways, tmp_path)
    assert reasons(done) == {}
    assert done.verdicts[CHECKS.get(workload, "kafka")].checked > 100


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("workload", "ways", "words"),
    [
        ("lin-kv", "forget", r"^key \d+: operation \d+ \(read .* returned nothing"),
        pytest.param("lin-kv", "blind-cas", "cas", marks=pytest.mark.slow),
        pytest.param("txn-list-append", "forget", "violates", marks=pytest.mark.slow),
        ("lin-kv", "abort", r"\(read at n0, .* n0 answered the \w+ of .* s with error 11 .* must have no effect"),
        ("txn-list-append", "abort", r"to key \d+ after \d+, which a failed txn wrote.* error 14 .* no effect"),
        ("txn-rw-register", "zero", r"read 0 in key \d+, which nobody wrote; .* must be read as null"),
        pytest.param("txn-rw-register", "buffered", r"after it had written", marks=pytest.mark.slow),
        ("kafka-log", "reuse", r"acknowledged at offset \d+ of key \d+, but a read returned record \d+ there"),
        pytest.param("kafka-log", "sparse twice", r"doubled: record \d+ is stored at offsets", marks=pytest.mark.slow),
        ("kafka-log", "hole", r"lost: record \d+ was acknowledged at offset 2 of key"),
        pytest.param("kafka-log", "exclusive", r"read past that offset without it", marks=pytest.mark.slow),
        ("kafka-log", "from-zero", r"returned offset 0 of key \d+ but requested offsets from"),
        pytest.param("kafka-log", "backwards", r"reordered: record \d+ is at offset", marks=pytest.mark.slow),
        pytest.param("kafka-log", "abort", r"G1a: .* whose write had failed", marks=pytest.mark.slow),
        ("kafka-log", "tail", r"unseen: .* no poll returned it, not even .* at n0\) from offset \d+, 1\d\.\d s later"),
        ("kafka-log", "list-ends", r"so a consumer would skip the record at offset"),
    ],
)
def test_the_verdict_names_the_wrong_answer(workload, ways, words, tmp_path):
    verdict = run(workload, ways, tmp_path).verdicts[CHECKS.get(workload, "kafka")]
    assert verdict.valid is False
    assert re.search(words, verdict.reason)


def test_a_read_of_a_missing_key_must_not_return_0(tmp_path):
    assert "a read of a missing key must get error 20" in reasons(run("lin-kv", "zero", tmp_path))["servers-up"]


@pytest.mark.parametrize("ways", ["only-reads", "text-keys"])
def test_an_answer_must_repeat_its_transaction(ways, tmp_path):
    assert "its txn must repeat" in reasons(run("txn-rw-register", ways, tmp_path))["servers-up"]


@pytest.mark.parametrize(("final", "valid"), [(None, True), ({"wait": "1s", "timeout": "2s"}, "unknown")])
def test_unseen_records_are_an_error_only_after_all_final_polls(final, valid, tmp_path):
    assert run("kafka-log", "tail", tmp_path, final=final).verdicts["kafka"].valid == valid


def test_a_store_that_never_converges_is_read_committed_and_no_more(tmp_path):
    levels = {"rw-register": {"consistency": ["PL-2", "strong-snapshot-isolation"]}}
    cut = [{"at": "300ms", "partition": {"isolate": "n0"}, "for": "300ms"}]
    done = run("txn-rw-register", "gossip", tmp_path, nodes=2, chaos=cut, check=["read-committed", levels])
    assert list(reasons(done)) == ["rw-register"]
    assert done.verdicts["rw-register"].evidence["consistency"] == "strong-snapshot-isolation"


@pytest.mark.slow
def test_an_intermediate_write_is_read_uncommitted(tmp_path):
    done = run("txn-rw-register", "gossip first-write", tmp_path, nodes=2, check=["read-uncommitted", "read-committed"])
    assert list(reasons(done)) == ["read-committed"]
    assert "G1b" in reasons(done)["read-committed"]


def test_an_unknown_level_is_refused(tmp_path):
    with pytest.raises(splitbrain.InvalidFile, match="did you mean 'read-atomic'"):
        run("txn-rw-register", "", tmp_path, check=[{"rw-register": {"consistency": ["read-atomics"]}}])


@pytest.mark.parametrize(
    ("model", "write", "others", "lacking"), [("rw-register", "w", 2, None), ("list-append", "append", (1, 2), (2,))]
)
def test_dirty_writes_excuse_only_a_write_of_another_transaction(model, write, others, lacking):
    def is_valid(read, **rules):
        history = [txn(0, (write, 0, 1), ("r", 0, read)), txn(1, (write, 0, 2))]
        return CHECKERS[model].function(history, consistency="read-uncommitted", **rules).valid

    assert is_valid(others, as_maelstrom=True) is True
    assert is_valid(others) is False
    assert is_valid(lacking, as_maelstrom=True) is False


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("level", ["read-uncommitted", "read-committed"])
def test_the_short_check_of_a_weak_level_agrees_with_the_whole_one(level):
    rng, verdicts = random.Random(1), Counter()
    for _ in range(60):  # each transaction reads what any other writes, and then writes one key
        keys = [rng.randrange(2) for _ in range(4)]
        sources = [rng.choice([other for other in range(4) if other != one]) for one in range(4)]
        reads = [("r", keys[source], rng.choice([source + 1, source + 1, None])) for source in sources]
        history = [txn(one, reads[one], ("w", keys[one], one + 1)) for one in range(4)]
        short, whole = (
            CHECKERS["rw-register"].function(history, consistency=level, initial=None, as_maelstrom=is_short)
            for is_short in (True, False)
        )
        assert short.valid == whole.valid
        assert set(short.evidence["keeps"]) <= {"read-uncommitted", "read-committed"}
        verdicts[short.valid] += 1
    assert set(verdicts) == {True, False}


def txn(process, *steps):
    times = {"intended_ns": 0, "invoke_ns": 0, "return_ns": 1}
    call = {"workload": "", "function": "txn", "key": "", "value": steps}
    return Operation(process=process, node=1, **call, **times, outcome="ok", result=steps, error=None)


def test_keys_are_replaced_after_their_writes():
    workload, rng = WORKLOADS["txn-rw-register"](key_count=3, max_writes_per_key=50), random.Random(1)
    steps = [step for unique in range(1, 8_000) for step in workload.call(rng, unique, {}).value]
    writes = Counter(key for function, key, _ in steps if function == "w")
    assert 47 < writes.total() / len(writes) < 53
    by_rank = Counter(key % 3 for key in writes.elements())
    assert 1.8 < by_rank[0] / by_rank[1] < 2.2
    assert len({value for *_, value in steps} - {None}) == writes.total()
