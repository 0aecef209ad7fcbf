"""Compares the verdicts of checkers and expectations on two sides, and tests whether a change exceeds chance.

A file can violate an expectation with some seeds only, so a violation on one side alone need not be a change. It counts
without a test if it is a counterexample (`_is_counterexample`); otherwise the seeds with a violation are tested, in
one family with the metrics.

Source: Fisher's exact test, and for pairs the sign test (McNemar, Psychometrika 12, 1947).
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from math import comb
from statistics import fmean
from typing import Literal, get_args

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import JudgedRow, JudgedWord, Valid
from splitbrain.experiments.compare.metrics.estimate import ALPHA
from splitbrain.experiments.compare.metrics.one_sided import differ_in_design
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.results.store import StoredRun

JUDGED_ORDER: tuple[JudgedWord, ...] = get_args(JudgedWord)
_Kind = Literal["check", "expect"]
_Verdicts = Sequence[tuple[int, Valid]]  # for one side: (seed, verdict) of each run that has the verdict


def matched_rows(matched: Mapping[str, Matched], *, other_tests: int = 0) -> Iterator[JudgedRow]:
    """Each checker and each expectation with its verdicts on each side; changed ones come first.

    Runs without a partner are left out here too: more seeds find more, even with equal code.

    Args:
        other_tests: the number of metrics that are tested in the same family.
    """
    rows = [row for letter, runs in matched.items() for row in _rows(letter, runs)]
    tests = other_tests + sum(row.p is not None for row in rows)
    rows = [_corrected(row, tests) for row in rows]
    return iter(sorted(rows, key=lambda row: (JUDGED_ORDER.index(row.word), row.kind, row.of)))


def _rows(letter: str, matched: Matched) -> Iterator[JudgedRow]:
    """The rows of one side, classified as if each test were significant; `_corrected` revises those that are not."""
    baseline, side = _verdicts_by_name(matched.a), _verdicts_by_name(matched.b)
    for kind, name in baseline | side:
        a, b = baseline.get((kind, name), []), side.get((kind, name), [])
        counts_a, counts_b = _counts(a), _counts(b)
        before, after = _verdict_of_side(counts_a), _verdict_of_side(counts_b)
        word = _change_ignoring_chance(before, after)
        p = None
        varies_within_a_side = len(counts_a) > 1 or len(counts_b) > 1
        if before is False and after is False and varies_within_a_side:
            word, p = tested_violations(a, b, paired=matched.paired)
        elif word in ("worse", "better") and not _is_counterexample(kind, matched):
            _, p = tested_violations(a, b, paired=matched.paired)
        yield JudgedRow(
            name=name, kind=kind, of=letter, a=before, b=after, word=word, counts_a=counts_a, counts_b=counts_b, p=p
        )


def _verdicts_by_name(runs: Sequence[StoredRun]) -> dict[tuple[_Kind, str], list[tuple[int, Valid]]]:
    """For each checker and expectation, the seed and the result of each run that has it."""
    verdicts: dict[tuple[_Kind, str], list[tuple[int, Valid]]] = {}
    for run in runs:
        if run.summary is None:
            continue
        for name, verdict in run.summary.verdicts.items():
            verdicts.setdefault(("check", name), []).append((run.plan.seed, verdict.valid))
        distinct_lines = {line.text: line.holds for line in run.summary.expect}
        for text, holds in distinct_lines.items():
            verdicts.setdefault(("expect", text), []).append((run.plan.seed, holds))
    return verdicts


def _is_counterexample(kind: str, matched: Matched) -> bool:
    """Whether a violation on one side alone counts however rare it is.

    In repeatable runs equal sides give equal verdicts for the same seed. And after a change of a setting or the code,
    one violation of a checker is too serious to be put down to chance.
    """
    return matched.is_controlled or (kind == "check" and differ_in_design(matched))


def tested_violations(a: _Verdicts, b: _Verdicts, *, paired: bool) -> tuple[JudgedWord, float]:
    """The direction in which violations changed, and the two-sided p-value of that over the seeds.

    If six paired seeds are violated on side b alone, that is `worse` with p = 2 / 2**6, like six equal coin tosses.
    """
    before, after = _violated_shares(a), _violated_shares(b)
    # `ways[n]` counts the equally likely outcomes in which n seeds speak against side b; `observed` is the actual n.
    if paired:
        changes = [after[seed] - share for seed, share in before.items() if seed in after and after[seed] != share]
        observed = sum(change > 0 for change in changes)
        ways = [comb(len(changes), count) for count in range(len(changes) + 1)]
    else:
        observed = sum(share > 0 for share in after.values())
        violations = observed + sum(share > 0 for share in before.values())
        ways = [comb(len(after), count) * comb(len(before), violations - count) for count in range(violations + 1)]
    at_least, at_most = sum(ways[observed:]), sum(ways[: observed + 1])
    word: JudgedWord = "worse" if at_least < at_most else "better"
    return word, min(1.0, 2 * min(at_least, at_most) / sum(ways))


def _violated_shares(verdicts: _Verdicts) -> dict[int, float]:
    """Seed -> the share of its runs with a violation, among those whose verdict is known."""
    seeds: dict[int, list[bool]] = {}
    for seed, valid in verdicts:
        if valid != "unknown":
            seeds.setdefault(seed, []).append(valid is False)
    return {seed: fmean(runs) for seed, runs in seeds.items()}


def _corrected(row: JudgedRow, tests: int) -> JudgedRow:
    """Withdraw a change that is not significant after Bonferroni's correction for `tests` tests."""
    if row.p is None or row.p * tests <= ALPHA:
        return row
    if row.a is False and row.b is False:
        return replace(row, word="same")
    return replace(row, word="unknown", note="may be chance")


def _counts(verdicts: _Verdicts) -> dict[str, int]:
    """The number of runs with each verdict, by "true", "false" and "unknown"; empty if no run has one."""
    return dict(Counter(str(valid).lower() for _, valid in verdicts))


def _verdict_of_side(counts: Mapping[str, int]) -> Valid:
    """The verdict of a side: violated if any run violates it."""
    if not counts:
        return None
    if "false" in counts:
        return False
    return "unknown" if "unknown" in counts else True


def _change_ignoring_chance(before: Valid, after: Valid) -> JudgedWord:
    """A new violation is worse, and two sides that both have one are the same."""
    if before is None or after is None:
        return "not comparable"
    if after is False:
        return "same" if before is False else "worse"
    if "unknown" in (before, after):
        return "unknown"
    return "better" if before is False else "same"
