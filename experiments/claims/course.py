"""Writes the claims as a course of static HTML pages: a chapter for each claim, with what its runs measured."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.claims.chapter import Chapter, chapter_of
from splitbrain.experiments.claims.judged import JudgedRow
from splitbrain.experiments.judge.claims import JudgedClaim, Word, combined
from splitbrain.experiments.metrics import METRICS
from splitbrain.experiments.report.claim_words import (
    KINDS,
    claim_word,
    condition_text,
    measured_text,
    notes,
    subject_text,
    verdict_text,
)
from splitbrain.experiments.report.group_page import metrics_of, side_by_side, strip_of
from splitbrain.experiments.report.markup import Child, Markup, h
from splitbrain.experiments.report.page import Page, Section
from splitbrain.experiments.report.run_page import over_time
from splitbrain.experiments.report.source import opened
from splitbrain.experiments.report.words import table, word
from splitbrain.experiments.spec.catalogue import experiment_file
from splitbrain.experiments.store import StoredRun

INDEX = "index.html"
METRICS_SHOWN = 8


def write_course(rows: Sequence[JudgedRow], runs: Mapping[str, Sequence[StoredRun]], folder: Path) -> Path:
    """Write the pages.

    Args:
        runs: id of a claim -> its runs.

    Returns: the path of the index page.
    Raises: OSError if the folder can't be written to.
    """
    folder.mkdir(parents=True, exist_ok=True)
    for index, row in enumerate(rows):
        navigation = _navigation(rows, index)
        write_atomically(folder / page_of(row.id), chapter_page(row, runs[row.id], navigation).html().encode())
    write_atomically(folder / INDEX, index_page(rows).html().encode())
    return folder / INDEX


def page_of(claim: str) -> str:
    """The file name of a chapter's page."""
    return f"{claim.lower()}.html"


def _navigation(rows: Sequence[JudgedRow], index: int) -> Markup:
    """Links to the index, and to the previous and the next chapter."""
    links: list[Child] = [h("a", "All chapters", href=INDEX)]
    for step, name in ((-1, "Before"), (1, "Next")):
        if 0 <= index + step < len(rows):
            other = rows[index + step].id
            links += [" · ", h("a", f"{name}: {chapter_of(other).title}", href=page_of(other))]
    return h("p", links, cls="ways")


def index_page(rows: Sequence[JudgedRow]) -> Page:
    """The index page, which lists all chapters."""
    listed: list[list[Child]] = [
        [h("a", f"{row.id} {chapter_of(row.id).title}", href=page_of(row.id)), row.says, _verdict(row), row.text_words]
        for row in rows
    ]
    about = (
        "What texts on distributed systems say, run and measured. Chapters end with questions whose answers are runs."
    )
    head = h("header", h("h1", "Distributed systems, measured"), h("p", about, cls="about"), cls="head")
    body = h(
        "div", h("h2", "Chapters"), table(["chapter", "says", "result", "published statements"], listed, stack=True)
    )
    return Page("Distributed systems, measured", head, [Section("chapters", "Chapters", body)], {})


def _verdict(row: JudgedRow) -> Markup:
    """The verdict on the headline."""
    text = claim_word(row.headline_verdict)
    return (
        _word(row.headline_verdict)
        if row.ok
        else word(False, no=f"{text}; {'runs were lost' if row.lost else 'not as its file says'}")
    )


def _word(verdict: Word) -> Markup:
    """A verdict, with a tick only if it holds."""
    return word({"holds": True, "disagrees": False}.get(verdict), yes=verdict, no=verdict, unknown=claim_word(verdict))


