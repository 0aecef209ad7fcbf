"""Evaluates sums that use one another, each a formula such as `writes * record`."""

import math
import operator
import re
from collections.abc import Collection, Mapping
from graphlib import CycleError, TopologicalSorter
from typing import NamedTuple

from splitbrain.experiments.define.spec.sizing import MAX_POWER
from splitbrain.experiments.measure.expect import ArithmeticReader, MalformedExpectation
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.capacity.size.units import QUANTITY, Quantity, amount, is_unit, readable, text_of

NAME = r"[A-Za-z][A-Za-z0-9_]{0,79}"
ROUNDING = 1e-12  # the relative error allowed for several floating-point steps
CEIL = "ceil"  # the only function, since servers and disks come in whole numbers


class Results(NamedTuple):
    """The results of the sums."""

    figures: dict[str, Quantity]  # including the given quantities
    wrong: dict[str, str]  # name of a sum -> why it could not be computed


def evaluate_sums(lines: Mapping[str, str], given: Mapping[str, Quantity], unknown: Collection[str] = ()) -> Results:
    """Evaluate sums in dependency order. A sum that depends on an invalid one is left out.

    Args:
        unknown: names of given quantities that could not be parsed.
    """
    readers: dict[str, _Reader] = {}
    results = Results(dict(given), {})
    for name, line in lines.items():
        try:
            readers[name] = _Reader(line)
        except MalformedExpectation as error:
            results.wrong[name] = str(error)
    try:
        order = tuple(
            TopologicalSorter({name: reader.names & set(readers) for name, reader in readers.items()}).static_order()
        )
    except CycleError as error:
        cycle = error.args[1][::-1]
        results.wrong[cycle[0]] = (
            f"{', which needs '.join(cycle).replace(', which', '', 1)}; give one of them a fixed value"
        )
        return results
    missing = {*unknown, *results.wrong}
    for name in order:
        if readers[name].names & missing:
            missing.add(name)
            continue
        try:
            results.figures[name] = readers[name].result(results.figures)
        except MalformedExpectation as error:
            results.wrong[name] = str(error)
            missing.add(name)
    return results


class _Reader(ArithmeticReader[Quantity]):
    """Evaluates a formula while parsing it."""

    token = re.compile(rf"\s*(?:{QUANTITY.pattern}|(?P<name>{NAME})|(?P<sign>[+\-*/()]))")
    example = "writes * record"

    known: Mapping[str, Quantity] = {}

    @property
    def names(self) -> set[str]:
        """The names that the formula refers to."""
        return {match["name"] for _, match in self.tokens if match["name"]}

    def result(self, known: Mapping[str, Quantity]) -> Quantity:
        """The formula's value. Raises MalformedExpectation."""
        self.known = known
        return self.whole()

    def number(self, match: re.Match[str]) -> Quantity:
        unit = match["unit"] or ""
        for word in unit.split("/"):
            if word in self.known and not is_unit(word):
                raise MalformedExpectation(
                    f"{word!r} is an input or a formula, not a unit; write * or / before it, between spaces"
                )
        return amount(match["number"], unit)

    def name(self, match: re.Match[str]) -> Quantity:
        name = match["name"]
        if name == CEIL and self.peek() == "(":
            return rounded_up(self._factor())
        if name not in self.known:
            hint = f"as a unit it needs a number: 1 {name}" if is_unit(name) else did_you_mean(name, self.known)
            raise MalformedExpectation(f"there is no input or formula {name!r}; {hint}")
        return self.known[name]

    def combined(self, sign: str, left: Quantity, right: Quantity) -> Quantity:
        if sign in "+-" and not left.is_compatible_with(right):
            both = f"{text_of(readable(left))} {sign} {text_of(readable(right))}"
            raise MalformedExpectation(f"{both} means nothing: the units differ in kind")
        if sign == "/" and not right:
            raise MalformedExpectation("it divides by 0")
        quantity = _OPERATIONS[sign](left, right)
        if not math.isfinite(quantity.magnitude):
            raise MalformedExpectation("the result is too large")
        if any(abs(power) > MAX_POWER for power in quantity.dimensionality.values()):
            raise MalformedExpectation(f"units to the power of more than {MAX_POWER} mean nothing")
        return quantity


def rounded_up(quantity: Quantity) -> Quantity:
    """Round up to a whole number. Raises MalformedExpectation for a quantity with a unit."""
    if not quantity.dimensionless:
        raise MalformedExpectation(f"{CEIL} takes a number without a unit, and not {text_of(readable(quantity))}")
    number = quantity.m_as("")
    return amount(str(math.ceil(number - abs(number) * ROUNDING)), "")


_OPERATIONS = {"+": operator.add, "-": operator.sub, "*": operator.mul, "/": operator.truediv}
