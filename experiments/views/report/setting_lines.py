"""Which designs lie on one line when a value is drawn against a setting: those that differ in nothing else."""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.sides.settings import LACKING, Designs, Setting
from splitbrain.experiments.compare.sides.titles import name_designs
from splitbrain.experiments.define.spec.amounts import size_order
from splitbrain.experiments.results.store.naming import some

ONLY_LINE = "median"  # the name of a line that needs none


class Lines(NamedTuple):
    """Designs against one setting."""

    setting: Setting
    by_name: dict[str, list[int]]  # the indexes of each line's designs
    others: Sequence[Setting] = ()
    joins_labels: bool = False  # a line leads from one variant to another

    @property
    def designs(self) -> set[int]:
        return {index for line in self.by_name.values() for index in line}

    @property
    def values(self) -> list[str]:
        """The texts on the axis, in order."""
        texts = dict(zip(self.setting.values, self.setting.texts, strict=True))
        drawn = {self.setting.values[index] for index in self.designs}
        return [texts[value] for value in self.setting.order if value in drawn]

    @property
    def confounders(self) -> list[str]:
        """The titles of the other settings that change along some line."""
        lines = self.by_name.values()
        return [other.title for other in self.others if any(_varies(other.values, line) for line in lines)]

    @property
    def caveats(self) -> list[str]:
        """A sentence on the confounders. It names the lines that have them, unless all do."""
        if not self.confounders:
            return []
        confounded = []
        for name, line in self.by_name.items():
            if any(_varies(other.values, line) for other in self.others):
                confounded.append(name)
        where = "a line" if len(confounded) == len(self.by_name) else some(confounded)
        return [f"Other settings change along {where} too, and may be the cause: {some(self.confounders)}."]

    @property
    def merit(self) -> tuple[int, ...]:
        """A sort key: the best axis has the most values on a line, and then is swept, within variants, an amount."""
        longest = max(map(len, self.by_name.values()), default=0)
        has_amounts = all(size_order(value) != size_order(LACKING) for value in self.values)
        return longest, self.setting.is_axis, not self.joins_labels, has_amounts, len(self.designs)

    def without_single_points(self) -> Lines:
        """Only the lines along which the setting varies."""
        values = self.setting.values
        varying = {name: line for name, line in self.by_name.items() if len({values[index] for index in line}) > 1}
        return self._replace(by_name=_without_common_words(varying))


def lines_against(setting: Setting, settings: Sequence[Setting], labels: Sequence[str]) -> Lines:
    """A line for each combination of the other settings, among the designs that have this one.

    Args:
        labels: of each design, such as its variant.
    """
    designs = [index for index, value in enumerate(setting.values) if value != LACKING]
    others = [other for other in settings if other.path != setting.path and _varies(other.values, designs)]
    dependent = [other for other in others if _follows_from(setting.values, other.values, designs)]
    joins_labels = _varies(labels, designs) and _follows_from(setting.values, labels, designs)
    names = [""] * len(labels) if joins_labels else list(labels)
    for other in others:
        if other not in dependent and not _follows_from(names, other.values, designs):
            names = [f"{name} {word}".strip() for name, word in zip(names, other.words, strict=True)]
    by_name: dict[str, list[int]] = {}
    for index in designs:
        by_name.setdefault(names[index], []).append(index)
    return Lines(setting, _without_common_words(by_name), others, joins_labels)


def lines_to_draw(settings: Sequence[Setting], labels: Sequence[str]) -> list[Lines]:
    """The lines against the setting with the most values, then against each whose designs no chart has all of."""
    candidates = [lines_against(setting, settings, labels).without_single_points() for setting in settings]
    chosen: list[Lines] = []
    for lines in sorted(candidates, key=lambda lines: lines.merit, reverse=True):
        if lines.designs and not any(lines.designs <= earlier.designs for earlier in chosen):
            chosen.append(lines)
    return chosen


def line_labels(sides: Sequence[Designs], given: Sequence[str]) -> list[str]:
    """What keeps sides on different lines besides their settings: their variant, experiment or fabric.

    A tag changes nothing about a design. So the `given` labels, which may be tags, only part sides that are alike.
    """
    names = name_designs(sides)
    counts = Counter(names.titles)
    labels = []
    for title, label, given_label in zip(names.titles, names.labels, given, strict=True):
        labels.append(label if counts[title] == 1 else given_label)
    return labels


def _varies(values: Sequence[str], designs: Sequence[int]) -> bool:
    return len({values[index] for index in designs}) > 1


def _follows_from(causes: Sequence[str], values: Sequence[str], designs: Sequence[int]) -> bool:
    pairs = {(causes[index], values[index]) for index in designs}
    return len(pairs) == len({cause for cause, _ in pairs})


def _without_common_words(by_name: dict[str, list[int]]) -> dict[str, list[int]]:
    """Each name loses the words that all lines have, unless two lines would then have the same name."""
    words = [name.split() for name in by_name]
    short = []
    for of_line in words:
        telling = [word for word in of_line if not all(word in other for other in words)]
        short.append(" ".join(telling) or ONLY_LINE)
    return dict(zip(short, by_name.values(), strict=True)) if len(set(short)) == len(short) else by_name
