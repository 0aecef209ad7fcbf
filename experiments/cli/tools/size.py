"""`splitbrain size`: estimate the resources a system needs, and compare with a scaled-down run."""

import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import click
from rich.console import Console
from rich.text import Text

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.results.store.origin import commit
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.capacity.size.sizing import MeasuredSum, Sizing, Sum, sizing_of
from splitbrain.experiments.tools.capacity.size.units import Quantity, number_text, text_of, unit_text
from splitbrain.experiments.views.terminal.output import (
    NOT_OK,
    OK,
    Answer,
    answering,
    experiment_argument,
    plain_table,
    store_option,
)
from splitbrain.experiments.views.terminal.run_view import GREEN, RED, YELLOW


@click.command
@experiment_argument
@click.option("--set", "sets", multiple=True, metavar="NAME=VALUE", help="Replace one of the file's inputs.")
@click.option("--prices", help="Use this price list instead of the file's; see guides/planning.md in the manual.")
@store_option
@answering
def size(file: Path, sets: tuple[str, ...], prices: str | None, store: Path) -> Answer:
    """Evaluate the formulas under `size:` in a file, optionally with your own inputs.

    If the file has been run as it is now, the measurements are shown beside what the formulas predict for that
    smaller run. They check the formulas at that size; they say nothing about the given inputs.

    \b
    splitbrain size cross-region-replication
    splitbrain size cross-region-replication --set writes=5000/s --set round_trip=150ms
    """
    sizing = sizing_of(file, store, dict(map(_parse_assignment, sets)), prices)
    code = NOT_OK if sizing.lost or any(check.is_confirmed is False for check in sizing.held) else OK
    return Answer(_document(sizing, ok=code == OK), lambda out: _show(out, sizing, file), code)


def _parse_assignment(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name:
        raise BadRequest(f"--set {text}: write it as name=value, such as writes=5000/s")
    return name.strip(), value


def _show(out: Console, sizing: Sizing, file: Path) -> None:
    out.print(Text(sizing.experiment, style="bold"))
    prices = {} if sizing.prices is None else sizing.prices.prices
    given = {name: value for name, value in sizing.given.items() if name not in prices}
    if given:
        out.print(f"inputs: {_listed(given)}", soft_wrap=True)
    if sizing.prices is not None:
        out.print(f"prices: {_listed({name: sizing.given[name] for name in prices})}", soft_wrap=True)
        out.print(f"  {sizing.prices.about}, {sizing.prices.date}, from {sizing.prices.source}", soft_wrap=True)
    out.print()
    has_claims = any(item.written.says or item.written.because for item in sizing.sums)
    heading = "published, for the file's inputs" if sizing.replaced else "published"
    table = plain_table("", "value", "formula", *((heading,) if has_claims else ()))
    for item in sizing.sums:
        table.add_row(
            item.name, text_of(item.figure), item.written.sum, *((_claimed_text(item),) if has_claims else ())
        )
    out.print(table)
    if sizing.held:
        out.print()
        _show_run(out, sizing, file)


def _show_run(out: Console, sizing: Sizing, file: Path) -> None:
    """Print the sums' predictions for the scaled-down run, and its measurements."""
    if sizing.run:
        smaller = (f"{name} {text_of(value)}{_scale_text(sizing, name)}" for name, value in sizing.run.items())
        out.print(f"scaled down from the file's inputs for a run: {', '.join(smaller)}", soft_wrap=True)
    if sizing.replaced:
        out.print(f"the run does not check your inputs: {', '.join(sizing.replaced)}", soft_wrap=True)
    for line in sizing.outdated:
        out.print(f"ignored, because it ran an earlier version of the file: {line}", soft_wrap=True)
    if not sizing.runs:
        names = ", ".join(check.name for check in sizing.held)
        run = sizing.experiment if file.parent == CATALOG else shlex.quote(near(file))
        out.print(f"not run yet as the file is now; that would check {names}: splitbrain run {run}", soft_wrap=True)
        return
    groups = " and ".join(dict.fromkeys(run.origin.group for run in sizing.runs))
    version = (
        ", with another version of splitbrain" if any(run.origin.commit != commit() for run in sizing.runs) else ""
    )
    out.print(f"measured by group {groups} on {sizing.runs[0].plan.fabric}{version}:", soft_wrap=True)
    table = plain_table("", "expected", "measured", "")
    for check in sizing.held:
        measured = "no value" if check.measured is None else text_of(check.measured)
        table.add_row(check.name, text_of(check.expected), measured, _verdict(check))
    out.print(table)
    for line in sizing.lost:
        out.print(f"lost: {line}", soft_wrap=True)


def _scale_text(sizing: Sizing, name: str) -> str:
    """The scale of an input in the scaled-down run relative to the file, such as " (1:100)"."""
    scale = sizing.scale.get(name, 0.0)
    if scale <= 0:
        return ""
    return f" (1:{number_text(scale)})" if scale >= 1 else f" ({number_text(1 / scale)}:1)"


def _verdict(check: MeasuredSum) -> Text:
    if check.measured is None:
        return Text("not measured", style=YELLOW)
    deviation = f", {(check.measured / check.expected).m_as('') - 1:+.1%}" if check.expected else ""
    deviation += f" at worst ({check.matrix})" if check.matrix else ""
    if check.is_confirmed:
        return Text(f"confirmed{deviation}", style=GREEN)
    # If `says` is given, `because` explains the source's value and not the run.
    because = f": {check.written.because}" if check.written.because and check.written.says is None else ""
    return Text(f"NOT confirmed{deviation}{because}", style=RED)


def _claimed_text(item: Sum) -> str:
    if item.written.says is None:
        return item.written.because
    return item.written.says if item.is_as_said else f"{item.written.says}: {item.written.because}"


def _listed(quantities: Mapping[str, Quantity]) -> str:
    return ", ".join(f"{name} {text_of(value)}" for name, value in quantities.items())


def _document(sizing: Sizing, *, ok: bool) -> dict[str, Any]:
    return {
        "experiment": sizing.experiment,
        "given": {name: _plain(value) for name, value in sizing.given.items()},
        "replaced": list(sizing.replaced),
        "prices": None if sizing.prices is None else sizing.prices.model_dump(),
        "sums": {
            item.name: _plain(item.figure)
            | {
                "sum": item.written.sum,
                "says": item.written.says,
                "as_said": item.is_as_said,
                "because": item.written.because,
            }
            for item in sizing.sums
        },
        "run": {
            "given": {name: _plain(value) | {"scale": sizing.scale.get(name)} for name, value in sizing.run.items()},
            "sums": {
                item.name: {
                    "expected": _plain(item.expected),
                    "measured": None if item.measured is None else _plain(item.measured),
                    "confirmed": item.is_confirmed,
                    "matrix": item.matrix or None,
                }
                for item in sizing.held
            },
            "runs": [run.origin.run for run in sizing.runs],
            "lost": list(sizing.lost),
            "outdated": list(sizing.outdated),
        },
        "ok": ok,
    }


def _plain(quantity: Quantity) -> dict[str, Any]:
    """A quantity as JSON: in base units (s, B, currency), and as readable text."""
    base = quantity.to_base_units()
    return {"figure": float(f"{base.magnitude:.12g}"), "unit": unit_text(base), "text": text_of(quantity)}
