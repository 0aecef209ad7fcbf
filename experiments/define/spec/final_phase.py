"""The final phase of a file. It has one if it asks whether data was lost, which only final reads can answer."""

from collections.abc import Iterator
from contextlib import suppress

from splitbrain.chaos.final_phase import LONGEST_DEFAULT_WAIT_NS, SHORTEST_DEFAULT_WAIT_NS, FinalSettings
from splitbrain.experiments.define.spec.models import ExperimentFile, FinalFile, built_in_checks, checks_of
from splitbrain.experiments.define.spec.parts import has_preload, kind_in, systems_of, workloads_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.table import needs_final_reads
from splitbrain.experiments.measure.metrics import metric_definition


def has_final(file: ExperimentFile) -> bool:
    """Whether a file's runs end with a final phase: it asks for one, or a check finds more with one."""
    return asks_for_final(file) or _also_finds_losses(file)


def asks_for_final(file: ExperimentFile) -> bool:
    """Whether a file has the key `final`, or needs final reads."""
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
    """Whether a check, an expectation or a claim names a checker or a metric that needs final reads.

    A line about one variant or scenario counts for all of them, so that their runs stay comparable.
    """
    if any(map(needs_final_reads, _named_checks(file))):
        return True
    references = (reference for line in _lines(file) for reference in line.references)
    return any(metric_definition(reference.name).needs_final_reads for reference in references)


def _also_finds_losses(file: ExperimentFile) -> bool:
    """Whether a check, such as `serializable`, would find a workload's lost writes if there were final reads."""
    if file.order is not None:  # an order ends with its last step, unless it asks for more
        return False
    names = (split_check_name(check)[0] for check in _named_checks(file))
    models = {model for name in names if name in CHECKERS for model in CHECKERS[name].finds_losses_in}
    return bool(models) and any(workload.settings.model in models for workload in workloads_of(file))


def _named_checks(file: ExperimentFile) -> list[str]:
    """Those under `check`, and those that expectations name."""
    return [*built_in_checks(file), *(line.checker for line in _lines(file) if line.checker is not None)]


def _lines(file: ExperimentFile) -> Iterator[expect.Expectation]:
    """The expectations of a file, and a line for the metric of each claim."""
    of_claims = (f"{claim.metric} == 0" for claim in file.claim if claim.metric)
    for text in (*file.expect, *of_claims):
        with suppress(expect.MalformedExpectation):  # other checks report it
            yield expect.parse(text)
