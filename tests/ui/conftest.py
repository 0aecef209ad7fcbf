"""A served store: through Flask's test client, or on a port with Chromium."""

import shutil
import threading
from contextlib import ExitStack

import pytest
from support.command import splitbrain, write
from support.waiting import PATIENCE_S
from werkzeug.serving import make_server

from splitbrain.experiments.tools.ui.app import create_app
from splitbrain.experiments.tools.ui.debug import sessions_of
from splitbrain.experiments.tools.ui.guard import HOST, Guard

TOKEN = "the-token"
SWEPT = """
name: tune
description: <img src=x onerror=alert(1)> </script>
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 30, rate: 100/s, keys: 1, mix: {read: 50%, write: 50%}}}
duration: 2s
chaos: [{at: 500ms, partition: {isolate: [n1]}, for: 300ms}]
check: [linearizable]
expect: ["dynamo: linearizable is invalid"]
repeat: 2
variants: {raft: {}, dynamo: {system: {dynamo: {n: 3, r: 1, w: 1}}}}
"""


@pytest.fixture(scope="session")
def swept_once(tmp_path_factory):
    folder = tmp_path_factory.mktemp("swept")
    said = splitbrain("sweep", write(folder, SWEPT), "--over", "cluster.fsync=500us,4ms", store=folder / "runs")
    assert said.code == 0, said
    return folder / "runs"


@pytest.fixture
def swept(swept_once, tmp_path):
    """A store of eight runs, to change at will: two seeds and two disks of Raft, and of a faster but wrong Dynamo."""
    return shutil.copytree(swept_once, tmp_path / "runs")


@pytest.fixture
def client_of():
    """A function from a store to a test client that has the cookie. It opens no socket."""

    def client_of(store):
        guard = Guard(80, TOKEN)
        app = create_app(store, guard)
        app.testing = True
        client = app.test_client()
        client.set_cookie(guard.cookie, TOKEN)
        return client

    return client_of


@pytest.fixture
def serve():
    """A function that serves a store from a thread, and returns `http://127.0.0.1:PORT`."""
    with ExitStack() as stack:

        def serve(store):
            server = make_server(HOST, 0, None, threaded=True)  # unlike waitress, it can be stopped without a signal
            server.app = create_app(store, Guard(server.port, TOKEN))
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            stack.callback(sessions_of(server.app).end)
            stack.callback(server.shutdown)
            return f"http://{HOST}:{server.port}"

        yield serve


@pytest.fixture
def visit(chromium, serve):
    """A function that opens a path of a store, and returns Playwright's page. An error in a script fails the test."""
    errors = []
    with ExitStack() as stack:

        def visit(store, path="/", *, width=1280, scheme="light"):
            size = {"width": width, "height": 900}
            options = {"viewport": size, "color_scheme": scheme, "reduced_motion": "reduce"}
            context = stack.enter_context(chromium.new_context(base_url=serve(store), **options))
            context.set_default_timeout(PATIENCE_S * 1000)
            page = context.new_page()
            page.on("pageerror", lambda error: errors.append(str(error)))
            page.goto(f"{path}{'&' if '?' in path else '?'}token={TOKEN}")
            assert not errors
            return page

        yield visit
    assert not errors
