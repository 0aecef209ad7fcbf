"""The errors of a run on a fabric. Separate from `fabric`, so that every command can import them cheaply."""


class FabricError(Exception):
    """The fabric failed, not the experiment: it could not start, or lost a node. The message has reason and remedy."""


class NodeFailed(Exception):
    """The code of a node failed, which ended the run. The message has the error, the node, the time and the place."""
