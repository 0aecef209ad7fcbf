"""Judges a stored run again. If the run is not trusted, verdicts that need user code are the stored ones."""

from collections.abc import Iterator
from functools import partial

from splitbrain.experiments.define.plan.stored import StoredPlan
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.impact.runs import impact_in
from splitbrain.experiments.results.judge import Judged, judge_run
from splitbrain.experiments.results.judge.judge import PRIVATE_STATE, with_stored, with_verdicts
from splitbrain.experiments.results.judge.verdicts import stored_verdict
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.run.crash_points import NAME, why_no_crash_points, with_crash_points

CRASH_POINTS = "the crash points execute the Python files that the run names"
INEXACT = "the record alone gives another one, and the run's release did not describe the classes that the run names"


def recheck(stored: StoredRun, recording: Recording) -> Judged:
    """The verdicts, metrics and expectations of a stored run, from its recording."""
    plan = stored.plan
    too_small = stored.stored_summary is not None and stored.stored_summary.too_small
    judge = partial(judge_run, plan, recording, too_small=too_small, impact_of=partial(impact_in, plan, recording))
    judged = judge()
    if disputed := dict(_disputed(stored, recording, judged)):
        judged = judge(known=judged.verdicts | disputed)
        judged = with_stored(judged, disputed, INEXACT, recording)
    if stored.stored_summary is not None and (verdict := stored.stored_summary.verdicts.get(PRIVATE_STATE)) is not None:
        judged = with_verdicts(judged, {PRIVATE_STATE: verdict})  # the recording has nothing on it
    if not plan.crash_points or why_no_crash_points(plan) is not None or stored.state != "complete":
        return judged
    models = (options.get("model") for options in plan.check_options.values())
    names_files = isinstance(plan, StoredPlan) or plan.own_functions or any(":" in str(model) for model in models)
    if stored.is_trusted or not names_files:
        return with_crash_points(plan, judged)
    judged = with_verdicts(judged, {NAME: stored_verdict(NAME, recording)})
    return with_stored(judged, [NAME], CRASH_POINTS, recording)


def new_violations(stored: StoredRun, judged: Judged) -> Iterator[str]:
    """A note for each check that has become invalid in a run without checksums, where damage may go unnoticed."""
    if stored.origin.checksums or stored.stored_summary is None:
        return
    for name, verdict in stored.stored_summary.verdicts.items():
        if verdict.valid is True and judged.verdicts.get(name, verdict).valid is False:
            yield (
                f"{name} passed when the run ended: the checker has changed since, or the run is damaged; "
                "it has no checksums, so compare it with its source"
            )


def _disputed(stored: StoredRun, recording: Recording, judged: Judged) -> Iterator[tuple[str, Verdict]]:
    """The stored verdicts that differ from the new ones, if missing facts on the run's classes may explain that."""
    plan = stored.plan
    if not isinstance(plan, StoredPlan) or plan.classes.is_exact or stored.stored_summary is None:
        return
    planned = {name: options.get("within") for name, options in plan.check_options.items()}
    for name, verdict in stored.stored_summary.verdicts.items():
        is_unchecked = name.partition(" of ")[0] == "invariants" and not recording.looked  # the run did not check them
        is_same_question = recording.within_ns.get(name) == planned.get(name)
        if judged.verdicts.get(name, verdict).valid != verdict.valid and is_same_question and not is_unchecked:
            yield name, verdict
