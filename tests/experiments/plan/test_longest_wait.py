"""A class's longest wait does not depend on the names of its settings."""

import msgspec
import pytest

import splitbrain
from splitbrain.actors.settings import SECOND
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.plan.actors import known_of_services
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.upgrade.recording import timeouts_ns

CODE = """
from splitbrain.nodes import SECOND, Actor, DurationNs, DurationRangeNs, Request, Settings

class Inner(Settings, frozen=True):
    ttl_ns: DurationNs = 12 * SECOND

class Own(Settings, frozen=True):
    {setting}

class Silent(Actor):
    settings_type = Own
    handlers = {{Request: lambda self, client, request: None}}

class Declaring(Silent):
    @classmethod
    def longest_wait_ns(cls, settings):
        return settings.ttl_ns // 4
"""


@pytest.mark.costly
@pytest.mark.parametrize(
    ("kind", "setting", "wait_s"),
    [
        ("Silent", "ttl_ns: DurationNs = 12 * SECOND", 12),
        ("Silent", "ttl: DurationNs | None = 12 * SECOND", 12),
        ("Silent", "retention_ns: DurationRangeNs = (SECOND, 12 * SECOND)", 12),
        ("Silent", "inner: Inner = Inner()", 12),
        ("Silent", "lease_bytes: int = 12_000_000_000", 0),
        ("Declaring", "ttl_ns: DurationNs = 12 * SECOND", 3),
    ],
)
def test_a_stored_run_knows_the_longest_wait_of_a_users_class(kind, setting, wait_s, tmp_path):
    (tmp_path / "own.py").write_text(CODE.format(setting=setting))
    file = {"name": "own", "cluster": {"nodes": 1}, "workload": {"register": {"rate": "5/s"}}, "duration": "1s"}
    file |= {"system": {"use": f"{tmp_path}/own.py:{kind}"}}
    (run,) = splitbrain.run(file, store=tmp_path / "runs").runs
    (service,) = known_of_services(open_run(run.stored.path).plan).values()
    assert service.longest_timeout_ns == wait_s * SECOND


def test_no_built_in_system_counts_a_long_retention_as_a_wait():
    """It would make `liveness` unknown for every stall. List such a setting in `_not_waits`."""
    for name, kind in SYSTEMS.items():
        required = {field.name: None for field in msgspec.structs.fields(kind.settings_type) if field.required}
        in_effect = {"min_replicas_to_write": 1} if name == "redis" else {}
        settings = kind.settings_type(**required, **in_effect)
        timeout_ns = max(timeouts_ns(msgspec.to_builtins(settings)), default=0)
        assert timeout_ns <= kind.longest_wait_ns(settings) <= max(timeout_ns, 5 * SECOND), name


@pytest.mark.parametrize(
    ("name", "settings", "wait_s"),
    [
        ("redis", {}, 2),
        ("redis", {"min_replicas_to_write": 1}, 10),
        ("redis", {"down_after_ns": 30 * SECOND}, 30),
        ("postgres", {}, 2),
        ("postgres", {"failover": False, "probe_every_ns": SECOND}, 1),
    ],
)
def test_a_timeout_counts_only_if_it_is_in_effect(name, settings, wait_s):
    assert SYSTEMS[name].longest_wait_ns(SYSTEMS[name].settings_type(**settings)) == wait_s * SECOND
