"""`key_zipf`: the share of the i-th key is proportional to 1 / i ** exponent."""

import math
from collections import Counter
from random import Random

import pytest
from support.command import splitbrain
from support.debugging import written

from splitbrain.actors.draws import zipf
from splitbrain.experiments.measure.workloads import WORKLOADS

DRAWS = 5000
COUNTS = {"keys", "key_count", "accounts", "customers", "products", "partitions"}
KEYED = [name for name, kind in WORKLOADS.items() if COUNTS.intersection(kind.__struct_fields__)]


def assert_share(hits, draws, share):
    """Within five standard deviations of the binomial distribution."""
    assert abs(hits - draws * share) <= 5 * math.sqrt(draws * share * max(0, 1 - share)) + 1


@pytest.mark.costly
@pytest.mark.parametrize(
    ("count", "exponent"), [(1, 1), (2, 5), (7, 0), (8, 1), (11, 2), (1000, 0.5), (1000, 0.99), (10**6, 0.99)]
)
def test_ranks_are_as_frequent_as_the_law_says(count, exponent):
    rng, weights = Random(1), [rank**-exponent for rank in range(1, count + 1)]
    ranks, total = [zipf(rng, count, exponent) for _ in range(4 * DRAWS)], sum(weights)
    assert 1 <= min(ranks) <= max(ranks) <= count
    for last in (1, 2, 3, 5, 10, 90, count // 2, count - 1):
        assert_share(sum(rank <= last for rank in ranks), len(ranks), sum(weights[:last]) / total)


def test_a_draw_needs_no_table_of_the_keys():
    rng = Random(1)
    assert_share(sum(zipf(rng, 10**15, 2) == 1 for _ in range(DRAWS)), DRAWS, 6 / math.pi**2)


def drawn_keys(name, workload, rng):
    if hasattr(workload, "key_count"):
        return [workload.key(rng, 0)]
    if hasattr(workload, "drawn_step"):
        return [index for _, index in workload.plan(rng)]
    if name in ("shop", "flash-sale"):
        return workload.plan(rng)[:2] if name == "shop" else [workload.plan(rng)]
    call = workload.call(rng, 1, {})
    if name == "words":
        return [call.key] if call.key[0] == "t" and call.function != "scan" else []
    return [step[1] for step in call.value if step[0] == "send"] if name == "kafka" else [call.key]


@pytest.mark.costly
@pytest.mark.parametrize("name", [name for name in KEYED if name != "bank"])
def test_three_keys_of_any_workload_are_drawn_as_6_to_3_to_2(name):
    kind, rng = WORKLOADS[name], Random(1)
    needed = {"shop": {"method": "charge"}, "calls": {"mix": {"order": 1}}, "words": {"keys": 20}}.get(name, {})
    workload = kind(key_zipf=1, **dict.fromkeys(COUNTS.intersection(kind.__struct_fields__), 3) | needed)
    keys = Counter(key for _ in range(DRAWS) for key in drawn_keys(name, workload, rng))
    assert "key_zipf" not in dict(workload.problems())
    for key, weight in zip(sorted(keys), (6, 3, 2), strict=True):
        assert_share(keys[key], keys.total(), weight / 11)


def test_a_transfer_draws_two_accounts_without_replacement_in_either_direction():
    bank, rng = WORKLOADS["bank"](accounts=3, reads=0, key_zipf=1), Random(1)
    pairs = Counter(bank.plan(rng)[0] for _ in range(DRAWS))
    assert len(pairs) == 6
    for pair in (("a1", "a2"), ("a2", "a1")):
        assert_share(pairs[pair], DRAWS, (6 / 11 * 3 / 5 + 3 / 11 * 6 / 8) / 2)


def test_the_workloads_without_keys_refuse_it():
    assert [name for name, kind in WORKLOADS.items() if kind._follows_key_zipf] == KEYED
    assert "key_zipf" in dict(WORKLOADS["turns"](key_zipf=1).problems())


@pytest.mark.parametrize(
    ("guess", "hint"),
    [
        ({"distribution": "zipfian"}, "key_zipf: 0.99"),
        ({"requestdistribution": "zipfian"}, "key_zipf: 0.99"),
        ({"distribution": {"zipf": 1.2}}, "key_zipf: 1.2"),
        ({"zipf": True}, "key_zipf: 0.99"),
        ({"skew": 1.2}, "key_zipf"),
        ({"key_zipf": True}, "0.99"),
        ({"key_zipf": -1}, "between 0 (uniform) and 5"),
    ],
)
def test_a_guess_gets_the_key(guess, hint, tmp_path):
    keys = {"name": "zipf", "cluster": {"nodes": 3}, "system": "raft", "duration": "1s"}
    said = splitbrain("validate", written(tmp_path, {**keys, "workload": {"register": guess}}), store=tmp_path / "runs")
    assert said.code == 2
    assert hint in " ".join((said.out + said.err).split())
