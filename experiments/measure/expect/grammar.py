"""The grammar of expectations, read by recursive descent; units are checked while reading."""

import math
import re
from collections.abc import Collection
from fractions import Fraction
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.expect.arithmetic import (
    ArithmeticReader,
    MalformedExpectation,
)
from splitbrain.experiments.measure.metric_name import ANSWERED, OF_ANSWERS, MetricName
from splitbrain.experiments.measure.metrics import METRICS, SERVICE, metric_definition
from splitbrain.experiments.measure.metrics.operations import BY, LATENCIES
from splitbrain.experiments.measure.metrics.phases import PHASE_LABELS, STEADY
from splitbrain.experiments.text.near_words import did_you_mean

COMPARISONS = ("<=", ">=", "==", "!=", "<", ">")
SOME = 0.0
"""The share of `in some run`."""

Own: TypeAlias = Collection[str] | None
"""The names of the user's own metrics; None for a line that was validated, in which any name may be one."""


class Dimension(NamedTuple):
    """What a quantity measures: powers of a time (in ms) and of a size (in bytes). Counts and shares have none."""

    time: int = 0
    size: int = 0

    def __str__(self) -> str:
        names = {(0, 0): "a plain number or percentage", (1, 0): "a time", (-1, 0): "a rate", (0, 1): "a size"}
        return names.get((self.time, self.size), f"time^{self.time} size^{self.size}")


PLAIN, TIME, RATE, SIZE = Dimension(), Dimension(time=1), Dimension(time=-1), Dimension(size=1)

UNITS: dict[str, tuple[Fraction, Dimension]] = {  # fractions, so that 57% equals a metric of 0.57 exactly
    "": (Fraction(1), PLAIN),
    "%": (Fraction(1, 100), PLAIN),
    "ns": (Fraction(1, 10**6), TIME),
    "us": (Fraction(1, 10**3), TIME),
    "\u00b5s": (Fraction(1, 10**3), TIME),
    "\u03bcs": (Fraction(1, 10**3), TIME),  # Greek mu, which looks like the micro sign above
    "ms": (Fraction(1), TIME),
    "s": (Fraction(10**3), TIME),
    "min": (Fraction(60 * 10**3), TIME),
    "h": (Fraction(3600 * 10**3), TIME),
    "/s": (Fraction(1, 10**3), RATE),
    "ops/s": (Fraction(1, 10**3), RATE),
    "/min": (Fraction(1, 60 * 10**3), RATE),
    "B": (Fraction(1), SIZE),
    "kB": (Fraction(10**3), SIZE),
    "MB": (Fraction(10**6), SIZE),
    "GB": (Fraction(10**9), SIZE),
    "KiB": (Fraction(2**10), SIZE),
    "MiB": (Fraction(2**20), SIZE),
    "GiB": (Fraction(2**30), SIZE),
    "B/s": (Fraction(1, 10**3), Dimension(-1, 1)),
    "kB/s": (Fraction(1), Dimension(-1, 1)),
    "MB/s": (Fraction(10**3), Dimension(-1, 1)),
}
METRIC_UNITS = {"ms": "ms", "s": "s", "ops/s": "ops/s", "share": "", "count": "", "bytes": "B"}


class Number(NamedTuple):
    """A number in base units."""

    value: float
    dimension: Dimension
    unit: str = ""  # as written


class Reference(NamedTuple):
    """A metric, optionally of one variant."""

    variant: str | None
    name: str
    labels: str  # in brackets and sorted, as in the metric's name; "" if there are none
    of_answers: bool = False  # it has `answered=true`, which is not among `labels`, since the value is the same

    def __str__(self) -> str:
        metric, labels = MetricName.parse(self.name + self.labels)
        name = MetricName(metric, (*labels, OF_ANSWERS) if self.of_answers else labels)
        return f"{self.variant}.{name}" if self.variant else str(name)

    @property
    def dimension(self) -> Dimension:
        return UNITS[METRIC_UNITS[metric_definition(self.name).unit]][1]

    def in_base_units(self, value: float) -> float:
        """Convert a value from the metric's own unit to base units."""
        scale = UNITS[METRIC_UNITS[metric_definition(self.name).unit]][0]
        return value if scale == 1 or not math.isfinite(value) else float(Fraction(value) * scale)


class Arithmetic(NamedTuple):
    """A sum, difference, product or quotient."""

    operator: str
    left: Expression
    right: Expression
    dimension: Dimension


Expression: TypeAlias = Number | Reference | Arithmetic


class Comparison(NamedTuple):
    """Two expressions of one dimension."""

    left: Expression
    operator: str
    right: Expression


class VerdictIs(NamedTuple):
    """The verdict that a checker must give."""

    checker: str
    valid: bool


