"""The verdict of a checker on a run: valid, invalid or unknown, and why."""

from collections.abc import Iterable
from itertools import islice
from typing import Any, Literal

import msgspec

from splitbrain.experiments.measure.checkers.violation import Violation, bounded

MOST_VIOLATIONS = 20
NO_FINAL_PHASE = "the run has no final reads; run its file again, with this check or expectation"


class Verdict(msgspec.Struct, frozen=True, kw_only=True):
    """The result of one check. `unknown` satisfies no expectation: a run that tests nothing has not passed."""

    valid: bool | Literal["unknown"]
    checked: int  # number of operations, leaders, entries, ... that it checked
    method: str = ""  # the algorithm that ran
    reason: str = ""  # one sentence: why it is invalid or unknown, with the nodes and operations named
    evidence: dict[str, Any] = {}  # plain values for programs
    violations: tuple[Violation, ...] = ()  # what it is about, as data: at most 20, those of the reason first
    suspected: Violation | None = None  # if it is unknown because the last reads came too soon: what they show

    def __post_init__(self) -> None:
        if wrong := [violation for violation in self.violations if not isinstance(violation, Violation)]:
            raise TypeError(f"Verdict: violations has {wrong[0]!r}; give a Violation for each case")
        ordered = sorted(self.violations, key=lambda violation: not violation.in_reason)
        msgspec.structs.force_setattr(self, "violations", tuple(map(bounded, ordered[:MOST_VIOLATIONS])))


def worst_of(verdicts: Iterable[Verdict]) -> Verdict:
    """The first invalid verdict, or else the first unknown one, or else the first."""
    return min(verdicts, key=lambda verdict: (False, "unknown", True).index(verdict.valid))


def first_in_reason(violations: Iterable[Violation]) -> tuple[Violation, ...]:
    """The violations of a verdict whose reason describes only the first of them."""
    listed = enumerate(islice(violations, MOST_VIOLATIONS))
    return tuple(msgspec.structs.replace(violation, in_reason=not number) for number, violation in listed)
