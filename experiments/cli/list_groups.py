"""`splitbrain list groups`: the groups of runs, each started by one command."""

import time
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice, pairwise, zip_longest
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from rich.console import Console

from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.lost import count_lacking
from splitbrain.experiments.results.store.naming import all_groups, groups_by_experiment, some
from splitbrain.experiments.views.terminal.output import Answer, plain_table

if TYPE_CHECKING:
    from splitbrain.experiments.compare.sides.history import GroupChange

ON_SCREEN = 10  # groups in a terminal, without --limit


class _Group(NamedTuple):
    """A group, and its place in its experiment's history."""

    members: Sequence[Entry]  # those that match the filters
    name: str  # such as disk~1; the id of a rerun that such names skip
    previous: str | None  # the id of that group
    changes: Sequence[GroupChange]
    lacking: int  # planned runs that are not complete; with a filter, the members that are not


def groups_of(
    runs: Sequence[Entry], limit: int | None, *, store: Path = Path(), stored: Sequence[Entry] = ()
) -> Answer:
    """A line for each group, in the order of the runs given. `stored` has all runs of the store, oldest first."""
    groups = list(islice(_groups(runs, store, stored), limit))

    def view(out: Console) -> None:
        shown = groups[:ON_SCREEN] if out.is_terminal and limit is None else groups
        table = plain_table("group", "when", "experiment", "on", "runs ok", "what changed")
        for group in shown:
            members = group.members
            name = f"part of {members[0].experiment}" if group.name and group.name == members[0].group else group.name
            fabrics = ", ".join(dict.fromkeys(entry.fabric for entry in reversed(members) if entry.fabric))
            table.add_row(members[0].group, when(members[-1]), name, fabrics, _counts_text(group), _changes_text(group))
        out.print(table)
        print_rest(out, len(shown), len(groups))
        out.print("a group's runs: splitbrain show GROUP")

    return Answer({"groups": [_document(group) for group in groups]}, view)


def print_rest(out: Console, shown: int, total: int) -> None:
    """Say how to list the rows that were left out to keep the first ones on the screen."""
    if shown < total:
        out.print(f"and {total - shown:,} more: --limit {total}")


def _groups(runs: Sequence[Entry], store: Path, stored: Sequence[Entry]) -> Iterator[_Group]:
    from splitbrain.experiments.compare.sides.history import GroupChange, History  # lazy: a list of runs needs no plans

    readable = [entry for entry in stored if entry.state != "unreadable"]
    history, whole = History(store, readable), _by_group(readable)
    places: dict[str, tuple[str, str | None]] = {
        later[0].group: (later[0].group, earlier[0].group)
        for groups in all_groups(stored).values()
        for later, earlier in pairwise(groups)
    }
    places |= {
        group: (f"{experiment}~{steps}" if steps else experiment, previous)
        for experiment, groups in groups_by_experiment(stored).items()
        for steps, (group, previous) in enumerate(zip_longest(reversed(groups), list(reversed(groups))[1:]))
    }
    for group, members in _by_group(runs).items():
        name, previous = places.get(group, (members[0].experiment, None))
        changes = [GroupChange("unreadable")] if previous else []
        if previous in whole:
            pair = whole[previous], whole[group]
            changes = [change for change in history.changes(*pair) if not _is_from_lost_runs(change, *pair)]
        is_filtered = len(members) < len(whole.get(group, ()))
        lacking = sum(entry.state != "complete" for entry in members) if is_filtered else count_lacking(members)
        yield _Group(members, name, previous, changes, lacking)


def _is_from_lost_runs(change: GroupChange, before: Sequence[Entry], after: Sequence[Entry]) -> bool:
    """Whether the variants, values or seeds that a group is without may be those of the runs that it lacks."""
    sides = ((before, change.before, change.after), (after, change.after, change.before))
    return change.kind in ("axis", "seeds") and all(
        count_lacking(group) or all(value in own for value in others) for group, own, others in sides
    )


def _counts_text(group: _Group) -> str:
    """Such as `3 of 8, 1 cut off, 4 missing`. An unfinished run that was repeated counts once."""
    complete = [entry for entry in group.members if entry.state == "complete"]
    done = {(entry.settings, entry.seed) for entry in complete}
    latest: dict[tuple[str, int], str] = {(one.settings, one.seed): one.state for one in reversed(group.members)}
    states = Counter([state for run, state in reversed(latest.items()) if run not in done][: group.lacking])
    states["missing"] = group.lacking - states.total()
    good = f"{sum(entry.ok is True for entry in complete)} of {len(complete) + group.lacking}"
    return good + "".join(f", {count} {state}" for state, count in states.items() if count)


def _by_group(runs: Sequence[Entry]) -> dict[str, list[Entry]]:
    groups: dict[str, list[Entry]] = {}
    for entry in runs:
        groups.setdefault(entry.group, []).append(entry)
    return groups


def _changes_text(group: _Group) -> str:
    from splitbrain.experiments.compare.sides.history import changes_text  # lazy: a list of runs needs no plans

    if group.previous is None:
        return ": ".join(filter(None, ("new", some(_variants(group.members)))))
    return changes_text(group.changes) or "same settings"


def when(entry: Entry) -> str:
    """The local time at which a run began."""
    created = time.localtime(entry.created_ns / 1e9)
    this_year = created.tm_year == time.localtime().tm_year
    return time.strftime("%m-%d %H:%M:%S" if this_year else "%Y-%m-%d %H:%M", created)


def _document(group: _Group) -> dict[str, object]:
    """A group as JSON."""
    members = group.members
    return {
        "group": members[0].group,
        "name": group.name,
        "previous": group.previous,
        "changes": [change._asdict() for change in group.changes],
        "experiment": members[0].experiment,
        "created_ns": min(entry.created_ns for entry in members),
        "runs": [entry.run for entry in members],
        "ok": sum(entry.ok is True for entry in members),
        "variants": _variants(members),
    }


def _variants(members: Sequence[Entry]) -> list[str]:
    """The distinct variants, in the order in which they ran."""
    return list(dict.fromkeys(entry.variant for entry in reversed(members) if entry.variant))
