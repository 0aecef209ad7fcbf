"""No file is written in place but by the functions listed here: all others use `splitbrain.cluster.whole_files`."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
WRITING = ("write_text", "write_bytes", "write_parquet", "write_csv", "to_csv", "to_parquet", "savefig")
COPYING = ("shutil.copy", "shutil.copy2", "shutil.copyfile", "shutil.copytree")
MENTIONED = re.compile("|".join((*WRITING, r"shutil\.copy", r"\bopen\(")))
ALLOWED = {
    "the module itself": ["cluster/whole_files.py"],
    "logs that grow, and are read up to their last whole record": [
        "cluster/engine/flight.py:__init__",
        "cluster/journal.py:__init__",
        "cluster/ray_fabric/coordination/coordinator.py",
        "cluster/ray_fabric/hosts/file_disk.py",
        "cluster/ray_fabric/run_folder.py:write_blocks",
        "experiments/tools/capacity/tip/probes.py:_keep",
    ],
    "locks, which stay empty": ["experiments/results/store/groups.py:_lock"],
    "in temporary folders or in memory": [
        "cluster/sim/trace.py:__init__",
        "experiments/catalog/cassandra_server.py:fetch",
        "experiments/measure/recording/collected.py",
        "experiments/run/twice.py",
        "experiments/run/archive.py:pack",
    ],
    "files of containers, which no later command reads as a record": [
        "cluster/processes/",
        "experiments/catalog/cassandra_server.py:setup",
    ],
    "for `make docs`": [f"experiments/views/reference/{name}.py" for name in ("documents", "picture", "samples")],
}


def is_plain_write(call: ast.Call) -> bool:
    """Whether a call writes to a path that is not named as a draft."""
    called = ast.unparse(call.func)
    receiver, _, name = called.rpartition(".")
    given = [*call.args[:2], *(keyword.value for keyword in call.keywords if keyword.arg == "mode")]
    modes = [one.value for one in given if isinstance(one, ast.Constant) and isinstance(one.value, str)]
    opens = name == "open" and any(re.fullmatch(r"[rbt]*[wax+][bt+]*(:\w+)?", mode) for mode in modes)
    return (opens or (name in WRITING and receiver != "") or called in COPYING) and "draft" not in receiver


def plain_writes(node: ast.AST, function: str = "") -> Iterator[str]:
    """The name of the function around each plain write."""
    if isinstance(node, ast.Call) and is_plain_write(node):
        yield function
    for child in ast.iter_child_nodes(node):
        yield from plain_writes(child, node.name if isinstance(node, ast.FunctionDef) else function)


@pytest.mark.parametrize(
    ("code", "count"),
    [
        ("out.write_text(page)", 1),
        ("open(out, 'wb')", 1),
        ("out.open(mode='a')", 1),
        ("shutil.copy(page, out)", 1),
        ("out.open('rb')", 0),
        ("draft.write_bytes(page)", 0),
    ],
)
def test_a_plain_write_is_recognised(code: str, count: int) -> None:
    assert list(plain_writes(ast.parse(f"def save(): {code}"))) == ["save"] * count


@pytest.mark.costly
def test_no_other_function_writes_a_file_in_place() -> None:
    allowed = {place for places in ALLOWED.values() for place in places}
    folders = tuple(place for place in allowed if place.endswith("/"))
    found = [
        f"{file}:{function}"
        for package in ("cluster", "chaos", "experiments", "splitbrain")
        for path in (ROOT / package).rglob("*.py")
        if (file := str(path.relative_to(ROOT))) not in allowed and MENTIONED.search(text := path.read_text())
        for function in plain_writes(ast.parse(text))
    ]
    assert [place for place in found if place not in allowed and not place.startswith(folders)] == []
