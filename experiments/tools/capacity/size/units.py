"""Parses and formats quantities with units. pint does the arithmetic."""

import math
import re
from functools import cache
from typing import TYPE_CHECKING, Any, TypeAlias

from splitbrain.experiments.measure.expect import MalformedExpectation
from splitbrain.experiments.text.near_words import did_you_mean

if TYPE_CHECKING:
    from pint import UnitRegistry

Quantity: TypeAlias = Any  # pint's, whose types depend on the registry

PREFIXES = {"k": 10**3, "K": 10**3, "M": 10**6, "G": 10**9, "T": 10**12, "P": 10**15}
TIMES = {"ns": "1e-9", "us": "1e-6", "ms": "1e-3", "min": "60", "h": "3600", "day": "86400", "week": "604800"}
CALENDAR = {"month": "2628000", "year": "31536000"}  # a twelfth of 365 days: the 730 hours that clouds bill
CURRENCIES = ("USD", "EUR", "GBP", "CHF", "CNY", "INR", "JPY")
"""Currencies are never converted, because exchange rates change."""

UNIT = r"(?:[A-Za-z\u00b5\u03bc%]+(?:/[A-Za-z\u00b5\u03bc]+)*|(?:/[A-Za-z\u00b5\u03bc]+)+)"
QUANTITY = re.compile(rf"(?P<number>[0-9]{{1,30}}(?:\.[0-9]{{1,30}})?)\s*(?P<unit>{UNIT})?")
SHOWN_IN = (
    ("ns", "us", "ms", "s", "min", "h", "day"),
    ("B", "kB", "MB", "GB", "TB", "PB"),
    ("B/s", "kB/s", "MB/s", "GB/s", "TB/s"),
    ("/day", "/h", "/min", "/s"),
    *((f"{currency}/month",) for currency in CURRENCIES),
)
"""Each row lists the units of one dimension, in ascending order."""
COUNTED = ("day", "week", "month", "year")  # written out, so that they have a plural
DIGITS = 4  # the least number of significant digits to show


@cache
def registry() -> UnitRegistry[Any]:
    """The unit registry. It is small, so that `m` is not taken for a metre, nor a misspelt name for a unit."""
    from pint import UnitRegistry  # imported late, since it takes a third of a second

    units: UnitRegistry[Any] = UnitRegistry(None)
    units.define("s = [time]")
    units.define("B = [size]")
    units.define("bit = 0.125 * B")
    units.define("percent = 0.01 = %")
    for name, seconds in (TIMES | CALENDAR).items():
        units.define(f"{name} = {seconds} * s")
    for prefix, factor in PREFIXES.items():
        units.define(f"{prefix}B = {factor} * B")
        units.define(f"{prefix}bit = {factor} * bit")
    for power, prefix in enumerate(("Ki", "Mi", "Gi", "Ti", "Pi"), start=1):
        units.define(f"{prefix}B = {1024**power} * B")
    for currency in CURRENCIES:
        units.define(f"{currency} = [{currency}]")
    return units


def parse_quantity(text: str) -> Quantity:
    """A number with or without a unit, such as 20000/s, 200 B or 0.02 USD/GB. Raises MalformedExpectation."""
    match = QUANTITY.fullmatch(text.strip())
    if match is None:
        raise MalformedExpectation(f"{text!r} is not a quantity; write one such as 20000/s, 200 B or 0.02 USD/GB")
    return amount(match["number"], match["unit"] or "")


def amount(number: str, unit: str) -> Quantity:
    """A number of these units. Raises MalformedExpectation."""
    return registry().Quantity(float(number), units_named(unit))


def units_named(text: str) -> Any:
    """Units such as GB, /s or USD/GB/month. Raises MalformedExpectation."""
    from pint import UndefinedUnitError

    first, *denominators = text.replace("\u03bc", "u").replace("\u00b5", "u").split("/")
    unit = registry().Unit("")
    for name, power in ((first, 1), *((name, -1) for name in denominators)):
        try:
            unit *= registry().parse_units(name) ** power
        except UndefinedUnitError as error:
            hint = did_you_mean(
                name, ("B", *(f"{prefix}B" for prefix in PREFIXES), "Gbit", "s", *TIMES, *CALENDAR, *CURRENCIES)
            )
            raise MalformedExpectation(f"there is no unit {name!r}; {hint}") from error
    return unit


def is_unit(word: str) -> bool:
    """Whether a word names a unit."""
    try:
        units_named(word)
    except MalformedExpectation:
        return False
    return True


def readable(quantity: Quantity) -> Quantity:
    """The quantity converted to the unit that is easiest to read."""
    for units in SHOWN_IN:
        parsed = [units_named(unit) for unit in units]
        if quantity.is_compatible_with(parsed[0]):
            fitting = [unit for unit in parsed if abs(quantity.m_as(unit)) >= 1]
            return quantity.to(fitting[-1] if fitting and quantity else parsed[0])
    return quantity.to_reduced_units()


def unit_text(quantity: Quantity) -> str:
    """The unit of a quantity, as files write it."""
    return f"{quantity.units:~P}".replace("percent", "%").removeprefix("1")


def text_of(quantity: Quantity) -> str:
    """A quantity as text, in its current unit."""
    unit, number = unit_text(quantity), number_text(quantity.magnitude)
    plural = "s" if unit in COUNTED and number != "1" else ""
    return f"{number}{'' if unit[:1] in ('', '/', '%') else ' '}{unit}{plural}"


def number_text(number: float) -> str:
    """A number with thousands separators, rounded to no fewer than four significant digits: 1,600, 345.6, 0.02."""
    if not math.isfinite(number) or number == 0:
        return f"{number:g}"
    decimals = max(0, DIGITS - 1 - math.floor(math.log10(abs(number))))
    text = f"{number:,.{decimals}f}"
    return text.rstrip("0").rstrip(".") if "." in text else text
