"""The page of counterexamples and saved plays. Their files are read as text, since validating one executes code."""

import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from flask import Blueprint, Response, request
from werkzeug.exceptions import NotFound

from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.trial import title_of
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.ui.layout import address, changed_address, live, shell
from splitbrain.experiments.tools.ui.results import badge
from splitbrain.experiments.tools.ui.served import served_file, store
from splitbrain.experiments.tools.ui.table.cells import started
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code
from splitbrain.experiments.views.report.verdicts import command_list
from splitbrain.experiments.views.terminal.group_view import store_option_of

routes = Blueprint("findings", __name__)

FOLDERS = {
    "found": ("Counterexamples", "None yet. Try `splitbrain hunt hunt-raft --mutant local-read --until-found{store}`."),
    "played": ("Saved plays", "None yet. Step through a run, play it on by hand, and save it."),
}
SUFFIXES = (".yaml", ".json")  # a play of a run without a file is saved as a plan
SHOWN = 50  # of each folder, until the user asks for all
LONGEST = 1_000_000  # characters that are read of a file


@routes.get("/findings")
def findings() -> Response:
    """The files of each folder, newest first."""
    lists = live("findings", map(_list, FOLDERS), cls="lists")
    return shell("Findings", (h("div", h("h1", "Findings"), cls="heading"), lists), tab="Findings", files=["live.js"])


@routes.get("/finding")
def finding() -> Response:
    """One file: the explanation in its header, and the experiment."""
    path = served_file(request.args.get("file", ""))
    if path.suffix not in SUFFIXES or path.parent.name not in FOLDERS:
        raise NotFound(f"{path.name} is not a finding.")
    text = _text_of(path)
    header, comments = header_of(text), re.split(r"(?m)^(?!#)", text, maxsplit=1)[0]
    verb = "replay" if header and header.is_repeatable else "run"
    body = (
        h("div", h("h1", path.stem), h("p", _violation(header)), _debug_link(path, header, "primary"), cls="heading"),
        h("pre", _uncommented(comments), tabindex="0", cls="whole") if comments else None,
        h("h2", "The experiment"),
        h("pre", text.removeprefix(comments), tabindex="0", cls="whole"),
        h("p", f"Only the first {LONGEST:,} characters are shown.", cls="note") if len(text) == LONGEST else None,
        command_list({"In a terminal": shlex.join(["splitbrain", verb, near(path)])}),
    )
    return shell(path.stem, h("div", body, cls="lists"), tab="Findings")


def _list(folder: str) -> Child:
    title, if_empty = FOLDERS[folder]
    files = sorted(_files(folder), reverse=True)
    cards = [_card(path, written_ns) for written_ns, path in (files if "all" in request.args else files[:SHOWN])]
    more = h("p", h("a", f"Show all {len(files):,}", href=changed_address(all="yes")), cls="note")
    hint = if_empty.format(store=store_option_of(store()))
    listed = h("ul", cards, cls="cards") if cards else h("p", with_code(hint), cls="empty")
    return h("h2", title), listed, more if len(cards) < len(files) else None


def _files(folder: str) -> Iterator[tuple[int, Path]]:
    for path in (path for suffix in SUFFIXES for path in (store() / folder).glob(f"*{suffix}")):
        with suppress(NotFound, OSError):
            yield served_file(_name(path)).stat().st_mtime_ns, path


def _card(path: Path, written_ns: int) -> Markup:
    try:
        header = header_of(_text_of(path))
    except StoreError as error:
        return h("li", h("h3", path.stem), h("p", str(error), cls="more"))
    return h(
        "li",
        h("h3", h("a", path.stem, href=address("/finding", file=_name(path))), _violation(header)),
        h("div", h("span", started(written_ns), cls="faint"), _debug_link(path, header), cls="actions"),
        h("p", header.reason, cls="more") if header and header.reason else None,
    )


def _violation(header: Header | None) -> Child:
    return badge("not ok", title_of(header.violation, header.reason)) if header and header.violation else None


def _debug_link(path: Path, header: Header | None, style: str = "") -> Child:
    if header and not header.is_repeatable:
        return h("span", "not repeatable", cls="chip")
    return h("a", "Step through it", href=address("/debug", file=_name(path)), cls=f"button {style}")


def _name(path: Path) -> str:
    return str(path.relative_to(store()))


def _uncommented(text: str) -> str:
    return re.sub(r"(?m)^# ?", "", text)


def _text_of(path: Path) -> str:
    try:
        with path.open(encoding="utf-8", errors="replace") as file:
            return file.read(LONGEST)
    except OSError as error:
        raise StoreError(f"{path.name} can't be read: {error.strerror or error}") from error
