"""A chapter's answer and picture follow the runs."""

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.learn.claims.chapter import Bar, Chapter, Chart
from splitbrain.experiments.tools.learn.claims.judged import JudgedRow
from splitbrain.experiments.tools.learn.claims.opening import UNCONFIRMED, answer, picture
from splitbrain.experiments.tools.learn.claims.statement import custom_statement

METRIC = "latency_p50_ms"
CHAPTER = Chapter(
    title="A title",
    text=(),
    picture=METRIC,
    look_at="raft",
    questions=(),
    answer="No.",
    shown_by=(f"raft: {METRIC} > 100ms",),
    charts=(Chart("One", {"Raft": "raft"}, limit="0.1s"), Chart("Two", {"Bully": "bully", "Not run": "other"})),
)


@pytest.fixture(scope="module")
def run():
    (plan, *_) = plans_of("split-brain", Path(), Changes()).plans

    def made(variant, value=None, **checks):
        verdicts = {name: SimpleNamespace(valid=valid) for name, valid in checks.items()}
        metrics = {} if value is None else {METRIC: value}
        return replace(plan, variant=variant), SimpleNamespace(
            metrics=metrics, too_small=False, verdicts=verdicts, why_partial=""
        )

    return made


def row_of(*, holds=True):
    statement = custom_statement("C03", "so", figure="", found="", holds=holds, runs=1)
    return JudgedRow(id="C03", says="so", experiment="split-brain", statements={"sim": (statement,)})


@pytest.mark.parametrize(
    ("holds", "values", "expected"),
    [
        (True, [150, 200], "No."),
        (True, [150, 50], UNCONFIRMED),
        (True, [None], UNCONFIRMED),
        (True, [], UNCONFIRMED),
        (False, [150], UNCONFIRMED),
        (None, [150], UNCONFIRMED),
    ],
)
def test_an_answer_is_given_only_if_the_runs_confirm_it(run, holds, values, expected):
    assert answer(CHAPTER, row_of(holds=holds), [run("raft", value) for value in values]) == expected


def test_bars_are_medians_on_one_scale_with_the_limit(run):
    runs = [run("raft", 120), run("raft", 200), run("raft", 400), run("bully", 40)]
    drawn = picture(CHAPTER, row_of(), runs)
    assert re.findall(r'class="(fill[^"]*)" style="width:([\d.]+)%', drawn) == [
        ("fill above", "50.0"),
        ("fill", "10.0"),
    ]
    assert 'class="line" style="left:25.0%"' in drawn
    assert "200 ms<small>120 ms to 400 ms</small>" in drawn
    assert "Not run" not in drawn


def test_a_bar_without_a_value_is_not_drawn_as_zero(run):
    drawn = picture(CHAPTER, row_of(), [run("raft"), run("bully", 0)])
    assert re.findall(r'class="value"[^>]*>([^<]*)', drawn) == ["no value", "0 ms"]


def test_a_variant_is_inside_the_sets_of_the_checks_that_all_its_runs_passed(run):
    runs = [
        run("a", x=True, y=True),
        run("a", x=True, y=False),
        run("b", x=True, y=True),
        run("c", x=True, y="unknown"),
    ]
    drawn = picture(replace(CHAPTER, checks=("x", "y")), row_of(), runs)
    assert re.findall(r'class="(\w+)"><code>(\w)', drawn) == [("first", "a"), ("both", "b")]
    assert "c: a check is unknown" in drawn


def test_a_bar_can_show_a_statement_that_no_metric_measures(run):
    statement = custom_statement("C17", "traced", figure="", found="9 of 10 runs", holds=True, runs=10, measured=0.9)
    chapter = replace(CHAPTER, charts=(Chart("Right", {"Spikes": Bar(statement="traced")}),))
    drawn = picture(chapter, replace(row_of(), statements={"sim": (statement,)}), [run("raft")])
    assert re.findall(r'class="value"[^>]*>([^<]*)', drawn) == ["9 of 10 runs"]
