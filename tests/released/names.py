"""Write down what a checkout offers to programs: python tests/released/names.py CHECKOUT > names.txt

One line a module, then one a name that it defines, with the parameters of what can be called. Only the source is read.
Older lists have the methods and fields only of the classes that the documents told programs to use.
"""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path

FOLDERS = ("actors", "cluster", "chaos", "experiments", "splitbrain")
TWICE = ("splitbrain.splitbrain", "splitbrain")


def module_of(path: Path) -> str:
    """`actors/node.py` as `splitbrain.actors.node`, which is how programs import it since release 0.2.0."""
    return ".".join(("splitbrain", *path.with_suffix("").parts)).removesuffix(".__init__").replace(*TWICE)


def names_of(body: list[ast.stmt]) -> Iterator[str]:
    """The public names that these statements define, functions with parameters, classes with methods and fields."""
    for node in body:
        if isinstance(node, ast.FunctionDef):
            if node.name.startswith("_") and node.name != "__init__":
                continue
            arguments = node.args
            names = [one.arg for one in (*arguments.posonlyargs, *arguments.args, *arguments.kwonlyargs)]
            yield f"{node.name}({', '.join(name for name in names if name not in ('self', 'cls'))})"
        elif isinstance(node, ast.ClassDef) and not node.name.startswith("_"):
            yield node.name
            yield from (f"{node.name}.{name}" for name in names_of(node.body))
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            for target in targets:
                if isinstance(target, ast.Name) and not target.id.startswith("_") and target.id != "handlers":
                    yield target.id


def main(root: Path) -> None:
    """Print the names of a checkout."""
    files = [root / "splitbrain.py", *(file for folder in FOLDERS for file in (root / folder).rglob("*.py"))]
    for file in sorted(file for file in files if file.is_file()):
        module = module_of(file.relative_to(root))
        print(module)
        for name in sorted(set(names_of(ast.parse(file.read_text()).body))):
            print(f"    {name}")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
