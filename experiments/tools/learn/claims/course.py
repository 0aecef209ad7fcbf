"""Writes the claims as a course of static HTML pages: a chapter for each claim, with what its runs measured."""

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.compare import by_point
from splitbrain.experiments.compare.sides.pairing import as_in_file
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import short_value, title_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.over_seeds import statistic_name
from splitbrain.experiments.pipeline.run_pages import strips_in, users_of
from splitbrain.experiments.results.judge.claims import JudgedClaim, Word, combined
from splitbrain.experiments.results.overview.readings import metric_text
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.learn.claims import opening
from splitbrain.experiments.tools.learn.claims.chapter import Chapter, chapter_of
from splitbrain.experiments.tools.learn.claims.judged import JudgedRow
from splitbrain.experiments.tools.learn.claims.runs import Runs
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.overview.claim_words import (
    KINDS,
    claim_word,
    condition_text,
    measured_text,
    notes,
    subject_text,
    verdict_text,
)
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import Page, Section
from splitbrain.experiments.views.report.run_page import over_time
from splitbrain.experiments.views.report.words import table, word

INDEX = "index.html"
METRICS_SHOWN = 8


def guard_course(claims: Iterable[str], folder: Path) -> None:
    """Raise BadRequest unless the pages of the claims with these ids may be written."""
    for name in (*map(page_of, claims), INDEX):
        guard_output(folder / name, "html")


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
        [
            h("a", f"{row.id} {chapter_of(row.id).title}", href=page_of(row.id)),
            chapter_of(row.id).question,
            [_verdict(row), h("span", row.says, cls="more")],
        ]
        for row in rows
    ]
    about = "Each chapter answers one question with a picture of its runs, and ends with questions for you to try."
    head = h("header", h("h1", "Distributed systems, measured"), h("p", about, cls="about"), cls="head")
    body = h("div", h("h2", "Chapters"), table(["chapter", "question", "claim"], listed, stack=True))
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
    question = h("p", chapter.question, " ", h("b", opening.answer(chapter, row, _results(runs))), cls="question")
    head = h("header", h("div", h("span", row.id), cls="eyebrow"), h("h1", chapter.title), question, cls="head")
    timeline, data = ([], {}) if row.lost else _over_time(chapter, runs)
    folded = [_statements(row), None if row.lost else _variants(chapter, runs), _file(row.experiment)]
    sections = [
        Section("answer", "Answer", _lost(row) if row.lost else _pictures(chapter, row, runs)),
        Section("text", "Why", h("div", [h("p", text, cls="prose") for text in chapter.text])),
        Section("questions", "Try it", _questions(chapter)),
        Section("says", "Details", h("div", folded, ways)),
        *timeline,
    ]
    return Page(f"{chapter.title} ({row.id})", head, sections, data, files=("course.css",))


def _results(runs: Sequence[StoredRun]) -> Runs:
    return [(run.plan, run.summary) for run in as_in_file(runs) if run.summary]


def _example(chapter: Chapter, runs: Sequence[StoredRun]) -> StoredRun:
    """A run of the chapter's variant, or else any: on Ray, not every variant is run."""
    return next((run for run in runs if (run.plan.variant or "") == chapter.look_at), runs[0])


def _pictures(chapter: Chapter, row: JudgedRow, runs: Sequence[StoredRun]) -> Markup:
    cluster = opening.cluster(chapter, _example(chapter, runs).plan)
    return h("div", opening.picture(chapter, row, _results(runs)), cluster, cls="opening")


def _lost(row: JudgedRow) -> Markup:
    """A list of the lost runs, shown instead of the picture that would need them."""
    return h("div", h("h2", "Lost runs"), h("ul", [h("li", str(run)) for run in row.lost]))


def _statements(row: JudgedRow) -> Markup:
    """The claim and its statements. They are folded, unless a result is not the expected one."""
    count = counted(sum(len(row.of_kind(kind)) for kind in KINDS), "tested statement")
    claim = h("p", row.says, ": ", _verdict(row), cls="prose")
    return h("details", h("summary", f"The claim, and its {count}"), claim, statement_tables(row), open=not row.ok)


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


def _variants(chapter: Chapter, runs: Sequence[StoredRun]) -> Markup:
    """A folded table of the metrics that the chapter's picture and questions name, for all variants."""
    sides = {side.name: [run.summary.metrics for run in side.runs if run.summary] for side in by_point(runs)}
    drawn = (bar.metric for chart in chapter.charts for bar in chapter.bars(chart).values())
    named = dict.fromkeys((chapter.picture, *drawn, *(question.look for question in chapter.questions)))
    metrics = [name for name in named if any(name in run for side in sides.values() for run in side)][:METRICS_SHOWN]
    rows: list[list[Child]] = [
        [variant, *(metric_text(name, side, short_value) or "no value" for name in metrics)]
        for variant, side in sides.items()
    ]
    caption = statistic_name(max(map(len, sides.values())))
    values = table(["variant", *map(title_of, metrics)], rows, figures=1, caption=caption)
    return h("details", h("summary", "The values of all variants"), values)


def _over_time(chapter: Chapter, runs: Sequence[StoredRun]) -> tuple[list[Section], dict[str, Any]]:
    """The timeline of one run, with its faults and leaders."""
    shown = _example(chapter, runs)
    with opened(shown) as source:
        section, data = over_time(source, users_of(source), strips_in(source))
    title = h("div", h("span", f"the run of {shown.plan.title}"), cls="eyebrow")
    return [section._replace(body=h("div", title, section.body))], data


def _file(experiment: str) -> Markup:
    text = experiment_file(Path(experiment)).read_text("utf-8")
    run, copy = h("code", f"splitbrain run {experiment}"), h("code", f"splitbrain new mine --from {experiment}")
    commands = h("p", "Run it with ", run, ", or change a copy: ", copy, cls="lead")
    return h("details", h("summary", f"The experiment, {experiment}.yaml"), commands, h("pre", text))


def _questions(chapter: Chapter) -> Markup:
    """The section with questions that a reader can answer by running a command."""
    about = "Guess first, then run the command. An expectation may fail, because the file expects no change. "
    lead = h("p", about, h("code", "splitbrain show @last --labels"), " shows all metrics of the run.", cls="lead")
    items = [
        h("li", h("p", question.ask), h("pre", f"splitbrain {question.run}"), _look_at(question.look))
        for question in chapter.questions
    ]
    return h("div", h("h2", "Try it"), lead, h("ol", items, cls="questions"))


def _look_at(name: str) -> Markup | None:
    """Where to find the answer: a metric, by its title and its identifier, or a check."""
    if not name:
        return None
    is_metric = MetricName.parse(name).metric in METRICS
    named = [h("i", title_of(name)), " (", h("code", name), ")"] if is_metric else ["the check ", h("code", name)]
    return h("p", "Look at ", named, ".", cls="note")
