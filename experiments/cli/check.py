"""`splitbrain check`: judge a recorded run again, or a history recorded by another tool."""

from __future__ import annotations

import json
import os
import re
import time
from pathlib import Path
from typing import Any, NamedTuple

import click
import msgspec
from rich.console import Console

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.checkers import CHECKERS, foreign, one_client
from splitbrain.experiments.checkers.checker import parted
from splitbrain.experiments.checkers.columns import Columns, Ints, columns_of
from splitbrain.experiments.checkers.foreign import UNSAID, Options
from splitbrain.experiments.checkers.linearizable.models import BadOperation
from splitbrain.experiments.checkers.picture import svg_picture
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.cli.output import NOT_OK, OK, Answer, answering, store_option
from splitbrain.experiments.cli.run_view import print_broken, verdicts_table, word
from splitbrain.experiments.cli.time_limit import TimeUp, time_limit
from splitbrain.experiments.exporters.files import write_lines
from splitbrain.experiments.formats import FORMATS, Foreign, HistoryError, read_history
from splitbrain.experiments.formats.values import TOO_DEEP, TooDeep, freeze
from splitbrain.experiments.judge.judge import named_checkers
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.connected import by_connected_services
from splitbrain.experiments.run.recheck import new_violations, recheck
from splitbrain.experiments.spec.quantities import duration_ns
from splitbrain.experiments.store import StoreError, find_run, load_recording
from splitbrain.experiments.store.description import is_run_folder
from splitbrain.experiments.store.folder import trusted
from splitbrain.experiments.store.recorded import recording_of

DURATION = re.compile(r"(\d+(?:\.\d+)?)(ms|s|m|min|h)?")
UNITS_S = {None: 1.0, "ms": 1e-3, "s": 1.0, "m": 60.0, "min": 60.0, "h": 3600.0}
SHOWN_SKIPS = 5
TIMEOUT_S = 60.0  # for judging, without --timeout
GRACE_S = 0.4  # extra time in which a checker can report how far it got
PLAN = "plan.json"  # in the folder of a run
OF_JEPSEN = ("history.edn", "history.jsonl", "history.json", "history.txt")


@click.command
@click.argument("target", metavar="RUN|FILE")
@click.option("--model", metavar="MODEL", help="The model that the history must follow: a name, or file.py:ClassName.")
@click.option("--format", "format_name", metavar="|".join(FORMATS), help="The file's format; default: by content.")
@click.option("--initial", metavar="VALUE", help="An object's initial value, as JSON or text. Default: nothing.")
@click.option(
    "--failed", metavar="dropped|observed", help="Whether a failed compare shows the state: observed, or dropped."
)
@click.option("--consistency", metavar="LEVEL", help="The level that transactions must keep: serializable, ...")
@click.option("--within", metavar="TIME", help="The time bound of checkers that have one: convergence, staleness, ...")
@click.option("--timeout", metavar="TIME", help="Give up after this long, reading included. Default: 60s of judging.")
@click.option("--independent/--not-independent", default=None, help="Whether values are [key value].")
@click.option("--lenient", is_flag=True, help="Leave out lines that can't be read, and count them.")
@click.option(
    "--svg", type=click.Path(path_type=Path, dir_okay=False), help="Draw the first anomaly into this SVG file."
)
@click.option("--trust", is_flag=True, help="Execute the Python files that a run names, to judge by its own model.")
@current_code_option
@store_option
@answering
def check(target: str, store: Path, svg: Path | None, *, trust: bool, **asked: Any) -> Answer:
    """Judge a recorded run again, or the history in a file.

    RUN is a folder, an id, a unique prefix, @last or @last~1; a run that was cut off is judged by what it recorded.
    Where code of your own judged it, the stored verdict is shown, unless you add --trust.
    FILE is a history in JSON, EDN, CSV or a Jepsen log, which may be compressed. It can also be a pipe, - or a folder
    of Jepsen's store. It needs a --model.
    """
    file = history_file(Path(target))
    if file is not None or asked["model"] is not None:
        return _judge_history(target, _File(file, asked) if file is not None else _Run(target, store), svg, asked)
    for option in ("format_name", "initial", "failed", "independent", "consistency"):
        if asked[option] is not None:
            raise BadRequest(f"--{option.removesuffix('_name')} goes with the history in a file; {target} is a run")
    return _judge_run(target, store, _bound_ns(asked["within"]), trust=trust)


