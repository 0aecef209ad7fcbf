"""Resets, fsync faults and clock faults on etcd and Redis, as a user runs them."""

import pytest
from support.real_servers import needs, needs_libfaketime

import splitbrain
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.journal import DiskFailed

pytestmark = [pytest.mark.ray, pytest.mark.slow]


def run_of(folder, system, chaos, **keys):
    workload = {"register": {"clients": 6, "rate": "20/s", "timeout": "2s", "mix": {"read": "50%", "write": "50%"}}}
    experiment = {"name": "faults", "cluster": {"nodes": 3}, "system": system, "workload": workload, "chaos": chaos}
    (run,) = splitbrain.run(experiment | keys, store=folder).runs
    return run


@needs("etcd")
def test_etcd_waits_for_slow_syncs_exits_after_a_failed_one_and_survives_resets(ray_session, tmp_path):
    chaos = [
        {"at": "1s", "slow_fsync": {"nodes": "all", "time": "200ms"}, "for": "3s"},
        {"at": "5s", "reset": {"nodes": "all"}, "for": "500ms"},
        {"at": "7s", "failed_fsync": {"nodes": "follower"}, "for": "4s"},
    ]
    run = run_of(tmp_path, "etcd", chaos, duration="13s", check=["linearizable"])
    recording = run.recording()
    slow, reset, failed = recording.faults
    writes = (write for write in recording.history if write.function == "write" and write.outcome == "ok")
    delayed = [write for write in writes if slow.injected_ns < write.invoke_ns < slow.healed_ns - 1e9]
    assert min(write.return_ns - write.invoke_ns for write in delayed) >= 200e6
    assert reset.messages > 0
    assert tuple(seen.node for seen in recording.events if isinstance(seen.event, DiskFailed)) == failed.nodes
    assert run.ok


@needs("redis")
@needs_libfaketime
def test_a_sentinel_notices_that_its_clock_jumps(ray_session, tmp_path):
    run = run_of(tmp_path, "redis", [{"at": "1s", "clock_jump": {"nodes": "n2", "by": "1h"}}], duration="3s")
    assert "+tilt" in (run.stored.path / "logs" / "n2.log").read_text()
    assert run.ok


@needs("etcd")
@needs_libfaketime
def test_a_run_fails_before_its_start_if_a_clock_fault_would_miss_a_users_server(ray_session, tmp_path):
    client = "from splitbrain.servers import Connection\nclass C(Connection):\n    def invoke(self, *operation): ...\n"
    (tmp_path / "client.py").write_text(client)
    server = {"run": "exec etcd", "client": f"{tmp_path / 'client.py'}:C"}
    with pytest.raises(FabricError, match=r"clock faults don't reach n., because etcd is written in Go"):
        run_of(tmp_path, {"server": server}, [{"at": "1s", "clock_freeze": {"nodes": "n2"}}], duration="2s")
