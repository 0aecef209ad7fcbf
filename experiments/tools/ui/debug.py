"""The debugger's page and its requests. An address names a `run`, a `file` of the store, or the command's `target`."""

from pathlib import Path
from typing import Any

import msgspec
from flask import Blueprint, Flask, Response, current_app, request
from werkzeug.exceptions import NotFound

from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.tools.ui.debug_sessions import Opening, Sessions
from splitbrain.experiments.tools.ui.layout import notice, shell
from splitbrain.experiments.tools.ui.served import is_inside, served_file, served_run, store
from splitbrain.experiments.views.report.markup import h

routes = Blueprint("debug", __name__)

TRUST = (
    "The debugger repeats this run to record its steps. That executes or reads the following, and all that it "
    "imports, with your permissions. A stored run brings its own copies. Go on only if you trust whoever made it."
)


def sessions_of(app: Flask) -> Sessions:
    """The debugger's sessions of an application."""
    sessions: Sessions = app.extensions.setdefault(__name__, Sessions())
    return sessions


@routes.get("/debug")
def page() -> Response:
    """The debugger, or first the question whether the target's code may be executed."""
    from splitbrain.experiments.tools.debug.debugger.page import (
        FILES,  # imported late: the other pages need no simulator
    )
    from splitbrain.experiments.tools.debug.debugger.target import needs_trust

    if "run" in request.args:  # further requests name its file, which takes no search of the store
        path = served_run(request.args["run"]).path / PLAN
        query = {"file": str(path.relative_to(store()))}
    else:
        path, query = _path(), request.args.to_dict()
    data = {"debug": {name: query[name] for name in ("file", "target", "choice") if name in query}}
    if not sessions_of(current_app).is_trusted(path) and (names := needs_trust(path)):
        listed = h("ul", [h("li", h("code", name)) for name in names])
        button = h("p", h("button", "Trust and execute", type="button", id="trust", cls="button primary"))
        body = notice("This run has code of its own", TRUST, listed, button)
        return shell("Debugger", body, data=data, files=["debug_trust.js"])
    files = [*FILES, "debug.css", "debug_source.js", "play.js", "debug.js"]
    return shell("Debugger", h("div", id="debugger"), data=data, files=files, wide=True)


@routes.post("/api/debug")
def answer() -> Response:
    """Pass a request to the target's worker."""
    sessions, opening = sessions_of(current_app), _opening()
    result = sessions.worker(opening).request(request.get_data())
    if opening.is_trusted and request.get_json()["what"] == "save":
        sessions.trust(served_file(msgspec.json.decode(result)["file"]))
    return Response(result, mimetype="application/json")


@routes.post("/api/debug/progress")
def progress() -> dict[str, Any]:
    """What the target's worker is doing."""
    return {"text": sessions_of(current_app).progress(_opening())}


@routes.post("/api/debug/stop")
def stop() -> dict[str, Any]:
    """End the target's worker. The next request reads the file and its code again."""
    sessions_of(current_app).end(_opening())
    return {}


@routes.post("/api/debug/trust")
def trust() -> dict[str, Any]:
    """Allow the target to execute its code, until the server ends."""
    sessions_of(current_app).trust(_path())
    return {}


def _opening() -> Opening:
    path, choice = _path(), request.args.get("choice", 0, type=int)
    return Opening(str(path), choice, sessions_of(current_app).is_trusted(path), str(store()))


def _path() -> Path:
    if "file" in request.args:
        path = served_file(request.args["file"])
        if path.with_name(PLAN).exists() and not all(map(is_inside, path.parent.iterdir())):
            raise NotFound("This run has a symbolic link that leads out of the store.")
        return path
    target = sessions_of(current_app).target
    if target is None or request.args.get("target") != target.name or not target.is_file():
        raise NotFound("This server was not started with that file. Open it with `splitbrain ui FILE`.")
    return target
