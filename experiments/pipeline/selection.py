"""Says which filters chose the runs of a page, for readers who did not see the command."""

from collections.abc import Collection, Hashable, Iterator, Sequence
from pathlib import Path

from splitbrain.experiments.define.selection import selected
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter, compared_entries
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.whole_designs import design_in_group
from splitbrain.experiments.text.plurals import counted


def selection_text(store: Path, names: Sequence[str], filters: RunFilter) -> str:
    """`Filter: availability > 80%. It leaves out 3 of 6 designs.`; empty without filters.

    It counts the designs of the names, or else those of the whole store. Raises as `compared_entries`.
    """
    if not (phrases := list(_phrases(filters))):
        return ""
    matching = {entry.folder for entry in _entries(store, names, filters)}
    return selection_words(phrases, _entries(store, names, NO_FILTER), matching, is_of_store=not names)


def selection_words(
    phrases: Sequence[str], entries: Sequence[Entry], matching: Collection[str], *, is_of_store: bool
) -> str:
    """The same for filters that are in words already, which kept the runs in the `matching` folders."""
    designs = _folders_by_design(entries)
    left_out = sum(folders.isdisjoint(matching) for folders in designs)
    amount = f"{left_out:,} of {counted(len(designs), 'design')}" if left_out else "no design"
    among = " in the store" if left_out and is_of_store else ""
    return f"Filter: {'; '.join(phrases)}. It leaves out {amount}{among}."


def _phrases(filters: RunFilter) -> Iterator[str]:
    if filters.where:
        yield filters.where
    values = {
        "experiment": filters.experiment,
        "variant": " or ".join(selected(filters.variant)),
        "fabric": filters.fabric,
        "group": filters.group,
        "state": filters.state,
        "tag": " and ".join(filters.tags),
        "since": filters.since,
    }
    for title, value in values.items():
        if value:
            yield f"{title} {value}"
    if filters.ok is not None:
        yield "runs that are ok" if filters.ok else "runs that are not ok"


def _entries(store: Path, names: Sequence[str], filters: RunFilter) -> list[Entry]:
    return [entry for of_name in compared_entries(store, filters, names) for entry in of_name]


def _folders_by_design(entries: Sequence[Entry]) -> list[set[str]]:
    """The runs of each design. One that several commands have run counts once."""
    in_groups: dict[Hashable, list[Entry]] = {}
    for entry in entries:
        in_groups.setdefault(design_in_group(entry), []).append(entry)
    folders: dict[Hashable, set[str]] = {}
    for runs in in_groups.values():
        design = runs[0].variant, frozenset(run.setup for run in runs)  # it has a setup for each scenario
        folders.setdefault(design, set()).update(run.folder for run in runs)
    return list(folders.values())
