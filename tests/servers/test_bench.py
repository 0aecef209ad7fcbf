"""`bench servers` measures each of its loads; how fast they are is not tested."""

import pytest
from support.command import ended, start
from support.real_servers import needs

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs("etcd", "postgres", "redis", "virtual-servers")]


def test_each_load_is_measured_on_both_networks(tmp_path):
    results = ended(start("bench", "servers", "--small", "--json", store=tmp_path), timeout_s=800).document["figures"]
    for name in ("round_trip_ms", "mb_per_s", "etcd_ops_per_s"):
        assert min(results[name], results[f"loopback_{name}"]) > 0
    assert min(results["virtual_redis_times_real_time"], results["virtual_etcd_times_real_time"]) > 0
    assert results["hunted_etcd_runs_per_cpu_minute"] > 0
    assert min(results["tracked_etcd_to_untracked"], results["tracked_postgres_to_untracked"]) > 0
