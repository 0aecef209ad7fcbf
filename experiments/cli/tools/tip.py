"""`splitbrain tip`: find the smallest trigger after which a service does not recover, or misses an expectation."""

import json
import re
import shlex
import sys
import time
import webbrowser
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.cli.tools.tip_limits import limits_document, print_limits
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.request import Changes, overrides
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.capacity.tip.limits.breaking import LimitSearch
from splitbrain.experiments.tools.capacity.tip.limits.designs import DesignFile
from splitbrain.experiments.tools.capacity.tip.limits.outcome import Limits
from splitbrain.experiments.tools.capacity.tip.limits.page import limits_page
from splitbrain.experiments.tools.capacity.tip.outcome import (
    MEANINGS,
    Outcome,
    first_tipping,
    longest_text,
    map_head,
    map_line,
    runs_text,
)
from splitbrain.experiments.tools.capacity.tip.page import tip_page
from splitbrain.experiments.tools.capacity.tip.tipping import TippingSearch, tipping_of
from splitbrain.experiments.views.report.page import Page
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

SEEDS = 3  # of a search by recovery
PROGRESS_EVERY_S = 5.0
_RESULTS = dict(zip(MEANINGS, ("back", "late", "unsettled", "not back"), strict=True))


@click.command
@experiment_argument
@click.option(
    "--by",
    type=click.Choice(("recovery", "expect")),
    default="recovery",
    show_default=True,
    help="What the trigger must not break: the system's recovery, or the file's expectations and checks.",
)
@click.option(
    "--trigger",
    metavar="PATH[=MILDEST..WORST]",
    help="The setting to vary and its range, such as chaos.0.surge.factor=1..20.",
)
@click.option("--seeds", type=WholeNumber(1, 100), help=f"Seeds of each case: {SEEDS}, or with --by expect the file's.")
@click.option("--variant", multiple=True, help="With --by expect, search this variant only; may be repeated.")
@click.option(
    "--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value of the file; may be repeated."
)
@click.option("--combined", is_flag=True, help="Try every combination of the matrix, not one change at a time.")
@click.option(
    "--every-size",
    is_flag=True,
    help="Try every size, to find larger triggers from which the system recovers after all.",
)
@click.option("--confirm", is_flag=True, help="Also run one size below the tipping point and one above it on Ray.")
@click.option("--open", "show", is_flag=True, help="Open the report in the browser.")
@current_code_option
@store_option
@answering
def tip(file: Path, store: Path, **options: Any) -> Answer:
    """Find the smallest trigger that prevents recovery or breaks a limit.

    The trigger is a step of the file's `chaos:`, and its length in the file is the largest that is tried. The smallest
    size from which the system does not recover is the tipping point. Each value of the file's `matrix:` is tried
    separately, and the output names the change that moves the tipping point most. The result holds only for the sizes,
    seeds and durations that were run.

    With --by expect it finds each design's breaking point: the size at which `splitbrain run` of that design
    fails, and what fails there. The trigger is a number in a fault or a workload, by default the length of the longest
    fault. Without a range, sizes above the file's are tried too. Sizes whose result is unknown are skipped.

    The exit code is 1 if a design fails at the mildest size.

    \b
    splitbrain tip tipping-point
    splitbrain tip tipping-point --set chaos.0.for=4s --seeds 5
    splitbrain tip tipping-point --trigger chaos.0.surge.factor=1..20
    splitbrain tip snapshot-catch-up --by expect

    Results are saved, so repeating the command continues an interrupted search.
    """
    interrupt_on_signals()
    use_kept_code(file, store)
    search = _by_expectations if options["by"] == "expect" else _by_recovery
    try:
        return search(file, store, options)
    except KeyboardInterrupt:
        return refusal(["interrupted; the same command continues from here"], code=INTERRUPTED)


def _by_recovery(file: Path, store: Path, options: Mapping[str, Any]) -> Answer:
    if options["variant"]:
        raise BadRequest("--variant needs --by expect; a search by recovery takes the whole file")
    progress = Progress(console(sys.stderr))
    tipping = tipping_of(
        file,
        store,
        trigger=options["trigger"],
        seeds=options["seeds"] or SEEDS,
        sets=overrides(Changes(sets=options["sets"])),
        combined=options["combined"],
        told=progress.show,
    )
    outcome: Outcome = _found(tipping, progress, every_size=options["every_size"])
    confirmed = _on_ray(partial(_confirmed, tipping, outcome, store)) if options["confirm"] else Confirmed()
    commands = _commands(outcome, file, tipping.cases[0].given)
    page = _written(tip_page(outcome, commands), store / f"tip-{outcome.experiment}.html", show=options["show"])

    def view(out: Console) -> None:
        _view(out, outcome)
        for line in confirmed.lines(passes="it recovers in time from", fails="it does not recover in time from"):
            out.print(line, soft_wrap=True)
        out.print()
        for line in _next_steps(commands.values(), page):
            out.print(line, soft_wrap=True)

    return Answer(_document(outcome) | {"page": str(page)} | confirmed.document(), view, confirmed.code(outcome.ok))


