"""`splitbrain claims`: every claim has its row, its runs and the verdict that its file declares."""

import json
import re
from itertools import count

import pytest
from msgspec import structs
from support.command import splitbrain
from support.stores.damage import without_checksums

from splitbrain.experiments.define.spec.catalogue import names_of_experiments
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.run import batch, runner
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.learn.claims.runs import run
from splitbrain.experiments.tools.learn.claims.table import CLAIMS

pytestmark = pytest.mark.costly


def claimed(name, tmp_path):
    """The claims of the table that a file speaks of; others are a protocol's own."""
    plans = plans_of(name, tmp_path, Changes()).plans
    return {claim.id for plan in plans for claim in plan.claims if claim.id.startswith("C")}


@pytest.mark.slow
def test_each_file_with_a_claim_stands_in_its_row(tmp_path):
    rows = {name: claim.id for claim in CLAIMS for name in claim.experiments if not claim.statements}
    for name in names_of_experiments():
        assert claimed(name, tmp_path) == ({rows[name]} if name in rows else set()), name


@pytest.mark.slow
@pytest.mark.parametrize("claim", [claim.id for claim in CLAIMS])
def test_a_claim_has_its_declared_verdict_and_a_chapter(claim, tmp_path):
    said = splitbrain("claims", "--only", claim, "--report", tmp_path / "course", store=tmp_path / "runs")
    assert said.code == 0, said.out + said.err
    assert (tmp_path / "course" / f"{claim.lower()}.html").exists()


def test_what_a_row_says(tmp_path):
    said = splitbrain("claims", "--only", "c03", "--json", store=tmp_path)
    assert said.code == 0
    (row,) = said.document["claims"]
    assert (row["id"], row["experiment"], row["verdict"], row["ok"]) == ("C03", "split-brain", "holds", True)
    assert row["measured"] == {"sim": True, "ray": None}
    assert row["statements"]["sim"][1]["measured"] == 1


@pytest.mark.smoke
def test_the_same_call_copies_equal_runs_into_a_new_group(tmp_path):
    splitbrain("claims", "--only", "C03", store=tmp_path)
    runs = sorted(tmp_path.glob("2*"))
    plan = json.loads((without_checksums(runs[0]) / "plan.json").read_text())
    plan["origin"]["sources"] = "of other code"
    (runs[0] / "plan.json").write_text(json.dumps(plan))
    again = splitbrain("claims", "--only", "C03", "--json", store=tmp_path)
    assert len(list(tmp_path.glob("2*"))) == 2 * len(runs)
    assert [run.path in runs for run in find_runs(tmp_path, "@last-group")] == [False] * len(runs)
    assert again.document["ok"]
    assert f"reused {len(runs) - 1} of {len(runs)} runs" in again.err


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("late", "runs", "runs_later"), [(1, 3, 5), (4, 4, 6)])
def test_a_run_that_its_machine_did_not_keep_up_with_is_run_again(tmp_path, monkeypatch, late, runs, runs_later):
    run_plan, calls = runner.run_plan, count()

    def at_first_too_small(*given, **named):
        return structs.replace(run_plan(*given, **named), too_small=next(calls) < late)

    monkeypatch.setattr(runner, "run_plan", at_first_too_small)
    monkeypatch.setattr(batch, "cores", lambda: 1)
    splitbrain("claims", "--only", "C03", store=tmp_path)
    assert len(list(tmp_path.glob("2*"))) == runs
    assert splitbrain("claims", "--only", "C03", "--json", store=tmp_path).document["ok"]
    assert len(list(tmp_path.glob("2*"))) == runs_later


@pytest.mark.parametrize("expect", [(), ("linearizable is valid", "election-safety is valid")])
def test_a_run_that_broke_something_counts_though_its_machine_was_too_small(tmp_path, monkeypatch, expect):
    run_plan = runner.run_plan
    monkeypatch.setattr(runner, "run_plan", lambda *a, **k: structs.replace(run_plan(*a, **k), too_small=True))
    (plan,) = plans_of("split-brain", tmp_path, Changes(variant="bully")).plans
    ((_, summary),) = run([structs.replace(plan, expect=expect, group_expect=())], tmp_path, lambda *_: None)
    assert (summary.too_small, summary.verdicts["linearizable"].valid) == (True, False)
    assert len(list(tmp_path.glob("2*"))) == 1


def test_an_unknown_claim_is_named(tmp_path):
    said = splitbrain("claims", "--only", "C99", store=tmp_path)
    assert said.code == 2
    assert "no claim 'C99'" in said.err


def test_the_course_works_from_disk(tmp_path):
    """Its pages lead to one another, and to nothing else."""
    said = splitbrain("claims", "--only", "C03", "--report", tmp_path / "course", store=tmp_path / "runs")
    assert said.code == 0
    pages = {page.name: page.read_text() for page in (tmp_path / "course").iterdir()}
    assert set(pages) == {"index.html", "c03.html"}
    links = {link for page in pages.values() for link in re.findall(r'href="([^"#]+)"', page)}
    assert links == set(pages)
    order = ["in the same term?", "but not with Raft.", 'class="bars"', "<h2>Try it", "<details", "<table"]
    body = pages["c03.html"].partition("<main")[2]
    assert sorted(order, key=body.index) == order
    assert "splitbrain run split-brain" in body


def test_a_variant_alone_is_judged_by_its_own_claims(tmp_path):
    said = splitbrain("run", "split-brain", "--variant", "raft", "--json", store=tmp_path)
    assert said.code == 0
    assert [claim["says"] for claim in said.document["claims"]] == ["Raft never has two leaders in a term"]
