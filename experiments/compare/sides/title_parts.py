"""The two parts of a side's title, such as `raft nodes=5`, as far as they follow from the setups of all sides.

The *label* (`raft`) is the side's variant, experiment or fabric, and may be empty. Each *word* (`nodes=5`) is a
setting, fault or file of code in which it differs from its *peers*: the sides with its label, or all if it has none.

If peers differ in many settings, a title leaves out the *usual* values. Four sides that each change at most one of
three settings are called `usual settings`, `fsync=10ms`, `nodes=5` and `pre_vote=true`.
"""

from collections import Counter
from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.sides.settings import LACKING, Designs, Setting

MOST_ALWAYS_NAMED = 2  # if peers differ in more settings, their titles leave out the usual values


def labels_of(sides: Sequence[Designs]) -> list[str]:
    """Each side's label, such as `bank raft sim`: its experiment, variant and fabric, as far as they are needed.

    The variant is named if the sides differ in it. The experiment is named if they differ in it and the variants don't
    name every side distinctly. The fabric is named only for sides that would still have equal labels.
    """
    variants = [_only({setup.variant for setup in side.values()}) for side in sides]
    experiments = [_only({setup.experiment for setup in side.values()}) for side in sides]
    fabrics = [_only({setup.fabric for setup in side.values()}) for side in sides]

    labels = [""] * len(sides)
    if len(set(variants)) > 1:
        labels = _appended(labels, variants)
    are_variants_enough = all(labels) and len(set(labels)) == len(labels)
    if len(set(experiments)) > 1 and not are_variants_enough:
        labels = _appended(experiments, labels)
    return _appended(labels, texts_that_tell_apart(labels, fabrics))


def _only(values: set[str]) -> str:
    """The value that all designs of a side have; "" if they differ in it."""
    return values.pop() if len(values) == 1 else ""


def _appended(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    """For each side its title, followed by its text. Either may be empty."""
    return [f"{title} {text}".strip() for title, text in zip(titles, texts, strict=True)]


def texts_that_tell_apart(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    """For each side its text, if the texts differ among the sides that have its title; else "".

    The titles `raft`, `raft`, `paxos` with the texts `sim`, `ray`, `sim` give `sim`, `ray`, "". A side with an empty
    title is compared with all sides.
    """
    texts_by_title: dict[str, set[str]] = {"": set(texts)}
    for title, text in zip(titles, texts, strict=True):
        texts_by_title.setdefault(title, set()).add(text)
    return [text if len(texts_by_title[title]) > 1 else "" for title, text in zip(titles, texts, strict=True)]


def words_and_usual_values(labels: Sequence[str], settings: Sequence[Setting]) -> tuple[list[list[str]], list[str]]:
    """For each side the words of its title, such as `fsync=10ms`; and the usual values that some titles leave out."""
    differing_paths = {label: _paths_differing_within(label, labels, settings) for label in set(labels)}
    sides_by_setting: dict[Setting, list[int]] = {}  # the indexes of the sides whose peers differ in the setting
    for setting in settings:
        if indexes := [index for index, label in enumerate(labels) if setting.path in differing_paths[label]]:
            sides_by_setting[setting] = indexes

    words: list[list[str]] = [[] for _ in labels]
    usual_words: list[str] = []
    for setting, usual_value in _usual_values(sides_by_setting).items():
        word_of_side = setting.words
        for index in sides_by_setting[setting]:
            value, word = setting.values[index], word_of_side[index]
            peers_differ_in_few = len(differing_paths[labels[index]]) <= MOST_ALWAYS_NAMED
            is_unusual = value not in (usual_value, LACKING)
            if setting.is_axis or peers_differ_in_few or is_unusual:
                words[index].append(word)
            elif value != LACKING and word not in usual_words:
                usual_words.append(word)
    return words, usual_words


def _paths_differing_within(label: str, labels: Sequence[str], settings: Sequence[Setting]) -> set[str]:
    """The paths of the settings that differ among the peers of a side with this label."""
    peers = [index for index, other in enumerate(labels) if other == label or not label]
    paths = set()
    for setting in settings:
        if len({setting.values[index] for index in peers}) > 1:
            paths.add(setting.path)
    return paths


def _usual_values(sides_by_setting: Mapping[Setting, Sequence[int]]) -> dict[Setting, str]:
    """Each setting's value on the most ordinary side: the one that most seldom lacks a setting's commonest value.

    The commonest values themselves would not do, since together they may fit no design: five servers, but one in each
    of three regions.
    """
    rare_values: Counter[int] = Counter()  # how many each side has, by its index
    for setting, sides in sides_by_setting.items():
        commonest, _ = Counter(setting.values[index] for index in sides).most_common(1)[0]
        rare_values.update(index for index in sides if setting.values[index] != commonest)

    usual_values = {}
    for setting, sides in sides_by_setting.items():
        most_ordinary_side = min(sides, key=lambda index: rare_values[index])
        usual_values[setting] = setting.values[most_ordinary_side]
    return usual_values
