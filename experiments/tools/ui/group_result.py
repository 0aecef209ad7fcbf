"""Judges a whole group's expectations and claims, which may fail although each run is ok. No run stores that."""

from flask import g

from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.tools.ui.results import badge
from splitbrain.experiments.tools.ui.rows import Row
from splitbrain.experiments.tools.ui.served import store
from splitbrain.experiments.views.report.group_outcome import group_outcome
from splitbrain.experiments.views.report.markup import Child, h

MOST_OPENED = 300  # runs for one request; the next poll goes on with other groups
NOT_JUDGED = h("span", "open it for its expectations", cls="remark")
_by_folders: dict[tuple[str, ...], Child] = {}


def group_result(group: Row) -> Child:
    """A badge if a complete group did not meet such an expectation or claim."""
    if not group.is_complete:
        return None
    folders = tuple(entry.folder for entry in group.current)
    try:
        if folders not in _by_folders and ((plan := open_run(store() / folders[0]).plan).group_expect or plan.claims):
            if (opened := g.get("opened", 0) + len(folders)) > MOST_OPENED:
                return NOT_JUDGED
            g.opened = opened
            _by_folders[folders] = _judged(folders)
    except StoreError:
        return NOT_JUDGED
    return _by_folders.setdefault(folders, None)


def _judged(folders: tuple[str, ...]) -> Child:
    together = group_outcome([open_run(store() / folder) for folder in folders], ()).judgement
    if together.unmet_claims:
        return badge("not ok", "a claim is not as the file says")
    outcomes = {line.holds for line in together.expected}
    if False in outcomes:
        return badge("not ok", "an expectation failed")
    return badge("unknown", "an expectation is unknown") if "unknown" in outcomes else None
