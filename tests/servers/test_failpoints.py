"""Faults just before a system call of a server in virtual time."""

import shlex
from fnmatch import fnmatchcase
from random import Random
from string import ascii_letters, digits

import pytest
from support.requirements import skip_without
from support.witnessed_run import SERVE, experiment, server, witness

from splitbrain.actors.real.events import FailpointReached, ProcessExited
from splitbrain.cluster.processes.failpoints import MOST_SAMPLES, Call, Failpoint, Hits, masked
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.server_story import server_story

needs_stepper = skip_without("virtual-servers")

SAVER = """
import errno, os, sys, time
print("found", *(f"{name}={os.path.getsize(name)}" for name in sorted(os.listdir()) if name.startswith("s")))
os.system("rm -rf s*; echo old >state")
while True:
    time.sleep(0.1)
    try:
        file = os.open("s.17.tmp", os.O_WRONLY | os.O_CREAT)
        os.write(file, b"new!!"), os.fsync(file), os.close(file)
        os.unlink("state"), os.rename("s.17.tmp", "state")
        os.link("state", "second"), os.close(os.open("second", os.O_WRONLY | os.O_TRUNC)), os.unlink("second")
        os.mkdir("sub"), os.rmdir("sub")
        print("saved")
    except OSError as error:
        print(errno.errorcode[error.errno])
        if error.errno == errno.EROFS:
            os.system("kill $(cat /run/pid-*)")
"""
SYSTEM = server(run=f'"$PYTHON" -Suc {shlex.quote(SAVER)} & {SERVE}')
LEFT = {  # the call before which it is killed -> the files that it finds, with their sizes
    "create": "state=0",
    "write": "s.17.tmp=0 state=0",
    "sync": "s.17.tmp=5 state=0",
    "rename": "s.17.tmp=5",
    "link": "state=5",
    "truncate": "second=5 state=5",
    "unlink": "s.17.tmp=5 state=0",
    "mkdir": "state=0",
}
N1 = {"nodes": "n1"}


def keys(*steps, duration="1s"):
    return {"cluster": {"nodes": 1}, "system": SYSTEM, "chaos": list(steps), "duration": duration}


def kill(at_ms, **during):
    return {"at": f"{at_ms}ms", "during": during, "kill": N1, "for": "50ms"}


@pytest.mark.slow
@needs_stepper
def test_a_kill_leaves_the_effects_of_exactly_the_calls_before_it():
    steps = [kill(500 * number, call=call) for number, call in enumerate(LEFT, 1)]
    run = witness(**keys(*steps, duration=f"{500 * len(LEFT) + 400}ms"))
    assert [" ".join(line.words[1:]) for line in run.logged("n1", "found", 0.5)] == list(LEFT.values())


@pytest.mark.slow
@needs_stepper
def test_a_call_is_chosen_by_file_count_and_previous_call_and_the_story_names_it():
    step = kill(0, call="unlink", file="s*d", after={"call": "truncate"}, count=3)
    first, *_ = server_story(plan_of(experiment(**keys(step))), ())
    assert first.text == "n1 is killed after truncate of second, before unlink of second"
    assert first.time_ns / 1e9 == pytest.approx(witness(**keys()).logged("n1", "saved", 0)[2].time_s, abs=0.002)


@pytest.mark.slow
@needs_stepper
def test_a_pause_stops_all_processes_and_the_call_then_succeeds():
    run = witness(**keys({"at": "200ms", "during": {"call": "rename"}, "pause": N1, "for": "400ms"}))
    (reached,) = run.events(FailpointReached)
    assert reached.event.failpoint == "after unlink of state, before rename of s.17.tmp"
    printed = [line for line in run.lines if line.words[:2] != ["connection", "opened"]]  # its kernel still accepts
    later_s = [line.time_s - reached.time_ns / 1e9 for line in printed if line.time_s > reached.time_ns / 1e9]
    assert min(later_s) == pytest.approx(0.4, abs=0.002)
    assert not run.logged("n1", "ENOENT")


