"""What the commands show of the periods of several designs, and which of them quote those words."""

import json
import re

import pytest
from support.command import splitbrain, write
from support.outside.grafana_view import results_of

ONE_SERVER = """
name: one
cluster: {nodes: 1}
system: {dynamo: {n: 1, r: 1, w: 1}}
workload: {register: {rate: 30/s, timeout: 100ms}}
duration: 3s
"""
KILL = "chaos: [{at: 1s, for: 1s, kill: n1}]\n"
TWO_LEADERS = """
name: leaders
cluster: {nodes: 3}
system: {raft: {first_leader: n1, check_quorum: false}}
workload: {register: {rate: 20/s, timeout: 200ms}}
duration: 3s
variants: {stays: {}, yields: {system.raft.check_quorum: true}, slow: {cluster.fsync: 5ms}}
chaos: [{at: 1s, for: 1500ms, partition: {isolate: n1}}]
"""
REGIONS = """
name: regions
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {dynamo: {n: 3, r: 1, w: 1, quorum: strict}}
workload: {register: {rate: 60/s, keys: 2, timeout: 500ms}}
duration: 4s
variants: {one: {}, two: {system.dynamo.w: 2}, all: {system.dynamo.r: 3}}
chaos: [{at: 1s, for: 2s, partition: {isolate: eu-west-1}}]
"""


def ran(folder, text, *options):
    return splitbrain("run", write(folder, text), "--jobs", 1, *options, store=folder).out


def block_under(heading, out):
    """The lines of a block's columns, without its remarks."""
    lines = out.partition(f"{heading}\n")[2].partition("\n\n")[0].splitlines()
    return [line for line in lines if not line.startswith(("- ", "* "))]


@pytest.mark.costly
def test_blocks_in_a_pipe_are_as_wide_as_the_user_has_set(tmp_path, monkeypatch):
    narrow = block_under("cut off", ran(tmp_path, REGIONS))
    assert max(map(len, narrow)) <= 80
    monkeypatch.setenv("COLUMNS", "160")
    for out in (ran(tmp_path, REGIONS), splitbrain("compare", store=tmp_path).out):
        wide = block_under("cut off", out)
        assert 80 < max(map(len, wide)) <= 160
        assert len(wide[-1].split()) > len(narrow[-1].split()), "a wide row has more columns"


def test_a_servers_region_has_one_short_name_in_all_designs(tmp_path):
    text = """
name: names
system: {raft: {first_leader: n1}}
workload: {register: {rate: 10/s, client_regions: [us-east-1]}}
duration: 1s
variants:
  wide: {cluster.regions: {us-east-1: 2, eu-west-1: 1}}
  near: {cluster.regions: {us-east-1: 2, us-west-2: 1}}
"""
    wide, near = re.findall(r"\(leader in (.*?)\)", ran(tmp_path, text))
    assert wide == near != "us"


def test_two_designs_have_a_row_for_the_time_with_two_leaders(tmp_path):
    screen = ran(tmp_path, TWO_LEADERS, "--variant", "stays", "--variant", "yields")
    for out in (screen, splitbrain("compare", store=tmp_path).out):
        assert re.search(r"\ntime with two leaders +1.4 s +\d{3} ms", out)


def test_more_designs_have_a_column_for_the_time_with_two_leaders(tmp_path):
    head, stays, yields, *_ = block_under("whole runs", ran(tmp_path, TWO_LEADERS))
    column = head.index("two leaders")
    assert stays[column:].startswith("1.4 s")
    assert re.match(r"\d{3} ms", yields[column:])


@pytest.mark.parametrize("variants", ["{a: {}, b: {}}", "{a: {}, b: {}, c: {}}"])
def test_nothing_is_said_of_two_leaders_if_no_run_had_them(tmp_path, variants):
    text = re.sub("variants: .*", f"variants: {variants}", TWO_LEADERS).replace("partition: {isolate: n1}", "crash: n1")
    assert "two leaders" not in ran(tmp_path, text)


@pytest.mark.costly
def test_two_designs_have_a_row_with_the_lowest_availability_of_any_scenario(tmp_path):
    text = """
variants: {fast: {}, slow: {cluster.fsync: 20ms}}
scenarios:
  calm: []
  short: [{at: 1s, for: 300ms, kill: n1}]
  long: [{at: 1s, for: 1500ms, kill: n1}]
  middle: [{at: 1s, for: 700ms, kill: n1}]
"""
    for out in (ran(tmp_path, ONE_SERVER + text), splitbrain("compare", store=tmp_path).out):
        shares = dict(re.findall(r"\navailability \((.*?)\) +([\d.]+)%", out))
        assert list(shares) == ["calm", "long"], out
        assert float(shares["long"]) == pytest.approx(50, abs=10)


def test_the_text_of_a_dashboard_has_the_periods_of_the_terminal(tmp_path):
    screen = ran(tmp_path, ONE_SERVER + KILL)
    splitbrain("grafana", "push", "@last-group", "--out", tmp_path / "grafana", store=tmp_path)
    (dashboard,) = tmp_path.glob("grafana/dashboards/*.json")
    period = re.search(r"1-2 s: n1 killed\s+outage for all 1 s \(\d+ failed\)", screen)[0]
    assert period in results_of(json.loads(dashboard.read_text()))


@pytest.mark.slow
def test_why_has_the_words_of_the_scenarios_row(tmp_path):
    screen = ran(tmp_path, ONE_SERVER + "scenarios: {calm: [], kill: [{at: 1s, for: 1s, kill: n1}]}")
    phrase = re.search(r"outage for 1 s \(\d+ failed\)", screen)[0]
    out = splitbrain("why", "@last-group", "--scenario", "kill", "--jobs", 1, store=tmp_path).out
    assert phrase in out
    assert re.search(r"without a fault +latency [\d.]+ ms", out)
    assert re.search(r"under faults +outage for 1 s \(\d+ failed\)", out)
