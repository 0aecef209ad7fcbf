"""How commands and pages show the phases of faults, and that clients ran out."""

import re

import pytest
from support.command import splitbrain

from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.measure import expect

FILE = """
name: phases
cluster: {regions: {us: 2, eu: 1}, latency: {us: {eu: 80ms}}}
workload: {register: {clients: 2, rate: 40/s}}
duration: 2s
warm_up: 500ms
chaos: [{at: 1s, name: europe, region_outage: {region: eu}}]
variants: {raft: {system: raft}, dynamo: {system: dynamo}}
"""


def file_with(tmp_path, line):
    path = tmp_path / "phases.yaml"
    path.write_text(f"{FILE}expect: ['{line}']")
    return path


@pytest.mark.costly
def test_every_view_has_the_phases_and_says_that_clients_ran_out(tmp_path):
    def output(*arguments):
        return " ".join(splitbrain(*map(str, arguments), store=tmp_path / "runs").out.split())

    screen = output("run", file_with(tmp_path, "availability[during=europe#2] > 0%"))
    group = output("show", "@last-group")
    assert re.search(r"during europe raft eu .* dynamo eu", group)
    assert "no fault europe#2 was measured; the run has europe" in screen
    views = [screen, group, output("show", "@last"), output("show", "@last", "--json")]
    for name in ("@last", "@last-group"):
        output("report", name, "-o", tmp_path / f"{name}.html")
        views.append((tmp_path / f"{name}.html").read_text())
        assert re.search("in eu[^<]* fail", views[-1])
    assert ["clients ran out" in view for view in views] == [True] * 6


@pytest.mark.parametrize(
    ("line", "warning"),
    [
        ("availability[during=europe,region=eu] > 1%", None),
        ("raft: availability[during=crash] > 1%", "the schedule has europe"),
        ("raft.availability[after=europe#0] > dynamo.availability", "europe#1 to europe#50"),
    ],
)
def test_a_phase_names_a_fault_of_the_schedule(tmp_path, line, warning):
    messages = [problem.message for problem in load_spec(file_with(tmp_path, line)).warnings]
    assert [warning in message for message in messages if "has no value" in message] == [True] * bool(warning)


def test_a_metric_has_only_one_phase():
    with pytest.raises(expect.MalformedExpectation, match="one phase goes with region, op and workload"):
        expect.parse("availability[before=crash,after=crash] > 1%")


@pytest.mark.costly
def test_a_closed_loop_is_shown_by_time(tmp_path):
    path = tmp_path / "closed.yaml"
    path.write_text(FILE.replace(", rate: 40/s", ""))
    out = splitbrain("run", path, "--variant", "raft", "--full", store=tmp_path / "runs").out
    assert re.search(r"^phase +throughput +latency p50", out, re.MULTILINE)
