"""Samples in documents: keep the output shown on each page up to date.

A YAML or Python block whose first line is a comment with a file name defines that file. In a `console` block each line
that begins with `$ ` is a command, followed by its output. It runs in a folder with the files defined above it, after
the `splitbrain` lines of unmarked `sh` blocks above it. `make docs` rewrites the output, unless only values that vary
from run to run differ, such as ids and the wall time. `tests/documents/test_pages.py` runs the other blocks.

Output with a line `...` is an excerpt: it keeps only the paragraphs that it shows, identified by their first word.
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
from itertools import groupby
from pathlib import Path
from textwrap import dedent
from typing import NamedTuple

_FENCED = re.compile(
    r"^(?: *<!-- test: (?P<mark>skip|long)\b[^\n]*-->\n+)? *```(?P<language>\w*)[^\n]*\n(?P<text>.*?)^ *```$",
    re.MULTILINE | re.DOTALL,
)
FILE_NAME = re.compile(r"# ([\w-]+\.(?:yaml|py))\n")
PROMPT = "$ "
_END_OF_COMMAND = re.compile(r"(?<!\\)\n")  # a backslash continues the line
ELLIPSIS = "..."
COLUMNS = 100
CHANGING = re.compile(
    r"\b\d{8}-\d{6}\b|\b(?:\d{4}-)?\d\d-\d\d \d\d:\d\d:\d\d\b"
    r"|\b[gs]?[0-9a-f]{8}\b"
    r"|\b\d+\.\d+ s(?= \()|(?<=keys, )[\d.]+ s|[\d.,]+ runs/s"
    r"|, commit \w+|\s+$",
    re.MULTILINE,
)
"""Output that varies between runs: timestamps, ids, wall times and speeds, the commit, and trailing blanks."""


class Block(NamedTuple):
    """A fenced code block of a page."""

    language: str
    text: str
    mark: str  # "skip" or "long" from the comment `<!-- test: MARK -->` before it, else ""
    start: int  # offset of the text in the page
    end: int

    @property
    def file_name(self) -> str | None:
        """The file that the block defines, if any."""
        named = FILE_NAME.match(self.text) if self.language in ("yaml", "python") else None
        return named[1] if named else None

    @property
    def commands(self) -> list[str]:
        """The command lines of a `sh` or `console` block, with continued lines joined."""
        lines = [line.strip() for line in self.text.replace("\\\n", " ").splitlines()]
        if self.language == "console":
            return [line.removeprefix(PROMPT) for line in lines if line.startswith(PROMPT)]
        return [line for line in lines if line and not line.startswith("#")] if self.language == "sh" else []


def blocks_of(page: str) -> list[Block]:
    """The fenced blocks of a page, in order."""
    return [
        Block(found["language"], dedent(found["text"]), found["mark"] or "", *found.span("text"))
        for found in _FENCED.finditer(page)
    ]


def with_current_output(page: str) -> str:
    """The page with the current output of its commands."""
    blocks = blocks_of(page)
    while blocks and blocks[-1].language != "console":
        blocks.pop()
    parts, copied = [], 0
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for block in blocks:
            if block.file_name:
                (folder / block.file_name).write_text(block.text)
            elif block.language == "console":
                parts += [page[copied : block.start], _with_output(block.text, folder)]
                copied = block.end
            elif not block.mark:  # a later console block may show what these commands store
                for command in filter(re.compile("splitbrain ").match, block.commands):
                    _stdout_of(command, folder)
    return "".join(parts) + page[copied:]


def _with_output(text: str, folder: Path) -> str:
    """A console block with the current output after each command."""
    entries = []
    for entry in filter(None, re.split(r"^(?=\$ )", text, flags=re.MULTILINE)):
        command, previous = _END_OF_COMMAND.split(entry, maxsplit=1)
        current = _stdout_of(command.removeprefix(PROMPT).replace("\\\n", " "), folder)
        if ELLIPSIS in previous.splitlines():
            current = _excerpt(current, previous)
        same = CHANGING.sub("", current).split() == CHANGING.sub("", previous).split()
        entries.append(f"{command}\n{previous if same else current}")
    return "".join(entries)


def _excerpt(output: str, previous: str) -> str:
    """The paragraphs of `output` that the `previous` excerpt shows; all of it if one of them is no longer printed."""
    shown = {paragraph.split()[0] for paragraph in _paragraphs(previous)}
    paragraphs = _paragraphs(output)
    if not shown <= {paragraph.split()[0] for paragraph in paragraphs}:
        return output
    groups = groupby(paragraphs, lambda paragraph: paragraph.split()[0] in shown)
    return "\n".join("\n\n".join(group) if is_shown else ELLIPSIS for is_shown, group in groups) + "\n"


def _paragraphs(text: str) -> list[str]:
    groups = groupby(text.splitlines(), lambda line: line.strip() in ("", ELLIPSIS))
    return ["\n".join(lines) for is_gap, lines in groups if not is_gap]


def _stdout_of(command: str, folder: Path) -> str:
    """What a command `splitbrain ...` prints on standard output.

    Raises: ValueError for any other command, or if the exit code is not 0, or N after the comment `# exits N`.
    """
    name, *words = shlex.split(command, comments=True)
    if name != "splitbrain":
        raise ValueError(f"a sample runs splitbrain, not {name}")
    inherited = {key: value for key, value in os.environ.items() if key != "SPLITBRAIN_STORE"}  # its path is printed
    process = subprocess.run(
        [sys.executable, "-m", "splitbrain", *words],
        cwd=folder,
        env={**inherited, "COLUMNS": str(COLUMNS), "PYTHONPATH": str(Path(__file__).resolve().parents[3])},
        capture_output=True,
        text=True,
        check=False,
    )
    stated = re.search(r"# exits (\d+)", command)
    if process.returncode != (int(stated[1]) if stated else 0):
        raise ValueError(f"`{command}` exits with {process.returncode}:\n{process.stdout}{process.stderr}")
    return "\n".join(line.rstrip() for line in process.stdout.strip("\n").splitlines()) + "\n"
