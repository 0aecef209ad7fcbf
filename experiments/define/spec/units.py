"""Finds counts that are compared with shares: `failed <= 5%` means at most 0.05 operations, not 5% of them.

The parser of expectations rejects mismatched times, rates and sizes, but treats counts and shares as dimensionless.
"""

from collections.abc import Iterator, Sequence
from typing import Literal, TypeAlias

from splitbrain.chaos import conditions
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import Arithmetic, Expression, Number
from splitbrain.experiments.measure.metrics import metric_definition

Kind: TypeAlias = Literal["count", "share", "either"]

KINDS: dict[str, Kind] = {"count": "count", "share": "share"}
RATIOS = ("write_amplification",)
"""Metrics with the unit count that are really ratios, so that a percentage fits them too."""


def unfitting_units(file: ExperimentFile) -> Iterator[tuple[Path, str]]:
    """An error for each expectation, claim and sum that compares or adds a count and a share."""
    yield from _of_lines(("expect",), file.expect)
    yield from _of_lines(("hunt", "sometimes"), file.hunt.sometimes)
    for number, stated in enumerate(file.claim):
        for key, value in {"figure": stated.figure, "at_least": stated.at_least, "at_most": stated.at_most}.items():
            if stated.metric and value is not None:
                misfits = _misfits(expect.reference(stated.metric), expect.quantity(value))
                yield from ((("claim", number, key), message) for message in misfits)
    if file.size is None:
        return
    for name, sum_ in file.size.sums.items():
        if sum_.measured is not None:
            yield from ((("size", "sums", name, "measured"), text) for text in _of_sum(sum_.measured, sum_.says or ""))


def counts_against_shares(line: expect.Expectation) -> Iterator[str]:
    """Error messages for a line that compares or adds a count and a share."""
    if isinstance(line.claim, expect.Comparison):
        yield from _misfits(line.claim.left, line.claim.right)


def _of_lines(path: Path, lines: Sequence[str]) -> Iterator[tuple[Path, str]]:
    for number, text in enumerate(lines):
        if not conditions.is_about_logs(text):
            yield from (((*path, number), message) for message in counts_against_shares(expect.parse(text)))


def _of_sum(measured: str, says: str) -> list[str]:
    try:
        return list(_misfits(expect.measure(measured), expect.quantity(says if says.endswith("%") else "1")))
    except expect.MalformedExpectation:
        return []  # `size` reports it


def _misfits(left: Expression, right: Expression) -> Iterator[str]:
    """Errors in two expressions that are compared or added, and in the sums inside them."""
    for count, share in ((left, right), (right, left)):
        if (_kind(count), _kind(share)) == ("count", "share"):
            name = next(
                reference.name + reference.labels
                for reference in expect.references(count)
                if _kind(reference) == "count"
            )
            if isinstance(share, Number):
                percent = f"{share.value * 100:.12g}%"
                remedy = f"write a number, or say of what: {percent} * operations"
                yield f"{name} is a count, so {percent} is just the number {share.value:.12g}; {remedy}"
            else:
                yield f"{name} is a count, and is compared with or added to a fraction; divide it: {name} / operations"
    yield from _inside(left)
    yield from _inside(right)


def _inside(expression: Expression) -> Iterator[str]:
    if isinstance(expression, Arithmetic) and expression.operator in "+-":
        yield from _misfits(expression.left, expression.right)
    elif isinstance(expression, Arithmetic):
        yield from _inside(expression.left)
        yield from _inside(expression.right)


def _kind(expression: Expression) -> Kind:
    """Classify an expression. A quotient is `either`: `failed / 2000` is a share, but `failed / 2` is a count."""
    match expression:
        case Number(unit="%"):
            return "share"
        case expect.Reference() if expression.name not in RATIOS:
            return KINDS.get(metric_definition(expression.name).unit, "either")
        case Arithmetic(operator="+" | "-"):
            kinds = {_kind(expression.left), _kind(expression.right)} - {"either"}
            return kinds.pop() if len(kinds) == 1 else "either"
        case Arithmetic(operator="*"):
            return _of_product(expression.left, expression.right)
        case _:
            return "either"


def _of_product(left: Expression, right: Expression) -> Kind:
    """A share or a multiple of a count is a count, and a part of a share is a share."""
    for operand, factor in ((left, right), (right, left)):
        number = factor.value if isinstance(factor, Number) and not factor.unit else None
        if _kind(operand) == "count" and (_kind(factor) == "share" or (number is not None and number >= 1)):
            return "count"
        if _kind(operand) == "share" and (_kind(factor) == "share" or (number is not None and number <= 1)):
            return "share"
    return "either"
