"""A bad receiver, reply, value, delay or handler is the user's error, in the line that made it."""

import json
from pathlib import Path

import pytest

import splitbrain
from splitbrain.experiments.define.plan.plan import encode
from splitbrain.experiments.define.spec.problem import InvalidFile

pytestmark = pytest.mark.costly

STORE = """\
import dataclasses, datetime
import numpy as np
from splitbrain.nodes import Actor, Event, KeyValue, Message, Redirect, Reply, Request

class Note(Message, frozen=True):
    number: int = 0

class Noted(Event, frozen=True):
    number: int

@dataclasses.dataclass(frozen=True)
class Plain:
    number: int

class Store(Actor):
    def start(self):
        self.machine = KeyValue()

    def on_request(self, client, request):
        node, command = self.node, request.command
        process, serial, (error, value) = command.process, command.serial, self.machine.apply(command)
        {statement}
        node.send(client, Reply(process, serial, error, value))

    {handler}

    handlers = {{Request: on_request, Note: on_any, Plain: on_any}}
    timers = {{"tick": on_any}}
"""
STATEMENT_LINE, HANDLER_LINE = 22, 25
ANY_HANDLER = "def on_any(self, *_): pass"
WITH_CAS = {"register": {"rate": "500/s", "keys": 1, "mix": {"read": "20%", "write": "30%", "cas": "50%"}}}


def run(folder: Path, statement: str, handler: str = ANY_HANDLER, workload=WITH_CAS, **keys):
    (folder / "store.py").write_text(STORE.format(statement=statement, handler=handler))
    experiment = {"name": "store", "cluster": {"nodes": 1}, "system": {"use": f"{folder}/store.py:Store"}}
    experiment |= {"workload": workload, "duration": "100ms", "check": ["linearizable"]} | keys
    return splitbrain.run(experiment, store=folder / "runs")


def mistake_of(folder: Path, statement: str, handler: str = ANY_HANDLER) -> tuple[int, str]:
    with pytest.raises(InvalidFile) as raised:
        run(folder, statement, handler)
    (problem,) = raised.value.problems
    assert Path(problem.file).name == "store.py"
    return problem.line, problem.message


@pytest.mark.parametrize(
    ("statement", "says"),
    [
        *((f"node.send({to}, Note())", "which is no node") for to in ("'n1'", None, -1, 2, 0.0, [0], "np.int64(0)")),
        ("node.send(0, Note()); node.send(0.0, Note())", "which is no node"),
        ("node.send_unsaved(9, Note())", "which is no node"),
        ("node.send(Note(), 0)", "the receiver comes first"),
        ("node.send(client, Note())", "Note was sent to 1, the client c1"),
        ("node.send(0, Reply(process, serial, None, 1))", "Reply was sent to n1, which has no handler"),
        ("node.send(0, Note)", "Note is a class"),
        ("node.send(0, 'ping')", "'ping' is no message"),
        ("node.send(0, Note()); node.send(0, Note(2**160))", "Note.number has 161 bits"),
        ("node.send(0, Note((1, lambda: 2)))", "Note.number[1] has the type function"),
        ("node.emit(Noted(np.int64(1)))", "Noted.number has the type numpy.int64"),
        ("node.emit('elected')", "is no event"),
        ("node.send(client, Reply(process, serial, 'not found', None))", "the error 'not found'"),
        ("node.send(client, Reply(process, serial, 7, None))", "the order is Reply(process, serial, error, value)"),
        ("node.send(client, Reply(serial, process, None, value))", "no client has sent that command"),
        ("node.send(client, Reply(process, serial + 1, None, value))", "no client has sent that command"),
        ("node.send(client, Reply(process, serial, None, dict(ok=1)))", "Reply.value is a dict"),
        ("node.send(client, Redirect(process, serial, -1))", "which is no server"),
        *((f"node.set_timer('tick', {ns})", "pass nanoseconds") for ns in ("'1s'", None, "datetime.timedelta(1)")),
        ("node.set_timer('tick', float('nan'))", "pass nanoseconds"),
        ("node.set_timer('tick', 1, object())", "a timer's value can't hold"),
    ],
)
def test_a_bad_call_is_an_error_in_its_line(tmp_path, statement, says):
    line, message = mistake_of(tmp_path, statement)
    assert line == STATEMENT_LINE
    assert says in message


