"""Names the sides of a comparison, and the designs in a list or a chart, however they were selected.

A side is named by its tag or variant, and by the settings, faults or code in which it differs from the sides that
have the same one. A reference such as `@last~1`, `NAME~1` or an id says nothing to a reader, and moves with the next
run. It only names sides that differ in nothing.
"""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.settings import LACKING, Designs, Setting, differing_details, differing_settings
from splitbrain.experiments.compare.setups import setups_of
from splitbrain.experiments.compare.sides import Runs, without_seed_axis
from splitbrain.experiments.compare.words import seeds_text
from splitbrain.experiments.plan import point_name
from splitbrain.experiments.plan.scenarios import design_of
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.marks import read_marks
from splitbrain.experiments.store.naming import steps_back

MOST_IN_ALL = 2  # settings that every title has; of more, a title has those in which its side is unusual
MOST_IN_TITLE = 3
USUAL = "usual settings"  # the title of the side that is unusual in nothing


class Names(NamedTuple):
    """What views call some sides."""

    titles: tuple[str, ...]  # each stands alone: `dynamo`, `fsync=10ms`, `raft nodes=5`
    labels: tuple[str, ...]  # the part of each title that is no setting, such as its variant; it may be empty
    settings: tuple[Setting, ...]  # all that differ
    words: tuple[tuple[str, ...], ...] = ()  # the settings that describe each side, also if its title has fewer
    usual: tuple[str, ...] = ()  # the values that the titles leave out, such as `fsync=1ms`

    @property
    def order(self) -> list[int]:
        """The indexes of the sides, by their labels as given and then by the size of their values."""
        orders = [setting.order for setting in self.settings]

        def rank(index: int) -> list[int]:
            places = (order.index(setting.values[index]) for setting, order in zip(self.settings, orders, strict=True))
            return [self.labels.index(self.labels[index]), *places]

        return sorted(range(len(self.titles)), key=rank)


def name_sides(sides: Sequence[Runs]) -> Names:
    """Distinct titles for some sides. A name that the user chose, such as a tag, is kept."""
    designs = [setups_of(side.runs) for side in sides]
    chosen = ["" if _is_reference(side) else side.name for side in sides]
    if not any(_labels(designs)):
        chosen = [name or tag for name, tag in zip(chosen, _own_tags(sides), strict=True)]
    seeds = [seeds_text([run.plan.seed for run in side.runs]) for side in sides]
    references = ["" if name else _short_reference(side) for name, side in zip(chosen, sides, strict=True)]
    numbers = [f"{reference} ({number})".strip() for number, reference in enumerate(references, 1)]
    return name_designs(designs, chosen=chosen, last_resorts=(seeds, references, numbers))


def name_designs(
    sides: Sequence[Designs], *, chosen: Sequence[str] = (), last_resorts: Sequence[Sequence[str]] = ()
) -> Names:
    """Name sides by their setups. Equal setups get equal titles.

    Args:
        chosen: for each side the name that the user gave it, or "".
        last_resorts: texts for each side, which are tried in turn for the sides that nothing else tells apart.
    """
    settings, labels = differing_settings(sides), _labels(sides)
    words, usual = _words(labels, settings)
    in_titles = [list(of_side) for of_side in words]
    for index, name in enumerate(chosen):
        if name:
            labels[index], in_titles[index] = name, []
            words[index] = [word for word in words[index] if word != name]
    untitled = USUAL if usual else ""

    def telling(texts: Sequence[str]) -> list[str]:
        return _telling([title or untitled for title in _joined(labels, in_titles)], texts)

    for detail in differing_details(sides):
        if any(added := telling(detail.words)):
            settings.append(detail)
        for index, word in enumerate(added):
            if word:
                words[index].append(word)
                in_titles[index].append(word)
    for texts in last_resorts:
        labels = [f"{label} {text}".strip() for label, text in zip(labels, telling(texts), strict=True)]
    experiments = [next(iter(side.values())).experiment for side in sides]
    titles = zip(_titles(labels, in_titles), experiments, strict=True)
    return Names(
        titles=tuple(title or untitled or experiment for title, experiment in titles),
        labels=tuple(_without_repeated(labels, settings)),
        settings=tuple(settings),
        words=tuple(map(tuple, words)),
        usual=tuple(usual),
    )


def is_id(name: str, run: StoredRun) -> bool:
    """Whether a run was named by @last, an id, the prefix of an id or a folder."""
    is_prefix = len(name) > 3 and any(full_id.startswith(name) for full_id in (run.origin.run, run.origin.group))
    return name.startswith("@") or is_prefix or run.path.name in name


