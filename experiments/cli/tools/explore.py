"""`splitbrain explore`: try every order of a small cluster's steps."""

import shlex
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, Literal

import click
import msgspec
from rich.console import Console

from splitbrain.experiments.define.selection import only_name
from splitbrain.experiments.run.request import Changes, overrides
from splitbrain.experiments.run.trial import title_of
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.search.explore.exploring import Explored, Found, explore
from splitbrain.experiments.tools.search.explore.search import Limits, Search
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.views.terminal.durations import option_ns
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
    store_option,
)
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

PROGRESS_EVERY_S = 5.0
MOST = 1000  # of each kind of step
STOPS = {
    "budget": "the time ran out; raise --budget, or lower the bounds",
    "states": "it reached --states; raise that, or lower the bounds",
    "interrupt": "it was interrupted",
}


def _bound(name: str, text: str) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    default = getattr(Bounds(), name)
    return click.option(f"--{name}", type=WholeNumber(0, MOST), default=default, show_default=True, help=text)


def _after(context: click.Context, option: click.Parameter, text: str | None) -> int | Literal["all"] | None:
    if text == "all":
        return "all"
    return None if text is None else int(WholeNumber(0).convert(text, option, context))


@click.command("explore")
@experiment_argument
@click.option("--servers", type=WholeNumber(1), help="Short for --set cluster.nodes=N.")
@_bound("requests", "Maximum client requests, each of which may go to any server.")
@_bound("crashes", "Maximum crashes, each followed by a restart.")
@_bound("duplicates", "Maximum duplicated messages.")
@_bound("timers", "Maximum timers that fire, on servers and clients together.")
@_bound("losses", "With --in-order, maximum broken connections; otherwise maximum messages that --final drops.")
@click.option(
    "--stalls", type=WholeNumber(0, MOST), help="Maximum disk stalls; by default as many as --crashes, and at least 1."
)
@click.option("--depth", type=WholeNumber(0), help="Maximum events of all kinds; by default unlimited.")
@click.option("--after", metavar="N|all", callback=_after, help="Begin after this many entries of the file's `order`.")
@click.option("--in-order", is_flag=True, help="Keep each link's messages in order, as `transport: tcp` does.")
@click.option("--final", is_flag=True, help="Run the file's final phase from each state, which is far slower.")
@click.option("--exact-time", is_flag=True, help="Let each event take at least 1 us, as in a replay. This is slower.")
@click.option("--budget", metavar="TIME", default="60s", show_default=True, help="Give up after this time.")
@click.option(
    "--states",
    type=WholeNumber(1),
    default=Limits().states,
    show_default=True,
    help="Give up at about this many states. Each takes about 400 bytes.",
)
@click.option(
    "--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value of the file; may be repeated."
)
@click.option("--variant", multiple=True, help="The variant to explore, if the file has several.")
@store_option
@answering
def explore_command(file: Path, store: Path, **options: Any) -> Answer:
    """Try every interleaving of messages, timers and crashes within bounds.

    \b
    splitbrain explore hunt-raft --variant paper --servers 3 --requests 1 --depth 5
    splitbrain explore hunt-raft --variant paper --servers 2 --requests 0 --crashes 1

    Any message may be late or never arrive. Equal states are merged, and shorter interleavings are tried first. The
    shortest one that fails is saved as a file for `splitbrain replay`. The exit code is 0 if the checks hold within the
    bounds, 1 if one fails, and 3 if the search did not finish or can't tell.
    """
    sets = dict(overrides(Changes(sets=options["sets"])))
    if options["servers"] is not None:
        sets["cluster.nodes"] = str(options["servers"])
    if options["stalls"] is None:
        options["stalls"] = max(1, options["crashes"])
    bounds = Bounds(**{name: options[name] for name in Bounds.__struct_fields__})
    budget_s = option_ns("--budget", options["budget"]) / 1e9
    target = read_target(
        file,
        bounds,
        sets=sets,
        variant=only_name("--variant", options["variant"]),
        has_final=options["final"],
        has_exact_time=options["exact_time"],
        is_in_order=options["in_order"],
        after=options["after"],
    )
    interrupt_on_signals()
    outcome = explore(target, Limits(time.monotonic() + budget_s, options["states"]), store, _progress())
    code = {True: OK, False: NOT_OK, None: INTERRUPTED if outcome.stop == "interrupt" else FABRIC_FAILED}[outcome.holds]
    return Answer(msgspec.to_builtins(outcome), partial(_view, outcome=outcome), code)


