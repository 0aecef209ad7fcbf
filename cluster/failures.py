"""The errors of a run on a fabric. Separate from `fabric`, so that every command can import them cheaply."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from splitbrain.cluster.fabric import SharedState
    from splitbrain.cluster.guard.user_line import UserLine

RAY_SHUTDOWN = "ray-shutdown"
"""The name of the thread that leaves a lost cluster. While it runs, Ray's C++ code crashes at a normal exit."""


class FabricError(Exception):
    """The fabric failed, not the experiment: it could not start, or lost a node. The message has reason and remedy."""


class CannotStep(FabricError):
    """A program can't run in virtual time. That is no fault of the program."""

    def __init__(self, reason: str, remedy: str = "set `clock: real`") -> None:
        super().__init__(reason, remedy)
        self.reason = reason

    def __str__(self) -> str:
        return f"the program can't run in virtual time: {'; '.join(self.args)}"


class ClientMistake(FabricError):
    """The `Connection` of a real server has a bug. The arguments are its file, line, function and error."""

    def __str__(self) -> str:
        return "the client has a mistake: {}:{}: {}: {}".format(*self.args)


class OutsideWrite(FabricError):
    """A server in virtual time was about to change a file outside its node. The arguments are its name and the act."""

    def __str__(self) -> str:
        return (
            f"on {self.args[0]}, {self.args[1]}, which is outside the node's folder: all nodes and runs share it, and "
            "no fault reaches it; keep data in the node's folder, /run/node, or list the path in `shared_paths`"
        )


class ActorMistake(FabricError):
    """A user's actor raised an exception in another process. The arguments are its file, line, function and error."""

    def __str__(self) -> str:
        return "{}:{}: {}: {}".format(*self.args)


class Livelock(Exception):
    """A run would never end; see `cluster/guard/step_limits.py`."""

    def __init__(self, what: str, line: UserLine | None = None, last_steps: tuple[str, ...] = ()) -> None:
        super().__init__(what, line, last_steps)
        self.line, self.last_steps = line, last_steps

    def __str__(self) -> str:
        return str(self.args[0]) if self.line is None else f"{self.args[0]} ({self.line})"


class NodeFailed(Exception):
    """A node's code raised an exception, which ended the run. The message has the error, node, time and location."""

    shared: tuple[SharedState, ...] = ()  # as in `FabricResult`
