"""A call of the user's code that does not return is named, and ended only by an interrupt, a deadline or its memory."""

import signal
import sys
import threading
import time

import pytest
from support.stores.listing import runs

import splitbrain
from splitbrain.cluster.engine import drive
from splitbrain.cluster.guard import watchdog
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.tools.search.explore import exploring
from splitbrain.experiments.tools.search.explore.search import Limits
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.hunt import hunting, search, stopped
from splitbrain.experiments.tools.search.hunt.hunt_problems import problems_of
from splitbrain.experiments.tools.search.hunt.real_runs import RealRuns

pytestmark = pytest.mark.timeout(60)

STORE = """\
import queue, time
from splitbrain.nodes import Actor, Reply, Request

class Store(Actor):
    def on_request(self, client, request):
        {body}
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    handlers = {{Request: on_request}}
"""
FILE = """\
name: store
cluster: {nodes: 1}
system: {use: store.py:Store}
workload: {register: {clients: 1, rate: 10/s, mix: {read: 100%}}}
duration: 200ms
chaos: []
check: [linearizable]
"""
LOOP = "while True: pass"
ENDLESS = {
    "loop": LOOP,
    "queue": "queue.Queue().get()",
    "returns": "try: time.sleep(1000)\nexcept: return",
    "catches": "while True:\n  try:\n    while True:\n      try: time.sleep(1)\n      except: pass\n  except: pass",
}
NAMED = "n1 has not returned from on_request for "


