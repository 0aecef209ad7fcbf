"""What `tip` says about a size agrees with a long run of `splitbrain run`, and with the arithmetic of the queue."""

import shlex
from types import SimpleNamespace

import pytest
from support.command import splitbrain, write
from support.histories import made

from splitbrain.experiments.tools.capacity.tip import tipping
from splitbrain.experiments.tools.capacity.tip.probes import Probe
from splitbrain.experiments.tools.capacity.tip.recovery import WorkloadCounts, has_recovered, is_healthy, served
from splitbrain.experiments.tools.capacity.tip.trigger import Window

SHOP = """\
name: shop
services: {{shop: {{api: {{request: 100ms, cores: 2, workers: 2}}}}}} # 20 requests/s
workload: {workload}
duration: {duration_s}s
chaos: [{{at: 1s, surge: {{factor: {factor}}}, for: 2s}}]
"""


def calls(rate, more):
    return f"{{clients: 600, rate: {rate}/s, mix: {{read: 100%}}, {more}}}"


def searched(folder, text, *options):
    """The file, and the result of its first case."""
    path = write(folder, text, "shop.yaml")
    said = splitbrain("tip", path, "--seeds", 1, *options, "--json", store=folder / "runs")
    case = said.document["cases"][0]
    tips_at_once = case["tips_at"] == said.document["sizes"][0] and not case["is_late"]
    assert said.code == (1 if case["is_down"] or tips_at_once else 0), said.err
    return path, case


def availability(folder, *words):
    """Of the last 10 s of a run of 150 s."""
    said = splitbrain(*words, "--set", "duration=150s", "--set", "warm_up=140s", "--json", store=folder / "runs")
    (run,) = said.document["runs"]
    return run["metrics"]["availability"]


@pytest.mark.slow
def test_a_late_return_from_a_small_surge_does_not_hide_the_collapse_after_a_large_one(tmp_path):
    """The queue drains at 4 requests/s, unless it is so long that the patient clients retry: then it grows."""
    hasty, patient = calls(8, "timeout: 1s"), calls(8, "timeout: 3s, retry: {attempts: 3, after: 2900ms}")
    workload = f"[{{name: hasty, calls: {hasty}}}, {{name: patient, calls: {patient}}}]"
    path, case = searched(
        tmp_path, SHOP.format(workload=workload, duration_s=15, factor=8), "--trigger", "chaos.0.for=200ms..2s"
    )
    assert not case["is_late"]
    assert availability(tmp_path, "run", path) == 0
    assert availability(tmp_path, "run", path, "--set", f"chaos.0.for={case['tips_at']}") == 0


@pytest.mark.slow
def test_a_collapse_that_begins_after_the_end_of_the_files_run_is_found(tmp_path):
    """With retries 22 requests/s arrive, so the wait grows by 0.1 s a second, and reaches the timeout only late."""
    workload = calls(11, "timeout: 10s, retry: {attempts: 2, after: 1s}")
    text = SHOP.format(workload=f"{{calls: {workload}}}", duration_s=43, factor=3)
    path, case = searched(tmp_path, text, "--trigger", "chaos.0.for=1500ms..2s")
    assert (
        splitbrain("run", path, "--json", store=tmp_path / "runs").document["runs"][0]["metrics"]["availability"] == 1
    )
    assert case["tips_at"]
    assert not case["is_late"]


@pytest.mark.slow
def test_a_queue_that_drains_slowly_is_not_taken_for_a_tipping_point(tmp_path, monkeypatch):
    """With retries 16 requests/s arrive, so it always drains: about 500 requests at 4 a second."""
    workload = calls(8, "timeout: 1s, retry: {attempts: 2, after: 900ms}")
    text = SHOP.format(workload=f"{{calls: {workload}}}", duration_s=7, factor=18)
    _, case = searched(tmp_path, text)
    assert case["is_late"]
    assert case["longest_runs_s"] == [3 + 64 * 4]
    monkeypatch.setattr(tipping, "_MOST_OPERATIONS", 100)
    _, case = searched(tmp_path, text)
    assert case["is_rising"], "where so long a run is too large, the doubt is reported"


@pytest.mark.slow
def test_a_service_that_goes_down_by_itself_later_has_no_tipping_point(tmp_path):
    phases = "phases: [{for: 8s, rate: 5/s}, {for: 1s, rate: 40/s}]"
    workload = calls(5, "timeout: 1s").replace("rate: 5/s", phases)
    _, case = searched(tmp_path, SHOP.format(workload=f"{{calls: {workload}}}", duration_s=7, factor=2))
    assert case["is_down"]


