"""The setting `restart`, and the names of services, with both clocks."""

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain as command
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without
from support.search import sized
from support.shell_servers import write_experiment
from support.witnessed_run import SERVE, experiment, server, witness

import splitbrain
from splitbrain.actors.real.addresses import address_of
from splitbrain.actors.real.events import ProcessRestarted
from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.checkers.internal.servers_up import servers_up
from splitbrain.experiments.measure.recording import of_kinds

virtual = skip_without("virtual-servers")

COUNT = "echo >>starts; starts=$(wc -l <starts); echo start"
EXITS_ONCE = f"{COUNT}; test $starts = 1 && sleep 0.5 && echo exit && exit 3; exec sleep 99"


@virtual
@pytest.mark.slow
@settings(max_examples=sized(2, search=10), deadline=None)
@given(st.sampled_from(["kill", "crash", "pause", "power_loss"]), st.integers(550, 750), st.integers(10, 900))
@example("pause", 600, 800)
@example("kill", 600, 50)
def test_a_server_starts_once_after_its_exit_and_never_while_a_fault_holds_it(fault, at_ms, for_ms):
    chaos = [{"at": f"{at_ms}ms", fault: {"nodes": "n1"}, "for": f"{for_ms}ms"}]
    system = server(run=[SERVE, EXITS_ONCE], restart="500ms", sync_at_start=True)
    run = witness(nodes=1, system=system, chaos=chaos, duration="2s")
    (exited,), healed_s = run.logged("n1", "exit"), (at_ms + for_ms) / 1000
    expected_s = max(healed_s, exited.time_s + 0.5) if fault == "pause" else healed_s
    assert [line.time_s for line in run.logged("n1", "start")[1:]] == [pytest.approx(expected_s, abs=0.03)]


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@virtual
@pytest.mark.parametrize(
    ("commands", "is_valid", "text"),
    [
        ([SERVE, EXITS_ONCE], True, "n1 ended with status 3, after exit"),
        (f"{COUNT}; test $starts = 2; {SERVE}", True, "n1 ended with status 1 before the run"),
        pytest.param(
            f"{COUNT}; test $starts = 1; ({SERVE}) & sleep 0.5", False, "n1 ended with status 1", marks=pytest.mark.slow
        ),
        pytest.param("exit 4", False, "n1 exits 6 times", marks=pytest.mark.slow),
        pytest.param("exit 0", False, "n1 exits 6 times", marks=pytest.mark.slow),
    ],
    ids=["once", "before the run", "for ever", "never ready", "a daemon"],
)
def test_exits_are_shown_and_fail_only_a_server_that_keeps_exiting(tmp_path, commands, is_valid, text):
    (run,) = splitbrain.run(experiment(nodes=1, system=server(run=commands, restart="200ms")), store=tmp_path).runs
    assert run.verdicts["servers-up"].valid is is_valid
    assert text in " ".join(command("show", "@last", store=tmp_path).out.split())


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(("later", "is_valid"), [("exec sleep 99", True), ("exit 0", True), ("exit 3", False)])
def test_the_verdict_on_a_worker_does_not_depend_on_when_the_run_ends(later, is_valid):
    work = f"{COUNT}; sleep 0.3; test $starts -gt 3 && {later}; exit 3"
    services = {"app": server(), "worker": {"server": {"run": work, "restart": "200ms"}}}
    run = witness(services=services, duration="4s").recording
    for end_ns in range(2500 * MS, 4000 * MS, 50 * MS):
        shorter = replace(run, end_ns=end_ns, events=[seen for seen in run.events if seen.time_ns <= end_ns])
        assert servers_up(shorter).valid is is_valid


@pytest.mark.costly
@virtual
def test_the_name_of_a_service_has_the_addresses_of_all_its_servers():
    look_up = "getent ahostsv4 db | sed -n 's/\\(.*\\) STREAM.*/address \\1/p'"
    run = witness(services={"db": {"nodes": 2, **server(run=f"{look_up}; {SERVE}")}}, duration="100ms")
    assert {line.words[1] for line in run.logged("db2", "address")} == {address_of(0), address_of(1)}


@needs()
@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_in_real_time_servers_restart_before_and_during_the_run_unless_killed(tmp_path):
    serve = f"{COUNT}; test $starts != 1; touch up; until rm stop 2>/dev/null; do sleep 0.05; done; exit 3"
    chaos = [
        {"at": "100ms", "command": {"nodes": "all", "run": "touch stop"}},
        {"at": "1s", "kill": {"nodes": "n2"}, "for": "3s"},
    ]
    file = write_experiment(tmp_path, serve, {"restart": "2s"}, chaos=chaos, duration="8s")
    said = run_unprivileged("run", file, "--json", folder=tmp_path)
    assert said.code == 0, said.out + said.err
    run = splitbrain.load_run(said.document["runs"][0]["dir"])
    assert sorted(seen.node for seen in of_kinds(run.recording().events, ProcessRestarted)) == [0, 0, 1]
    for name in ("n1", "n2"):
        assert (run.stored.path / f"logs/{name}.log").read_text().splitlines().count("start") == 3
