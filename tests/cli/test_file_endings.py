"""A file's name never promises another format than the file has."""

from pathlib import Path

import pytest
from support.command import refused, splitbrain, write

from splitbrain import BadRequest
from splitbrain.experiments.text.file_endings import FORMATS, KNOWN, check_ending
from splitbrain.experiments.views.notebook.plots import spread

REFUSALS = [
    ("report @last -o", "a.png", "Name it a.html; open it, and save a chart with its button SVG"),
    ("report @last -o", "a.SVG", "with its button SVG"),
    ("report absent.yaml -o", "a.pdf", "print it to PDF from a browser"),
    ("report -o", "a.xlsx", "--table runs --out runs.csv`"),
    ("report -o", "a.yaml", "--out a.yaml: the file would hold HTML, not .yaml. Name it a.html"),
    ("export --to csv --out", "a.xlsx", "Name it a.csv; a spreadsheet program opens that"),
    ("export --to csv --out", "a.parquet", "for Parquet, use --to parquet"),
    ("export --to csv --out", "a.csv.gz", "Name it a.csv; compress it afterwards"),
    ("export --to parquet --out", "a.xlsx", "use --to csv and a name that ends in .csv"),
    ("export @last --to edn --out", "a.json", "for JSON Lines, use --to jsonl"),
    ("trace @last --out", "a.jsonl", "use --to otlp"),
    ("prometheus @last --out", "a.csv", "Name it a.om"),
    ("check absent.edn --model register --svg", "a.png", "`rsvg-convert -o OUT.png IN.svg`"),
    ("compare --junit", "a.html", "Name it a.xml"),
    ("run absent.yaml --junit", "a.json", "Name it a.xml"),
    ("hunt absent.yaml --junit", "a.json", "Name it a.xml"),
]


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(("command", "name", "remedy"), REFUSALS)
def test_another_formats_name_is_refused_before_anything_is_read(
    command: str, name: str, remedy: str, tmp_path: Path
) -> None:
    write(tmp_path, "old", name)
    assert refused(splitbrain(*command.split(), name, store=tmp_path / "runs")).strip().endswith(remedy)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {name: "old"}


def test_calibrate_refuses_before_it_measures() -> None:
    assert "Name it machine.yaml" in refused(splitbrain("calibrate", "machine.json"))


def test_a_plot_is_not_saved_as_png(tmp_path: Path) -> None:
    with pytest.raises(BadRequest, match=r"^a\.png: the file would hold SVG, not \.png\. Name it a\.svg; convert"):
        spread("p50", {"raft": [1.0]}).save("a.png")
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("name", ["out", "a.txt", "a.log", "run.2024", "raft-3.1", "/dev/stdout", "a.png/b", ".png"])
def test_a_name_that_promises_no_format_is_free(name: str) -> None:
    for written in FORMATS:
        check_ending(Path(name), written)


def test_json_lines_may_end_in_json() -> None:
    check_ending(Path("a.json"), "jsonl")
    check_ending(Path("a.json"), "otlp")


@pytest.mark.parametrize("written", FORMATS)
def test_the_name_that_a_refusal_proposes_is_accepted(written: str) -> None:
    for ending in KNOWN - set(FORMATS[written].endings):
        with pytest.raises(BadRequest) as refusal:
            check_ending(Path(f"a{ending}"), written)
        check_ending(Path(str(refusal.value).partition("Name it ")[2].partition(";")[0]), written)
