"""A verdict quotes the rows of its table, or else names the period of its values."""

import re

import pytest
from support.stores.changed_cells import changed_cells

import splitbrain
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.designs.of_group import compare_designs
from splitbrain.experiments.pipeline.comparisons import shown_tables

pytestmark = pytest.mark.costly


@pytest.fixture
def compared(tmp_path):
    def run(text, **options):
        file = tmp_path / "designs.yaml"
        file.write_text(text + "name: designs\nwarm_up: 2s\n")
        return compare_designs([run.stored for run in splitbrain.run(file, store=tmp_path / "runs", **options).runs])

    return run


def table_of(comparison):
    ((_, table),) = shown_tables(comparison)
    return table


def in_cells(pattern, row):
    return [match and match[1] for match in (re.search(pattern, cell.text) for cell in row.cells)]


def test_an_outage_that_comes_earlier_is_not_quoted_as_a_gain(compared):
    comparison = compared("""
services: {db: {nodes: 3, log-shipping: {}}, monitor: {monitor: {session: 1s}}}
variants: {async: {}, majority: {services.db.log-shipping.confirm: majority}}
workload: {set: {rate: 30/s}}
duration: 15s
final: {}
chaos:
- {at: 4s, for: 4s, partition: {between: [db1, [db2, db3]]}}
- {at: 7s, for: 4s, crash: db1, max_affected: all}
""")
    gains, losses = result(comparison).split("; but ")
    assert not re.search("outage|latency|responds|fails", gains)
    assert "has a median latency of 2.6 ms for adds, not 1.3 ms, over the whole run" in losses
    by_side = zip(*(row.cells for row in table_of(comparison).rows), strict=True)
    lengths = (re.findall(r"([\d.]+ s) in all", " ".join(cell.text for cell in cells)) for cells in by_side)
    (of_async,), (of_majority,) = lengths
    assert f"has a total outage of {of_majority} for adds, not {of_async}," in losses


def test_lengths_are_those_of_the_cells_and_slow_is_not_down(compared):
    comparison = compared("""
cluster: {nodes: 3}
variants: {paper: {system: raft}, etcd: {system: {raft: {like: etcd}}}}
workload: {register: {rate: 20/s, timeout: 10s}}
duration: 22s
scenarios:
  leader-disk: [{at: 5s, for: 6s, slow_fsync: {nodes: leader, time: 6s}}]
  follower-disk: [{at: 5s, for: 6s, slow_fsync: {nodes: follower, time: 6s}}]
""")
    table = table_of(comparison)
    leader, _ = table.rows
    paper, etcd = in_cells(r"outage for (\S+ s)", leader)
    served = next(row for row in table.more if row.title == "percentage on time, follower-disk")
    all_served, most_served = (cell.text for cell in served.cells)
    gain, losses = result(comparison).split("; but ")
    assert gain.endswith(f"total outage of {etcd}, not {paper} (leader-disk)")
    assert (
        f"responds to {most_served} of requests on time, not {all_served}, over the whole run (follower-disk)" in losses
    )
    assert result(comparison).endswith("One seed is too few to estimate the noise; run with --repeat 8.")


def test_lost_writes_are_those_of_the_cell_and_a_later_latency_has_its_period(compared):
    comparison = compared("""
cluster: {nodes: 3}
system: {dynamo: {quorum: strict}}
variants: {lww: {system.dynamo.conflicts: lww}, dvv: {}}
workload: {siblings: {rate: 30/s, settle: 2s}}
duration: 14s
chaos: [{at: 4s, for: 3s, clock_jump: {nodes: n1, by: 30s}}]
check: [writes-kept]
""")
    lost, _ = in_cells(r"(\d+) writes lost", table_of(comparison).checks)
    assert f"loses 0 writes, not {lost}," in result(comparison)
    assert re.search(r"of 2.6 ms for puts, not 1.6 ms, (just )?after clock_jump", result(comparison))


def test_one_schedule_is_the_same_for_clusters_of_two_sizes_and_failures_are_no_latency(compared):
    comparison = compared("""
system: {raft: {like: paper, first_leader: n1}}
variants: {four: {cluster.nodes: 4}, five: {cluster.nodes: 5}}
workload: {register: {rate: 30/s, timeout: 1s}}
duration: 18s
chaos:
- {at: 4s, until: 14s, kill: n4}
- {at: 8s, until: 14s, kill: n3, max_affected: all}
- {at: 11s, until: 14s, kill: n2, max_affected: all}
""")
    assert not comparison.gaps
    assert "has a total outage of 3 s, not 6 s." in result(comparison)
    assert " ms" not in result(comparison)


def test_the_region_of_one_runs_next_leader_is_no_gain(compared):
    comparison = compared(
        """
cluster: {regions: {ny: 2, lon: 1}, latency: {ny: {lon: 100ms}}}
system: {raft: {like: paper, first_leader: ny}}
variants: {short: {system.raft.election_timeout: 500ms..1s}, long: {system.raft.election_timeout: 2s..4s}}
workload: {register: {rate: 12/s, timeout: 1s}}
duration: 10s
scenarios: common
""",
        scenario="link-cut",
    )
    changes = {(cell.measure, cell.word, cell.certainty.name) for cell in changed_cells(comparison)}
    assert ("wait_p50_ms", "better", "PROBABLE") in changes
    assert verdicts_of(comparison)[0].outcome == "worse"


ANOTHER_SCHEDULE = """
cluster: {nodes: 3}
system: {raft: {like: paper, first_leader: n3}}
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 7s
max_affected: all
variants:
  early: {chaos: [{at: 2500ms, crash: n1}, {at: 4s, for: 2s, crash: n2}]}
  spared: {chaos: [{at: 4s, for: 2s, crash: n2}]}
"""


def test_a_fix_may_be_another_schedule(compared):
    comparison = compared(ANOTHER_SCHEDULE)
    assert "it has a total outage of 0 s, not 2 s." in result(comparison)
    assert comparison.gaps == {"b": ("the faults differ, so each design is evaluated under its own steps",)}


def test_of_three_designs_the_sentence_quotes_whole_runs_too(compared):
    comparison = compared(ANOTHER_SCHEDULE + "  late: {chaos: [{at: 5s, for: 1s, crash: n2}]}\n")
    quotes = [gain.quote.clause for gain in verdicts_of(comparison)[0].gains if gain.quote]
    assert "has a total outage of 0 s, not 2 s" in quotes
