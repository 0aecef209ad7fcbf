"""State in classes and modules stays in its run, and a run that does not repeat gets its cause named."""

from importlib import import_module
from pathlib import Path

import pytest

import splitbrain
from splitbrain.cluster.outside_inputs import CLOCK, ENTROPY, GLOBAL_RANDOM, OutsideInputs
from splitbrain.cluster.user_class import load_module
from splitbrain.cluster.user_state import RunState
from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.run.trial import CRASHED, plan_of, try_document
from splitbrain.experiments.run.twice import run_twice
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.counterexample.finding import write_finding
from splitbrain.experiments.tools.search.counterexample.other_run import why_another_run
from splitbrain.experiments.tools.search.hunt.confirmation import confirmed
from splitbrain.experiments.tools.search.hunt.findings import Finding
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject

SYSTEM = """
import collections, contextvars, dataclasses, datetime, enum, functools, itertools, logging, random, time, uuid
from splitbrain.nodes import MS, Actor, Request
{module}

class Own(Actor):
    total, seen = 0, set()

    def start(self, default=[]):
        {start}

    def tick(self):
        Own.total += 1
        self.ticks = Own.total
        self.node.set_timer("tick", 10 * MS)

    handlers = {{Request: lambda *_: None}}
    timers = {{"tick": tick}}
"""


def document(folder: Path, start: str, module: str = "") -> dict:
    (folder / "own.py").write_text(SYSTEM.format(module=module, start=start))
    return {
        "name": "own",
        "cluster": {"nodes": 1},
        "system": {"use": f"{folder / 'own.py'}:Own"},
        "workload": {"register": {"clients": 1, "rate": "10/s"}},
        "duration": "100ms",
        "check": [],
    }


ONLY_ONCE = {
    "number": ("", "assert Own.total == 0; Own.total += 1"),
    "set": ("", "assert not self.seen; self.seen.add(1)"),
    "new attribute": ("", "assert not hasattr(Own, 'new'); type(self).new = 1"),
    "default": ("", "assert not default; default.append(1)"),
    "global": ("N = 0", "global N; assert N == 0; N += 1"),
    "nested": ("D = {'a': ([1],)}", "D['a'][0].pop()"),
    "counter": ("C = collections.Counter(a=1)", "assert C == {'a': 1}; C['a'] += 1"),
    "count": ("A = B = itertools.count(5)", "assert (next(A), next(B)) == (5, 6)"),
    "generator": ("R = random.Random(1)", "assert R.random() == random.Random(1).random()"),
    "slots": ("@dataclasses.dataclass(slots=True)\nclass S:\n n: int\nX = S(0)", "assert X.n == 0; X.n = 1"),
    "object": ("class S: pass\nX = S(); X.items = [1]", "X.items.pop(); del X.items"),
    "closure": ("def f(n):\n def g():\n  nonlocal n; n += 1; return n\n return g\nG = f(0)", "assert G() == 1"),
    "cached list": ("@functools.cache\ndef items(): return [1]", "items().pop()"),
    "filled once": ("L = []\n@functools.lru_cache\ndef fill(): L.append(1)", "assert not L; fill(); assert L"),
    "bound method": ("take = [1].pop", "take()"),
    "ordered": ("D = collections.OrderedDict(a=1, b=2)", "assert list(D) == ['a', 'b']; D.move_to_end('a')"),
    "own dict": ("class S(dict):\n clear = __setitem__ = None\nD = S(a=1)", "D.pop('a')"),
    "frozen": (
        "@dataclasses.dataclass(slots=True, frozen=True)\nclass S:\n n: int\nX = S(0)",
        "assert X.n == 0; object.__setattr__(X, 'n', 1)",
    ),
    "struct": ("import msgspec\nclass S(msgspec.Struct):\n n: int\nX = S(0)", "assert X.n == 0; X.n = 1"),
}


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("kind", ONLY_ONCE)
def test_each_run_begins_with_the_state_of_the_loaded_file(kind: str, tmp_path: Path) -> None:
    module, start = ONLY_ONCE[kind]
    file = document(tmp_path, start, module)
    assert [try_document(file).reasons for _ in range(3)] == [{}] * 3
    assert try_document(file | {"cluster": {"nodes": 2}}).violated == {CRASHED}  # the nodes of one run share it


