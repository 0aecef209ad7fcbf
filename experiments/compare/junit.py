"""A comparison as a JUnit file for CI: a worse result or a lost run is a failure, an unclear one is skipped."""

import re
from xml.etree import ElementTree

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow

UNCLEAR = ("too few runs to say", "no noise estimate", "unknown", "not comparable")
NOT_XML = re.compile(r"[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")


def junit(comparison: Comparison) -> bytes:
    """One test case per verdict and shown metric, and one suite per side that is compared with the baseline."""
    root = ElementTree.Element("testsuites", name="splitbrain compare")
    for side in comparison.sides[1:]:
        suite = ElementTree.SubElement(root, "testsuite", name=_text(f"{side.name} against {comparison.sides[0].name}"))
        titles = (comparison.title("a"), comparison.title(side.letter))
        for judged in (row for row in comparison.judged if row.of == side.letter):
            _judged(suite, judged, titles)
        for metric in (row for row in comparison.shown if row.of == side.letter):
            _metric(suite, metric, titles)
        if comparison.lost:
            case = ElementTree.SubElement(suite, "testcase", classname="compare.runs", name="all runs finished")
            ElementTree.SubElement(case, "failure", message=_text("; ".join(comparison.lost)))
        if notes := [*comparison.notes, *filter(None, [words.hidden(comparison, side.letter)])]:
            ElementTree.SubElement(suite, "system-out").text = _text("\n".join(notes))
        for name, tag in (("tests", "testcase"), ("failures", "failure"), ("skipped", "skipped")):
            suite.set(name, str(sum(1 for _ in suite.iter(tag))))
    ElementTree.indent(root)
    data: bytes = ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)
    return data + b"\n"


def _judged(suite: ElementTree.Element, row: JudgedRow, titles: tuple[str, str]) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname=f"compare.{row.kind}", name=_text(row.name))
    message = f"{words.judgement(row, 'a')} on {titles[0]}, {words.judgement(row, 'b')} on {titles[1]}"
    _ended(case, row.word, ", ".join(filter(None, (message, row.note))))


def _metric(suite: ElementTree.Element, row: MetricRow, titles: tuple[str, str]) -> None:
    case = ElementTree.SubElement(suite, "testcase", classname="compare.metric", name=_text(row.name))
    values = (
        f"{words.format_value(row.a, row.unit)} on {titles[0]}, {words.format_value(row.b, row.unit)} on {titles[1]}"
    )
    message = ", ".join(filter(None, (values, words.change(row), words.interval(row), words.remark(row))))
    _ended(case, words.assessment(row), message)


def _ended(case: ElementTree.Element, word: str, message: str) -> None:
    if word == "worse":
        ElementTree.SubElement(case, "failure", message=_text(f"worse: {message}"))
    elif word in UNCLEAR:
        ElementTree.SubElement(case, "skipped", message=_text(f"{word}: {message}"))
    else:
        ElementTree.SubElement(case, "system-out").text = _text(f"{word}: {message}")


def _text(text: str) -> str:
    """Replace the characters that XML does not allow."""
    return NOT_XML.sub("?", text)
