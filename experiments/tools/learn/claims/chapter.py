"""The chapters of the course. Each has a question with its answer and picture, a text, and questions to try."""

import shlex
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import yaml
from msgspec.structs import replace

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


class Bar(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Where the value of a bar comes from."""

    variant: str | None = None
    metric: str = ""  # by default the chart's
    matrix: tuple[str, ...] = ()  # a value for each setting of the experiment's matrix
    statement: str = ""  # instead of a metric: what a statement of `Claim.statements` says; its value is a share


class Chart(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A bar chart at the top of a chapter."""

    title: str
    bars: dict[str, str | Bar]  # by label; a string is a variant
    metric: str = ""  # by default the chapter's `picture`
    limit: str | int | None = None  # drawn as a line, such as 100ms


class Chapter(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The file of a chapter, named after its claim."""

    title: str
    text: tuple[str, ...]  # paragraphs
    picture: str  # the chapter's main metric
    look_at: str  # the variant whose cluster and timeline are drawn; "" if the experiment has no variants
    questions: tuple[Question, ...]
    question: str = ""
    answer: str = ""  # shown only if the claim's headline holds, and all of `shown_by`
    shown_by: tuple[str, ...] = ()  # expectations for what the answer says beyond the headline
    charts: tuple[Chart, ...] = ()
    service: str = ""  # the one that is drawn with its round trips, if it has regions; by default the first
    checks: tuple[str, str] | None = None  # instead of charts: a Venn diagram of the variants that pass them

    def bars(self, chart: Chart) -> dict[str, Bar]:
        """The bars of a chart by label, with their defaults filled in."""
        bars = {label: Bar(variant=bar) if isinstance(bar, str) else bar for label, bar in chart.bars.items()}
        return {label: replace(bar, metric=bar.metric or chart.metric or self.picture) for label, bar in bars.items()}


@cache
def chapter_of(claim: str) -> Chapter:
    """The chapter of a claim, by its id."""
    plain: Any = yaml.safe_load((CHAPTERS / f"{claim}.yaml").read_text("utf-8"))
    return msgspec.convert(plain, Chapter)
