"""The errors of a run on a fabric. Separate from `fabric`, so that every command can import them cheaply."""


class FabricError(Exception):
    """The fabric failed, not the experiment: it could not start, or lost a node. The message has reason and remedy."""


class NodeFailed(Exception):
    """A node's code raised an exception, which ended the run. The message has the error, node, time and location."""
