"""Lets a public module import each of its names on first use.

The module lists its imports once, under `if TYPE_CHECKING:`, where type checkers and editors read them. At run time
they are read from its source. Importing all of them would take longer than most commands do.
"""

import sys
from collections.abc import Callable
from functools import cache
from importlib import import_module
from typing import Any


def lazy_exports(module_name: str) -> tuple[Callable[[str], Any], Callable[[], list[str]]]:
    """The functions `__getattr__` and `__dir__` of a module that has `__all__`."""
    module = sys.modules[module_name]

    def load(name: str) -> Any:
        if name not in module.__all__ or name not in _origins(module_name):
            raise AttributeError(f"module {module_name!r} has no attribute {name!r}", name=name, obj=module)
        source, original = _origins(module_name)[name]
        is_submodule = source == module_name
        value = import_module(f"{source}.{original}") if is_submodule else getattr(import_module(source), original)
        setattr(module, name, value)
        return value

    return load, lambda: sorted({*vars(module), *module.__all__})


def public_name(kind: type) -> str:
    """The dotted name by which users import a base class, for messages."""
    for module in map(import_module, ("splitbrain.nodes", "splitbrain.faults", "splitbrain.servers")):
        if getattr(module, kind.__name__, None) is kind:
            return f"{module.__name__}.{kind.__name__}"
    return f"{kind.__module__}.{kind.__name__}"


@cache
def _origins(module_name: str) -> dict[str, tuple[str, str]]:
    """Each name that a module imports under `if TYPE_CHECKING:` -> the module that it is from, and its name there."""
    import ast  # here: `import splitbrain` alone does not need it

    loader: Any = sys.modules[module_name].__loader__
    blocks = (node for node in ast.parse(loader.get_source(module_name)).body if isinstance(node, ast.If))
    imports = (node for block in blocks for node in block.body if isinstance(node, ast.ImportFrom))
    return {alias.asname or alias.name: (node.module or "", alias.name) for node in imports for alias in node.names}