def test_each_order_begins_with_that_state_too(tmp_path: Path) -> None:
    subject = Subject(plan_of(document(tmp_path, ONLY_ONCE["set"][1]) | {"order": []}))
    for seed in range(3):
        with OrderRun(subject, seed) as run:
            run.start()
        assert not run.violated


@pytest.mark.parametrize(
    ("method", "reason"), [("def checks", "states no invariants"), ("async def check", "never runs")]
)
def test_invariants_that_are_never_called_do_not_pass(method: str, reason: str, tmp_path: Path) -> None:
    file = document(tmp_path, f"pass\n    {method}(self): assert False") | {"check": ["invariants"]}
    assert reason in try_document(file).unknown["invariants"]


@pytest.mark.costly
@pytest.mark.parametrize("method", ["check(self)", "check_with_peers(self, _)", "check_with_history(self, _)"])
@pytest.mark.parametrize("problems", [[], ["a key is empty"], [7]])
def test_an_invariant_fails_if_it_yields_a_problem(method: str, problems: list[object], tmp_path: Path) -> None:
    file = document(tmp_path, f"pass\n    def {method}: yield from {problems}") | {"check": ["invariants"]}
    trial = try_document(file)
    assert (trial.unknown, trial.violated) == ({}, {"invariants"} if problems else set())


def test_an_imported_module_is_reset(tmp_path: Path) -> None:
    (tmp_path / "own_items.py").write_text("ITEMS = [1]")
    file = document(tmp_path, "own_items.ITEMS.pop()", "import own_items")
    assert [try_document(file).reasons for _ in range(3)] == [{}] * 3


def test_a_module_that_a_handler_imports_stays_registered(tmp_path: Path) -> None:
    (tmp_path / "own_codecs.py").write_text("CODECS = []")
    (tmp_path / "own_codec.py").write_text("from own_codecs import CODECS\nclass Codec: pass\nCODECS.append(Codec)")
    start = f"import own_codec; assert len(CODECS) == 1; {ONLY_ONCE['set'][1]}"
    file = document(tmp_path, start, "from own_codecs import CODECS")
    assert [try_document(file).reasons for _ in range(3)] == [{}] * 3


@pytest.mark.parametrize(
    ("module", "step", "names"),
    [
        ("X = functools.cache(lambda: [])", "X().append(1)", ["the cache of own.X"]),
        ("X = functools.cache(lambda: []); X()", "X().append(1)", ["the cache of own.X"]),
        ("import threading; X = threading.local()", "X.n = 1", ["own.X"]),
        ("X = contextvars.ContextVar('x')", "X.get(0)", ["own.X"]),
        ("X = itertools.count().__next__", "X()", ["own.X"]),
        ("class X(enum.Flag):\n A, B = 1, 2", "X.A | X.B", []),
    ],
)
def test_state_that_prevents_a_proof_is_named(module: str, step: str, names: list[str], tmp_path: Path) -> None:
    loaded = load_module(document(tmp_path, step, module)["system"]["use"], "ClassName")
    state = RunState((loaded,))
    with state:
        loaded.Own.start(None)
    assert state.changed() + list(dict(state.unreadable())) == names


def test_an_own_check_sees_the_state_of_its_run_and_not_its_own_earlier_state(tmp_path: Path) -> None:
    check = "ITEMS = [1]\ndef once(run):\n assert ITEMS and Own.total == 1\n ITEMS.pop()"
    file = document(tmp_path, "Own.total += 1", check) | {"check": [{"use": f"{tmp_path / 'own.py'}:once"}]}
    trials = [try_document(file) for _ in range(2)]
    assert [(trial.reasons, trial.decided) for trial in trials] == [({}, ("once",))] * 2


