"""A change of one side against the baseline, in one form for checks, metrics and users."""

from collections.abc import Mapping
from math import isfinite
from typing import Any, Literal, NamedTuple

from splitbrain.experiments.compare.anomalies import AnomalyKind
from splitbrain.experiments.compare.measures import DOWNTIME, SERVED, Measure
from splitbrain.experiments.compare.user_changes import Certainty


class Quote(NamedTuple):
    """A finding in the words and figures of a row of the table of harms."""

    clause: str  # `gives no answers for 3 s, not 6 s (kill)`
    title: str  # for a row that has only these figures: `no answers (kill)`
    texts: Mapping[str, str]  # the figures of the baseline and of the side, by letter
    is_in_cells: bool = False  # whether the cells spell them out
    is_of_failure: bool = False  # whether a long table may shorten those cells to captions


class Finding(NamedTuple):
    """What a test found."""

    word: str  # one of CHANGES
    certainty: Certainty
    kind: Literal["check", "expect", "metric", "users"]
    name: str  # of the check, the expectation, the metric or the measure
    title: str  # that name for people
    texts: Mapping[str, str]  # the value of each side, by its letter; of downtime, the share served
    values: tuple[float | None, ...]  # the baseline's median and this side's; of a check, the runs that fail it
    point: str = ""  # the scenario, variant or matrix point, if the sides share several
    measure: Measure | None = None  # of users
    anomaly: AnomalyKind | None = None  # if it counts one
    users: str = ""  # `reads from eu-west-1`; empty for all
    when: str = ""  # `during crash (5 to 10 s)`; empty for the whole run
    size: float = 0.0  # the levels that the measure moved, times the share of requests concerned
    has_others: bool = False  # whether it moved the same way for further users
    quote: Quote | None = None  # if a row of the table of harms shows it
    is_calm: bool = False  # whether its runs have no faults
    is_unearned: bool = False  # whether it favours a side that was spared a step

    @property
    def is_confirmed(self) -> bool:
        """Whether it counts in a gate."""
        return self.certainty > Certainty.POSSIBLE

    @property
    def is_of_safety(self) -> bool:
        """Whether it is about a check or an anomaly."""
        return self.kind == "check" or self.anomaly is not None

    @property
    def subject(self) -> str:
        """The title of its `texts`."""
        return SERVED.title if self.measure is DOWNTIME else self.title

    @property
    def label(self) -> str:
        """`latency p99, reads from eu-west-1, during crash (5 to 10 s)`."""
        return ", ".join(filter(None, (self.subject, self.users, self.point, self.when)))

    @property
    def rank(self) -> tuple[bool, bool, float, float, str]:
        """Sorts confirmed findings first; among them checks and anomalies; and then the largest."""
        a, b = (value or 0 for value in self.values)
        difference = 0 if self.measure else abs(b - a)
        return not self.is_confirmed, not self.is_of_safety, -self.size, -difference, self.label

    def has_figures(self, of: str) -> bool:
        """Whether a sentence has figures to quote that differ between the baseline and the side with this letter."""
        return self.quote is not None or self.texts.get("a") != self.texts.get(of)

    def to_json(self) -> dict[str, Any]:
        """Plain values. The latency of requests that got no answer is None."""
        a, b = (value if value is not None and isfinite(value) else None for value in self.values)
        place = {"users": self.users, "point": self.point, "when": self.when}
        return {"kind": self.kind, "name": self.name, **place, "certainty": self.certainty.name.lower(), "a": a, "b": b}
