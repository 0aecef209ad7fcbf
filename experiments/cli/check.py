"""`splitbrain check`: judge a recorded run again, or a history recorded by another tool."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.cli.time_limit import TimeUp, time_limit
from splitbrain.experiments.define.plan.repeatable import known_to_repeat
from splitbrain.experiments.measure.checkers import foreign
from splitbrain.experiments.measure.checkers.columns import columns_of
from splitbrain.experiments.measure.checkers.foreign import UNSAID, Options
from splitbrain.experiments.measure.checkers.picture import svg_picture
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.formats import FORMATS
from splitbrain.experiments.measure.formats.values import TOO_DEEP, TooDeep, freeze, typed_value
from splitbrain.experiments.results.anomalies.anomaly import lines_of
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.results.store.description import is_run_folder
from splitbrain.experiments.results.store.folder import RUN_LINK, trusted
from splitbrain.experiments.run.checking import (
    TIMEOUT_S,
    Read,
    Reading,
    Skipped,
    bound_ns,
    history_file,
    judge_by_name,
    judge_stored,
    models,
    notes_on,
    read_file,
    read_recording,
    run_named,
    seconds,
)
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters.files import write_lines
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.terminal.output import NOT_OK, OK, Answer, answering, run_label, store_option
from splitbrain.experiments.views.terminal.output_paths import OutputFile
from splitbrain.experiments.views.terminal.run_view import print_broken, print_untested, verdicts_table, word

SHOWN_SKIPS = 5
GRACE_S = 0.4  # extra time in which a checker can report how far it got


@click.command
@click.argument("target", metavar="RUN|FILE")
@click.option("--model", metavar="MODEL", help="The model that the history must follow: a name, or file.py:ClassName.")
@click.option(
    "--format",
    "format_name",
    metavar="|".join(FORMATS),
    help="The file's format. By default it is detected from the content.",
)
@click.option("--initial", metavar="VALUE", help="An object's initial value, as JSON or text. Default: nothing.")
@click.option(
    "--failed",
    metavar="dropped|observed",
    help="Whether a failed compare-and-set counts as an observation of the value, or is dropped.",
)
@click.option(
    "--consistency", metavar="LEVEL", help="The isolation level that transactions must satisfy, such as serializable."
)
@click.option(
    "--within", metavar="TIME", help="The time bound of checkers that take one, such as convergence and staleness."
)
@click.option(
    "--timeout",
    metavar="TIME",
    help="Give up after this time, including the time to read the file. Default: 60s of checking.",
)
@click.option(
    "--independent/--not-independent",
    default=None,
    help="Whether each value is a pair [key value], as in Jepsen's independent tests.",
)
@click.option("--lenient", is_flag=True, help="Leave out lines that can't be read, and count them.")
@click.option("--svg", type=OutputFile(), help="Draw the first anomaly into this SVG file.")
@click.option(
    "--trust", is_flag=True, help="Execute the Python files that a run names, to check it with its own model."
)
@current_code_option
@store_option
@answering
def check(target: str, store: Path, svg: Path | None, *, trust: bool, **flags: Any) -> Answer:
    """Check a recorded run again, or the history in a file.

    RUN is a folder, an id, a unique prefix, @last or @last~1; a run that was cut off is checked as far as recorded. If
    your own code checked it, the stored result is shown unless you add --trust. FILE is a history in JSON, EDN, CSV or
    a Jepsen log, which may be compressed. It can also be a pipe, - or a folder of Jepsen's store. It needs a --model,
    unless it is a folder of `maelstrom test`, such as store/latest.

    \b
    splitbrain check @last
    splitbrain export @last --to edn --out history.edn
    splitbrain check history.edn --model cas-register
    """
    guard_output(svg, "svg", inputs=[target])
    if flags["model"] is None and is_run_folder(Path(target, RUN_LINK)):  # the results of `maelstrom test`
        target = str(Path(target, RUN_LINK))
    file = history_file(Path(target))
    if file is not None or flags["model"] is not None:
        return _judge_history(target, partial(_read, file, target, store, flags), svg, flags)
    for option in ("format_name", "initial", "failed", "independent", "consistency"):
        if flags[option] is not None:
            raise BadRequest(f"--{option.removesuffix('_name')} goes with the history in a file; {target} is a run")
    return _judge_run(target, store, bound_ns(flags["within"]), trust=trust)


def _read(file: Path | None, target: str, store: Path, given: dict[str, Any], options: Options) -> Read:
    """Read the history from a file, or from a stored run if `file` is None."""
    if file is None:
        return read_recording(load_recording(run_named(target, store).path), options)
    return read_file(file, str(file), Reading(*(given[name] for name in Reading._fields)), options)


def _judge_history(target: str, reader: Callable[[Options], Read], svg: Path | None, flags: dict[str, Any]) -> Answer:
    """Check a history against a model."""
    model = flags["model"]
    if model is None:
        raise BadRequest(f"{target} is a file; name the model that it must follow: --model {'|'.join(models())}")
    initial = UNSAID if flags["initial"] is None else value_of(flags["initial"])
    limit_s = None if flags["timeout"] is None else seconds(flags["timeout"])
    options = Options(
        initial=initial,
        timeout_s=TIMEOUT_S if limit_s is None else limit_s,
        consistency=flags["consistency"],
        within_ns=bound_ns(flags["within"]),
    )
    began = time.perf_counter()
    read = Read(columns_of([]), options, Skipped([], 0))
    read_s = None
    try:
        with time_limit(None if limit_s is None else limit_s + GRACE_S):
            read = reader(options)
            read_s = time.perf_counter() - began
            if limit_s is not None:
                read = read._replace(options=read.options._replace(timeout_s=max(0.0, limit_s - read_s)))
            verdict = judge_by_name(read, model, target)
    except TimeUp:
        stage = "its end was read" if read_s is None else "there was a result"
        verdict = Verdict(valid="unknown", checked=0, reason=f"time was up before {stage}; raise --timeout")
    wall_s = round(time.perf_counter() - began, 3)
    if svg is not None:
        _draw(svg, verdict, f"{target}: {model}")
    document = foreign.document(verdict, model, operations=len(read.history), wall_s=wall_s)
    document |= {"read_s": wall_s if read_s is None else round(read_s, 3)} | notes_of(read.skipped)
    if notes := notes_on(read, verdict, model):
        document["notes"] = notes
    code = OK if verdict.valid is True else NOT_OK
    return Answer(document, lambda out: _view(out, target, document, verdict, read.skipped), code)


def notes_of(skipped: Skipped) -> dict[str, Any]:
    """The `--json` fields for skipped lines; empty if there are none."""
    if not skipped:
        return {}
    first = [{"line": error.line, "message": error.message} for error in skipped[:SHOWN_SKIPS]]
    return {"skipped": skipped.in_all, "skipped_first": first}


def _draw(path: Path, verdict: Verdict, title: str) -> None:
    """Write an SVG picture of the first anomaly. Raises BadRequest if the file can't be written."""
    anomalies = verdict.evidence.get("anomalies", [])
    first = anomalies[0] if isinstance(anomalies, list) and anomalies else None
    svg = (
        svg_picture(first["window"], first["operation"]["operation"], title=title)
        if first
        else svg_picture(verdict.evidence.get("window", []), title=title)
    )
    write_lines(path, [svg])