def _progress() -> Callable[[Search], None]:
    """A callback that prints the search's progress every few seconds."""
    stderr, printed_s = console(sys.stderr), time.monotonic()

    def report(search: Search) -> None:
        nonlocal printed_s
        if (now_s := time.monotonic()) - printed_s >= PROGRESS_EVERY_S:
            printed_s = now_s
            stderr.print(f"{counted(len(search.parents), 'state')}, depth {search.depth}")

    return report


def _view(out: Console, outcome: Explored) -> None:
    lines = [
        *(_verdict_lines(outcome) if outcome.found is None else _found_lines(outcome.found, outcome.prefix_steps)),
        "",
        *_scope_lines(outcome),
        *(f"note: {note}" for note in outcome.notes),
    ]
    for line in lines:
        out.print(line, soft_wrap=True)


def _found_lines(found: Found, prefix_steps: int) -> Iterator[str]:
    yield f"{title_of(found.violation, found.reason)}: {one_line(found.reason)}"
    heading = (
        ("the shortest interleaving that fails:")
        if found.is_shortest
        else "an interleaving that fails; a shorter one may exist:"
    )
    if prefix_steps and found.is_shortest:
        heading = f"the shortest interleaving that fails{_after_text(prefix_steps)}:"
    yield heading if found.order else "it fails without any step"
    for step in found.order:
        yield "  " + one_line(", ".join(f"{key}: {value}" for key, value in step.items()))
    yield f"replay: splitbrain replay {shlex.quote(near(Path(found.file)))}"


def _after_text(prefix_steps: int) -> str:
    return f" after the first {counted(prefix_steps, 'step')}" if prefix_steps else ""


def _verdict_lines(outcome: Explored) -> Iterator[str]:
    checks, after = ", ".join(outcome.checks), _after_text(outcome.prefix_steps)
    if outcome.holds:
        yield f"finished: {checks} passed in every interleaving within the bounds{after}"
    elif outcome.stop in STOPS:
        yield f"not finished: {outcome.stuck or STOPS[outcome.stop]}"
        if checks and not outcome.unconfirmed and not outcome.doubts:
            yield f"{checks} passed in every interleaving of up to {counted(outcome.depth, 'step')}{after}"
    else:
        yield "can't tell: no failure was confirmed, but not every interleaving was checked"
    yield from (f"no proof: {one_line(doubt)}" for doubt in outcome.doubts)
    if outcome.unconfirmed:
        yield (
            f"not confirmed: {counted(outcome.unconfirmed, 'interleaving')} failed in the search but not on the "
            "simulator, and what follows was not tried"
        )
    for check in outcome.never_judged:
        yield f"never checked: {check} was unknown in every interleaving"


def _scope_lines(outcome: Explored) -> Iterator[str]:
    bounds = outcome.bounds
    given = msgspec.structs.asdict(bounds)
    if not outcome.has_final and not outcome.is_in_order:
        del given["losses"]
    if not outcome.do_stalls_matter:
        del given["stalls"]
    most = ", ".join(f"{name} {value}" for name, value in given.items() if value is not None)
    late = "late" if outcome.has_final else "late or lost"
    if outcome.is_limited:
        late = "overtaken"
    if outcome.is_in_order:
        late = "overtaken by those of other links" if outcome.is_limited else "late"
    yield f"bounds: servers {outcome.servers}, {most}; any message may be {late}"
    if outcome.is_in_order:
        yield "links: in order, as with TCP; only a crash or one of the `losses` breaks a connection"
    if outcome.any_timer:
        yield "timers: any that is pending may fire, since `safe_with_any_timing` is declared"
    for number, calls in enumerate(outcome.calls, 1):
        yield f"request {number}: {one_line(' or '.join(calls))}"
    yield f"searched: {counted(outcome.states, 'state')}, {counted(outcome.steps, 'step')}, depth {outcome.depth}"
    yield from (f"not covered: {case}" for case in outcome.not_covered if outcome.found is None)
