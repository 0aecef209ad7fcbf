"""Checkers, metrics and searches follow the quorums of a subclass of Raft, also when a stored run is read."""

import shutil

import pytest
import yaml
from support.raft import own_quorums

import splitbrain
from splitbrain.experiments.measure.checkers.internal.liveness import LIVENESS, STABLE_LEADER
from splitbrain.experiments.measure.metrics.leaderless import leaderless_ns

SAFETY = ["linearizable", "raft-safety"]
RECOVERY = [{"liveness": {"within": "2s"}}, {"stable-leader": {"within": "2s"}}]


def experiment(folder, settings, **keys):
    """Write a file with five servers of the class `Flexible`, and a copy of that class."""
    shutil.copy(own_quorums.__file__, folder / "flexible.py")
    document = {
        "name": "flexible",
        "cluster": {"nodes": 5, "latency": "lan"},
        "system": {"use": "flexible.py:Flexible", "with": {"election_timeout": "150ms..300ms", **settings}},
        "workload": {"register": {"clients": 3, "rate": "20/s", "keys": 2, "timeout": "400ms"}},
        "duration": "4s",
        **keys,
    }
    path = folder / "flexible.yaml"
    path.write_text(yaml.safe_dump(document))
    return path


def extensions(are_on):
    return {"pre_vote": are_on, "check_quorum": are_on}


def hunted(folder, settings, check, *, runs):
    chaos = [
        {"random": {"between": "700ms", "heal": "700ms"}, "partition": {"halves": "random"}},
        {"random": {"between": "2s", "heal": "300ms"}, "crash": {"nodes": "random"}},
    ]
    path = experiment(folder, settings, chaos=chaos, check=check)
    return splitbrain.hunt(path, runs=runs, until_found=True, orders=2, shrink_runs=0, jobs=1, store=folder / "runs")


@pytest.mark.costly
@pytest.mark.parametrize(("commit", "elect", "are_on"), [(2, 4, True), (1, 5, False), (4, 3, True)])
def test_flexible_quorums_that_intersect_pass_a_hunt(tmp_path, commit, elect, are_on):
    settings = {"commit": commit, "elect": elect, "reads": "lease", **extensions(are_on)}
    assert not hunted(tmp_path, settings, [*SAFETY, "invariants"], runs=5).found


@pytest.mark.costly
def test_the_first_run_of_a_hunt_names_disjoint_quorums(tmp_path):
    (finding,) = hunted(tmp_path, {"commit": 2, "elect": 3, **extensions(True)}, ["invariants"], runs=1).found
    assert "must intersect each commit quorum" in finding.reason


@pytest.mark.slow
@pytest.mark.parametrize("are_on", [True, False])
@pytest.mark.parametrize(("commit", "elect"), [(2, 3), (4, 2)])
def test_flexible_quorums_that_are_disjoint_are_caught_even_without_the_invariants(tmp_path, commit, elect, are_on):
    assert hunted(tmp_path, {"commit": commit, "elect": elect, **extensions(are_on)}, SAFETY, runs=100).found


@pytest.mark.costly
@pytest.mark.parametrize(
    ("commit", "elect", "crashed", "leaderless_ms", "is_judged"),
    [
        (2, 4, ["n5"], 0, True),
        (2, 4, ["n4", "n5"], 0, False),  # the leader works, but the others could not replace it
        (2, 4, ["n3", "n4", "n5"], 0, False),
        (4, 3, ["n4", "n5"], 3000, False),  # a majority can elect, but not commit
    ],
)
def test_a_run_is_judged_by_its_own_quorums_and_read_without_its_class(
    tmp_path, commit, elect, crashed, leaderless_ms, is_judged
):
    settings = {"commit": commit, "elect": elect, "first_leader": "n1", **extensions(True)}
    chaos = [{"at": "1s", "crash": {"nodes": crashed}}]
    path = experiment(tmp_path, settings, chaos=chaos, check=RECOVERY, warm_up="500ms")
    (run,) = splitbrain.run(path, jobs=1, store=tmp_path / "runs").runs
    (tmp_path / "flexible.py").unlink()
    stored = splitbrain.load_run(run.stored.path)
    assert run.metrics["leaderless_ms"] == pytest.approx(leaderless_ms, abs=1)
    assert leaderless_ns(stored.recording()) / 1e6 == pytest.approx(leaderless_ms, abs=1)
    for checker in (LIVENESS, STABLE_LEADER):
        assert checker(stored.recording()).valid == (True if is_judged else "unknown")
