"""Real servers in virtual time: the setting, the boot, what a run keeps, and the commands that repeat it."""

import json
import os
import re
import secrets
import signal
import tempfile
from pathlib import Path

import pytest
from support.command import ended
from support.command import splitbrain as command
from support.debugging import Player, session_of
from support.fabrics.processes import processes_marked
from support.real_servers import start_unprivileged
from support.requirements import skip_without
from support.waiting import until
from support.witnessed_run import SERVE, experiment, server, witness

import splitbrain
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.virtual.network import NodeNetwork
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.target import opened_target

pytestmark = [pytest.mark.costly, skip_without("virtual-servers")]

KILL = [{"at": "300ms", "kill": {"nodes": "n1"}, "for": "200ms"}]


def written(folder, **keys):
    (folder / "witness.yaml").write_text(json.dumps(experiment(**keys)))
    return folder / "witness.yaml"


def stored(folder, **keys):
    (run,) = splitbrain.run(experiment(**keys), store=folder).runs
    return run


def test_only_a_virtual_clock_is_in_the_plan():
    real, virtual = (plan_of(experiment(system=server(clock=clock))) for clock in ("real", "virtual"))
    assert (real.fabric, real.system.settings.get("clock")) == ("ray", None)
    assert (virtual.fabric, virtual.system.settings["clock"]) == ("sim", "virtual")


@pytest.mark.parametrize(
    ("keys", "options", "remedy"),
    [
        ({}, ["--fabric", "ray"], "leave out --fabric ray"),
        ({"services": {"app": server(), "db": server(clock="real")}}, [], "set `clock: virtual` for db too"),
    ],
)
def test_no_clock_stands_in_for_the_other(tmp_path, keys, options, remedy):
    said = command("run", written(tmp_path, **keys), *options)
    assert (said.code, said.err.count(remedy)) == (2, 1), said.err


@pytest.mark.slow
def test_a_seed_repeats_the_run():
    first, again, other = (witness(seed=seed, chaos=KILL) for seed in (1, 1, 2))
    assert (first.digest, first.lines) == (again.digest, again.lines)
    assert first.digest != other.digest


@pytest.mark.slow
def test_the_digest_covers_the_log():
    one, other = (witness(nodes=1, system=server(run=f"echo {word}; {SERVE}")) for word in "ab")
    assert list(one.recording.history) == list(other.recording.history)
    assert one.digest != other.digest


def test_an_application_starts_after_the_bootstrap_of_its_database_and_needs_it():
    bootstrap = "test -e tried || { touch tried; exit 1; }; echo bootstrapped"
    services = {"app": {"nodes": 1} | server(after=["db"]), "db": {"nodes": 1} | server(bootstrap=bootstrap)}
    run = witness(services=services, duration="3s", chaos=[{"at": "1s", "pause": {"nodes": "db1"}, "for": "1s"}])
    (database,), (bootstrapped,) = run.logged("db1", "started"), run.logged("db1", "bootstrapped")
    assert database.time_s + 0.5 <= bootstrapped.time_s <= run.logged("app1", "started")[0].time_s <= 0
    answers_s = [operation.return_ns / 1e9 for operation in run.recording.history if operation.outcome == "ok"]
    assert min(answers_s) < 1 < 2 < max(answers_s)
    assert not any(1.01 < time_s < 2 for time_s in answers_s)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("settings", "reason"),
    [
        ({"setup": "echo no space; exit 4"}, "exited with status 4. logs/n1.log ends with:\nno space"),
        ({"run": "sleep 0.1"}, "n1 ended before the run: `sleep 0.1` exited with status 0"),
        ({"run": "sleep 9", "ready_within": "1s"}, "n1 was not ready within 1 s (ready_within). Its probe raised"),
        ({"bootstrap": "no-such-program"}, "`bootstrap` exited with status 127"),
    ],
)
def test_a_server_that_fails_to_start_ends_the_run(tmp_path, settings, reason):
    run = stored(tmp_path, nodes=1, system=server(**settings), chaos=KILL, final={"wait": "1s"})
    assert reason in run.verdicts["servers-up"].reason
    assert (len(run.recording().history), len(run.recording().faults)) == (0, 0)


def test_a_server_that_hangs_at_its_restart_fails_the_run_which_keeps_its_files(tmp_path):
    once = f"test -e ran && sleep 99; echo yes >ran; {SERVE}"
    system = server(run=once, restart_within="500ms", version="echo 1.2")
    run = stored(tmp_path, nodes=1, system=system, chaos=KILL, duration="2s")
    assert "(restart_within)" in run.verdicts["servers-up"].reason
    assert (run.stored.path / "nodes/n1/ran").read_text() == "yes\n"
    assert (run.stored.path / "logs/n1.version").read_text() == "1.2\n"
    assert (run.stored.path / "logs/n1.log").read_text().endswith("[splitbrain: restarted at 0.5 s]\n")


