"""Reads and checks the section `size:` of a file: its quantities, its sums, and what they are compared with."""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.file_model import Unreadable
from splitbrain.experiments.define.spec.points import variant_names
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.sizing import SizeFile
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect import MalformedExpectation
from splitbrain.experiments.measure.expect.grammar import Expression
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.capacity.size.measured import unit_of
from splitbrain.experiments.tools.capacity.size.price_list import PriceFile, price_list
from splitbrain.experiments.tools.capacity.size.sums import NAME, evaluate_sums
from splitbrain.experiments.tools.capacity.size.units import Quantity, parse_quantity, readable, text_of

SECTION = "size"
Quantities = Mapping[str, Quantity]
Finding = tuple[tuple[str, ...], str]  # (path in the section, error message)


class ClaimedRange(NamedTuple):
    """The value that a source text claims for a sum, as a range; usually both ends are equal."""

    least: Quantity
    most: Quantity

    def holds(self, found: Quantity, within: float) -> bool:
        """Whether a value is in the range, widened by the share `within`."""
        return bool(self.least * (1 - within) <= found <= self.most * (1 + within))


class Section(NamedTuple):
    """The parsed section."""

    written: SizeFile
    prices: PriceFile | None
    given: Quantities  # including the prices
    run: Quantities  # the scaled-down run's replacements for given quantities
    results: Quantities  # the given quantities, and the sums computed from them
    said: Mapping[str, ClaimedRange]  # sum -> the value that the text claims
    measures: Mapping[str, Expression]  # sum -> the metrics that it is compared with


def section_of(tree: Tree) -> Section:
    """Read the section of a file. Raises InvalidFile with all its errors."""
    assert isinstance(tree.value, dict)
    if SECTION not in tree.value:
        message = (
            "there is no section `size:`, whose formulas this command evaluates; see guides/planning.md in the manual"
        )
        raise InvalidFile([tree.problem((), message)])
    try:
        written = SizeFile.model_validate(tree.value[SECTION].plain())
    except Unreadable as error:
        raise InvalidFile(tree.problem((SECTION, *item.path), item.message) for item in error.mistakes) from error
    errors: list[Finding] = [*_names(written)]
    prices = _prices(written.prices, errors)
    priced = {} if prices is None else prices.figures()
    given = priced | _given(written.given, errors)
    run = replaced(given, written.run, lambda name, message: errors.append((("run", name), message)))
    results = evaluate_sums(
        {name: item.sum for name, item in written.sums.items()}, given, written.given.keys() - given
    )
    errors += [(("sums", name), message) for name, message in results.wrong.items()]
    claimed = _claimed(written, results.figures, errors)
    measures = _measures(written, results.figures, variant_names(tree), errors)
    if errors:
        raise InvalidFile(tree.problem((SECTION, *where), message) for where, message in errors)
    return Section(written, prices, given, run, results.figures, claimed, measures)


def _names(written: SizeFile) -> Iterator[Finding]:
    """Yield an error for each name that is invalid or defined twice."""
    for part, names in (("given", written.given), ("sums", written.sums)):
        for name in names:
            if not re.fullmatch(NAME, name):
                yield (
                    (part, name),
                    f"{name!r} is not a valid name; start with a letter, then use letters, digits and underscores",
                )
    for name in written.given.keys() & written.sums.keys():
        yield ("sums", name), f"{name} is given already; rename the formula"


def _prices(name: str | None, errors: list[Finding]) -> PriceFile | None:
    """The price list of this name. Raises InvalidFile if that list has errors."""
    try:
        return None if name is None else price_list(name)
    except MalformedExpectation as error:
        errors.append((("prices",), str(error)))
        return None


def _given(written: Mapping[str, str], errors: list[Finding]) -> dict[str, Quantity]:
    quantities = {}
    for name, text in written.items():
        try:
            quantities[name] = parse_quantity(text)
        except MalformedExpectation as error:
            errors.append((("given", name), str(error)))
    return quantities


def replaced(given: Quantities, texts: Mapping[str, str], refuse: Callable[[str, str], None]) -> Quantities:
    """Parse quantities that replace given ones.

    Args:
        refuse: called with the name and the reason for each invalid one.
    """
    quantities = {}
    for name, text in texts.items():
        if name not in given:
            refuse(name, f"no input {name!r} is given; {did_you_mean(name, given)}")
            continue
        try:
            value = parse_quantity(text)
        except MalformedExpectation as error:
            refuse(name, str(error))
            continue
        if value.is_compatible_with(given[name]):
            quantities[name] = value
        else:
            refuse(name, f"{text} is of another kind than {text_of(given[name])}")
    return quantities


def _claimed(written: SizeFile, results: Quantities, errors: list[Finding]) -> Mapping[str, ClaimedRange]:
    """The values that the text claims, by sum. One that differs from its sum needs a `because`."""
    ranges = {}
    for name, formula in written.sums.items():
        if formula.says is None or name not in results:
            continue
        least, _, most = formula.says.partition("..")
        try:
            claimed = ClaimedRange(parse_quantity(least), parse_quantity(most or least))
        except MalformedExpectation as error:
            errors.append((("sums", name, "says"), str(error)))
            continue
        result = results[name]
        if not result.is_compatible_with(claimed.least) or not result.is_compatible_with(claimed.most):
            message = f"the result is {text_of(readable(result))}, and {formula.says} is of another kind"
            errors.append((("sums", name, "says"), message))
            continue
        ranges[name] = claimed
        if not claimed.holds(result, formula.within) and not formula.because:
            message = (
                f"the result is {text_of(result.to(claimed.least.units))}; say why the published value differs: "
                "because: ..."
            )
            errors.append((("sums", name, "says"), message))
    return ranges


def _measures(
    written: SizeFile, results: Quantities, variants: tuple[str, ...], errors: list[Finding]
) -> Mapping[str, Expression]:
    """The metrics that each sum is compared with."""
    expressions = {}
    for name, formula in written.sums.items():
        if formula.measured is None:
            continue
        where = ("sums", name, "measured")
        try:
            expressions[name] = expect.measure(formula.measured)
        except MalformedExpectation as error:
            errors.append((where, str(error)))
            continue
        for variant in (metric.variant for metric in expect.references(expressions[name])):
            if variant is None and len(variants) > 1:
                errors.append((where, f"name the variant, such as {variants[0]}.latency_p50_ms"))
            elif variant not in (None, *variants):
                errors.append((where, f"there is no variant {variant!r}; {did_you_mean(variant or '', variants)}"))
        if name in results and not results[name].is_compatible_with(unit_of(expressions[name])):
            result = text_of(readable(results[name]))
            message = f"the result is {result}, and {formula.measured} is {expressions[name].dimension}"
            errors.append((where, message))
    return expressions
