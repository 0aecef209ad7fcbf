"""Reads and checks the section `size:` of a file: its figures, its sums, and what they are compared with."""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from splitbrain.experiments import expect
from splitbrain.experiments.expect import MalformedExpectation
from splitbrain.experiments.expect.grammar import Expression
from splitbrain.experiments.near_words import did_you_mean
from splitbrain.experiments.size.measured import unit_of
from splitbrain.experiments.size.price_list import PriceFile, price_list
from splitbrain.experiments.size.sums import NAME, work_out
from splitbrain.experiments.size.units import Quantity, figure, readable, text_of
from splitbrain.experiments.spec.document import Tree
from splitbrain.experiments.spec.file_model import Unreadable
from splitbrain.experiments.spec.points import variant_names
from splitbrain.experiments.spec.problem import InvalidFile
from splitbrain.experiments.spec.sizing import SizeFile

SECTION = "size"
Figures = Mapping[str, Quantity]
Finding = tuple[tuple[str, ...], str]  # where in the section, what is wrong


class Said(NamedTuple):
    """The figure that a text gives, as a range; usually both ends are equal."""

    least: Quantity
    most: Quantity

    def holds(self, found: Quantity, within: float) -> bool:
        """Whether a value is in the range, widened by the share `within`."""
        return bool(self.least * (1 - within) <= found <= self.most * (1 + within))


class Section(NamedTuple):
    """The parsed section."""

    written: SizeFile
    prices: PriceFile | None
    given: Figures  # its prices too
    run: Figures  # the scaled-down run's values for given figures
    results: Figures  # the given figures, and the sums computed from them
    said: Mapping[str, Said]  # by sum
    measures: Mapping[str, Expression]  # by sum


def section_of(tree: Tree) -> Section:
    """Read the section of a file. Raises InvalidFile with all its errors."""
    assert isinstance(tree.value, dict)
    if SECTION not in tree.value:
        message = "there is no section size:, whose sums this command works out; see docs/sizing.md"
        raise InvalidFile([tree.problem((), message)])
    try:
        written = SizeFile.model_validate(tree.value[SECTION].plain())
    except Unreadable as error:
        raise InvalidFile(tree.problem((SECTION, *one.path), one.message) for one in error.mistakes) from error
    wrong: list[Finding] = [*_names(written)]
    prices = _prices(written.prices, wrong)
    priced = {} if prices is None else prices.figures()
    given = priced | _given(written.given, wrong)
    run = replaced(given, written.run, lambda name, message: wrong.append((("run", name), message)))
    results = work_out({name: one.sum for name, one in written.sums.items()}, given, written.given.keys() - given)
    wrong += [(("sums", name), message) for name, message in results.wrong.items()]
    said = _claimed(written, results.figures, wrong)
    measures = _measures(written, results.figures, variant_names(tree), wrong)
    if wrong:
        raise InvalidFile(tree.problem((SECTION, *where), message) for where, message in wrong)
    return Section(written, prices, given, run, results.figures, said, measures)


def _names(written: SizeFile) -> Iterator[Finding]:
    """Names that sums can't use, or that mean two things."""
    for part, names in (("given", written.given), ("sums", written.sums)):
        for name in names:
            if not re.fullmatch(NAME, name):
                yield (part, name), f"{name!r} is not a name for a figure; use letters, then digits and underscores too"
    for name in written.given.keys() & written.sums.keys():
        yield ("sums", name), f"{name} is given already; rename the sum"


def _prices(name: str | None, wrong: list[Finding]) -> PriceFile | None:
    """The price list of this name. Raises InvalidFile with its own mistakes."""
    try:
        return None if name is None else price_list(name)
    except MalformedExpectation as error:
        wrong.append((("prices",), str(error)))
        return None


def _given(written: Mapping[str, str], wrong: list[Finding]) -> dict[str, Quantity]:
    found = {}
    for name, text in written.items():
        try:
            found[name] = figure(text)
        except MalformedExpectation as error:
            wrong.append((("given", name), str(error)))
    return found


def replaced(given: Figures, texts: Mapping[str, str], refuse: Callable[[str, str], None]) -> Figures:
    """Parse figures that replace given ones.

    Args:
        refuse: called with the name and the reason for each invalid one.
    """
    found = {}
    for name, text in texts.items():
        if name not in given:
            refuse(name, f"no figure {name!r} is given; {did_you_mean(name, given)}")
            continue
        try:
            value = figure(text)
        except MalformedExpectation as error:
            refuse(name, str(error))
            continue
        if value.is_compatible_with(given[name]):
            found[name] = value
        else:
            refuse(name, f"{text} is of another kind than {text_of(given[name])}")
    return found


def _claimed(written: SizeFile, results: Figures, wrong: list[Finding]) -> Mapping[str, Said]:
    """The text's figures. One that differs from its sum needs a reason."""
    found = {}
    for name, one in written.sums.items():
        if one.says is None or name not in results:
            continue
        least, _, most = one.says.partition("..")
        try:
            said = Said(figure(least), figure(most or least))
        except MalformedExpectation as error:
            wrong.append((("sums", name, "says"), str(error)))
            continue
        result = results[name]
        if not result.is_compatible_with(said.least) or not result.is_compatible_with(said.most):
            message = f"the sum is {text_of(readable(result))}, and {one.says} is of another kind"
            wrong.append((("sums", name, "says"), message))
            continue
        found[name] = said
        if not said.holds(result, one.within) and not one.because:
            message = f"the sum is {text_of(result.to(said.least.units))}; say what is wrong in the text: because: ..."
            wrong.append((("sums", name, "says"), message))
    return found


def _measures(
    written: SizeFile, results: Figures, variants: tuple[str, ...], wrong: list[Finding]
) -> Mapping[str, Expression]:
    """The metrics that each sum is compared with."""
    found = {}
    for name, one in written.sums.items():
        if one.measured is None:
            continue
        where = ("sums", name, "measured")
        try:
            found[name] = expect.measure(one.measured)
        except MalformedExpectation as error:
            wrong.append((where, str(error)))
            continue
        for variant in (metric.variant for metric in expect.references(found[name])):
            if variant is None and len(variants) > 1:
                wrong.append((where, f"name the variant, such as {variants[0]}.latency_p50_ms"))
            elif variant not in (None, *variants):
                wrong.append((where, f"there is no variant {variant!r}; {did_you_mean(variant or '', variants)}"))
        if name in results and not results[name].is_compatible_with(unit_of(found[name])):
            message = f"the sum is {text_of(readable(results[name]))}, and {one.measured} is {found[name].dimension}"
            wrong.append((where, message))
    return found
