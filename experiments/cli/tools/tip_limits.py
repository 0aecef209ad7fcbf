"""What `splitbrain tip --by expect` prints: its JSON, and a screen that ends with the table of breaking points."""

from collections.abc import Iterable
from typing import Any

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.tools.capacity.tip.limits.outcome import COLUMNS, MEANINGS, Limit, Limits
from splitbrain.experiments.tools.capacity.tip.outcome import map_head, map_row, runs_text
from splitbrain.experiments.views.terminal.fitting import print_lines
from splitbrain.experiments.views.terminal.output import plain_table


def limits_document(found: Limits) -> dict[str, Any]:
    """The JSON of a search, without its page and its confirmations."""
    return {
        "experiment": found.experiment,
        "trigger": found.trigger,
        "sizes": list(found.sizes),
        "seeds": list(found.seeds),
        "runs": found.runs,
        "limits": [_record(limit) for limit in found.limits],
        "not_searched": list(found.not_searched),
    }


def _record(limit: Limit) -> dict[str, Any]:
    return {
        "design": limit.design,
        "holds_at": limit.holds_at,
        "fails_at": limit.fails_at,
        "expectation": limit.misses[0].name if limit.misses else None,
        "misses": [{"name": miss.name, "is_unknown": miss.is_unknown} for miss in limit.misses],
        "tried": {limit.sizes[index]: MEANINGS[sign] for index, sign in limit.signs().items()},
    }


def print_limits(out: Console, found: Limits, more: Iterable[str]) -> None:
    """Print the map, the command's own lines, and the table."""
    size_map = plain_table(found.trigger, map_head(found.sizes))
    size_map.columns[-1].no_wrap = True  # a map means nothing once it is wrapped
    for limit in found.limits:
        size_map.add_row(Text(limit.design), map_row(found.sizes, limit.signs()))
    out.print(size_map)
    legend = "  ".join(f"{sign} {meaning}" for sign, meaning in MEANINGS.items())
    extent = runs_text(found.runs, found.seeds, found.sizes)
    print_lines(out, [f"sizes tried:  {legend}", extent, *found.remarks(), "", *more, ""])
    table = plain_table(*COLUMNS)
    for column in table.columns[1:3]:
        column.no_wrap = True
    for limit in found.limits:
        table.add_row(*map(Text, limit.row()))
    out.print(table)
