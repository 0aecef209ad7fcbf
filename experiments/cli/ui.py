"""`splitbrain ui`: serves the store to a browser on this machine."""

import signal
import sys
import threading
import webbrowser
from contextlib import closing, suppress
from pathlib import Path

import click

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.cli.output import interrupt_on_signals, refusal, store_option, to_text
from splitbrain.experiments.short_path import near
from splitbrain.experiments.store import StoreError
from splitbrain.experiments.ui.debug import sessions_of
from splitbrain.experiments.ui.server import PORT, Server


@click.command
@click.argument("target", required=False)
@click.option("--trust", is_flag=True, help="For a stored run: execute its code without asking in the browser.")
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    help=f"Listen on this port; 0 is any. Default: {PORT}, or the next free one.",
)
@click.option("--no-open", is_flag=True, help="Only print the address; do not open a browser.")
@store_option
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document with the `url`, and go on serving.")
def ui(target: str | None, *, trust: bool, port: int | None, no_open: bool, store: Path, as_json: bool) -> None:
    """Browse and compare runs in a browser, or step through one.

    It listens on 127.0.0.1 until Ctrl-C, and answers only a browser that has opened the address that it prints.

    TARGET is a simulated run, a counterexample or an experiment file. The debugger opens it at its violation.

    \b
    splitbrain ui
    splitbrain ui @last
    splitbrain ui raft-under-partition
    splitbrain ui --no-open --port 8000
    """
    interrupt_on_signals()
    try:
        server = Server(store, port)
        url = server.url() if target is None else _debugger_url(server, target, trust=trust)
    except (BadRequest, StoreError) as error:
        refused = refusal([str(error)])
        click.echo(to_text(refused.document) if as_json else "", nl=False)
        sys.exit(refused.code)
    with closing(server), suppress(KeyboardInterrupt):
        if as_json:
            click.echo(to_text({"url": url, "store": str(server.store)}), nl=False)
        else:
            click.echo(f"serving {near(server.store)} until Ctrl-C\nopen: {url}")
        sys.stdout = sys.stderr  # what users' code prints must not follow the document
        if not no_open:  # in a thread, since some browsers' commands return only when they are closed
            threading.Thread(target=webbrowser.open, args=(url,), daemon=True).start()
        _end_workers_on_signals(server)
        server.serve()


def _end_workers_on_signals(server: Server) -> None:
    """End the debugger's processes before the server, which waits for the requests that they work on."""

    def interrupt(*_: object) -> None:
        interrupt_on_signals()
        sessions_of(server.app).end()
        raise KeyboardInterrupt

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)


def _debugger_url(server: Server, target: str, *, trust: bool) -> str:
    """The address of a target. As with `run`, naming an experiment file trusts it; naming a stored run does not."""
    from splitbrain.experiments.debugger.target import path_of, run_folder  # imported late: it loads the simulator

    sessions = sessions_of(server.app)
    path = sessions.target = path_of(target, server.store)
    sessions.trusts_target = trust or run_folder(path) is None
    if path.is_relative_to(server.store):
        return server.url("/debug", file=str(path.relative_to(server.store)))
    return server.url("/debug", target=path.name)
