"""The first page lists groups, with what the terminal says about them."""

import html
import re

import pytest
from support.command import has_words, splitbrain, write

from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.tools.ui.layout import HOME
from splitbrain.experiments.tools.ui.table import outcome
from splitbrain.experiments.tools.ui.table.listing import metrics_among

FILE = """
name: sizes
cluster: {nodes: 1}
system: raft
workload: {register: {rate: 30/s, timeout: 200ms}}
duration: 5s
warm_up: 1s
"""
VARIANTS = "variants: {one: {}, three: {cluster.nodes: 3}}\n"
CRASH = "[{at: 2s, crash: {nodes: n1}, for: 2s}]"


def outcomes(client):
    """The lines of each group's outcome."""
    cells = re.findall(r'<td class="group-outcome">(.*?)</td>', client.get(HOME).text)
    return [[" ".join(html.unescape(line).split()) for line in re.findall("<p.*?>(.*?)</p>", cell)] for cell in cells]


def screen_of(folder, faults):
    return " ".join(splitbrain("run", write(folder, FILE + VARIANTS + faults), store=folder).out.split())


@pytest.mark.costly
def test_an_outcome_has_the_verdict_and_the_harms_of_the_terminal(client_of, tmp_path):
    screen = screen_of(tmp_path, f"scenarios: {{calm: [], crash: {CRASH}}}")
    ((*verdict, of_one, of_three),) = outcomes(client_of(tmp_path))
    assert re.match(r"In this run, three .* fails \d requests, not 7\d \(", verdict[0])
    assert re.match("worst for one: .*crash.*: outage", of_one)
    assert all(text in screen for text in verdict)
    for text in (*of_one.split(": ")[1:], *of_three.split(": ")[1:]):
        assert has_words(screen, text)


@pytest.mark.costly
def test_an_outcome_has_the_verdict_of_the_terminal_and_the_words_of_its_worst_periods(client_of, tmp_path):
    screen = screen_of(tmp_path, f"chaos: {CRASH}")
    ((*verdict, of_one, of_three),) = outcomes(client_of(tmp_path))
    assert re.match(r"In this run, three .* fails \d requests, not 7\d, and has a new leader after", verdict[0])
    assert all(text in screen for text in verdict)
    assert re.fullmatch(r"worst for one: 2-4 s: n1 crashed: outage for all 2 s \(7\d failed\)", of_one)
    assert of_three.startswith("worst for three: 2-4 s: n1 crashed: ")
    for text in (*of_one.split(": ")[1:], *of_three.split(": ")[1:]):
        assert text in screen


def test_each_request_adds_the_outcomes_of_some_more_groups(client_of, tmp_path, monkeypatch):
    monkeypatch.setattr(outcome, "ENOUGH_RUNS", 1)
    for _ in range(2):
        splitbrain("run", write(tmp_path, FILE), store=tmp_path)
    assert outcomes(client_of(tmp_path)) == [["no impact"], []]
    assert outcomes(client_of(tmp_path)) == [["no impact"], ["no impact"]]


def test_the_menu_of_metrics_leads_with_the_usual_ones_and_keeps_the_others(swept):
    names = metrics_among(entries(swept))
    assert names[0] == "availability"
    assert min(map(names.index, ("uptime", "downtime_ms", "longest_outage_ms"))) > names.index("latency_p99_ms")


@pytest.mark.costly
def test_a_group_shows_the_settings_in_which_those_of_its_experiment_differ(client_of, tmp_path):
    for name, fsync in (("sizes", "1ms"), ("other", "5ms"), ("sizes", "9ms")):
        file = write(tmp_path, FILE.replace("sizes", name) + VARIANTS)
        splitbrain("run", file, "--jobs", "1", "--set", f"cluster.fsync={fsync}", store=tmp_path)
    names = re.findall('<th scope="row">(.*?)</th>', client_of(tmp_path).get(HOME).text)
    assert [re.findall('class="remark".*?>(.*?)<', name) for name in names] == [["fsync=9ms"], [], ["fsync=1ms"]]


def test_more_than_two_designs_have_their_outcomes_counted(client_of, tmp_path):
    splitbrain("run", write(tmp_path, FILE + "variants: {a: {}, b: {}, c: {}}"), "--jobs", "1", store=tmp_path)
    assert outcomes(client_of(tmp_path)) == [["against a: 2 identical"]]