class Expectation(NamedTuple):
    """One line."""

    text: str
    variants: tuple[str, ...]  # the variants in whose runs it must hold; () for all
    claim: Comparison | VerdictIs
    share: float | None  # the share of runs in which it must hold, and at least one; None: all of them
    scenarios: tuple[str, ...] = ()  # those that it names after `under`

    @property
    def unscoped(self) -> str:
        """Its text without the variants and the scenarios."""
        _, _, body = _scope(self.text)
        return body.strip()

    @property
    def checker(self) -> str | None:
        """The checker that it is about, if any."""
        return self.claim.checker if isinstance(self.claim, VerdictIs) else None

    @property
    def references(self) -> tuple[Reference, ...]:
        """The metrics that it refers to."""
        if isinstance(self.claim, VerdictIs):
            return ()
        return (*references(self.claim.left), *references(self.claim.right))

    @property
    def compares_variants(self) -> bool:
        """Whether it names metrics of several variants."""
        return len({reference.variant for reference in self.references}) > 1

    @property
    def of_group(self) -> bool:
        """Whether it takes several runs to judge."""
        return self.share is not None or any(reference.variant for reference in self.references)


def parse(text: str, own: Own = None) -> Expectation:
    """Read a line. Raises MalformedExpectation."""
    variants, scenarios, body = _scope(text)
    reader = _Reader(body, own)
    claim = reader.claim()
    line = Expectation(text, variants, claim, reader.share_of_runs(), scenarios)
    named = [reference.variant for reference in line.references]
    if any(named) and (not all(named) or variants):
        raise MalformedExpectation("a line that compares variants names one before each metric: cured.latency_p99_ms")
    return line


def quantity(text: str) -> Number:
    """A number with or without a unit. Raises MalformedExpectation."""
    expression = _Reader(text).alone()
    if not isinstance(expression, Number):
        raise MalformedExpectation(f"{text!r} is not a number with a unit, such as 160ms")
    return expression


def reference(text: str, own: Own = None) -> Reference:
    """A metric with or without labels and a variant. Raises MalformedExpectation."""
    expression = _Reader(text, own).alone()
    if not isinstance(expression, Reference):
        raise MalformedExpectation(f"{text!r} is not a metric, such as latency_p99_ms[op=write]")
    return expression


def measure(text: str) -> Expression:
    """Parse a metric, or an expression over several. Raises MalformedExpectation."""
    return _Reader(text).whole()


def references(expression: Expression) -> tuple[Reference, ...]:
    """The metrics that an expression refers to."""
    match expression:
        case Reference():
            return (expression,)
        case Arithmetic():
            return (*references(expression.left), *references(expression.right))
        case _:
            return ()


def _scope(text: str) -> tuple[tuple[str, ...], tuple[str, ...], str]:
    """The variants and the scenarios before a colon, as in `raft under crash, pause:`, and the rest."""
    head, colon, rest = text.partition(":")
    if not colon:
        return (), (), text
    first, *under = re.split(r"(?:^|\s)under\s+(?=\w)", head.strip(), maxsplit=1)
    variants = tuple(part.strip() for part in first.split(",")) if first or not under else ()
    scenarios = tuple(part.strip() for names in under for part in names.split(","))
    if not all(re.fullmatch(r"[A-Za-z0-9][\w.-]*", variant) for variant in variants):
        raise MalformedExpectation(f"{head!r} before the colon names no variants")
    return variants, scenarios, rest


_KNOWN = "|".join(sorted(map(re.escape, UNITS), key=len, reverse=True))
_TOKEN = re.compile(
    r"\s*(?:(?P<number>[0-9]{1,30}(?:\.[0-9]{1,30})?)"
    rf"(?:\s+(?P<apart>{_KNOWN})(?![\w.%/\[-])|(?P<unit>(?:%|[A-Za-z\u00b5\u03bc]+)?(?:/[A-Za-z]+)?))"
    r"|(?P<name>[A-Za-z](?:[A-Za-z0-9_.]|-(?=[A-Za-z0-9]))*)(?P<labels>\[[^\]]*\])?"
    r"|(?P<sign><=|>=|==|!=|[<>+\-*/()\u2264\u2265\u2260]))"
)