@pytest.mark.slow
def test_the_command_that_is_offered_repeats_the_run_that_did_not_come_back(tmp_path):
    """With the user's `--set`, and without the matrix."""
    workload = calls(12, "timeout: 2s, retry: {attempts: 1, after: 1500ms}")
    text = SHOP.format(workload=f"{{calls: {workload}}}", duration_s=11, factor=6)
    path = write(tmp_path, text + "repeat: 2\nmatrix: {workload.calls.rate: [2/s]}\n", "shop.yaml")
    options = ("--seeds", 1, "--set", "workload.calls.retry.attempts=2", "--trigger", "chaos.0.for=1s..2s")
    shown = splitbrain("tip", path, *options, store=tmp_path / "runs").out
    (look,) = (line for line in shown.splitlines() if line.startswith("look:"))
    assert availability(tmp_path, *shlex.split(look)[2:]) == 0


@pytest.mark.slow
def test_the_command_that_is_offered_ignores_stop_when_as_the_search_does(tmp_path):
    workload = calls(14, "timeout: 1s, retry: {attempts: 3, after: 900ms}")
    head, chaos = SHOP.format(workload=f"{{calls: {workload}}}", duration_s=8, factor=8).split("chaos: ")
    path = write(tmp_path, f"{head}chaos:\n  stop_when: [failed > 1]\n  steps: {chaos}", "shop.yaml")
    shown = splitbrain("tip", path, "--seeds", 1, "--trigger", "chaos.steps.0.for=1800ms..2s", store=tmp_path / "runs")
    (look,) = (line for line in shown.out.splitlines() if line.startswith("look:"))
    assert availability(tmp_path, *shlex.split(look)[2:]) == 0


@pytest.mark.costly
def test_late_answers_are_no_recovery(tmp_path):
    """The surge leaves over 100 requests in the queue, which drains at 1 a second. No client gives up."""
    text = SHOP.format(workload=f"{{calls: {calls(19, 'timeout: 9s')}}}", duration_s=40, factor=4)
    path = write(tmp_path, text, "shop.yaml")
    (run,) = splitbrain("run", path, "--json", store=tmp_path / "runs").document["runs"]
    assert (run["metrics"]["availability"], run["metrics"]["downtime_is_bound"]) == (1, 1)
    search = tipping.tipping_of(path, tmp_path / "runs", trigger=None, seeds=1, sets={}, combined=False, told=int)
    probes = {place: Probe(search.plan(0, place), search.stretches[0]) for place in (None, -1)}
    counts = search.probes.answers(probes)
    assert not has_recovered(counts[-1], counts[None])


def test_a_rare_function_that_stays_down_is_no_recovery():
    def counts(is_down):
        history = [made.operation(due_ms, 5, function="read") for due_ms in range(0, 10_000, 10)]
        result = {"outcome": "info", "error": "timed-out"} if is_down else {}
        history += [made.operation(due_ms, 5, function="write", **result) for due_ms in range(5, 10_000, 200)]
        run = made.recording(history, duration_ns=10**10, end_ns=10**10, warm_up_ns=0)
        return served(SimpleNamespace(workloads=[SimpleNamespace(called="register")]), run, Window(5 * 10**9, 10**10))

    assert [has_recovered(counts(is_down), counts(False)) for is_down in (False, True)] == [True, False]


def test_a_service_that_keeps_refusing_has_not_recovered_unless_it_always_refuses_as_many():
    def counts(every):
        refusal = {"outcome": "fail", "error": "refused: circuit open"}
        history = [made.operation(50 * step, 5, **({} if step % every else refusal)) for step in range(200)]
        run = made.recording(history, duration_ns=10**10, end_ns=10**10, warm_up_ns=0)
        return served(SimpleNamespace(workloads=[SimpleNamespace(called="register")]), run, Window(5 * 10**9, 10**10))

    assert is_healthy(counts(3))
    assert [has_recovered(counts(every), counts(3)) for every in (3, 1)] == [True, False]


def test_a_large_workload_does_not_hide_a_small_one_that_gets_no_answers():
    calm = {"large": WorkloadCounts(2000, 2000, True), "small": WorkloadCounts(100, 100, True)}
    assert not has_recovered(calm | {"small": WorkloadCounts(100, 0, True)}, calm)
    assert has_recovered(calm | {"small": WorkloadCounts(100, 85, True)}, calm), "within chance"


@pytest.mark.slow
def test_a_setting_wins_over_the_variant_also_in_the_follow_up_run(tmp_path):
    workload = calls(14, "timeout: 1s, retry: {attempts: 3, after: 900ms}")
    text = SHOP.format(workload=f"{{calls: {workload}}}", duration_s=8, factor=8)
    path = write(tmp_path, text + "variants: {many: {services.shop.api.workers: 9}}\n", "shop.yaml")
    options = ("--seeds", 1, "--trigger", "chaos.0.for=1800ms..2s", "--set", "services.shop.api.workers=2")
    said = splitbrain("tip", path, *options, store=tmp_path / "runs")
    (look,) = (line for line in said.out.splitlines() if line.startswith("look:"))
    assert "workers=2" in look
    assert "workers=9" not in look
