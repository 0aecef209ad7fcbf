"""`splitbrain ui`: serves the store to a browser on this machine."""

import signal
import sys
import threading
import webbrowser
from contextlib import closing, redirect_stdout, suppress
from pathlib import Path

import click

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.cache_files import code_hash
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.ui.debug import sessions_of
from splitbrain.experiments.tools.ui.server import PORT, Server
from splitbrain.experiments.views.terminal.output import interrupt_on_signals, refusal, store_option, text, to_text
from splitbrain.experiments.views.terminal.whole_number import WholeNumber


@click.command
@click.argument("target", required=False)
@click.option("--trust", is_flag=True, help="For a stored run, execute its code without asking in the browser.")
@click.option(
    "--port",
    type=WholeNumber(0, 65535),
    help=f"Listen on this port; 0 is any. Default: {PORT}, or the next free one.",
)
@click.option("--no-open", is_flag=True, help="Only print the address; do not open a browser.")
@store_option
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document with the `url`, and go on serving.")
def ui(target: str | None, *, trust: bool, port: int | None, no_open: bool, store: Path, as_json: bool) -> None:
    """Browse and compare runs in a browser, or step through one.

    It listens on 127.0.0.1 until Ctrl-C, and responds only to a browser that has opened the address that it prints.

    TARGET is a simulated run, a counterexample or an experiment file. The debugger opens it at its violation.

    \b
    splitbrain ui
    splitbrain ui @last
    splitbrain ui raft-under-partition
    splitbrain ui --no-open --port 0
    """
    interrupt_on_signals()
    code_hash()  # now, since an upgrade while it serves must not put this code's results under the new code's keys
    try:
        with redirect_stdout(sys.stderr):  # what a user's file prints must not precede the document
            path = None if target is None else _checked_path(target, store)
        server = Server(store, port)
    except (BadRequest, StoreError, InvalidFile) as error:
        problems = error.problems if isinstance(error, InvalidFile) else ()
        refused = refusal([*map(text, problems)] or [str(error)], problems=problems)
        click.echo(to_text(refused.document) if as_json else "", nl=False)
        sys.exit(refused.code)
    with closing(server), suppress(KeyboardInterrupt):
        url = server.url(by="group") if path is None else _debugger_url(server, path, trust=trust)
        if as_json:
            click.echo(to_text({"url": url, "store": str(server.store)}), nl=False)
        else:
            click.echo(f"serving {near(server.store)} until Ctrl-C\nopen: {url}")
        _serve(server, opened=None if no_open else url)


def _serve(server: Server, *, opened: str | None) -> None:
    """Serve until a signal. That first ends the debugger's processes, since the server waits for their requests."""

    def interrupt(*_: object) -> None:
        interrupt_on_signals()
        sessions_of(server.app).end()
        raise KeyboardInterrupt

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    if opened is not None:  # in a thread, since some browsers' commands return only when they are closed
        threading.Thread(target=webbrowser.open, args=(opened,), daemon=True).start()
    server.serve()


def _checked_path(target: str, store: Path) -> Path:
    """A target's file. Its errors are raised now, unless finding them would execute a stored run's code."""
    from splitbrain.experiments.tools.debug.debugger import target as targets  # imported late: it loads the simulator

    path = targets.path_of(target, store)
    is_file = targets.run_folder(path) is None
    if is_file or not targets.needs_trust(path):
        with targets.opened_target(path, is_trusted=is_file):
            pass
    return path


def _debugger_url(server: Server, path: Path, *, trust: bool) -> str:
    """The address of a target. As with `run`, naming an experiment file trusts it; naming a stored run does not."""
    from splitbrain.experiments.tools.debug.debugger.target import run_folder  # imported late, as above

    sessions = sessions_of(server.app)
    sessions.target = path
    sessions.trusts_target = trust or run_folder(path) is None
    if path.is_relative_to(server.store):
        return server.url("/debug", file=str(path.relative_to(server.store)))
    return server.url("/debug", target=path.name)
