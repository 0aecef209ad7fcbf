"""`splitbrain list groups`: the groups of runs, each started by one command."""

import time
from collections import Counter
from collections.abc import Sequence

from rich.console import Console

from splitbrain.experiments.cli.output import Answer, plain_table
from splitbrain.experiments.store.index import Entry


def groups_of(runs: Sequence[Entry], limit: int | None) -> Answer:
    """A line for each group, in the order of the runs given."""
    groups: dict[str, list[Entry]] = {}
    for entry in runs:
        groups.setdefault(entry.group, []).append(entry)
    shown = list(groups.items())[:limit]

    def view(out: Console) -> None:
        table = plain_table("group", "when", "experiment", "on", "runs ok", "variants")
        for name, members in shown:
            good = f"{sum(entry.ok is True for entry in members)} of {len(members)}"
            unfinished = Counter(entry.state for entry in members if entry.state != "complete")
            good += "".join(f", {count} {state}" for state, count in unfinished.items())
            fabrics = ", ".join(dict.fromkeys(entry.fabric for entry in reversed(members) if entry.fabric))
            table.add_row(name, when(members[-1]), members[0].experiment, fabrics, good, ", ".join(_variants(members)))
        out.print(table)
        out.print("a group's runs: splitbrain show GROUP")

    return Answer({"groups": [_document(name, members) for name, members in shown]}, view)


def when(entry: Entry) -> str:
    """The local time at which a run began."""
    created = time.localtime(entry.created_ns / 1e9)
    this_year = created.tm_year == time.localtime().tm_year
    return time.strftime("%m-%d %H:%M:%S" if this_year else "%Y-%m-%d %H:%M", created)


def _document(name: str, members: Sequence[Entry]) -> dict[str, object]:
    """A group as JSON."""
    return {
        "group": name,
        "experiment": members[0].experiment,
        "created_ns": min(entry.created_ns for entry in members),
        "runs": [entry.run for entry in members],
        "ok": sum(entry.ok is True for entry in members),
        "variants": _variants(members),
    }


def _variants(members: Sequence[Entry]) -> list[str]:
    """The distinct variants, in the order in which they ran."""
    return list(dict.fromkeys(entry.variant for entry in reversed(members) if entry.variant))
