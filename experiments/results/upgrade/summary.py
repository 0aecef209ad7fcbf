"""Upgrades a run's summary. An older format may lack any of these parts:

metrics            Some may also follow older definitions. They are measured from the recording, and kept in the cache.
effects.users      They are measured from the history.
effects.steps      The steps that fell short are found from the skips among the events.
effects.commands   Their outcomes are found from the events, and so are their bars in the timeline.
impact             It may also follow older rules. The harms are measured from the evidence, and kept in the cache.

A run that failed or was cut off may lack the same parts, and gets them in the same way.
"""

from contextlib import suppress
from functools import partial

from msgspec.structs import replace

from splitbrain.experiments.define.plan.fault_traits import gives_commands
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.impact.runs import with_checks_and_doubles
from splitbrain.experiments.results.store import StoredRun, StoreError, Summary
from splitbrain.experiments.results.store.derived import remembered
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.other_releases import corrected
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.store.summary import Effects


def upgraded_summary(run: StoredRun) -> Summary | None:
    """A run's summary in today's format, except for the parts that need a file which can't be read.

    Each step leaves a summary as it is if that has the part already.
    """
    if (summary := run.summary) is None:
        return None
    for complete in (_with_metrics, _with_users, _with_steps, _with_commands, _with_harms):
        with suppress(StoreError):
            summary = complete(run, summary)
            run = replace(run, summary=summary)
    return summary


def _with_metrics(run: StoredRun, summary: Summary) -> Summary:
    return corrected(run.path, summary)


def _with_users(run: StoredRun, summary: Summary) -> Summary:
    """The summary with `users` in its effects."""
    if summary.users:
        return summary
    from splitbrain.experiments.results.overview.users import users_of  # lazy: few runs need them
    from splitbrain.experiments.results.store.users import load_table

    return replace(summary, effects=replace(summary.effects or Effects(), users=users_of(load_table(run))))


def _with_steps(run: StoredRun, summary: Summary) -> Summary:
    """The summary with a record of each step that was skipped."""
    effects = summary.effects
    if effects is None or effects.steps is not None or not run.plan.chaos:
        return summary
    if effects.injected and not effects.remarks:  # each skipped step left a remark, so most runs need not be read
        return summary
    from splitbrain.experiments.results.judge.unkeyed_steps import unkeyed_records  # lazy: few runs need it

    return replace(summary, effects=replace(effects, steps=unkeyed_records(run.plan, recording_of(run))))


def _with_commands(run: StoredRun, summary: Summary) -> Summary:
    """The summary with the outcomes of the operator's commands, and with their titles and bars in its timeline."""
    effects = summary.effects
    if effects is None or effects.commands is not None or not run.plan.chaos:
        return summary
    if not gives_commands(run.plan):
        return summary
    from splitbrain.experiments.measure.recording.fault_hits import hits  # lazy: few runs need them
    from splitbrain.experiments.measure.recording.final_phase import before_final_wait
    from splitbrain.experiments.results.overview.command_records import command_records
    from splitbrain.experiments.results.overview.fault_bars import with_faults

    recording = recording_of(run)
    effects = replace(effects, commands=command_records(run.plan, recording))
    if effects.timeline is not None:
        measured = before_final_wait(recording)
        effects = replace(effects, timeline=with_faults(effects.timeline, measured, list(hits(measured))))
    return replace(summary, effects=effects)


def _with_harms(run: StoredRun, summary: Summary) -> Summary:
    """The summary with its harms by today's rules."""
    if summary.impact and not summary.impact.is_outdated:
        return summary
    impact = remembered([run.path], "harms", Impact | None, partial(_measured_impact, run))
    if impact is None:
        return summary
    return with_checks_and_doubles(replace(summary, impact=impact))


def _measured_impact(run: StoredRun) -> Impact | None:
    """None if the run can't be read."""
    from splitbrain.experiments.results.harms.losses.lacking import with_differing_reads  # lazy: they import numpy
    from splitbrain.experiments.results.impact.run_impact import impact_of

    if (evidence := stored_evidence(run.path)) is None:
        return None
    impact = impact_of(run.plan, evidence)
    if run.plan.final is not None:  # the evidence does not show how the final reads differ
        with suppress(StoreError):
            return with_differing_reads(impact, recording_of(run))
    return impact
