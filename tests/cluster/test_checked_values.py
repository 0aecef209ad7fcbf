"""A list that an actor passes on is refused or copied, so that nobody else sees its later changes."""

from collections import deque
from copy import copy
from pathlib import Path
from typing import Any, NamedTuple
from unittest.mock import Mock

import pytest

import splitbrain
from splitbrain.actors.client import Reply
from splitbrain.actors.state.phi import Arrivals
from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.checked_values import CheckingNode, with_checked_values
from splitbrain.experiments.define.spec import InvalidFile

pytestmark = pytest.mark.costly

SYSTEM = """\
from typing import Any, NamedTuple

from splitbrain.actors.client import Request
from splitbrain.actors.message import Event, Message
from splitbrain.actors.node import Actor

class Box(NamedTuple):
    content: Any

class Log(Message, frozen=True):
    entries: {annotation}

class Grew(Event, frozen=True):
    entries: {annotation}

class Shares(Actor):
    events = (Grew,)
    logs = dict(rows={annotation})

    def start(self):
        {statement}

    def on_any(self, peer, message):
        pass

    handlers = dict.fromkeys((Request, Log), on_any)
"""
LINE = 21
FILE = "name: shares\ncluster: {nodes: 2}\nsystem: {use: shares.py:Shares}\nworkload: register\nduration: 100ms\n"


def written(folder: Path, annotation: str, statement: str) -> Path:
    (folder / "shares.py").write_text(SYSTEM.format(annotation=annotation, statement=statement))
    (folder / "shares.yaml").write_text(FILE)
    return folder / "shares.yaml"


@pytest.mark.parametrize(
    ("annotation", "statement", "says", "remedy"),
    [
        ("object", "self.node.send(1, Log([]))", "Log.entries holds a list", "tuple(value)"),
        ("Any", "self.node.send_unsaved(1, Log({}))", "Log.entries holds a dict", "tuple(value.items())"),
        ("tuple", "self.node.emit(Grew((1, {2})))", "Grew.entries holds a set", "frozenset(value)"),
        ("tuple[Box, ...] | None", "self.node.send(1, Log((Box([]),)))", "Log.entries holds a list", "tuple(value)"),
        ("object", "self.node.append('rows', [(1, [])])", 'logs["rows"] holds a list', "tuple(value)"),
    ],
)
def test_a_value_that_can_change_is_refused_where_it_is_passed_on(
    tmp_path: Path, annotation: str, statement: str, says: str, remedy: str
) -> None:
    with pytest.raises(InvalidFile) as caught:
        splitbrain.run(written(tmp_path, annotation, statement), store=tmp_path / "runs")
    (problem,) = caught.value.problems
    assert (problem.file, problem.line, problem.path) == (str(tmp_path / "shares.py"), LINE, "start")
    assert f"{says}, which can change after it was passed on; pass {remedy} instead" in problem.message


def test_values_that_can_not_change_give_the_run_that_exact_types_give(tmp_path: Path) -> None:
    statement = "Log([]); self.node.send(1, Log((1, 2))); self.node.append('rows', [(3,)]); self.node.save(kept=[])"
    digests = set()
    for annotation in ("object", "tuple[int, ...]"):
        (run,) = splitbrain.run(written(tmp_path, annotation, statement), store=tmp_path / "runs").runs
        assert run.stored.summary is not None
        digests.add(run.stored.summary.digest)
    assert len(digests) == 1


def test_the_systems_of_splitbrain_keep_their_node() -> None:
    assert with_checked_values(SYSTEMS["raft"]) is SYSTEMS["raft"]


