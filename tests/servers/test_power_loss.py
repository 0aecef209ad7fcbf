"""Losses of power on etcd, Redis and PostgreSQL, as a user runs them."""

import secrets

import pytest
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without
from support.search import sized

import splitbrain

pytestmark = [pytest.mark.ray, pytest.mark.slow]

SAFE = {  # the number of servers, and the settings; Redis is alone, since its failover loses writes anyway
    "etcd": (3, {"election_timeout": "500ms"}),
    "redis": (1, {"appendfsync": "always"}),
    "postgres": (2, {"replication": "synchronous", "failover_after": "500ms"}),
}
BATCH = sized(2, search=5)  # runs of one case


def runs_of(folder, nodes, system, chaos, duration, **options):
    experiment = {
        "name": "power",
        "cluster": {"nodes": nodes},
        "system": system,
        "workload": {"set": {"clients": 8, "rate": "40/s", "timeout": "1s", "mix": {"add": "100%"}}},
        "duration": duration,
        "chaos": [step | {"max_affected": "all"} for step in chaos],
        "final": {"wait": "2s"},
        "check": ["set"],
    }
    return splitbrain.run(experiment, store=folder, **options).runs


@needs("redis", "postgres")
def test_only_the_unsafe_settings_lose_writes(tmp_path):
    said = run_unprivileged("run", "real-power-loss", folder=tmp_path)
    assert "4 of 4 runs ok" in said.out, said.out + said.err


@needs("redis")
@pytest.mark.parametrize(
    ("faults", "remark"),
    [(["crash"], "crash kept the servers' unsynced writes"), (["kill", "power_loss"], "unsynced bytes of appendonly")],
)
def test_a_crash_keeps_what_a_loss_of_power_takes_even_from_a_killed_server(ray_session, tmp_path, faults, remark):
    chaos = [{"at": f"{at}s", fault: {"nodes": "n1"}, "for": "2s"} for at, fault in enumerate(faults, 1)]
    (run,) = runs_of(tmp_path, 1, {"redis": {"appendfsync": "no"}}, chaos, "4s")
    assert run.verdicts["set"].valid is ("power_loss" not in faults)
    assert remark in (run.stored.path / "summary.json").read_text()


@pytest.mark.parametrize("system", [pytest.param(name, marks=needs(name)) for name in SAFE])
@pytest.mark.parametrize("batch", range(sized(1, search=6)))
def test_a_safe_server_is_never_accused_under_random_losses_of_power(ray_session, tmp_path, system, batch):
    """A search has thirty runs of each. The seeds are new, because no seed repeats a run of real servers anyway."""
    nodes, settings = SAFE[system]
    torn = {"power_loss": {"nodes": "all", "lose": "part"}, "during": "sync", "allow_empty": True}
    # On a busy machine the first write takes seconds, and without one there is nothing to lose.
    chaos = [
        {"random": {"between": "2s", "heal": "700ms"}, "start": "4500ms", "power_loss": {"nodes": "random"}},
        {"at": "4500ms..7s", **torn, "for": "200ms"},
        # On a busy machine the earlier restarts may last until the end.
        {"at": "8s..10s", "power_loss": {"nodes": "all"}, "for": "200ms", "allow_empty": True},
    ]
    runs = runs_of(tmp_path, nodes, {system: settings}, chaos, "11s", seed=secrets.randbelow(1_000_000), repeat=BATCH)
    assert all(run.recording().faults for run in runs)
    assert [verdict.reason for run in runs for verdict in run.verdicts.values() if verdict.valid is not True] == []


@skip_without("virtual-servers")
@pytest.mark.timeout(900)
@pytest.mark.parametrize("system", [pytest.param(name, marks=needs(name)) for name in SAFE])
@pytest.mark.parametrize("dirsync", [True, False])
@pytest.mark.parametrize("batch", range(sized(1, search=3)))
def test_a_safe_server_is_never_accused_after_failed_syncs_or_lost_names(tmp_path, system, dirsync, batch):
    """In virtual time. A search has thirty runs of each."""
    nodes, settings = SAFE[system]
    chaos = [
        {"at": "300ms..800ms", "failed_fsync": {"nodes": "random"}, "for": "50ms..600ms"},
        {"at": "1500ms..2s", "kill": {"nodes": "random"}, "for": "200ms"},
        {"at": "2500ms..3s", "power_loss": {"nodes": "random", "lose": "part"}, "for": "200ms"},
        {"at": "3500ms..4500ms", "failed_fsync": {"nodes": "all"}, "for": "50ms..600ms"},
        {"at": "5s..6500ms", "power_loss": {"nodes": "all"}, "for": "200ms"},
    ]
    settings = settings | {"clock": "virtual", "dirsync": dirsync}
    runs = runs_of(tmp_path, nodes, {system: settings}, chaos, "7s", seed=1 + BATCH * batch, repeat=BATCH)
    assert [verdict.reason for run in runs for verdict in run.verdicts.values() if verdict.valid is False] == []
    assert any(run.verdicts["set"].valid is True for run in runs)