def _view(out: Console, target: str, document: dict[str, Any], verdict: Verdict, skipped: Skipped) -> None:
    """Print the verdict on a history."""
    out.print(f"{target}: {document['model']} ", word(verdict.valid), sep="", soft_wrap=True)
    keys = counted(document["keys"], "key")
    out.print(f"{counted(document['ops'], 'operation')}, {keys}, {document['wall_s']:.2f} s", soft_wrap=True)
    left_out = notes_of(skipped)
    if left_out:
        out.print(
            f"{counted(left_out['skipped'], 'line')} left out; the first: {skipped[0].at(target)}", soft_wrap=True
        )
    for note in document.get("notes", ()):
        out.print(f"note: {note}", soft_wrap=True)
    if verdict.reason:
        out.print()
        out.print(verdict.reason, soft_wrap=True)
    if "keeps" in verdict.evidence:
        _view_levels(out, verdict)
    anomalies = verdict.evidence.get("anomalies")
    if isinstance(anomalies, list) and anomalies:
        out.print()
        out.print(anomalies[0]["picture"], soft_wrap=True)
        locations = [
            f"{operation['name']} in line {operation['line']}"
            for operation in anomalies[0]["window"]
            if "line" in operation
        ]
        if locations:
            out.print()
            out.print(", ".join(locations), soft_wrap=True)
    counts = verdict.evidence.get("counts", {})  # the evidence lists only the first cases
    if not isinstance(anomalies, dict):
        return
    for name, cases in anomalies.items():
        out.print(f"  {name}: {counts.get(name) or len(cases):,}", soft_wrap=True)


