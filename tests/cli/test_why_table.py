"""The table of `why`, the line of `run` that names it, and the end of a run, as users see them."""

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.tools.search.counterexample.counts import FAILED, SLOW, Counts
from splitbrain.experiments.tools.search.counterexample.why_table import WhyRow

pytestmark = pytest.mark.costly

RAFT = """
name: quorum
cluster: {nodes: 3}
system: {raft: {first_leader: n1}}
workload: {register: {rate: 50/s, timeout: 500ms}}
duration: 6s
warm_up: 1s
max_affected: all
"""
SLOW_THEN_KILLED = """
chaos:
  - {at: 2s, for: 3s, slow_fsync: {nodes: n2, time: 40ms}}
  - {at: 3s, for: 1s, kill: n3}
"""
TWO_DESIGNS = """
repeat: 7
variants: {patient: {system: {raft: {election_timeout: 500ms..1s}}}, hasty: {}}
"""
STALE = """
name: stale
cluster: {nodes: 3}
system: {dynamo: {r: 1, w: 1}}
workload: {register: {rate: 100/s, keys: 2}}
duration: 4s
warm_up: 1s
chaos:
  - {at: 2s, for: 1s, delay: {nodes: n1, time: 1us}}
  - {at: 2.2s, for: 1s, delay: {between: [n2, [n1, n3]], time: 300ms}}
"""
ZOMBIES = """
name: zombies
duration: 14s
warm_up: 1s
cluster: {nodes: 3}
system: {dynamo: {quorum: strict, tombstones: grace, tombstone_grace: 1s, hinted_handoff: false, anti_entropy: none}}
workload:
  - {name: fill, siblings: {keys: 9, mix: {put: 100%}, phases: [{for: 1s, rate: 40/s}, {for: 1s, rate: 0/s}]}}
  - name: drop
    keyspace: fill
    siblings:
      keys: 9
      mix: {get: 50%, delete: 50%}
      phases: [{for: 3s, rate: 0/s}, {for: 2s, rate: 60/s}, {for: 1s, rate: 0/s}]
chaos: [{at: 2s, for: 10s, kill: n3}]
final: {}
"""


def said(tmp_path, *words):
    return splitbrain(*words, "--jobs", 1, store=tmp_path / "runs")


def why(tmp_path, *words):
    return said(tmp_path, "why", *words, "--no-changes")


@pytest.mark.slow
def test_the_last_group_gets_a_table_for_each_design_over_five_seeds(tmp_path):
    said(tmp_path, "run", write(tmp_path, RAFT + SLOW_THEN_KILLED + TWO_DESIGNS))
    designs = why(tmp_path, "--json").document["designs"]
    assert [(design["design"], design["seeds"]) for design in designs] == [
        (name, [1, 2, 3, 4, 5]) for name in ("patient", "hasty")
    ]
    with_all, without_first, *_ = (row["counts"]["slow"] for row in designs[0]["rows"])
    assert with_all > 30 > 5 > without_first

    screen = why(tmp_path, "quorum", "--variant", "hasty").out
    assert screen.startswith("hasty: the whole run, and the same run without each step (medians of 5 seeds)")
    assert "without step 1 (slow fsync at n2)" in screen
    assert "patient" not in screen


def test_a_step_that_only_makes_reads_stale_is_not_harmless(tmp_path):
    answer = why(tmp_path, write(tmp_path, STALE), "--json").document
    assert [fault["is_harmless"] for fault in answer["faults"]] == [True, False]
    assert answer["designs"][0]["harmless"] == ["1"]


def test_a_step_that_then_hits_another_server_is_named(tmp_path):
    chaos = "chaos: [{at: 2s, for: 1s, kill: leader}, {at: 4s, for: 1s, pause: leader}]"
    screen = why(tmp_path, write(tmp_path, RAFT + chaos)).out
    assert "without step 1, step 2 hits n1, not n" in screen
    assert "without step 2, step 1" not in screen


@pytest.mark.parametrize(
    ("chaos", "is_named"),
    [
        (SLOW_THEN_KILLED, True),
        ("chaos: [{at: 2s, for: 400ms, kill: {nodes: all}}, {at: 2.5s, for: 1s, delay: {nodes: n2, time: 1us}}]", True),
        ("chaos: [{at: 2s, for: 500ms, kill: n1}, {at: 4s, for: 1s, kill: n2}]", False),
        ("chaos: [{at: 2s, for: 2s, delay: {nodes: n2, time: 1us}}, {at: 3s, for: 1s, slow_fsync: n3}]", False),
    ],
    ids=["in force", "amid its harm", "apart", "no harm"],
)
def test_run_names_why_if_steps_overlap_and_somebody_was_harmed(chaos, is_named, tmp_path):
    assert ("splitbrain why" in said(tmp_path, "run", write(tmp_path, RAFT + chaos)).out) == is_named


def test_deleted_values_that_came_back_are_on_the_screen_the_page_and_in_why(tmp_path):
    screen = said(tmp_path, "run", write(tmp_path, ZOMBIES)).out
    count = int(splitbrain("show", "--json", store=tmp_path / "runs").document["metrics"]["resurrected"])
    assert f"no write lost; {count} deleted values came back" in screen
    splitbrain("report", "--out", tmp_path / "page.html", store=tmp_path / "runs")
    assert f"{count} deleted values came back" in (tmp_path / "page.html").read_text()

    answer = why(tmp_path, "--json").document
    assert [row["counts"]["deleted_values_that_came_back"] for row in answer["designs"][0]["rows"]] == [count, 0]
    assert not answer["faults"][0]["is_harmless"]