@pytest.mark.slow
def test_a_wipe_empties_the_temporary_folder_but_spares_the_files_of_the_machine():
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        (users := Path(folder, "file")).write_text("kept")
        system = server(run=f"echo found $(cat {users} /tmp/own); echo own >/tmp/own; {SERVE}")
        run = witness(nodes=1, system=system, chaos=[*KILL, {"at": "700ms", "wipe": {"nodes": "n1"}, "for": "100ms"}])
    assert [line.words[1] for line in run.logged("n1", "found")] == ["kept", "keptown", "kept"]


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill", "power_loss"])
def test_a_scripted_run_replays(tmp_path, fault):
    with splitbrain.simulate(experiment(nodes=1), store=tmp_path) as simulation:
        simulation.run_until("300ms")
        before = simulation.inspect("n1")
        simulation.clock_jump(nodes="n1", by="1s")
        killed = getattr(simulation, fault)(nodes="n1")
        simulation.run_until("500ms")
        assert (before.up, simulation.inspect("n1").up) == (True, False)
        killed.heal()
        run = simulation.finish()
    assert (run.stored.path / "logs/n1.log").read_text().count("restarted at 0.5 s") == 1
    said = command("replay", run.stored.path)
    assert said.code == 0, said
    assert "the same run" in said.out


def test_a_scripted_run_leaves_the_caller_its_cores_and_keeps_its_files_if_it_fails(tmp_path):
    cores = os.sched_getaffinity(0)
    failing = experiment(nodes=1, system=server(setup="echo yes >ran"), expect=["ok < 1"])
    with splitbrain.simulate(failing, store=tmp_path) as simulation:
        simulation.run_until("300ms")
        assert os.sched_getaffinity(0) == cores
        run = simulation.finish()
    assert os.sched_getaffinity(0) == cores
    assert (run.stored.path / "nodes/n1/ran").read_text() == "yes\n"


def test_the_debugger_shows_connections_and_no_idle_step(tmp_path):
    with session_of(written(tmp_path, nodes=1, chaos=KILL)) as session:
        view, steps = session.view(1, 1), session.run.capture.window
        labels = [view.row(step.index + 1)["label"][0] for step in steps if step.received]
        assert labels[:3] == ["connect", "accept", "data"]
        assert labels.count("accept") <= labels.count("connect")
        assert {"close", "reset"} <= set(labels)
        of_server = [step for step in steps if (step.node, step.kind) == (0, "timer")]
        assert {bool(step.sent or step.events or step.stderr) for step in of_server} == {True}


def test_the_debugger_shows_the_log_of_each_step(tmp_path):
    with session_of(written(tmp_path, nodes=1, chaos=KILL)) as session:
        view = session.view(1, 1)
        assert any("started" in view.details(step)["stderr"] for step in range(1, session.run.capture.count))
        with pytest.raises(BadRequest, match="real servers exchange packets"):
            Player(session, 1)


def test_the_debugger_asks_before_it_starts_a_built_in_server(tmp_path):
    file = written(tmp_path, system={"etcd": {"clock": "virtual"}})
    with pytest.raises(BadRequest, match="ui --trust"), opened_target(file, is_trusted=False):
        pass


@pytest.mark.parametrize("method", ["put_packet", "on_frame"])
def test_a_bug_in_the_emulation_is_the_fabrics(monkeypatch, method):
    monkeypatch.setattr(NodeNetwork, method, lambda: None)
    with pytest.raises(FabricError, match=r"the emulation of .. has failed: TypeError"):
        witness(nodes=1)


@pytest.mark.slow
def test_a_replay_shows_packets_in_words(tmp_path):
    run = stored(tmp_path, nodes=1, workload={"register": {"clients": 1, "rate": "200/s"}})
    said = command("replay", run.stored.path, "--until", "1s", "--node", "n1")
    assert re.search(r'c1: TCP \d+ > \d+ \d+ B "', said.out), said
    assert "Packet(" not in said.out


@pytest.mark.slow
def test_a_replay_may_stop_at_a_line_of_the_log(tmp_path):
    run = stored(tmp_path, nodes=1, chaos=[{"at": "500ms", "command": {"nodes": "n1", "run": "seq 99"}}])
    said = command("replay", run.stored.path, "--around", "500ms")
    assert (said.code, "n1 logs" in said.out.splitlines()[-1]) == (0, True), said


def test_no_process_outlives_an_error():
    mark = secrets.token_hex(8)
    chaos = [{"at": "100ms", "command": {"nodes": "n1", "run": "kill -KILL 2"}}]  # the node's first process
    with pytest.raises(FabricError, match="a command has killed it"):
        witness(system=server(variables=[f"MARK={mark}"]), chaos=chaos)
    assert not processes_marked(mark)


@pytest.mark.slow
@pytest.mark.parametrize(("number", "code"), [(signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)])
@pytest.mark.parametrize("then", [SERVE, "sleep 9999999"], ids=["running", "starting"])
def test_nothing_outlives_the_command(tmp_path, then, number, code):
    mark = f"splitbrain-test-{secrets.token_hex(8)}"
    files = [f"{folder}/{mark}" for folder in ("/tmp", "/var/tmp", "/run", "/dev/shm")]
    untidy = f"touch {' '.join(files)}; (trap '' HUP INT TERM; sleep 0.5; setsid sleep 1000001) & {then}"
    file = written(
        tmp_path, nodes=1, system=server(run=untidy, variables=[f"MARK={mark}"], ready_within="9h"), duration="9h"
    )
    driver = start_unprivileged("run", file, "--quiet", folder=tmp_path, MARK=mark)
    try:
        until(lambda: any(one.startswith("sleep 1000001") for one in processes_marked(mark).values()), "the daemon")
    finally:
        os.killpg(driver.pid, number)
        said = ended(driver)
    assert said.code == code, said
    until(lambda: not processes_marked(mark), "the end of all processes")
    assert not any(map(os.path.exists, files))
