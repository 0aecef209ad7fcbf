"""Sums with units, held against fractions and powers of the units kept by hand."""

from fractions import Fraction
from typing import NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as some

from splitbrain.experiments.measure.expect import MalformedExpectation
from splitbrain.experiments.tools.capacity.size.sums import evaluate_sums
from splitbrain.experiments.tools.capacity.size.units import parse_quantity, readable, text_of

UNITS = {"": (1, (0, 0, 0)), "%": (Fraction(1, 100), (0, 0, 0)), "ms": (Fraction(1, 1000), (1, 0, 0)),
         "day": (86400, (1, 0, 0)), "/s": (1, (-1, 0, 0)), "B": (1, (0, 1, 0)), "Gbit/s": (125_000_000, (-1, 1, 0)),
         "KiB": (1024, (0, 1, 0)), "USD": (1, (0, 0, 1)), "USD/GB": (Fraction(1, 10**9), (0, -1, 1))}  # fmt: skip


class Known(NamedTuple):
    text: str
    value: Fraction
    powers: tuple[int, ...] | None  # of s, B and USD; None: it means nothing


numbers = some.builds(
    lambda number, unit: Known(f"{number} {unit}", Fraction(number) * UNITS[unit][0], UNITS[unit][1]),
    some.decimals(min_value="0.001", max_value=10**6, places=3).map(lambda number: f"{number:f}"),
    some.sampled_from(sorted(UNITS)),
)


def joined(sign, left, right):
    text = f"({left.text} {sign} {right.text})"
    if left.powers is None or right.powers is None:
        return Known(text, Fraction(0), None)
    if sign == "+":
        return Known(text, left.value + right.value, left.powers if left.powers == right.powers else None)
    way = 1 if sign == "*" else -1
    powers = tuple(one + way * other for one, other in zip(left.powers, right.powers, strict=True))
    return Known(text, left.value * right.value**way, powers)


lines = some.recursive(numbers, lambda parts: some.builds(joined, some.sampled_from("+*/"), parts, parts), max_leaves=6)


def sum_of(line, **known):
    found = evaluate_sums({"it": line}, {name: parse_quantity(text) for name, text in known.items()})
    return found.wrong.get("it") or text_of(readable(found.figures["it"]))


@pytest.mark.costly
@given(lines)
def test_a_sum_comes_to_what_fractions_say_and_is_refused_where_units_differ_in_kind(known):
    found = evaluate_sums({"it": known.text}, {})
    assert ("it" in found.figures) == (known.powers is not None)
    if known.powers is not None:
        base = found.figures["it"].to_base_units()
        assert base.magnitude == pytest.approx(float(known.value), rel=1e-9, abs=0)
        assert tuple(base.dimensionality.get(name, 0) for name in ("[time]", "[size]", "[USD]")) == known.powers


@pytest.mark.costly
@given(some.permutations([f"sum{place}" for place in range(6)]))
def test_sums_may_stand_in_any_order(names):
    written = {name: f"{int(name[-1])} + {f'sum{int(name[-1]) - 1}' if name != 'sum0' else 'given'}" for name in names}
    found = evaluate_sums(written, {"given": parse_quantity("10")})
    assert not found.wrong
    assert [found.figures[f"sum{place}"].magnitude for place in range(6)] == [10, 11, 13, 16, 20, 25]


@pytest.mark.parametrize(
    ("line", "comes_to"),
    [
        ("20000/s * 200 B", "4 MB/s"),
        ("4 MB/s * 1 day", "345.6 GB"),
        ("4 MB/s * 0.02 USD/GB", "210.2 USD/month"),
        ("50 TB / 5 Gbit/s", "22.22 h"),
        ("20000/s * 80 ms", "1,600"),
        ("3 day - 1 day", "2 days"),
        ("5% * 1000", "50"),
        ("1/day + 1/day", "2/day"),
        ("0 B", "0 B"),
        ("1000000 / 3", "333,333"),
        ("ceil(80 Gbit/s / 25 Gbit/s)", "4"),
        ("ceil(3 * 0.1 / 0.1) + 1", "4"),
    ],
)
def test_a_figure_is_shown_in_the_unit_that_people_would_choose(line, comes_to):
    assert sum_of(line) == comes_to


@pytest.mark.parametrize(
    ("line", "wrong"),
    [
        ("writes + 3 MB", "20,000/s + 3 MB means nothing"),
        ("writes + record", "there is no input or formula 'record'; there is writes"),
        ("writs * 2", "did you mean writes?"),
        ("writes * day", "1 day"),
        ("2 writes", "'writes' is an input or a formula, not a unit"),
        ("3 MB/writes", "'writes' is an input or a formula, not a unit"),
        ("3 Bytes", "there is no unit 'Bytes'"),
        ("1 / (writes - writes)", "divides by 0"),
        ("3 *", "the line ends"),
        ("ceil(3 MB)", "and not 3 MB"),
        ("ceil(3", "the line ends"),
        ("floor(3)", "there is no input or formula 'floor'"),
        ("3,5 * writes", "3.5"),
        ("__import__('os').system('true')", "can't be read"),
        ("1" + " * 1 day" * 40, "units to the power"),
        ("9" * 30 + (" * " + "9" * 30) * 14, "too large"),
    ],
)
def test_a_sum_that_means_nothing_says_why(line, wrong):
    assert wrong in sum_of(line, writes="20000/s")


def test_sums_that_need_themselves_are_named():
    found = evaluate_sums({"a": "b", "b": "c + 1", "c": "2 * a", "d": "1"}, {})
    assert "needs" in "".join(found.wrong.values())


def test_a_sum_that_uses_a_wrong_one_is_not_wrong_itself():
    assert set(evaluate_sums({"a": "nothing", "b": "a", "c": "b * 2"}, {}).wrong) == {"a"}


@pytest.mark.parametrize("text", ["", "fast", "3 4", "-3/s", "1e5", "3 USD/", "3//s"])
def test_what_is_no_figure_is_refused(text):
    with pytest.raises(MalformedExpectation):
        parse_quantity(text)
