"""Names the sides of a comparison, and the designs in a list or a chart, however they were selected.

A side's *title*, such as `raft nodes=5`, is a label and some words. The *label* (`raft`) is its tag, variant,
experiment or fabric, and may be empty. Each *word* (`nodes=5`) is a setting, fault or file of code in which it differs
from its *peers*: the sides with the same label, or all sides if it has none.

If peers differ in many settings, a title leaves out the *usual* values. Four sides that each change at most one of
three settings are called `usual settings`, `fsync=10ms`, `nodes=5` and `pre_vote=true`.

A *reference* such as `@last~1`, `NAME~1` or an id says nothing to a reader, and moves with the next run. It only names
sides that differ in nothing.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.sides.pairing import Runs, seeds_text
from splitbrain.experiments.compare.sides.settings import (
    LACKING,
    Designs,
    Setting,
    differing_details,
    differing_settings,
    first_setup,
)
from splitbrain.experiments.compare.sides.setups import Setup, setups_of
from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.scenarios import design_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.marks import read_marks
from splitbrain.experiments.results.store.naming import steps_back

MOST_ALWAYS_NAMED = 2  # if peers differ in more settings, their titles leave out the usual values
MOST_IN_TITLE = 3  # words; further ones become `and 2 more`
SHORTEST_ID_PREFIX = 4  # characters
USUAL = "usual settings"  # the title of the side that is unusual in nothing


class Names(NamedTuple):
    """The names of some sides. `titles`, `labels` and `words` have an entry for each side."""

    titles: tuple[str, ...]  # each stands alone: `dynamo`, `fsync=10ms`, `raft nodes=5`
    labels: tuple[str, ...]  # the part of each title that is no setting, such as its variant; it may be empty
    settings: tuple[Setting, ...]  # all that differ
    words: tuple[tuple[str, ...], ...] = ()  # the settings that describe each side, also if its title has fewer
    usual: tuple[str, ...] = ()  # the values that the titles leave out, such as `fsync=1ms`
    tags: Mapping[int, str] = {}  # by the index of a side, the tag that screens append to its title; data never has it

    @property
    def screen_titles(self) -> tuple[str, ...]:
        """The titles as screens show them: `raft (main)`."""
        return tuple(with_tag(title, self.tags.get(index, "")) for index, title in enumerate(self.titles))

    @property
    def order(self) -> list[int]:
        """The indexes of the sides, sorted by their labels as given and then by the size of their values."""
        sorted_values = [setting.order for setting in self.settings]

        def rank(index: int) -> list[int]:
            places = [self.labels.index(self.labels[index])]
            for setting, values in zip(self.settings, sorted_values, strict=True):
                places.append(values.index(setting.values[index]))
            return places

        return sorted(range(len(self.titles)), key=rank)


def with_tag(title: str, tag: str) -> str:
    """A title for a screen. The tag may be empty."""
    return f"{title} ({tag})" if tag else title


def name_sides(sides: Sequence[Runs]) -> Names:
    """Distinct titles for some sides.

    A name that the user chose is the side's title. Otherwise, a tag that only this side has is the title if the sides
    have no labels, as in `main`. If they have, it is among the `tags`.
    """
    designs = [setups_of(side.runs) for side in sides]
    has_labels = any(_labels(designs))
    chosen = [""] * len(sides)
    trailing_tags: dict[int, str] = {}
    for index, tag in enumerate(_distinctive_tags(sides)):
        side = sides[index]
        if side.name and not _is_reference(side):
            chosen[index] = side.name
        elif tag and has_labels:
            trailing_tags[index] = tag
        else:
            chosen[index] = tag
    names = name_designs(designs, chosen=chosen, last_resorts=_last_resorts(sides, chosen))
    return names._replace(tags=trailing_tags)


def _last_resorts(sides: Sequence[Runs], chosen: Sequence[str]) -> list[list[str]]:
    """Three ways to tell equal designs apart, each with a text for each side: `seeds 1..5`, `@last`, `@last (2)`."""
    seeds = [seeds_text([run.plan.seed for run in side.runs]) for side in sides]
    references = [
        "" if name else short_reference(side.name, side.runs[0]) for side, name in zip(sides, chosen, strict=True)
    ]
    numbered = [f"{reference} ({number})".strip() for number, reference in enumerate(references, 1)]
    return [seeds, references, numbered]


def name_designs(
    sides: Sequence[Designs], *, chosen: Sequence[str] = (), last_resorts: Sequence[Sequence[str]] = ()
) -> Names:
    """Name sides by their setups. Equal setups get equal titles.

    Args:
        chosen: for each side the name that the user gave it, or "".
        last_resorts: texts for each side, which are tried in turn for the sides that nothing else tells apart.
    """
    settings = differing_settings(sides)
    labels = _labels(sides)
    words, usual = _words_and_usual_values(labels, settings)
    title_if_empty = USUAL if usual else ""

    # A name that the user chose is the whole title. The side keeps its other words, for views that have room.
    title_words = [list(side_words) for side_words in words]
    for index, name in enumerate(chosen):
        if name:
            labels[index] = name
            title_words[index] = []
            words[index] = [word for word in words[index] if word != name]

    def titles_so_far() -> list[str]:
        return [title or title_if_empty for title in _labels_with_words(labels, title_words)]

    # Sides that still have equal titles are told apart by details, such as the commit, and then by the last resorts.
    for detail in differing_details(sides):
        added_words = _texts_that_tell_apart(titles_so_far(), detail.words)
        if any(added_words):
            settings.append(detail)
        for index, word in enumerate(added_words):
            if word:
                words[index].append(word)
                title_words[index].append(word)
    for texts in last_resorts:
        labels = _appended(labels, _texts_that_tell_apart(titles_so_far(), texts))

    titles = []
    for side, title in zip(sides, _titles(labels, title_words), strict=True):
        titles.append(title or title_if_empty or first_setup(side).experiment)
    if any(labels == setting.words for setting in settings):
        labels = [""] * len(labels)  # they only repeat a setting, as `fsync=1ms` and `fsync=5ms` of `--group-by` do
    return Names(
        titles=tuple(titles),
        labels=tuple(labels),
        settings=tuple(settings),
        words=tuple(map(tuple, words)),
        usual=tuple(usual),
    )


def is_id(name: str, run: StoredRun) -> bool:
    """Whether a run was named by @last, an id, the prefix of an id or a folder."""
    if name.startswith("@") or run.path.name in name:
        return True
    return len(name) >= SHORTEST_ID_PREFIX and (run.origin.run.startswith(name) or run.origin.group.startswith(name))


def _is_reference(side: Runs) -> bool:
    """Whether a side's name only says where to find its runs, and is not one that the user chose."""
    run = side.runs[0]
    generated_names = (design_of(without_seed_axis(run.plan)), design_of(run.plan), point_name(run.plan))
    name_without_steps, _ = steps_back(side.name)  # `NAME` of `NAME~1`
    if side.name in generated_names or name_without_steps == run.plan.experiment:
        is_also_tag = side.name in read_marks(run.path).tags
        return not is_also_tag
    return is_id(side.name, run)


