"""Each fault of the disk, as a server in virtual time sees it."""

import shlex

import pytest
from support.requirements import skip_without
from support.witnessed_run import SERVE, server, witness

pytestmark = [pytest.mark.costly, skip_without("virtual-servers")]

WRITER = """
import errno, os, time
synced, unsynced = (os.open(name, os.O_RDWR | os.O_CREAT | os.O_APPEND) for name in ("synced", "unsynced"))
def size(file): return os.fstat(file).st_size
print("found", size(synced), size(unsynced), len(os.read(synced, 9999).replace(b"x", b"")))
while True:
    began_s = time.monotonic()
    try:
        os.write(unsynced, b"x" * 40960), os.write(synced, b"x")
        print("wrote", size(synced), size(unsynced))
        os.fsync(synced)
        print("synced", size(synced), time.monotonic() - began_s)
    except OSError as error:
        print(errno.errorcode[error.errno])
    time.sleep(0.05)
"""
STEPS = {  # one in each second, from 1 s on
    "slow": {"slow_fsync": {"nodes": "n1", "time": "100ms"}},
    "failed": {"failed_fsync": {"nodes": "n1"}},
    "full": {"disk_full": {"nodes": "n1"}},
    "crash": {"crash": {"nodes": "n1"}},
    "all": {"power_loss": {"nodes": "n1"}},
    "part": {"power_loss": {"nodes": "n1", "lose": "part"}},
    "during": {"power_loss": {"nodes": "n1"}, "during": "sync"},
    "rot": {"bit_rot": {"nodes": "n1", "files": "synced"}},
    "after rot": {"power_loss": {"nodes": "n1"}},
}
SECOND_OF = {name: second for second, name in enumerate(STEPS, 1)}


@pytest.fixture(scope="module")
def run():
    return witness(
        cluster={"nodes": 1, "fsync": "4ms"},
        system=server(run=f'"$PYTHON" -Suc {shlex.quote(WRITER)} & {SERVE}'),
        chaos=[{"at": f"{SECOND_OF[name]}s", "for": "400ms", **step} for name, step in STEPS.items()],
        duration=f"{len(STEPS) + 1}s",
    )


def last(run, word, before_s):
    return [float(number) for number in run.logged("n1", word, to_s=before_s)[-1].words[1:]]


def before(run, step, word):
    return last(run, word, SECOND_OF[step] + 0.3)


def found_after(run, step):
    """The sizes of the synced and of the unsynced file at the restart, and the number of wrong bytes."""
    (line,) = run.logged("n1", "found", SECOND_OF[step], SECOND_OF[step] + 1)
    return [int(number) for number in line.words[1:]]


def test_a_sync_takes_the_modelled_time_and_that_of_the_fault(run):
    times_s = [last(run, "synced", SECOND_OF["slow"] + after_s)[1] for after_s in (0, 0.3, 0.9)]
    assert times_s == pytest.approx([0.004, 0.104, 0.004], abs=0.0005)


@pytest.mark.parametrize(("step", "error"), [("failed", "EIO"), ("full", "ENOSPC")])
def test_calls_fail_until_the_heal(run, step, error):
    start_s = SECOND_OF[step]
    assert len(run.logged("n1", error)) == len(run.logged("n1", error, start_s, start_s + 0.41)) > 5
    assert run.logged("n1", "synced", start_s + 0.4, start_s + 0.5)


def test_a_server_that_continues_after_a_failed_sync_is_not_restarted(run):
    assert not run.logged("n1", "found", SECOND_OF["failed"], SECOND_OF["failed"] + 1)


@pytest.mark.slow
@pytest.mark.parametrize(("exit_after_s", "restart_s"), [(0, 0.7), (1, 1.3)])
def test_a_server_that_exits_at_a_failed_sync_restarts_from_what_was_durable(exit_after_s, restart_s):
    exits = WRITER.replace("print(errno.errorcode[error.errno])", f"time.sleep({exit_after_s}); raise")
    run = witness(
        cluster={"nodes": 1},
        system=server(run=[f'exec "$PYTHON" -Suc {shlex.quote(exits)}', SERVE]),
        chaos=[{"at": "300ms", "for": "400ms", **STEPS["failed"]}, {"at": "2s", "for": "100ms", **STEPS["all"]}],
        duration="2500ms",
    )
    (found,) = run.logged("n1", "found", restart_s, restart_s + 0.2)
    assert int(found.words[1]) == last(run, "wrote", restart_s)[0] - 1


def test_a_crash_keeps_unsynced_writes(run):
    assert found_after(run, "crash") == [*before(run, "crash", "wrote"), 0]


def test_a_loss_of_power_keeps_only_synced_writes(run):
    assert found_after(run, "all") == [before(run, "all", "synced")[0], 0, 0]


def test_a_partial_loss_keeps_some_blocks(run):
    assert 0 < found_after(run, "part")[1] < before(run, "part", "wrote")[1]


def test_a_loss_during_a_sync_loses_its_write(run):
    assert found_after(run, "during")[0] == before(run, "during", "wrote")[0] - 1


def test_rot_outlasts_a_loss_of_power(run):
    assert [found_after(run, step)[2] for step in ("during", "rot", "after rot")] == [0, 1, 1]
