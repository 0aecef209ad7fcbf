"""Parts of a file that are each valid, but do not fit together, get an explanation."""

from support.command import refused, splitbrain, write


def test_a_result_of_another_shape_makes_the_verdict_unknown(tmp_path):
    text = "{name: odd, cluster: {nodes: 2}, system: gossip, workload: {ledger: {rate: 20/s}}, duration: 1s}"
    said = splitbrain("run", write(tmp_path, text), "--set", "check=[ledger]", "--json", store=tmp_path / "runs")
    verdict = said.document["runs"][0]["verdicts"]["ledger"]
    assert (said.code, verdict["valid"]) == (1, "unknown")
    assert "expects the result [version, cents, time]" in verdict["reason"]


def test_a_distribution_of_latencies_has_no_regions(tmp_path):
    cluster = "{regions: {east: 1}, latency: {mean: 5ms}}"
    text = f"{{name: odd, cluster: {cluster}, system: raft, workload: register, duration: 1s}}"
    assert "has no region 'east'" in refused(splitbrain("validate", write(tmp_path, text)))