def chapter_page(row: JudgedRow, runs: Sequence[StoredRun], ways: Markup) -> Page:
    """The page of one claim."""
    chapter = chapter_of(row.id)
    over, data = (_lost(row), {}) if row.lost else _over_time(chapter, runs)
    head = h(
        "header",
        h("div", h("span", row.id), cls="eyebrow"),
        h("h1", chapter.title),
        h("p", row.says, ": ", _verdict(row), cls="about"),
        ways,
        cls="head",
    )
    sections = [
        Section("text", "Introduction", h("div", [h("p", text, cls="prose") for text in chapter.text])),
        Section("says", "Statements", statement_tables(row)),
        over,
        *([] if row.lost else [Section("runs", "Runs", _measured(chapter, runs))]),
        Section("file", "File", _file(row.experiment)),
        Section("questions", "Questions", _questions(chapter)),
    ]
    return Page(f"{chapter.title} ({row.id})", head, sections, data)


def _lost(row: JudgedRow) -> Section:
    """A list of the lost runs, shown instead of the charts that would need them."""
    return Section(
        "lost", "Lost runs", h("div", h("h2", "Lost runs"), h("ul", [h("li", str(run)) for run in row.lost]))
    )


def statement_tables(row: JudgedRow) -> Markup:
    """A table for each kind of statement, with what each fabric has measured."""
    head = ["says", "what is measured", *row.statements, "holds if", "result"]
    parts = [
        [h("h2", title), table(head, [_statement(list(same.values())) for same in statements], stack=True)]
        for kind, title in KINDS.items()
        if (statements := row.of_kind(kind))
    ]
    return h("div", parts, cls="statements")


def _statement(same: Sequence[JudgedClaim]) -> list[Child]:
    """The table cells of a statement, from its measurement on each fabric."""
    shown = next((shown for shown in same if not shown.as_declared), same[0])
    says = [shown.says, [h("span", note, cls="more") for note in notes(shown)]]
    verdict = (
        _word(combined(judged.verdict for judged in same)) if shown.as_declared else word(False, no=verdict_text(shown))
    )
    decides = h("span", "decides the result of the claim", cls="more") if shown.headline else None
    return [says, subject_text(shown), *map(measured_text, same), condition_text(shown), [verdict, decides]]


def _measured(chapter: Chapter, runs: Sequence[StoredRun]) -> Markup:
    """A chart of one metric, and a table of several, by variant."""
    about = METRICS[chapter.picture.partition("[")[0]].formula
    picture = h("figure", h("figcaption", h("h3", chapter.picture), h("p", about)), strip_of(runs, chapter.picture))
    return h("div", picture, side_by_side(runs, metrics_of(runs)[:METRICS_SHOWN], {}))


def _over_time(chapter: Chapter, runs: Sequence[StoredRun]) -> tuple[Section, dict[str, Any]]:
    """The timeline of one run, with its faults and leaders."""
    shown = next(run for run in runs if (run.plan.variant or "") == chapter.look_at)
    with opened(shown) as source:
        section, data = over_time(source)
    title = h("div", h("span", f"the run of {shown.plan.title}"), cls="eyebrow")
    return section._replace(body=h("div", title, section.body)), data


def _file(experiment: str) -> Markup:
    text = experiment_file(Path(experiment)).read_text("utf-8")
    command = h(
        "p",
        "Run it: ",
        h("code", f"splitbrain run {experiment}"),
        ", and look at it: ",
        h("code", "splitbrain report @last-group --open"),
        cls="lead",
    )
    return h(
        "div", h("h2", "The experiment"), command, h("details", h("summary", f"{experiment}.yaml"), h("pre", text))
    )


def _questions(chapter: Chapter) -> Markup:
    """The section with questions that a reader can answer by running a command."""
    about = (
        "Guess first, then run it, and compare with the values above. An expectation may fail, and that is fine: the "
        "file expects what happens without the change. All metrics of the run: "
    )
    items = [
        h(
            "li",
            h("p", question.ask),
            h("pre", f"splitbrain {question.run}"),
            h("p", "Look at ", h("code", question.look), ".", cls="note") if question.look else None,
        )
        for question in chapter.questions
    ]
    lead = h("p", about, h("code", "splitbrain show @last --labels"), cls="lead")
    return h("div", h("h2", "Questions"), lead, h("ol", items, cls="questions"))