def _bound_ns(text: str | None) -> int | None:
    """The value of --within, if it was given. Raises BadRequest."""
    try:
        return None if text is None else duration_ns("0s" if text == "0" else text)
    except ValueError as error:
        raise BadRequest(f"--within: {error}") from error


def history_file(path: Path) -> Path | None:
    """The file that holds a history: a file, a pipe, `-`, or the one in a folder of Jepsen's store. None for a run."""
    if str(path) == "-":
        return path
    if os.path.isdir(path):
        there = (path / name for name in OF_JEPSEN if not is_run_folder(path))
        return next((one for one in there if one.is_file()), None)
    return path if os.path.exists(path) and path.name != PLAN else None


class Read(NamedTuple):
    """A parsed history, with notes on how it was read."""

    history: Columns
    options: Options
    skipped: Skipped
    notes: tuple[str, ...] = ()
    lines: Ints | None = None  # for a file: the line where each operation begins


def _judge_history(target: str, source: _File | _Run, svg: Path | None, asked: dict[str, Any]) -> Answer:
    """Check a history against a model."""
    model = asked["model"]
    if model is None:
        raise BadRequest(f"{target} is a file; name the model that it must follow: --model {'|'.join(models())}")
    initial = UNSAID if asked["initial"] is None else value_of(asked["initial"])
    limit_s = None if asked["timeout"] is None else seconds(asked["timeout"])
    options = Options(
        initial=initial,
        timeout_s=TIMEOUT_S if limit_s is None else limit_s,
        consistency=asked["consistency"],
        within_ns=_bound_ns(asked["within"]),
    )
    began = time.perf_counter()
    read = Read(columns_of([]), options, Skipped([], 0))
    read_s = None
    try:
        with time_limit(None if limit_s is None else limit_s + GRACE_S):
            read = source.read(options)
            read_s = time.perf_counter() - began
            if limit_s is not None:
                read = read._replace(options=read.options._replace(timeout_s=max(0.0, limit_s - read_s)))
            verdict = _judged(read, model, target)
    except TimeUp:
        done = "its end was read" if read_s is None else "there was a verdict"
        verdict = Verdict(valid="unknown", checked=0, reason=f"time was up before {done}; --timeout gives more")
    wall_s = round(time.perf_counter() - began, 3)
    if svg is not None:
        _draw(svg, verdict, f"{target}: {model}")
    document = foreign.document(verdict, model, operations=len(read.history), wall_s=wall_s)
    document |= {"read_s": wall_s if read_s is None else round(read_s, 3)} | notes_of(read.skipped)
    notes = [*read.notes, *foreign.assumed(read.history, verdict, model, read.options)]
    if one_client.is_of_one_process(read.history):
        notes.append(one_client.NOTE)
    if notes:
        document["notes"] = notes
    code = OK if verdict.valid is True else NOT_OK
    return Answer(document, lambda out: _view(out, target, document, verdict, read.skipped), code)


def _judged(read: Read, model: str, target: str) -> Verdict:
    """The verdict. Raises BadRequest if the user's history or model makes judging impossible."""
    try:
        verdict = foreign.judge(read.history, model, read.options)
    except BadOperation as error:
        if read.lines is None:
            raise BadRequest(f"{target}: {error}") from error
        raise BadRequest(f"{target}:{read.lines[error.place]}: {error.message}") from error
    except ValueError as error:
        raise BadRequest(f"{target}: {error}") from error
    except MemoryError:
        return Verdict(
            valid="unknown", checked=0, reason=f"memory was not enough to judge {len(read.history):,} operations"
        )
    except Exception as error:
        if ".py:" not in model:
            raise
        raise BadRequest(f"{model}: it fails on this history with {type(error).__name__}: {error}") from error
    if model in one_client.LOCKS and one_client.is_of_one_process(read.history):
        verdict = one_client.without_contention(verdict, "mutual exclusion", "record the calls of several processes")
    if read.lines is not None:
        _name_lines(verdict, read.lines)
    return verdict


