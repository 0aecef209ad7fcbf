"""`--junit` of `run` and `hunt`."""

from xml.etree import ElementTree

import pytest
from support.command import SMALL, refused, splitbrain, write

from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.terminal.junit import xml_of
from splitbrain.experiments.views.terminal.output import Case


def junit(folder, *args):
    """The exit code, and each case's failure or error. The totals must agree with them."""
    said = splitbrain(*args, "--junit", folder / "out" / "junit.xml", store=folder / "runs")
    suite = ElementTree.parse(folder / "out" / "junit.xml").find("testsuite")
    for total, tag in (("tests", "testcase"), ("failures", "*/failure"), ("errors", "*/error")):
        assert int(suite.get(total)) == len(suite.findall(tag))
    return said.code, {case.get("name"): case.find("*") for case in suite}


@pytest.mark.costly
def test_each_run_and_each_expectation_of_the_group_is_a_case(tmp_path):
    lines = "expect: ['b: operations < 1', operations > 1 in 50% of runs, operations < 1 in 50% of runs]\n"
    file = write(tmp_path, SMALL.replace("expect: [availability >= 1%]\n", lines) + "variants: {a: {}, b: {}}")
    code, cases = junit(tmp_path, "run", file)
    a, b, held, unmet = cases.values()
    assert (code, a, held, b.tag, unmet.tag) == (1, None, None, "failure", "failure")
    assert "operations < 1 failed: measured" in b.get("message")
    assert "replay: splitbrain run " in b.text


@pytest.mark.slow
def test_a_hunt_is_one_case_whatever_it_finds(tmp_path):
    options = ("--runs=1", "--orders=0", "--shrink=0", "--jobs=1")
    assert junit(tmp_path, "hunt", write(tmp_path, SMALL.replace("expect", "#")), *options) == (0, {"hunt": None})
    splitbrain("new", tmp_path, "--tests")
    code, cases = junit(tmp_path, "hunt", tmp_path / "payments.yaml", "--until-found", "--shrink=0", "--jobs=1")
    assert (code, list(cases)) == (1, ["hunt"])
    assert "no order is charged twice" in cases["hunt"].get("message")
    assert "replay: splitbrain replay " in cases["hunt"].text


def test_a_mistake_in_the_file_is_an_error(tmp_path):
    code, cases = junit(tmp_path, "run", write(tmp_path, SMALL + "sead: 1"))
    assert (code, cases["command"].tag) == (2, "error")
    assert "sead" in cases["command"].text


def test_a_place_that_cannot_be_written_is_refused_before_the_run(tmp_path):
    file = write(tmp_path)
    assert "can't be written" in refused(splitbrain("run", file, "--junit", file / "j.xml", store=tmp_path / "runs"))
    assert not (tmp_path / "runs").exists()


def test_any_text_stays_text():
    text = "]]></failure>&amp;" + "".join(map(chr, range(0x10010)))
    case = ElementTree.fromstring(xml_of(text, [Case(text, [text])])).find("*/testcase")
    assert {case.get("name"), case.get("classname"), case[0].get("message"), case[0].text} == {printable(text)}


def test_every_outcome_has_its_reason_as_text():
    cases = [Case("a", ["failed"]), Case("b", ["broke"], is_error=True), Case("c", skipped="untested")]
    (suite,) = ElementTree.fromstring(xml_of("suite", cases))
    assert [case[0].text for case in suite] == ["failed", "broke", "untested"]
    assert [suite.get(total) for total in ("tests", "failures", "errors", "skipped")] == ["3", "1", "1", "1"]
