"""The page of what is running now, and of what has ended lately."""

import time
from collections.abc import Sequence

from flask import Blueprint, Response

from splitbrain.experiments.define.plan.short_title import short_title
from splitbrain.experiments.results.overview.formatting import seconds
from splitbrain.experiments.results.store.activity import ENDINGS, Activity, RunProgress, activities, read_progress
from splitbrain.experiments.results.store.index import LOCK
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.ui.layout import address, live, shell
from splitbrain.experiments.tools.ui.results import badge
from splitbrain.experiments.tools.ui.rows import Row, rows_of
from splitbrain.experiments.tools.ui.served import one_at_a_time, served_entries, store
from splitbrain.experiments.tools.ui.table.cells import results_of, started
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code

routes = Blueprint("activity", __name__)

RECENT = 20
ENDED = (*ENDINGS, "killed")
IDLE = "Nothing is running. `splitbrain run`, `sweep` and `hunt` appear here while they use this store."


@routes.get("/activity")
@one_at_a_time()
def activity() -> Response:
    """Batches, hunts and runs with their progress."""
    known = activities(store())
    active = [one for one in known if one.state not in ENDED]
    running = rows_of((entry for entry in served_entries() if entry.state == "running"), "run")
    now = [*map(_work, active), *map(_run, running)]
    ended = _ended(known, {one.group for one in active} | {row.first.group for row in running})
    parts = (
        h("ul", now, cls="cards", id="running") if now else h("p", with_code(IDLE), cls="empty"),
        (h("h2", "Ended"), h("ul", ended, cls="cards", id="ended")) if ended else None,
    )
    body = h("div", h("h1", "Activity"), cls="heading"), live("activity", parts, cls="lists")
    return shell("Activity", body, tab="Activity", files=["live.js"])


def _ended(known: Sequence[Activity], busy_groups: set[str]) -> list[Markup]:
    """The newest groups, hunts, and batches that were killed before their first run."""
    groups = [row for row in rows_of(served_entries(), "group") if row.first.group not in {"", *busy_groups}]
    stored = {entry.group for entry in served_entries() if entry.group}
    cards = [(one.began_ns, _work(one)) for one in known if one.state in ENDED and one.group not in stored]
    for row in groups[-RECENT:]:
        facts = [counted(len(row.current), "run"), f"started {started(row.first.created_ns)}"]
        cards.append((row.first.created_ns, _card("group", h("a", row.title, href=row.page), results_of(row), facts)))
    return [card for _, card in sorted(cards, reverse=True)[:RECENT]]


def _work(work: Activity) -> Markup:
    is_hunt, is_over = work.kind == "hunt", work.state in ENDED
    passed_s = max(0, (work.updated_ns if is_over else time.time_ns()) - work.began_ns) / 1e9
    took = f"{passed_s:,.0f} s" + (f" of a budget of {work.budget_s:,.0f} s" if work.budget_s else "")
    facts = [
        f"{work.done:,} of {'at most ' if is_hunt else ''}{counted(work.total, 'run')}",
        f"{work.failed:,} found" if is_hunt else f"{work.failed:,} not ok" if work.failed else "",
        "" if work.state == "killed" else took,  # when it was killed is not known
        f"started {started(work.began_ns)}",
    ]
    page = "/findings" if is_hunt else address("/", q=f"group:{work.group}")
    link = h("a", work.name, href=page, id=f"work-{work.began_ns}")
    if is_over:
        return _card(work.kind, link, _ending(work), facts)
    share = max(work.done / max(1, work.total), passed_s / work.budget_s if work.budget_s else 0)
    return _card(work.kind, link, badge("running", work.state), facts, _bar(share if work.state == "running" else None))


def _ending(work: Activity) -> Markup:
    """A hunt without findings gets no tick, because it may have lost its runs, or checked none."""
    if work.state != "finished":
        return badge("failed" if work.state == "failed" else "interrupted", work.state)
    return badge("not ok", counted(work.failed, "finding")) if work.failed else h("span", "ended", cls="word")


def _run(row: Row) -> Markup:
    entry = row.first
    progress = read_progress(store() / entry.folder / LOCK, RunProgress)
    now_ns = max(0, min(progress.now_ns, entry.duration_ns)) if progress else 0
    reached = f"{seconds(now_ns)} of {seconds(entry.duration_ns)}" if progress else "starting"
    facts = [reached, short_title("", None, entry.matrix), f"seed {entry.seed} on {entry.fabric}"]
    link = h("a", row.title, href=row.page, id=f"open-{row.name}")
    return _card("run", link, badge("running"), facts, _bar(now_ns / max(1, entry.duration_ns) if progress else None))


def _bar(share: float | None) -> Markup:
    return h("progress", value=None if share is None else f"{min(1, share):.3f}", aria_label="Progress")


def _card(kind: str, link: Markup, state: Child, facts: Sequence[str], bar: Child = None) -> Markup:
    title = h("h3", link, h("span", kind, cls="chip"))
    return h("li", title, h("div", state, cls="checks"), h("p", " · ".join(filter(None, facts)), cls="more"), bar)
