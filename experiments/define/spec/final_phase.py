"""The final phase of a file. It has one if it asks whether data was lost, which only final reads can answer."""

from collections.abc import Iterator
from contextlib import suppress

from splitbrain.chaos.final_phase import LONGEST_DEFAULT_WAIT_NS, SHORTEST_DEFAULT_WAIT_NS, FinalSettings
from splitbrain.experiments.define.spec.models import ExperimentFile, FinalFile, built_in_checks, checks_of
from splitbrain.experiments.define.spec.parts import has_preload, kind_in, systems_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.table import judges_losses
from splitbrain.experiments.measure.metrics.reading import LOSSES


def has_final(file: ExperimentFile) -> bool:
    """Whether a file's runs end with a final phase: it has the key, or it needs final reads."""
    if file.final is not None or has_preload(file) or asks_about_losses(file):
        return True
    checkers = (CHECKERS[name] for name in checks_of(file) if name in CHECKERS)
    return kind_in(file).has_default_final and any(checker.reads_the_end for checker in checkers)


def final_of(file: ExperimentFile) -> FinalSettings | None:
    """The final phase of a valid file. By default it waits until all its systems have settled."""
    if not has_final(file):
        return None
    final = file.final or FinalFile()
    wait_ns = final.wait
    if wait_ns is None:
        systems = systems_of(file).values()
        settle_ns = max(max(system.kind.settle_times(system.settings, file.duration)) for system in systems)
        wait_ns = min(max(settle_ns, SHORTEST_DEFAULT_WAIT_NS), LONGEST_DEFAULT_WAIT_NS)
    return FinalSettings(wait_ns=wait_ns, timeout_ns=final.timeout)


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
