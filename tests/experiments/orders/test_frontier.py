"""A future of a rare state is an ordinary order: a new run with its steps does the same."""

import subprocess
import sys
from itertools import islice
from random import Random

import pytest
from support.command import ROOT
from support.requirements import skip_without

import splitbrain
from splitbrain.experiments.hunt import orders
from splitbrain.experiments.hunt.hunting import read_target
from splitbrain.experiments.hunt.order_space import file_checks, order_document
from splitbrain.experiments.hunt.target import read_for
from splitbrain.experiments.orders.fault_model import FaultModel, Links
from splitbrain.experiments.orders.frontier import search
from splitbrain.experiments.orders.run import Ended, OrderRun, Subject
from splitbrain.experiments.run.trial import plan_of_drawn

pytestmark = skip_without("compiled")

BLIND = ROOT / "benchmarks" / "blind"
EVERYTHING = FaultModel(crashing=(0, 1, 2), duplicates=(Links(range(3), range(3)),))
CODE = """
import itertools
from splitbrain.nodes import Actor, KeyValue, Reply, Request

class Store(Actor):
    any_server = True

    def start(self):
        self.machine, self.numbers = KeyValue(), {numbers}

    def on_request(self, client, request):
        command = request.command
        self.node.send(client, Reply(command.process, command.serial, None, command.value))

    handlers = {{Request: on_request}}
"""


@pytest.fixture(autouse=True)
def short_learning(monkeypatch):
    monkeypatch.setattr(search, "LEARNING_STEPS", 500)


def subject_of(protocol, **sets):
    return subject_in(BLIND / f"{protocol}.yaml", **sets)


def subject_in(path, **sets):
    document, file = read_for(read_target(path, sets=sets), 0)
    return Subject(plan_of_drawn(order_document(document, file_checks(file, None))))


def futures_of(subject, model=EVERYTHING, count=40):
    return islice(search.futures(subject, model, Random(0), 10**6), count)


def course_of(run):
    return run.steps, [(sent.message, sent.sent_ns) for sent in run.order.sent], list(run.recording.history)


@pytest.mark.parametrize("protocol", ["zab", "abd", "viewstamped", "chain"])
@pytest.mark.parametrize("any_timer", ["true", "false"])
def test_a_new_run_with_the_steps_of_a_future_has_its_messages_and_history(protocol, any_timer):
    subject, runs = subject_of(protocol, safe_with_any_timing=any_timer), []
    for run in futures_of(subject):
        runs.append(run)
        with OrderRun(subject, run.seed) as again:
            again.start()
            again.follow(run.steps)
        assert (course_of(again), again.violated) == (course_of(run), run.violated)
    assert len({id(run) for run in runs}) < len(runs) / 2  # most went on from a snapshot


def test_futures_have_only_the_faults_of_the_model():
    for run in futures_of(subject_of("zab"), FaultModel(crashing=(1,))):
        assert {step.node for step in run.steps if step.action in ("crash", "stall")} <= {1}
        deliveries = [step for step in run.steps if step.action == "deliver"]
        assert len(set(deliveries)) == len(deliveries)
        assert not run.violated


def test_the_futures_do_not_depend_on_hashes():
    code = "import test_frontier as t; t.search.LEARNING_STEPS = 500; "
    code += "print([len(run.steps) for run in t.futures_of(t.subject_of('zab'), count=80)])"
    environment = {"PYTHONPATH": f"{ROOT / 'tests'}:{ROOT / 'tests' / 'experiments' / 'orders'}:{ROOT}"}
    first, second = (
        subprocess.check_output([sys.executable, "-c", code], env=environment | {"PYTHONHASHSEED": seed})
        for seed in "12"
    )
    assert first == second


@pytest.mark.parametrize(("numbers", "note"), [("[]", ""), ("itertools.count()", "holds a count")])
def test_a_hunt_says_whether_it_went_on_from_rare_states(tmp_path, monkeypatch, numbers, note):
    monkeypatch.setattr(orders, "FEWEST", 2)
    (tmp_path / "store.py").write_text(CODE.format(numbers=numbers))
    (tmp_path / "store.yaml").write_text(
        "{name: store, cluster: {nodes: 2}, system: {use: 'store.py:Store'}, workload: {register: {rate: 10/s}},"
        " duration: 1s, chaos: partitions, check: [invariants]}"
    )
    report = splitbrain.hunt(tmp_path / "store.yaml", runs=3, jobs=1, store=tmp_path / "runs").orders
    notes = [one for one in report.notes if "rare states" in one]
    assert (report.futures > 0, len(notes)) == (not note, bool(note))
    assert all(note in one for one in notes)


