"""What a server knows about the copies of one request, so that their answers never contradict each other.

A copy is a **duplicate**, made by the network, or a **retry**, which its caller sent later and so has less time left.
This state is in memory only. That suffices because only one incarnation may execute a request: the one that its
`IncarnationRequest` names.
"""

import msgspec

from splitbrain.actors.caller import FOREVER
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.request import Command, Reply


class Copies(msgspec.Struct, eq=False, gc=False):
    """The copies of one request that have reached one incarnation of a server."""

    command: Command
    left_ns: int  # the least time that any of them had left
    pending: int = 0  # copies that are queued or running
    reply: Reply | None = None  # the answer so far

    def runs_again(self, left_ns: int, *, at_most_once: bool) -> bool:
        """Record one more copy, and return whether to run the function for it.

        If not, `reply` answers the copy, now or later.

        Args:
            left_ns: how much longer its caller waits; FOREVER if the request carries no time-out.
        """
        is_retry, self.left_ns = left_ns < self.left_ns, min(left_ns, self.left_ns)
        reply = self.reply
        if reply is not None and is_refusal(reply):
            return False
        if at_most_once and (self.pending or reply is not None):
            return False
        if left_ns == FOREVER:  # retries then look like duplicates, and must be able to run after a failure
            return not self.pending and (reply is None or reply.error is not None)
        return is_retry

    def settle(self, reply: Reply) -> Reply:
        """Record that a pending copy has ended with `reply`, and return the reply to send.

        The first success answers all copies. A refusal is definite only if no other copy may have had an effect.
        """
        self.pending -= 1
        earlier = self.reply
        if earlier is not None and earlier.error is None:
            return earlier
        if (self.pending or earlier is not None) and is_refusal(reply):
            reply = Reply(reply.process, reply.serial, "copy-refused", reply.value)
        self.reply = reply
        return reply


def is_refusal(reply: Reply) -> bool:
    """Whether a reply guarantees that the request had no effect."""
    meaning = meaning_of(reply.error)
    return meaning is not None and meaning.outcome == "fail"
