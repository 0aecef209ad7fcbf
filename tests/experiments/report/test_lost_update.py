"""The picture of a lost update: the write that is gone, the one that took its place, and the read that shows it."""

from pathlib import Path

from support.command import splitbrain, write

from splitbrain.experiments.results.anomalies.contradictions import contradictions
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store.source import opened

LOST = """\
name: lost
cluster: {nodes: 3, latency: lan}
system: {dynamo: {conflicts: lww}}
workload: {siblings: {clients: 6, rate: 100/s, keys: 2, settle: 1500ms}}
duration: 3s
check: [writes-kept]
"""


def test_the_write_that_won_is_beside_the_one_that_is_lost_in_plain_words(tmp_path: Path) -> None:
    assert splitbrain("run", write(tmp_path, LOST), store=tmp_path / "runs").code == 1
    with opened(find_run(tmp_path / "runs", "@last")) as source:
        found, _ = contradictions(source)
    named = found[0].named
    lost, won, read = (one.text.partition(": ")[2] for one in named)
    assert [one.mark for one in named] == ["named", "named", "stuck"]
    assert lost.startswith("wrote ")
    assert won.startswith("wrote ")
    assert named[1].from_ns <= (named[0].to_ns or 0) + 100_000_000, "about the same time"
    assert read.startswith("read ")
    assert not any("[" in one.text for one in found[0].intervals)
