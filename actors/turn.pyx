# cython: language_level=3
"""Handlers written again to be compiled, for what happens to most messages.

Each does what the readable handler of its message does, where nothing out of the ordinary is going on, and leaves all
else to it. Both ask the same of their node in the same order, so that a run has the same digest with either: a test
holds them together. An actor names them in its table `quick`.
"""


cdef class Turn:
    """One handler's turn at its node: the node API again, without a call in Python.

    `now_ns` is the time of the run. A send is a tuple (receiver, message) added to `effects`, an event is added as it is.
    """

    cdef int send_unsaved(self, object to, object message) except -1:
        """The compiled `Node.send_unsaved`."""
        raise NotImplementedError

    cdef int append(self, object log, tuple items) except -1:
        """The compiled `Node.append`."""
        raise NotImplementedError

    cdef int set_timer(self, object name, long long after_ns) except -1:
        """The compiled `Node.set_timer`."""
        raise NotImplementedError

    cdef long long monotonic_ns(self) except? -1:
        """The compiled `Node.monotonic_ns`."""
        raise NotImplementedError


cdef class Quick:
    """A handler. `stands_for` names the methods that it does without: a subclass that overrides one is not run by it."""

    def __init__(self, *stands_for: str) -> None:
        self.stands_for = frozenset(stands_for)

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        """Handle a message, or a timer. False if it is not the ordinary case, and nothing was done."""
        raise NotImplementedError
