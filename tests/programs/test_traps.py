"""Mistakes that a runner of programs easily makes, and that make it accuse a correct program or pass a wrong one."""

import os
import re
import time

import pytest
from support import moody, store_runs, workload_runs
from support.command import splitbrain
from support.requirements import skip_without
from support.toolchains import needs_stepper
from support.waiting import until

from splitbrain.actors.programs.process import Launch
from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.processes.program import FreeProcess, start_process
from splitbrain.experiments.measure.checkers.history.counter import counter
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.run.trial import Trial
from splitbrain.experiments.tools.search.counterexample.shrink import shrink

pytestmark = pytest.mark.costly


@needs_stepper
def test_1_servers_count_from_n0_everywhere(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    chaos = [{"at": "100ms", "pause": {"nodes": "n0"}, "for": "50ms"}]
    outputs = [splitbrain("run", moody.write(tmp_path, chaos=chaos, record="messages")).out]
    for arguments in (
        ["show", "@last"],
        ["trace", "@last"],
        ["trace", "@last", "--to", "otlp"],
        ["replay", "@last", "--until", "120ms"],
        ["sql", "select distinct name from events"],
    ):
        outputs.append(splitbrain(*arguments).out)
    splitbrain("report", "@last", "--out", "page.html")
    splitbrain("export", "@last", "--to", "csv", "--table", "events", "--out", "events.csv")
    outputs += [(tmp_path / name).read_text() for name in ("page.html", "events.csv")]
    assert [{"n0", "n2"} & set(re.findall(r"\bn\d+\b", output)) for output in outputs] == [{"n0"}] * len(outputs)


def shrunk_if(fails):
    """Shrinks a broadcast that fails whenever `fails(document)` says so. Also returns all documents that were tried."""
    tried, document = [], moody.experiment(clock="virtual", duration="8s", final={"wait": "7s"}, check=["final-reads"])
    document["cluster"]["nodes"], document["workload"]["broadcast"]["topology"] = 5, "line"
    document["chaos"] = [{"at": "1s", "partition": {"isolate": ["n3"]}, "for": "2s"}]

    def try_document(candidate, *, with_digest):
        tried.append(candidate)
        reasons = {"final-reads": "lost"} if fails(candidate) else {}
        counts = {"faults": 0, "messages": 0, "operations": 0}
        return Trial(violated=frozenset(reasons), reasons=reasons, digest="", wall_s=0, **counts)

    return shrink(document, violation="final-reads", try_document=try_document), tried


def test_2_the_shrinker_keeps_the_topology_the_settling_time_and_the_clock():
    shrunk, tried = shrunk_if(lambda _: True)
    assert (shrunk.document["cluster"]["nodes"], shrunk.faults_after, shrunk.document["final"]) == (
        1,
        0,
        {"wait": "7s"},
    )
    for document in tried:
        workload = document["workload"]["broadcast"]
        assert (workload["topology"], workload["timeout"], document["system"]) == ("line", "300ms", tried[0]["system"])
    assert {document["final"]["wait"] for document in tried} == {"7s", "42s"}


def test_2_the_shrinker_undoes_changes_that_fail_only_for_lack_of_time():
    shrunk, _ = shrunk_if(lambda document: document["final"]["wait"] == "7s" or document["cluster"]["nodes"] == 5)
    assert (shrunk.document["cluster"]["nodes"], shrunk.faults_after, shrunk.longer_wait) == (5, 0, "42s")


@needs_stepper
def test_3_the_final_read_of_every_server_counts(tmp_path):
    verdict = workload_runs.run("broadcast", "skips-n0", tmp_path).verdicts["final-reads"]
    assert re.match(r"lost: n0 at 11.0\d\d s lacks \d+, which n[12] acknowledged at 0\.", verdict.reason)
    assert verdict.valid is False


@needs_stepper
def test_3_a_counter_may_lag_until_its_final_reads(tmp_path):
    cluster = {"nodes": 3, "latency": {"distribution": "constant", "mean": "500ms"}}
    done = workload_runs.run("g-counter", "none", tmp_path, cluster=cluster)
    assert counter(done.recording().history).valid is False
    assert done.verdicts["g-counter"].valid is True


@needs_stepper
def test_4_errors_20_and_22_of_a_compare_do_not_say_what_it_found(tmp_path):
    done = store_runs.run("lin-kv", "conflict", tmp_path)
    errors = {operation.error for operation in recording_of(done.stored).history if operation.function == "cas"}
    assert errors == {None, "refused: error 20", "refused: error 22"}
    assert done.verdicts["linearizable"].valid is True


@needs_stepper
def test_5_the_callers_environment_does_not_reach_a_program(tmp_path, monkeypatch):
    first = moody.run(tmp_path, env={"MINE": "1"})
    monkeypatch.setenv("UNRELATED", "x" * 1000)
    second = moody.run(tmp_path, env={"MINE": "1"})
    variables = set(moody.log_of(second, "n0").splitlines()[0].split()[4:])
    assert {"MINE", "PATH"} <= variables <= {"MINE", "PATH", "HOME", "LANG", "LC_CTYPE"}  # Python may set the last
    assert first.stored.summary.digest == second.stored.summary.digest


@pytest.mark.parametrize("clock", moody.CLOCKS)
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*:DeprecationWarning")
@skip_without("linux")
def test_6_a_program_ends_though_a_forked_process_holds_its_pipes(clock, tmp_path):
    process = start_process(Launch(f"sh -c 'read line; true' {tmp_path}", clock, seed=1), None)
    process.step(0, 0, b"")
    reader, writer = os.pipe()
    if (fork := os.fork()) == 0:
        os.read(reader, 1)
        os._exit(0)
    try:
        until(lambda: moody.processes_with(tmp_path))
        process.kill()
        assert moody.processes_with(tmp_path) == []
    finally:
        os.write(writer, b"x")
        os.waitpid(fork, 0)
        os.close(reader)
        os.close(writer)


@pytest.fixture
def busy_machine(monkeypatch):
    """Stalls the loop for 250 ms at its tenth step in real time."""
    step, steps = FreeProcess.step, iter(range(10**9))

    def late_step(*arguments):
        time.sleep(0.25 * (next(steps) == 10))
        return step(*arguments)

    monkeypatch.setattr(FreeProcess, "step", late_step)


@needs_stepper
@pytest.mark.usefixtures("busy_machine")
def test_7_both_clocks_inject_the_same_faults_though_the_loop_is_late(tmp_path):
    chaos = [{"at": f"{ms}ms", "partition": {"isolate": "random"}, "for": "40ms"} for ms in range(50, 500, 50)]
    virtual, real = (
        [(fault.nodes, fault.injected_ns, fault.healed_ns) for fault in done.recording().faults]
        for done in (moody.run(tmp_path, clock=clock, chaos=chaos) for clock in ("virtual", "real"))
    )
    assert len(virtual) == len(chaos)
    assert real == virtual


@pytest.mark.usefixtures("busy_machine")
def test_8_real_time_reports_the_lag_of_the_loop(tmp_path):
    summary = moody.run(tmp_path, clock="real").stored.summary
    longest_ms = re.search(r"and ([\d,.]+) ms at most; the machine was busy", summary.notes[0])[1]
    assert float(longest_ms.replace(",", "")) > 100
    assert summary.too_small


@needs_stepper
@pytest.mark.slow
def test_9_a_message_storm_is_stopped_and_explained(tmp_path):
    done = moody.run(tmp_path, "storm", cluster={"nodes": 3}, duration="1h")
    verdict = done.verdicts["servers-up"]
    assert verdict.valid is False
    assert re.search(r'n\d is in a message storm.*n\d sent it {"type":"broadcast".* times\. Forward', verdict.reason)
    assert done.stored.summary.virtual_s < 1


@needs_stepper
@pytest.mark.slow
def test_9_retries_that_a_pause_has_held_back_are_no_storm(tmp_path):
    pause = [{"at": "100ms", "pause": {"nodes": "n0"}, "for": "6s"}]
    done = moody.run(tmp_path, "retries", chaos=pause, duration="6500ms")
    assert done.verdicts["servers-up"].valid is True
    assert done.recording().traffic.sent > 12_000


@needs_stepper
def test_10_a_client_stays_with_one_server_and_a_line_keeps_its_source(tmp_path):
    workload = {"broadcast": {"clients": 6, "rate": "200/s"}}
    done = moody.run(tmp_path, "forwarded", workload=workload, cluster={"nodes": 3})
    logs = [moody.log_of(done, node) for node in ("n0", "n1", "n2")]
    clients = [set(re.findall(r"request from (c[1-9]\d*)", log)) for log in logs]
    assert all(clients)
    assert sum(map(len, clients)) == len(set().union(*clients))
    assert "hello from c1" in logs[1]
    assert done.verdicts["servers-up"].valid is True


@pytest.mark.parametrize("fault", ["crash", "duplicate"])
def test_10_a_mix_has_no_fault_beyond_the_model_of_programs(fault, tmp_path):
    def faults_in(**more):
        file = moody.write(tmp_path, chaos={"mixes": ["everything"], **more}, duration="60s", cluster={"nodes": 5})
        return {step.fault for step in every_step(plans_of(str(file), tmp_path, Changes()).plans[0].chaos)}

    assert fault in faults_in(beyond_fault_model=True) - faults_in()
