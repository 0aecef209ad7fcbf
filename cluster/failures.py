"""The errors of a run on a fabric. Separate from `fabric`, so that every command can import them cheaply."""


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


class NodeFailed(Exception):
    """A node's code raised an exception, which ended the run. The message has the error, node, time and location."""
