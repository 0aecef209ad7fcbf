"""A comparison as a JUnit file for CI: a worse result or a lost run is a failure, an unclear one is skipped."""

import re
from xml.etree import ElementTree

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.doubts import FEW_REQUESTS, has_few_requests
from splitbrain.experiments.compare.outcome import verdicts_of
from splitbrain.experiments.compare.quotes import quoted_findings
from splitbrain.experiments.compare.sentences import clause

UNCLEAR = ("too few runs to say", "no noise estimate", "unknown", "not comparable")
NOT_XML = re.compile(r"[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")


def junit(comparison: Comparison) -> bytes:
    """One test case per verdict and metric, one for the users, and one suite per side and point that is compared."""
    root = ElementTree.Element("testsuites", name="splitbrain compare")
    names = {side.letter: side.name for side in comparison.sides}
    gaps = {verdict.of: verdict.not_compared for verdict in verdicts_of(comparison)}
    for part, of in comparison.tables:
        title = ": ".join(filter(None, (part.point, f"{names[of]} against {names['a']}")))
        suite = ElementTree.SubElement(root, "testsuite", name=_text(title))
        titles = (part.title("a"), part.title(of))
        for judged in (row for row in part.judged if row.of == of):
            _judged(suite, judged, titles)
        for metric in (row for row in (*part.shown, *part.unshown_anomalies) if row.of == of):
            _metric(suite, metric, titles)
        if part.undecided:  # it has a key for each side whose users are judged
            _users(suite, comparison, part, of)
        if comparison.warnings:
            case = ElementTree.SubElement(suite, "testcase", classname="compare.runs", name="clients are comparable")
            ElementTree.SubElement(case, "skipped", message=_text("; ".join(comparison.warnings)))
        if gaps[of]:
            case = ElementTree.SubElement(suite, "testcase", classname="compare.runs", name="all cells are comparable")
            ElementTree.SubElement(case, "skipped", message=_text("; ".join(gaps[of])))
        if comparison.lost:
            case = ElementTree.SubElement(suite, "testcase", classname="compare.runs", name="all runs finished")
            ElementTree.SubElement(case, "failure", message=_text("; ".join(comparison.lost)))
        if notes := [*comparison.notes, *filter(None, [words.hidden(part, of)])]:
            ElementTree.SubElement(suite, "system-out").text = _text("\n".join(notes))
        for name, tag in (("tests", "testcase"), ("failures", "failure"), ("skipped", "skipped")):
            suite.set(name, str(sum(1 for _ in suite.iter(tag))))
    ElementTree.indent(root)
    data: bytes = ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)
    return data + b"\n"


def _users(suite: ElementTree.Element, comparison: Comparison, part: Comparison, of: str) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname="compare.users", name="no users are worse off")
    found = [
        finding for finding in quoted_findings(comparison, part, of) if finding.word == "worse" and finding.measure
    ]
    if losses := [clause(finding, of) for finding in found if finding.is_confirmed]:
        _ended(case, "worse", "; ".join(dict.fromkeys(losses)))
    elif possible := [finding.label for finding in found]:
        _ended(case, "too few runs to say", "; ".join(possible))
    elif titles := part.undecided[of].may_be_worse:
        _ended(case, "too few runs to say", "; ".join(titles))
    elif has_few_requests(part, of):
        _ended(case, "unknown", FEW_REQUESTS)


def _judged(suite: ElementTree.Element, row: JudgedRow, titles: tuple[str, str]) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname=f"compare.{row.kind}", name=_text(row.name))
    message = f"{words.judgement(row, 'a')} on {titles[0]}, {words.judgement(row, 'b')} on {titles[1]}"
    _ended(case, row.word, ", ".join(filter(None, (message, row.note))))


def _metric(suite: ElementTree.Element, row: MetricRow, titles: tuple[str, str]) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname="compare.metric", name=_text(row.name))
    values = ", ".join(f"{value} on {title}" for value, title in zip(words.values(row), titles, strict=True))
    message = ", ".join(filter(None, (values, words.change(row), words.interval(row), words.remark(row))))
    if row.votes:
        _ended(case, words.assessment(row), message, fails=row.looks == "worse")
    else:
        ElementTree.SubElement(case, "system-out").text = _text(f"{words.assessment(row)}: {message}")


def _ended(case: ElementTree.Element, word: str, message: str, *, fails: bool = False) -> None:
    if fails or word == "worse":
        ElementTree.SubElement(case, "failure", message=_text(f"{word}: {message}"))
    elif word in UNCLEAR:
        ElementTree.SubElement(case, "skipped", message=_text(f"{word}: {message}"))
    else:
        ElementTree.SubElement(case, "system-out").text = _text(f"{word}: {message}")


def _text(text: str) -> str:
    """Replace the characters that XML does not allow."""
    return NOT_XML.sub("?", text)