class _Reader(ArithmeticReader[Expression]):
    """Reads a line; units are checked while reading."""

    token = _TOKEN
    example = "availability >= 95%"
    factor = "a metric or a number"

    def __init__(self, text: str, own: Own = ()) -> None:
        super().__init__(text)
        self.own = own

    def number(self, match: re.Match[str]) -> Expression:
        return _number(match["number"], match["apart"] or match["unit"] or "")

    def name(self, match: re.Match[str]) -> Expression:
        words = re.match(r"\w+( +[A-Za-z]\w*)+(?= *[<>=!])", match.string[match.start("name") :])
        if words and match["name"] not in METRICS:  # a hint for the first word alone would mislead
            raise MalformedExpectation(f"there is no metric {words[0]!r}; `splitbrain list metrics` shows them")
        return _reference(match["name"], match["labels"] or "", self.own)

    def combined(self, sign: str, left: Expression, right: Expression) -> Expression:
        if sign in "+-":
            if left.dimension != right.dimension:
                raise MalformedExpectation(f"{left.dimension} {sign} {right.dimension} means nothing")
            return Arithmetic(sign, left, right, left.dimension)
        direction = 1 if sign == "*" else -1
        time, size = (power + direction * other for power, other in zip(left.dimension, right.dimension, strict=True))
        return Arithmetic(sign, left, right, Dimension(time, size))

    def claim(self) -> Comparison | VerdictIs:
        words = [word for word, _ in self.tokens[1:4]]
        if words[:1] == ["is"] or (words[:1] == ["of"] and words[2:] == ["is"]):
            return self._verdict()
        left = self.sum()
        operator, _ = self.next("a comparison such as >=")
        if operator not in COMPARISONS:
            raise MalformedExpectation(f"found {operator!r} where a comparison is expected: {' '.join(COMPARISONS)}")
        right = self.sum()
        if left.dimension != right.dimension:
            raise MalformedExpectation(f"{left.dimension} is compared with {right.dimension}; {_remedy(left, right)}")
        return Comparison(left, operator, right)

    def _verdict(self) -> VerdictIs:
        checker, _ = self.next("a checker")
        if self.next("is")[0] == "of":  # a service's callers, as in: linearizable of db is valid
            checker = f"{checker} of {self.next('a service')[0]}"
            self.next("is")
        word, _ = self.next("valid or invalid")
        if word not in ("valid", "invalid"):
            raise MalformedExpectation(f"a check is valid or invalid, not {word!r}")
        return VerdictIs(checker, word == "valid")

    def share_of_runs(self) -> float | None:
        """The end of the line: nothing, "in some run", or "in 90% of runs"."""
        if self.at == len(self.tokens):
            return None
        words = [word for word, _ in self.tokens[self.at :]]
        if words == ["in", "some", "run"]:
            return SOME
        if len(words) != 4 or (words[0], *words[2:]) != ("in", "of", "runs") or not words[1].endswith("%"):
            ends = "a line may end with: in 90% of runs, or: in some run"
            raise MalformedExpectation(f"{' '.join(words)!r} is left over; {ends}")
        share = float(words[1][:-1]) / 100
        if not 0 < share <= 1:
            raise MalformedExpectation(f"{words[1]} of runs: write a percentage above 0% and up to 100%")
        return share


def _number(digits: str, unit: str) -> Number:
    if unit not in UNITS:
        raise MalformedExpectation(
            f"{digits}{unit}: there is no unit {unit!r}; {did_you_mean(unit, filter(None, UNITS))}"
        )
    scale, dimension = UNITS[unit]
    return Number(float(Fraction(digits) * scale), dimension, unit)


def _reference(name: str, labels: str, own: Own) -> Reference:
    variant, _, metric = name.rpartition(".")
    if metric not in METRICS and own is not None and metric not in own:
        hint = did_you_mean(metric, (*own, *METRICS), "`splitbrain list metrics`")
        raise MalformedExpectation(f"there is no metric {metric!r}; {hint}")
    values = _labels(metric, labels)
    of_answers = values.pop(ANSWERED, None) is not None
    return Reference(variant or None, metric, str(MetricName("").with_labels(**values)), of_answers)


def _labels(metric: str, text: str) -> dict[str, str]:
    """The values by label, in the order that the names of metrics use."""
    if not text:
        return {}
    values: dict[str, str] = {}
    labels, of_run = metric_definition(metric).labels, metric_definition(metric).of_run
    if metric in LATENCIES:
        labels = (*labels, ANSWERED)
    allowed = labels if of_run else (*labels, SERVICE)
    for part in text[1:-1].split(","):
        label, equals, value = (piece.strip() for piece in part.partition("="))
        if not equals or not value:
            raise MalformedExpectation(f"{text}: labels are written as [region=eu-west-1,op=write]")
        if label not in allowed:
            services = "" if of_run else f", and {SERVICE} where there are several"
            there_are = f"it has {', '.join(labels) or 'none'}{services}"
            raise MalformedExpectation(f"{metric} has no label {label!r}; {there_are}")
        if label in values:
            raise MalformedExpectation(f"{text}: the label {label} is given twice")
        values[label] = value
    if not values.keys().isdisjoint(PHASE_LABELS) and len(values.keys() - {*BY, ANSWERED}) > 1:
        raise MalformedExpectation(
            f"{text}: one phase goes with region, op and workload, as in [region=eu-west-1,op=read,during=crash]"
        )
    if values.get(STEADY[0], STEADY[1]) != STEADY[1]:
        raise MalformedExpectation(f"{text}: write phase=steady, or name a fault, as in during=crash")
    if ANSWERED in values and (ANSWERED, values[ANSWERED]) != OF_ANSWERS:
        raise MalformedExpectation(
            f"{text}: write answered=true to limit only the answered requests, or leave the label out"
        )
    return {label: values[label] for label in allowed if label in values}


def _remedy(left: Expression, right: Expression) -> str:
    """How to fix a comparison of different dimensions."""
    dimension = left.dimension if isinstance(right, Number) else right.dimension
    examples = {PLAIN: "write a plain number or a percentage such as 95%", TIME: "write a time such as 200ms",
                RATE: "write a rate such as 100/s", SIZE: "write a size such as 10kB"}  # fmt: skip
    return examples.get(dimension, "both sides need the same units")
