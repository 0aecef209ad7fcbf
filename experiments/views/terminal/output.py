"""What all commands share: `--json`, errors and exit codes.

With `--json` one document goes to standard output and nothing else, whatever libraries and child processes print.
If an output file is `-`, that file goes there, and the view to standard error.
Errors in the input, in the store and in the fabric become a message and an exit code; a bug keeps its traceback.
"""

import errno
import json
import os
import signal
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from functools import wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import click
import msgspec
from click.shell_completion import CompletionItem

from splitbrain.cluster.failures import FabricError, OutsideWrite
from splitbrain.cluster.whole_files import STANDARD_OUTPUT
from splitbrain.experiments.define.spec import InvalidFile, Problem
from splitbrain.experiments.define.spec.catalogue import experiment_file, names_of_experiments
from splitbrain.experiments.define.spec.problem import problem_text
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.errors import is_interrupt, is_out_of_memory, suspecting_damage
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr, screen_width
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line, printable

if TYPE_CHECKING:
    from rich.console import Console

    from splitbrain.experiments.views.tables.text_table import TextTable

OK, NOT_OK, BAD_INPUT, FABRIC_FAILED, INTERRUPTED = 0, 1, 2, 3, 130
STORE_VARIABLE = "SPLITBRAIN_STORE"
STORE = "runs"
WIDTH = 120  # of tables when the output is not a terminal


class Case(NamedTuple):
    """A part of a command's result, as a test case."""

    name: str
    problem: Sequence[str] = ()  # lines, of which the first sums it up; none if it passed
    time_s: float = 0.0
    is_error: bool = False  # it could not be checked
    output: str = ""  # a remark that does not fail it
    skipped: str = ""  # what it did not test; a problem counts first


class Answer(NamedTuple):
    """The result of a command: a document for programs, a view for people, and its exit code."""

    document: dict[str, Any]
    view: Callable[[Console], None]
    code: int = OK
    cases: Callable[[], Iterable[Case]] = tuple  # for `--junit`


Command = Callable[..., Answer]


def answering(command: Command) -> Callable[..., None]:
    """Decorator that turns a function returning an `Answer` into the body of a click command, and adds `--json`."""

    @wraps(command)
    def body(*, as_json: bool, **options: Any) -> None:
        has_file_on_stdout = STANDARD_OUTPUT in options.values()
        with stdout_to_stderr() if as_json else nullcontext():
            if as_json and has_file_on_stdout:
                answer = refusal(["- and --json both write to standard output; name a file, or leave --json out"])
            else:
                answer = answer_of(command, options)
        try:
            if as_json:
                sys.stdout.write(to_text(answer.document))
                sys.stdout.flush()
            else:
                answer.view(console(sys.stderr if has_file_on_stdout else sys.stdout))
        except BrokenPipeError:  # a reader such as `head` has seen enough, which changes no result
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        sys.exit(answer.code)

    return click.option("--json", "as_json", is_flag=True, help="Print one JSON document, and nothing else.")(body)


