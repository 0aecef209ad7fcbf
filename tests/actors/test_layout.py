"""What compiled parts are told of the classes whose fields they read."""

import ctypes
import re
from pathlib import Path
from typing import Any

import msgspec
import pytest

from splitbrain.actors import layout
from splitbrain.actors.state.log import LogId

ROOT = Path(__file__).parents[2]
FILES = sorted(
    path.relative_to(ROOT) for package in ("actors", "cluster") for path in ROOT.glob(f"{package}/**/layout.pxi")
)
DECLARED = [
    (path, fields)
    for file in FILES
    for path, fields in re.findall(r'^    "(.+)": "(.*)",$', (ROOT / file).read_text(), re.M)
]


class PyMemberDef(ctypes.Structure):
    _fields_ = (("name", ctypes.c_char_p), ("type", ctypes.c_int), ("offset", ctypes.c_ssize_t))


class PyMemberDescr(ctypes.Structure):
    """What CPython keeps of a slot, beside its name and class."""

    _fields_ = (
        ("references", ctypes.c_ssize_t),
        *((name, ctypes.c_void_p) for name in ("type", "of", "name", "qualified_name")),
        ("member", ctypes.POINTER(PyMemberDef)),
    )


def offset_of(kind: type, field: str) -> int:
    """Where a slot really lies in an instance, in bytes."""
    descriptor: Any = getattr(kind, field)
    offset: int = PyMemberDescr.from_address(id(descriptor)).member.contents.offset
    return offset


@pytest.mark.parametrize("file", FILES, ids=str)
def test_a_layout_is_as_new_as_its_classes(file: Path) -> None:
    text = (ROOT / file).read_text()
    assert layout.regenerated(text) == text, "run `make layouts`"


@pytest.mark.parametrize(("path", "fields"), DECLARED)
def test_fields_lie_in_memory_as_declared_one_behind_the_other(path: str, fields: str) -> None:
    kind = layout.attribute_at(path)
    offsets = [offset_of(kind, field) for field in fields.split()]
    assert offsets == [object.__basicsize__ + 8 * place for place in range(len(offsets))]


def test_a_class_that_has_changed_since_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    """Other fields would be read."""

    class Renamed(msgspec.Struct):
        place: int
        term: int

    declared = {f"{LogId.__module__}.LogId": "index term"}
    layout.check(declared)
    monkeypatch.setattr("splitbrain.actors.state.log.LogId", Renamed)
    with pytest.raises(ImportError, match="make layouts"):
        layout.check(declared)


def test_what_was_not_compiled_is_none() -> None:
    assert layout.compiled("actors.no_such_module.THING") is None
