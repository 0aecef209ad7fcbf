"""Most hunted runs begin with everything on disk, and a finding has a young cluster only if it needs one."""

import pytest
from msgspec.structs import replace
from support.requirements import skip_without
from support.shell_servers import SERVE, write_experiment
from support.witnessed_run import experiment, server

from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.search.counterexample.server_story import YOUNG, server_story
from splitbrain.experiments.tools.search.counterexample.shrink.best import Best
from splitbrain.experiments.tools.search.counterexample.shrink.servers import begin_on_disk
from splitbrain.experiments.tools.search.hunt import seed_runs
from splitbrain.experiments.tools.search.hunt.reached import Reached
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, try_seed

POWER_LOSS = {"at": "300ms", "power_loss": {"nodes": "all"}, "for": "100ms", "max_affected": "all"}


def drawn(**settings):
    swarm = swarm_of_mapping(experiment(system=server(**settings), duration="8s", chaos=[POWER_LOSS]))
    documents = [draw_document(swarm, seed) for seed in range(3, 11)]
    return [(one["system"]["server"]["sync_at_start"], one["chaos"][0]["name"] == "first_boot-0") for one in documents]


def test_one_of_eight_seeds_is_young_and_begins_with_a_loss_of_power():
    assert sorted(drawn()) == [(False, True)] + 7 * [(True, False)]


@pytest.mark.parametrize("is_synced", [True, False])
def test_a_hunt_keeps_the_file_s_choice(is_synced):
    assert set(drawn(sync_at_start=is_synced)) == {(is_synced, False)}


@pytest.mark.parametrize("needs_young", [True, False])
def test_shrinking_drops_a_young_cluster_that_the_failure_does_not_need(needs_young):
    def is_synced(document):
        return document["system"]["server"]["sync_at_start"]

    best = Best(
        experiment(system=server(sync_at_start=False), seed=1), lambda one: not (needs_young and is_synced(one))
    )
    begin_on_disk(best)
    assert is_synced(best.document) != needs_young


@pytest.mark.costly
@pytest.mark.parametrize(("scenario", "cause"), [("first_boot", "first_boot"), ("all_down", "")])
def test_a_wrong_result_of_a_young_cluster_is_a_kind_of_its_own(monkeypatch, scenario, cause):
    passed = try_plan(plan_of(experiment(system="raft", duration="10ms")))
    failed = replace(passed, violated=frozenset({"set"}), reasons={"set": "lost"})
    monkeypatch.setattr(seed_runs, "try_plan", lambda *_, **__: failed)
    monkeypatch.setattr(seed_runs, "reached_in", lambda _: Reached(scenarios=(scenario,)))
    assert try_seed(HuntTarget(swarm_of_mapping(experiment(system=server()))), 0).cause == cause


@skip_without("virtual-servers")
@pytest.mark.slow
@pytest.mark.timeout(120)
@pytest.mark.parametrize(("is_synced", "files"), [(True, "later"), (False, "first, later")])
def test_only_a_young_cluster_loses_the_writes_of_its_boot(tmp_path, is_synced, files):
    write_experiment(tmp_path)
    run = f"[ -e first ] || {{ echo 12 >first; touch up; sleep 0.25; echo 3 >later; }}; {SERVE}"
    system = server(run=run, client=f"{tmp_path}/client.py:Client", sync_at_start=is_synced)
    story = [line.text for line in server_story(plan_of(experiment(system=system, chaos=[POWER_LOSS])), [])]
    assert [text.partition(": ")[2] for text in story if "has lost" in text] == [files, files]
    assert (YOUNG in story) != is_synced