ODD_CODE = """
import collections, dataclasses, enum, logging, sys
from splitbrain.nodes import Actor, Reply, Request

Pair = collections.namedtuple("Pair", "term value")
Name = enum.StrEnum("Name", ["tick"])

@dataclasses.dataclass(slots=True)
class Entry:
    owner: object

class Upper(dict):
    def __iter__(self):
        return map(str.upper, self.keys())

def cyclic(n):
    tree = {{"n": n}}
    tree["child"] = {{"parent": tree}}
    return tree

class Store(Actor):
    any_server = True

    def start(self):
        self.n = 0
        self.tick()

    def tick(self):
        n = self.n = self.n + 1
        self.odd = {value}
        self.node.set_timer(Name.tick, 100_000_000)

    def on_request(self, client, request):
        command = request.command
        self.node.send(client, Reply(command.process, command.serial, None, {reply}))

    handlers, timers = {{Request: on_request}}, {{"tick": tick}}
"""


def odd_file(folder, value="n", reply="command.value", nodes=2):
    (folder / "odd.py").write_text(ODD_CODE.format(value=value, reply=reply))
    (folder / "odd.yaml").write_text(
        f"{{name: odd, cluster: {{nodes: {nodes}}}, system: {{use: 'odd.py:Store'}}, "
        "workload: {register: {rate: 10/s}}, duration: 1s, chaos: partitions, check: [invariants]}"
    )
    return folder / "odd.yaml"


@pytest.mark.parametrize(
    "parts",
    [
        {"value": "cyclic(n)"},
        {"value": "Upper({f'key{i}': n for i in range(9)})"},
        {"value": "[-n, n << 70, n / 3, bytes(n % 3), Pair(n, None), collections.Counter('ab' * n)]", "nodes": 9},
        {"value": "[(sys.maxsize - 1, -1), (2**54 - 2, 1021), n]"},
        {"value": "logging.getLogger('odd')"},
        {"value": "[Entry(self) for _ in range(100)]"},
        {"reply": "1 << 63"},
    ],
    ids=str,
)
def test_it_goes_on_from_odd_states(tmp_path, parts):
    subject = subject_in(odd_file(tmp_path, **parts))
    assert [run.violated for run in futures_of(subject, FaultModel(crashing=(0, 1)), count=10)] == [set()] * 10


def test_an_error_of_the_search_is_a_note_of_the_hunt(tmp_path, monkeypatch):
    monkeypatch.setattr(orders, "FEWEST", 2)
    monkeypatch.setattr(search.Scenes, "play", lambda _: 1 / 0)
    report = splitbrain.hunt(odd_file(tmp_path), runs=3, jobs=1, store=tmp_path / "runs").orders
    assert report.orders > 0
    assert any("rare states" in note and "ZeroDivisionError" in note for note in report.notes)


@pytest.mark.parametrize("ends", [False, True])
def test_steps_that_take_another_course_when_taken_again_do_not_stop_it(monkeypatch, ends):
    frontier, play, replayed = search.Frontier(subject_of("zab"), EVERYTHING, Random(0), 4), search.Scenes.play, []

    def play_otherwise(scenes):
        if frontier._again is None:
            return play(scenes)
        replayed.append(scenes)
        assert len(replayed) < 10_000
        if ends:
            raise Ended

    monkeypatch.setattr(search.Scenes, "play", play_otherwise)
    assert not any(frontier.next_run().violated for _ in range(20))
    assert replayed


def test_a_large_state_gets_fewer_steps(tmp_path):
    subjects = (subject_in(odd_file(tmp_path, value)) for value in ("[n]", "[n] * 5_000"))
    small, large = (sum(1 for _ in search.futures(subject, FaultModel(), Random(0), 3_000)) for subject in subjects)
    assert large < small / 2


def test_it_goes_on_from_states_of_a_subclass_of_a_built_in_system(tmp_path):
    (tmp_path / "own.py").write_text("from splitbrain.actors.protocols.raft.raft import Raft\nclass Own(Raft): pass")
    (tmp_path / "own.yaml").write_text(
        "{name: own, cluster: {nodes: 3}, system: {use: 'own.py:Own'}, workload: register, duration: 1s}"
    )
    runs = list(futures_of(subject_in(tmp_path / "own.yaml"), count=10))
    assert len(set(runs)) < len(runs)
