"""`--where` reads a value as `--set` does, and refuses one that no run can have."""

import re
from itertools import product
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain
from support.stores.made_store import PLAIN, make_run

from splitbrain import BadRequest, load_runs
from splitbrain.experiments.define.plan import PartPlan, WorkloadPlan
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import entries

RUNS = [
    {"cluster.fsync": f"{fsync_ms}ms", "system.raft.pre_vote": pre_vote, "system.raft.reads": "log", "system": "raft"}
    for fsync_ms, pre_vote in product((1, 5), ("false", "true"))
]
VALUES = {
    "cluster.fsync": ("1ms", "5ms", "7ms", "5MS", "1ms,5ms", "fast"),
    "system.raft.pre_vote": ("true", "false", "yes", "off", "1"),
    "system.raft.reads": ("log", "lease", "leas", "Log", "3"),
    "system": ("raft", "dynamo", "Raft"),
}
FILE = {"name": "a", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "1s"}


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runs")
    for seed, run in enumerate(RUNS):
        make_run(
            folder,
            seed,
            cluster=replace(PLAIN.cluster, fsync_ns=int(run["cluster.fsync"][0]) * 1_000_000),
            system=PartPlan(name="raft", settings={"pre_vote": run["system.raft.pre_vote"] == "true"}),
            workloads=(*PLAIN.workloads, WorkloadPlan(called="writers", name="register", settings={"clients": 3})),
        )
    return folder


def selected(store, condition):
    """The seeds that match."""
    return {entry.seed for entry in filtered(store, entries(store), RunFilter(where=condition))}


def messages_of_set(path, value):
    try:
        spec_of(tree_of(FILE, "a.yaml"), Path("a.yaml"), {path: value})
    except InvalidFile as error:
        return [error.problems[0].message.partition(";")[0]]  # for a file, a corrected line may follow
    return []


@st.composite
def terms(draw):
    """A term, the seeds that it selects by comparing texts, and the messages that `--set` has for its value."""
    if draw(st.integers(0, 4)) == 0:
        limit = draw(st.sampled_from((0.5, 1, 99)))
        return f"availability < {limit}", set(range(4)) if limit > 1 else set(), ["write 99%"] if limit > 1 else []
    path = draw(st.sampled_from(list(VALUES)))
    value, sign, quote = (draw(st.sampled_from(choices)) for choices in (VALUES[path], ("=", "!=", "<>"), ("", "'")))
    seeds = {seed for seed, run in enumerate(RUNS) if (run[path] == value) == (sign == "=")}
    return f"{path} {sign} {quote}{value}{quote}", seeds, messages_of_set(path, value)


@pytest.mark.costly
@settings(max_examples=20, deadline=None)
@given(terms(), terms(), st.sampled_from(("", " IS TRUE")))
def test_a_condition_is_refused_exactly_if_set_refuses_a_value(store, first, second, sql_after_value):
    condition, messages = f"{first[0]} OR NOT ({second[0]}){sql_after_value}", first[2] + second[2]
    if messages:
        with pytest.raises(BadRequest, match="|".join(map(re.escape, messages))):
            selected(store, condition)
    else:
        assert selected(store, condition) == first[1] | (set(range(4)) - second[1])


@pytest.mark.costly
@pytest.mark.parametrize(
    ("condition", "says"),
    [
        ("cluster.fsync=1ms,5ms", "join comparisons by OR"),
        ("cluster.nodes=3,seed=1", "'3,seed' is not a whole number"),
        ("cluster.latency != lna", "did you mean lan?"),
        ("system.raft.heartbeat = null", "runs have null as default; write that"),
        ("system.raft.clock_drift < 5", "write 5%"),
        ("workload.writers.read_at != laeder", "'laeder' is not"),
        ("final = no", "write false"),
        ("runs.availability < 99", "write 99%"),
        ("availability BETWEEN 0.9 AND 100", "write 100%"),
        ("availability < 99", "write 99%"),
        ("failed <= 5%", "failed is a count"),
        ("state != 'compelte'", "did you mean complete?"),
        ("digest = 12e4567", "needs single quotes: '12e4567'"),
        ("fabric NOT IN ('sim', 'rey')", "did you mean ray?"),
    ],
)
def test_an_impossible_value_is_refused(store, condition, says):
    with pytest.raises(BadRequest, match=re.escape(says)):
        selected(store, condition)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("condition", "count"),
    [
        ("cluster.fsync >= 5 ms AND seed > 2", 1),
        ("system.raft.election_timeout = 150 ms .. 0.3 s", 4),
        ("workload.register.mix = {read: 50%, write: 50%}", 4),
        ("cluster.nodes > 0 AND cluster.fsync != 0", 4),
        ("system.raft.clock_drift < 0.05", 4),
        ("check != linearizable,converges", 4),
        ("system = program", 0),
        ("fabric = 'ray' OR state = 'cut off'", 0),
        ("availability * 100 > 99", 4),
        ("CASE WHEN cluster.fsync = 5ms THEN seed = 2 END", 1),
    ],
)
def test_a_possible_value_selects(store, condition, count):
    assert len(selected(store, condition)) == count


@pytest.mark.parametrize("command", ["list", "compare", "report"])
def test_a_command_exits_with_2(store, command):
    said = splitbrain(command, "--where", "system.raft.pre_vote != yes", store=store)
    assert (said.code, "'yes' is not true or false; write true" in said.err) == (2, True)


def test_python_raises(store):
    with pytest.raises(BadRequest, match="write true"):
        load_runs(where="system.raft.pre_vote != yes", store=store)
