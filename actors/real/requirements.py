"""What a real system needs on the machine. `cluster/processes/preflight.py` looks for it before anything starts."""

import re
from typing import NamedTuple

_FIRST_WORD = re.compile(r"\s*(?:exec\s+)?(\w[\w.+-]*|/[\w./+-]+)(?:\s*$|\s+[^\s(])")


class Program(NamedTuple):
    """A program that a server's commands start."""

    names: tuple[str, ...]  # any one of them is enough, such as ("redis-server", "valkey-server")
    remedy: str  # how to install it
    folders: str = ""  # a glob of folders outside the PATH; the highest version that has it is added to the PATH
    folder_command: tuple[str, ...] = ()  # a command that prints one more such folder


def program_of(command: str) -> str | None:
    """The first word of a shell command, if it is a plain name or an absolute path."""
    match = _FIRST_WORD.match(command)
    return match[1] if match else None
