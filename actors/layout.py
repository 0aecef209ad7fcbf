"""The memory layout of instances, for the compiled modules, which read fields directly.

CPython puts the slots of a class after those of its base, sorted by name. Each compiled module is built for the order
in its `layout.pxi`, and calls `check` on import to make sure that the order still holds.

`make layouts` regenerates those files from the classes that they name. To let a compiled module read one more class,
first add the line `cdef extern class path.to.Class` to its file.
"""

import re
import sys
import warnings
from collections.abc import Iterable, Mapping
from importlib import import_module
from pathlib import Path
from struct import calcsize
from typing import Any

HEAD = """\
# The classes whose fields are read here directly, field by field as they lie in memory. Written by `make layouts`.

from splitbrain.actors.layout import check
"""

POINTER_BYTES = calcsize("P")

_NAMED = re.compile(r"^cdef extern class ([\w.]+)", re.MULTILINE)


def fields_of(kind: type) -> tuple[str, ...]:
    """The slots of a class, in their order in memory."""
    names: list[str] = []
    for base in reversed(kind.__mro__):
        slots = vars(base).get("__slots__", ())
        names += sorted((slots,) if isinstance(slots, str) else slots)
    return tuple(names)


def compiled(path: str) -> Any:
    """An attribute of a compiled module; None if it was not compiled, or if classes have changed since."""
    try:
        return attribute_at(path)
    except ModuleNotFoundError:
        return None
    except ImportError as error:
        warnings.warn(f"{error}; until then simulations are slower", stacklevel=2)
        return None


def check(declared: Mapping[str, str]) -> None:
    """Raise ImportError unless each class, named by its dotted path, still has exactly the declared fields."""
    for path, fields in declared.items():
        kind, expected = attribute_at(path), tuple(fields.split())
        size = object.__basicsize__ + POINTER_BYTES * len(expected)  # the instance holds nothing but these slots
        if fields_of(kind) != expected or kind.__basicsize__ != size:
            raise ImportError(f"{path} has other fields than the compiled parts know: run `make layouts setup`")


def attribute_at(path: str) -> Any:
    """The module attribute with this dotted path. Raises ImportError or AttributeError."""
    module, _, name = path.rpartition(".")
    return getattr(import_module(module), name)


def regenerated(text: str) -> str:
    """The text of a layout file, regenerated from the current fields of the classes that it names."""
    paths = _NAMED.findall(text)
    fields = {path: " ".join(fields_of(attribute_at(path))) for path in paths}
    declared = (
        f"\ncdef extern class {path} [object {path.rpartition('.')[2]}Fields, check_size ignore]:\n"
        + "".join(f"    cdef object {name}\n" for name in names.split())
        for path, names in fields.items()
    )
    checked = "".join(f'    "{path}": "{names}",\n' for path, names in fields.items())
    return f"{HEAD}{''.join(declared)}\ncheck({{\n{checked}}})\n"


def main(files: Iterable[str]) -> None:
    """Regenerate the given layout files."""
    for name in files:
        path = Path(name)
        path.write_text(regenerated(path.read_text()))


if __name__ == "__main__":
    main(sys.argv[1:])
