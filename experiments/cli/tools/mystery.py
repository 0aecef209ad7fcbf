"""`splitbrain mystery`: a protocol with a mistake, how it fails, and a list of suspects."""

import sys
from contextlib import suppress
from pathlib import Path
from typing import Any

import click
import msgspec
from click.core import ParameterSource
from rich.console import Console

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.learn.teaching import answer as answers
from splitbrain.experiments.tools.learn.teaching.evidence import failing_run_of
from splitbrain.experiments.tools.learn.teaching.folder import FACTS, README, hand_out, read_sheet, refuse_taken
from splitbrain.experiments.tools.learn.teaching.mystery import LEVELS, failing_run
from splitbrain.experiments.tools.learn.teaching.sheet import EXPERIMENT, Sheet
from splitbrain.experiments.views.terminal.output import (
    NOT_OK,
    OK,
    Answer,
    answering,
    console,
    experiments_like,
    store_option,
)
from splitbrain.experiments.views.terminal.output_paths import OutputFolder
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

HIDDEN = ("hints", "answers")
"""The fields of a sheet that would give the solution away."""

LAST = "last"
"""The file next to the store's mysteries that names the one shown last."""


@click.command("mystery")
@click.argument(
    "what",
    type=click.Path(path_type=Path),
    callback=lambda _context, _argument, what: what if what is None or what.is_dir() else experiment_file(what),
    shell_complete=experiments_like,
    required=False,
)
@click.option("--level", type=click.Choice([*LEVELS]), default="easy", show_default=True, help="The difficulty.")
@click.option("--seed", type=WholeNumber(0, 1 << 40), default=1, show_default=True, help="Which mystery.")
@click.option("--hint", type=WholeNumber(1), help="Show this hint; the first is 1.")
@click.option("--answer", metavar="SUSPECT", help="Check an answer: exit code 0 if it is right, 1 if it is not.")
@click.option("--reveal", is_flag=True, help="Show the mistake.")
@click.option("--mutant", help="A faulty class of your own, path/to/file.py:ClassName, or one of `list mutants`.")
@click.option("--out", type=OutputFolder(), metavar="FOLDER", help="Write a new mystery here.")
@store_option
@answering
def mystery_command(
    *,
    seed: int,
    reveal: bool,
    what: Path | None,
    level: str,
    hint: int | None,
    answer: str | None,
    mutant: str | None,
    out: Path | None,
    store: Path,
) -> Answer:
    """Show how a system with one small mistake in it fails, and let you find the mistake.

    \b
    splitbrain mystery
    splitbrain mystery --hint 1
    splitbrain mystery --reveal

    --hint, --answer and --reveal apply to the mystery shown last. --answer takes one of the suspects that it lists.

    WHAT is the folder of a mystery. To make one that you can hand out, name a counterexample that a hunt has found,
    or an experiment and a faulty class. The answer is written next to its folder:

    \b
    splitbrain mystery hunt-raft --mutant local-read --out sheet
    """
    stderr = console(sys.stderr)

    def report(line: str) -> None:
        stderr.print(line, soft_wrap=True)

    is_follow_up = hint is not None or answer is not None or reveal
    if what is None and is_follow_up and Path(FACTS).is_file():  # called inside a folder that was handed out
        folder = Path()
    elif what is not None and what.is_dir():
        folder = what
    elif what is not None or mutant is not None:
        folder = out or Path("mystery")
        refuse_taken(folder)  # fail now, not after minutes of hunting
        hand_out(failing_run_of(what, mutant, store, report), folder, suspects=LEVELS[level])
    elif is_follow_up and out is None and (last := _shown_last(store / "mysteries")) is not None:
        folder = last
    else:
        folder = out or store / "mysteries" / f"{level}-{seed}"
        if not folder.exists():
            _make(folder, failing_run(seed, report, level=level), level)
        if out is None and not is_follow_up:
            with suppress(OSError):  # a read-only store can still show its mysteries
                write_atomically(folder.with_name(LAST), folder.name.encode())
    sheet = read_sheet(folder)
    if hint is not None:
        return _hint(sheet, hint)
    if answer is not None:
        return _checked(sheet, answer)
    return _revealed(folder) if reveal else _shown(folder, sheet)


def _make(folder: Path, document: dict[str, Any], level: str) -> None:
    """Write a built-in mystery, unless another process has written it meanwhile."""
    try:
        hand_out(document, folder, suspects=LEVELS[level])
    except BadRequest:
        if not (folder / FACTS).exists():
            raise


def _shown_last(mysteries: Path) -> Path | None:
    """The folder of the mystery that was shown last. None if there is none, or if --level or --seed choose one."""
    context = click.get_current_context()
    if any(context.get_parameter_source(name) is not ParameterSource.DEFAULT for name in ("level", "seed")):
        return None
    try:
        folder = mysteries / (mysteries / LAST).read_text("utf-8").strip()
    except OSError, UnicodeDecodeError:
        return None
    return folder if (folder / FACTS).is_file() else None


def _shown(folder: Path, sheet: Sheet) -> Answer:
    """Show the evidence and the mystery's folder."""
    document = {key: value for key, value in msgspec.to_builtins(sheet).items() if key not in HIDDEN}
    document |= {
        "folder": str(folder),
        "hints": len(sheet.hints),
        "document": read_tree(folder / EXPERIMENT).plain(),
    }

    def view(out: Console) -> None:
        out.print((folder / README).read_text("utf-8").rstrip(), soft_wrap=True)
        out.print()
        out.print(f"The folder is {folder}: `cd` there first. It can be copied to any machine.", soft_wrap=True)
        if (answer_path := answers.answer_path(folder)).is_file():
            out.print(f"The answer is next to it, in {answer_path.name}; --reveal shows it.", soft_wrap=True)

    return Answer(document, view)


def _hint(sheet: Sheet, number: int) -> Answer:
    """One hint, and how many more there are."""
    if number > len(sheet.hints):
        raise BadRequest(f"--hint {number}: there are {len(sheet.hints)} hints")
    text = sheet.hint(number)
    left = len(sheet.hints) - number

    def view(out: Console) -> None:
        out.print(text, soft_wrap=True)
        out.print(f"{left} more: --hint {number + 1}" if left else "That was the last hint.")

    return Answer({"hint": text, "left": left}, view)


def _checked(sheet: Sheet, name: str) -> Answer:
    """Check the user's answer."""
    if not sheet.suspects:
        raise BadRequest("this mystery has no known mistake, so no answer can be checked")
    if name not in sheet.suspects:
        raise BadRequest(f"--answer {name}: that is not a suspect; {did_you_mean(name, sheet.suspects)}")
    right = sheet.is_answer(name)
    message = f"Yes, it is {name}." if right else f"No, it is not {name}."
    return Answer({"answer": name, "right": right}, lambda out: out.print(message), OK if right else NOT_OK)


def _revealed(folder: Path) -> Answer:
    """Show the solution."""
    document = msgspec.to_builtins(answers.read_answer(folder))
    text = answers.answer_path(folder).read_text("utf-8").rstrip()
    return Answer(document, lambda out: out.print(text, soft_wrap=True))
