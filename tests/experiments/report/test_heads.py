"""The head of a run's page names what failed."""

import re
from pathlib import Path

from support.stores.made_store import make_run

from splitbrain.experiments.compare import Runs
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.views.report import first_screen, verdicts

STALE = {"linearizable": Verdict(valid=False, checked=9, reason="k1 is stale")}


def words_of(markup: object) -> str:
    """What a reader sees, a blank between elements."""
    return " ".join(re.sub("<[^>]*>", " ", str(markup)).split())


def test_the_head_of_a_failed_run_names_the_check_and_why(tmp_path: Path) -> None:
    run = open_run(make_run(tmp_path, 1, verdicts=STALE, ok=False))
    assert words_of(verdicts.outcome(run)) == "✕ Not ok: linearizable The check did not pass."
    assert "k1 is stale" in words_of(first_screen.failures([Runs("", [run])], {}))


def test_the_head_of_a_run_that_fails_as_expected_says_so(tmp_path: Path) -> None:
    plan = {"expect": ("linearizable is invalid",)}
    run = open_run(make_run(tmp_path, 1, verdicts=STALE, ok=True, **plan))
    assert words_of(verdicts.outcome(run)).startswith("✕ Failed as expected linearizable failed, as this file")


def test_a_check_that_passed_beside_an_expected_failure_is_the_other_check(tmp_path: Path) -> None:
    both = STALE | {"election-safety": Verdict(valid=True, checked=1)}
    run = open_run(make_run(tmp_path, 1, verdicts=both, ok=True, expect=("linearizable is invalid",)))
    assert verdicts.ending(run)[2] == "linearizable failed, as this file expects. The other check passed."
