"""Every benchmark runs at its small size, and one that can't measure says why. No test asserts a speed."""

import pytest
from msgspec.structs import replace
from support.command import splitbrain, start
from support.requirements import skip_without

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import BENCHES, SCALES, commands, load, run, sim_scale, ui
from splitbrain.benchmarks.failures import BenchmarkFailed, until_measured
from splitbrain.cluster.journal import Journal

pytestmark = pytest.mark.costly

MARKS = {
    **dict.fromkeys(("dynamo", "faults", "groups", "log", "parity", "raft", "ray"), pytest.mark.ray),
    "sim": pytest.mark.smoke,
    "instructions": [pytest.mark.slow, pytest.mark.timeout(300), skip_without("linux", "valgrind")],
    "programs": skip_without("virtual-time"),
    "servers": [pytest.mark.ray, skip_without("virtual-servers", "etcd", "redis", "postgres")],
    "sim --scale": skip_without("linux"),
}
NAMES = (*BENCHES, *(f"{name} --scale" for name in SCALES))


@pytest.mark.parametrize("name", [pytest.param(name, marks=MARKS.get(name, ())) for name in NAMES])
def test_a_benchmark_runs_at_its_small_size(name, tmp_path):
    process = start("bench", *name.split(), "--small", store=tmp_path)
    try:
        out, err = process.communicate()
    finally:
        process.terminate()
    assert process.returncode == 0, err
    assert "small size" in out


def test_a_failing_command_ends_a_benchmark_with_its_error(monkeypatch):
    monkeypatch.setattr(commands, "COMMANDS", {"show": ("show", "no-such-run")})
    said = splitbrain("bench", "commands", "--small", "--json")
    first, reason = said.document["error"].splitlines()
    assert (said.code, first) == (3, "bench commands failed: `splitbrain show no-such-run` ended with exit code 2")
    assert "no-such-run" in reason


def test_a_run_that_does_not_pass_is_reported_with_its_check(tmp_path):
    (tmp_path / "small.yaml").write_text(run.SMALL.replace("read: 99%, write: 1%", "write: 100%"))
    with pytest.raises(BenchmarkFailed, match=r"exit code 1\n  linearizable: .* nothing was tested"):
        run.time_command(tmp_path, "run", "small.yaml", "--quiet")


def test_a_server_that_does_not_start_is_reported(tmp_path):
    (tmp_path / "file").touch()
    with pytest.raises(BenchmarkFailed, match="`splitbrain ui` ended with exit code 2"), ui.served(tmp_path / "file"):
        pass


def test_a_measurement_without_data_is_repeated_for_longer():
    assert until_measured("replies", {4: 0.0}.get) == 0.0


def test_a_measurement_that_never_has_data_is_an_error():
    with pytest.raises(BenchmarkFailed, match="too few replies"):
        until_measured("replies", lambda _: None)


def test_a_window_of_writes_waits_for_a_late_election():
    setup = load.raft(3, window=1)
    setup = replace(setup, actors=(*(replace(spec, kind=Raft) for spec in setup.actors[:3]), setup.actors[3]))
    loop = sim_scale.started(setup, Journal(None, host="t", origin_ns=0), load.NoFaults())
    loop.run_until(3 * SECOND, lambda _: None)
    assert loop.nodes[3].actor.answers > 100
