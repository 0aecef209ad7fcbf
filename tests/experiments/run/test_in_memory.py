"""All callers of the in-memory run treat errors, interrupts and livelocks alike, and observers change nothing."""

import ast
import signal
from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.message import Message
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS
from splitbrain.cluster.engine.programs import Programs
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.guard import step_limits
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.models.corrupted import handlers_of
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim import loop
from splitbrain.cluster.sim.crash_points import Write
from splitbrain.cluster.sim.digest import BULK
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.observer import MessageObserver, Observer
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run import crash_points, in_memory
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import CRASHED, plan_of, title_of, try_document
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun
from splitbrain.experiments.tools.maelstrom.line_capture import capture_lines
from splitbrain.experiments.tools.search.counterexample.explanation import explained
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject


class Again(Message, frozen=True):
    """A message of a node to itself."""


SYSTEM = {"name": "one", "cluster": {"nodes": 1}, "system": "raft", "workload": {"register": {"clients": 1}}}
DOCUMENT = SYSTEM | {"duration": "10ms"}


# Each caller returns the failure that it reports, or None if it has no way to report one.


def trial():
    return try_document(DOCUMENT).reasons.get(CRASHED, "")


def hunt():
    return try_document(DOCUMENT, with_digest=False).reasons.get(CRASHED, "")


def simulate():
    with splitbrain.simulate(DOCUMENT) as simulation:
        try:
            simulation.run_until("10ms")
        except (FabricError, InvalidFile) as error:
            if isinstance(error.__cause__, FabricError):
                raise
            return str(error)
    return ""


def crash_point():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(crash_points, "writes_of", lambda _: [Write(time_ns=0, node=0, unsynced=0)])
        return "".join(failed.reason for failed in crash_points.explore(plan_of(DOCUMENT)).failed)


def order():
    with OrderRun(Subject(plan_of(DOCUMENT | {"order": []})), seed=0) as run:
        run.start()
        run.take(OrderStep("timer", 0, name="act"))
    return f"{type(run.error).__name__}: {run.error}" if CRASHED in run.violated else ""


def debugger():
    run = CapturedRun(plan_of(DOCUMENT), lambda _: None)
    run.run_until()
    return run.failure


def steps():
    return execution_of(plan_of(DOCUMENT)).failure


def lines():
    capture_lines(plan_of(DOCUMENT))


each_caller = pytest.mark.parametrize("caller", [trial, hunt, simulate, crash_point, order, debugger, steps, lines])


def limit_steps(monkeypatch, steps):
    monkeypatch.setattr(loop, "UNLIMITED_BULKS", 1)
    monkeypatch.setattr(step_limits, "LOOK_EVERY_BULKS", 1)
    monkeypatch.setattr(step_limits, "MOST_STEPS", steps)
    monkeypatch.setattr("splitbrain.cluster.guard.repeats.WATCHED_STEPS", 0)


@pytest.fixture
def repeat(monkeypatch):
    """Returns a function that makes the node act `times` times at one moment, and returns the list of its acts."""
    limit_steps(monkeypatch, 3 * BULK - 64)  # and some for the client and the heap
    acts, start_raft = [], Raft.start

    def start(actor):
        start_raft(actor)
        if not acts:  # not again after a crash point
            actor.node.set_timer("act", MS)

    def install(times, action=lambda: None):
        def act(actor, *_):
            acts.append(actor.node.now_ns())
            if len(acts) < times:
                actor.node.send(actor.node.id, Again())
            action()

        monkeypatch.setattr(Raft, "start", start)
        monkeypatch.setitem(Raft.timers, "act", act)
        monkeypatch.setitem(handlers_of(Raft), Again, act)
        return acts

    return install


def throw(error):
    raise error


@each_caller
def test_a_handler_that_raises_ends_the_run_as_its_failure(caller, repeat):
    acts = repeat(5, lambda: throw(IndexError("a hole")))
    failure = caller()
    assert len(acts) == 1
    assert failure is None or "IndexError: a hole" in failure


@pytest.mark.costly
@each_caller
@pytest.mark.parametrize(
    ("kind", "action"),
    [
        (KeyboardInterrupt, lambda: signal.raise_signal(signal.SIGINT)),
        (FabricError, lambda: throw(FabricError("no program"))),
        (MemoryError, lambda: throw(MemoryError())),
    ],
)
def test_an_error_from_outside_the_system_ends_its_programs_and_is_raised(caller, kind, action, repeat, monkeypatch):
    ended = []
    monkeypatch.setattr(Programs, "end", lambda programs: ended.append(programs))
    repeat(1, action)
    with pytest.raises(kind):
        caller()
    assert ended


