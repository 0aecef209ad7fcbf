"""Says when a limit on a latency is unmet because of the requests that got no answer."""

from collections.abc import Sequence

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.limits import with_failures
from splitbrain.experiments.text.plurals import counted


def why_unanswered(line: expect.Expectation, runs: Sequence[expect.GroupRun]) -> str:
    """The reason with its remedy; empty if a line holds, is no such limit, or the answers alone break it."""
    latencies = expect.limited_latencies(line.claim)
    if not latencies:
        return ""
    holds_of_answers, _, _ = expect.judge_group(expect.of_answers(line, latencies), runs)
    for latency in latencies:
        with_only_it = expect.of_answers(line, [other for other in latencies if other != latency])
        holds, _, _ = expect.judge_group(with_only_it, runs)
        if holds is not True and holds_of_answers not in (False, holds):
            return _reason(with_only_it, latency, runs, is_broken=holds is False)
    return ""


def _reason(
    line: expect.Expectation, latency: expect.Reference, runs: Sequence[expect.GroupRun], *, is_broken: bool
) -> str:
    variants = [latency.variant] if latency.variant else line.variants
    meant = [run for run in runs if not variants or run.variant in variants]
    unmet = [run for run in meant if expect.judge_group(line._replace(share=None), [run])[0] is not True]
    counts = list(filter(None, (with_failures(latency, run.metrics) for run in unmet)))
    where = f" in {counted(len(counts), 'run')}" if len(runs) > 1 else ""
    if any(count.has_omitted for count in counts):
        cause = f"the clients of a closed loop spent time waiting{where}"
    else:
        failed, due = sum(count.failed for count in counts), sum(count.due for count in counts)
        cause = f"{failed:,} of {counted(due, 'request')}{where} got no response"
    effect = "which counts as too slow" if is_broken else "which leaves their latency unknown"
    if not is_broken and any(run.without_lag for run in unmet):
        effect = "perhaps because the machine was too small"
    return f"{cause}, {effect} (`{latency._replace(of_answers=True)}` limits only the answered requests)"