@pytest.mark.slow
@needs_stepper
def test_one_call_fails_and_a_server_that_exits_then_is_restarted():
    steps = (
        {"at": at, "during": {"call": "write", "file": "*.tmp"}, "failed_call": N1 | {"error": error}}
        for at, error in (("200ms", "ENOSPC"), ("600ms", "EROFS"))
    )
    run = witness(**keys(*steps))
    words = [line.words[0] for line in run.lines if line.time_s > 0 and line.words[0] in ("ENOSPC", "EROFS", "found")]
    assert words == ["ENOSPC", "EROFS", "found"]


@pytest.mark.slow
@needs_stepper
def test_a_server_that_was_paused_at_its_failed_call_may_still_exit():
    at_call = {"at": "200ms", "during": {"call": "write", "file": "/run/node/*.tmp"}}
    steps = at_call | {"failed_call": N1 | {"error": "EROFS"}}, at_call | {"pause": N1, "for": "6s"}
    assert len(witness(**keys(*steps, duration="7s")).logged("n1", "found", 6)) == 1


@pytest.mark.slow
@needs_stepper
@pytest.mark.parametrize(("exits_after_s", "restart_s"), [(0, 0.8), (1, 1.2)])
def test_a_server_that_exits_on_a_full_disk_restarts_when_there_is_space(exits_after_s, restart_s):
    writer = f"echo writing; while echo x >>log; do sleep 0.01; done; sleep {exits_after_s}; kill $(cat /run/pid-*)"
    chaos = [{"at": "200ms", "disk_full": N1, "for": length} for length in ("300ms", "600ms")]
    run = witness(cluster={"nodes": 1}, system=server(run=f"({writer}) & {SERVE}"), chaos=chaos, duration="2s")
    assert [line.time_s for line in run.logged("n1", "writing", 0.1)] == pytest.approx([restart_s], abs=0.1)
    assert not any(isinstance(seen.event, ProcessExited) for seen in run.recording.events)


@pytest.mark.slow
@needs_stepper
def test_a_full_disk_excuses_no_exit_of_a_server_that_did_not_write():
    system = server(run=f"(sleep 0.7; kill $(cat /run/pid-*)) & {SERVE}")
    run = witness(cluster={"nodes": 1}, system=system, chaos=[{"at": "0s", "disk_full": N1}], duration="1s")
    assert any(isinstance(seen.event, ProcessExited) for seen in run.recording.events)


@pytest.mark.costly
@needs_stepper
def test_time_passes_while_a_server_retries_a_write_to_a_full_disk():
    system = server(run=f"(sleep 0.3; until echo x >>log; do :; done 2>/dev/null; echo written) & {SERVE}")
    chaos = [{"at": "0s", "disk_full": N1, "for": "600ms"}]
    (line,) = witness(cluster={"nodes": 1}, system=system, chaos=chaos, duration="1s").logged("n1", "written")
    assert line.time_s == pytest.approx(0.6, abs=0.01)


@pytest.mark.slow
@needs_stepper
def test_the_step_after_a_kill_hits_the_recovery_of_its_server():
    stop = {"kill": N1, "for": "50ms"}
    step = {"at": "100ms", "sequence": [stop, {"during": {"call": "mkdir"}, **stop}]}
    run = witness(cluster={"nodes": 3}, system=server(run=f"mkdir a; rmdir a; {SERVE}"), chaos=[step], duration="1s")
    assert (len(run.recording.faults), list(run.recording.skipped)) == (2, [])


@pytest.mark.slow
@needs_stepper
@pytest.mark.parametrize(("count", "answered"), [(1, 0), (3, 2)])
def test_what_was_sent_before_a_loss_of_power_arrives(count, answered):
    step = {"at": "0s", "during": {"call": "send", "to": "client", "count": count}, "power_loss": N1}
    history = witness(nodes=1, chaos=[step]).recording.history
    assert sum(operation.server is not None and operation.error is None for operation in history) == answered


@pytest.mark.slow
@needs_stepper
def test_a_call_that_never_comes_is_an_error_and_changes_nothing():
    run = witness(**keys(kill(0, call="rename", file="other"), kill(0, call="rename", count=9, within="200ms")))
    assert [skipped.error for skipped in run.recording.skipped] == [True, True]
    assert run.lines == witness(**keys()).lines


