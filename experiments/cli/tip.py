"""`splitbrain tip`: find the smallest trigger after which a service does not recover."""

import shlex
import signal
import sys
import time
import webbrowser
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.cli.output import (
    FABRIC_FAILED,
    INTERRUPTED,
    NOT_OK,
    OK,
    Answer,
    answering,
    console,
    experiment_argument,
    plain_table,
    refusal,
    store_option,
)
from splitbrain.experiments.run.request import Changes, overrides
from splitbrain.experiments.short_path import near
from splitbrain.experiments.store import StoreError
from splitbrain.experiments.tip.outcome import Outcome, map_head, map_line
from splitbrain.experiments.tip.page import tip_page
from splitbrain.experiments.tip.tipping import Tipping, tipping_of

if TYPE_CHECKING:
    from splitbrain.experiments.tip.confirm import Confirmed

TOLD_EVERY_S = 5.0


@click.command
@experiment_argument
@click.option(
    "--trigger", metavar="PATH[=LEAST..MOST]", help="The size that is varied, such as chaos.0.surge.factor=1..20."
)
@click.option("--seeds", type=click.IntRange(min=1, max=100), default=3, show_default=True, help="Seeds of each case.")
@click.option("--set", "sets", multiple=True, metavar="PATH=VALUE", help="Set one value of the file.")
@click.option("--combined", is_flag=True, help="Try every combination of the matrix, not one change at a time.")
@click.option("--every-size", is_flag=True, help="Try every size, to find larger ones that it recovers from.")
@click.option("--confirm", is_flag=True, help="Run a size on each side of the tipping point on Ray, too.")
@click.option("--open", "show", is_flag=True, help="Open the page in the browser.")
@store_option
@answering
def tip(file: Path, store: Path, **options: Any) -> Answer:
    """Find the smallest trigger after which a service does not recover.

    The trigger is a step of the file's `chaos:`. Its length there is the largest that is tried. Each value of the
    file's `matrix:` is tried by itself, and the change that moves the tipping point most is named.

    \b
    splitbrain tip tipping-point
    splitbrain tip shop.yaml --set chaos.0.for=30s --seeds 5
    splitbrain tip shop.yaml --trigger chaos.0.surge.factor=1..20

    Results are saved, so repeating the command continues an interrupted search.
    """
    for number in (signal.SIGINT, signal.SIGTERM):  # even if the shell started us with interrupts ignored
        signal.signal(number, signal.default_int_handler)
    every_size: bool = options["every_size"]
    progress = Progress(console(sys.stderr))
    tipping = tipping_of(
        file,
        store,
        trigger=options["trigger"],
        seeds=options["seeds"],
        sets=overrides(Changes(sets=options["sets"])),
        combined=options["combined"],
        told=progress.show,
    )
    progress.about = tipping.about(every_size=every_size)
    confirmed, code, failed, outcome = [], OK, {}, None
    try:
        outcome = tipping.find(every_size=every_size)
        if options["confirm"]:
            confirmed = _confirmed(tipping, outcome, store)
            code = OK if all(one.on_ray == one.simulated for one in confirmed) else NOT_OK
    except FabricError as error:
        if outcome is None:  # else the simulator's result is still valid
            raise
        click.echo(f"not confirmed, because the fabric failed: {error}", err=True)
        code, failed = FABRIC_FAILED, {"error": str(error)}
    except KeyboardInterrupt:
        return refusal(["interrupted; the same command continues from here"], code=INTERRUPTED)
    commands = _commands(outcome, near(file))
    page = (store / f"tip-{outcome.experiment}.html").absolute()
    try:
        page.write_text(tip_page(outcome, commands).html(), encoding="utf-8")
    except OSError as error:
        raise StoreError(f"{page} can't be written: {error.strerror or error}") from error
    if options["show"]:
        webbrowser.open(page.as_uri())
    document = _document(outcome) | {"page": str(page), "confirmed": [one._asdict() for one in confirmed]} | failed

    def view(out: Console) -> None:
        _view(out, outcome)
        for one in confirmed:
            word = "as" if one.on_ray == one.simulated else "unlike"
            came = "comes" if one.on_ray else "does not come"
            out.print(f"on Ray it {came} back from {one.size}, {word} on the simulator: {one.run}", soft_wrap=True)
        out.print()
        for command in commands.values():
            out.print(f"look:   {command}", soft_wrap=True)
        out.print(f"page:   {near(page)}", soft_wrap=True)

    return Answer(document, view, code)


def _commands(outcome: Outcome, file: str) -> dict[str, str]:
    """The follow-up command: run the unchanged file with the smallest trigger that it does not recover from."""
    base = outcome.cases[0]
    if base.is_down or base.place == len(outcome.sizes):
        return {}
    variant = ["--variant", base.variant] if base.variant else []
    size = f"{outcome.trigger}={outcome.size(base.place)}"
    return {"Run what it does not come back from": shlex.join(["splitbrain", "run", file, *variant, "--set", size])}


class Progress:
    """Prints the search's progress every few seconds."""

    def __init__(self, stderr: Console) -> None:
        self.stderr = stderr
        self.about = 0  # estimated number of runs in all
        self.printed_s = time.monotonic()

    def show(self, runs: int) -> None:
        """Report the number of runs so far."""
        if (now_s := time.monotonic()) - self.printed_s >= TOLD_EVERY_S:
            self.printed_s = now_s
            self.stderr.print(f"{runs:,} runs of about {max(runs, self.about):,}", soft_wrap=True)


def _confirmed(tipping: Tipping, outcome: Outcome, store: Path) -> "list[Confirmed]":
    from splitbrain.experiments.tip.confirm import confirm  # here: few searches are confirmed

    if outcome.cases[0].is_down:
        raise BadRequest(
            "--confirm: there is no tipping point, because clients are not served without the trigger either"
        )
    return confirm(tipping, outcome.cases[0].place, store)


def _document(outcome: Outcome) -> dict[str, Any]:
    sizes = (*outcome.sizes, None)
    cases = [
        {
            "name": case.name,
            "changes": case.changes,
            "tips_at": None if case.is_down else sizes[case.place],
            "by_seed": [sizes[place] for place in case.places],
            "back_above": [sizes[place] for place in case.exceptions()],
            "is_down": case.is_down,
            "is_late": case.is_late,
        }
        for case in outcome.cases
    ]
    return {
        **{
            name: msgspec.to_builtins(getattr(outcome, name))
            for name in ("experiment", "trigger", "sizes", "seeds", "runs")
        },
        "cases": cases,
        "moves_it_most": [one.name for one in outcome.moved_most()],
    }


def _view(out: Console, outcome: Outcome) -> None:
    table = plain_table("", "point of no return", map_head(outcome))
    for case in outcome.cases:
        table.add_row(case.name, outcome.words(case), map_line(outcome, case))
    out.print(table)
    for case in outcome.cases:
        if above := case.exceptions():
            sizes = ", ".join(map(outcome.size, above))
            out.print(f"not monotonic: {case.name} comes back from {sizes}", soft_wrap=True)
    out.print()
    if moved := outcome.moved_most():
        names = " or ".join(one.name for one in moved)
        was, now = outcome.words(outcome.cases[0]), outcome.words(moved[0])
        out.print(f"moves it most: {names}, from {was} to {now}", soft_wrap=True)
    out.print(f"{outcome.runs:,} runs with seeds {outcome.seeds[0]} to {outcome.seeds[-1]}", soft_wrap=True)
