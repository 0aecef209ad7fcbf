"""When the fabric fails: it says what happened and what to do, soon, and keeps what was recorded."""

from pathlib import Path
from typing import Any

import msgspec
import pytest
from support.fabrics.runs import entries_of
from support.fabrics.scenario import Script, small_setup
from support.fabrics.witnesses import Beacon, Burner, Exiting, Failing, Heard, Stumbling

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import ActorSpec, FabricError, FabricResult, Setup
from splitbrain.cluster.journal import FaultHealed
from splitbrain.cluster.ray_fabric import fabric
from splitbrain.cluster.ray_fabric.startup import cluster_start
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

pytestmark = pytest.mark.ray


def setup_of(*kinds: type[Actor]) -> Setup:
    return small_setup([ActorSpec(kind, Settings()) for kind in kinds], duration_ns=3600 * SECOND)


def run(setup: Setup, folder: Path, director: Director | None = None) -> FabricResult:
    return fabric.run(setup, director or Script(), folder, lambda _: None)


@pytest.mark.usefixtures("ray_session")
class TestDuringARun:
    """A run of an hour that ends early, with an error."""

    def test_a_bug_in_a_handler_is_named(self, tmp_path: Path) -> None:
        with pytest.raises(FabricError, match=r"py:\d+: on_fail: ZeroDivisionError: a bug in a handler \(on n1\)"):
            run(setup_of(Failing), tmp_path)

    def test_a_host_that_dies_unasked_is_named_and_what_it_had_journalled_is_kept(self, tmp_path: Path) -> None:
        setup = setup_of(Exiting, Beacon)
        with pytest.raises(FabricError, match=r"^host n1 ended though no fault had killed it: [^.]*$"):
            run(setup, tmp_path)
        assert {entry.node for entry in entries_of(setup, tmp_path)} == {-1, 0, 1}

    @pytest.mark.slow
    @pytest.mark.timeout(300)
    def test_a_journal_that_is_gone_is_named(self, tmp_path: Path) -> None:
        def remove(_: object) -> None:
            (tmp_path / "journal/n1-0.msgpack").unlink(missing_ok=True)

        with pytest.raises(FabricError, match=r"incomplete: journal/n1-0\.msgpack is missing"):
            fabric.run(msgspec.structs.replace(setup_of(Beacon), duration_ns=SECOND), Script(), tmp_path, remove)

    def test_a_bug_in_the_controller_is_named_and_its_faults_are_healed(self, tmp_path: Path) -> None:
        setup = setup_of(Beacon, Beacon)
        cut = msgspec.convert({"isolate": ["n1"]}, FAULTS["partition"])
        director = Stumbling((Step("partition", cut, 200 * MS, None, None),), seed=1, duration_ns=30 * SECOND)
        with pytest.raises(FabricError, match="ZeroDivisionError: a bug in the controller"):
            run(setup, tmp_path, director)
        entries = entries_of(setup, tmp_path)
        assert [entry.item.number for entry in entries if isinstance(entry.item, FaultHealed)] == [0]
        assert any(isinstance(entry.item, Heard) for entry in entries)


@pytest.mark.usefixtures("ray_session")
def test_a_machine_that_cannot_keep_up_is_marked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Overloaded on purpose: handlers that need four seconds of processor a second, and count as built-in."""
    monkeypatch.setattr(fabric, "has_users_servers", lambda _: False)
    setup = msgspec.structs.replace(setup_of(Beacon, Burner), duration_ns=1500 * MS)
    result = run(setup, tmp_path)
    assert result.too_small
    assert any("machine too small" in note for note in result.notes)


@pytest.mark.parametrize(("machine_lag_share", "is_too_small"), [(0.05, False), (0.6, True)])
def test_a_users_slow_handlers_do_not_make_a_machine_too_small(machine_lag_share: float, is_too_small: bool) -> None:
    finish = fabric.NOTHING._replace(lag_p99_ns=200 * MS, machine_lag_share=machine_lag_share)
    assert bool(fabric._too_small(setup_of(Beacon, Burner), finish)) is is_too_small


@pytest.mark.usefixtures("ray_session")
class TestBeforeARun:
    """What can't start ends with a reason, not with silence."""

    def test_an_actor_that_cannot_be_placed(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        """Ray itself would wait for ever: no node of the cluster has what the actor asks for."""
        nowhere: Any = fabric.CoordinatorActor.options(resources={"nowhere": 1})
        monkeypatch.setattr(fabric, "START_TIMEOUT_S", 1.5)
        monkeypatch.setattr(fabric.CoordinatorActor, "options", lambda **_: nowhere)
        with pytest.raises(FabricError, match=r"no host within .* no room .*ray status.* fewer nodes"):
            run(setup_of(Beacon), tmp_path)

    def test_a_disk_folder_that_cannot_be_made(self, tmp_path: Path) -> None:
        (tmp_path / "disk").write_text("in the way")
        with pytest.raises(FabricError, match=r"hosts could not be started: .*disk"):
            run(setup_of(Beacon), tmp_path)


@pytest.fixture
def no_ray_yet(monkeypatch: pytest.MonkeyPatch) -> None:
    """Hide the session's Ray, and keep it from being shut down: each later test would start one of its own."""
    monkeypatch.setattr(cluster_start.ray, "is_initialized", lambda: False)
    monkeypatch.setattr(cluster_start.ray, "shutdown", lambda: None)


@pytest.mark.usefixtures("no_ray_yet")
def test_a_ray_that_a_busy_machine_starts_too_slowly_is_started_again(monkeypatch: pytest.MonkeyPatch) -> None:
    tries: list[Any] = []

    def start(**_: Any) -> None:
        tries.append(None)
        if len(tries) < 3:
            raise RuntimeError("The current node timed out during startup. This could happen because ...")

    monkeypatch.setattr(cluster_start.ray, "init", start)
    with ray_cluster(None):
        assert len(tries) == 3


@pytest.mark.parametrize("address", ["127.0.0.1:1", "auto"])
@pytest.mark.usefixtures("no_ray_yet")
def test_a_cluster_that_nobody_answers_for(address: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ray would try for minutes."""
    monkeypatch.setenv("RAY_ADDRESS", "127.0.0.1:1")
    with (
        pytest.raises(FabricError, match=r"can.t join the Ray cluster at 127\.0\.0\.1:1: .*refused"),
        ray_cluster(address),
    ):
        pass


@pytest.mark.usefixtures("no_ray_yet")
def test_a_ray_that_cannot_start(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(**_: object) -> None:
        raise OSError("No space left on device")

    monkeypatch.setattr(cluster_start.ray, "init", fail)
    with pytest.raises(FabricError, match=r"No space left on device.*--fabric sim"), ray_cluster(None):
        pass
