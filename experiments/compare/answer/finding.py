"""A finding: a change of one side against the baseline, in one form for checks, metrics and what users saw."""

from collections.abc import Callable, Mapping
from typing import Any, Literal, NamedTuple

import msgspec

from splitbrain.experiments.compare.answer.minority import Minority
from splitbrain.experiments.compare.metrics.anomalies import AnomalyKind
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users.measures import DOWNTIME, SERVED, Measure
from splitbrain.experiments.compare.users.user_changes import Certainty

NEARLY_LARGEST = 0.8  # a change with this share of the largest may stand for it, if it is plainer


class Quote(NamedTuple):
    """A plain number of whole runs, of the baseline and of a side. The table above the sentence has it too."""

    clause: str  # for a sentence: `has a total outage of 3 s, not 6 s (kill)`
    title: str  # for a row that has only these figures: `total outage (kill)`
    baseline_text: str  # `6 s`
    side_text: str  # `3 s`
    baseline_harm: float  # the figure as a number; the higher, the worse
    side_harm: float
    is_in_table: bool = False  # whether the table has these figures without such a row


class Finding(NamedTuple):
    """A change that a test found."""

    word: str  # worse, better or changed
    certainty: Certainty
    kind: Literal["check", "expect", "metric", "users"]
    name: str  # of the check, the expectation, the metric or the measure
    title: str  # that name for people
    texts: Mapping[str, str]  # each side's value, by letter; a downtime is given as the share of requests served
    values: tuple[float | None, ...]  # the baseline's median and this side's; of a check, the runs that fail it
    point: str = ""  # the scenario, variant or matrix point, if the sides share several
    measure: Measure | None = None  # what was measured, if the kind is `users`
    anomaly: AnomalyKind | None = None  # what the metric counts, if that should never happen
    users: str = ""  # `reads from eu-west-1`; empty for all
    when: str = ""  # `during crash (5 to 10 s)`; empty for the whole run
    size: float = 0.0  # the levels that the measure moved (`users/measures.py`)
    amount: float = 0.0  # the same in the measure's own unit
    has_others: bool = False  # whether the measure moved the same way for further users
    quote: Quote | None = None  # if a plain number shows the change
    is_calm: bool = False  # whether its runs have no faults
    is_cut: bool = False  # whether its runs have different measured times, of which only the shared one is compared
    is_unearned: bool = False  # whether it favours a side that was spared a step of the faults
    in_runs: str = ""  # `in 2 of 5 runs` if the change rests on so few; `texts` then has their values
    minority: Minority | None = None  # those values as numbers; a check has none
    has_lag: bool = False  # whether the machine's lag leaves one of its values open

    @property
    def is_confirmed(self) -> bool:
        """Whether it is at least probable. Only then does it count in a gate."""
        return self.certainty > Certainty.POSSIBLE

    @property
    def is_of_safety(self) -> bool:
        """Whether it is about a check or an anomaly."""
        return self.kind == "check" or self.anomaly is not None

    @property
    def metric(self) -> str:
        """The name of the metric that changed, with any labels; empty if the finding is of another kind."""
        return self.name if self.kind == "metric" else ""

    @property
    def subject(self) -> str:
        """The title of the values in `texts`. It differs from `title` only for a downtime."""
        return SERVED.title if self.measure is DOWNTIME else self.title

    @property
    def label(self) -> str:
        """What changed, for whom, where and when: `latency p99, reads from eu-west-1, during crash (5 to 10 s)`."""
        in_runs = self.in_runs if self.minority else ""  # the texts of a check count its runs
        return ", ".join(text for text in (self.subject, self.users, self.point, self.when, in_runs) if text)

    @property
    def rank(self) -> tuple[bool, bool, float, float, str]:
        """A key that sorts confirmed findings first; among them checks and anomalies; and then the largest."""
        baseline_value, side_value = self.values
        # A finding on users has a `size` instead, which can be compared between measures.
        difference = 0 if self.measure else abs((side_value or 0) - (baseline_value or 0))
        return not self.is_confirmed, not self.is_of_safety, -self.size, -difference, self.label

    def of_minority(self, minority: Minority | None, letter: str, number: Callable[[float], str]) -> Finding:
        """The finding with the values of the few seeds that it rests on, if it does. `number` formats one value."""
        if minority is None or number(minority.a) == number(minority.b):
            return self
        texts = {BASELINE: number(minority.a), letter: number(minority.b)}
        return self._replace(texts=texts, in_runs=minority.in_runs, minority=minority)

    def has_figures(self, letter: str) -> bool:
        """Whether a sentence has figures to quote that differ between the baseline and the side with this letter."""
        return not self.has_lag and (self.quote is not None or self.texts.get(BASELINE) != self.texts.get(letter))

    def to_json(self) -> dict[str, Any]:
        """The finding as plain values."""
        baseline_value, side_value = self.values
        return {
            "kind": self.kind,
            "name": self.name,
            "users": self.users,
            "point": self.point,
            "when": self.when,
            "certainty": self.certainty.name.lower(),
            "a": baseline_value,
            "b": side_value,
            "minority": msgspec.to_builtins(self.minority),
        }
