"""The decision of `compare --fail-on`, with its reason."""

from collections.abc import Sequence
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.comparison import CHANGES, Comparison
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.outcome import SideVerdict, verdicts_of
from splitbrain.experiments.compare.sentences import clause, quoted
from splitbrain.experiments.compare.words import MOST_SEEDS, listed

USUAL_SEEDS = 8  # which confirm most changes


class Gate(NamedTuple):
    """Whether a comparison passes. An undecided one does, since equal systems are often undecided too."""

    outcome: Literal["passed", "undecided", "failed"]
    reason: str
    cause: tuple[str, Finding] | None = None  # of a failure: a side's letter, and the finding that the reason quotes

    def __str__(self) -> str:
        return f"gate {self.outcome}: {self.reason}"

    def to_json(self) -> dict[str, str]:
        return {"outcome": self.outcome, "reason": self.reason}


def gate_of(comparison: Comparison, fail_on: str) -> Gate:
    """Decide a comparison by its verdicts. `fail_on` is "worse" or "change"."""
    failing_words = ("worse",) if fail_on == "worse" else CHANGES
    verb = "got worse" if fail_on == "worse" else "changed"
    verdicts = verdicts_of(comparison)
    if failure := _failure(verdicts, failing_words, verb):
        return failure
    if comparison.lost:
        return Gate("failed", "runs are missing")
    if gaps := [gap for verdict in verdicts for gap in verdict.not_compared]:
        return Gate("undecided", ". Also, ".join(dict.fromkeys(gaps)))

    open_titles: list[str] = []
    for verdict in verdicts:
        open_titles += [finding.title for finding in verdict.possible if finding.word in failing_words]
    for verdict in verdicts:
        if fail_on == "worse":
            open_titles += verdict.may_be_worse
        else:
            open_titles += [question.title for question in verdict.undecided]
    if open_titles:
        whether = f"whether {listed(list(dict.fromkeys(open_titles)))} {verb}"
        return Gate("undecided", f"too few runs to decide {whether}; {_remedy(verdicts)}{_hint_on_pairs(comparison)}")
    return Gate("passed", f"nothing {verb}")


def _failure(verdicts: Sequence[SideVerdict], failing_words: Sequence[str], verb: str) -> Gate | None:
    """A failed gate that quotes the first side with such a change and names the others; None if no side has one."""
    failures = []
    for word in failing_words:
        for verdict in verdicts:
            if findings := verdict.gated(word):
                failures.append((verdict, findings))
    if not failures:
        return None
    first, findings = failures[0]
    cause = quoted(findings, first.of)[0]
    reason = f"{first.side} {clause(cause, first.of)}"
    if cause.is_unearned:
        reason += ", under unequal faults"
    _, *other_sides = dict.fromkeys(verdict.side for verdict, _ in failures)
    if other_sides:
        reason += f"; {listed(other_sides)} {verb} too"
    return Gate("failed", reason, (first.of, cause))


def _hint_on_pairs(comparison: Comparison) -> str:
    """Advice to use the same seeds, which takes most of the noise out of a comparison; empty if the sides do."""
    are_paired = all(matched.paired for part in comparison.parts for matched in part.matched.values())
    return "" if are_paired else "; with the same seeds on both sides, fewer do"


def _remedy(verdicts: Sequence[SideVerdict]) -> str:
    """How many seeds would decide. Without an estimate of the noise, it can only suggest a number."""
    needed = max(verdict.seeds_needed for verdict in verdicts)
    if needed > MOST_SEEDS:
        return f"that would take more than {MOST_SEEDS} seeds"
    if needed:
        return f"about {needed} seeds would decide"
    return f"try {max(USUAL_SEEDS, 2 * min(verdict.seeds for verdict in verdicts))} seeds"