def _view_levels(out: Console, verdict: Verdict) -> None:
    """Print the strongest isolation level that holds, and the transactions that violate the next one."""
    if not verdict.reason:
        out.print()
        out.print(verdict.evidence["ladder"], soft_wrap=True)
    if "picture" in verdict.evidence:
        out.print()
        out.print(verdict.evidence["picture"], soft_wrap=True)
        out.print()
        lines = [
            f"{transaction['name']} in line {transaction['line']}"
            for transaction in verdict.evidence["window"]
            if "line" in transaction
        ]
        if lines:
            out.print(", ".join(lines), soft_wrap=True)


def value_of(text: str) -> Any:
    """Parse a command-line value as JSON if possible, else keep the text; `nil` is None. Raises BadRequest."""
    if text == "nil":
        return None
    try:
        return freeze(typed_value(text))
    except (TooDeep, RecursionError) as error:
        raise BadRequest(f"--initial: the value is {TOO_DEEP}") from error
    except ValueError:
        return text


def _judge_run(run: str, store: Path, within_ns: int | None, *, trust: bool) -> Answer:
    """Judge a run by its own plan, with another time bound if one is given."""
    stored = run_named(run, store)
    if trust:
        use_kept_code(stored.path, store)
        stored = trusted(stored)
    judged = judge_stored(stored, within_ns)

    def view(out: Console) -> None:
        partial_note = "" if stored.state == "complete" else f" ({stored.state}: only what was recorded is checked)"
        out.print(f"{stored.plan.experiment}  run {stored.origin.run}{partial_note}", soft_wrap=True)
        out.print()
        explained = {name: msgspec.structs.replace(judged.verdicts[name], reason="") for name in judged.anomalies}
        out.print(
            verdicts_table(
                judged.verdicts | explained, judged.expect, judged.metrics, ok=judged.ok, plans=[stored.plan]
            )
        )
        for anomaly in judged.anomalies.values():
            out.print("\n".join(("", *lines_of(anomaly))), soft_wrap=True)
        print_untested(out, judged.untested)
        for note in judged.notes:
            out.print(f"note: {note}", soft_wrap=True)
        out.print()
        plan, state = stored.plan, stored.state
        if not print_broken(out, stored.path, judged, fabric=plan.fabric, repeats=known_to_repeat(plan), state=state):
            out.print("ok" if judged.ok else run_label(state, ok=False))

    document = {"verdicts": msgspec.to_builtins(judged.verdicts), "ok": judged.ok}
    if judged.stored:
        document["stored_verdicts"] = list(judged.stored)
    if judged.untested:
        document["untested"] = list(judged.untested)
    if judged.notes:
        document["notes"] = list(judged.notes)
    return Answer(document, view, OK if judged.ok else NOT_OK)