def store_option(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add `--store`: where runs are kept."""
    return click.option(
        "--store",
        type=click.Path(path_type=Path, file_okay=False),
        default=STORE,
        envvar=STORE_VARIABLE,
        show_default=True,
        show_envvar=True,
        help="The folder that holds the runs.",
    )(command)


def experiments_like(_context: click.Context, _argument: click.Parameter, begun: str) -> list[CompletionItem]:
    """Shell completions for an experiment: the built-in ones, and files."""
    builtin = [CompletionItem(name) for name in names_of_experiments() if name.startswith(begun)]
    return [*builtin, CompletionItem(begun, type="file")]


def experiment_argument(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add FILE: a path, or the name of a built-in experiment."""
    return click.argument(
        "file",
        type=click.Path(path_type=Path),
        callback=lambda _context, _argument, file: experiment_file(file),
        shell_complete=experiments_like,
    )(command)


def interrupt_on_signals() -> None:
    """Make SIGINT and SIGTERM raise KeyboardInterrupt, even if the shell started us with interrupts ignored.

    So does SIGHUP, unless it is ignored, as under `nohup`.
    """
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        signal.signal(signal.SIGHUP, _hang_up)


def _hang_up(*_: object) -> None:
    """Interrupt only once: the shell and the kernel both send SIGHUP, and a second interrupt skips the checks."""
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    signal.raise_signal(signal.SIGINT)


def is_default_store(store: Path) -> bool:
    """Whether commands use this store without `--store`."""
    return store.resolve() == Path(os.environ.get(STORE_VARIABLE) or STORE).resolve()


def file_or_terminal(out: Path | None) -> None:
    """Raise BadRequest if `--json` is given without `--out`, since both would write to standard output."""
    if out is None and is_json_output():
        raise BadRequest("--json needs --out FILE: standard output holds one document")


def is_json_output() -> bool:
    """Whether the current command was given `--json`."""
    context = click.get_current_context(silent=True)
    return bool(context is not None and context.params.get("as_json"))


def console(stream: Any) -> Console:
    """A rich console that prints texts literally: no markup, no emoji, and colours only on a terminal."""
    from splitbrain.experiments.views.terminal.plain_console import PlainConsole  # lazy: --json output needs no rich

    width = None if stream.isatty() else screen_width(stream) or WIDTH
    return PlainConsole(file=stream, markup=False, emoji=False, highlight=False, width=width)


def plain_table(*columns: str, right: int | None = None) -> TextTable:
    """A borderless table. Columns from index `right` on are right-aligned, for numbers."""
    from splitbrain.experiments.views.tables.text_table import TextTable

    return TextTable(*columns, right=right)


def to_text(document: Any) -> str:
    """A document as JSON, in ASCII so that any terminal can show it. NaN and infinity become null."""
    data = msgspec.json.encode(document)
    if data.isascii():  # the fast path
        return msgspec.json.format(data, indent=2).decode() + "\n"
    return json.dumps(msgspec.json.decode(data), indent=2) + "\n"


def answer_of(command: Command, options: dict[str, Any]) -> Answer:
    """Run a command, and turn the errors that are expected into an answer."""
    try:
        with suspecting_damage():
            return command(**options)
    except InvalidFile as error:
        return refusal([text(problem) for problem in error.problems], problems=error.problems)
    except (BadRequest, StoreError, OutsideWrite) as error:
        return refusal([str(error)])
    except FabricError as error:
        return refusal([f"the fabric failed: {error}"], code=FABRIC_FAILED)
    except KeyboardInterrupt:
        return refusal(["interrupted"], code=INTERRUPTED)
    except SystemExit as exiting:  # in a user's code outside a run's steps, such as a model
        from splitbrain.cluster.guard.exits import exiting_line  # lazy: only a failure needs it

        if (line := exiting_line(exiting)) is None:
            raise
        problem = Problem(*line, "it calls exit(); raise an exception instead")
        return refusal([text(problem)], problems=[problem])
    except Exception as error:
        if is_interrupt(error):
            return refusal(["interrupted"], code=INTERRUPTED)
        if (fault := resource_error(error)) is None:
            raise
        return refusal([fault])


def resource_error(error: Exception) -> str | None:
    """An error message if the machine ran out of memory or disk space; None for any other error."""
    number = error.errno if isinstance(error, OSError) else None
    if is_out_of_memory(error) or number == errno.ENOMEM:
        return "memory is too short for this; see ulimit -v, or the limits of the container"
    if number in (errno.ENOSPC, errno.EDQUOT) or os.strerror(errno.ENOSPC) in str(error):  # DuckDB sets no errno
        return f"a disk is full: {' '.join(str(error).split())}"
    return None


def refusal(messages: Sequence[str], *, problems: Sequence[Problem] = (), code: int = BAD_INPUT) -> Answer:
    """The answer for a command that failed. The messages are printed to standard error at once."""
    messages = [printable(message) for message in messages]
    for message in messages:
        print_to_stderr(message)
    return Answer({"error": "\n".join(messages), "problems": msgspec.to_builtins(list(problems))}, _silent, code)


def text(problem: Problem) -> str:
    """A problem in one printable line."""
    return one_line(problem_text(problem))


def run_label(state: str, *, ok: bool | None) -> str:
    """How a run ended: ok or NOT OK if it is complete, otherwise its state."""
    return state if state != "complete" else "ok" if ok else "NOT OK"


def print_reused(count: int, total: int) -> None:
    """Say how many of a command's runs came from the store, if any did."""
    if count:
        print_to_stderr(f"reused {count:,} of {counted(total, 'run')}")


def warn(message: str) -> None:
    """Print a warning to standard error."""
    print_to_stderr(f"{message} (warning)")


def incomplete(answer: Answer, left_out: Sequence[str]) -> Answer:
    """Add the unreadable runs or files to an answer and set exit code 2. With none, return it unchanged."""
    if not (problems := list(dict.fromkeys(left_out))):
        return answer
    refused = refusal([f"left out: {problem}" for problem in problems])
    return Answer(answer.document | refused.document | {"left_out": problems}, answer.view, refused.code)


def _silent(_: Console) -> None:
    """The view of an answer whose message is already on standard error."""


@contextmanager
def stdout_to_stderr() -> Iterator[None]:
    """Redirect standard output to standard error, for this process and its children."""
    stdout, sys.stdout = sys.stdout, sys.stderr
    stdout.flush()
    saved_fd = os.dup(1)
    os.dup2(2, 1)
    try:
        yield
    finally:
        sys.stdout.flush()
        sys.stdout = stdout
        os.dup2(saved_fd, 1)
        os.close(saved_fd)
