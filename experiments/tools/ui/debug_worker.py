"""The process that holds one debugger session. A system that hangs or exits there can't take the server with it.

Each request is one JSON document. The answer is any number of PROGRESS messages, and then a RESULT or an ERROR.
"""

import gc
import os
import shlex
import signal
import sys
import threading
from contextlib import ExitStack, suppress
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, Literal

import msgspec

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.user_class import user_frame
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.run.collecting import collect_seldom, own_process
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.debug.debugger.play import Move
from splitbrain.experiments.tools.debug.debugger.saving import FOLDER
from splitbrain.experiments.tools.debug.debugger.session import Played, Session
from splitbrain.experiments.tools.debug.debugger.target import opened_target
from splitbrain.experiments.tools.ui.debug_sessions import ERROR, PROGRESS, RESULT, Opening


class Request(msgspec.Struct):
    """A request of `static/debug.js`."""

    what: Literal["outline", "steps", "save"]
    play: Played | None = None
    step: int | None = None  # outline of the run
    actions: list[Move] = []  # outline of a play
    window: tuple[int, int] = (1, 1)  # steps of the run: the first and last of its outline
    rows: list[int] = []
    details: list[int] = []
    states: list[int] = []


def answer(session: Session, request: Request, store: Path) -> dict[str, Any]:
    """The result of a request. Raises BadRequest, FabricError."""
    if request.what == "outline":
        return session.act(request.play, request.actions) if request.play else session.outline(request.step)
    if request.what == "steps":
        view = session.play(request.play)[1] if request.play else session.view(*request.window)
        return {
            "rows": [view.row(number) for number in request.rows],
            "details": [view.details(number) for number in request.details],
            "states": [view.state(number) for number in request.states],
        }
    if request.play is None:
        raise BadRequest("only a play can be saved")
    if (store / FOLDER).is_symlink():
        raise BadRequest(f"{store / FOLDER} is a symbolic link, which may lead out of the store; remove it")
    path, digest, notes = session.save(request.play, store / FOLDER)
    command = shlex.join(["splitbrain", "replay", near(path)])
    return {"file": f"{FOLDER}/{path.name}", "digest": digest, "notes": notes, "command": command}


def serve(connection: Connection, opening: Opening) -> None:
    """Answer requests until the connection is closed. Raises EOFError then."""
    session = None
    with ExitStack() as stack:
        while True:
            try:
                request = msgspec.json.decode(connection.recv_bytes(), type=Request)
                if session is None:
                    opened = opened_target(Path(opening.path), opening.choice, is_trusted=opening.is_trusted)
                    target = stack.enter_context(opened)
                    session = Session(target, lambda text: connection.send_bytes(PROGRESS + text.encode()))
                    stack.callback(session.end_play)
                connection.send_bytes(RESULT + msgspec.json.encode(answer(session, request, Path(opening.store))))
            except InvalidFile as error:
                lines = (f"{one.file}:{one.line}: {one.path}: {one.message}" for one in error.problems)
                connection.send_bytes(ERROR + "\n".join(lines).encode(errors="replace"))
            except (BadRequest, StoreError, FabricError, msgspec.DecodeError) as error:
                connection.send_bytes(ERROR + str(error).encode(errors="replace"))
            except (KeyboardInterrupt, SystemExit) as error:
                what = "The system's code exits" if isinstance(error, SystemExit) else "Stopped"
                where = f" at {frame.filename}:{frame.lineno}, in {frame.name}" if (frame := user_frame(error)) else ""
                connection.send_bytes(ERROR + f"{what}{where}.".encode(errors="replace"))
                return


def _end_with_server(pipe: int) -> None:
    os.read(pipe, 1)  # returns when the server closes the pipe, or ends
    signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)


def main() -> None:
    """Serve the socket and the `Opening` that the arguments name."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    threading.Thread(target=_end_with_server, args=[os.dup(0)], daemon=True).start()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)  # or `breakpoint()` in a handler would wait for ever
    own_process()
    collect_seldom()
    with suppress(EOFError, ConnectionError, KeyboardInterrupt):
        serve(Connection(int(sys.argv[1])), msgspec.json.decode(sys.argv[2], type=Opening))
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    gc.freeze()  # or the exit searches all recorded steps for cycles


if __name__ == "__main__":
    main()