@pytest.fixture(autouse=True)
def _short_waits(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    for name, value in (("SAMPLE_EVERY_S", 0.01), ("NAME_AFTER_S", 0.05), ("END_AFTER_S", 0.02)):
        monkeypatch.setattr(watchdog, name, value)
    monkeypatch.setattr(sys.modules["pytest_splitbrain"], "terminals", [])
    state = process_state()
    yield
    assert process_state() == state


def process_state():
    threads = [thread for thread in threading.enumerate() if thread.name == "watchdog"]  # others' may end any time
    return threads, sys.gettrace(), signal.getsignal(signal.SIGINT), signal.getsignal(watchdog.WAKE)


def file_with(folder, body):
    (folder / "store.py").write_text(STORE.format(body=body.replace("\n", "\n        ")))
    (folder / "store.yaml").write_text(FILE)
    return folder / "store.yaml"


def once_named(monkeypatch, act):
    """Act when the first handler is named. Returns the lines that name handlers."""
    lines = []

    def say(line):
        if NAMED in line:
            lines.append(line)
            if len(lines) == 1:
                act()

    monkeypatch.setitem(watchdog.Watchdog.__init__.__kwdefaults__, "say", say)
    return lines


def interrupt():
    signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("body", ENDLESS.values(), ids=ENDLESS)
def test_one_interrupt_ends_a_run_and_closes_its_folder(tmp_path, monkeypatch, body):
    lines = once_named(monkeypatch, interrupt)
    with pytest.raises(KeyboardInterrupt):
        splitbrain.run(file_with(tmp_path, body))
    assert "(store.py:" in lines[0]
    assert [run.state for run in runs(tmp_path / "runs")] == ["interrupted"]


@pytest.mark.costly
def test_a_slow_handler_is_named_and_changes_nothing_also_in_a_thread(tmp_path, monkeypatch):
    lines, digests = once_named(monkeypatch, (tmp_path / "go").touch), []
    file = file_with(tmp_path, "while not __import__('os').path.exists('go'): time.sleep(0.01)")

    def simulate():
        with splitbrain.simulate(file) as simulation:
            digests.append(simulation.finish().stored.summary.digest)

    thread = threading.Thread(target=simulate)
    thread.start()
    thread.join()
    simulate()
    assert "(store.py:6, in on_request)" in lines[0]
    assert digests[0] == digests[1]


@pytest.mark.costly
@pytest.mark.parametrize("jobs", [1, 2])
def test_the_budget_ends_a_hunt_with_a_stuck_run_which_does_not_pass(tmp_path, monkeypatch, jobs):
    monkeypatch.setattr(search, "GRACE_S", 0)
    monkeypatch.setattr(search, "_batches", lambda target, *_: iter([search.SeedBatch(target, range(4, 6), (), False)]))
    waiting = watchdog.Watchdog(0, ends_slow_work=False)  # so that a busy machine can't end the run any earlier
    monkeypatch.setattr(search, "Watchdog", lambda _: waiting)
    monkeypatch.setattr(stopped, "GRACE_S", 0)
    result = splitbrain.hunt(file_with(tmp_path, LOOP), budget_s=1000, jobs=jobs)
    assert f"too little was checked: seed 4 is stuck: {NAMED}" in "\n".join(problems_of(result))


def test_a_hunt_without_a_run_does_not_pass(tmp_path, monkeypatch):
    monkeypatch.setattr(search, "_batches", lambda *_: iter(()))
    result = splitbrain.hunt(file_with(tmp_path, "pass"), budget_s=1, jobs=1)
    assert list(problems_of(result)) == ["too little was checked: no run ended within the budget"]


def test_no_run_of_real_servers_starts_after_the_budget(tmp_path):
    batch = search.SeedBatch(hunting.read_target(file_with(tmp_path, LOOP)), range(1), (), False, deadline_s=-1000)
    ((_, (attempt,)),) = RealRuns(tmp_path, None, 1).try_batches([batch])
    assert (attempt.stopped.by, attempt.stopped.took_s) == ("budget", 0)


def test_a_deadline_ends_work_that_is_only_slow(monkeypatch):
    monkeypatch.setattr(watchdog, "PATIENCE_S", 0.01)

    def work():
        watching._deadline_s = 0  # only now, since a busy machine may take long to enter the block
        time.sleep(1000)

    with pytest.raises(KeyboardInterrupt), watchdog.Watchdog() as watching:
        work()
    assert watching.is_overdue


def test_the_budget_ends_an_exploration(tmp_path, monkeypatch):
    monkeypatch.setattr(exploring, "Watchdog", lambda _: watchdog.Watchdog(0, ends_slow_work=False))
    explored = exploring.explore(read_target(file_with(tmp_path, LOOP), Bounds(), sets={}), Limits(), tmp_path)
    assert (explored.holds, explored.stop) == (None, "budget")
    assert NAMED in explored.stuck


@pytest.mark.parametrize(
    ("took_s", "call_s", "slowest_s", "is_stuck"),
    [(9, 8, 0.1, True), (60, 0, 2, True), (9, 0, 8, False), (9, 4, 6, False), (9, 0, 0, False)],
)
def test_a_run_is_stuck_only_if_the_others_were_far_faster(took_s, call_s, slowest_s, is_stuck):
    assert stopped.Stopped(seed=0, by="budget", took_s=took_s, call_s=call_s).judged(slowest_s).is_stuck == is_stuck


@pytest.mark.parametrize(("module", "is_ended"), [("bdb", False), ("library", True)])
def test_a_breakpoint_is_neither_named_nor_ended(module, is_ended, monkeypatch):
    for name in ("NAME_AFTER_S", "END_AFTER_S"):
        monkeypatch.setattr(watchdog, name, 0)
    monkeypatch.setattr(watchdog, "SAMPLE_EVERY_S", 1000)  # the test takes the sample
    lines, errors = [], []
    with watchdog.Watchdog(0, say=lines.append) as watching:
        innermost = eval(
            "lambda: errors.append(sample())", {"__name__": module, "errors": errors, "sample": watching._sample}
        )
        handler = eval(compile("lambda: innermost()", "store.py", "eval"), {"__source__": "", "innermost": innermost})
        eval("handler()", {"__name__": "splitbrain.loop", "handler": handler})
    assert (bool(lines), isinstance(errors[0], KeyboardInterrupt)) == (is_ended, is_ended)


def test_a_handler_that_sends_without_end_is_the_users_error(tmp_path, monkeypatch):
    monkeypatch.setattr(drive, "MOST_EFFECTS", 100)
    with pytest.raises(InvalidFile, match="more than 100 times") as raised:
        splitbrain.run(file_with(tmp_path, "while True: self.node.send(0, request)"))
    assert raised.value.problems[0].line == 6


@pytest.mark.costly
def test_a_handler_that_fills_the_memory_ends_the_hunt(tmp_path, monkeypatch):
    sizes = iter(range(0, 1 << 60, 1 << 28))
    monkeypatch.setattr(watchdog, "_memory_bytes", lambda: next(sizes) if (tmp_path / "full").exists() else 0)
    result = splitbrain.hunt(file_with(tmp_path, f"open('full', 'w').close()\n{LOOP}"), jobs=1)
    assert (result.stopped.by, result.stopped.is_stuck) == ("memory", True)


@pytest.mark.costly
def test_an_interrupt_while_shrinking_keeps_all_findings(tmp_path, monkeypatch):
    file = file_with(
        tmp_path, "return self.node.send(client, Reply(request.command.process, request.command.serial, None, 7))"
    )
    result = hunting.hunt(
        hunting.read_target(file),
        search.Effort(runs=2, jobs=1),
        tmp_path,
        first=0,
        told=lambda _: None,
        told_of_shrinking=lambda _: interrupt(),
    )
    assert result.interrupted
    assert [finding.seed for finding in result.found] == [0, 1]
    assert not any(splitbrain.run(finding.file).ok for finding in result.found)
