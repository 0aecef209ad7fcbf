"""A key-value state machine with exactly-once application of client commands.

Commands are applied in log order on every replica. Each client process has a session with its last serial and reply, so
that a command that arrives twice takes effect once (Ongaro, "Consensus: bridging theory and practice", 2014, §6.3). A
process runs one operation at a time, so one reply per process is enough.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import TypeAlias

from splitbrain.actors.client import Command
from splitbrain.actors.message import Value
from splitbrain.actors.state.machine import Answer as Answer
from splitbrain.actors.state.machine import StateMachine
from splitbrain.actors.state.snapshot import Item, KeptExpired, KeptSession, KeptValue

NO_PAYLOAD = "none"
"""The function of a command whose payload was removed, as on Raft's witnesses."""

Session: TypeAlias = tuple[int, Answer, int]
"""A client process's last serial, its answer, and the last entry of the log that used the session."""


class KeyValue(StateMachine):
    """A key-value state machine, with a session for each client process. Absent keys read as None."""

    values: dict[str, Value] = {}
    sessions: dict[int, Session] = {}
    expired: dict[int, None] = {}  # processes whose session was dropped: duplicates may still come

    def apply(self, command: Command, at: int = 0) -> Answer:
        """Apply a command once; a duplicate gets the cached answer.

        Args:
            at: the index of the command's entry in the log.

        Returns: (None, value read or written) or (error of `splitbrain.actors.errors.ERRORS`, the value found).
        """
        process, sessions = command.process, self.sessions
        session = sessions.get(process)
        if session is not None:
            if command.serial <= session[0]:
                return session[1]
        elif self.expired and process in self.expired:
            return "session-expired", None
        function = FUNCTIONS.get(command.function)
        if function is None:  # a function of a user's service
            if command.function == NO_PAYLOAD:
                raise KeyError("a command that is known by its name alone can't be applied")
            return "no-such-function", tuple(FUNCTIONS)
        answer = function(self, command.key, command.value)
        sessions[process] = (command.serial, answer, at)
        return answer

    def peek(self, key: str) -> Value:
        """Read outside the log; changes nothing."""
        return self.values.get(key)

    def expire(self, used_before: int) -> None:
        """Drop the sessions that no entry from this index on has used; the same on every replica at the same entry."""
        idle = [process for process, (_, _, used) in self.sessions.items() if used < used_before]
        for process in sorted(idle):
            del self.sessions[process]
            self.expired[process] = None

    def items(self) -> tuple[Item, ...]:
        """All of the state, in an order that is the same on every replica."""
        return (
            *(KeptValue(key, self.values[key]) for key in sorted(self.values)),
            *(
                KeptSession(process, serial, *answer, used)
                for process, (serial, answer, used) in sorted(self.sessions.items())
            ),
            *(KeptExpired(first, last) for first, last in in_runs(sorted(self.expired))),
        )

    def load(self, items: Iterable[Item]) -> None:
        """Replace the state by a snapshot that `items` has made."""
        self.values, self.sessions, self.expired = {}, {}, {}
        for item in items:
            match item:
                case KeptValue():
                    self.values[item.key] = item.value
                case KeptSession():
                    self.sessions[item.process] = item.serial, (item.error, item.value), item.used
                case KeptExpired():
                    self.expired.update(dict.fromkeys(range(item.process, max(item.process, item.last) + 1)))

    def read(self, key: str, _: Value) -> Answer:
        """The value, None if never written."""
        return None, self.values.get(key)

    def write(self, key: str, value: Value) -> Answer:
        """Replace the value."""
        self.values[key] = value
        return None, value

    def compare_and_set(self, key: str, change: Value) -> Answer:
        """`change` is (expected, new): replace the value if it is the expected one."""
        assert isinstance(change, tuple)
        expected, new = change
        current = self.values.get(key)
        if current != expected:
            return "compare-failed", current
        self.values[key] = new
        return None, new

    def append(self, key: str, item: Value) -> Answer:
        """Add an item to the list at this key; an absent key is an empty list."""
        current = self.values.get(key, ())
        if not isinstance(current, tuple) or isinstance(item, tuple):
            return "wrong-type", current
        self.values[key] = (*current, item)
        return None, item


def in_runs(numbers: Iterable[int]) -> list[tuple[int, int]]:
    """The (first, last) of each run of consecutive numbers; `numbers` must be sorted."""
    runs: list[tuple[int, int]] = []
    for number in numbers:
        if runs and number == runs[-1][1] + 1:
            runs[-1] = (runs[-1][0], number)
        else:
            runs.append((number, number))
    return runs


FUNCTIONS: Mapping[str, Callable[[KeyValue, str, Value], Answer]] = {
    "read": KeyValue.read,
    "write": KeyValue.write,
    "cas": KeyValue.compare_and_set,
    "append": KeyValue.append,
    "add": KeyValue.append,  # a set is the list of its elements, which are unique
}