def _name_lines(verdict: Verdict, lines: Ints) -> None:
    """Add its line number to each operation in the evidence."""
    found = verdict.evidence.get("anomalies")
    shown = [one for case in found for one in (case["operation"], *case["window"])] if isinstance(found, list) else []
    for one in (*shown, *verdict.evidence.get("window", ())):
        one["line"] = int(lines[one["operation"]])


class _File(NamedTuple):
    """A history file."""

    path: Path
    asked: dict[str, Any]

    def read(self, options: Options) -> Read:
        read = _read(self.path, self.asked)
        return Read(read.history, options, Skipped(read.skipped, read.skipped_count), read.notes, read.lines)


ONE_SYSTEM = (
    "this run has separate services, and --model takes their equal keys for the same key; "
    "without --model the run's own checkers judge them apart"
)


class _Run(NamedTuple):
    """A recorded splitbrain run. Unlike a file, it has a clock bound and node names."""

    target: str
    store: Path

    def read(self, options: Options) -> Read:
        recording = _run_of(self.target, self.store)
        options = options._replace(clock_bound_ns=recording.clock_bound_ns, name=recording.topology.name)
        notes = (ONE_SYSTEM,) if by_connected_services(recording) else ()
        return Read(columns_of(recording.history), options, Skipped([], 0), notes)


def models() -> list[str]:
    """All names that `--model` accepts."""
    return sorted(foreign.NAMES)


def _read(path: Path, asked: dict[str, Any]) -> Foreign:
    """The history in a file, and what was left out of it. Raises BadRequest."""
    for option, allowed in (("format_name", FORMATS), ("failed", ("dropped", "observed"))):
        if asked[option] is not None and asked[option] not in allowed:
            name = option.removesuffix("_name")
            raise BadRequest(f"--{name} {asked[option]}: there is {', '.join(allowed)}")
    try:
        return read_history(
            path,
            format_name=asked["format_name"],
            lenient=asked["lenient"],
            failed=asked["failed"],
            independent=asked["independent"],
        )
    except HistoryError as error:
        raise BadRequest(error.at(str(path))) from error
    except OSError as error:
        raise BadRequest(f"{path} can't be read: {error.strerror or error}") from error
    except MemoryError as error:
        raise BadRequest(f"{path} needs more memory than there is") from error


class Skipped(list[HistoryError]):
    """Lines left out: the first of them, and how many in all."""

    def __init__(self, errors: list[HistoryError], count: int) -> None:
        super().__init__(errors)
        self.in_all = count


def notes_of(skipped: Skipped) -> dict[str, Any]:
    """The `--json` fields for skipped lines; empty if there are none."""
    if not skipped:
        return {}
    first = [{"line": error.line, "message": error.message} for error in skipped[:SHOWN_SKIPS]]
    return {"skipped": skipped.in_all, "skipped_first": first}


def _run_of(target: str, store: Path) -> Any:
    try:
        return load_recording(find_run(store, target).path)
    except StoreError as error:
        if Path(target).suffix and not os.path.exists(target):
            raise BadRequest(f"there is no file {target}, and {error}") from error
        raise


def _draw(path: Path, verdict: Verdict, title: str) -> None:
    """The first anomaly as a picture. Raises BadRequest if the file can't be written."""
    found = verdict.evidence.get("anomalies", [])
    first = found[0] if isinstance(found, list) and found else None
    drawn = (
        svg_picture(first["window"], first["operation"]["operation"], title=title)
        if first
        else svg_picture(verdict.evidence.get("window", []), title=title)
    )
    write_lines(path, [drawn])


def _view(out: Console, target: str, document: dict[str, Any], verdict: Verdict, skipped: Skipped) -> None:
    """Print the verdict on a history."""
    out.print(f"{target}: {document['model']} ", word(verdict.valid), sep="", soft_wrap=True)
    keys = "1 key" if document["keys"] == 1 else f"{document['keys']:,} keys"
    out.print(f"{document['ops']:,} operations, {keys}, {document['wall_s']:.2f} s", soft_wrap=True)
    if document["method"]:
        out.print(document["method"], soft_wrap=True)
    left_out = notes_of(skipped)
    if left_out:
        out.print(f"{left_out['skipped']:,} lines left out; the first: {skipped[0].at(target)}", soft_wrap=True)
    for note in document.get("notes", ()):
        out.print(f"note: {note}", soft_wrap=True)
    if verdict.reason:
        out.print()
        out.print(verdict.reason, soft_wrap=True)
    if "keeps" in verdict.evidence:
        _view_levels(out, verdict)
    found = verdict.evidence.get("anomalies")
    if isinstance(found, list) and found:
        out.print()
        out.print(found[0]["picture"], soft_wrap=True)
        places = [f"{one['name']} in line {one['line']}" for one in found[0]["window"] if "line" in one]
        if places:
            out.print()
            out.print(", ".join(places), soft_wrap=True)
    counts = verdict.evidence.get("counts", {})  # the evidence lists only the first cases
    for name, cases in found.items() if isinstance(found, dict) else ():
        out.print(f"  {name}: {counts.get(name) or len(cases):,}", soft_wrap=True)


