"""An onlooker sees the run and changes nothing of it."""

from pathlib import Path

import pytest

from splitbrain.chaos.controller import Controller
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import Progress, load_fabric
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.watched_director import ClusterSnapshot, WatchedDirector

# Steps that fall due at one moment: a look at one of them must not part it from the others.
CHAOS = [
    {"every": "1500ms", "partition": {"isolate": "leader"}, "for": "500ms"},
    {"every": "2s", "crash": {"nodes": "random"}, "for": "800ms"},
    {"every": "4s", "loss": {"nodes": "random", "share": "10%"}, "for": "2s"},
]


@pytest.fixture(scope="module")
def plan() -> Plan:
    experiment = {
        "name": "seen",
        "cluster": {"nodes": 5},
        "system": "raft",
        "workload": {"register": {"clients": 4, "rate": "50/s", "timeout": "500ms"}},
        "duration": "13s",
        "chaos": CHAOS,
    }
    return plans_of_mapping(experiment, Changes()).plans[0]


def digest(plan: Plan, director: Director, folder: Path) -> str | None:
    return load_fabric("sim")(runner.setup_of(plan, name="x"), director, folder, lambda _: None).digest


def test_a_run_is_the_same_to_the_bit_with_an_onlooker_with_its_metrics_and_without(plan: Plan, tmp_path: Path) -> None:
    alone = digest(plan, runner.controller_of(plan), tmp_path / "alone")
    for name, about in (("seen", None), ("metered", {"run": "x"})):
        watched = WatchedDirector(runner.controller_of(plan), plan_actors.topology_of(plan), about)
        assert digest(plan, watched, tmp_path / name) == alone


class Looking(WatchedDirector):
    """Remembers how the cluster looked at the end of each fault."""

    def __init__(self, plan: Plan) -> None:
        controller: Controller = runner.controller_of(plan)
        super().__init__(controller, plan_actors.topology_of(plan))
        self.scenes: list[tuple[int, ClusterSnapshot]] = []

    def advance(self, now_ns: int) -> None:
        super().advance(now_ns)
        self.scenes.append((now_ns, self.tell(now_ns)))


def test_a_scene_shows_who_is_down_which_links_are_cut_and_what_is_at_work(plan: Plan, tmp_path: Path) -> None:
    looking = Looking(plan)
    digest(plan, looking, tmp_path / "run")
    assert looking.scenes
    for _, scene in looking.scenes:
        at_work = [fault.words.split()[0] for fault in scene.faults]
        assert scene.states.get("down", 0) == at_work.count("crash")
        down = {node.name for node in scene.nodes if node.state == "down"}
        assert down == {node.name for node in scene.nodes if "crash" in node.faults}
        cut = sum(state == "cut" for state in scene.links.values())
        assert (cut == 8) == ("partition" in at_work), "one server from four, both ways"
        assert ("lossy" in scene.links.values()) <= ("loss" in at_work)
    assert {"crash", "partition", "loss"} <= {
        fault.words.split()[0] for _, scene in looking.scenes for fault in scene.faults
    }


def test_progress_carries_the_directors_word(plan: Plan, tmp_path: Path) -> None:
    from splitbrain.cluster.fabric import with_director_data

    progress = Progress(0, 1, 0, 0, None, ())
    assert with_director_data(progress, runner.controller_of(plan)).told is None
    assert isinstance(with_director_data(progress, Looking(plan)).told, ClusterSnapshot)
