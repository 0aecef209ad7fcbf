"""The commands that faults ran on real servers, and the failures of servers that these excuse."""

from math import inf
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.container import CLEAN_STATUSES
from splitbrain.actors.real.events import (
    Answering,
    ProcessExited,
    ServerNotReady,
    ShellEnded,
    ShellStarted,
    StopAllowed,
)
from splitbrain.experiments.measure.recording.recording import Observed, Recording, of_kinds
from splitbrain.experiments.text.printable import printable

COMMAND_CHARACTERS, OUTPUT_CHARACTERS = 60, 400


class ShellRun(NamedTuple):
    """One command on one server."""

    name: str  # of the server
    time_ns: int
    started: ShellStarted
    ended: ShellEnded | None

    @property
    def is_error(self) -> bool:
        """Whether it has failed, though its step does not allow that. Another fault may interrupt it."""
        is_done = self.ended is not None and (self.ended.status == 0 or self.ended.is_interrupted)
        return not is_done and not self.started.may_fail

    @property
    def text(self) -> str:
        """Its outcome and the end of its output, in one line."""
        command = " ".join(self.started.command.split())
        if len(command) > COMMAND_CHARACTERS:
            command = f"{command[:COMMAND_CHARACTERS]}..."
        text = f"`{command}` on {self.name} at {self.time_ns / 1e9:.1f} s {self._outcome()}"
        if self.ended is not None and self.ended.output:
            text += f": {'; '.join(self.ended.output.splitlines())[-OUTPUT_CHARACTERS:]}"
        return printable(text)

    def _outcome(self) -> str:
        if self.ended is None:
            return "had not ended when the run did"
        if self.ended.is_interrupted:
            return "was interrupted, since the node went down"
        if self.ended.status is None:
            return "was killed at its timeout"
        return f"failed with status {self.ended.status}" if self.ended.status else "succeeded"


def shell_runs(run: Recording) -> list[ShellRun]:
    """All commands, in the order of their starts."""
    events = list(of_kinds(run.events, ShellStarted, ShellEnded))
    ends = {seen.event.number: seen.event for seen in events if isinstance(seen.event, ShellEnded)}
    return [
        ShellRun(run.topology.name(seen.node), seen.time_ns, seen.event, ends.get(seen.event.number))
        for seen in events
        if isinstance(seen.event, ShellStarted)
    ]


def excused_failures(run: Recording) -> list[Observed]:
    """Each `ProcessExited` and `ServerNotReady` of a server that a command may have stopped, or with damaged files.

    A command excuses any failure soon after it, and a clean exit at any later time, since a shutdown may be slow.
    A server that it has stopped may have been removed, so it stays excused until it answers again.
    While such a server is down, no other needs to become ready, since it may lack a quorum.
    """
    damages = {one.started.number for one in shell_runs(run) if one.started.is_damage}
    ends_ns = {
        seen.event.number: seen.time_ns
        for seen in of_kinds(run.events, ShellEnded)
        if isinstance(seen.event, ShellEnded)
    }
    allowed_until_ns: dict[NodeId, float] = {}
    stopped: set[NodeId] = set()
    excused = []
    for seen in of_kinds(run.events, StopAllowed, ShellEnded, ProcessExited, ServerNotReady, Answering):
        match seen.event:
            case StopAllowed(commands=commands, within_ns=within_ns):
                end_ns = max((ends_ns.get(number, inf) for number in commands), default=seen.time_ns)
                allowed_until_ns[seen.node] = max(allowed_until_ns.get(seen.node, 0), end_ns + within_ns)
            case ShellEnded(number=number, status=0) if number in damages:
                allowed_until_ns[seen.node] = inf
            case Answering():
                stopped.discard(seen.node)
            case ProcessExited() | ServerNotReady() if seen.node in allowed_until_ns:
                is_clean = isinstance(seen.event, ProcessExited) and seen.event.status in CLEAN_STATUSES
                if is_clean or seen.node in stopped or seen.time_ns <= allowed_until_ns[seen.node]:
                    stopped.add(seen.node)
                    excused.append(seen)
    return excused + [seen for seen in of_kinds(run.events, ServerNotReady) if stopped and seen not in excused]
