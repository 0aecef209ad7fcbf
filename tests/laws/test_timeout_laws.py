"""5% more or less of a timeout changes no common row's conclusion, unless the history shows a real cliff."""

import random

import pytest
from support.search import sized

import splitbrain
from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.points import COMMON
from splitbrain.experiments.pipeline.design_cells import DesignCells
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.survival.builder import survival_of

ROWS = read_tree(COMMON).plain()["scenarios"]
OF_ANY_FILE = [name for name, row in ROWS.items() if row["chaos"] and row["places"] not in ("regions", "dependencies")]
REGIONS = {"regions": {"us-east-1": 1, "eu-west-1": 1, "us-west-2": 1}}
CLIFF = 0.05  # of a run's answered requests, which took between the two timeouts
BETWEEN = "SELECT avg((ended_ns - intended_ns BETWEEN {} AND {})::INT) FROM requests WHERE answered"


def drawn(seed):
    """A row, the timeouts in ms, the same with one of them changed, and the function that makes a file of them."""
    draw = random.Random(seed)
    name = draw.choice(["raft", "raft", "dynamo", "dynamo", "multi-raft", "web"])
    is_wide = name != "web" and draw.random() < 0.4
    times_ms = {"clients": draw.choice([1000, 2000] if is_wide else [300, 500, 1000, 2000])}
    times_ms["own"] = draw.choice([500, 1000] if is_wide or name in ("dynamo", "web") else [150, 300, 500, 1000])
    changed = draw.choice(list(times_ms))
    others_ms = times_ms | {changed: times_ms[changed] * draw.choice([0.95, 1.05])}
    row = draw.choice([*OF_ANY_FILE, "slow-server", "slow-server", *["region-cut", "region-down"] * is_wide])
    quorum, workload = draw.choice([1, 2]), draw.choice(["register", "set"] if name == "dynamo" else ["register"])
    clients = {"rate": "20/s", "late_margin": draw.choice(["1s", "1s", "500ms"])}

    def file_of(ms):
        own = f"{ms['own']:g}ms"
        file = {"name": "drawn", "seed": 1 + seed * 3, "repeat": 3, "check": []}
        file["workload"] = {workload: clients | {"timeout": f"{ms['clients']:g}ms"}}
        file["scenarios"] = {"extends": "common"} | {one: None for one in ROWS if one not in ("no-fault", row)}
        if name == "web":
            services = {"web": {"nodes": 2, "web": {"timeout": own}}, "cache": {"cache": {}}}
            return file | {"services": services | {"db": {"database": {"query": "5ms"}}}}
        settings = {"election_timeout": f"{own}..{2 * ms['own']:g}ms"}
        if name == "dynamo":
            settings = {"timeout": own, "r": quorum, "w": quorum, "anti_entropy": "none"}
        return file | {"system": {name: settings}, "cluster": REGIONS if is_wide else {"nodes": 3}}

    return row, times_ms, others_ms, file_of


def changed_conclusions(seed, store):
    """The places at which one of the two files is worse than the other, without a cliff."""
    row, *both_ms, file_of = drawn(seed)
    groups = [splitbrain.run(file_of(ms), store=store, jobs=1) for ms in both_ms]
    tables = [survival_of(Run(run.stored.plan, run.stored.summary) for run in group.runs) for group in groups]
    stored = {run.stored.origin.run: run.stored for group in groups for run in group.runs}
    for one, other in zip(*(table.failures[0].cells[0].places for table in tables), strict=True):
        sides = [
            Runs(name, [stored[summary.run] for _, summary in place.runs])
            for name, place in (("before", one), ("after", other))
        ]
        gate = gate_of(compare_sides(sides, with_shift=False), "change")
        if gate.outcome == "failed" and not has_cliff(groups, row, one.name, sorted(ms["clients"] for ms in both_ms)):
            said = [DesignCells(place.runs).under_faults(place.runs).text for place in (one, other)]
            yield row, one.name, gate.reason, both_ms, said


def has_cliff(groups, row, place, timeouts_ms):
    """Whether many answers came after the shorter of the clients' timeouts, and before the longer."""
    query = BETWEEN.format(*(int(ms * 1e6) for ms in timeouts_ms))
    runs = (run for group in groups for run in group.runs)
    own = (run for run in runs if (run.stored.plan.scenario.name, run.stored.plan.scenario.place) == (row, place))
    return any((run.history().query("requests", query).fetchall()[0][0] or 0) >= CLIFF for run in own)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sized(3, search=30)))
def test_five_percent_of_a_timeout_changes_no_conclusion(seed, tmp_path):
    assert list(changed_conclusions(seed, tmp_path)) == []
