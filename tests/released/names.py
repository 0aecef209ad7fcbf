"""Write down the public names at a release: python tests/released/names.py > tests/released/COMMIT/names.txt

One line a module, then one a name or member that docs/reference/api.md lists, with the parameters of functions.
The lists of 8c98307 and d2d33dd are from before there was a declared API, and have the names of all modules.
"""

import ast
from collections.abc import Iterator

from splitbrain.experiments.views.reference.api import MODULES, Definition, members, public_definitions


def names_of(defined: Definition) -> Iterator[str]:
    """A function with its parameters; a class, and each of its public members; else the name."""
    if isinstance(defined.node, ast.FunctionDef | ast.AsyncFunctionDef):
        given = defined.node.args
        names = [argument.arg for argument in (*given.posonlyargs, *given.args, *given.kwonlyargs)]
        yield f"{defined.name}({', '.join(name for name in names if name not in ('self', 'cls'))})"
        return
    yield defined.name
    yield from (f"{defined.name}.{name}" for member in members(defined) for name in names_of(member))


if __name__ == "__main__":
    for module in MODULES:
        print(module)
        for name in sorted(name for defined in public_definitions(module) for name in names_of(defined)):
            print(f"    {name}")
