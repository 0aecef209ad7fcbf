"""The options by which `list`, `compare`, `report` and `export` select and sort runs, and choose what to compare."""

from collections.abc import Callable, Mapping
from typing import Any, TypeVar

import click

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.results.store.filters import STATES, RunFilter

_Command = TypeVar("_Command", bound=Callable[..., Any])

_OPTIONS = (
    click.option("--experiment", help="Only runs of this experiment."),
    click.option("--variant", multiple=True, help="Only runs of this variant; if repeated, of any of them."),
    click.option("--fabric", type=click.Choice(tuple(FABRIC_TABLE)), help="Only runs on this fabric."),
    click.option("--group", help="Only runs of this group; @last-group works too."),
    click.option("--state", type=click.Choice(STATES), help="Only runs in this state."),
    click.option(
        "--tag",
        "tags",
        multiple=True,
        help="Only runs with this tag; if repeated, with all of them. For any of them: "
        "--where \"list_has_any(tags, ['ship', 'main'])\".",
    ),
    click.option("--ok/--not-ok", default=None, help="Only runs that are ok, or only all others."),
    click.option("--since", metavar="TIME", help="Only runs since: 2h or 7d ago, or a date such as 2026-11-25."),
    click.option(
        "--where",
        metavar="CONDITION",
        help="Only runs that meet this condition, which may mix expectations, settings and SQL: 'availability > 99% "
        "AND latency_p99_ms[op=write] < 200ms AND cluster.fsync >= 5ms'.",
    ),
)


baseline_option = click.option(
    "--baseline",
    metavar="NAME",
    help="Compare everything with this baseline: a tag, a run, a group, or a design such as fsync=1ms.",
)
metric_option = click.option(
    "--metric",
    "metrics",
    metavar="NAME",
    multiple=True,
    help="Compare and show this metric instead of the default metrics and tables; may be repeated. Checks and "
    "expectations still apply.",
)
sort_option = click.option(
    "--sort",
    metavar="KEY",
    multiple=True,
    help="Sort by a column, a metric or a setting, smallest first, or with -KEY largest first. To break ties, repeat "
    "the option or write KEY,KEY.",
)


def filter_options(command: _Command) -> _Command:
    """Decorator that adds an option for each filter of `RunFilter`."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return command


def filter_in(options: Mapping[str, Any]) -> RunFilter:
    """The filters among a command's options."""
    return RunFilter(**{name: options[name] for name in RunFilter._fields if name in options})
