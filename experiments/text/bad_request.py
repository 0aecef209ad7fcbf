"""The error for invalid requests. A command exits with code 2 on it, as on mistakes in an experiment file."""


class BadRequest(Exception):
    """The request is invalid. The message names the thing, the value and the remedy."""
