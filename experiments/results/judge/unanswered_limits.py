"""Says when a limit on a latency percentile is unmet because of the requests that got no answer."""

from collections.abc import Sequence

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.limits import with_failures
from splitbrain.experiments.text.plurals import counted


def why_unanswered(line: expect.Expectation, runs: Sequence[expect.GroupRun]) -> str:
    """The reason with its remedy; empty if a line holds, is no such limit, or the answers alone break it."""
    if (percentile := expect.limited_percentile(line.claim)) is None:
        return ""
    holds, _, _ = expect.judge_group(line, runs)
    answers = [run._replace(metrics={**run.metrics, f"failed{percentile.labels}": 0}) for run in runs]
    holds_of_answers, _, _ = expect.judge_group(line, answers)
    if holds is True or holds_of_answers in (False, holds):
        return ""

    in_each_run = line._replace(share=None)
    unmet = [run for run in runs if _is_about(line, run) and expect.judge_group(in_each_run, [run])[0] is not True]
    counts = list(filter(None, (with_failures(percentile, run.metrics) for run in unmet)))
    failed, due = sum(count.failed for count in counts), sum(count.due for count in counts)
    requests = f"{failed:,} of {counted(due, 'request')}"
    where = f" in {counted(len(counts), 'run')}" if len(runs) > 1 else ""
    effect = "which counts as too slow" if holds is False else "which may be too many"
    if holds == "unknown" and any(run.without_lag for run in unmet):
        effect = "perhaps because the machine was too small"
    remedy = f"`{percentile._replace(of_answers=True)}` limits only the answered requests"
    return f"{requests}{where} got no response, {effect} ({remedy})"


def _is_about(line: expect.Expectation, run: expect.GroupRun) -> bool:
    variants = line.variants or [reference.variant for reference in line.references if reference.variant]
    return not variants or run.variant in variants
