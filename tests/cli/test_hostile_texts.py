"""Names, descriptions and notes with control characters, markup and formulas: shown as what they are, everywhere."""

import csv
from pathlib import Path

import pytest
from support.command import ended, splitbrain, start, write

pytestmark = pytest.mark.costly

ESCAPE, TURNED = "\x1b", "\u202e"
REGION = f"a{ESCAPE}[31m<b>"
FILE = r"""
name: hostile
description: "red \e[31m, <b>bold</b>, turned \u202E"
cluster:
  regions: {"=1+1": 2, "a\e[31m<b>": 1}
  latency: {"=1+1": {"a\e[31m<b>": 5ms}, "a\e[31m<b>": {"a\e[31m<b>": 0ms}}
system: raft
workload: {register: {rate: 50/s, clients: 3, timeout: 500ms}}
duration: 3s
chaos: [{at: 1s, crash: {nodes: "a\e[31m<b>"}, for: 1s}]
matrix: {description: ["x\e[31m"]}
check: [linearizable]
"""


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("hostile")
    said = splitbrain("run", write(folder, FILE), store=folder / "runs")
    assert said.code == 0, said
    assert (ESCAPE in said.out + said.err, r"a\x1b[31m<b>" in said.out) == (False, True)
    splitbrain("note", "@last", f"=1+1 {ESCAPE}[31m", store=folder / "runs")
    return folder / "runs"


@pytest.mark.parametrize(
    "command",
    [
        ("list",),
        ("show", "@last", "--labels"),
        ("sql", "SELECT region, count(*) FROM history GROUP BY ALL"),
        ("sql", "SELECT note FROM runs"),
        ("prometheus", "@last"),
        ("validate", "{file}"),
        ("validate", "{file}", "--plan"),
    ],
)
def test_no_command_hands_a_control_character_to_the_terminal(store: Path, command: tuple[str, ...]) -> None:
    said = splitbrain(*(word.format(file=store.parent / "small.yaml") for word in command), store=store)
    assert said.code == 0
    assert r"\x1b[31m" in said.out + said.err
    assert {ESCAPE, TURNED}.isdisjoint(said.out + said.err)


def test_a_page_shows_them_and_has_no_markup_of_theirs(store: Path, tmp_path: Path) -> None:
    splitbrain("report", "@last", "-o", tmp_path / "x.html", store=store)
    page = (tmp_path / "x.html").read_text()
    assert r"a\x1b[31m&lt;b&gt;" in page
    assert not [sign for sign in (ESCAPE, TURNED, "31m<b>") if sign in page]


def test_in_a_csv_file_text_stays_text(store: Path, tmp_path: Path) -> None:
    out = tmp_path / "x.csv"
    for table, column in (("history", "region"), ("runs", "note")):
        splitbrain("export", "--to", "csv", "--table", table, "--out", out, store=store)
        assert ESCAPE not in out.read_text()
        with out.open() as file:
            assert not [row for row in csv.DictReader(file) if row[column][:1] == "="]


def test_a_text_that_the_terminal_has_no_signs_for_is_shown_by_numbers(tmp_path: Path) -> None:
    operation = '{"client": 1, "key": "k\u00e4se", "f": "read", "value": 7, "call": 1, "return": 2}'
    file = write(tmp_path, operation, "history.jsonl")
    said = ended(start("check", file, "--model", "register", store=tmp_path, PYTHONIOENCODING="ascii"))
    assert (said.code, r"k\xe4se: operation 0" in said.out) == (1, True)
