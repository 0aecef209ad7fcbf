"""The header of a finding: the comments above an experiment that failed, or that was played by hand.

An explanation for people comes first, and is never parsed. Fields for programs follow it:

    # finding: 1
    # violation: linearizable
    # reason: k1: operation 31 returned 7, but a long value
    #   goes on in indented rows
    # story lines: 7-25
    # digest: 997e621cfd55d39c88c95f05453fd320
    # revision: 9

They are comments, so that a finding is an ordinary experiment, and reading them executes none of the user's code.
"""

import re
import textwrap
from collections.abc import Iterable, Iterator
from itertools import takewhile

import msgspec

from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec.old_findings import old_fields, old_revision
from splitbrain.experiments.define.spec.renamed_metric import LAST_REVISION_WITH_NAME, renamed_line
from splitbrain.experiments.text.printable import one_line

WIDTH = 110  # columns
FIRST_FIELD = "finding: 1"  # the number of the format
INDENT = "  "


class Header(msgspec.Struct, frozen=True):
    """What a finding records about the run that was found."""

    violation: str = ""  # the check or expectation that failed; "" for a play that passed
    digest: str = ""  # "" if it is not known, as for a finding that was not shrunk
    version: str = ""  # that wrote it: "splitbrain 1.2.3"
    reason: str = ""
    is_repeatable: bool = True  # whether the file gives the same run again
    summary: tuple[str, ...] = ()  # the explanation's rows above the story
    story: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()  # its rows below the story; all of them if no field marks a story
    hunted: str = ""  # the pytest plugin's record of the experiment, as JSON
    file_digest: str = ""  # of the plan; "" if it has none that can be compared with today's
    code_digest: str = ""  # of the user's Python files; "" without any
    hash_seed: str = ""  # a PYTHONHASHSEED with which that code gives this run; "" if none is known
    programs: str = ""  # the short hashes of those that real servers executed: "dash=f5adb8bf etcd=1a2b3c4d"
    revision: int = REVISION  # of the emulator that made the run


def comments_of(header: Header) -> str:
    """A header as YAML comments. Control characters, which a user's message may have, are escaped."""
    rows = (*header.summary, *header.story, *header.notes, *_field_rows(header))
    return "".join(f"# {one_line(row)}".rstrip() + "\n" for row in rows)


def _field_rows(header: Header) -> Iterator[str]:
    wrapper = textwrap.TextWrapper(WIDTH, subsequent_indent=INDENT, break_long_words=False, break_on_hyphens=False)
    yield FIRST_FIELD
    if header.violation:
        yield f"violation: {header.violation}"
    if header.reason:
        yield from wrapper.wrap(f"reason: {one_line(header.reason)}")
    if header.story:
        yield f"story lines: {len(header.summary) + 1}-{len(header.summary) + len(header.story)}"
    if not header.is_repeatable:
        yield "repeatable: false"
    if header.programs:
        yield from wrapper.wrap(f"programs: {header.programs}")
    texts = {
        "plan": header.file_digest,
        "code": header.code_digest,
        "hash seed": header.hash_seed,
        "digest": header.digest,
        "revision": str(header.revision),
        "written by": header.version,
        "hunted": header.hunted,
    }
    for name, value in texts.items():
        if value:
            yield f"{name}: {value}"


def has_fields(text: str) -> bool:
    """Whether a file is a finding in this format."""
    return f"# {FIRST_FIELD}" in text.splitlines()


def header_of(text: str) -> Header | None:
    """The header of a finding of any version; None for any other file. Unknown fields are ignored."""
    lines = text.splitlines()
    if has_fields(text):
        start = max(index for index, line in enumerate(lines) if line == f"# {FIRST_FIELD}")
        return _header(_fields(_comments(lines[start:])), _comments(lines[:start]), text)
    fields = old_fields(text)
    return None if fields is None else _header(fields, _comments(lines), text)


def _comments(lines: Iterable[str]) -> tuple[str, ...]:
    """The texts of the comments that some lines begin with."""
    return tuple(line[1:].removeprefix(" ") for line in takewhile(lambda line: line.startswith("#"), lines))


def _fields(rows: Iterable[str]) -> dict[str, str]:
    fields = {}
    for row in "\n".join(rows).replace(f"\n{INDENT}", " ").splitlines():
        name, _, value = row.partition(":")
        fields[name] = value.strip()
    return fields


def _header(fields: dict[str, str], explanation: tuple[str, ...], text: str) -> Header:
    start = end = 0
    if span := re.fullmatch(r"(\d{1,9})-(\d{1,9})", fields.get("story lines", "")):
        start, end = int(span[1]) - 1, int(span[2])
    written = re.fullmatch(r"\d{1,9}", fields.get("revision", ""))
    revision = int(written[0]) if written else old_revision(text)
    violation = fields.get("violation", "")
    return Header(
        violation=renamed_line(violation) if revision <= LAST_REVISION_WITH_NAME else violation,
        digest=fields.get("digest", ""),
        version=fields.get("written by", "an unknown splitbrain"),
        reason=fields.get("reason", ""),
        is_repeatable=fields.get("repeatable") != "false",
        summary=explanation[:start],
        story=explanation[start:end],
        notes=explanation[end:],
        hunted=fields.get("hunted", ""),
        file_digest=fields.get("plan", "") if written else "",  # without that field, its plan listed other settings
        code_digest=fields.get("code", ""),
        programs=fields.get("programs", ""),
        hash_seed=fields["hash seed"] if fields.get("hash seed", "").isdecimal() else "",
        revision=revision,
    )
