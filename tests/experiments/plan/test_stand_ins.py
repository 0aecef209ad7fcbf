"""Stand-ins are made from a text without running any of it."""

import sys
from contextlib import suppress
from typing import Any

import msgspec
import pytest

from splitbrain.actors.node import Actor, invariant_hooks
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.plan.declarations import Declarations
from splitbrain.experiments.define.plan.declared_values import UNREADABLE, NeedsRunning
from splitbrain.experiments.define.plan.stand_ins import Module, Program
from splitbrain.experiments.results.upgrade.classes import _file_text
from splitbrain.experiments.tools.learn.teaching.obfuscation import obfuscated_mutant

HEAD = """
import msgspec, os, typing
from splitbrain.actors.message import Event
from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service
"""
MARK = "open('marker', 'w')"


def read(text, name="Own"):
    program = Program(lambda _: None)
    return Module(HEAD + text, "", program).named(name), program


@pytest.mark.parametrize(
    "text",
    [
        f"{MARK}\nclass Own(Event): pass",
        f"class Own(Event):\n    x: {MARK!r}",
        f"class Own(Event):\n    x: tuple[{MARK!r}, ...]",
        f"class Own(Event):\n    x: typing.Optional[{MARK!r}]",
        f"class Own(Event):\n    x: typing.Annotated[{MARK!r}, 1] | None",
        f"NAME = {MARK!r}\nclass Own(Event):\n    x: list[NAME]\n    y: NAME",
        f"class Inner(typing.NamedTuple):\n    x: {MARK!r}\nclass Own(Event):\n    x: Inner",
        f"class Own(Event):\n    x: int = {MARK}",
        f"class Own(Event):\n    __annotations__ = {{'x': {MARK!r}}}\n    def __post_init__(self): {MARK}",
        "class Own(Event, tag=os.mkdir): pass",
        "class Own(Event):\n    x: int = msgspec.field(default_factory=lambda: os.mkdir('marker'))",
        "from splitbrain.cluster.journal import Path\nclass Own(Event):\n    x: int = Path('marker').touch()",
        f"class Own(Event):\n    x: int = Actor.start.__globals__['__builtins__']['eval']({MARK!r})",
        "import this\nfrom this import s\nclass Own(Event):\n    x: str = s\n    y: str = this.s",
    ],
)
def test_nothing_of_a_text_is_executed_or_imported(text, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with suppress(*UNREADABLE):
        msgspec.convert(["Own", [1], 1], read(text)[0])
    assert not list(tmp_path.iterdir())
    assert "this" not in sys.modules


@pytest.mark.parametrize("bases", ["Actor, enum.Enum", "enum.Enum, Actor"])
def test_an_enum_calls_no_constructor_of_another_class(bases, monkeypatch):
    monkeypatch.setattr(Actor, "__init__", lambda *_, **__: pytest.fail("it was called"))
    with pytest.raises(NeedsRunning):
        read(f"import enum\nclass Own({bases}):\n    A = (1, 2)")


@pytest.mark.parametrize("step", ["(a, a)", "(*a, *a)", "a + a", "tuple[a, a]"])
def test_a_value_that_doubles_in_each_line_is_given_up(step):
    first = "int" if step.startswith("tuple") else "(1,)"
    kind, _ = read(f"a = {first}\n" + f"a = {step}\n" * 60 + "class Own(Event):\n    x: a = a")
    assert len(repr(msgspec.structs.fields(kind))) < 1_000_000


@pytest.mark.parametrize("value", ["9 ** 9 ** 9", "'x' * 10 ** 12", "tuple(range(10 ** 12))"])
def test_a_large_value_is_not_computed(value):
    with pytest.raises(NeedsRunning):
        read(f"Own = {value}")


@pytest.mark.parametrize(
    "text",
    [
        "class Own(Actor):\n    events = tuple(all_events())",
        "class Own(Actor): pass\nOwn.events = (Event,)",
        "@traced\nclass Own(Actor): pass",
        "from elsewhere import Mixin\nclass Own(Mixin, Actor): pass",
        "class Own(Actor):\n    check = other",
    ],
)
def test_a_class_that_only_running_would_complete_is_inexact(text):
    assert not read(text)[1].is_exact


def test_a_method_that_cannot_be_read_is_inherited_and_inexact():
    kind, program = read("class Own(Actor):\n    @classmethod\n    def deciders(cls, s, n):\n        return f(n)")
    assert (kind.deciders(None, 2), program.is_exact) == ((0, 1), False)


@pytest.mark.parametrize(
    "method",
    [
        "def check(self): pass",
        "async def check(self): pass",
        "def grows(self): yield",
        "def check(self): yield",
        "def check(self, key): pass",
    ],
)
def test_a_stand_in_has_the_invariants_of_its_class(method):
    text, loaded = f"class Own(Service):\n    {method}", dict[str, Any]()
    exec(HEAD + text, loaded)
    assert invariant_hooks(read(text)[0]) == invariant_hooks(loaded["Own"])


def test_the_servers_of_a_mystery_are_read_without_running_them(tmp_path):
    (tmp_path / "server.py").write_text(obfuscated_mutant("raft", "local-read"))
    assert issubclass(read(_file_text(str(tmp_path / "server.py"), None), "Server")[0], SYSTEMS["raft"])


def test_a_subclass_of_each_built_in_system_is_declared_with_its_events_settings_and_clients():
    declarations = Declarations()
    names = {declarations.defined(type("Own", (kind,), {})): kind for kind in SYSTEMS.values()}
    module = Module("\n".join(declarations.lines), "", Program(lambda _: None))
    for name, kind in names.items():
        for part in ("events", "settings_type", "client_type", "calls_model", "only_coordinates"):
            assert getattr(module.named(name), part) == getattr(kind, part)
