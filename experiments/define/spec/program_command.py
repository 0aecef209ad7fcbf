"""The `command` of a program: the files that it names, and whether it can be executed."""

import os
import shlex
import shutil
from pathlib import Path

from splitbrain.cluster.user_class import local_path

CORRECT_PATH = "correct its path (in an experiment file, paths are relative to that file)"


def with_absolute_paths(command: str, folder: Path) -> str:
    """The command with absolute paths for the words that name something in this folder, since it runs in another one.

    As in a shell, a program without a slash is looked up in PATH. An argument is a path if it has a slash or a dot.
    """
    try:
        words = shlex.split(command)
    except ValueError:  # the settings report it
        return command
    resolved = [
        os.path.abspath(folder / word)
        if ("/" in word or (index and "." in word)) and not word.startswith("/") and os.path.exists(folder / word)
        else word
        for index, word in enumerate(words)
    ]
    return command if resolved == words else shlex.join(resolved)


def why_not_executable(command: str, search_path: str | None = None) -> str | None:
    """Why a well-formed command can't be started, with the remedy; None if it can."""
    program, *arguments = map(local_path, shlex.split(with_absolute_paths(command, Path())))
    if "/" not in program:
        if shutil.which(program, path=search_path) is None:
            return f"there is no program {program!r} in PATH; for a file of your own write ./{program}"
    elif not os.path.isfile(program):
        return f"there is no file {program}; build it, or {CORRECT_PATH}"
    elif not os.access(program, os.X_OK):
        return f"{program} is not executable; run `chmod +x` on it, or name its interpreter before it"
    elif (reason := _why_no_interpreter(program, search_path)) is not None:
        return reason
    script = next((argument for argument in arguments if not argument.startswith("-")), "")
    if Path(script).suffix in (".py", ".js", ".mjs", ".rb", ".sh") and not os.path.exists(script):
        return f"there is no file {script}; {CORRECT_PATH}"
    return None


def _why_no_interpreter(program: str, search_path: str | None) -> str | None:
    try:
        with open(program, "rb") as file:
            first = file.readline(256)
    except OSError:  # a binary need not be readable
        return None
    if not first.startswith(b"#!"):
        return None if b"\0" in first else f"{program} is a script without a first line such as #!/usr/bin/env python3"
    words = [os.fsdecode(word) for word in first[2:].removesuffix(b"\n").replace(b"\t", b" ").split(b" ") if word]
    is_by_env = len(words) > 1 and words[0].endswith("/env") and not words[1].startswith("-") and "=" not in words[1]
    for interpreter in words[: 1 + is_by_env]:
        if "\0" in interpreter or shutil.which(interpreter, path=search_path) is None:
            return f"the first line of {program} names {interpreter!r}, which is not installed"
    return None


def files_of(command: str) -> list[str]:
    """The files that a command with absolute paths names: its program, unless that comes from PATH, and arguments."""
    return [word for word in shlex.split(command) if word.startswith("/") and os.path.isfile(local_path(word))]