def _view_levels(out: Console, verdict: Verdict) -> None:
    """The strongest level that holds, and the transactions that break the next one."""
    if not verdict.reason:
        out.print()
        out.print(verdict.evidence["ladder"], soft_wrap=True)
    if "picture" in verdict.evidence:
        out.print()
        out.print(verdict.evidence["picture"], soft_wrap=True)
        out.print()
        lines = [f"{one['name']} in line {one['line']}" for one in verdict.evidence["window"] if "line" in one]
        if lines:
            out.print(", ".join(lines), soft_wrap=True)


def value_of(text: str) -> Any:
    """Parse a command-line value as JSON if possible, else keep the text; `nil` is None. Raises BadRequest."""
    if text == "nil":
        return None
    try:
        return freeze(json.loads(text))
    except (TooDeep, RecursionError) as error:
        raise BadRequest(f"--initial: the value is {TOO_DEEP}") from error
    except ValueError:
        return text


def seconds(text: str) -> float:
    """A time in seconds: `30`, `30s`, `500ms`, `2m`. Raises BadRequest."""
    found = DURATION.fullmatch(text.strip())
    if found is None:
        raise BadRequest(f"--timeout {text}: write a time such as 30s, 500ms or 2m")
    return float(found[1]) * UNITS_S[found[2]]


def _bounded(plan: Plan, recording: Recording, within_ns: int | None) -> Recording:
    """The recording with this bound for all of the run's checkers that have one. Raises BadRequest if none has."""
    if within_ns is None:
        return recording
    names = dict.fromkeys((*plan.check, *named_checkers(plan)))
    timed = [name for name in names if CHECKERS[parted(name)[0]].within_ns is not None]
    if not timed:
        others = " or ".join(f"--model {name}" for name in foreign.with_bound())
        raise BadRequest(f"--within: no checker of this run has a time bound; add {others}")
    return msgspec.structs.replace(recording, within_ns=recording.within_ns | dict.fromkeys(timed, within_ns))


def _judge_run(run: str, store: Path, within_ns: int | None, *, trust: bool) -> Answer:
    """Judge a run by its own plan, with another time bound if one is given."""
    try:
        stored = find_run(store, run)
    except StoreError as error:
        if Path(run).suffix and not os.path.exists(run):
            raise BadRequest(f"there is no file {run}, and {error}") from error
        raise
    if trust:
        use_kept_code(stored.path, store)
        stored = trusted(stored)
    judged = recheck(stored, _bounded(stored.plan, recording_of(stored), within_ns))
    if within_ns is None:
        judged = msgspec.structs.replace(judged, notes=(*judged.notes, *new_violations(stored, judged)))

    def view(out: Console) -> None:
        state = "" if stored.state == "complete" else f" ({stored.state}: what was recorded is judged)"
        out.print(f"{stored.plan.experiment}  run {stored.origin.run}{state}", soft_wrap=True)
        out.print()
        out.print(verdicts_table(judged.verdicts, judged.expect, judged.metrics))
        for note in judged.notes:
            out.print(f"note: {note}", soft_wrap=True)
        out.print()
        if not print_broken(out, stored.path, judged, fabric=stored.plan.fabric):
            out.print("ok" if judged.ok else "NOT OK" if stored.state == "complete" else stored.state)

    document = {"verdicts": msgspec.to_builtins(judged.verdicts), "ok": judged.ok}
    if judged.stored:
        document["stored_verdicts"] = list(judged.stored)
    if judged.notes:
        document["notes"] = list(judged.notes)
    return Answer(document, view, OK if judged.ok else NOT_OK)
