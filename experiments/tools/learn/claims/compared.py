"""Tests the claim that `compare` names the changed setting and distinguishes a change from noise."""

from collections.abc import Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare import Comparison, by_point, compare_sides
from splitbrain.experiments.compare.comparison import CHANGES, MetricRow
from splitbrain.experiments.compare.words import assessment
from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.tools.learn.claims.runs import Runs, stored
from splitbrain.experiments.tools.learn.claims.statement import custom_statement

BASELINE, SLOWER, UNRELATED = "before", "slower", "unrelated"  # variants of the experiment
SETTING = "cluster.cpu.message"  # the setting that the variant `slower` changes
METRIC = "latency_p50_ms"
OF_A_RUN = ("variant", "seed")  # these identify a run and are not settings; seeds differ if a run was lost
UNJUDGED = ("unknown", "not comparable", "no noise estimate")


def statements(claim: str, runs: Runs) -> Sequence[JudgedClaim]:
    """The verdicts on comparing the baseline with a change that matters, and with one that does not."""
    slower, unrelated = _compared(runs, SLOWER), _compared(runs, UNRELATED)
    real = _change(claim, "a change that costs time is distinguished from noise", slower, is_real=True)
    setting = _setting(claim, "the comparison names the one setting that differs", slower)
    noise = _change(claim, "a change that costs nothing is not reported as one", unrelated, is_real=False)
    change = "change of the latency p50, with its 95% interval"
    return [
        replace(real, headline=True, measures=change, input="a busy leader needs 9% more CPU time for each message"),
        replace(setting, measures="settings that it names"),
        replace(noise, headline=True, measures=change, input="a longer election timeout, in runs without a fault"),
    ]


def _compared(runs: Runs, variant: str) -> Comparison | None:
    """Compare a variant with the baseline; None if either has no run."""
    sides = by_point(stored([run for run in runs if run[0].variant in (BASELINE, variant)]))
    return compare_sides(sides, metrics=[METRIC], with_shift=False) if len(sides) == 2 else None


def _setting(claim: str, says: str, comparison: Comparison | None) -> JudgedClaim:
    expected = f"only {SETTING}"
    if comparison is None:
        return custom_statement(claim, says, figure=expected, found="no runs", holds=None, runs=0)
    paths = [
        difference.path
        for difference in comparison.differs
        if difference.kind == "parameter" and difference.path not in OF_A_RUN
    ]
    runs = sum(len(side.runs) for side in comparison.sides)
    return custom_statement(claim, says, figure=expected, found=", ".join(paths), holds=paths == [SETTING], runs=runs)


def _change(claim: str, says: str, comparison: Comparison | None, *, is_real: bool) -> JudgedClaim:
    expected = "worse" if is_real else "not worse"
    if comparison is None:
        return custom_statement(claim, says, figure=expected, found="no runs", holds=None, runs=0)
    (row,) = comparison.shown
    lacks_runs = row.word == "too few runs to say" and any(side.too_small for side in comparison.sides)
    is_as_expected = row.word == "worse" if is_real else row.word not in CHANGES
    holds = None if lacks_runs or row.word in UNJUDGED else is_as_expected
    return custom_statement(claim, says, figure=expected, found=_text(row), holds=holds, runs=row.runs_a + row.runs_b)


def _text(row: MetricRow) -> str:
    """The change of the metric with its 95% interval, as `worse: +22% (+18% to +27%)`."""
    if row.ratio is None or row.low is None or row.high is None:
        return row.word
    return f"{assessment(row)}: {row.ratio - 1:+z.0%} ({row.low - 1:+z.0%} to {row.high - 1:+z.0%})"
