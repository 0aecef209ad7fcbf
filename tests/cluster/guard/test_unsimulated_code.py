"""Code that leaves the simulator, by exiting, sleeping or writing a real file, is named with its line."""

import json
import signal
import subprocess
import sys

import pytest
from support.command import splitbrain as command

import splitbrain
from splitbrain.experiments.define.spec import InvalidFile, load_spec

SYSTEM = """\
import asyncio, signal, sqlite3, sys, threading, time
from time import sleep as nap
from splitbrain.nodes import Actor, KeyValue, ReplicatedService, Reply, Request, Service
def dump(data): open(__file__ + ".data", data).close()
class Own(Actor):
    def start(self):
        self.machine = KeyValue()
    def on_request(self, client, request):
        {step}
        command = request.command
        self.node.send(client, Reply(command.process, command.serial, *self.machine.apply(command)))
    handlers = {{Request: on_request}}
    {method}
class Sleeper(Service):
    async def on_read(self, key): await asyncio.sleep(0)
    async def on_write(self, key, value): pass
"""


def experiment(folder, step="pass", method="pass", kind="Own", check=("linearizable",)):
    (folder / "own.py").write_text(SYSTEM.format(step=step, method=method))
    file = {"name": "own", "cluster": {"nodes": 1}, "system": {"use": f"own.py:{kind}"}, "duration": "200ms"}
    (folder / "own.yaml").write_text(json.dumps(file | {"workload": {"register": {"rate": "100/s"}}, "check": check}))
    return folder / "own.yaml"


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("words", "code"), [(["run"], 2), (["hunt", "--jobs", "1", "--runs", "1", "--shrink", "0"], 1), (["explore"], 1)]
)
def test_an_exit_is_an_error_of_its_line(words, code, tmp_path):
    said = command(*words, experiment(tmp_path, "sys.exit()"), store=tmp_path / "runs")
    assert said.code == code
    assert "own.py:9" in said.out + said.err


@pytest.mark.costly
def test_an_exit_at_the_start_ends_no_replay_or_search_in_silence(tmp_path):
    file = experiment(tmp_path, method="def start(self): sys.exit()", check=["linearizable", "invariants"])
    for words in (["run", file], ["replay", "@last"], ["explore", file]):
        said = command(*words, store=tmp_path / "runs")
        assert (bool(said.code), "own.py:13" in said.out + said.err) == (True, True), said


def test_an_exit_ends_a_simulation_and_not_its_caller(tmp_path):
    file = experiment(tmp_path, "sys.exit(3)")
    with splitbrain.simulate(file, store=tmp_path) as simulation, pytest.raises(InvalidFile, match=r"exit\(3\)"):
        simulation.run_for("1s")


def test_the_callers_signal_handler_can_still_exit(tmp_path):
    before = signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
    try:
        with pytest.raises(SystemExit, match="7"):
            splitbrain.run(experiment(tmp_path, "signal.raise_signal(signal.SIGTERM)"), store=tmp_path)
    finally:
        signal.signal(signal.SIGTERM, before)


@pytest.mark.parametrize("record", ["events", "messages"])  # the fast loop, and the plain one
def test_a_wrong_await_is_an_error_of_its_line(record, tmp_path):
    with pytest.raises(InvalidFile, match="can't await") as raised:
        splitbrain.run(experiment(tmp_path, kind="Sleeper"), sets={"record": record}, store=tmp_path)
    assert raised.value.problems[0].line == 15


def test_a_mistake_without_an_error_gets_a_warning(tmp_path):
    (problem,) = load_spec(experiment(tmp_path, "pass", "def check_with_peer(self, peers): assert False")).of_code
    assert problem.message.startswith("Own.check_with_peer is not an invariant")


@pytest.mark.parametrize(
    ("step", "method"),
    [
        ("dict(open('settings'))['w']", "def check(self): pass"),
        ("self.open('w'); self.sleep(1); time = self; time.sleep(1)", "def check_peers(self): pass"),
        ("pass", "def check_with_peer(self): pass\n    timers = {'probe': check_with_peer}"),
        ("self.check_with_peer(1)", "def check_with_peer(self, peer): pass"),
    ],
)
def test_similar_correct_code_gets_none(step, method, tmp_path):
    assert load_spec(experiment(tmp_path, step, method, check=["invariants"])).of_code == ()


