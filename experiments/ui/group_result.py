"""Judges the expectations on a whole group, which may fail although each run is ok. No run stores their result."""

from flask import g

from splitbrain.experiments.judge import judge_group
from splitbrain.experiments.report.markup import Child, h
from splitbrain.experiments.store import StoreError, open_run
from splitbrain.experiments.ui.results import badge
from splitbrain.experiments.ui.rows import Row
from splitbrain.experiments.ui.served import store

MOST_OPENED = 300  # runs for one request; the next poll goes on with other groups
NOT_JUDGED = h("span", "open it for its expectations", cls="remark")
_by_folders: dict[tuple[str, ...], Child] = {}


def group_result(group: Row) -> Child:
    """A badge if a complete group did not meet such an expectation."""
    entries = group.current
    if len(entries) < group.first.group_size or any(entry.state != "complete" for entry in entries):
        return None
    folders = tuple(entry.folder for entry in entries)
    try:
        if folders not in _by_folders and open_run(store() / folders[0]).plan.group_expect:
            if (opened := g.get("opened", 0) + len(folders)) > MOST_OPENED:
                return NOT_JUDGED
            g.opened = opened
            _by_folders[folders] = _judged(folders)
    except StoreError:
        return NOT_JUDGED
    return _by_folders.setdefault(folders, None)


def _judged(folders: tuple[str, ...]) -> Child:
    runs = [open_run(store() / folder) for folder in folders]
    outcomes = {line.holds for line in judge_group([(run.plan, run.summary) for run in runs if run.summary])}
    if False in outcomes:
        return badge("not ok", "an expectation failed")
    return badge("unknown", "an expectation is unknown") if "unknown" in outcomes else None
