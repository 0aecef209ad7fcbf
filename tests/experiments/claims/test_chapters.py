"""The course: each claim has a chapter, and each question a command that runs."""

import click
import pytest

from splitbrain.experiments.checkers import CHECKERS
from splitbrain.experiments.claims.chapter import CHAPTERS, chapter_of
from splitbrain.experiments.claims.table import CLAIMS
from splitbrain.experiments.cli import cli
from splitbrain.experiments.metrics import METRICS
from splitbrain.experiments.run.request import Changes, plans_of


def test_each_claim_has_its_chapter():
    assert sorted(path.stem for path in CHAPTERS.glob("*.yaml")) == [claim.id for claim in CLAIMS]


@pytest.mark.parametrize("claim", CLAIMS, ids=lambda claim: claim.id)
def test_a_chapter_fits_its_experiment(claim, tmp_path):
    chapter = chapter_of(claim.id)
    variants = {plan.variant or "" for plan in plans_of(claim.experiment, tmp_path, Changes()).plans}
    assert chapter.look_at in variants
    assert chapter.picture.partition("[")[0] in METRICS
    assert len(chapter.questions) == 3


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