def notes_of(file, word="own.py", **sets):
    (run,) = splitbrain.run(file, sets=sets, store=file.parent / "runs").runs
    return [note.partition(",")[0] for note in run.stored.summary.notes if word in note]


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("step", "notes"),
    [
        ("time.sleep(0)", ["own.py:9 called time.sleep"]),
        ("[nap(0) for _ in 'xy']", ["own.py:9 called time.sleep"]),
        ("threading.Timer(0, int).start()", ["own.py:9 started a thread"]),
        ("dump('ab')", ["own.py:4 opened a real file for writing"]),
        ("sqlite3.connect(__file__ + '.db').close()", ["own.py:9 opened a real file for writing"]),
        ("sqlite3.connect(':memory:').close(); open(__file__).close()", []),
        ("if client < 0: dump('w'); time.sleep(1)", []),
    ],
)
def test_only_a_call_that_leaves_the_simulator_gets_a_note(step, notes, tmp_path):
    assert notes_of(experiment(tmp_path, step)) == notes


SEARCHES = [["hunt", "--jobs", "1", "--runs", "1", "--orders", "0", "--shrink", "0"], ["explore", "--requests", "1"]]


@pytest.mark.costly
@pytest.mark.parametrize("words", SEARCHES)
def test_a_search_has_these_notes_too(words, tmp_path):
    said = command(*words, experiment(tmp_path, "dump('w'); nap(0)"), store=tmp_path / "runs")
    assert "own.py:4 opened" in said.out + said.err
    assert "own.py:9 called" in said.out + said.err


@pytest.mark.costly
@pytest.mark.parametrize("words", [SEARCHES[0], ["explore", "--depth", "1"]])
def test_a_search_warns_of_a_raft_without_the_model_of_etcd(words, tmp_path):
    file = experiment(tmp_path)
    (tmp_path / "own.py").write_text("from splitbrain.nodes import Raft\nclass Own(Raft): pass\n")
    settings = "system.with={check_quorum: shortest, forward: true, parallel_write: true}"
    said = command(*words, file, "--set", settings, store=tmp_path / "runs")
    assert "without the model of etcd" in said.out + said.err


@pytest.mark.costly
@pytest.mark.parametrize(("point", "notes"), [("dorp", 1), ("drop", 0), ("drop-0", 0)])
def test_a_failure_point_that_is_never_reached_gets_a_note(point, notes, tmp_path):
    file = experiment(tmp_path, "self.node.fails('drop'); self.node.fails(f'drop-{self.node.id}')")
    chaos = [{"at": "0s", "buggify": {"nodes": "all", "point": point, "share": "50%"}}]
    said = notes_of(file, "failure point", chaos=json.dumps(chaos))
    assert [note.endswith("did you mean drop?") for note in said] == [True] * notes
    assert all(note.startswith(f"the failure point {point} is untested") for note in said)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("body", "notes"),
    [
        ("self.sleep(1)", ["the sleep at own.py:17 was never awaited; write `await self.sleep`"]),
        ("\n        late = self.sleep(5)\n        while not late.done: await self.sleep(9)", []),
        ("\n        pause = self.sleep(1)\n        if not key: await pause", []),
        ("\n        if not key: self.sleep(1)", []),
        ("await self.first([self.sleep(1), self.sleep(9)])", []),
        ("\n        late = self.sleep(1)\n        await self.sleep(9)\n        await late", []),
    ],
)
def test_a_sleep_whose_result_is_dropped_gets_a_note(body, notes, tmp_path):
    assert notes_of(service(tmp_path, f"async def on_read(self, key): {body}\n    on_cas = on_write")) == notes


@pytest.mark.slow
@pytest.mark.parametrize(("words", "code"), [(["run"], 2), (["explore"], 1)])
@pytest.mark.parametrize(
    "method",
    [
        "def check(self): self.node.set_timer('again', 1)",
        "def grows(self): return self.machine.values and self.node.cancel_timer('again') or {}",
        "def check_with_peers(self, peers): self.machine.values and peers[0].node.send(0, self.last)",
        "def check_with_history(self, history): self.machine.values and self.node.set_timer('again', 1)",
    ],
)
def test_a_write_in_an_invariant_is_an_error_of_its_line(method, words, code, tmp_path):
    file = experiment(tmp_path, "self.last = request; self.node.save(asked=1)", method, check=["invariants"])
    said = command(*words, file, store=tmp_path / "runs")
    text = " ".join((said.out + said.err).split())
    assert (said.code, "own.py:13" in text, "so it can't call" in text) == (code, True, True), text