def test_a_program_sets_a_class_before_a_run_and_reads_it_afterwards(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "run_notes.py").write_text("class Notes:\n value, values = 1, []")
    monkeypatch.syspath_prepend(tmp_path)
    notes = import_module("run_notes").Notes
    file = document(tmp_path, "Notes.values.append(Notes.value)", "from run_notes import Notes")
    try_document(file)
    assert notes.values == [1]
    notes.value = 2
    try_document(file)
    assert notes.values == [2]
    notes.values = [0]
    for _ in range(2):
        try_document(file)
        assert notes.values == [0, 2]


def test_simulations_that_take_turns_each_have_their_own_state(tmp_path: Path) -> None:
    file = document(tmp_path, "self.tick()")
    with splitbrain.simulate(file, store=tmp_path) as one, splitbrain.simulate(file, store=tmp_path) as other:
        one.run_for("25ms")
        other.run_for("55ms")
        one.run_for("10ms")
        assert [each.inspect("n1").attributes["ticks"] for each in (one, other)] == [4, 6]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("call", "cause"),
    [
        ("random.random()", GLOBAL_RANDOM),
        ("random.choice('ab')", GLOBAL_RANDOM),
        ("random.Random()", ENTROPY),
        ("uuid.uuid4()", ENTROPY),
        ("time.monotonic_ns()", CLOCK),
        ("datetime.datetime.now()", CLOCK),
        ("self.node.random('a').choice('ab'), random.Random(1), self.node.now_ns(), logging.makeLogRecord({})", None),
    ],
)
def test_an_outside_input_is_named_with_its_line(call: str, cause: str | None, tmp_path: Path) -> None:
    file, inputs = document(tmp_path, call), OutsideInputs()
    with inputs:
        try_document(file)
    assert inputs.causes() == ([f"own.py:10 {cause}"] if cause else [])


def saved(file: dict, path: Path) -> Finding:
    trial = try_document(file)
    assert trial.violated == {CRASHED}
    write_finding(path, Header(violation=CRASHED, digest=trial.digest), file)
    return Finding(file=str(path), seed=0, violation=CRASHED, reason="", runs=1, faults_before=0, faults_after=0)


def test_a_replay_says_what_was_changed(tmp_path: Path) -> None:
    (tmp_path / "limits_of_own.py").write_text("MOST = 0")
    file, path = document(tmp_path, "assert MOST", "from limits_of_own import MOST"), tmp_path / "found.yaml"
    saved(file, path)
    header = header_of(path.read_text())
    assert why_another_run(header, plan_of(file | {"duration": "1s"})) == ("the file was changed since", False)
    (tmp_path / "limits_of_own.py").write_text("MOST = 1")
    assert why_another_run(header, plan_of(file)) == ("the code that it runs was changed since", False)


@pytest.mark.slow
def test_a_failure_that_needs_an_earlier_run_is_no_finding(tmp_path: Path) -> None:
    file = document(tmp_path, "assert next(IDS) == 0", "IDS = iter(range(100))")
    assert not try_document(file).violated
    with pytest.raises(BadRequest, match=r"passes with freshly loaded code: own\.IDS can't be reset"):
        confirmed(saved(file, tmp_path / "found.yaml"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("delay", "cause"),
    [("int(''.join(set('1234567')))", "the order of a set"), ("random.randrange(50 * MS)", GLOBAL_RANDOM)],
    ids=["set", "random"],
)
def test_a_hunt_a_replay_and_two_runs_name_the_cause(delay: str, cause: str, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)
    start, path = f"self.node.set_timer('tick', {delay})", tmp_path / "found.yaml"
    assert cause in run_twice(plan_of(document(tmp_path, start))).words()
    file = document(tmp_path, f"{start}; self.node.set_timer('unknown', 60 * MS)")
    assert cause in confirmed(saved(file, path)).note
    other = why_another_run(header_of(path.read_text()), plan_of(file))
    assert other.is_unrepeatable
    assert cause in other.text