def _distinctive_tags(sides: Sequence[Runs]) -> list[str]:
    """For each side a tag that some of its runs have, and no run of another side; else ""."""
    tags_by_side = [_tags_of(side) for side in sides]
    sides_with_tag = Counter(tag for tags in tags_by_side for tag in tags)
    distinctive = []
    for tags in tags_by_side:
        unshared = [tag for tag in tags if sides_with_tag[tag] == 1]
        distinctive.append(min(unshared, default=""))
    return distinctive


def _tags_of(side: Runs) -> set[str]:
    return {tag for run in side.runs for tag in read_marks(run.path).tags}


def short_reference(name: str, first_run: StoredRun) -> str:
    """A side's name as requested, except that a run's folder is shortened to its id."""
    return first_run.origin.run if first_run.path.name in name else name


def _labels(sides: Sequence[Designs]) -> list[str]:
    """Each side's label, such as `bank raft sim`: its experiment, variant and fabric, as far as they are needed.

    The variant is named if the sides differ in it. The experiment is named if they differ in it and the variants don't
    name every side distinctly. The fabric is named only for sides that would still have equal labels.
    """
    variants = _common_value_of_each(sides, lambda setup: setup.variant)
    labels = [""] * len(sides)
    if len(set(variants)) > 1:
        labels = _appended(labels, variants)

    experiments = _common_value_of_each(sides, lambda setup: setup.experiment)
    are_variants_enough = all(labels) and len(set(labels)) == len(labels)
    if len(set(experiments)) > 1 and not are_variants_enough:
        labels = _appended(experiments, labels)

    fabrics = _common_value_of_each(sides, lambda setup: setup.fabric)
    return _appended(labels, _texts_that_tell_apart(labels, fabrics))


