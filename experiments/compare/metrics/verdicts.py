"""Compares the verdicts of checkers and expectations on two sides, and tests whether a change exceeds chance.

A file can violate an expectation with some seeds only, so a violation on one side alone need not be a change. It counts
without a test if it is a counterexample (`_is_counterexample`); otherwise the seeds with a violation are tested, in
one family with the metrics.

Source: Fisher's exact test, and for pairs the sign test (McNemar, Psychometrika 12, 1947).
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from math import comb
from statistics import fmean
from typing import Literal

import msgspec

from splitbrain.experiments.compare.comparison import JudgedRow, JudgedWord, Valid
from splitbrain.experiments.compare.metrics.estimate import ALPHA
from splitbrain.experiments.compare.metrics.one_sided import differ_in_design
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.results.store import StoredRun

JUDGED_ORDER: tuple[JudgedWord, ...] = ("worse", "better", "unknown", "same", "not comparable")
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
    for kind, verdicts_of_run in _VERDICTS_OF_RUN_BY_KIND.items():
        baseline = _verdicts_by_name(matched.a, verdicts_of_run)
        side = _verdicts_by_name(matched.b, verdicts_of_run)
        for name in baseline | side:
            a, b = baseline.get(name, []), side.get(name, [])
            counts_a, counts_b = _counts(a), _counts(b)
            word = _change_ignoring_chance(counts_a, counts_b)
            p = None
            is_violated_on_both = "false" in counts_a and "false" in counts_b
            varies_within_a_side = len(counts_a) > 1 or len(counts_b) > 1
            if is_violated_on_both and varies_within_a_side:
                word, p = tested_violations(a, b, paired=matched.paired)
            elif word in ("worse", "better") and not _is_counterexample(kind, matched):
                _, p = tested_violations(a, b, paired=matched.paired)
            yield JudgedRow(
                name=name, kind=kind, of=letter, a=_verdict_of_side(counts_a), b=_verdict_of_side(counts_b), word=word,
                counts_a=counts_a, counts_b=counts_b, p=p,
            )  # fmt: skip


def _verdicts_by_name(
    runs: Sequence[StoredRun], verdicts_of_run: Callable[[StoredRun], dict[str, Valid]]
) -> dict[str, list[tuple[int, Valid]]]:
    """For each checker or expectation, the seed and the verdict of each run that has it."""
    verdicts: dict[str, list[tuple[int, Valid]]] = {}
    for run in runs:
        for name, valid in verdicts_of_run(run).items():
            verdicts.setdefault(name, []).append((run.plan.seed, valid))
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
        return msgspec.structs.replace(row, word="same")
    return msgspec.structs.replace(row, word="unknown", note="may be chance")


def _checks(run: StoredRun) -> dict[str, Valid]:
    return {name: verdict.valid for name, verdict in run.summary.verdicts.items()} if run.summary else {}


def _expectations(run: StoredRun) -> dict[str, Valid]:
    return {line.text: line.holds for line in run.summary.expect} if run.summary else {}


_VERDICTS_OF_RUN_BY_KIND: Mapping[Literal["check", "expect"], Callable[[StoredRun], dict[str, Valid]]] = {
    "check": _checks,
    "expect": _expectations,
}


def _counts(verdicts: _Verdicts) -> dict[str, int]:
    """The number of runs with each verdict, by "true", "false" and "unknown"; empty if no run has one."""
    counts: dict[str, int] = {}
    for _, valid in verdicts:
        key = str(valid).lower()
        counts[key] = counts.get(key, 0) + 1
    return counts


def _verdict_of_side(counts: Mapping[str, int]) -> Valid:
    """The verdict of a side: violated if any run violates it."""
    if not counts:
        return None
    if "false" in counts:
        return False
    return "unknown" if "unknown" in counts else True


def _change_ignoring_chance(counts_a: Mapping[str, int], counts_b: Mapping[str, int]) -> JudgedWord:
    """A new violation is worse, and two sides that both have one are the same."""
    before, after = _verdict_of_side(counts_a), _verdict_of_side(counts_b)
    if before is None or after is None:
        return "not comparable"
    if after is False:
        return "same" if before is False else "worse"
    if "unknown" in (before, after):
        return "unknown"
    return "better" if before is False else "same"
