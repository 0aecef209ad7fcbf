"""The application: its routes, the guard before them, and the errors that they may raise."""

from pathlib import Path

from flask import Flask, request
from flask.typing import ResponseReturnValue
from werkzeug.exceptions import HTTPException

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.errors import suspecting_damage
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.ui import activity, comparison, debug, findings, reports, runs
from splitbrain.experiments.tools.ui.guard import Guard
from splitbrain.experiments.tools.ui.layout import notice, shell
from splitbrain.experiments.views.report.markup import h

BLUEPRINTS = (
    debug.routes,
    runs.routes,
    reports.routes,
    comparison.routes,
    activity.routes,
    findings.routes,
)


def create_app(store: Path, guard: Guard) -> Flask:
    """The application for one store."""
    app = Flask(__name__, static_folder=None)
    app.config["STORE"] = store.resolve()
    app.before_request(guard.check_request)
    app.after_request(guard.add_headers)
    for blueprint in BLUEPRINTS:
        app.register_blueprint(blueprint)
    app.view_functions = {name: suspecting_damage()(view) for name, view in app.view_functions.items()}
    for kind in (HTTPException, BadRequest, StoreError, InvalidFile):
        app.register_error_handler(kind, _refusal)
    return app


def _refusal(error: Exception) -> ResponseReturnValue:
    status, title, text = 400, "This can't be shown", str(error)
    if isinstance(error, HTTPException):
        status, title, text = error.code or status, error.name.capitalize(), error.description or ""
    if status == 500:
        text = "This is a bug in splitbrain. The terminal of `splitbrain ui` shows where."
    if request.path.startswith("/api/"):
        return {"error": text}, status
    return shell(title, notice(title, text, h("a", "All runs", href="/"))), status
