"""Names of earlier releases for the text of a finding."""

from collections.abc import Iterator
from pathlib import Path

from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.tools.search.counterexample.file import header_for
from splitbrain.experiments.tools.search.counterexample.finding import finding_text
from splitbrain.experiments.tools.search.counterexample.shrink import Shrunk

Marks = Header
marks_of = header_of


def text_of(shrunk: Shrunk, path: Path, found: str = "") -> str:
    """The text of a finding, with its paths as they are in the document."""
    return finding_text(header_for(shrunk, path, found), shrunk.document)


def head_of(shrunk: Shrunk, path: Path, found: str) -> Iterator[str]:
    """The comments of that text."""
    return (line[2:] for line in text_of(shrunk, path, found).splitlines() if line.startswith("#"))
