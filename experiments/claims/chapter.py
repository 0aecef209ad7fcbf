"""The chapters of the course: a text on each claim, and questions whose answers are runs."""

import shlex
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import yaml

CHAPTERS = Path(__file__).with_name("chapters")


class Question(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A question whose answer is a run."""

    ask: str
    run: str  # the arguments of `splitbrain`
    look: str = ""  # the metric or checker that gives the answer; "" if the command's output does

    @property
    def words(self) -> list[str]:
        """The command line, split as a shell does."""
        return shlex.split(self.run)


class Chapter(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The file of a chapter, named after its claim."""

    title: str
    text: tuple[str, ...]  # paragraphs
    picture: str  # the metric that is drawn for each variant
    look_at: str  # the variant whose timeline is drawn; "" if the experiment has no variants
    questions: tuple[Question, ...]


@cache
def chapter_of(claim: str) -> Chapter:
    """The chapter of a claim, by its id."""
    plain: Any = yaml.safe_load((CHAPTERS / f"{claim}.yaml").read_text("utf-8"))
    return msgspec.convert(plain, Chapter)
