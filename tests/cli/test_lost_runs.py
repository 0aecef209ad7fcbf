"""Lost runs are named, and nothing that needs them is ok: in every command that judges several runs."""

import os
import shutil

import pytest
from support.command import TWO, splitbrain
from support.stores.listing import runs

from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run import batch, runner
from splitbrain.experiments.tools.capacity.tip import probes

pytestmark = pytest.mark.costly


@pytest.fixture
def lose(monkeypatch):
    """A function that makes the runs of some variants, or of all, raise an error."""
    run_plan = runner.run_plan

    def from_now_on(error, *variants):
        def failing(plan, *given, **named):
            if not variants or plan.variant in variants:
                raise error
            return run_plan(plan, *given, **named)

        monkeypatch.setattr(runner, "run_plan", failing)
        monkeypatch.setattr(batch, "cores", lambda: 1)

    return from_now_on


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "two.yaml"
    path.write_text(
        TWO.replace("3s", "2s")
        + "size: {given: {asked: 50/s}, sums: {done: {sum: asked, within: 90%, measured: a.throughput_ops_s}}}\n"
    )
    return path


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("error", "code"), [(StoreError("no room"), 2), (FabricError("no room"), 3), (ValueError("no room"), 3)]
)
def test_a_statement_whose_run_is_lost_is_unjudged(lose, tmp_path, error, code):
    lose(error, "bully")
    said = splitbrain("claims", "--only", "C03", "--json", store=tmp_path)
    (row,) = said.document["claims"]
    assert (said.code, said.document["ok"], row["ok"], row["verdict"]) == (code, False, False, "unjudged")
    assert [one["verdict"] for one in row["statements"]["sim"]] == ["unjudged", "holds"]
    assert [(one["variant"], one["why"]) for one in row["lost"]] == [("bully", "no room")]
    assert "split-brain bully on sim, seed 1: no room" in said.err


@pytest.mark.parametrize("claim", ["C03", "C17", "C23"])
def test_a_claim_without_any_run_has_its_statements_and_its_chapter(lose, tmp_path, claim):
    lose(StoreError("no room"))
    said = splitbrain("claims", "--only", claim, "--report", tmp_path / "course", store=tmp_path / "runs")
    assert said.code == 2
    assert "0 of 1 tested, 0 with the expected result" in said.out
    assert said.out.count("untested") >= 2
    assert "no room" in (tmp_path / "course" / f"{claim.lower()}.html").read_text()


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("removed", [0, 1, 3])
def test_a_group_that_lacks_runs_is_not_judged_as_a_whole(file, tmp_path, removed):
    store, is_whole = tmp_path / "runs", not removed
    assert splitbrain("run", file, "--quiet", store=store).code == 0
    by_place = sorted(runs(store), key=lambda run: run.plan.place)
    for run in by_place[4 - removed :]:
        shutil.rmtree(run.path)
    lacks = f"lacks {removed} of its 4 runs"
    shown = splitbrain("show", "@last-group", "--json", store=store)
    assert (shown.document["ok"], lacks in shown.out) == (is_whole, not is_whole)
    splitbrain("report", "@last-group", "-o", tmp_path / "page.html", store=store)
    assert (lacks in (tmp_path / "page.html").read_text()) is not is_whole
    sized = splitbrain("size", file, store=store)
    assert (sized.code, lacks in sized.out) == (int(not is_whole), not is_whole)
    first = by_place[0].origin.run
    splitbrain("run", file, "--variant", "a", "--repeat", 1, "--quiet", store=store)  # the baseline
    compared = splitbrain(
        "compare", "@last", "@last-group~1", "--fail-on", "worse", "--metric", "availability", store=store
    )
    assert ("gate failed: runs are missing" in compared.out, lacks in compared.out) == (not is_whole, not is_whole)
    assert compared.code == 1  # a single seed fails the gate too
    assert splitbrain("compare", first, first, "--json", store=store).document["lost"] == []


def test_a_lost_run_is_one_line(lose, file, tmp_path):
    lose(FabricError("no head"))
    said = splitbrain("run", file, "--quiet", store=tmp_path / "runs")
    assert (said.code, said.out, said.err) == (3, "", "the fabric failed: no head\n")
    assert {run.state for run in runs(tmp_path / "runs")} == {"failed"}


def test_the_line_of_a_lost_run_leads_to_the_finished_ones(lose, file, tmp_path):
    lose(FabricError("no head"), "b")
    said = splitbrain("run", file, "--quiet", store=(store := tmp_path / "runs"))
    error, command, end = said.err.split("`")
    assert (said.code, said.out, error, end) == (3, "", "the fabric failed: no head (2 of 4 runs finished: ", ")\n")
    shown = splitbrain(*command.split()[1:], store=store).out
    assert [run.path.name[-8:] in shown for run in runs(store) if run.state == "complete"] == [True, True]


def test_a_sweep_names_its_lost_runs_until_it_has_repeated_them(lose, file, tmp_path, monkeypatch):
    store = tmp_path / "runs"
    lose(FabricError("no host"), "b")
    said = splitbrain("sweep", file, "--json", store=store)
    assert (said.code, [one["variant"] for one in said.document["lost"]]) == (3, ["b", "b"])
    assert "is failed: no host" in splitbrain("show", "@last-group", store=store).out
    monkeypatch.undo()
    assert splitbrain("sweep", file, store=store).code == 0
    assert splitbrain("show", "@last-group", "--json", store=store).document["lost"] == []


def test_a_sweep_judges_what_is_expected_of_its_runs_together(file, tmp_path):
    file.write_text(file.read_text().replace("availability >= 1%", "a.availability > 2 * b.availability"))
    said = splitbrain("sweep", file, store=tmp_path / "runs")
    assert (said.code, "a.availability > 2 * b.availability" in said.out) == (1, True)


def _dies(_):
    os._exit(1)


def test_tip_names_a_run_whose_process_died(tmp_path, monkeypatch, may_fork):
    monkeypatch.setattr(probes, "_run_probe", _dies)
    said = splitbrain("tip", "tipping-point", store=tmp_path)
    assert (said.code, "was lost" in said.err) == (3, True)
