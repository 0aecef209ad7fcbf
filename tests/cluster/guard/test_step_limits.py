"""Runs that never end fail with what repeats, wherever they are made, and right runs that resemble them pass."""

import json
import re

import pytest
from support.command import splitbrain as call

import splitbrain
from splitbrain.cluster.failures import Livelock
from splitbrain.cluster.guard import step_limits
from splitbrain.cluster.sim.observer import Observer
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.testing.settings import settings_of

pytestmark = pytest.mark.costly

CLASSES = """\
from splitbrain.nodes import Actor, Message, Reply, Request, Service

class Note(Message, frozen=True):
    number: int = 0

class Base(Actor):
    def on_request(self, client, request):
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))
    def on_note(self, sender, note): pass
    def on_tick(self): pass
    def broadcast(self, note):
        for peer in self.node.peers:
            if peer != self.node.id:
                self.node.send(peer, note)  # Floods Counts
    handlers = {Request: on_request, Note: on_note}
    timers = {"tick": on_tick}

class Zero(Base):
    delay = 0
    def start(self):
        self.on_tick()
    def on_tick(self):
        self.node.set_timer("tick", self.delay)  # Zero Restarted Heartbeats

class Restarted(Zero):
    delay = 1000
    def start(self):
        if self.node.incarnation:
            self.on_tick()

class Heartbeats(Zero):
    delay = 100
    def on_tick(self):
        super().on_tick()
        if self.node.id == 0:
            self.broadcast(Note())

class Itself(Base):
    def start(self):
        self.node.send(self.node.id, Note())
    def on_note(self, sender, note):
        self.node.send(sender, note)  # Itself PingPong

class PingPong(Itself):
    def start(self):
        self.broadcast(Note())

class Floods(PingPong):
    def on_note(self, sender, note):
        self.broadcast(note)

class Counts(PingPong):
    def on_note(self, sender, note):
        self.broadcast(Note(self.node.random("ids").getrandbits(40)))

class Attempts(Base):
    delay, count = 100, 1
    def start(self):
        self.set = 0
        self.on_retry(0)
    def on_retry(self, attempt):
        for _ in range(self.count):
            self.set += 1
            self.node.set_timer("retry", self.delay, self.set)  # Attempts Doubles
    timers = {"retry": on_retry}

class Doubles(Attempts):
    delay, count = 1_000_000, 2

class Leases(Base):
    def start(self):
        for key in range(1, 2001 * (self.node.id == 0)):
            self.node.set_timer("renew", key * 1000, key)
    def on_renew(self, key):
        if self.node.monotonic_ns() < 40_000_000:
            self.node.set_timer("renew", 2_000_000, key)
    timers = {"renew": on_renew}

class Creeps(PingPong):
    seen = 0
    def on_note(self, sender, note):
        self.seen += 1
        for _ in range(1 + (self.seen % 18 == 0)):
            self.node.send(sender, note)  # Creeps

class Sleeps(Service):
    def start(self):
        self.spawn(self.poll())
    async def poll(self):
        while True:
            await self.sleep(0)  # Sleeps
    def read(self, key):
        return None

class Respawns(Sleeps):
    async def poll(self):  # Respawns
        self.spawn(self.poll())

class Spawns(Sleeps):
    async def poll(self):
        while True:
            await self.sleep(1_000_000)
            self.spawn(self.poll())  # Spawns

class Recurses(Service):
    async def on_read(self, key):
        await self.first([self.call("mine", "read", key), self.call("mine", "read", key)])  # Recurses

class CallsItself(Service):
    async def on_read(self, key):
        await self.call("mine", "read", key)

class Batch(Base):
    def start(self):
        for _ in range(30_000 * (self.node.id == 0)):
            self.node.send(1, Note())
    def on_note(self, sender, note):
        if sender == 0 and self.node.id == 1:
            self.broadcast(note)

class Deduplicates(Base):
    def start(self):
        self.seen = set()
        self.on_note(None, Note(self.node.id))
    def on_note(self, sender, note):
        if note.number not in self.seen:
            self.seen.add(note.number)
            self.broadcast(note)

class AllToAll(Zero):
    delay = 50_000_000
    def on_tick(self):
        super().on_tick()
        self.broadcast(Note())

class Frequent(Zero):
    delay = 20_000

class Mute(Base):
    def on_request(self, client, request): pass
"""
RESTART = {"chaos": [{"at": "100ms", "crash": {"nodes": "n2"}, "for": "10ms"}]}
NO_LATENCY = {"cluster": {"nodes": 3, "inside_region": "0ms"}}


@pytest.fixture(autouse=True)
def small_limits(monkeypatch, tmp_path):
    monkeypatch.setattr(step_limits, "MOST_STEPS", 20_000)
    monkeypatch.setattr(step_limits, "MOST_REPEATS", 10_000)
    monkeypatch.setattr(step_limits, "LOOK_EVERY_BULKS", 4)
    monkeypatch.setattr(step_limits, "LOOK_EVERY_ENTRIES", 512)
    monkeypatch.setattr("splitbrain.actors.flow.MOST_FLOWS", 1_000)
    monkeypatch.setattr("splitbrain.actors.service_engine.MOST_FLOWS", 1_000)
    monkeypatch.setattr("splitbrain.cluster.sim.loop.UNLIMITED_ENTRIES", 512)
    monkeypatch.setattr("splitbrain.experiments.run.trial.WITHOUT_MUTANT", 1)
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine.py").write_text(CLASSES)


def document(name, **changes):
    workload = {"register": {"clients": 2, "rate": "50/s", "mix": {"read": "100%"}, "timeout": "100ms"}}
    base = {"name": "mine", "cluster": {"nodes": 3}, "system": {"use": f"mine.py:{name}"}, "workload": workload}
    return base | {"duration": "300ms", "check": ["linearizable"]} | changes