def _by_expectations(file: Path, store: Path, options: Mapping[str, Any]) -> Answer:
    progress = Progress(console(sys.stderr))
    sets = overrides(Changes(sets=options["sets"]))
    design_file = DesignFile(file, sets, seeds=options["seeds"], variants=options["variant"])
    search = LimitSearch(design_file, store, trigger=options["trigger"], told=progress.show)
    found: Limits = _found(search, progress, every_size=options["every_size"])
    chosen = found.most_tolerant()
    limit, confirmed = found.limits[chosen], Confirmed()
    if options["confirm"]:
        from splitbrain.experiments.tools.capacity.tip.limits.confirm import confirm  # lazy: only --confirm needs it

        confirmed = _on_ray(partial(confirm, search, store, design=chosen, limit=limit))
    commands = {}
    if limit.failing is not None:
        commands[f"Run {limit.design} where it fails"] = search.run_command(chosen, limit.failing)
    name = re.sub(r"[^\w.-]+", "-", f"tip-{found.experiment}.{found.trigger}")  # each trigger keeps its page
    page = _written(limits_page(found, commands), store / f"{name}.html", show=options["show"])
    lines = [
        *confirmed.lines(passes=f"{limit.design} holds at", fails=f"{limit.design} fails at"),
        *_next_steps(commands.values(), page),
    ]
    document = limits_document(found) | {"page": str(page)} | confirmed.document()
    return Answer(document, partial(print_limits, found=found, more=lines), confirmed.code(found.ok))


def _found(search: TippingSearch | LimitSearch, progress: Progress, *, every_size: bool) -> Any:
    """Carry out a search, and say what it took from an earlier one."""
    for note in search.probes.notes:
        print_to_stderr(note)
    progress.about = search.about(every_size=every_size)
    found = search.find(every_size=every_size)
    print_reused(found.runs - search.probes.made, found.runs)
    return found


class Confirmed(NamedTuple):
    """The result of `--confirm`."""

    runs: Sequence[Confirmation] = ()
    error: str | None = None  # why the fabric failed

    def code(self, is_search_ok: bool) -> int:
        """The exit code of the command."""
        if self.error is not None:
            return FABRIC_FAILED
        return OK if is_search_ok and all(run.on_ray == run.simulated for run in self.runs) else NOT_OK

    def document(self) -> dict[str, Any]:
        failed = {} if self.error is None else {"error": self.error}
        return {"confirmed": [run._asdict() for run in self.runs]} | failed

    def lines(self, *, passes: str, fails: str) -> Iterator[str]:
        """A line for each run, with one of these clauses before its size."""
        for run in self.runs:
            word = "as" if run.on_ray == run.simulated else "unlike"
            clause = {True: passes, False: fails, None: "the result is unknown at"}[run.on_ray]
            yield f"on Ray {clause} {run.size}, {word} on the simulator: {run.run}"


def _on_ray(confirm: Callable[[], list[Confirmation]]) -> Confirmed:
    """Make the runs on Ray. If that fabric fails, the simulator's result is still valid."""
    try:
        return Confirmed(confirm())
    except FabricError as error:
        print_to_stderr(f"not confirmed, because the fabric failed: {error}")
        return Confirmed(error=str(error))


def _written(page: Page, path: Path, *, show: bool) -> Path:
    """Write a page, and open it if `show` is set. Returns its absolute path."""
    path = path.absolute()
    try:
        write_atomically(path, page.html().encode())
    except OSError as error:
        raise StoreError(f"{path} can't be written: {error.strerror or error}") from error
    if show:
        webbrowser.open(path.as_uri())
    return path


def _next_steps(commands: Iterable[str], page: Path) -> list[str]:
    return [*(f"look:   {command}" for command in commands), f"report: {near(page)}"]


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
    title = "Run a case that recovers late" if base.is_late else "Run a case that does not recover"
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
            "--confirm: there is no tipping point, because requests are not answered on time without the trigger either"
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
    table = plain_table("", "no recovery from", "longest runs", map_head(outcome.sizes))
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
    out.print(runs_text(outcome.runs, outcome.seeds, outcome.sizes), soft_wrap=True)
