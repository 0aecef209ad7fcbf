"""The page of all runs."""

from flask import Blueprint, Response

from splitbrain.experiments.ui.layout import notice, shell
from splitbrain.experiments.ui.served import store

routes = Blueprint("runs", __name__)


@routes.get("/")
def table() -> Response:
    """The runs of the store."""
    return shell("Runs", notice("Runs", f"`splitbrain run raft-vs-dynamo` adds runs to {store()}."), tab="Runs")
