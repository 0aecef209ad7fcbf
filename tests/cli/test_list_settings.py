"""`list` names, sorts and selects runs by their settings. The oracle is plain Python on the numbers that made them."""

import operator
from itertools import product
from pathlib import Path
from typing import NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import refused, splitbrain
from support.stores.made_store import PLAIN, make_run

from splitbrain.experiments.define.plan import PartPlan
from splitbrain.experiments.results.store import index, listed_plans
from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import entries

MS = 1_000_000
SIGNS = {
    "=": operator.eq,
    "!=": operator.ne,
    "<>": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


class Design(NamedTuple):
    fsync_ms: int
    timeout_ms: int  # the start of a range that ends at twice as much
    pre_vote: bool


DESIGNS = [Design(*values) for values in product((10, 2, 1000), (1000, 300, 2000), (False, True))]


def make_design(store: Path, number: int, design: Design) -> None:
    """As after an edit of the file: nothing but the plan has the values. A default is not written."""
    raft = {"election_timeout_ns": [design.timeout_ms * MS, 2 * design.timeout_ms * MS]}
    if not design.pre_vote:
        raft["pre_vote"] = False
    cluster = replace(PLAIN.cluster, fsync_ns=design.fsync_ms * MS)
    make_run(store, number, cluster=cluster, system=PartPlan(name="raft", settings=raft))


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("runs")
    for number, design in enumerate(DESIGNS):
        make_design(folder, number, design)
    return folder


def matching(store: Path, condition: str) -> set[int]:
    return {entry.seed for entry in filtered(store, entries(store), RunFilter(where=condition))}


@st.composite
def comparisons(draw: st.DrawFn) -> tuple[str, set[int]]:
    """A comparison, and the numbers of the runs that match it."""
    sign, gap, quote = (draw(st.sampled_from(choices)) for choices in (list(SIGNS), ("", " "), ("", "'")))

    def time_text(time_ms: int) -> str:
        return draw(st.sampled_from((f"{time_ms}ms", f"{time_ms} ms", f"{time_ms / 1000:g}s", f"{time_ms * 1000}us")))

    field = draw(st.sampled_from(("fsync_ms", "timeout_ms", "pre_vote", "seed")))
    wanted = draw(st.sampled_from((2, 5, 10, 300, 1000, 2000)))
    if field == "seed":
        return f"seed {sign} {wanted}", {number for number in range(len(DESIGNS)) if SIGNS[sign](number, wanted)}
    if field == "fsync_ms":
        path, text = "cluster.fsync", time_text(wanted)
    elif field == "timeout_ms":
        path, text = "system.raft.election_timeout", f"{time_text(wanted)}..{time_text(2 * wanted)}"
    else:
        sign, wanted = draw(st.sampled_from(("=", "!="))), draw(st.booleans())
        path, text = "system.raft.pre_vote", draw(st.sampled_from((str(wanted), str(wanted).lower())))
    numbers = {number for number, design in enumerate(DESIGNS) if SIGNS[sign](getattr(design, field), wanted)}
    return f"{path}{gap}{sign}{gap}{quote}{text}{quote}", numbers


@pytest.mark.costly
@settings(max_examples=8, deadline=None)
@given(comparisons(), comparisons(), comparisons())
def test_a_condition_selects_what_python_does(store, first, second, third):
    condition = f"({first[0]} OR {second[0]}) and NOT {third[0]}"
    assert matching(store, condition) == (first[1] | second[1]) - third[1]


@pytest.mark.parametrize(
    ("condition", "count"),
    [
        ("note = 'cluster.fsync=2ms'", 0),
        ("runs.seed = 1 -- OR cluster.fsync=2ms", 1),
        ("run IN (SELECT run FROM settings s WHERE s.path = 'cluster.fsync' AND s.value = '2ms')", 6),
        ("cluster.fsync=2ms AND note != 'cluster.fsync=2ms' /* cluster.nope=1 */", 6),
        ("faults=none AND cluster.cpu.byte=0", len(DESIGNS)),
    ],
)
def test_texts_and_comments_stay_what_they_are(store, condition, count):
    assert len(matching(store, condition)) == count


def test_a_quoted_value_is_never_read_as_sql(store):
    assert "x' OR true OR '" in refused(splitbrain("list", "--where", "system='x'' OR true OR '''", store=store))


def test_a_run_without_the_setting_matches_neither_way(tmp_path):
    make_run(tmp_path, 0)
    make_run(tmp_path, 1, system=PartPlan(name="dynamo", settings={}))
    assert matching(tmp_path, "system.raft.pre_vote=true OR system.raft.pre_vote!=true") == {0}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("option", "text", "says"),
    [
        ("--where", "system.raft.prevote=true", "did you mean system.raft.pre_vote?"),
        ("--where", "fsinc=10ms", "did you mean cluster.fsync?"),
        ("--where", "cluster.fsync=2ms AND availabilty > 0", "did you mean availability?"),
        ("--where", "cluster.fsync=10", "it needs a unit: 10ms or 10s?"),
        ("--where", "cluster.fsync>slow", "'slow' is not a time"),
        ("--where", "cluster.fsync > 5 MS", "did you mean ms?"),
        ("--where", "system.raft.reads > lease", "> compares amounts"),
        ("--where", "system.raft.pre_vote", "compare system.raft.pre_vote with a value"),
        ("--sort", "cluster.fsinc", "did you mean cluster.fsync?"),
    ],
)
def test_a_mistake_gets_one_line_with_the_remedy(store, option, text, says):
    error = refused(splitbrain("list", option, text, store=store))
    assert says in error
    assert "Binder" not in error


