"""The rule for the names of files that the user asks for: a name must not promise another format than the file has.

Only the endings of well-known formats promise one. Any other name is free, such as `out`, `a.txt` or `/dev/stdout`.
"""

from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.text.bad_request import BadRequest


class Format(NamedTuple):
    """A format that we write."""

    title: str
    endings: tuple[str, ...]  # that suit it; the first is the usual one


FORMATS = {
    "html": Format("HTML", (".html", ".htm")),
    "svg": Format("SVG", (".svg", ".xml", ".html", ".htm")),  # a browser shows SVG that is named as a page
    "csv": Format("CSV", (".csv",)),
    "parquet": Format("Parquet", (".parquet",)),
    "edn": Format("EDN", (".edn",)),
    "jsonl": Format("JSON Lines", (".jsonl", ".ndjson", ".json")),
    "chrome": Format("Chrome's trace format", (".json",)),
    "otlp": Format("OTLP as JSON Lines", (".jsonl", ".ndjson", ".json")),
    "junit": Format("JUnit XML", (".xml",)),
    "openmetrics": Format("OpenMetrics", (".om",)),
    "yaml": Format("YAML", (".yaml", ".yml")),
}
PICTURES = (".svg", ".png", ".jpg", ".jpeg", ".gif", ".webp", ".bmp", ".tif", ".tiff", ".eps")
SLIDES = (".pptx", ".ppt", ".odp")
DOCUMENTS = (".pdf", ".docx", ".doc", ".odt", ".rtf")
SHEETS = (".xlsx", ".xls", ".ods")
TABLES = (".csv", ".tsv", ".parquet", ".feather", ".arrow", ".avro", ".orc", ".sqlite", ".duckdb")
ARCHIVES = (".gz", ".bz2", ".xz", ".zst", ".zip", ".tar", ".tgz", ".7z")
KNOWN = {*PICTURES, *SLIDES, *DOCUMENTS, *SHEETS, *TABLES, *ARCHIVES, ".md", ".toml", ".ipynb"}.union(
    *(written.endings for written in FORMATS.values())
)

_EXPORTED = ("csv", "parquet", "edn", "jsonl")
REMEDIES = (
    (("html",), (*PICTURES, *SLIDES), "open it, and save a chart with its button SVG"),
    (("html",), DOCUMENTS, "print it to PDF from a browser"),
    (("html",), (*SHEETS, *TABLES), "for a table, use `splitbrain export --to csv --table runs --out runs.csv`"),
    (("html",), (".md",), "for Markdown, use `splitbrain compare --markdown`"),
    (("svg",), (".png",), "convert it with `rsvg-convert -o OUT.png IN.svg`"),
    (("svg",), (".pdf",), "convert it with `rsvg-convert -f pdf -o OUT.pdf IN.svg`"),
    (("csv",), SHEETS, "a spreadsheet program opens that"),
    (_EXPORTED, SHEETS, "for a spreadsheet, use --to csv and a name that ends in .csv"),
    *((_EXPORTED, FORMATS[name].endings, f"for {FORMATS[name].title}, use --to {name}") for name in _EXPORTED),
    (("chrome",), FORMATS["otlp"].endings, "for OTLP as JSON Lines, use --to otlp"),
    (tuple(FORMATS), ARCHIVES, "compress it afterwards"),
)
"""The formats written, the endings asked for, and how to get what the user wanted. The first row that fits applies."""


def check_ending(path: Path | None, written: str, *, option: str = "") -> None:
    """Refuse a name whose ending is that of another format. Call it before any work.

    Args:
        path: None if the user named no file.
        written: the key in FORMATS of what the file would hold.
        option: that gave the name, such as "--out".

    Raises: BadRequest, with the remedy.
    """
    if path is None:
        return
    ending, (title, suitable) = path.suffix.lower(), FORMATS[written]
    if ending in suitable or ending not in KNOWN:
        return
    place = f"{option} {path}" if option else path
    message = f"{place}: the file would hold {title}, not {ending}. Name it {_renamed(path, suitable)}"
    for formats, endings, remedy in REMEDIES:
        if written in formats and ending in endings:
            raise BadRequest(f"{message}; {remedy}")
    raise BadRequest(message)


def _renamed(path: Path, suitable: tuple[str, ...]) -> Path:
    """The name with a suitable ending: `a.csv` for both `a.xlsx` and `a.csv.gz`."""
    bare = path.with_suffix("")
    return bare if bare.suffix.lower() in suitable else path.with_suffix(suitable[0])
