"""Samples in documents: keep the output shown on each page up to date.

A YAML or Python block whose first line is a comment with a file name defines that file. In a `console` block each line
that begins with `$ ` is a command, followed by its output. It runs in a folder with the files defined above it. `make
docs` rewrites the output, unless only values that vary from run to run differ, such as ids and the wall time.
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FILE_NAME = re.compile(r"# ([\w-]+\.(?:yaml|py))\n")
PROMPT = "$ "
COLUMNS = 100
CHANGING = re.compile(r"\b\d{8}-\d{6}\b|\bg?[0-9a-f]{8}\b|\b\d+\.\d+ s(?= \()|, commit \w+|\s+$", re.MULTILINE)
"""Output that varies between runs: timestamps, ids, wall times, the commit, and trailing blanks."""


def with_current_output(page: str) -> str:
    """The page with the current output of its commands."""
    with tempfile.TemporaryDirectory() as folder:

        def answered(block: re.Match[str]) -> str:
            kind, text = block[1], block[2]
            if kind in ("yaml", "python") and (name := FILE_NAME.match(text)):
                (Path(folder) / name[1]).write_text(text)
            return f"```{kind}\n{_with_output(text, Path(folder))}```" if kind == "console" else block[0]

        return BLOCK.sub(answered, page)


def _with_output(text: str, folder: Path) -> str:
    """A console block with the current output after each command."""
    entries = []
    for entry in filter(None, re.split(r"^(?=\$ )", text, flags=re.MULTILINE)):
        command, _, previous = entry.partition("\n")
        current = _stdout_of(command.removeprefix(PROMPT), folder)
        same = CHANGING.sub("", current).split() == CHANGING.sub("", previous).split()
        entries.append(f"{command}\n{previous if same else current}")
    return "".join(entries)


def _stdout_of(command: str, folder: Path) -> str:
    """What a command `splitbrain ...` prints on standard output. Raises ValueError for any other."""
    name, *words = shlex.split(command)
    if name != "splitbrain":
        raise ValueError(f"a sample runs splitbrain, not {name}")
    inherited = {key: value for key, value in os.environ.items() if key != "SPLITBRAIN_STORE"}  # its path is printed
    process = subprocess.run(
        [sys.executable, "-m", "splitbrain", *words],
        cwd=folder,
        env={**inherited, "COLUMNS": str(COLUMNS), "PYTHONPATH": str(Path(__file__).resolve().parents[2])},
        capture_output=True,
        text=True,
        check=False,
    )
    return "\n".join(line.rstrip() for line in process.stdout.strip("\n").splitlines()) + "\n"
