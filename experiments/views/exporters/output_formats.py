"""The formats that commands write: the endings that suit each, and how to recognise an existing file of it.

Only the endings of well-known formats promise one. Any other name is free, such as `out`, `a.txt` or `/dev/stdout`.
"""

import csv
import io
import re
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

START_BYTES = 1 << 16  # of a file, by which its format is recognised
XML_DECLARATION = r"(<\?xml[^>]*>)?\s*"
NO_CSV_HEADER = re.compile(r"[{\[<#]|---|[\w-]+:\s")  # how JSON, EDN, XML, scripts and YAML begin


class Format(NamedTuple):
    """A format that we write."""

    title: str
    endings: tuple[str, ...]  # that suit it, the usual one first
    recognises: Callable[[str, str], bool]  # a file, by its start and its ending


def start_of(path: Path) -> str:
    """The start of a file as text, whatever it holds. Raises OSError."""
    with path.open("rb") as file:
        return file.read(START_BYTES).decode("utf-8-sig", errors="replace")


def _begins(pattern: str) -> Callable[[str, str], bool]:
    return lambda start, _ending: re.match(pattern, start) is not None


def _has_keys(*keys: str) -> Callable[[str, str], bool]:
    """Recognises YAML by keys at its top level."""
    return lambda start, _ending: all(re.search(f"^{key}:", start, re.MULTILINE) for key in keys)


def _is_csv(start: str, ending: str) -> bool:
    """CSV has no signature. Nearly any text is a table of one column, so that counts only under the name of CSV."""
    if "\0" in start or NO_CSV_HEADER.match(start):
        return False
    if ending == ".csv":
        return True
    header, *rows = csv.reader(io.StringIO(start, newline=""))
    if len(header) < 2 or any(name.startswith(" ") for name in header):
        return False
    return all(len(row) == len(header) for row in rows[:-1])  # the last one may be cut off


# Histories that other tools wrote may begin alike, so these patterns describe the whole first line of an export.
EXPORTED_EDN = r"\{:process -?\d+, :type :invoke, :f .*, :time \d+(, :final\? true)?\}\n"
EXPORTED_JSON_LINES = r'\{"client":-?\d+,"f":".*,"call":\d+,.*"type":"'
JSON_LINES = (".jsonl", ".ndjson", ".json")
YAML = (".yaml", ".yml")
FORMATS = {
    # Not any page counts, since the user doesn't name each one, such as the index.html of a course.
    "html": Format("an HTML report", (".html", ".htm"), _begins('<!doctype html>\n<html lang="en"><head><meta ')),
    # A browser shows SVG that is named as a page.
    "svg": Format("SVG", (".svg", ".xml", ".html", ".htm"), _begins(f"{XML_DECLARATION}<svg")),
    "csv": Format("CSV", (".csv",), _is_csv),
    "parquet": Format("Parquet", (".parquet",), _begins("PAR1")),
    "edn": Format("an exported history in EDN", (".edn",), _begins(EXPORTED_EDN)),
    "jsonl": Format("an exported history in JSON Lines", JSON_LINES, _begins(EXPORTED_JSON_LINES)),
    "chrome": Format("a trace for Chrome", (".json",), _begins(r'\{"displayTimeUnit":')),
    "otlp": Format("a trace in OTLP", JSON_LINES, _begins(r'\{"resourceSpans":')),
    "junit": Format("JUnit XML", (".xml",), _begins(f"{XML_DECLARATION}<testsuite")),
    "openmetrics": Format("an export in OpenMetrics", (".om",), _begins("# (TYPE splitbrain_|EOF)")),
    "capacity": Format("a capacity profile", YAML, _has_keys("fsync_ns", "costs")),
    "answer": Format("the answer of a mystery", YAML, _has_keys("answers", "mutant")),
    "dashboard": Format("a dashboard", (".json",), _begins(r'(?s)\{.*"(panels|schemaVersion)":')),
    "provisioning": Format("a provisioning file of Grafana", YAML, _has_keys("apiVersion")),
}
PICTURES = (".svg", ".png", ".jpg", ".jpeg", ".gif", ".webp", ".bmp", ".tif", ".tiff", ".eps")
SLIDES = (".pptx", ".ppt", ".odp")
DOCUMENTS = (".pdf", ".docx", ".doc", ".odt", ".rtf")
SHEETS = (".xlsx", ".xls", ".ods")
TABLES = (".csv", ".tsv", ".parquet", ".feather", ".arrow", ".avro", ".orc", ".sqlite", ".duckdb")
ARCHIVES = (".gz", ".bz2", ".xz", ".zst", ".zip", ".tar", ".tgz", ".7z")
KNOWN_ENDINGS = {*PICTURES, *SLIDES, *DOCUMENTS, *SHEETS, *TABLES, *ARCHIVES, ".md", ".toml", ".ipynb"}.union(
    *(written.endings for written in FORMATS.values())
)
