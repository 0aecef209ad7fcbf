"""The settings in which some sides differ, each with a short title and the value of each side.

Terms
    design     what runs have in common apart from their seed and scenario; its `Setup` has its settings. A side may
               have several, such as the variants of one experiment
    path       the dotted name of a setting, such as `system.raft.pre_vote`
    owner      the setting that gives another its meaning, here `system` (see `setups.owner_of`)
    product    a preset of settings that `like` names, such as etcd; those settings are *inherited*
    axis       a setting that the `matrix:` of a file varies

Only causes are listed, and not what follows from them. A Raft and a Dynamo differ in `system`, and not also in
`pre_vote`. An etcd and a Consul differ in `like`, and not also in the `heartbeat` that they inherit.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.sides.setups import CODE, Setup, owner_of
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.short_names import short_texts, short_values
from splitbrain.experiments.define.spec.amounts import size_order

Designs: TypeAlias = Mapping[str, Setup]
"""The setups of one side, by the names of their designs. Most sides have one."""

LACKING = "-"  # the value of a setting that means nothing for a side


class Setting(NamedTuple):
    """A setting that differs."""

    path: str  # as in a file; also `faults` and `code.FILE`
    title: str  # `election_timeout`
    values: tuple[str, ...]  # of each side; LACKING where it has no such setting
    is_axis: bool = False  # whether it is an axis of a matrix, of which all sides are points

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
        """For each side a word such as `fsync=1ms`."""
        return [f"{self.title}={text}" for text in self.texts]


def differing_settings(sides: Sequence[Designs]) -> list[Setting]:
    """The settings that differ, with the axes last."""
    sides = _shared_designs(sides)
    setups = _all_setups(sides)
    texts_by_path = _differing_texts(sides)
    axes = _axes(sides)
    if axes:
        # Two sides of one variant differ only through the axes, which are listed as the file wrote them. So of the
        # other settings, only those that the variant decides are kept.
        variants = [setup.variant for setup in setups]
        texts_by_path = {
            path: texts for path, texts in texts_by_path.items() if _is_decided_by_variant(variants, texts)
        }
    axis_paths = [axis.path for axis in axes]
    titles = _titles([*axis_paths, *texts_by_path], setups)
    settings = [Setting(path, titles[path], texts) for path, texts in texts_by_path.items()]
    return settings + axes


def _differing_texts(sides: Sequence[Designs]) -> dict[str, tuple[str, ...]]:
    """By the path of each setting that differs, the value of each side as text."""
    setups = _all_setups(sides)
    paths = dict.fromkeys(path for setup in setups for path in setup.settings)
    if all(_has_services(setup) for setup in setups):
        paths.pop("cluster.nodes", None)  # it is only the sum of the services' nodes
    inherited_paths = {path for setup in setups for path in setup.inherited}
    have_same_designs = all(side.keys() == sides[0].keys() for side in sides)
    texts_by_path = {}
    for path in paths:
        values_by_side = _values_by_side(path, sides)
        if not have_same_designs and _common_values(values_by_side):
            # With 3 or 5 nodes on one side and 3 or 7 on the other, the number tells designs apart, and not sides.
            continue
        if _differs_by_itself(path, sides, values_by_side, is_inherited=path in inherited_paths):
            texts_by_path[path] = _text_of_each_side(values_by_side)
    return texts_by_path


def differing_details(sides: Sequence[Designs]) -> Iterator[Setting]:
    """The `Setup.details` of the first side, such as the commit, in which the sides that have them differ."""
    setups = [first_setup(side) for side in _shared_designs(sides)]
    for path in setups[0].details:
        values = tuple(setup.details.get(path, LACKING) for setup in setups)
        if len(set(values) - {LACKING}) > 1:
            yield Setting(path, _detail_title(path), values)


def _detail_title(path: str) -> str:
    """`NAME.for` for `scenarios.NAME.0.for`. A path of one word, such as `commit`, is its own title."""
    words = path.split(".")
    return f"{words[1]}.{words[-1]}" if len(words) > 1 else path


def first_setup(side: Designs) -> Setup:
    """The setup of a side's first design."""
    return next(iter(side.values()))


def _all_setups(sides: Sequence[Designs]) -> list[Setup]:
    return [setup for side in sides for setup in side.values()]


def _has_services(setup: Setup) -> bool:
    return any(path.startswith("services.") for path in setup.settings)


def _shared_designs(sides: Sequence[Designs]) -> Sequence[Designs]:
    """The sides with only the designs that all of them have; unchanged if they share none.

    A variant that only some sides have is no difference in a setting.
    """
    shared = set(sides[0]).intersection(*sides)
    if not shared:
        return sides
    designs = [design for design in sides[0] if design in shared]
    narrowed = []
    for side in sides:
        narrowed.append({design: side[design] for design in designs})
    return narrowed


