"""An operator's commands to any system, and the events that answer them: each command ends as done or refused.

A command is sent to several servers, perhaps more than once. All its copies carry the number that it has in the run.
"""

from splitbrain.actors.message import Event, Message, NodeId

ASK_EVERY_NS = 500_000_000  # between the copies of a command that is repeated
ASKS = 20  # copies after the first

ASK_AGAIN = "; ask again"
"""The end of a reason for which only the copies so far are refused."""


class ChangeMembers(Message, frozen=True):
    """Let `coming` join and `leaving` leave. Sent to all servers, perhaps more than once; carried out once.

    If as many join as leave, each replaces the one at the same position.
    """

    coming: tuple[NodeId, ...]
    leaving: tuple[NodeId, ...]
    command: int = -1


class CommandSaved(Event, frozen=True):
    """The emitting node has an operator's command on its disk: the command must end, even if all servers restart."""

    command: int


class CommandDone(Event, frozen=True):
    """An operator's command is done, as far as the emitting node knows."""

    command: int


class CommandRefused(Event, frozen=True):
    """The emitting node will not carry out an operator's command, and why. Another server may still do it."""

    command: int
    reason: str

    @property
    def is_final(self) -> bool:
        """Whether later copies of the command are refused too."""
        return not self.reason.endswith(ASK_AGAIN)