@pytest.mark.parametrize(("chaos", "holds"), [("[{at: 2s, for: 1s, pause: {nodes: all}}]", False), ("[]", True)])
def test_an_expectation_on_failed_counts_timeouts(chaos, holds, tmp_path):
    file = write(tmp_path, f"{RAFT}chaos: {chaos}\nexpect: ['failed[op=write] == 0']")
    assert splitbrain("run", file, store=tmp_path / "runs").code == (0 if holds else 1)


@pytest.mark.parametrize(("metric", "other_sense"), [("failed", "Of a check"), ("writes_lost", "no server has")])
def test_explain_gives_the_screens_sense_too(metric, other_sense):
    assert other_sense in " ".join(splitbrain("explain", metric).out.split())


def test_a_seed_that_is_far_worse_than_the_median_is_not_hidden():
    row = WhyRow((), tuple(Counts({FAILED: failed, SLOW: slow}) for failed, slow in [(0, 0), (0, 2), (17, 0)]), {}, ())
    assert (row.medians.of(FAILED), row.far_worst(FAILED), row.far_worst(SLOW)) == (0, 17, None)


def test_users_with_different_times_without_answers_get_a_range(tmp_path):
    file = """
name: two
cluster: {nodes: 2}
system: {dynamo: {n: 2, r: 1, w: 2, quorum: strict}}
workload: {register: {rate: 100/s, timeout: 100ms}}
duration: 6s
warm_up: 1s
max_affected: all
chaos: [{at: 2s, for: 3s, kill: n1}, {at: 3s, for: 2s, kill: n2}]
"""
    (all_steps,) = (line for line in why(tmp_path, write(tmp_path, file)).out.splitlines() if "all steps" in line)
    assert " 2 s to 3 s" in all_steps


def test_a_step_that_was_not_tested_is_not_called_harmless_on_the_screen(tmp_path):
    screen = why(tmp_path, write(tmp_path, RAFT + "repeat: 2\nchaos: [{at: 2s, kill: n1}, {at: 20s, kill: n2}]")).out
    assert "step 2 (kill n2) was not tested" in screen
    assert "no measurable effect" not in screen


def test_a_step_without_which_an_expectation_fails_is_not_harmless(tmp_path):
    text = RAFT + "chaos: [{at: 2s, for: 1s, loss: {nodes: n3, share: 1%}}]\nexpect: [messages_dropped > 0]"
    assert not why(tmp_path, write(tmp_path, text), "--json").document["faults"][0]["is_harmless"]


def test_a_point_of_a_matrix_is_chosen_by_the_name_above_its_table(tmp_path):
    path = write(tmp_path, RAFT + SLOW_THEN_KILLED + "matrix: {system.raft.pre_vote: [true, false]}")
    _, second = why(tmp_path, path, "--json").document["designs"]
    (chosen,) = why(tmp_path, path, "--variant", second["design"], "--json").document["designs"]
    assert chosen["rows"] == second["rows"]


def test_a_group_of_scenarios_is_answered_for_its_worst_cell(tmp_path):
    scenarios = "scenarios: {mild: [{at: 2s, for: 1s, kill: n3}], grave: [{at: 2s, for: 2s, kill: {nodes: all}}]}"
    said(tmp_path, "run", write(tmp_path, RAFT + scenarios))
    assert why(tmp_path).out.startswith("quorum, grave: the whole run")


def test_a_name_of_both_a_file_and_runs_means_the_runs_as_for_show(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "quorum.yaml").write_text(RAFT + SLOW_THEN_KILLED)
    said(tmp_path, "run", "quorum", "--seed", 7)
    assert "(seed 7)" in why(tmp_path, "quorum").out
    assert "(seed 1)" in why(tmp_path, "quorum.yaml").out
    changed = splitbrain("why", "quorum", "--set", "cluster.nodes=5", store=tmp_path / "runs")
    assert (changed.code, "for the file, write quorum.yaml" in changed.err) == (2, True)
    replays = [splitbrain("replay", name, "--json", store=tmp_path / "runs").document for name in ("quorum", "@last")]
    assert replays[0] == replays[1]


def test_a_tag_of_several_groups_means_the_last(tmp_path):
    for seed in (3, 4):
        said(tmp_path, "run", write(tmp_path, RAFT + SLOW_THEN_KILLED), "--seed", seed)
        splitbrain("tag", "@last-group", "night", store=tmp_path / "runs")
    answer = why(tmp_path, "night")
    assert "(seed 4)" in answer.out
    assert "night names runs of several groups" in answer.err


def test_what_no_row_has_is_stated_only_if_it_was_measured(tmp_path):
    of_sets = RAFT.replace("register", "set") + SLOW_THEN_KILLED + "final: {wait: 1s}"
    assert "in every row: no stale read; no write lost\n" in why(tmp_path, write(tmp_path, of_sets)).out
    assert "in every row: no stale read\n" in why(tmp_path, write(tmp_path, RAFT + SLOW_THEN_KILLED)).out
    assert "in every row" not in why(tmp_path, write(tmp_path, STALE)).out