@each_caller
def test_a_livelock_ends_the_run_as_its_failure(caller, repeat):
    acts = repeat(100 * BULK)
    failure = caller()
    assert 3 * BULK <= len(acts) <= 4 * BULK
    assert failure is None or "Livelock: at 0.001 s, no time has passed in 384 steps" in failure


@pytest.mark.costly
@each_caller
def test_fewer_steps_at_one_moment_are_no_livelock(caller, repeat):
    acts = repeat(3 * BULK - 1)
    assert not caller()
    assert len(acts) == 3 * BULK - 1


@pytest.mark.parametrize(("caller", "module"), [(hunt, "run.trial"), (order, "tools.search.orders.run")])
def test_the_cut_off_of_a_search_does_not_hide_a_livelock(caller, module, repeat, monkeypatch):
    monkeypatch.setattr(f"splitbrain.experiments.{module}.MOST_BULKS", 1)
    monkeypatch.setattr("splitbrain.experiments.run.trial.WITHOUT_MUTANT", 1)
    repeat(100 * BULK)
    assert "Livelock" in caller()


def test_a_livelock_has_a_title_of_its_own(repeat):
    repeat(100 * BULK)
    assert title_of(CRASHED, hunt()) == "the run never ends"
    assert title_of(CRASHED, "KeyError: 1") == "a handler failed"


@pytest.mark.parametrize(("error", "title"), [("KeyError", "a handler failed"), ("Livelock", "the run never ends")])
def test_a_finding_s_file_has_the_same_title(error, title, repeat):
    repeat(100 * BULK)
    reason = hunt() if error == "Livelock" else "KeyError: 1"
    document = {"name": "titled", "cluster": {"nodes": 3}, "system": {"raft": {}}, "duration": "1s", "seed": 0}
    assert explained(document, CRASHED, reason, notes=(), like=(error,)).summary[0] == f"What goes wrong: {title}."


def test_a_story_cuts_a_run_off_without_a_failure(repeat, monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.tools.search.counterexample.step_capture.MOST_BULKS", 1)
    acts = repeat(100 * BULK)
    assert steps() == ""
    assert BULK < len(acts) <= 2 * BULK + 1


def test_a_long_run_in_which_time_passes_is_no_livelock(monkeypatch):
    limit_steps(monkeypatch, BULK)
    result = try_document(SYSTEM | {"cluster": {"nodes": 3}, "duration": "3s"})
    assert result.entries > 5 * BULK
    assert result.error is None


class Starts(Observer):
    """Lists the starts, as each of the two hooks reports them."""

    def __init__(self):
        self.begun, self.ended = [], []

    def published(self, node, event, now_ns):
        if isinstance(event, NodeStarted):
            self.begun.append((node, now_ns))

    def started(self, node, now_ns):
        self.ended.append((node, now_ns))


def test_all_observers_see_the_run_that_the_fast_loop_makes_without_them():
    chaos = [{"at": "100ms", "crash": {"nodes": "n1"}, "for": "100ms"}]
    plan = plan_of(SYSTEM | {"cluster": {"nodes": 3}, "duration": "1s", "chaos": chaos})
    first, second = Starts(), Starts()
    alone, observed = InMemoryRun(plan), InMemoryRun(plan, [first, MessageObserver(), second])
    alone.run()
    observed.run()
    assert isinstance(alone.loop, FastLoop)
    assert observed.loop.hexdigest() == alone.loop.hexdigest()
    assert first.begun == first.ended == second.begun == second.ended
    assert first.ended == [*((node, 0) for node in sorted(alone.loop.nodes)), (0, 200 * MS)]


def test_no_other_module_of_experiments_builds_a_simulator_or_a_loop():
    root = Path(in_memory.__file__).parents[1]
    names = ("Simulator", "loop_of", "SimLoop", "PlainLoop", "FastLoop", "CheckedLoop", "WithInvariants")
    builders = set()
    for path in root.rglob("*.py"):
        text = path.read_text()
        if any(name in text for name in names):
            nodes = list(ast.walk(ast.parse(text)))
            used = [node.func for node in nodes if isinstance(node, ast.Call)]
            used += [base for node in nodes if isinstance(node, ast.ClassDef) for base in node.bases]
            if any(ast.unparse(node).rpartition(".")[2] in names for node in used):
                builders.add(path.relative_to(root).as_posix())
    assert builders == {"run/in_memory.py"}