def _is_reference(side: Runs) -> bool:
    """Whether a side's name only says where to find its runs."""
    run = side.runs[0]
    points = design_of(without_seed_axis(run.plan)), design_of(run.plan), point_name(run.plan)
    if side.name in points or steps_back(side.name)[0] == run.plan.experiment:
        return side.name not in read_marks(run.path).tags
    return is_id(side.name, run)


def _own_tags(sides: Sequence[Runs]) -> list[str]:
    """For each side a tag that some of its runs have, and no run of another side; else ""."""
    tags = [{tag for run in side.runs for tag in read_marks(run.path).tags} for side in sides]
    counts = Counter(tag for of_side in tags for tag in of_side)
    return [min((tag for tag in of_side if counts[tag] == 1), default="") for of_side in tags]


def _short_reference(side: Runs) -> str:
    """The name as requested, except that a run's folder is shortened to its id."""
    run = side.runs[0]
    return run.origin.run if run.path.name in side.name else side.name


def _labels(sides: Sequence[Designs]) -> list[str]:
    """Each side's variant; and its experiment and fabric, unless the variants are enough."""
    variants, experiments, fabrics = (_shared(sides, field) for field in ("variant", "experiment", "fabric"))
    labels = _told_apart([""] * len(sides), variants)
    if len(set(experiments)) > 1 and not (all(labels) and len(set(labels)) == len(labels)):
        labels = [f"{experiment} {label}".strip() for experiment, label in zip(experiments, labels, strict=True)]
    return _told_apart(labels, fabrics)


def _shared(sides: Sequence[Designs], field: str) -> list[str]:
    """For each side, the value that all its designs have in a field of `Setup`; else ""."""
    values = ({getattr(setup, field) for setup in side.values()} for side in sides)
    return [min(of_side) if len(of_side) == 1 else "" for of_side in values]


def _words(labels: Sequence[str], settings: Sequence[Setting]) -> tuple[list[list[str]], list[str]]:
    """For each side the settings that belong in its title, and the usual values that some titles leave out."""
    peers: dict[str, list[int]] = {"": list(range(len(labels)))}
    for index, label in enumerate(labels):
        if label:
            peers.setdefault(label, []).append(index)
    open_paths = {
        label: {setting.path for setting in settings if len({setting.values[index] for index in indexes}) > 1}
        for label, indexes in peers.items()
    }
    words: list[list[str]] = [[] for _ in labels]
    usual: dict[str, None] = {}
    for setting in settings:
        concerned = [index for index, label in enumerate(labels) if setting.path in open_paths[label]]
        commonest = Counter(setting.values[index] for index in concerned).most_common(1)
        of_sides = setting.words
        for index in concerned:
            is_brief = len(open_paths[labels[index]]) > MOST_IN_ALL and not setting.is_axis
            if not is_brief or setting.values[index] not in (commonest[0][0], LACKING):
                words[index].append(of_sides[index])
            elif setting.values[index] != LACKING:
                usual[of_sides[index]] = None
    return words, list(usual)


def _titles(labels: Sequence[str], words: Sequence[Sequence[str]]) -> list[str]:
    """A long list of settings is cut short, unless that gives two sides one title."""
    kept = []
    for of_side in words:
        rest = len(of_side) - MOST_IN_TITLE
        kept.append([*of_side[:MOST_IN_TITLE], f"and {rest} more"] if rest > 1 else of_side)
    short, whole = _joined(labels, kept), _joined(labels, words)
    return short if len(set(short)) == len(set(whole)) else whole


def _joined(labels: Sequence[str], words: Sequence[Sequence[str]]) -> list[str]:
    return [" ".join((label, *of_side)).strip() for label, of_side in zip(labels, words, strict=True)]


def _telling(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    """Each text if it differs among the sides that have the same title, or among all if it has none; else ""."""
    by_title: dict[str, set[str]] = {"": set(texts)}
    for title, text in zip(titles, texts, strict=True):
        by_title.setdefault(title, set()).add(text)
    return [text if len(by_title[title]) > 1 else "" for title, text in zip(titles, texts, strict=True)]


def _told_apart(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    return [f"{title} {text}".strip() for title, text in zip(titles, _telling(titles, texts), strict=True)]


def _without_repeated(labels: Sequence[str], settings: Sequence[Setting]) -> Sequence[str]:
    """No labels if they only repeat a setting, as those of `--group-by` do."""
    is_repeated = any(list(labels) == setting.words for setting in settings)
    return [""] * len(labels) if is_repeated else labels
