"""A list can't hide in a field whose type says too little."""

from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.checked_values import with_checked_values
from splitbrain.cluster.own_class import load_class
from splitbrain.experiments.spec import InvalidFile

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


def test_other_classes_keep_their_node(tmp_path: Path) -> None:
    written(tmp_path, "tuple[int, ...]", "pass")
    for kind in (load_class(f"{tmp_path}/shares.py:Shares"), SYSTEMS["raft"]):
        assert with_checked_values(kind) is kind
