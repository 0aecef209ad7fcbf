"""The revision of the emulator. Plans and findings record it, since another revision may give other runs."""

REVISION = 11
"""Raise it once in a release that changes runs, as a corrected default or model does."""

FIRST_REVISION = 1  # of plans and findings that record none
REVISION_KEY = "defaults"  # its key in plans, and in the files that earlier releases stored

WITH_REMOVED_VALUES = 8
"""The last revision whose defaults had a removed value. A later run or file that asked for one counts as of this."""


def too_new(revision: object) -> str | None:
    """The error for what a later splitbrain has written, whose other keys may be unknown too; else None."""
    if isinstance(revision, int) and revision > REVISION:
        return f"it was made with revision {revision} of the emulator, and this is {REVISION}; upgrade splitbrain"
    return None
