"""Names of earlier releases for claims and exercises."""

from collections.abc import Sequence
from pathlib import Path

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.user_classes import has_user_code
from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.results.store import StoreError, open_run
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.run.equal_runs import key_of
from splitbrain.experiments.tools.learn.claims.runs import Runs, needs_another_try
from splitbrain.experiments.views.overview import claim_words

LINES = 30
BOUNDS = claim_words.BOUNDS


def figure_text(one: JudgedClaim) -> str:
    """`claim_words.condition_text`, under the name and with the parameter of earlier releases."""
    return claim_words.condition_text(one)


def measured_text(one: JudgedClaim) -> str:
    """`claim_words.measured_text`, under the name and with the parameter of earlier releases."""
    return claim_words.measured_text(one)


def finished(plans: Sequence[Plan], store: Path) -> Runs:
    """The plans of built-in systems that have an equal stored run which needs no retry, with its summary.

    Raises: StoreError if a stored run of their experiment is damaged.
    """
    wanted = {key_of(plan): plan for plan in plans if not has_user_code(plan)}
    reusable: Runs = []
    for entry in entries(store):
        if entry.state == "unreadable" and entry.experiment in {plan.experiment for plan in plans}:
            raise StoreError(entry.problem)
        if entry.state == "complete" and entry.key in wanted:
            run = open_run(store / entry.folder)
            if run.summary is not None and not needs_another_try(run.plan, run.summary):
                reusable.append((wanted.pop(entry.key), run.summary))
    return reusable
