"""A comparison as a JUnit file for CI: a worse result or a lost run is a failure, an unclear one is skipped."""

from collections.abc import Sequence
from xml.etree import ElementTree

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.answer.clauses import clause
from splitbrain.experiments.compare.answer.doubts import FEW_REQUESTS, has_few_requests
from splitbrain.experiments.compare.answer.gate import Gate
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.quotes import quoted_findings
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.views.terminal.junit_xml import add_outcome, document

UNCLEAR = ("too few runs to say", "no noise estimate", "unknown", "not comparable")


def junit(comparison: Comparison, gate: Gate | None = None) -> bytes:
    """One test case per check and metric, one for the users, and one suite per side and point that is compared."""
    root = ElementTree.Element("testsuites", name="splitbrain compare")
    names = {side.letter: side.name for side in comparison.sides}
    not_compared = {verdict.of: verdict.not_compared for verdict in verdicts_of(comparison)}
    for part, letter in comparison.tables:
        title = f"{names[letter]} against {names[BASELINE]}"
        if part.point:
            title = f"{part.point}: {title}"
        suite = ElementTree.SubElement(root, "testsuite", name=title)
        _add_results(suite, comparison, part, letter)
        _add_problem(suite, "clients are comparable", "skipped", comparison.warnings)
        _add_problem(suite, "all results are comparable", "skipped", not_compared[letter])
        _add_problem(suite, "all runs finished", "failure", comparison.lost)
        if gate and gate.outcome == "undecided" and not gate.ok and suite is root[0]:  # once for all sides
            _add_problem(suite, "the gate is decided", "failure", [gate.reason])
        notes = list(comparison.notes)
        if hidden_metrics := words.hidden(part, letter):
            notes.append(hidden_metrics)
        if notes:
            ElementTree.SubElement(suite, "system-out").text = "\n".join(notes)
    return document(root)


def _add_results(suite: ElementTree.Element, comparison: Comparison, part: Comparison, letter: str) -> None:
    """Add a case for each of a side's checks, expectations and metrics, and one for its users."""
    titles = (part.title(BASELINE), part.title(letter))
    for judged in part.judged:
        if judged.of == letter:
            _add_judged(suite, judged, titles)
    for metric in (*part.shown, *part.unshown_anomalies):
        if metric.of == letter:
            _add_metric(suite, metric, titles)
    if part.undecided:  # it has a key for each side whose users are judged
        _add_users(suite, comparison, part, letter)


def _add_problem(suite: ElementTree.Element, name: str, tag: str, messages: Sequence[str]) -> None:
    """Add a case on the runs themselves, if there are messages. `tag` is its result: `skipped` or `failure`."""
    if messages:
        case = ElementTree.SubElement(suite, "testcase", classname="compare.runs", name=name)
        add_outcome(case, tag, ["; ".join(messages)])


def _add_users(suite: ElementTree.Element, comparison: Comparison, part: Comparison, letter: str) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname="compare.users", name="no users are worse off")
    findings = quoted_findings(comparison, part, letter)
    losses = [finding for finding in findings if finding.word == "worse" and finding.measure]
    confirmed_clauses = [clause(loss, letter) for loss in losses if loss.is_confirmed]
    if confirmed_clauses:
        _set_result(case, "worse", "; ".join(dict.fromkeys(confirmed_clauses)))
    elif losses:
        _set_result(case, "too few runs to say", "; ".join(loss.label for loss in losses))
    elif titles := part.undecided[letter].may_be_worse:
        _set_result(case, "too few runs to say", "; ".join(titles))
    elif has_few_requests(part, letter):
        _set_result(case, "unknown", FEW_REQUESTS)


def _add_judged(suite: ElementTree.Element, row: JudgedRow, titles: tuple[str, str]) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname=f"compare.{row.kind}", name=row.name)
    message = words.both_judgements(row, titles)
    if row.note:
        message += f", {row.note}"
    _set_result(case, row.word, message)


def _add_metric(suite: ElementTree.Element, row: MetricRow, titles: tuple[str, str]) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname="compare.metric", name=row.name)
    values = ", ".join(f"{value} on {title}" for value, title in zip(words.values(row), titles, strict=True))
    message = ", ".join(text for text in (values, words.change(row), words.interval(row), words.remark(row)) if text)
    if row.votes:
        _set_result(case, words.assessment(row), message, fails=row.looks == "worse")
    else:
        ElementTree.SubElement(case, "system-out").text = f"{words.assessment(row)}: {message}"


def _set_result(case: ElementTree.Element, word: str, message: str, *, fails: bool = False) -> None:
    """Let a case fail, be skipped or pass, according to a classification such as `worse`."""
    text = f"{word}: {message}"
    if fails or word == "worse":
        add_outcome(case, "failure", [text])
    elif word in UNCLEAR:
        add_outcome(case, "skipped", [text])
    else:
        ElementTree.SubElement(case, "system-out").text = text
