"""`splitbrain tip`: find the smallest trigger after which a service does not recover."""

import json
import shlex
import sys
import time
import webbrowser
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.request import Changes, overrides
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.capacity.tip.outcome import (
    MEANINGS,
    Outcome,
    first_tipping,
    longest_text,
    map_head,
    map_line,
)
from splitbrain.experiments.tools.capacity.tip.page import tip_page
from splitbrain.experiments.tools.capacity.tip.tipping import TippingSearch, tipping_of
from splitbrain.experiments.views.terminal.output import (
    FABRIC_FAILED,
    INTERRUPTED,
    NOT_OK,
    OK,
    Answer,
    answering,
    console,
    experiment_argument,
    interrupt_on_signals,
    plain_table,
    print_reused,
    refusal,
    store_option,
)
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

if TYPE_CHECKING:
    from splitbrain.experiments.tools.capacity.tip.confirm import Confirmation

PROGRESS_EVERY_S = 5.0
_RESULTS = dict(zip(MEANINGS, ("back", "late", "unsettled", "not back"), strict=True))


@click.command
@experiment_argument
@click.option(
    "--trigger", metavar="PATH[=LEAST..MOST]", help="The size that is varied, such as chaos.0.surge.factor=1..20."
)
@click.option("--seeds", type=WholeNumber(1, 100), default=3, show_default=True, help="Seeds of each case.")
@click.option("--set", "sets", multiple=True, metavar="PATH=VALUE", help="Set one value of the file.")
@click.option("--combined", is_flag=True, help="Try every combination of the matrix, not one change at a time.")
@click.option("--every-size", is_flag=True, help="Try every size, to find larger ones that it recovers from.")
@click.option("--confirm", is_flag=True, help="Run a size on each side of the tipping point on Ray, too.")
@click.option("--open", "show", is_flag=True, help="Open the page in the browser.")
@current_code_option
@store_option
@answering
def tip(file: Path, store: Path, **options: Any) -> Answer:
    """Find the smallest trigger after which a service does not recover.

    The trigger is a step of the file's `chaos:`. Its length there is the largest that is tried. Each value of the
    file's `matrix:` is tried by itself, and the change that moves the tipping point most is named.
    The result holds for the sizes, seeds and durations that were run; the map shows which sizes those are.

    \b
    splitbrain tip tipping-point
    splitbrain tip tipping-point --set chaos.0.for=4s --seeds 5
    splitbrain tip tipping-point --trigger chaos.0.surge.factor=1..20

    Results are saved, so repeating the command continues an interrupted search.
    """
    interrupt_on_signals()
    use_kept_code(file, store)
    every_size: bool = options["every_size"]
    sets = overrides(Changes(sets=options["sets"]))
    progress = Progress(console(sys.stderr))
    tipping = tipping_of(
        file,
        store,
        trigger=options["trigger"],
        seeds=options["seeds"],
        sets=sets,
        combined=options["combined"],
        told=progress.show,
    )
    for note in tipping.probes.notes:
        print_to_stderr(note)
    progress.about = tipping.about(every_size=every_size)
    confirmed, code, failed, outcome = [], OK, {}, None
    try:
        outcome = tipping.find(every_size=every_size)
        print_reused(outcome.runs - tipping.probes.made, outcome.runs)
        if options["confirm"]:
            confirmed = _confirmed(tipping, outcome, store)
            code = OK if all(confirmation.on_ray == confirmation.simulated for confirmation in confirmed) else NOT_OK
    except FabricError as error:
        if outcome is None:  # else the simulator's result is still valid
            raise
        print_to_stderr(f"not confirmed, because the fabric failed: {error}")
        code, failed = FABRIC_FAILED, {"error": str(error)}
    except KeyboardInterrupt:
        return refusal(["interrupted; the same command continues from here"], code=INTERRUPTED)
    commands = _commands(outcome, file, tipping.cases[0].given)
    page = (store / f"tip-{outcome.experiment}.html").absolute()
    try:
        write_atomically(page, tip_page(outcome, commands).html().encode())
    except OSError as error:
        raise StoreError(f"{page} can't be written: {error.strerror or error}") from error
    if options["show"]:
        webbrowser.open(page.as_uri())
    document = (
        _document(outcome)
        | {"page": str(page), "confirmed": [confirmation._asdict() for confirmation in confirmed]}
        | failed
    )

    def view(out: Console) -> None:
        _view(out, outcome)
        for confirmation in confirmed:
            word = "as" if confirmation.on_ray == confirmation.simulated else "unlike"
            verb = "recovers" if confirmation.on_ray else "does not recover"
            out.print(
                f"on Ray it {verb} in time from {confirmation.size}, {word} on the simulator: {confirmation.run}",
                soft_wrap=True,
            )
        out.print()
        for command in commands.values():
            out.print(f"look:   {command}", soft_wrap=True)
        out.print(f"page:   {near(page)}", soft_wrap=True)

    return Answer(document, view, code)


