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
    failing, verb = (("worse",), "got worse") if fail_on == "worse" else (CHANGES, "changed")
    verdicts = verdicts_of(comparison)
    if failed := [(verdict, found) for word in failing for verdict in verdicts if (found := verdict.gated(word))]:
        verdict, found = failed[0]
        others = list(dict.fromkeys(other.side for other, _ in failed))[1:]
        first = quoted(found, verdict.of)[0]
        reason = f"{verdict.side} {clause(first, verdict.of)}" + ", under unequal faults" * first.is_unearned
        return Gate("failed", f"{reason}; {listed(others)} {verb} too" if others else reason, (verdict.of, first))
    if comparison.lost:
        return Gate("failed", "runs are missing")
    if gaps := dict.fromkeys(gap for verdict in verdicts for gap in verdict.not_compared):
        return Gate("undecided", ". Also, ".join(gaps))
    names = [finding.title for verdict in verdicts for finding in verdict.possible if finding.word in failing]
    for verdict in verdicts:
        names += verdict.may_be_worse if fail_on == "worse" else [question.title for question in verdict.undecided]
    if names:
        question = f"whether {listed(list(dict.fromkeys(names)))} {verb}"
        return Gate("undecided", f"too few runs to decide {question}; {_remedy(verdicts)}{_on_pairs(comparison)}")
    return Gate("passed", f"nothing {verb}")


def _on_pairs(comparison: Comparison) -> str:
    """The same seeds take most of the noise out of a comparison."""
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
