"""The settings in which some sides differ, each with a short title and the value of each side."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.setups import CODE, Setup, owner_of
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.plan.short_names import short_texts, short_values
from splitbrain.experiments.spec.amounts import size_order

Designs: TypeAlias = Mapping[str, Setup]
"""The setups of one side, by the names of their designs. Most sides have one."""

LACKING = "-"


class Setting(NamedTuple):
    """A setting that differs."""

    path: str  # as in a file; also `faults` and `code.FILE`
    title: str  # `election_timeout`
    values: tuple[str, ...]  # of each side; LACKING where it has no such setting
    is_axis: bool = False  # of a matrix that all sides are points of

    @property
    def texts(self) -> list[str]:
        """The values, with long ones shortened."""
        return short_texts(self.values)

    @property
    def order(self) -> list[str]:
        """Its distinct values: amounts by size, and then the others as they first appear."""
        return sorted(dict.fromkeys(self.values), key=size_order)

    @property
    def words(self) -> list[str]:
        """For each side `fsync=1ms`."""
        return [f"{self.title}={text}" for text in self.texts]


def differing_settings(sides: Sequence[Designs]) -> list[Setting]:
    """The settings that differ. One that follows from another, as from the system or from `like`, is left out."""
    sides = _shared_designs(sides)
    are_matched = all(side.keys() == sides[0].keys() for side in sides)
    setups = [setup for side in sides for setup in side.values()]
    paths = dict.fromkeys(path for setup in setups for path in setup.settings)
    if all(map(_has_services, setups)):
        paths.pop("cluster.nodes", None)  # it is the sum of theirs
    inherited = {path for setup in setups for path in setup.inherited}
    values = {}
    for path in paths:
        by_side = _values(path, sides)
        if not are_matched and set.intersection(*map(set, by_side)):
            continue  # it differs among the designs of a side
        if _differs(path, sides, by_side, is_inherited=path in inherited):
            values[path] = _own_values(by_side)
    axes = list(_axes(sides))
    if axes:  # the matrix explains whatever differs within a variant
        variants = [setup.variant for setup in setups]
        values = {path: texts for path, texts in values.items() if _follows_from(variants, texts)}
    titles = _titles([*(axis.path for axis in axes), *values], setups)
    return [*(Setting(path, titles[path], texts) for path, texts in values.items()), *axes]


def differing_details(sides: Sequence[Designs]) -> Iterator[Setting]:
    """The `Setup.details` that all sides have, and that differ."""
    firsts = [next(iter(side.values())) for side in _shared_designs(sides)]
    for path in firsts[0].details:
        values = tuple(setup.details.get(path, LACKING) for setup in firsts)
        if len(set(values) - {LACKING}) > 1:
            parts = path.split(".")
            yield Setting(path, f"{parts[1]}.{parts[-1]}" if len(parts) > 1 else path, values)


def _has_services(setup: Setup) -> bool:
    return any(path.startswith("services.") for path in setup.settings)


def _shared_designs(sides: Sequence[Designs]) -> Sequence[Designs]:
    """A variant that only some sides have is no difference in its settings."""
    shared = [design for design in sides[0] if all(design in side for side in sides)]
    return [{design: side[design] for design in shared} for side in sides] if shared else sides


def _values(path: str, sides: Sequence[Designs]) -> list[list[str]]:
    """The value of each design of each side. One that could have a setting, such as `like`, but has not, has `none`."""
    owner = owner_of(path)
    having = [setup for side in sides for setup in side.values() if path in setup.settings]
    owners = {setup.settings.get(owner) for setup in having} if owner else set()

    def value(setup: Setup) -> str:
        could_have_it = owner is None or setup.settings.get(owner) in owners
        return setup.settings.get(path, "none" if could_have_it else LACKING)

    return [[value(setup) for setup in side.values()] for side in sides]


def _differs(path: str, sides: Sequence[Designs], by_side: Sequence[list[str]], *, is_inherited: bool) -> bool:
    """Whether two sides differ in a setting although they agree in what it depends on."""
    if all(values == by_side[0] for values in by_side):
        return False
    owner = owner_of(path)
    is_code = path.startswith(CODE)
    seen: dict[object, list[str]] = {}
    for side, values in zip(sides, by_side, strict=True):
        owners = frozenset(setup.settings.get(owner) for setup in side.values()) if owner else frozenset()
        if owners == {None}:
            continue
        products = frozenset(_products(side)) if is_inherited else frozenset()
        if set(seen.setdefault(None if is_code else (owners, products), values)) != set(values):
            return True
    return False


def _products(side: Designs) -> Iterator[str]:
    for setup in side.values():
        yield from (text for path, text in setup.settings.items() if path.endswith(".like"))


def _own_values(by_side: Sequence[list[str]]) -> tuple[str, ...]:
    """A text for each side. Of a side with several designs, it has the values that not all sides have."""
    common = set.intersection(*map(set, by_side))
    texts = []
    for values in by_side:
        uncommon = [value for value in values if value not in common]
        texts.append("/".join(dict.fromkeys(uncommon or values)))
    return tuple(texts)


def _axes(sides: Sequence[Designs]) -> Iterator[Setting]:
    """If the sides are points of one group's matrix, its axes with their values as written."""
    setups = [setup for side in sides for setup in side.values()]
    if len(setups) > len(sides) or len({setup.group for setup in setups}) > 1:
        return
    paths = list(dict.fromkeys(path for setup in setups for path in setup.axes))
    titles = _titles(paths, setups)
    for path in paths:
        values = tuple(short_values([setup.axes.get(path, LACKING) for setup in setups]))
        if len(set(values)) > 1:
            yield Setting(path, titles[path], values, is_axis=True)


def _follows_from(variants: Sequence[str], values: Sequence[str]) -> bool:
    return len(set(zip(variants, values, strict=True))) == len(set(variants))


def _titles(paths: Sequence[str], setups: Sequence[Setup]) -> dict[str, str]:
    """For each path the shortest title that no other has."""
    titles = {path: _short_title(path, setups) for path in paths}
    for longer in (_last_two_words, str):
        counts = Counter(titles.values())
        titles = {path: title if counts[title] == 1 else longer(path) for path, title in titles.items()}
    return titles


def _short_title(path: str, setups: Sequence[Setup]) -> str:
    """The last word of a path. That of a step follows the step's fault: `crash.for`."""
    if path.startswith(CODE):
        return path.removeprefix(CODE)
    step, word = path, last_word(path)
    while step.startswith("chaos."):
        step = step.rpartition(".")[0]
        faults = {setup.settings[f"{step}.fault"] for setup in setups if f"{step}.fault" in setup.settings}
        if faults:
            return f"{min(faults) if len(faults) == 1 else step}.{word}"
    return word


def _last_two_words(path: str) -> str:
    return ".".join(path.split(".")[-2:])
