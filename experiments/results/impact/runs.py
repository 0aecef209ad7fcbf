"""Gives runs their harms.

A summary stores the harms as measured against the time before the run's faults, since a run knows no other run. Views
measure them again against a *calm* run, which is one of the same design and seed without faults.

  impact_of_new_run  for a run that has just ended. It also stores the *evidence*: what periods need of a recording.
  impact_in          the same for a run that has no verdicts yet. It stores nothing.
  against_calm       for several runs, of which some may be calm.

The last measures from the stored evidence, and `remembered` keeps its results for the next command. Most imports
are inside the functions, since showing a summary must not import numpy.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.runs import Run, calm_runs
from splitbrain.experiments.results.impact.checks_and_doubles import with_checks, with_doubles
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Impact

if TYPE_CHECKING:  # they import numpy
    from splitbrain.experiments.measure.recording import Recording
    from splitbrain.experiments.results.impact.run_impact import Calm


def impact_of_new_run(folder: Path, plan: Plan, recording: Recording, metrics: Mapping[str, float]) -> Impact:
    """The harms of a run that has just ended, except its checks and doubles. Raises OSError."""
    from splitbrain.experiments.results.harms.evidence.file import write_evidence
    from splitbrain.experiments.results.harms.evidence.gather import evidence_of
    from splitbrain.experiments.results.impact.run_impact import impact_of

    evidence = evidence_of(plan, recording, metrics)
    write_evidence(folder, evidence)
    impact = impact_of(plan, evidence)
    if plan.final is None:
        return impact
    from splitbrain.experiments.results.harms.losses.lacking import with_differing_reads

    return with_differing_reads(impact, recording)


def impact_in(plan: Plan, recording: Recording, metrics: Mapping[str, float]) -> Impact:
    """The harms to the requests of a run that is still being judged."""
    from splitbrain.experiments.results.harms.evidence.gather import evidence_of
    from splitbrain.experiments.results.impact.run_impact import impact_of

    return impact_of(plan, evidence_of(plan, recording, metrics))


def with_checks_and_doubles(summary: Summary, calm: Summary | None = None) -> Summary:
    """A summary with the harms that follow from its verdicts and its metrics."""
    return with_doubles(with_checks(summary, calm), calm)


def against_calm(runs: Iterable[Run]) -> list[Run]:
    """The runs, each measured against its calm run, if that is among them."""
    runs = list(runs)
    calm_by_run = calm_runs(runs)
    if not any(calm_by_run):
        return runs
    from splitbrain.experiments.results.store.derived import remembered  # lazy: a single run has no calm one

    plan_by_folder = {calm.summary.dir: calm.plan for calm in calm_by_run if calm}

    @cache
    def calm_in(folder: str) -> Calm | None:
        from splitbrain.experiments.results.impact.run_impact import calm_of

        evidence = stored_evidence(Path(folder))
        return calm_of(plan_by_folder[folder], evidence) if evidence else None

    def impact_against(run: Run, calm_folder: str) -> Impact | None:
        from splitbrain.experiments.results.impact.run_impact import impact_of

        if calm_in(calm_folder) is None or (evidence := stored_evidence(Path(run.summary.dir))) is None:
            return None
        return impact_of(run.plan, evidence, calm_in(calm_folder))

    def measured(run: Run, calm: Run | None) -> Run:
        if calm is None or run.impact.is_against_calm:
            return run
        folders = Path(run.summary.dir), Path(calm.summary.dir)
        measure = partial(impact_against, run, calm.summary.dir)
        if (impact := remembered(folders, "harms against the calm run", Impact | None, measure)) is None:
            return run
        impact = replace(impact, lacking=run.impact.lacking, items_back=run.impact.items_back)
        return Run(run.plan, with_checks_and_doubles(replace(run.summary, impact=impact), calm.summary))

    return list(map(measured, runs, calm_by_run))
