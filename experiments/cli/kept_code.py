"""The `--current-code` option, for commands that execute the Python files of a stored run."""

from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import click

from splitbrain.experiments.run.kept_code import folder_of, requested_runs, running_code_of
from splitbrain.experiments.run.request import Changes, RunRequest

CURRENT = "splitbrain.current_code"  # the option's key in click's context


def current_code_option(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add `--current-code`, which `use_kept_code` reads."""
    return click.option(
        "--current-code",
        is_flag=True,
        expose_value=False,
        callback=lambda context, _option, value: context.meta.update({CURRENT: value}),
        help="For a stored run, execute the current version of your Python files instead of the copies stored with "
        "the run.",
    )(command)


def use_kept_code(target: str | Path, store: Path, *others: Path) -> None:
    """If the target is a stored run, list its Python files and load classes from them until the command ends.

    `others` are the folders of further runs of its group.
    """
    context = click.get_current_context()
    is_current = context.meta.get(CURRENT, False)
    context.with_resource(running_code_of(folder_of(target, store), *others, current=is_current))


def request_with_kept_code(target: str, store: Path, changes: Changes) -> RunRequest:
    """The plans of a file, a stored run or a stored group. As in `use_kept_code`, the latter execute their copies."""
    context = click.get_current_context()
    stack = context.with_resource(ExitStack())
    return requested_runs(target, store, changes, stack=stack, current=context.meta.get(CURRENT, False))
