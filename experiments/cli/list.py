"""`splitbrain list`: list the store's runs from its index, or the built-in names."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.cli.filter_options import STATES as STATES
from splitbrain.experiments.cli.filter_options import filter_options
from splitbrain.experiments.cli.list_groups import groups_of, print_rest, when
from splitbrain.experiments.cli.list_topics import BY_TOPIC, by_topic
from splitbrain.experiments.cli.output import Answer, answering, plain_table, run_label, store_option
from splitbrain.experiments.cli.whole_number import WholeNumber
from splitbrain.experiments.folding import print_to_stderr, screen_width
from splitbrain.experiments.metric_titles import short_value
from splitbrain.experiments.metrics.reading import is_lower_bound
from splitbrain.experiments.near_words import did_you_mean
from splitbrain.experiments.over_seeds import bounded
from splitbrain.experiments.plan.short_title import short_title
from splitbrain.experiments.printable import one_line
from splitbrain.experiments.store.filters import RunFilter, filtered
from splitbrain.experiments.store.index import Entry, entries
from splitbrain.experiments.store.naming import looked_in

STYLES = {
    "ok": "green",
    "NOT OK": "red",
    "running": "cyan",
    "failed": "red",
    "cut off": "yellow",
    "interrupted": "yellow",
}
ON_SCREEN = 20  # runs in a terminal, without --limit
NAME_WIDTH = 32  # characters of an experiment's name, for which a terminal drops the first two of DISPENSABLE
NARROWEST = 12  # characters of an experiment's name, however narrow the terminal is
DISPENSABLE = (3, 6, 1, 7, 8, 4)  # columns in the order in which a narrow terminal drops them: fabric, available, ...
WHAT = (
    "runs",
    "groups",
    "systems",
    "products",
    "faults",
    "workloads",
    "checkers",
    "models",
    "anomalies",
    "metrics",
    "profiles",
    "mutants",
    "targets",
    "conditions",
    "mixes",
    "scenarios",
    "terms",
    "keys",
    "experiments",
    "claims",
)


@click.command("list")
@click.argument("what", type=click.Choice(WHAT), default="runs", metavar="[WHAT]")
@click.argument("topic", required=False)
@filter_options
@click.option("--sort", metavar="COLUMN", help="Sort by a column or a metric, smallest first; -COLUMN: largest first.")
@click.option("--limit", type=WholeNumber(1), help="Show the first N. By default a terminal shows one screen of them.")
@store_option
@answering
def list_runs(
    what: str, topic: str | None = None, *, sort: str | None, limit: int | None, store: Path, **wanted: Any
) -> Answer:
    """List the runs of the store, newest first, or the names that a file can use.

    WHAT is one of runs, groups, experiments, claims, systems, products, faults, targets, conditions, mixes, workloads,
    checkers, models, anomalies, metrics, profiles, mutants, scenarios, terms, keys. A group is the runs of one command,
    and its line says what changed since the previous group of its experiment.
    Experiments and systems are listed by topic; with a TOPIC, those of that topic are described.

    \b
    splitbrain list --not-ok
    splitbrain list --sort -latency_p99_ms --limit 10
    splitbrain list --where "availability < 0.99 AND fabric = 'ray'"
    splitbrain list groups
    splitbrain list faults
    splitbrain list experiments quorums
    """
    filters = RunFilter(**wanted)
    if topic is not None and what not in BY_TOPIC:
        raise BadRequest(f"{topic}: only {' and '.join(BY_TOPIC)} have topics; write `splitbrain list {what}`")
    if what not in ("runs", "groups"):
        if filters != RunFilter() or sort or limit:
            raise BadRequest(f"filters, --sort and --limit are for runs; `splitbrain list {what}` takes none")
        return by_topic(what, topic) if what in BY_TOPIC else _list_builtins(what)
    all_entries = entries(store)
    problems = [entry.problem for entry in all_entries if entry.state == "unreadable"]
    for problem in problems:
        print_to_stderr(one_line(problem))
    left_out = {"left_out": problems} if problems else {}
    readable = [entry for entry in all_entries if entry.state != "unreadable"]
    matches = _sorted(list(filtered(store, readable[::-1], filters)), sort)
    if what == "groups" and matches:
        groups = groups_of(matches, limit, store=store, stored=all_entries)
        return groups._replace(document=groups.document | left_out)
    matches = matches[:limit]

    def view(out: Console) -> None:
        if matches:
            shown = matches[:ON_SCREEN] if out.is_terminal and limit is None else matches
            _print(out, shown)
            print_rest(out, len(shown), len(matches))
            if out.is_terminal and len({entry.group for entry in matches}) < len(matches):
                out.print("runs by group: splitbrain list groups")
        elif readable:
            out.print(f"none of the {len(readable):,} runs in {store} matches", soft_wrap=True)
        else:
            out.print(f"no runs in {looked_in(store)}; `splitbrain run FILE` makes one", soft_wrap=True)

    return Answer({what: [row(store, entry) for entry in matches], **left_out}, view)


def _list_builtins(what: str) -> Answer:
    """List the built-in names of one kind, each with a one-line description."""
    from splitbrain.experiments.claims.terms import claims
    from splitbrain.experiments.reference import glossary

    terms = list({**glossary.LISTS, "claims": claims}[what]())

    def view(out: Console) -> None:
        table = plain_table(what, "what it is")
        for term in terms:
            table.add_row(term.name, term.line)
        out.print(table)
        out.print()
        out.print("more on each: splitbrain explain NAME")

    return Answer({what: [{"name": term.name, "line": term.line} for term in terms]}, view)


def row(store: Path, entry: Entry) -> dict[str, Any]:
    """A run as a JSON row; `ok` is null until it is judged. For metrics with labels see `show` and `sql`."""
    return {
        "run": entry.run,
        "dir": str(store.absolute() / entry.folder),
        "state": entry.state,
        "created_ns": entry.created_ns,
        "group": entry.group,
        "experiment": entry.experiment,
        "variant": entry.variant,
        "fabric": entry.fabric,
        "seed": entry.seed,
        "params": entry.params,
        "ok": entry.ok,
        "tags": entry.tags,
        "note": entry.note,
        "too_small": entry.too_small,
        "digest": entry.digest,
        "metrics": entry.metrics,
    }


def _sorted(runs: list[Entry], column: str | None) -> list[Entry]:
    """Sort runs by a column or a metric; those without a value come last."""
    if column is None:
        return runs
    name, greatest_first = column.removeprefix("-"), column.startswith("-")
    name = {"when": "created_ns", "created": "created_ns"}.get(name, name)
    values = [(_value(entry, name), entry) for entry in runs]
    if runs and all(value is None for value, _ in values) and name not in Entry.__struct_fields__:
        columns = dict.fromkeys((*Entry.__struct_fields__, *(metric for entry in runs for metric in entry.metrics)))
        raise BadRequest(f"--sort {column}: no run has such a column or metric; {did_you_mean(name, columns)}")
    with_value = [(value, entry) for value, entry in values if value is not None]
    with_value.sort(key=lambda pair: pair[0], reverse=greatest_first)
    return [entry for _, entry in with_value] + [entry for value, entry in values if value is None]


def _value(entry: Entry, name: str) -> Any:
    value = getattr(entry, name) if name in Entry.__struct_fields__ else entry.metrics.get(name)
    return str(value) if isinstance(value, dict) else value


def _print(out: Console, runs: Sequence[Entry]) -> None:
    """Print one line per run. Formatted here, because rich takes seconds to lay out 10,000 rows."""
    rows = [tuple(map(one_line, _cells(entry))) for entry in runs]
    head = ("run", "when", "experiment", "on", "seed", "result", "available", "downtime", "tags")
    widths = [max(len(title), *(len(cells[column]) for cells in rows)) for column, title in enumerate(head)]
    if not any(cells[-1] for cells in rows):
        widths[-1] = 0
    if screen_width(out.file) is not None:
        widths = _narrowed(widths, out.width)
    lines = [_line(head, widths)]
    for cells in rows:
        line, style = _line(cells, widths), STYLES.get(cells[5])
        lines.append(click.style(line, fg=style) if style and out.color_system else line)
    out.file.write("\n".join(lines) + "\n")


def _narrowed(natural: Sequence[int], room: int) -> list[int]:
    """Column widths that fit `room`: the experiment and tags are shortened, then columns are left out (width 0)."""
    widths = [min(width, NARROWEST) if column in (2, 8) else width for column, width in enumerate(natural)]

    def spare() -> int:
        return room + 2 - sum(width + 2 for width in widths if width)

    for column in DISPENSABLE:
        if spare() < (min(natural[2], NAME_WIDTH) - widths[2] if column in DISPENSABLE[:2] else 0):
            widths[column] = 0
    for column in (2, 8):
        if widths[column]:
            widths[column] = min(natural[column], widths[column] + max(0, spare()))
    return widths


def _cells(entry: Entry) -> tuple[str, ...]:
    ended = run_label(entry.state, ok=entry.ok)
    return (
        entry.run,
        when(entry),
        short_title(entry.experiment, entry.variant, entry.matrix),
        entry.fabric,
        str(entry.seed),
        ended + (" (small)" if entry.too_small else ""),
        *(_metric_text(name, entry) for name in ("availability", "downtime_ms")),
        " ".join(entry.tags),
    )


def _metric_text(name: str, entry: Entry) -> str:
    value = entry.metrics.get(name)
    return "" if value is None else bounded(short_value(name, value), is_bound=is_lower_bound(name, entry.metrics))


def _line(cells: Sequence[str], widths: Sequence[int]) -> str:
    parts = []
    for column, (cell, width) in enumerate(zip(cells, widths, strict=True)):
        if not width:
            continue
        text = cell if len(cell) <= width else _cut(cell, width)
        parts.append(text.rjust(width) if column in (4, 6, 7) else text.ljust(width))
    return "  ".join(parts).rstrip()


def _cut(text: str, width: int) -> str:
    """Shorten a text in the middle, because the variants of an experiment differ at the end."""
    end = (width - 1) // 2
    return f"{text[: width - 1 - end]}…{text[len(text) - end :]}"