@pytest.mark.parametrize(
    ("statement", "handler", "says"),
    [
        ("node.send(0, Note())", "def on_any(self, note): pass", "it must take (self, sender, message)"),
        ("node.send(0, Note())", "async def on_any(self, sender, note): pass", "it can't use async"),
        ("node.set_timer('tick', 1)", "def on_any(self): yield", "it can't use async or yield"),
        ("node.set_timer('tick', 1)", "def on_any(self, value): pass", "it must take (self)"),
        ("node.set_timer('tick', 1, 7)", "def on_any(self): pass", "it must take (self, value)"),
    ],
)
def test_a_handler_that_can_not_run_is_an_error_in_its_def(tmp_path, statement, handler, says):
    line, message = mistake_of(tmp_path, statement, handler)
    assert line == HANDLER_LINE
    assert says in message


@pytest.mark.parametrize(
    "statement",
    [
        "node.send(False, Plain(1))",
        "node.set_timer('tick', 0.5e6)",
        "node.save(weights=np.zeros(2), ring=2**160)",
        "node.send(client, Reply(process, serial, error, value))",
        "value = None if error else value",
    ],
)
def test_a_right_store_in_an_unusual_style_passes(tmp_path, statement):
    assert run(tmp_path, statement).ok


def test_a_read_may_return_a_set(tmp_path):
    statement = "value = set(value or ()) if command.function == 'read' else value"
    assert run(tmp_path, statement, workload={"set": {"rate": "200/s"}}).ok


@pytest.mark.parametrize(
    "statement",
    [
        "error, value = ('compare-failed', None) if command.function == 'cas' else (error, value)",
        "value = None if error and serial % 2 else value",
    ],
    ids=["fails though the values are equal", "sometimes finds nothing"],
)
def test_a_wrong_failed_compare_is_still_found(tmp_path, statement):
    assert run(tmp_path, statement).verdicts()[0]["linearizable"].valid is False


def test_a_timer_whose_time_has_passed_fires_at_once(tmp_path):
    statement = "node.set_timer('tick', -1000, node.monotonic_ns())"
    handler = "def on_any(self, set_ns): raise ValueError(f'after {self.node.monotonic_ns() - set_ns} ns')"
    assert "after 0 ns" in mistake_of(tmp_path, statement, handler)[1]


def test_only_linearizable_refuses_a_dict(tmp_path):
    statement = "value = value if command.function != 'write' else dict(ok=True)"
    assert run(tmp_path, statement, check=["sequential"], workload={"register": {"rate": "500/s", "keys": 1}}).ok


@pytest.mark.parametrize(
    ("workload", "check", "value"),
    [("ledger", "ledger", "'abc'"), ("register", "sequential", "dict(ok=True)"), ("set", "set", "(dict(),)")],
)
def test_a_value_of_the_wrong_shape_gets_a_verdict(tmp_path, workload, check, value):
    runs = run(tmp_path, f"error, value = None, {value}", check=[check], workload={workload: {"rate": "500/s"}})
    assert runs.verdicts()[0][check].valid is not True


@pytest.mark.parametrize(
    ("statement", "handler"),
    [
        ("node.send(client, Reply(process, serial + 9, None, None))", ANY_HANDLER),
        ("node.send(0, Note())", "async def on_any(self, sender, note): pass"),
    ],
)
@pytest.mark.filterwarnings("ignore:coroutine")
def test_a_stored_plan_without_strict_sends_checks_nothing(tmp_path, statement, handler):
    (valid,) = run(tmp_path, "pass").runs
    plan = json.loads(encode(valid.stored.plan))
    plan["cluster"]["strict_sends"] = False
    plan["system"]["name"] = f"{tmp_path}/lax.py:Store"
    (tmp_path / "lax.py").write_text(STORE.format(statement=statement, handler=handler))
    (tmp_path / "lax.json").write_text(json.dumps(plan))
    assert splitbrain.run(tmp_path / "lax.json", store=tmp_path / "runs").ok


@pytest.mark.parametrize("value", ["2**70", "(1, 2**70)"])
def test_a_return_value_that_can_not_be_encoded_is_an_error_in_its_def(tmp_path, value):
    code = (
        f"from splitbrain.nodes import Service\nclass Big(Service):\n    async def on_read(self, key): return {value}"
    )
    (tmp_path / "big.py").write_text(code)
    with pytest.raises(InvalidFile) as raised:
        run(
            tmp_path, "pass", workload={"register": {"mix": {"read": "100%"}}}, system={"use": f"{tmp_path}/big.py:Big"}
        )
    (problem,) = raised.value.problems
    assert (problem.line, "71 bits" in problem.message) == (3, True)