def _values_by_side(path: str, sides: Sequence[Designs]) -> list[list[str]]:
    """For each side, the value of a setting in each of its designs.

    A design without the setting has `none` if it could have it, and otherwise LACKING. For `system.raft.like`, a Raft
    that names no product has `none`, and a Dynamo has LACKING.
    """
    owner = owner_of(path)
    owner_values = set()  # under which the setting occurs: `raft` for `system.raft.pre_vote`
    if owner:
        owner_values = {setup.settings.get(owner) for setup in _all_setups(sides) if path in setup.settings}

    def value_in(setup: Setup) -> str:
        if path in setup.settings:
            return setup.settings[path]
        could_have_it = owner is None or setup.settings.get(owner) in owner_values
        return "none" if could_have_it else LACKING

    values_by_side = []
    for side in sides:
        values_by_side.append([value_in(setup) for setup in side.values()])
    return values_by_side


def _differs_by_itself(
    path: str, sides: Sequence[Designs], values_by_side: Sequence[list[str]], *, is_inherited: bool
) -> bool:
    """Whether two sides differ in a setting although they agree in what it depends on: its owner and its products."""
    if all(values == values_by_side[0] for values in values_by_side):
        return False
    owner = owner_of(path)
    values_by_causes: dict[object, set[str]] = {}
    for side, values in zip(sides, values_by_side, strict=True):
        owner_values = frozenset(setup.settings.get(owner) for setup in side.values() if owner)
        if owner_values == {None}:
            continue  # the side lacks the owner, so the setting means nothing for it
        products = _products(side) if is_inherited else None
        # A file of code is its own owner, and nothing else explains it.
        causes = None if path.startswith(CODE) else (owner_values, products)
        values_of_first_such_side = values_by_causes.setdefault(causes, set(values))
        if values_of_first_such_side != set(values):
            return True
    return False


def _products(side: Designs) -> frozenset[str]:
    """The products that a side's designs name with `like`."""
    products = set()
    for setup in side.values():
        for path, text in setup.settings.items():
            if path.endswith(".like"):
                products.add(text)
    return frozenset(products)


def _common_values(values_by_side: Sequence[list[str]]) -> set[str]:
    """The values that every side has in some design."""
    return set.intersection(*map(set, values_by_side))


def _text_of_each_side(values_by_side: Sequence[list[str]]) -> tuple[str, ...]:
    """Each side's values as one text. Those that all sides have are left out, if others remain.

    Sides with the values [1ms, 2ms, 5ms] and [1ms] get `2ms/5ms` and `1ms`.
    """
    common = _common_values(values_by_side)
    texts = []
    for values in values_by_side:
        uncommon = [value for value in values if value not in common]
        texts.append("/".join(dict.fromkeys(uncommon or values)))
    return tuple(texts)


def _axes(sides: Sequence[Designs]) -> list[Setting]:
    """The axes that differ, with their values as written; none unless each side is one point of the same sweep."""
    setups = _all_setups(sides)
    has_side_with_several_designs = len(setups) > len(sides)
    are_of_several_commands = len({setup.group for setup in setups}) > 1
    if has_side_with_several_designs or are_of_several_commands:
        return []
    paths = list(dict.fromkeys(path for setup in setups for path in setup.axes))
    titles = _titles(paths, setups)
    axes = []
    for path in paths:
        values = tuple(short_values([setup.axes.get(path, LACKING) for setup in setups]))
        if len(set(values)) > 1:
            axes.append(Setting(path, titles[path], values, is_axis=True))
    return axes


def _is_decided_by_variant(variants: Sequence[str], values: Sequence[str]) -> bool:
    """Whether sides of the same variant always have the same value."""
    return len(set(zip(variants, values, strict=True))) == len(set(variants))


def _titles(paths: Sequence[str], setups: Sequence[Setup]) -> dict[str, str]:
    """For each path the shortest title that no other has: its last word, its last two words, or the whole path."""
    titles = {path: _short_title(path, setups) for path in paths}
    for path in _paths_with_shared_title(titles):
        titles[path] = ".".join(path.split(".")[-2:])
    for path in _paths_with_shared_title(titles):
        titles[path] = path
    return titles


def _paths_with_shared_title(titles: Mapping[str, str]) -> list[str]:
    counts = Counter(titles.values())
    return [path for path, title in titles.items() if counts[title] > 1]


def _short_title(path: str, setups: Sequence[Setup]) -> str:
    """The last word of a path. In a step of the chaos schedule it follows the step's fault: `crash.for`."""
    if path.startswith(CODE):
        return path.removeprefix(CODE)
    word = last_word(path)
    step_path = path
    while step_path.startswith("chaos."):  # climb to the nearest step that has a fault
        step_path, _, _ = step_path.rpartition(".")
        fault_path = f"{step_path}.fault"
        faults = {setup.settings[fault_path] for setup in setups if fault_path in setup.settings}
        if len(faults) == 1:
            return f"{faults.pop()}.{word}"
        if faults:  # the sides have different faults in this step, so none of them can name it
            return f"{step_path}.{word}"
    return word
