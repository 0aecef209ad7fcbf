"""In real time the designs take turns, and their runs are still listed in the order of the file."""

from contextlib import nullcontext

import pytest
import yaml
from support.stores.listing import runs

from splitbrain.cluster.fabric import FabricError, unwatched
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.results.store import create
from splitbrain.experiments.run import batch as batches
from splitbrain.experiments.run.batch import Batch, run_batch
from splitbrain.experiments.run.start_order import start_order
from splitbrain.experiments.run.sweep import Axis, plan_sweep

FILE = {"name": "turns", "system": "raft", "cluster": {"nodes": 3}, "workload": {"register": {"rate": "10/s"}}}
VARIANTS = {"a": {}, "b": {"cluster": {"fsync": "10ms"}}}


def written(folder, **keys):
    path = folder / "turns.yaml"
    path.write_text(yaml.safe_dump(FILE | {"duration": "30s"} | keys, sort_keys=False))
    return path


def plans_of(folder, fabric="ray", **keys):
    return unfold(load_spec(written(folder, **keys), fabric=fabric), fabric=fabric)


def started(plans):
    return [plans[index] for index in start_order(plans)]


def names(plans):
    return " ".join(f"{plan.variant}{plan.seed}" for plan in plans)


@pytest.mark.parametrize(("fabric", "order"), [("ray", "a1 b1 b2 a2 a3 b3"), ("sim", "a1 a2 a3 b1 b2 b3")])
def test_variants_take_turns_only_in_real_time(fabric, order, tmp_path):
    assert names(started(plans_of(tmp_path, fabric, variants=VARIANTS, repeat=3))) == order


def test_all_designs_of_a_matrix_have_the_same_mean_position(tmp_path):
    plans = started(plans_of(tmp_path, variants=VARIANTS, matrix={"cluster.nodes": [3, 5, 7]}, repeat=2))
    designs = [(plan.variant, plan.matrix["cluster.nodes"]) for plan in plans]
    assert (len(set(designs)), designs) == (6, designs[::-1])


def test_each_scenario_has_its_designs_together_and_changes_their_order_with_the_seed(tmp_path):
    scenarios = {fault: {"chaos": [{"at": "5s", "for": "5s", fault: "n1"}]} for fault in ("kill", "pause")}
    plans = started(plans_of(tmp_path, variants=VARIANTS, scenarios=scenarios, repeat=2))
    assert all(one.scenario.name == other.scenario.name for one, other in zip(plans[::2], plans[1::2], strict=True))
    orders = {names(plan for plan in plans if plan.scenario.name == name) for name in scenarios}
    assert orders == {"a1 b1 b2 a2", "b1 a1 a2 b2"}


def test_the_points_of_a_sweep_take_turns_even_if_the_seed_is_an_axis(tmp_path):
    axes = [Axis("cluster.nodes", ("3", "5")), Axis("seed", ("1", "2"))]
    plans = started(plan_sweep(written(tmp_path), axes, sets={}, fabric="ray").plans)
    assert [(plan.matrix["cluster.nodes"], plan.seed) for plan in plans] == [("3", 1), ("5", 1), ("5", 2), ("3", 2)]


def test_a_batch_runs_in_turns_and_is_listed_in_the_order_of_its_plans(tmp_path, monkeypatch):
    def execute(plan, store, *, group, queued_ns, **_):
        with create(store, plan, group=group, queued_ns=queued_ns):
            raise FabricError(names([plan]))

    monkeypatch.setattr(batches, "execute", execute)
    monkeypatch.setattr(batches, "fabric_session", lambda *_: nullcontext())
    plans = plans_of(tmp_path, variants=VARIANTS, repeat=2)
    batch = Batch(plans=plans, store=tmp_path / "s", group="g1", workers=1, keep_going=True)
    ended = [(index, str(error)) for index, error in run_batch(batch, unwatched)]
    assert ended == [(0, "a1"), (2, "b1"), (3, "b2"), (1, "a2")]
    assert names(run.plan for run in runs(batch.store)) == "a1 a2 b1 b2"
