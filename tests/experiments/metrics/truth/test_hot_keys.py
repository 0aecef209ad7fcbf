"""Metrics of hot keys against the servers' lists of hot keys and the order in which the shard counted likes."""

from collections import defaultdict

import pytest
from support.stores.watched import after, measured, now_ms

from splitbrain.actors.services.hot_keys.likes import Likes
from splitbrain.actors.services.hot_keys.shard import Shard

COVERS = ("hot_keys_found", "old_counts_share", "missing_likes_max")

FILE = """
services:
  likes: {nodes: 2, likes: {cure: cache}}
  shard: {nodes: 2, shard: {}}
  other: {database: {query: 1ms}}
workload:
  - name: fans
    service: likes
    calls: {clients: 20, rate: 300/s, keys: 50, mix: {like: 30%, read: 70%}, timeout: 100ms}
  - {name: others, service: other, register: {clients: 5, rate: 100/s, keys: 2}}
duration: 2500ms
warm_up: 1500ms
"""


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["crash: {nodes: other}", "pause: {nodes: shard1}"])
def test_a_read_misses_the_acknowledged_likes_that_the_shard_counted_after_its_value(monkeypatch, fault):
    """During the pause likes time out, and are counted all the same."""
    hot, ranks = set(), defaultdict(list)
    after(monkeypatch, Likes, "watch", lambda _, likes, __: hot.update(likes.hot))
    after(monkeypatch, Shard, "write", lambda _, shard, key, count: ranks[key].append((now_ms(shard), count)))
    found = measured(FILE, chaos=f"[{{at: 0s, hot_key: {{share: 50%}}}}, {{at: 1s, {fault}, for: 300ms}}]")
    reads = [one for one in found.run.history if (one.workload, one.function, one.outcome) == ("fans", "read", "ok")]
    missing = [
        sum(count > one.result and at_ms < one.invoke_ns / 1e6 - 1.5 for at_ms, count in ranks[one.key])
        for one in reads
        if one.intended_ns >= 1.5e9
    ]
    assert found.metrics["hot_keys_found"] == len(hot) > 0
    assert found.metrics["missing_likes_max"] == pytest.approx(max(missing), abs=1)
    assert found.metrics["old_counts_share"] == pytest.approx(sum(map(bool, missing)) / len(missing), rel=0.06)
    assert found.metrics["old_counts_share"] > 0.1
