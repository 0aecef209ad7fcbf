"""Names the sides of a comparison, and the designs in a list or a chart, however they were selected.

A side is named by its tag or variant, and by the settings, faults or code in which it differs from the sides that
have the same one. A reference such as `@last~1`, `NAME~1` or an id says nothing to a reader, and moves with the next
run. It only names sides that differ in nothing.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.settings import Designs, Setting, differing_details, differing_settings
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


class Names(NamedTuple):
    """What views call some sides."""

    titles: tuple[str, ...]  # each stands alone: `dynamo`, `fsync=10ms`, `raft nodes=5`
    labels: tuple[str, ...]  # the part of each title that is no setting, such as its variant; it may be empty
    settings: tuple[Setting, ...]  # all that differ


def name_sides(sides: Sequence[Runs]) -> Names:
    """Distinct titles for some sides. A name that the user chose, such as a tag, is kept."""
    chosen = ["" if _is_reference(side) else side.name for side in sides]
    seeds = [seeds_text([run.plan.seed for run in side.runs]) for side in sides]
    references = [_short_reference(side) for side in sides]
    numbers = [f"({number})" for number in range(1, len(sides) + 1)]
    designs = [setups_of(side.runs) for side in sides]
    return name_designs(designs, chosen=chosen, last_resorts=(seeds, references, numbers))


def name_designs(
    sides: Sequence[Designs], *, chosen: Sequence[str] = (), last_resorts: Sequence[Sequence[str]] = ()
) -> Names:
    """Name sides by their setups. Equal setups get equal titles.

    Args:
        chosen: for each side the name that the user gave it, or "".
        last_resorts: texts for each side, which are tried in turn for the sides that nothing else tells apart.
    """
    chosen = chosen or [""] * len(sides)
    labels = [name or label for name, label in zip(chosen, _labels(sides), strict=True)]
    settings = differing_settings(sides)
    titles = _titles(labels, settings, chosen)
    for detail in differing_details(sides):
        if (finer := _told_apart(titles, detail.words)) != titles:
            titles = finer
            settings.append(detail)
    for texts in last_resorts:
        if (finer := _told_apart(titles, texts)) != titles:
            for index, text in enumerate(texts):
                if finer[index] != titles[index]:
                    labels[index] = f"{labels[index]} {text}".strip()
            titles = finer
    experiments = [next(iter(side.values())).experiment for side in sides]
    return Names(
        titles=tuple(title or experiment for title, experiment in zip(titles, experiments, strict=True)),
        labels=tuple(_without_repeated(labels, settings)),
        settings=tuple(settings),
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


def _short_reference(side: Runs) -> str:
    """The name as requested, except that a run's folder is shortened to its id."""
    run = side.runs[0]
    return run.origin.run if run.path.name in side.name else side.name


def _labels(sides: Sequence[Designs]) -> list[str]:
    """Each side's experiment, variant and fabric, as far as these tell it from the others."""
    labels = [""] * len(sides)
    for field in ("variant", "experiment", "fabric"):
        values = [{getattr(setup, field) for setup in side.values()} for side in sides]
        texts = [min(of_side) if len(of_side) == 1 else "" for of_side in values]
        if field == "experiment":  # it stands before its variants
            labels = [f"{text} {label}".strip() for text, label in zip(_telling(labels, texts), labels, strict=True)]
        else:
            labels = _told_apart(labels, texts)
    return labels


def _titles(labels: Sequence[str], settings: Sequence[Setting], chosen: Sequence[str]) -> list[str]:
    """Each label with the settings that it leaves open; a long list is cut short if that confuses no two sides."""
    words = list(_words(labels, settings, chosen))
    whole = [" ".join((label, *of_side)).strip() for label, of_side in zip(labels, words, strict=True)]
    short = []
    for label, of_side in zip(labels, words, strict=True):
        rest = len(of_side) - MOST_IN_TITLE
        kept = [*of_side[:MOST_IN_TITLE], f"and {rest} more"] if rest > 1 else of_side
        short.append(" ".join((label, *kept)).strip())
    return short if len(set(short)) == len(set(whole)) else whole


def _words(labels: Sequence[str], settings: Sequence[Setting], chosen: Sequence[str]) -> Iterator[list[str]]:
    """For each side, the settings that belong in its title."""
    words = {setting.path: setting.words for setting in settings}
    usual = {setting.path: setting.usual for setting in settings}
    for index, label in enumerate(labels):
        peers = [other for other in range(len(labels)) if labels[other] == label or not label]
        if chosen[index] and len(peers) == 1:
            yield []
            continue
        open_settings = [setting for setting in settings if len({setting.values[peer] for peer in peers}) > 1]
        if len(open_settings) > MOST_IN_ALL:
            open_settings = [
                setting for setting in open_settings if setting.is_axis or setting.values[index] != usual[setting.path]
            ]
        yield [words[setting.path][index] for setting in open_settings]


def _telling(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    """Each text if it differs among the sides that have the same title; else ""."""
    by_title: dict[str, set[str]] = {}
    for title, text in zip(titles, texts, strict=True):
        by_title.setdefault(title, set()).add(text)
    return [text if len(by_title[title]) > 1 else "" for title, text in zip(titles, texts, strict=True)]


def _told_apart(titles: Sequence[str], texts: Sequence[str]) -> list[str]:
    return [f"{title} {text}".strip() for title, text in zip(titles, _telling(titles, texts), strict=True)]


def _without_repeated(labels: Sequence[str], settings: Sequence[Setting]) -> Sequence[str]:
    """No labels if they only repeat a setting, as those of `--group-by` do."""
    is_repeated = any(list(labels) == setting.words for setting in settings)
    return [""] * len(labels) if is_repeated else labels