@pytest.mark.parametrize(
    ("annotation", "value", "inner"),
    [
        ("tuple[int, ...]", "kept", "entries"),
        ("tuple[tuple[int, ...], ...] | None", "(kept,)", "entries[0]"),
        ("tuple[Reply, ...]", "(Reply(1, 1, None, kept),)", "entries[0].value"),
    ],
)
def test_a_list_in_place_of_a_tuple_is_copied(tmp_path: Path, annotation: str, value: str, inner: str) -> None:
    passes = f"self.node.send(1, Log({value})); self.node.emit(Grew({value}))"
    path = written(tmp_path, annotation, f"kept = [1]; self.node.append('rows', [{value}]); {passes}; kept.append(2)")
    source = (tmp_path / "shares.py").read_text().replace("import Request", "import Reply, Request")
    looks = f"""if isinstance(message, Log):
            (entries,) = self.node.load().logs["rows"] if self.node.id else (message.entries,)
            assert list({inner}) == list(message.{inner}) == [1]
            self.node.emit(Grew(message.entries))"""
    (tmp_path / "shares.py").write_text(source.replace("        pass", f"        {looks}"))
    runs = splitbrain.run(path, store=tmp_path / "runs")
    grown = runs.events().filter("kind = 'Grew'").project("fields").fetchall()
    assert len(grown) == 4
    assert len(set(grown)) == 1


LISTS = """\
from splitbrain.actors.client import Reply, Request
from splitbrain.actors.node import Actor

class Lists(Actor):
    def start(self):
        self.lists = {}

    def on_request(self, client, request):
        command, items = request.command, self.lists.setdefault(request.command.key, [])
        if command.function == "append":
            items.append(command.value)
        value = items if items and command.function == "read" else None
        self.node.send(client, Reply(command.process, command.serial, None, value))

    handlers = {Request: on_request}
"""


def test_a_right_store_that_answers_with_its_own_list_is_not_accused(tmp_path: Path) -> None:
    (tmp_path / "lists.py").write_text(LISTS)
    system = {"use": f"{tmp_path}/lists.py:Lists"}
    experiment = {"name": "lists", "cluster": {"nodes": 1}, "system": system, "workload": {"append": {"keys": 2}}}
    runs = splitbrain.run({**experiment, "duration": "200ms", "check": ["linearizable"]}, store=tmp_path / "runs")
    assert runs.ok, runs.verdicts()
    assert len(runs.history().filter("function = 'read' AND outcome = 'ok'").fetchall()) > 5


class Pair(NamedTuple):
    first: int
    rest: Any


@pytest.mark.parametrize("kept", [{1}, {1: 2}, deque([1]), [1]], ids=repr)
@pytest.mark.parametrize("around", [tuple, Pair._make], ids=["tuple", "named tuple"])
def test_a_reply_shares_nothing_that_can_change(kept: Any, around: Any) -> None:
    node, value = Mock(), copy(kept)
    CheckingNode(node, frozenset()).send(1, Reply(1, 1, None, around((0, value))))
    value.clear()
    assert list(node.send.call_args.args[1].value[1]) == [1]


def test_a_saved_object_that_is_not_frozen_keeps_its_lists() -> None:
    node = Mock()
    CheckingNode(node, frozenset()).save(heard=Arrivals(0, [1]))
    assert node.save.call_args.kwargs["heard"].intervals == [1]


MACHINE = """\
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.key_value import KeyValue

class Lists(KeyValue):
    def apply(self, command, at=0):
        items = self.values.setdefault(command.key, [])
        if command.function == "append":
            items.append(command.value)
        return None, items if items and command.function == "read" else None

class Mine(Raft):
    def __init__(self, node, settings):
        super().__init__(node, settings, Lists())
"""

CLOSED = f"""\
{LISTS.replace("items if", "tuple(items) if")}
class Named(Lists):
    def __init_subclass__(cls, *, label):
        super().__init_subclass__()

class Mine(Named, label="mine"):
    pass
"""


@pytest.mark.parametrize("source", [MACHINE, CLOSED], ids=["a state machine's list", "subclasses need arguments"])
def test_other_right_classes_of_the_user_are_not_accused(tmp_path: Path, source: str) -> None:
    (tmp_path / "mine.py").write_text(source)
    system = {"use": f"{tmp_path}/mine.py:Mine"}
    workload = {"append": {"keys": 2, "rate": "300/s"}}
    experiment = {"name": "mine", "cluster": {"nodes": 1}, "system": system, "workload": workload}
    runs = splitbrain.run({**experiment, "duration": "1s", "check": ["linearizable"]}, store=tmp_path / "runs")
    assert runs.ok, runs.verdicts()
    assert len(runs.history().filter("function = 'read' AND outcome = 'ok'").fetchall()) > 5
