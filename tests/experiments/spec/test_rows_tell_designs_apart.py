"""Each built-in scenario tells a known bad design from a good one. The designs are variants of the files in `pairs`."""

from pathlib import Path
from typing import NamedTuple

import pytest

from splitbrain import run
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.scenarios.rows import rows_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.severity import GRAVE, total_severity
from splitbrain.experiments.results.survival.builder import survival_of

CALM = "no-fault"


class Pair(NamedTuple):
    scenario: str  # with its place
    file: str
    bad: str
    good: str
    aspect: str  # in which the bad design is worse


PAIRS = (
    Pair("deploy", "ring", "w-all", "quorum", "failed"),
    Pair("crash-loop", "fencing", "unfenced", "raft", "check"),  # it also keeps nothing on disk
    Pair("kill", "ring", "w-all", "quorum", "failed"),
    Pair("machine-down@db.follower", "standbys", "all", "majority", "failed"),
    Pair("pause@db.follower", "standbys", "all", "majority", "failed"),
    Pair("disk-stall@db.follower", "standbys", "all", "majority", "failed"),
    Pair("slow-server@db.follower", "standbys", "all", "majority", "slow"),
    Pair("service-kill@db", "callers", "short-cache", "long-cache", "failed"),
    Pair("service-pause@db", "callers", "short-cache", "long-cache", "failed"),
    Pair("slow-service@db", "callers", "short-cache", "long-cache", "slow"),
    Pair("one-way-cut@db.follower", "standbys", "all", "majority", "failed"),
    Pair("link-cut@leader/follower", "raft", "plain", "pre-vote", "outage"),
    Pair("region-cut@us-east-1", "regions", "two-regions", "three-regions", "failed"),
    Pair("region-down@us-east-1", "regions", "two-regions", "three-regions", "failed"),
    Pair("packet-loss", "raft", "impatient", "plain", "failed"),
    Pair("clock-jump@queue", "queue", "wall-clock", "monotonic", "check"),
    Pair("power-loss", "log", "no-sync", "sync", "lost"),
    Pair("split@leader", "fencing", "unfenced", "raft", "check"),
    Pair("deaf-server@leader", "raft", "plain", "check-quorum", "failed"),
    Pair("deaf-server@follower", "raft", "check-quorum", "pre-vote", "outage"),
    Pair("two-down", "raft", "plain", "five", "failed"),
    Pair("lost-disk", "copies", "one-copy", "three-copies", "lost"),
    Pair("lagging-replicas", "standbys", "async", "majority", "lost"),
    Pair("surge", "web", "unbounded", "bounded", "failed"),
)


def results_of(pair, store, seed=1):
    """The cells of the bad and of the good design."""
    path, chosen = Path(__file__).with_name("pairs") / f"{pair.file}.yaml", (CALM, pair.scenario)
    sets = {"scenarios": "{extends: thorough, longest_wait: 1s}"}
    runs = run(path, sets=sets, variant=(pair.bad, pair.good), scenario=chosen, seed=seed, store=store, jobs=1).runs
    table = survival_of(Run(one.stored.plan, one.stored.summary) for one in runs)
    (row,) = table.failures
    return [row.cells[table.designs.index(design)].gravest.design_cell for design in (pair.bad, pair.good)]


def amount(result, aspect):
    """How much of a kind of harm a cell has."""
    if aspect == "outage":
        return max((outage.length_ms for outage in result.typical.outages), default=0)
    harms = result.typical.of_kinds(aspect)
    return len(harms) if aspect in GRAVE else total_severity(harms)


@pytest.mark.slow
@pytest.mark.parametrize("pair", PAIRS, ids=lambda pair: pair.scenario)
def test_the_row_shows_the_difference(pair, tmp_path):
    bad, good = results_of(pair, tmp_path)
    assert amount(bad, pair.aspect) > 1.5 * amount(good, pair.aspect)
    assert pair.aspect not in GRAVE or not amount(good, pair.aspect)


def test_no_row_lacks_a_pair():
    rows = rows_of(tree_of({"scenarios": "thorough"}, "file.yaml"))
    assert {pair.scenario.partition("@")[0] for pair in PAIRS} == {row.name for row in rows} - {CALM}
