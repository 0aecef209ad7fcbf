"""The designs of a file under `--set` and `--over`. It refuses values that no run gets, or that make variants equal."""

import itertools
from collections.abc import Collection, Iterator, Mapping, Sequence

from splitbrain.experiments.define.selection import Selection, selects
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.points import Combination, Swept, combinations
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem


def designs_of(tree: Tree, sets: Mapping[str, str], chosen: Selection, sweep: Sequence[Swept]) -> Iterator[Combination]:
    """The combinations at all points of a sweep. Raises InvalidFile.

    A variant that lacks the setting of an axis is neither repeated along it, nor labelled with it.
    """
    made: set[tuple[str | None, Swept, str]] = set()
    for swept in sweep:
        values = {**sets, **dict(swept)}
        designs = list(combinations(tree, values, chosen))
        check_values(designs, values, chosen)
        _check_axes(designs, swept)
        for design in designs:
            own = tuple((path, text) for path, text in swept if _has_axis(design, path))
            if (key := (design.variant, own, repr(design.matrix))) not in made:
                made.add(key)
                yield _at_sweep_point(design, own, left_out=dict(swept).keys() - dict(own).keys())


def _at_sweep_point(design: Combination, swept: Swept, *, left_out: Collection[str]) -> Combination:
    values = {path: overrides.value_of(path, text).plain() for path, text in swept}  # as a matrix would have them
    given = {path: text for path, text in design.given.items() if path not in left_out}
    return design._replace(matrix=values | design.matrix, given=given, swept=swept)


def _has_axis(design: Combination, path: str) -> bool:
    match path.split("."):
        case [overrides.VARIANTS, name, *_]:
            return name == design.variant
    return path in design.given


def _check_axes(designs: Sequence[Combination], swept: Swept) -> None:
    for path, text in swept:
        if not any(_has_axis(design, path) for design in designs):
            raise InvalidFile([refusal(path, text, "no run would get this value: another option replaces it")])


def check_values(designs: Sequence[Combination], sets: Mapping[str, str], chosen: Selection = None) -> None:
    """Check the `combinations` of a file under these values. Raises InvalidFile."""
    running = [design for design in designs if selects(chosen, design.variant)]
    if running and (problems := [*_unused(running, sets), *_equal_variants(running, sets)]):
        raise InvalidFile(problems)


def refusal(path: str, text: str, message: str) -> Problem:
    """An error at a value of the command line."""
    return Problem(overrides.option_of(path, text), 0, path, message)


def _unused(designs: Sequence[Combination], sets: Mapping[str, str]) -> Iterator[Problem]:
    for path, text in sets.items():
        if all(path in design.not_given for design in designs):
            reasons = dict.fromkeys(design.not_given[path] for design in designs)
            yield refusal(path, text, f"no run would get this value: {'; '.join(reasons)}")


def _equal_variants(designs: Sequence[Combination], sets: Mapping[str, str]) -> Iterator[Problem]:
    """An error for the first two variants that differ only in values which the command line replaces."""
    if not any(design.displacing for design in designs):
        return
    by_variant: dict[str | None, list[Combination]] = {}
    for design in designs:
        by_variant.setdefault(design.variant, []).append(design)
    settings = {name: [_settings(design.tree) for design in of_variant] for name, of_variant in by_variant.items()}
    for first, second in itertools.combinations(by_variant, 2):
        paths = (*by_variant[first][0].displacing, *by_variant[second][0].displacing)
        if paths and settings[first] == settings[second]:
            remedy = f"choose one with --variant, or change one with variants.{second}.{paths[0]}"
            yield refusal(paths[0], sets[paths[0]], f"this makes the variants {first} and {second} equal; {remedy}")
            return


def _settings(tree: Tree) -> object:
    """A file's settings with their defaults, or as written if it is invalid."""
    from splitbrain.experiments.define.spec.plain_settings import plain_settings  # lazy: few commands need it

    return plain_settings(tree.plain()) or tree.plain()
