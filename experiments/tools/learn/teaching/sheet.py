"""The exercise sheet of a failing run: the evidence, the suspects, and commands to look closer."""

import base64
import hashlib
import math
import zlib
from collections.abc import Iterator

import msgspec

from splitbrain.experiments.text.plurals import counted

EXPERIMENT = "mystery.yaml"


class Sheet(msgspec.Struct, frozen=True, kw_only=True):
    """What students get: the evidence of a bug, without its solution."""

    system: str
    violation: str  # the checker's name
    reason: str
    story: list[str]
    last_ms: float  # time of the story's last line
    suspects: dict[str, str] = {}  # name -> description; empty if the mistake is unknown
    hints: list[str] = []  # encoded by `fold`
    answers: list[str] = []  # fingerprints of the correct answers
    written_by: str

    def hint(self, number: int) -> str:
        """A hint; the first one is 1."""
        return unfold(self.hints[number - 1])

    def is_answer(self, name: str) -> bool:
        """Whether this suspect is a correct answer."""
        return fingerprint(name) in self.answers


def fold(text: str) -> str:
    """Encode a text so that nobody reads it by accident."""
    return base64.b64encode(zlib.compress(text.encode())).decode()


def unfold(text: str) -> str:
    """The inverse of `fold`."""
    return zlib.decompress(base64.b64decode(text)).decode()


def fingerprint(answer: str) -> str:
    """The hash of an answer, by which a sheet recognises it."""
    return hashlib.sha256(f"answer: {answer}".encode()).hexdigest()


def text_of(sheet: Sheet) -> str:
    """The sheet in Markdown."""
    return "\n".join(_lines(sheet)) + "\n"


def _lines(sheet: Sheet) -> Iterator[str]:
    yield "# What is wrong here?"
    yield ""
    mistake = ", with one bug in the code" if sheet.suspects else ""
    yield f"These servers run {sheet.system}{mistake}. The check `{sheet.violation}` fails:"
    yield ""
    yield f"    {sheet.reason}"
    yield ""
    yield "What happened:"
    yield ""
    yield from (f"    {line}" for line in sheet.story)
    yield ""
    if sheet.suspects:
        yield "Which of these is the bug?"
        yield ""
        yield from (f"- `{name}`: {about}" if about else f"- `{name}`" for name, about in sheet.suspects.items())
        yield ""
    yield f"To investigate, run these commands in this folder (with {sheet.written_by}):"
    yield ""
    commands = [
        (f"replay {EXPERIMENT}", "Repeat the failure (exit code 1)."),
        (f"replay {EXPERIMENT} --until {math.ceil(sheet.last_ms * 10) / 10:.1f}ms", "Show each server's state."),
        (f"run {EXPERIMENT}", "Record the whole run."),
        ("report @last --open", "Open its report."),
        ("mystery . --hint 1", f"Show the first of {counted(len(sheet.hints), 'hint')}."),
    ]
    if sheet.suspects:
        commands.append(("mystery . --answer NAME", "Check your answer."))
    for command, effect in commands:
        yield from (f"    # {effect}", f"    splitbrain {command}")
    if sheet.suspects:
        yield ""
        yield f"If you remove `mutant:` from {EXPERIMENT}, the correct code runs and the check passes."
