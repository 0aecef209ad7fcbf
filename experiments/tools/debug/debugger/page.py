"""The debugger inside a report: the steps nearest to a violation, with all their details, as data of the page."""

from bisect import bisect_right
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain, islice
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.journal import NOBODY
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.decoding import decoded
from splitbrain.experiments.tools.debug.debugger.session import Session
from splitbrain.experiments.tools.debug.debugger.target import opened_target, run_folder
from splitbrain.experiments.views.report.markup import h
from splitbrain.experiments.views.report.page import Page, Section

FILES = ("steps.css", "steps_outline.js", "steps_diagram.js", "steps_inspector.js", "steps.js")
MOST_STEPS = 3_000
MOST_BYTES = 3_000_000
STEPS_AFTER = 50  # beyond the violation, if not all steps fit


class _Pool:
    """Stores equal values once: neighbouring steps share most of their states and code.

    A value is an index into `values`, where each list and mapping holds the indexes of its items.
    """

    def __init__(self) -> None:
        self.values: list[Any] = []
        self.size_bytes = 0
        self._indexes: dict[bytes, int] = {}

    def add(self, value: Any) -> int:
        key = msgspec.json.encode(value)
        if key not in self._indexes:
            if isinstance(value, msgspec.Struct):
                value = msgspec.to_builtins(value)
            if isinstance(value, dict):
                value = {name: self.add(item) for name, item in value.items()}
            elif isinstance(value, list | tuple):
                value = [self.add(item) for item in value]
            self._indexes[key] = len(self.values)
            self.values.append(value)
            self.size_bytes += len(msgspec.json.encode(value))
        return self._indexes[key]


def with_steps_of_run(page: Page, stored: StoredRun, *, is_requested: bool) -> Page:
    """A run's page with its steps. Unless they are requested, only if built-in code alone repeats the run exactly."""
    with (
        suppress(*(() if is_requested else (BadRequest, StoreError))),
        opened_target(stored.path / PLAN, is_trusted=is_requested) as target,
    ):
        session = Session(target)
        if is_requested or session.digest == target.original.digest:
            return _with_steps(page, session)
    return page


def _with_steps(page: Page, session: Session) -> Page:
    """A page with a section for a run's steps, after its first one."""
    section = Section("steps", "Steps", h("div", h("h2", "Step by step"), h("div", id="debugger")))
    sections = [*page.sections[:1], section, *page.sections[1:]]
    files = (*page.files, *FILES, "steps_report.js")
    return page._replace(sections=sections, data=page.data | {"steps": _data(session)}, files=files)


def file_page(path: Path) -> Page:
    """The page of an experiment file: its steps, and its text, which for a counterexample has the story."""
    with opened_target(path, is_trusted=run_folder(path) is None) as target:
        return _file_page(Session(target))


def _file_page(session: Session) -> Page:
    target, plan = session.target, session.target.plan
    facts = [target.path.name, f"seed {plan.seed}", f"digest {session.digest[:16]}"]
    facts += [f"the first of {len(target.choices):,} runs"] if target.choices[1:] else []
    head = h("header", h("div", [h("span", fact) for fact in facts], cls="eyebrow"), h("h1", plan.title), cls="head")
    page = _with_steps(Page(plan.title, head, [], {}), session)
    text = h("pre", decoded(target.path.read_bytes()), tabindex="0")
    return page._replace(sections=[*page.sections, Section("file", "File", h("div", h("h2", "The file"), text))])


def _data(session: Session) -> dict[str, Any]:
    outline, capture, pool = session.outline(), session.run.capture, _Pool()
    first, last = capture.first, capture.first + len(capture.window) - 1
    view, steps = session.view(first, last), dict[int, tuple[int, int]]()
    states = {number: pool.add(view.state(number)) for number in outline["before"].values()}
    of_nodes: dict[int, list[int]] = {}
    for number, node in enumerate(outline["nodes"], first):
        of_nodes.setdefault(node, []).append(number)
    of_nodes.pop(NOBODY, None)
    for number in dict.fromkeys(_by_importance(session, outline["step"], range(first, last + 1))):
        if steps and (len(steps) >= MOST_STEPS or pool.size_bytes > MOST_BYTES):
            break
        steps[number] = pool.add(view.row(number)), pool.add(view.details(number))
        latest = (own[bisect_right(own, number) - 1] for own in of_nodes.values() if own[0] <= number)
        states |= {own: pool.add(view.state(own)) for own in latest if own not in states}
    return {"outline": msgspec.to_builtins(outline), "steps": steps, "states": states, "pool": pool.values}


def _by_importance(session: Session, step: int, window: range) -> Iterator[int]:
    told = (number for check in session.checks if check.step for number in (check.step, *check.story))
    faults = (number for number in reversed(session.run.capture.fault_steps) if number < step)
    near = range(step + STEPS_AFTER, window.start - 1, -1)
    return (number for number in chain([step], told, islice(faults, STEPS_AFTER), near, window) if number in window)
