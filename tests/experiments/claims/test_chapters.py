"""The course: each claim has a chapter, and each question a command that runs."""

import re

import click
import pytest
import yaml

from splitbrain.experiments.cli import cli
from splitbrain.experiments.define.plan import plain_text
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.judge.claims import variants_claimed
from splitbrain.experiments.results.judge.judge import variants_of
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.learn.claims.chapter import CHAPTERS, chapter_of
from splitbrain.experiments.tools.learn.claims.judged import judge_row
from splitbrain.experiments.tools.learn.claims.opening import cluster
from splitbrain.experiments.tools.learn.claims.table import CLAIMS


def test_each_claim_has_its_chapter():
    assert sorted(path.stem for path in CHAPTERS.glob("*.yaml")) == [claim.id for claim in CLAIMS]


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("claim", CLAIMS, ids=lambda claim: claim.id)
def test_a_chapter_fits_its_experiment(claim, tmp_path):
    chapter = chapter_of(claim.id)
    bars = [bar for chart in chapter.charts for bar in chapter.bars(chart).values()]
    measured = [bar for bar in bars if not bar.statement]
    # As expectations, the picture's metrics and labels, and the answer's conditions, are validated with the file.
    lines = [f"{bar.variant + ': ' if bar.variant else ''}{bar.metric} >= {bar.metric}" for bar in measured]
    lines += [*chapter.shown_by, *(f"{check} is valid" for check in chapter.checks or ())]
    lines += yaml.safe_load((CATALOG / f"{claim.experiment}.yaml").read_text()).get("expect", [])
    plans = plans_of(claim.experiment, tmp_path, Changes(sets=(f"expect={lines}",), repeat=1)).plans
    points = {(plan.variant, tuple(map(plain_text, plan.matrix.values()))) for plan in plans}
    assert {(bar.variant, bar.matrix) for bar in measured} <= points
    assert chapter.look_at in {plan.variant or "" for plan in plans}
    assert chapter.picture.partition("[")[0] in METRICS
    assert bool(chapter.charts) != bool(chapter.checks)
    assert len(chapter.questions) == 3
    assert (cluster(chapter, plans[0]) is not None) == (len(set(plans[0].cluster.regions)) > 1)

    # Without --full, Ray runs only the variants that statements name. The answer must need no others.
    claimed = set().union(*map(variants_claimed, plans[0].claims))
    assert all(variants_of(line) <= claimed for line in chapter.shown_by)


@pytest.mark.parametrize("claim", CLAIMS, ids=lambda claim: claim.id)
def test_a_chapter_has_a_question_and_an_answer_without_a_measured_number(claim):
    chapter = chapter_of(claim.id)
    assert chapter.question.endswith("?")
    assert re.fullmatch(r"\D+\.", chapter.answer)
    for chart in chapter.charts:
        assert chart.limit is None or expect.quantity(str(chart.limit)).value > 0
        for bar in chapter.bars(chart).values():
            assert not bar.statement or bar.statement in {
                statement.says for statement in judge_row(claim, {"sim": [[]]}).statements["sim"]
            }


def test_no_chapter_or_experiment_refers_to_a_text_that_the_reader_lacks():
    files = [*CHAPTERS.glob("*.yaml"), *CATALOG.glob("*.yaml")]
    assert [file.name for file in files if re.search(r"(?i)\b((the|a) text|texts)\b", file.read_text())] == []


@pytest.mark.costly
@pytest.mark.parametrize("claim", CLAIMS, ids=lambda claim: claim.id)
@pytest.mark.sampled(every=4)
def test_what_a_question_runs_is_a_command(claim, tmp_path):
    for question in chapter_of(claim.id).questions:
        name, *words = question.words
        command = cli.get_command(click.Context(cli), name)
        given = command.make_context(name, words).params
        if name == "run":
            assert plans_of(given["file"], tmp_path, Changes(variant=given["variant"], sets=given["sets"])).plans
            assert question.look.partition("[")[0] in {*METRICS, *CHECKERS} or given["twice"], question.ask