def _commands(outcome: Outcome, file: Path, sets: Mapping[str, str]) -> dict[str, str]:
    """The follow-up command that reproduces the first case's tipping point."""
    base = outcome.cases[0]
    if not base.found():
        return {}
    number = base.places.index(base.place)
    written = read_extended(file).plain()
    words = ["splitbrain", "run", near(file), *(["--variant", base.variant] if base.variant else [])]
    words += ["--seed", str(outcome.seeds[number]), *(["--repeat", "1"] if "repeat" in written else [])]
    has_matrix = "matrix" in written or any(path.startswith("matrix") for path in sets)
    last = {"matrix": "null"} if has_matrix else {}
    last |= {"scenarios": "null"} if "scenarios" in (*written, *sets) else {}  # the search leaves them out
    if has_matrix:
        last |= {path: json.dumps(value) for path, value in base.changes.items()}
    if "stop_when" in (written.get("chaos") or ()) or "chaos.stop_when" in sets:  # the search ignores it
        last["chaos.stop_when"] = "[]"
    last[outcome.trigger] = outcome.size(base.place)
    if not base.is_late:
        last["duration"] = f"{base.longest_ns[number] / 1e9:.12g}s"
    for path, text in ({path: text for path, text in sets.items() if path not in (*last, "seed")} | last).items():
        words += ["--set", f"{path}={text}"]
    title = "Run what it comes back late from" if base.is_late else "Run what it does not come back from"
    return {title: shlex.join(words)}


class Progress:
    """Prints the search's progress every few seconds."""

    def __init__(self, stderr: Console) -> None:
        self.stderr = stderr
        self.about = 0  # estimated number of runs in all
        self.printed_s = time.monotonic()

    def show(self, runs: int) -> None:
        """Report the number of runs so far."""
        if (now_s := time.monotonic()) - self.printed_s >= PROGRESS_EVERY_S:
            self.printed_s = now_s
            self.stderr.print(f"{counted(runs, 'run')} of about {max(runs, self.about):,}", soft_wrap=True)


def _confirmed(tipping: TippingSearch, outcome: Outcome, store: Path) -> list[Confirmation]:
    from splitbrain.experiments.tools.capacity.tip.confirm import confirm  # lazy: only --confirm needs it

    if outcome.cases[0].is_down:
        raise BadRequest(
            "--confirm: there is no tipping point, because clients are not served without the trigger either"
        )
    return confirm(tipping, first_tipping(outcome.cases[0].tried[0], len(outcome.sizes)), store)


def _document(outcome: Outcome) -> dict[str, Any]:
    sizes = (*outcome.sizes, None)
    cases = [
        {
            "name": case.name,
            "changes": case.changes,
            "tips_at": None if case.is_down else sizes[case.place],
            "by_seed": [sizes[index] for index in case.places],
            "back_above": [sizes[index] for index in case.exceptions()],
            "is_down": case.is_down,
            "is_late": case.is_late,
            "is_rising": case.is_rising,
            "late_from": None if (late := case.late_from()) is None else sizes[late],
            "longest_runs_s": [duration_ns / 1e9 for duration_ns in case.longest_ns],
            "tried": [{sizes[index]: _RESULTS[sign] for index, sign in signs.items()} for signs in case.signs()],
        }
        for case in outcome.cases
    ]
    return {
        **{
            name: msgspec.to_builtins(getattr(outcome, name))
            for name in ("experiment", "trigger", "sizes", "seeds", "runs")
        },
        "cases": cases,
        "moves_it_most": [case.name for case in outcome.moved_most()],
    }


def _view(out: Console, outcome: Outcome) -> None:
    table = plain_table("", "no recovery from", "longest runs", map_head(outcome))
    table.columns[-1].no_wrap = True  # a map means nothing once it is wrapped
    for case in outcome.cases:
        table.add_row(case.name, outcome.words(case), longest_text(case), map_line(outcome, case))
    out.print(table)
    shown = {sign for case in outcome.cases for sign in map_line(outcome, case)}
    legend = [f"{sign} {meaning}" for sign, meaning in MEANINGS.items() if sign in shown]
    if legend:
        out.print(f"worst seed of each size tried:  {'  '.join(legend)}", soft_wrap=True)
    for case in outcome.cases:
        if remarks := outcome.remarks(case):
            out.print(f"{case.name}: {'; '.join(remarks)}", soft_wrap=True)
    out.print()
    if moved := outcome.moved_most():
        names = " or ".join(mover.name for mover in moved)
        was, now = outcome.words(outcome.cases[0]), " or ".join(dict.fromkeys(map(outcome.words, moved)))
        out.print(f"largest effect on the tipping point: {names}, from {was} to {now}", soft_wrap=True)
    first, last = outcome.seeds[0], outcome.seeds[-1]
    seeds = f"seed {first}" if first == last else f"seeds {first} to {last}"
    out.print(
        f"{counted(outcome.runs, 'run')} with {seeds}, of sizes from {outcome.sizes[0]} to {outcome.sizes[-1]}",
        soft_wrap=True,
    )
