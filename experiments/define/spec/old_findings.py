"""Reads the older formats of findings, whose comments state most facts only in English, or lack the revision.

No other module parses a finding's sentences, so those of new findings are free to change.
"""

import re
from pathlib import Path

from splitbrain.experiments.define.revision import FIRST_REVISION, WITH_REMOVED_VALUES
from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.define.spec.problem import InvalidFile

MARK = re.compile(r"^# (violation|digest|written by): +(.*?) *$", re.MULTILINE)
ANY_FINDING = r"(?m)^# (written by: splitbrain |Found in run [\d,]+ of a hunt |Found by a hunt over |hunted: \{)"
UNSHRUNK = r"# Found (?:in run|by a hunt over) .*\n# (.+?) (?:failed|is violated): "
PLAYED = "# Played by hand in `splitbrain ui`."  # a play need not fail
REASON = r"# What goes wrong: .*\n((?:#  .*\n)+)|(?:#.*\n){1,2}?# .+? (?:failed|is violated): (.*)"
NOT_REPEATABLE = r"# Found in run .*(another run of this file may pass|the system is not deterministic)"
HUNTED = r"(?m)^# hunted: (.*)"
DEFAULTS = r"(?m)^defaults: +(\d{1,9})\b"  # the key that has the revision, if the header lacks it


def is_old_finding(text: str) -> bool:
    """Whether a file has one of the comments that each finding in English has."""
    return re.search(ANY_FINDING, text) is not None


def old_fields(text: str) -> dict[str, str] | None:
    """The fields that a finding's header would have today; None if the text is no finding."""
    fields = dict(MARK.findall(text))
    if unshrunk := re.match(UNSHRUNK, text):
        fields = {"violation": unshrunk[1], "digest": ""}
    elif text.startswith(PLAYED):
        fields.setdefault("violation", "")
    if hunted := re.search(HUNTED, text):
        fields["hunted"] = hunted[1]
    elif not {"violation", "digest"} <= fields.keys():
        return None
    if reason := re.match(REASON, text):
        fields["reason"] = _unwrapped(reason[1]) if reason[1] else reason[2]
    if re.match(NOT_REPEATABLE, text):
        fields["repeatable"] = "false"
    return fields


def old_revision(text: str) -> int:
    """The revision of a finding whose header has no such field."""
    key = re.search(DEFAULTS, text)
    revision = int(key[1]) if key else FIRST_REVISION
    may_have_asked = revision == WITH_REMOVED_VALUES + 1  # the only later revision that still accepted such values
    if may_have_asked and _has_removed_values(text):
        return WITH_REMOVED_VALUES
    return revision


def _has_removed_values(text: str) -> bool:
    from splitbrain.experiments.define.spec.removed_values import has_removed_values  # lazy: few findings need it

    try:
        tree = parse(text, "")
    except InvalidFile:  # reported when the finding is run
        return False
    return has_removed_values(tree, Path())


def _unwrapped(comments: str) -> str:
    """A reason in one line. Each of its parts began a row, and went on in rows with a deeper indent."""
    parts = comments.replace("\n#     ", " ").splitlines()
    return "; ".join(part.removeprefix("#").strip() for part in parts)
