"""A headline has its own verdict, and the kinds of statements are shown apart."""

import io

import pytest
import yaml
from rich.console import Console

from splitbrain.experiments.cli.tools.claims_view import print_rows
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.tools.learn.claims.course import index_page, statement_tables
from splitbrain.experiments.tools.learn.claims.judged import JudgedRow, document_of
from splitbrain.experiments.tools.learn.claims.runs import Scope, plans_for
from splitbrain.experiments.tools.learn.claims.table import CLAIMS
from splitbrain.experiments.views.overview.claim_words import KINDS


def statement(verdict="holds", **fields):
    usual = {"id": "C03", "says": "so", "metric": "elections", "figure": "1", "runs": 1, "because": ""}
    return JudgedClaim(**usual | fields, measured=1, low=1, high=1, verdict=verdict, declared=verdict)


def row_of(*statements, **other_fabrics):
    return JudgedRow(id="C03", says="a headline", experiment="e", statements={"sim": statements, **other_fabrics})


def printed(row, width=80):
    out = Console(file=io.StringIO(), width=width)
    print_rows(out, [row], total=1)
    return out.file.getvalue()


@pytest.mark.parametrize(
    ("marked", "side", "headline", "overall"),
    [
        ("holds", "disagrees", "holds", "disagrees"),
        ("holds", "unjudged", "holds", "unjudged"),
        ("disagrees", "holds", "disagrees", "disagrees"),
        ("unjudged", "disagrees", "unjudged", "disagrees"),
    ],
)
def test_a_side_statement_does_not_decide_the_headline(marked, side, headline, overall):
    row = row_of(statement(side), statement(marked, headline=True))
    assert (document_of(row)["headline_verdict"], document_of(row)["verdict"]) == (headline, overall)
    shown = "untested" if headline == "unjudged" else headline
    assert f"a headline: {shown}" in printed(row)
    assert f"</span> {shown}</span>" in index_page([row]).html()


def test_all_statements_decide_if_none_is_marked():
    assert row_of(statement(), statement("disagrees")).headline_verdict == "disagrees"


def test_a_headline_must_hold_on_each_fabric():
    row = row_of(statement(headline=True), ray=(statement("unjudged", headline=True),))
    assert row.headline_verdict == "unjudged"
    assert "1 on sim (holds), no value on ray (untested)" in printed(row)


def test_each_statement_stands_under_its_kind_with_its_subject_and_input():
    row = row_of(
        statement(says="elsewhere", kind="other-inputs", input="a slower link"),
        statement(says="ours", kind="beyond", measures="votes [won]"),
        statement("disagrees", says="theirs"),
    )
    titles = list(KINDS.values())
    order = [titles[0], "theirs", titles[1], "ours", "votes [won]", titles[2], "elsewhere", "input: a slower link"]
    for text in (printed(row), str(statement_tables(row))):
        assert sorted(order, key=text.index) == order
    assert row.text_words == "0 of 1 hold"


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("claim", [claim for claim in CLAIMS if not claim.statements], ids=lambda claim: claim.id)
def test_the_catalogue_marks_each_headline_and_says_what_each_value_is(claim):
    files = {name: yaml.safe_load((CATALOG / f"{name}.yaml").read_text())["claim"] for name in claim.experiments}
    assert any(one.get("headline") for name in (claim.experiment, *claim.also) for one in files[name])
    assert [one["says"] for found in files.values() for one in found if not one.get("measures")] == []


def test_a_further_experiment_that_the_headline_needs_runs_without_full():
    (claim,) = (claim for claim in CLAIMS if claim.id == "C04")
    assert [plan.variant for plan in plans_for(claim, Scope("sim"))["multi-raft"]] == ["groups-1", "groups-8"]
