"""Names the sides of a comparison, and the designs in a list or a chart, however they were selected.

A side's *title*, such as `raft nodes=5`, is a *label* (`raft`) and some *words* (`nodes=5`); see `title_parts.py`.
A name that the user chose replaces both. Sides whose titles are still equal get, in turn: a detail such as their
commit, their seeds, their reference, and a number.

A *reference* such as `@last~1`, `NAME~1` or an id says nothing to a reader, and moves with the next run. It only names
sides that differ in nothing.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from splitbrain.experiments.compare.sides.pairing import Runs, seeds_text
from splitbrain.experiments.compare.sides.settings import (
    Designs,
    Setting,
    differing_details,
    differing_settings,
    first_setup,
)
from splitbrain.experiments.compare.sides.setups import setups_of
from splitbrain.experiments.compare.sides.title_parts import labels_of, texts_that_tell_apart, words_and_usual_values
from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.scenarios import design_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.marks import read_marks
from splitbrain.experiments.results.store.naming import steps_back
from splitbrain.experiments.text.lists import joined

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
    has_labels = any(labels_of(designs))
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
    labels = labels_of(sides)
    words, usual = words_and_usual_values(labels, settings)
    if_empty = USUAL if usual else ""
    drafts = [
        _Draft(label, list(of_side), list(of_side), if_empty) for label, of_side in zip(labels, words, strict=True)
    ]
    for draft, name in zip(drafts, chosen, strict=False):
        if name:
            draft.rename(name)

    # Sides that still have equal titles are told apart by details, such as the commit, and then by the last resorts.
    for detail in differing_details(sides):
        if additions := _additions(drafts, detail.words):
            settings.append(detail)
        for draft, word in additions:
            draft.words.append(word)
            draft.title_words.append(word)
    for texts in last_resorts:
        for draft, text in _additions(drafts, texts):
            draft.label = f"{draft.label} {text}".strip()

    titles = (title or first_setup(side).experiment for side, title in zip(sides, _final_titles(drafts), strict=True))
    final_labels = [draft.label for draft in drafts]
    only_repeat_a_setting = any(final_labels == setting.words for setting in settings)  # as with `--group-by fsync`
    return Names(
        titles=tuple(titles),
        labels=("",) * len(drafts) if only_repeat_a_setting else tuple(final_labels),
        settings=tuple(settings),
        words=tuple(tuple(draft.words) for draft in drafts),
        usual=tuple(usual),
    )


@dataclass
class _Draft:
    """The name of one side, while it is being told from the others."""

    label: str
    words: list[str]  # all that describe the side
    title_words: list[str]  # those that follow the label in its title
    if_empty: str  # its title if it has neither a label nor words

    @property
    def title(self) -> str:
        return " ".join((self.label, *self.title_words)).strip() or self.if_empty

    @property
    def short_title(self) -> str:
        """`raft nodes=5 fsync=1ms pre_vote=true and 2 more`."""
        words = joined(self.title_words, most=MOST_IN_TITLE, separator=" ")
        return f"{self.label} {words}".strip() or self.if_empty

    def rename(self, name: str) -> None:
        """Make a name that the user chose the whole title. The side keeps its other words, for views that have room."""
        self.label = name
        self.title_words = []
        self.words = [word for word in self.words if word != name]


def _additions(drafts: Sequence[_Draft], texts: Sequence[str]) -> list[tuple[_Draft, str]]:
    """The sides whose text tells them from another side with their title, each with that text."""
    telling = texts_that_tell_apart([draft.title for draft in drafts], texts)
    return [(draft, text) for draft, text in zip(drafts, telling, strict=True) if text]


def _final_titles(drafts: Sequence[_Draft]) -> list[str]:
    """The short titles, unless cutting them short gives two sides one title."""
    short_titles = [draft.short_title for draft in drafts]
    whole_titles = [draft.title for draft in drafts]
    return short_titles if len(set(short_titles)) == len(set(whole_titles)) else whole_titles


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
