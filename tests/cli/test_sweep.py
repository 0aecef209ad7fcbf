"""`splitbrain sweep`: a grid with one table, which goes on where it stopped."""

import re
from pathlib import Path

import duckdb
import pytest
from support.command import SMALL, splitbrain, write
from support.stores.listing import runs

QUICK = SMALL.replace("3s", "2s")
NUMBERS = ",".join(map(str, range(3, 1003)))


@pytest.mark.costly
def test_the_grid_is_run_summed_up_and_kept_as_one_row_a_run(tmp_path: Path) -> None:
    grid = ("--over", "cluster.nodes=3,5", "--over", "cluster.fsync=0ms,5ms")
    asked = ("sweep", write(tmp_path, QUICK), *grid, "--seeds", 2, "--json")
    said = splitbrain(*asked, store=tmp_path / "s")
    assert said.code == 0
    document = said.document
    places = [(point["place"]["cluster.nodes"], point["place"]["cluster.fsync"]) for point in document["points"]]
    assert places == [("3", "0ms"), ("3", "5ms"), ("5", "0ms"), ("5", "5ms")]
    assert {(point["runs"], point["ok"]) for point in document["points"]} == {(2, 2)}
    assert document["lost"] == []
    rows = duckdb.sql(f"SELECT \"cluster.nodes\", seed, availability, ok FROM '{document['file']}'").fetchall()
    assert len(rows) == 8
    assert {row[1] for row in rows} == {1, 2}
    again = splitbrain(*asked, store=tmp_path / "s")
    run_id = r'"run": "\w+"'  # a reused run is a copy with an id of its own
    assert re.sub(run_id, "", again.out) == re.sub(run_id, "", said.out)
    assert "reused 8 of 8" in again.err
    assert len(runs(tmp_path / "s")) == 16


def test_a_misspelt_metric_is_refused_before_any_run(tmp_path: Path) -> None:
    said = splitbrain("sweep", write(tmp_path, QUICK), "--metric", "availabilty", store=tmp_path / "s")
    assert (said.code, "did you mean availability" in said.err, (tmp_path / "s").exists()) == (2, True, False)


def test_another_file_or_axis_is_another_sweep(tmp_path: Path) -> None:
    first = splitbrain("sweep", write(tmp_path, QUICK), "--json", store=tmp_path / "s").document
    other = splitbrain(
        "sweep", write(tmp_path, QUICK), "--set", "cluster.nodes=5", "--json", store=tmp_path / "s"
    ).document
    assert first["sweep"] != other["sweep"]


def test_a_point_that_does_not_hold_is_exit_code_1_and_no_lost_one(tmp_path: Path) -> None:
    text = QUICK.replace("availability >= 1%", "latency_p50_ms <= 4ms")
    said = splitbrain(
        "sweep", write(tmp_path, text), "--over", "cluster.fsync=0ms,50ms", "--json", store=tmp_path / "s"
    )
    assert said.code == 1
    assert [point["ok"] for point in said.document["points"]] == [1, 0]
    assert said.document["lost"] == []


@pytest.mark.costly
@pytest.mark.parametrize(
    ("args", "says"),
    [
        (["--over", "cluster.nodes"], "write it as path=a,b,c"),
        (["--over", "cluster.nodes="], "write it as path=a,b,c"),
        (["--over", "cluster.nodes=3,,5"], "write it as path=a,b,c"),
        (["--over", "cluster.nodes=3,3"], "a value is listed twice"),
        (["--over", "cluster.nodes=3", "--over", "cluster.nodes=5"], "name the same path"),
        (["--over", "cluster.node=3"], "unknown key 'node'; did you mean nodes?"),
        (["--over", "cluster.nodes=three"], "'three' is not a whole number"),
        (["--over", f"cluster.nodes={NUMBERS}", "--over", f"workload.register.keys={NUMBERS}"],
         "the grid has 1,000,000 points; 10,000 are allowed"),
        (["--over", "cluster.nodes=3,5", "--seeds", "100000"], "the grid makes 200,000 runs; 100,000 are allowed"),
        (["--store", "/proc/none/x"], "/proc/none/x"),
    ],
)  # fmt: skip
def test_a_wrong_grid_is_refused_before_anything_runs(tmp_path: Path, args: list[str], says: str) -> None:
    said = splitbrain("sweep", write(tmp_path, QUICK), *args, store=tmp_path / "s")
    assert said.code == 2
    assert says in said.err
    assert not (tmp_path / "s").exists()


def test_an_axis_that_makes_variants_equal_is_refused(tmp_path: Path) -> None:
    variants = "variants: {a: {cluster.fsync: 1ms}, b: {cluster.fsync: 2ms, cluster.nodes: 3}}\n"
    asked = ("sweep", write(tmp_path, QUICK + variants), "--over")
    refused = splitbrain(*asked, "cluster.fsync=1ms,5ms", store=tmp_path / "s")
    assert refused.code == 2
    assert "makes the variants a and b equal" in refused.err
    assert "variants.b.cluster.fsync" in refused.err


@pytest.mark.costly
def test_a_variant_of_another_system_runs_once_and_is_compared_at_each_point(tmp_path: Path) -> None:
    variants = "variants: {a: {}, b: {system: dynamo}}\n"
    compared = QUICK.replace("availability >= 1%", "a.operations + b.operations > 0")
    file = write(tmp_path, compared.replace("check: [linearizable]\n", variants))
    said = splitbrain("sweep", file, "--over", "system.dynamo.w=1,2", "--jobs", 1, store=tmp_path / "s")
    labels = [(run.plan.variant, run.plan.system.name, *run.plan.matrix.values()) for run in runs(tmp_path / "s")]
    assert (said.code, sorted(labels)) == (0, [("a", "raft"), ("b", "dynamo", "1"), ("b", "dynamo", "2")])


VARIANTS = QUICK + "variants: {fast: {cluster.fsync: 1ms}, slow: {cluster.fsync: 20ms}}\n"


def test_repeat_and_variant_mean_what_they_mean_for_run(tmp_path: Path) -> None:
    file, store = write(tmp_path, VARIANTS), tmp_path / "s"
    chosen = ("--variant", "slow", "--repeat", 2, "--jobs", 1)
    assert splitbrain("sweep", file, "--over", "cluster.fsync=3ms", *chosen, store=store).code == 0
    assert splitbrain("run", file, "--set", "cluster.fsync=3ms", *chosen, store=tmp_path / "r").code == 0
    swept, ran = ({run.plan.seed: run.summary.digest for run in runs(each)} for each in (store, tmp_path / "r"))
    assert (swept, len(runs(store))) == (ran, 2)


def test_an_unknown_variant_is_refused(tmp_path: Path) -> None:
    said = splitbrain("sweep", write(tmp_path, VARIANTS), "--variant", "slwo", store=tmp_path / "s")
    assert (said.code, "did you mean slow?" in said.err) == (2, True)
