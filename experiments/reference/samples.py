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
"""A time of day, an id, a wall time; blanks at the end of a line."""


def with_answers(page: str) -> str:
    """The page with the current output of its commands."""
    with tempfile.TemporaryDirectory() as folder:

        def answered(block: re.Match[str]) -> str:
            kind, text = block[1], block[2]
            if kind in ("yaml", "python") and (name := FILE_NAME.match(text)):
                (Path(folder) / name[1]).write_text(text)
            return f"```{kind}\n{_answers(text, Path(folder))}```" if kind == "console" else block[0]

        return BLOCK.sub(answered, page)


def _answers(text: str, folder: Path) -> str:
    """A console block with the current output after each command."""
    found = []
    for entry in filter(None, re.split(r"^(?=\$ )", text, flags=re.MULTILINE)):
        command, _, before = entry.partition("\n")
        now = _printed(command.removeprefix(PROMPT), folder)
        same = CHANGING.sub("", now).split() == CHANGING.sub("", before).split()
        found.append(f"{command}\n{before if same else now}")
    return "".join(found)


def _printed(command: str, folder: Path) -> str:
    """What a command `splitbrain ...` prints on standard output. Raises ValueError for any other."""
    name, *words = shlex.split(command)
    if name != "splitbrain":
        raise ValueError(f"a sample runs splitbrain, not {name}")
    inherited = {key: value for key, value in os.environ.items() if key != "SPLITBRAIN_STORE"}  # its path is printed
    done = subprocess.run(
        [sys.executable, "-m", "splitbrain", *words],
        cwd=folder,
        env={**inherited, "COLUMNS": str(COLUMNS), "PYTHONPATH": str(Path(__file__).resolve().parents[2])},
        capture_output=True,
        text=True,
        check=False,
    )
    return "\n".join(line.rstrip() for line in done.stdout.strip("\n").splitlines()) + "\n"
