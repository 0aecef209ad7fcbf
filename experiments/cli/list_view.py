"""The lines of `list`. They are formatted here, because rich takes seconds to lay out 10,000 rows."""

from collections.abc import Mapping, Sequence
from itertools import zip_longest
from textwrap import wrap

import click
from rich.console import Console

from splitbrain.experiments.cli.list_columns import NO_ANSWERS, columns_of, result_label
from splitbrain.experiments.cli.list_names import name_runs
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.text.folding import screen_width
from splitbrain.experiments.text.printable import one_line

STYLES = {
    "ok": "green",
    "NOT OK": "red",
    "running": "cyan",
    "failed": "red",
    "cut off": "yellow",
    "interrupted": "yellow",
}
NAME, RESULT, TAGS = "experiment", "ok", "tags"
UNLESS_EMPTY = (NO_ANSWERS, TAGS)
GAP, INDENT = "  ", " "
NARROWEST = 12  # characters of a name or of tags, however narrow the terminal is
NARROWEST_RESULT = len("NOT OK: linearizable")
DISPENSABLE = {"fabric": 50, "created_ns": 50, "availability": 32, "seed": 30, TAGS: NARROWEST, NO_ANSWERS: NARROWEST}
"""The columns in the order in which a terminal drops them, each until so many characters of a name fit on a line."""


def print_runs(
    out: Console, runs: Sequence[Entry], plans: ListedPlans, sorted_by: Sequence[str], *, stored: Sequence[Entry] = ()
) -> None:
    """Print a line for each run. On a terminal a long name or result continues below, so that nothing is lost."""
    columns, names = columns_of(runs, plans, sorted_by), name_runs(runs, plans, beside=sorted_by, stored=stored)
    cells = {column.name: [column.title, *map(column.text, runs)] for column in columns}
    cells[NAME][1:] = names.titles
    cells = {name: list(map(one_line, texts)) for name, texts in cells.items()}
    widths = {name: max(map(len, texts)) for name, texts in cells.items() if name not in UNLESS_EMPTY or any(texts[1:])}
    if screen_width(out.file) is not None:
        widths = _narrowed(widths, out.width, kept=sorted_by)
    numbers = {column.name for column in columns if column.is_number}
    lines = []
    for index, result in enumerate(["", *map(result_label, runs)]):
        text = _row({name: cells[name][index] for name in widths}, widths, numbers)
        style = STYLES.get(result) if out.color_system else None
        lines.append(click.style(text, fg=style) if style else text)
    out.file.write("\n".join(lines) + "\n")
    for experiment, words in names.usual.items():
        out.print(one_line(f"{experiment}, unless its name differs: {' '.join(words)}"), soft_wrap=True)


def _narrowed(natural: Mapping[str, int], room: int, *, kept: Sequence[str]) -> dict[str, int]:
    """The widths of the columns that fit. Tags are shortened, then columns are left out, and the name gets the rest."""
    widths = {name: min(width, NARROWEST) if name in (NAME, TAGS) else width for name, width in natural.items()}
    widths[RESULT] = min(natural[RESULT], NARROWEST_RESULT)

    def spare() -> int:
        return room + len(GAP) - sum(width + len(GAP) for width in widths.values())

    for name, wanted in DISPENSABLE.items():
        if name in widths and name not in kept and widths[NAME] + spare() < min(natural[NAME], wanted):
            del widths[name]
    for name in (NAME, RESULT, TAGS):
        if name in widths:
            widths[name] = min(natural[name], widths[name] + max(0, spare()))
    return widths


def _row(cells: Mapping[str, str], widths: Mapping[str, int], numbers: set[str]) -> str:
    lines_by_column = []
    for name, width in widths.items():
        text = cells[name]
        if len(text) <= width:
            lines_by_column.append([text])
        elif name in (NAME, RESULT):
            lines_by_column.append(wrap(text, width, subsequent_indent=INDENT, break_on_hyphens=False))
        else:
            lines_by_column.append([f"{text[: width - 1]}…"])
    lines = []
    for texts in zip_longest(*lines_by_column, fillvalue=""):
        parts = []
        for text, (name, width) in zip(texts, widths.items(), strict=True):
            parts.append(text.rjust(width) if name in numbers else text.ljust(width))
        lines.append(GAP.join(parts).rstrip())
    return "\n".join(lines)
