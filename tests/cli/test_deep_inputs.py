"""Deep nesting in any input is one error, exit code 2 and one JSON document."""

import gzip
import json
import shutil
import sys
from itertools import product
from pathlib import Path

import pytest
from support.command import Said, refused, splitbrain, write

from splitbrain.experiments.results.store.checksums import CHECKSUMS
from splitbrain.experiments.text.decoding import is_deeper

EVENT = '{"type": "invoke", "process": 0, "f": "write", "value": 1}\n'
HISTORIES = {
    "first line": EVENT.replace("1", "@"),
    "later line": EVENT.replace("0", "2") + EVENT.replace("1", "@"),
    "array": f"[{EVENT.replace('1', '@').strip()}]",
    "key": EVENT.replace("1", '1, "key": @'),
    "process": EVENT.replace("0", "@"),
    "operations": '{"client": 0, "f": "write", "call": 1, "return": 2, "value": @}\n',
    "edn": "{:type :invoke, :process 0, :f :write, :value @}\n",
    "log": "INFO  jepsen.util - 0\t:invoke\t:write\t@\n",
    "csv": "client,f,value,call,return\n1,write,@,1,2\n",
}


def nested(depth: int) -> str:
    return f"{'[' * depth}1{']' * depth}"


def assert_too_deep(said: Said, words: str = "nested") -> None:
    (line,) = refused(said).splitlines()
    assert words in line
    assert said.document["error"] == line


def check(history: Path) -> Said:
    return splitbrain("check", history, "--model", "register", "--json")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("text", HISTORIES.values(), ids=HISTORIES)
def test_a_deep_value_in_a_history(text: str, tmp_path: Path) -> None:
    """Just below the interpreter's limit a decoder succeeds, and whatever handles the value next does not."""
    limit = sys.getrecursionlimit()
    for depth in (70, limit // 2, *range(limit - 100, limit, 25), 100_000):
        assert_too_deep(check(write(tmp_path, text.replace("@", nested(depth)))), "nested deeper than 64")
    assert check(write(tmp_path, text.replace("@", "1" if text is HISTORIES["process"] else nested(60)))).code != 2


def test_a_history_that_is_packed_again_and_again(tmp_path: Path) -> None:
    data = EVENT.encode()
    for times in range(1, 66):
        (tmp_path / str(times)).write_bytes(data := gzip.compress(data))
    assert check(tmp_path / "64").document["ops"] == 1
    assert_too_deep(check(tmp_path / "65"), "nested deeper than 64")


@pytest.mark.parametrize("cell", ["[...]", "[1j]", "{[1]}"])
def test_a_cell_that_only_python_would_read_is_a_text(cell: str, tmp_path: Path) -> None:
    assert check(write(tmp_path, HISTORIES["csv"].replace("@", cell) + f"1,read,{cell},3,4\n")).code == 0


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("file", "commands"),
    [("plan.json", "show check report run"), ("summary.json", "show check report"), ("marks.json", "show")],
)
def test_a_deep_value_in_a_stored_run(file: str, commands: str, store: Path, tmp_path: Path) -> None:
    run = shutil.copytree(next(store.glob("2*")), tmp_path / "run")
    if file != "marks.json":  # else the checksum refuses the file before it is decoded
        (run / CHECKSUMS).unlink()
    for depth in (200, 100_000):
        write(run, f'{{"params": {{"x": {nested(depth)}}}}}', file)
        for command in commands.split():
            assert_too_deep(splitbrain(command, run, "--json", store=tmp_path))
        assert "nested" in splitbrain("list", store=tmp_path).err


@pytest.mark.costly
@pytest.mark.parametrize(
    "command",
    [
        "run deep.json",
        "run small.yaml --set cluster.capacity=deep.json",
        f"run small.yaml --set cluster.nodes={nested(100)}",
        f"check small.yaml --model register --initial {nested(100)}",
        "mystery .",
    ],
    ids=lambda command: command[:48],
)
def test_a_deep_value_in_another_input(command: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(write(tmp_path).parent)
    write(tmp_path, "- " * 100_000 if "capacity" in command else f'{{"params": {nested(100_000)}}}', "deep.json")
    shutil.copy("deep.json", "mystery.json")
    assert_too_deep(splitbrain(*command.split(), "--json", store=tmp_path))


@pytest.mark.costly
@pytest.mark.parametrize(("opening", "closing"), [("[", "]"), ("{'é':", "}"), ("list_value(", ")"), ("-(", ")")])
def test_a_deep_query_is_refused_before_it_is_run(opening: str, closing: str, store: Path, tmp_path: Path) -> None:
    query = f"SELECT {opening * 990}1{closing * 990}"
    for command in (["sql"], ["export", "--to", "csv", "--out", tmp_path / "out.csv", "--sql"]):
        assert_too_deep(splitbrain(*command, query, "--json", store=store), "nested deeper than 256")


@pytest.mark.costly
def test_brackets_in_a_querys_texts_and_comments_add_no_depth(store: Path) -> None:
    many = "[" * 300
    query = f"""SELECT length('é{many}') AS n, {nested(20)} AS "{many}" /* {many} */ -- {many}"""
    assert splitbrain("sql", query, "--json", store=store).document["rows"][0]["n"] == 301


def test_brackets_quotes_and_backslashes_in_texts_add_no_depth() -> None:
    texts = ["".join(letters) for length in range(4) for letters in product('[}"\\', repeat=length)]
    for first, second in product(texts, texts[:21]):
        data = json.dumps([first, [], {second: [[first], second]}, [second]]).encode()
        assert (is_deeper(data, 3), is_deeper(data, 4)) == (True, False), data
