"""The note on servers at which no final read succeeded."""

import pytest
from msgspec.structs import replace
from support.histories.final_reads import recording
from support.plans.small import plans_of

from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.results.judge.failed_final_reads import failed_final_reads_note


def with_answers(*answers):
    """A run whose servers give these answers to their one final read; None: it times out."""
    run = recording([], answers)
    return replace(run, history=[replace(read, ended_ns=read.invoke_ns + 1) for read in run.history])


@pytest.mark.parametrize(
    ("answers", "note"),
    [
        ([(), (), ()], ""),
        ([(), (), None], "the final read at n2 failed (timed-out)"),
        ([None, (), None], "all 2 final reads at n0,n2 failed (timed-out)"),
    ],
)
def test_it_names_the_servers_and_the_error(answers, note):
    assert failed_final_reads_note(with_answers(*answers)) == note


@pytest.mark.parametrize(
    ("again", "note"),
    [
        ({}, "the final read at n2 failed (timed-out)"),
        ({"key": "other"}, "all 2 final reads at n2 failed (timed-out)"),
        ({"outcome": "ok", "error": None}, ""),
    ],
)
def test_a_read_counts_once_and_one_success_clears_a_server(again, note):
    run = with_answers((), (), None)
    assert failed_final_reads_note(replace(run, history=[*run.history, replace(run.history[-1], **again)])) == note


def test_reads_that_were_still_open_have_not_failed():
    assert failed_final_reads_note(recording([], [None, None, None])) == ""


def test_a_run_whose_checks_do_not_use_the_reads_has_the_note_and_stays_ok(tmp_path):
    plan = replace(plans_of(tmp_path)[0], check=(), expect=(), chaos=())
    judged = judge_run(plan, with_answers((), (), None))
    assert judged.ok
    assert "the final read at n2 failed (timed-out)" in judged.notes