@pytest.mark.parametrize(
    ("path", "field"),
    [("cluster.fsync", "fsync_ms"), ("fsync", "fsync_ms"), ("system.raft.election_timeout", "timeout_ms")],
)
def test_a_setting_sorts_by_size(store, path, field):
    rows = splitbrain("list", "--sort", f"-{path}", "--json", store=store).document["runs"]
    sizes = [getattr(DESIGNS[row["seed"]], field) for row in rows]
    assert sizes == sorted((getattr(design, field) for design in DESIGNS), reverse=True)


def time_text(time_ms: int) -> str:
    return f"{time_ms // 1000}s" if time_ms >= 1000 else f"{time_ms}ms"


@pytest.mark.parametrize("columns", [80, 200])
def test_the_screen_tells_every_value_of_every_run(store, monkeypatch, columns):
    monkeypatch.setenv("COLUMNS", str(columns))
    out = splitbrain("list", "--sort", "-latency_p99_ms", store=store).out
    table, usual = out.split("made-up, unless its name differs:")
    head, *rows = table.split("\n000000")
    assert max(map(len, out.splitlines())) <= columns
    assert head.endswith("latency p99")
    for row in rows:
        number = int(row[:2], 16)
        design = DESIGNS[number]
        assert f"{100 + number} ms" in row
        assert dict(word.split("=") for word in (usual + row).split() if "=" in word) == {
            "fsync": time_text(design.fsync_ms),
            "election_timeout": f"{time_text(design.timeout_ms)}..{time_text(2 * design.timeout_ms)}",
            "pre_vote": str(design.pre_vote).lower(),
        }
    assert len(rows) == len(DESIGNS)


def test_one_plan_is_read_for_all_seeds_of_a_design(tmp_path, monkeypatch):
    for number in range(6):
        make_design(tmp_path, number, DESIGNS[number % 2])
    opened, read_run = [], listed_plans.read_run
    monkeypatch.setattr(listed_plans, "read_run", lambda path: opened.append(path) or read_run(path))
    assert "pre_vote=false" in splitbrain("list", "--sort", "cluster.fsync", store=tmp_path).out
    assert len(opened) == 2


STALL = """
name: stall
cluster: {nodes: 3}
system: {raft: {election_timeout: 2s..4s, first_leader: n1}}
workload: {register: {rate: 50/s}}
duration: 4s
warm_up: 1s
chaos: [{at: 2s, for: 900ms, pause: {nodes: leader}}]
"""


def test_no_answers_is_the_length_that_the_cell_states_and_the_index_keeps_it(tmp_path, monkeypatch):
    monkeypatch.setattr(index, "SETTLED_NS", -(10**9))
    (tmp_path / "stall.yaml").write_text(STALL)
    store = tmp_path / "runs"
    assert "outage for all 0.9 s" in splitbrain("run", tmp_path / "stall.yaml", store=store).out
    first = splitbrain("list", store=store).out
    assert first.splitlines()[1].endswith(" 0.9 s")
    monkeypatch.delattr(listed_plans, "read_run")
    assert splitbrain("list", store=store).out == first


@pytest.mark.parametrize("option", [("--where", "seed = 5"), ("--limit", "1")])
def test_a_filter_changes_no_name(store, monkeypatch, option):
    monkeypatch.setenv("COLUMNS", "200")
    whole = [line.split() for line in splitbrain("list", store=store).out.splitlines()]
    _, row, usual = (line.split() for line in splitbrain("list", *option, store=store).out.splitlines())
    assert row in whole
    assert usual == whole[-1]
