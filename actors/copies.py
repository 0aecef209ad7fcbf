"""What a server knows about the copies of one request, so that their answers never contradict each other.

A copy is a **duplicate**, made by the network, or a **retry**, which its caller sent later and so has less time left.
This knowledge is in memory only. It suffices because a request names the one incarnation that may carry it out: see
`IncarnationRequest`.
"""

import msgspec

from splitbrain.actors.caller import FOREVER
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.request import Command, Reply


class Copies(msgspec.Struct, eq=False, gc=False):
    """The copies of one request that have reached one incarnation of a server."""

    command: Command
    left_ns: int  # the least time that any of them had left
    pending: int = 0  # those that are queued or running
    reply: Reply | None = None  # the answer so far

    def runs_again(self, left_ns: int, *, at_most_once: bool) -> bool:
        """Record one more copy. Returns: whether to run the function for it; else `reply` answers it, now or later.

        Args:
            left_ns: how long its caller waits; FOREVER if it does not say.
        """
        is_retry, self.left_ns = left_ns < self.left_ns, min(left_ns, self.left_ns)
        reply = self.reply
        if reply is not None and is_refusal(reply):
            return False
        if at_most_once and (self.pending or reply is not None):
            return False
        if left_ns == FOREVER:  # its retries look like duplicates, and must get past a failure
            return not self.pending and (reply is None or reply.error is not None)
        return is_retry

    def settle(self, reply: Reply) -> Reply:
        """A pending copy has ended with this reply. Returns: the reply to send.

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
    """Whether a reply says that nothing was done."""
    meaning = meaning_of(reply.error)
    return meaning is not None and meaning.outcome == "fail"
