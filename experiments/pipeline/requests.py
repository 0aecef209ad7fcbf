"""Reads the requests of one run, for the strips of its page and for its exported series."""

from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.impact.run_impact import impact_of
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Impact

if TYPE_CHECKING:
    from splitbrain.experiments.views.exporters.openmetrics import Series


def evidence_and_impact(folder: Path, summary: Summary | None) -> tuple[Evidence, Impact] | None:
    """None if the folder can't be read. Harms that the summary lacks are measured against the run's start."""
    if (evidence := stored_evidence(folder)) is None:
        return None
    if summary and summary.impact:
        return evidence, summary.impact
    return evidence, impact_of(open_run(folder).plan, evidence)


def with_classes(series: Series, run: str, folder: Path, summary: Summary | None) -> Series:
    """A run's series with the counters of its requests by class; unchanged if its folder can't be read."""
    from splitbrain.experiments.views.exporters.request_classes import (
        with_class_counters,  # lazy: a page needs no exporter
    )

    if (measured := evidence_and_impact(folder, summary)) is None:
        return series
    evidence, impact = measured
    return with_class_counters(series, run, evidence=evidence, impact=impact)
