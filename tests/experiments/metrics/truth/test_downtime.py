"""Metrics of outages and recoveries, against runs in which it is known when the servers could not answer."""

from typing import Any

import pytest
from support.histories.long import lengthened
from support.watched_run import watched_run

from splitbrain.experiments.measure.metrics import columns, measure, recoveries
from splitbrain.experiments.measure.metrics.reading import is_lower_bound

pytestmark = pytest.mark.costly

RECOVERIES = ("recovery_p50_ms", "recovery_p99_ms", "recovery_max_ms")
COVERS = (
    *RECOVERIES,
    "uptime",
    "longest_outage_ms",
    "no_answers_ms",
    "outage_is_bound",
    "unrecovered",
    "recoveries_cut_short",
    "faults_injected",
)
COVERS += ("downtime_ms", "downtime_is_bound")

CLOSE_MS = 150  # several times the mean time between two operations of a region
PAUSE = {"at": "3s", "pause": {"nodes": ["api3", "api4"]}, "for": "2s"}  # the servers of eu
IN_WARM_UP = {"at": "200ms", "pause": {"nodes": "api"}, "for": "1200ms"}


def document(*chaos: dict[str, Any]) -> dict[str, Any]:
    """Clients use the servers of their own region, and wait longer than any fault lasts. Measured: 2 s to 7 s."""
    workload = {"clients": 400, "rate": "80/s", "mix": {"read": "50%", "write": "50%"}, "timeout": "3s"}
    return {
        "cluster": {"latency": {"us": {"eu": "20ms"}}},
        "services": {
            "api": {"regions": {"us": 2, "eu": 2}, "database": {}},
            "other": {"regions": {"us": 1}, "api": {}},
        },
        "workload": {"register": workload},
        "duration": "7s",
        "warm_up": "2s",
        "chaos": list(chaos),
    }


def clock_jump(at_ms: int) -> dict[str, Any]:
    return {"at": f"{at_ms}ms", "clock_jump": {"nodes": "other", "by": "1ms"}}


@pytest.mark.parametrize("at_ms", [2_500, 4_500, 6_600])
def test_an_unrelated_fault_changes_nothing_about_the_outage_of_a_region(at_ms: int) -> None:
    found = measure(watched_run(document(PAUSE, clock_jump(at_ms)))[0])
    for name in ("longest_outage_ms", "longest_outage_ms[region=eu]", "no_answers_ms", "no_answers_ms[service=api]"):
        assert found[name] == pytest.approx(2_000, abs=CLOSE_MS), name
    assert (found["longest_outage_ms[region=us]"], found["outage_is_bound"]) == (0, None)
    for label, up in (("", 0.8), ("[service=api]", 0.8), ("[op=write]", 0.8), ("[region=eu]", 0.6), ("[region=us]", 1)):
        assert found[f"uptime{label}"] == pytest.approx(up, abs=0.03), label
    assert (found["faults_injected"], found["faults_injected[fault=pause]"], found["unrecovered"]) == (2, 1, 0)
    assert not is_lower_bound("recovery_max_ms[fault=pause]", found)
    for name in RECOVERIES:
        assert found[f"{name}[fault=pause]"] == pytest.approx(2_000, abs=CLOSE_MS)


@pytest.mark.parametrize("margin_ms", [100, 1_000, 2_500])
def test_a_pause_is_downtime_except_for_the_margin(margin_ms: int) -> None:
    file = document(PAUSE)
    file["workload"]["register"] |= {"late_margin": f"{margin_ms}ms", "routing": {"failover": "region"}}
    file["services"]["api"]["database"] = {"query": "1ms"}  # so that no backlog outlasts the pause
    found, down_ms = measure(watched_run(file)[0]), max(0, 2_000 - margin_ms)
    for label in ("", "[region=eu]", "[op=read,during=pause]", "[region=eu,op=write,workload=register,service=api]"):
        assert found[f"downtime_ms{label}"] == pytest.approx(down_ms, abs=CLOSE_MS), label
    assert (found["downtime_ms[region=us]"], found["downtime_is_bound"]) == (0, None)


FRONT = """
from splitbrain.actors.service import Service

class Front(Service):
    async def on_read(self, key):
        return await self.call("db", "read", key)
"""


@pytest.mark.parametrize("load", [{"rate": "50/s", "clients": 200}, {"clients": 2}], ids=["open", "closed"])
def test_a_service_is_down_for_its_callers_while_it_is_paused(load: dict[str, Any], tmp_path) -> None:
    (tmp_path / "front.py").write_text(FRONT)
    file = {
        "cluster": {"latency": {"us": {"eu": "40ms"}}},
        "services": {
            "web": {"regions": {"us": 1}, "use": f"{tmp_path}/front.py:Front"},
            "db": {"regions": {"eu": 1}, "raft": {}},
        },
        "workload": {"register": {"late_margin": "100ms", "mix": {"read": "100%"}, **load}},
        "duration": "9s",
        "warm_up": "2s",
        "chaos": [{"at": "2500ms", "pause": {"nodes": "db"}, "for": "5s"}],
    }
    found = measure(watched_run(file)[0])
    assert found["downtime_ms"] == pytest.approx(5_000, abs=2 * CLOSE_MS)
    assert 4_000 - CLOSE_MS < found["downtime_ms[workload=web,service=db]"] < 5_000 + CLOSE_MS


def test_an_outage_in_the_warm_up_has_a_recovery_and_costs_no_uptime() -> None:
    found = measure(watched_run(document(IN_WARM_UP))[0])
    assert found["recovery_max_ms"] == pytest.approx(1_200, abs=CLOSE_MS)
    assert found["downtime_ms"] == 0
    assert (found["uptime"], found["longest_outage_ms"] < CLOSE_MS) == (1, True)


def test_an_outage_that_lasts_to_the_end_in_memory_and_in_a_file(monkeypatch: pytest.MonkeyPatch) -> None:
    run, _ = watched_run(document(IN_WARM_UP, {"at": "5s", "crash": {"nodes": "api"}}))
    found = measure(run)
    assert is_lower_bound("downtime_ms", found)
    assert not is_lower_bound("downtime_ms[before=crash]", found)
    for name in ("downtime_ms", "longest_outage_ms", "recovery_max_ms", "recovery_max_ms[fault=crash]"):
        assert found[name] == pytest.approx(2_000, abs=CLOSE_MS), name
    assert found["uptime"] == pytest.approx(0.6, abs=0.03)
    assert [found[f"unrecovered[fault={kind}]"] for kind in ("pause", "crash")] == [0, 1]
    in_memory = recoveries(run)
    monkeypatch.setattr(columns, "MOST", 0)
    with lengthened(run) as long:
        assert recoveries(long) == in_memory
