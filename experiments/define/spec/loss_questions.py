"""Whether a file asks if data was lost, which only final reads can answer."""

from collections.abc import Iterator
from contextlib import suppress

from splitbrain.experiments.define.spec.models import ExperimentFile, built_in_checks
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.table import judges_losses
from splitbrain.experiments.measure.metrics.reading import LOSSES


def asks_about_losses(file: ExperimentFile) -> bool:
    """Whether a check, an expectation or a claim concerns lost data.

    A line about one variant or scenario counts for all of them, so that their runs stay comparable.
    """
    if any(map(judges_losses, built_in_checks(file))):
        return True
    for line in _lines(file):
        if line.checker is not None and judges_losses(line.checker):
            return True
        if any(reference.name in LOSSES for reference in line.references):
            return True
    return False


def _lines(file: ExperimentFile) -> Iterator[expect.Expectation]:
    """The expectations of a file, and a line for the metric of each claim."""
    of_claims = (f"{claim.metric} == 0" for claim in file.claim if claim.metric)
    for text in (*file.expect, *of_claims):
        with suppress(expect.MalformedExpectation):  # other checks report it
            yield expect.parse(text)
