"""Whether the shell can start a program. The program is not executed, since it would run outside a container."""

import os
import re
import shutil
import subprocess
from contextlib import suppress

from splitbrain.actors.real.requirements import Program

FIRST_LINE_BYTES = 256  # the kernel reads this much of a script
SEARCH_PATH = re.compile(r"(PYTHON|CLASS|GO|(LD_LIBRARY|LIBRARY|NODE|GEM|MODULE)_)?PATH|(PERL5?|RUBY)LIB|ERL_LIBS")


def users_variable(name: str, default: str = "") -> str:
    """A variable of the user's shell. A search path gets absolute entries, since a node has another working folder."""
    value = os.environ.get(name, default)
    if not SEARCH_PATH.fullmatch(name):
        return value
    entries = value.split(os.pathsep)
    return os.pathsep.join(os.path.abspath(entry) if entry[:1] not in "/$" else entry for entry in entries)


def why_unusable(program: Program, path: str) -> str | None:
    """Why none of a program's names can be started with this PATH, and the remedy; None if one can."""
    if any(map(is_shell_word, program.names)):
        return None
    reasons = {file: _why_not_executable(file) for name in program.names if (file := _file_of(name, path))}
    if not reasons:
        return f"there is no program {' or '.join(program.names)} on the PATH; {program.remedy}"
    if None in reasons.values():
        return None
    return next(f"{file} can't be executed: {reason}" for file, reason in reasons.items())


def is_shell_word(name: str) -> bool:
    """Whether a word is a builtin or a keyword."""
    lookup = ["/bin/sh", "-c", 'command -v "$0"', name]
    return "/" not in name and not subprocess.run(lookup, env={"PATH": os.devnull}, capture_output=True).returncode


def _file_of(name: str, path: str) -> str | None:
    """The file that the shell would execute, or else one of that name which it would skip."""
    files = (os.path.join(folder, name) for folder in path.split(os.pathsep))
    return shutil.which(name, path=path) or next(filter(os.path.lexists, files), None)


def _why_not_executable(file: str) -> str | None:
    if not os.path.exists(file):
        return f"it is a broken link to {os.readlink(file)}; install the program again"
    if os.path.isdir(file):
        return "it is a folder; name the program inside it"
    if not os.access(file, os.X_OK):
        return "permission is denied; use `chmod +x`, or move it if its file system is mounted with noexec"
    interpreter = _interpreter_of(file)
    if os.path.isabs(interpreter) and not os.access(interpreter, os.X_OK):
        return f"its interpreter {interpreter!r} is missing; install that, or correct the script's first line"
    return None


def _interpreter_of(file: str) -> str:
    """The path after a script's `#!`; "" for any other file. As for the kernel, a carriage return is part of it."""
    with suppress(OSError), open(file, "rb") as script:
        if script.read(2) == b"#!":
            line = os.fsdecode(script.readline(FIRST_LINE_BYTES))
            return line.replace("\t", " ").strip(" \n").partition(" ")[0]
    return ""