@pytest.mark.costly
def test_a_line_that_only_the_files_own_schedule_reaches_counts_as_reached(tmp_path):
    lines = ["if len(self.node.peers) == 1:", "    pass", "if client < 0:", "    pass"]
    file = experiment(tmp_path, "\n        ".join(lines))
    sets = [
        "chaos=[{at: 100ms, pause: {nodes: n1}, for: 10ms}]",
        "hunt={vary: {cluster.nodes: [2]}}",
        "check=[liveness]",
    ]
    words = (word for one in sets for word in ("--set", one))
    said = command("hunt", file, "--jobs", "1", "--runs", "1", "--orders", "1", *words, store=tmp_path / "runs")
    assert ("own.py:10" in said.out, "own.py:12" in said.out) == (False, True), said


def test_a_service_that_cannot_be_replicated_is_an_error_of_the_file(tmp_path):
    kind = "class Web(ReplicatedService):\n    def on_read(self, key): pass\n    on_write = on_cas = on_read"
    file = experiment(tmp_path, method=f"pass\n{kind}", kind="Web")
    load_spec(file)
    with pytest.raises(InvalidFile, match="Web has no `records_type`"):
        load_spec(file, {"cluster.nodes": "3"})


def service(folder, member):
    """An experiment whose service has this member in line 17."""
    lines = ["class Web(Service):", "def on_read(self, key): pass", "def on_write(self, key, value): pass", member]
    return experiment(folder, method="pass\n" + "\n    ".join(lines), kind="Web")


@pytest.mark.parametrize(
    ("member", "warnings"),
    [
        ("at_most_once = ('on_write',)", ["Web.at_most_once has 'on_write', but the functions are read, write"]),
        ("at_most_once = any_order = ('write')", []),
        ("at_most_once = property(lambda self: ['write']); any_order = None", []),
    ],
)
def test_a_line_of_a_service_without_an_effect_gets_a_warning(member, warnings, tmp_path):
    assert [problem.message for problem in load_spec(service(tmp_path, member)).of_code] == warnings


def test_a_typo_in_a_call_that_nothing_awaits_is_an_error_of_its_method(tmp_path):
    members = "def label(self): return 'wirte'\n    def start(self): self.call('web', 'wirte')"
    file = json.loads(service(tmp_path, members).read_text())
    file["services"] = {"web": file.pop("system") | file.pop("cluster")}
    (tmp_path / "own.yaml").write_text(json.dumps(file))
    with pytest.raises(InvalidFile, match="web has no function 'wirte'") as raised:
        splitbrain.run(tmp_path / "own.yaml", store=tmp_path)
    assert raised.value.problems[0].line == 18


TIMER = "threading.Timer(3600, print).start()"
EXECUTOR = "from concurrent import futures; futures.ThreadPoolExecutor().submit(time.sleep, 3600)"
PRINTS_LATE = "threading.Thread(target=lambda: [threading.main_thread().join(), print(1, flush=True)]).start()"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("thread", "option", "code"),
    [(TIMER, "--twice", 0), (f"{TIMER}; {PRINTS_LATE}; 1 / 0", "--repeat=1", 2), (EXECUTOR, "--repeat=4", 0)],
)
def test_an_endless_thread_does_not_block_the_exit(thread, option, code, tmp_path):
    file = experiment(tmp_path, method=f"def start(self): self.machine = KeyValue(); {thread}")
    words = [sys.executable, "-m", "splitbrain", "run", file, option, "--json"]
    ended = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, timeout=300)
    assert ended.returncode == code, ended.stderr
    assert json.loads(ended.stdout)
    assert "still runs, and is ended" in ended.stderr


def test_a_tracer_that_wraps_open_is_not_taken_for_the_users_code(tmp_path, monkeypatch):
    tracer = compile("lambda *args, **more: real(*args, **more)", tmp_path / "sitecustomize.py", "eval")
    monkeypatch.setattr("builtins.open", eval(tracer, {"real": open}))
    assert notes_of(experiment(tmp_path, "dump('ab')")) == ["own.py:4 opened a real file for writing"]