@pytest.mark.slow
@needs_stepper
def test_a_step_may_wait_at_the_end_only_if_it_has_been_injected_before():
    never = {"at": "0s", "sequence": [{"during": {"call": "rename", "file": "other"}, "kill": N1}]}
    recurs = {"at": "0s", "repeat": 99, "during": {"call": "rename"}, "pause": N1, "for": "1ms"}
    skipped = witness(**keys(never, recurs)).recording.skipped
    assert {one.fault: one.error for one in skipped} == {"kill": True, "pause": False}


@pytest.mark.slow
@needs_stepper
def test_a_trial_has_its_failpoints():
    failpoints = try_document(experiment(**keys(kill(500, call="mkdir")))).failpoints
    hits = failpoints[Failpoint(Call("rename", "s.*.tmp"), Call("unlink", "state"))]
    assert hits.by_node == {"n1": hits.count}
    assert hits.count == len(witness(**keys(kill(500, call="mkdir"))).logged("n1", "saved", 0)) + 1
    assert any(failpoint.is_recovering and failpoint.previous is None for failpoint in failpoints)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("system", "step", "message"),
    [
        (server(clock="real"), kill(0, call="write"), "set `clock: virtual`"),
        (server(strict_files=False), kill(0, call="write"), "strict_files: true"),
        ("raft", kill(0, call="write"), "only real servers"),
        (server(), kill(0, call="read"), "rename"),
        (server(), kill(0, call="send", file="x"), "a send has no file"),
        (server(), kill(0, call="sync", after={"call": "write", "to": "client"}), "only a send"),
        (server(), kill(0, call="write", count=0), "1"),
        (server(), kill(0) | {"during": "rename"}, "{call: rename}"),
        (server(), {"at": "0s", "during": {"call": "send"}, "pause": {"nodes": "clients"}}, "only clients"),
        (server(), {"at": "0s", "failed_call": N1}, "name the call"),
        (server(clock="real"), {"at": "0s", "during": {"call": "sync"}, "failed_call": N1}, "set `clock: virtual`"),
    ],
)
def test_a_step_that_cannot_work_gets_one_error(system, step, message):
    with pytest.raises(InvalidFile) as raised:
        plan_of(experiment(system=system, chaos=[step]))
    (problem,) = raised.value.problems
    assert message in problem.message


@pytest.mark.parametrize(
    ("path", "pattern"),
    [
        ("member/wal/0000000000000000-00000000000000a1.wal", "member/wal/*.wal"),
        ("version-2/log.10000002f", "version-*/log.*"),
        ("temp-rewriteaof-bg-312.aof", "temp-rewriteaof-bg-*.aof"),
        ("ib_logfile0", "ib_logfile*"),
        ("tmpk_3jx9ab", "tmp*"),
        ("state.XqzbTe", "state.*"),
        ("stateXq3bTe", "state*"),
        (".tmpa7Bc91", ".tmp*"),
        ("CURRENTXqzbTe", "CURRENT*"),
        ("_js_/S-R3F-Rz4inaxW/tav.idx", "_js_/S-*/tav.idx"),
        ("Backup/currentEpoch.LOG0001", "Backup/currentEpoch.LOG*"),
        ("tmplafstap2", "tmp*"),
        ("a[b]/CURRENT", "a[[]b]/CURRENT"),
    ],
)
def test_a_masked_name_has_no_numbers_and_matches_the_name(path, pattern):
    assert masked(path) == pattern
    assert fnmatchcase(path, pattern)


@pytest.mark.parametrize("length", [6, 8, 10, 22])
def test_most_random_names_have_the_same_pattern(length):
    rng = Random(length)
    names = ("".join(rng.choices(ascii_letters + digits, k=length)) for _ in range(500))
    assert sum(masked(f"group-{name}") == "group-*" for name in names) > 400


def test_the_samples_of_hits_are_few_and_evenly_spread():
    hits = Hits()
    for time_ns in range(1000):
        hits.add(time_ns, "n1")
    assert MOST_SAMPLES / 2 <= len(hits.samples) <= MOST_SAMPLES
    assert [time_ns for time_ns, _ in hits.samples] == list(range(0, 1000, hits.stride))