def ended(name, observers=(), **changes):
    run = InMemoryRun(plan_of(document(name, **changes)), observers)
    run.run()
    return run


def line_of(name):
    return next(number for number, line in enumerate(CLASSES.splitlines(), 1) if name in line.partition("#")[2].split())


def command(tmp_path, verb, name, *options):
    (tmp_path / "mine.yaml").write_text(json.dumps(document(name)))
    return call(verb, "mine.yaml", *options, store=tmp_path / "store")


@pytest.mark.sampled(every=13)
@pytest.mark.parametrize(
    ("name", "changes", "words"),
    [
        ("Zero", {}, "no time has passed.* sets the timer 'tick'.* nanoseconds"),
        ("Restarted", RESTART, "n2 sets the timer 'tick'.* nanoseconds"),
        ("Heartbeats", {}, "sets the timer 'tick'.* nanoseconds"),
        ("Sleeps", {}, "sets the timer 'sleep'"),
        ("Itself", {}, "no time has passed.* sends Note"),
        ("PingPong", NO_LATENCY, "only .* ms have passed.* sends Note"),
        ("Floods", {}, "messages multiply.* sends Note"),
        ("Counts", {}, "messages multiply.* sends Note"),
        ("Creeps", {}, "messages multiply.* sends Note"),
        ("Attempts", {}, "sets the timer 'retry'.* nanoseconds"),
        ("Doubles", {}, "timers multiply.* sets the timer 'retry'.* cancel"),
        ("Respawns", {}, "coroutines have spawned or woken each other"),
        ("Spawns", {}, "coroutines multiply"),
    ],
)
def test_the_failure_names_what_repeats_and_its_line(name, changes, words):
    run = ended(name, **changes)
    assert re.search(rf"{words}.*mine.py:{line_of(name)}, ", run.failure_text())


def test_the_failure_says_that_a_service_calls_itself():
    file = document("CallsItself", cluster={"nodes": 1})
    file["services"] = {"mine": file.pop("system") | file.pop("cluster")}
    run = InMemoryRun(plan_of(file), ())
    run.run()
    assert "It sends the request to itself" in run.failure_text()


def test_calls_that_multiply_are_copies_although_their_numbers_differ(monkeypatch):
    monkeypatch.setattr(step_limits, "MOST_REPEATS", 100)
    monkeypatch.setattr(step_limits, "MOST_STEPS", 100_000)
    file = document("Recurses")
    file["services"] = {"mine": file.pop("system") | file.pop("cluster")}
    run = InMemoryRun(plan_of(file), ())
    run.run()
    assert re.search(rf"messages multiply.*mine.py:{line_of('Recurses')}, ", run.failure_text())
    assert len(run.loop.heap) < 50_000


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", ["Zero", "Heartbeats", "Floods"])
def test_all_loops_fail_at_the_same_step(name):
    runs = [ended(name), ended(name, [Observer()])]
    assert all(isinstance(run.failure, Livelock) for run in runs)
    assert len({(run.failure_text(), run.loop.hexdigest()) for run in runs}) == 1


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("name", "changes"),
    [
        ("Batch", {}),
        ("Frequent", {}),
        ("Leases", {}),
        ("PingPong", {}),
        ("Deduplicates", {"cluster": {"nodes": 20}}),
        ("AllToAll", {"cluster": {"nodes": 150, "inside_region": "0ms"}, "duration": "10ms"}),
        ("Base", NO_LATENCY | {"workload": {"register": {"clients": 500, "rate": "500000/s"}}, "duration": "10ms"}),
    ],
)
def test_right_runs_pass_even_a_hundredth_of_the_limits(name, changes):
    assert ended(name, **changes).failure is None


@pytest.mark.slow
@pytest.mark.parametrize("name", ["Zero", "Itself"])
def test_every_command_names_the_same_line(name, tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.run.trial.MOST_BULKS", 12)  # below the limit, as without this test
    monkeypatch.setattr("splitbrain.cluster.sim.loop.UNLIMITED_BULKS", 1)
    monkeypatch.setattr(step_limits, "MOST_STEPS", 2_000)
    monkeypatch.setattr("splitbrain.experiments.tools.search.hunt.kinds.confirmed", lambda finding: finding)
    line = f"mine.py:{line_of(name)}"
    for verb, code, options in ("run", 2, ()), ("hunt", 1, ("--runs", "3", "--jobs", "1")), ("explore", 1, ()):
        result = command(tmp_path, verb, name, *options)
        assert (result.code, line in result.out + result.err) == (code, True), result
    for finding in (tmp_path / "store" / "found").glob("*.yaml"):
        assert call("replay", finding, store=tmp_path / "store").code == 1
    with pytest.raises(splitbrain.InvalidFile, match=line), splitbrain.simulate("mine.yaml") as simulation:
        simulation.run_until("100ms")
    settings = settings_of({}, {}, root=tmp_path, cwd=tmp_path, is_worker=False)
    fixture = splitbrain.PytestFixture(settings, tmp_path / "test_mine.py", "test_mine")
    with pytest.raises(AssertionError, match=line):
        fixture.hunt("mine.yaml", runs=1, jobs=1)


@pytest.mark.parametrize(
    ("name", "cause"), [("Mute", "unknown result; in the first, linearizable"), ("Frequent", "the timer 'tick'")]
)
def test_a_hunt_that_judged_too_little_says_why_and_exits_3(name, cause, tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.run.trial.MOST_BULKS", 80)
    result = command(tmp_path, "hunt", name, "--runs", "1", "--jobs", "1", "--orders", "2", "--json")
    answer = json.loads(result.out)
    assert (result.code, answer["judged"]) == (3, False)
    assert cause in answer["why_unjudged"]