def _common_value_of_each(sides: Sequence[Designs], value_of: Callable[[Setup], str]) -> list[str]:
    """For each side, the value that all its designs have; "" if they differ in it."""
    common_values = []
    for side in sides:
        values = {value_of(setup) for setup in side.values()}
        common_values.append(values.pop() if len(values) == 1 else "")
    return common_values


def _words_and_usual_values(labels: Sequence[str], settings: Sequence[Setting]) -> tuple[list[list[str]], list[str]]:
    """For each side the words of its title, such as `fsync=10ms`; and the usual values that some titles leave out.

    The usual value of a setting is that of the most ordinary side. The commonest value of each setting would not do,
    since together those may fit no design: five servers, but one in each of three regions.
    """
    differing_paths = {label: _paths_differing_within(label, labels, settings) for label in set(labels)}
    sides_by_setting: dict[Setting, list[int]] = {}  # the indexes of the sides whose peers differ in the setting
    for setting in settings:
        if indexes := [index for index, label in enumerate(labels) if setting.path in differing_paths[label]]:
            sides_by_setting[setting] = indexes
    rare_value_counts = _count_rare_values(sides_by_setting)

    words: list[list[str]] = [[] for _ in labels]
    usual_words: list[str] = []
    for setting, indexes in sides_by_setting.items():
        most_ordinary_side = min(indexes, key=lambda index: rare_value_counts[index])
        usual_value = setting.values[most_ordinary_side]
        word_of_side = setting.words
        for index in indexes:
            value, word = setting.values[index], word_of_side[index]
            peers_differ_in_few = len(differing_paths[labels[index]]) <= MOST_ALWAYS_NAMED
            is_unusual = value not in (usual_value, LACKING)
            if setting.is_axis or peers_differ_in_few or is_unusual:
                words[index].append(word)
            elif value != LACKING and word not in usual_words:
                usual_words.append(word)
    return words, usual_words


def _count_rare_values(sides_by_setting: Mapping[Setting, Sequence[int]]) -> Counter[int]:
    """By the index of each side, the number of settings in which it does not have the commonest value."""
    counts: Counter[int] = Counter()
    for setting, sides in sides_by_setting.items():
        commonest, _ = Counter(setting.values[index] for index in sides).most_common(1)[0]
        counts.update(index for index in sides if setting.values[index] != commonest)
    return counts


def _paths_differing_within(label: str, labels: Sequence[str], settings: Sequence[Setting]) -> set[str]:
    """The paths of the settings that differ among the peers of a side with this label."""
    peers = [index for index, other in enumerate(labels) if other == label or not label]
    paths = set()
    for setting in settings:
        if len({setting.values[index] for index in peers}) > 1:
            paths.add(setting.path)
    return paths


def _titles(labels: Sequence[str], words: Sequence[Sequence[str]]) -> list[str]:
    """Each label with its words. A long list of words is cut short, unless that gives two sides one title."""
    short_titles = _labels_with_words(labels, [_cut_short(side_words) for side_words in words])
    whole_titles = _labels_with_words(labels, words)
    return short_titles if len(set(short_titles)) == len(set(whole_titles)) else whole_titles


def _cut_short(words: Sequence[str]) -> Sequence[str]:
    surplus = len(words) - MOST_IN_TITLE
    if surplus <= 1:  # `and 1 more` would be no shorter than the word itself
        return words
    return [*words[:MOST_IN_TITLE], f"and {surplus} more"]


def _labels_with_words(labels: Sequence[str], words: Sequence[Sequence[str]]) -> list[str]:
    return [" ".join((label, *side_words)).strip() for label, side_words in zip(labels, words, strict=True)]


def _appended(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    """For each side its title, followed by its text. Either may be empty."""
    return [f"{title} {text}".strip() for title, text in zip(titles, texts, strict=True)]


def _texts_that_tell_apart(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    """For each side its text, if the texts differ among the sides that have its title; else "".

    The titles `raft`, `raft`, `paxos` with the texts `sim`, `ray`, `sim` give `sim`, `ray`, "". A side with an empty
    title is compared with all sides.
    """
    texts_by_title: dict[str, set[str]] = {"": set(texts)}
    for title, text in zip(titles, texts, strict=True):
        texts_by_title.setdefault(title, set()).add(text)
    return [text if len(texts_by_title[title]) > 1 else "" for title, text in zip(titles, texts, strict=True)]
