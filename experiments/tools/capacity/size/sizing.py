"""Computes a file's sums for the user's inputs and for a scaled-down run, and compares them with that run."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.define.plan import matrix_label
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.define.spec.points import variant_names
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.sizing import SumFile
from splitbrain.experiments.measure.expect import MalformedExpectation, references
from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.tools.capacity.size.current import Current, current_runs
from splitbrain.experiments.tools.capacity.size.measured import measured
from splitbrain.experiments.tools.capacity.size.price_list import PriceFile, price_list
from splitbrain.experiments.tools.capacity.size.section import SECTION, Quantities, Section, replaced, section_of
from splitbrain.experiments.tools.capacity.size.sums import evaluate_sums
from splitbrain.experiments.tools.capacity.size.units import Quantity, readable


class Sum(NamedTuple):
    """One sum, computed for the user's inputs."""

    name: str
    written: SumFile
    figure: Quantity  # in the unit of the text's value, if there is one
    is_as_said: bool | None  # whether the text's value is right for the file's inputs; None if it gives none


class MeasuredSum(NamedTuple):
    """One sum, computed for the scaled-down run's inputs, with that run's measurement."""

    name: str
    written: SumFile
    expected: Quantity
    measured: Quantity | None  # in the same unit
    matrix: str = ""  # with a matrix: the point that `measured` is from, which is the farthest from the sum

    @property
    def is_confirmed(self) -> bool | None:
        """Whether the measurement is within the tolerance of the sum; None if there is no measurement."""
        if self.measured is None:
            return None
        return bool(abs(self.measured - self.expected) <= self.written.within * abs(self.expected))


class Sizing(NamedTuple):
    """The result of sizing a system."""

    experiment: str
    prices: PriceFile | None
    given: Quantities  # including the prices
    sums: Sequence[Sum]
    run: Quantities  # the scaled-down run's replacements for given quantities
    scale: Mapping[str, float]  # the file's quantity divided by the run's
    held: Sequence[MeasuredSum]
    runs: Sequence[StoredRun]  # the runs that the measurements come from
    lost: Sequence[str] = ()  # runs that their group lacks; then nothing counts as measured
    outdated: Sequence[str] = ()  # see `Current`
    replaced: Sequence[str] = ()  # the given quantities that differ from the file's


def sizing_of(path: Path, store: Path, sets: Mapping[str, str], prices: str | None = None) -> Sizing:
    """Compute the sums of a file.

    Args:
        store: where runs of the file may be.
        sets: the user's replacements for given quantities, from `--set`.
        prices: a price list to use instead of the file's.

    Raises: InvalidFile with all errors; StoreError if the store can't be read.
    """
    tree = read_extended(path)
    section = section_of(tree)
    experiment = str(tree.plain().get("name") or path.stem)
    of_file = section.given
    section = section if prices is None else _priced(section, prices)
    given = {**section.given, **_set(section, sets)}
    named = {metric.variant for measure in section.measures.values() for metric in references(measure)}
    variants = {*named, *variant_names(tree)} if None in named else named
    runs, outdated = current_runs(tree, path, store, experiment, variants) if variants else Current((), ())
    lost = lost_runs(runs)
    return Sizing(
        experiment=experiment,
        prices=section.prices,
        given=given,
        sums=tuple(_sums(section, given)),
        run=section.run,
        scale={name: (section.given[name] / quantity).m_as("") for name, quantity in section.run.items() if quantity},
        held=tuple(_held(section, () if lost else runs)),
        runs=runs,
        lost=lost,
        outdated=outdated,
        replaced=tuple(name for name, quantity in given.items() if name not in of_file or quantity != of_file[name]),
    )


def _sums(section: Section, given: Quantities) -> Iterator[Sum]:
    results = _results(section, given, "with these inputs")
    for name, written in section.written.sums.items():
        claimed, quantity = section.said.get(name), results[name]
        if claimed is None:
            yield Sum(name, written, readable(quantity), None)
        else:
            is_as_said = claimed.holds(section.results[name], written.within)
            yield Sum(name, written, quantity.to(claimed.least.units), is_as_said)


def _held(section: Section, runs: Sequence[StoredRun]) -> Iterator[MeasuredSum]:
    results = _results(section, {**section.given, **section.run}, f"{SECTION}.run")
    by_point: dict[str, list[StoredRun]] = {}
    for run in runs:
        by_point.setdefault(matrix_label(run.plan.matrix), []).append(run)
    for name, measure in section.measures.items():
        written, expected = section.written.sums[name], readable(results[name])
        measurements = {point: measured(measure, of_point) for point, of_point in by_point.items()}
        converted = {
            point: quantity.to(expected.units) for point, quantity in measurements.items() if quantity is not None
        }
        if converted and len(converted) == len(measurements):
            _, farthest = max((abs(quantity - expected), point) for point, quantity in converted.items())
            yield MeasuredSum(name, written, expected, converted[farthest], farthest)
        else:
            yield MeasuredSum(name, written, expected, None)


def _results(section: Section, given: Quantities, whose: str) -> Quantities:
    """The sums for inputs other than the file's. Raises InvalidFile, for example on a division by 0."""
    results = evaluate_sums({name: formula.sum for name, formula in section.written.sums.items()}, given)
    if results.wrong:
        raise InvalidFile(Problem(whose, 0, name, message) for name, message in results.wrong.items())
    return results.figures


def _priced(section: Section, prices: str) -> Section:
    """The section with its price list replaced by another. Raises InvalidFile."""
    try:
        listed = price_list(prices)
    except MalformedExpectation as error:
        raise InvalidFile([Problem(f"--prices {prices}", 0, "", str(error))]) from error
    given = {name: section.given[name] for name in section.written.given}
    return section._replace(prices=listed, given=listed.figures() | given)


def _set(section: Section, sets: Mapping[str, str]) -> Quantities:
    """Parse the user's `--set` replacements for given quantities. Raises InvalidFile."""
    problems: list[Problem] = []
    quantities = replaced(
        section.given,
        sets,
        lambda name, message: problems.append(Problem(f"--set {name}={sets[name]}", 0, "", message)),
    )
    if problems:
        raise InvalidFile(problems)
    return quantities
