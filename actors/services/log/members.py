"""The part of the coordinator that tracks the members and the committed offsets of consumer groups."""

from collections.abc import Sequence
from typing import Any

from splitbrain.actors.events.streams import Evicted, GroupsRestored, Rebalanced
from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.log.groups import Group
from splitbrain.actors.services.rows import RowsService
from splitbrain.actors.settings import MS

GROUP = "group/"  # group -> `Group.row`
OFFSET = "offset/"  # GROUP/PARTITION -> the next offset that the group is to read
COMMIT = "commit/"  # GROUP/PARTITION -> (member, serial, epoch) of the commit of that offset
SESSION_CHECK_NS = 10 * MS  # interval of the check for expired sessions


class Members(RowsService):
    """Serves the heartbeats, leave requests and offset commits of consumers. `groups.py` has the assignment rules."""

    def start(self) -> None:
        """Load the groups. Every member's session timeout starts afresh."""
        super().start()
        self.groups = {name: Group.of(row) for name, row in self.under(GROUP)}
        self.until_ns: dict[tuple[str, str], int] = {}  # (group, member) -> end of its session
        self.beats: dict[tuple[str, str], int] = {}  # the number of its last heartbeat
        for name, group in self.groups.items():
            for member in group.members:
                self.hear_member(name, member)
        if self.is_shared:
            self.node.emit(GroupsRestored(tuple((name, group.generation) for name, group in self.groups.items())))
        self.spawn(self.look_after_members())

    def on_attend(self, name: str, value: Any) -> Value:
        """Handle a heartbeat from a consumer of the group `name`.

        Args:
            value: (member, its static name or "", session timeout in ns, number of this heartbeat, number of the log's
                partitions, whether rebalancing is eager, the partitions that it holds).

        Returns: the partitions that it may hold, as (partition, since which generation, next offset or -1), and the
            offset's epoch as a fourth if one was committed.
        """
        member, static, session_ns, number, partitions, eager, holds = value
        group = self.groups.setdefault(name, Group(partitions))
        before = group.row
        if member not in group.members:
            if number > 1:
                raise Refused("unknown-member")
            group.join(member, static, session_ns)
        if number > self.beats.get((name, member), 0):  # else it is a late duplicate
            self.beats[name, member] = number
            self.hear_member(name, member)
            group.give_up(member, holds)
        assignment = group.given(member, eager=eager)
        self.keep(name, before)
        reply: Any = tuple(
            (partition, since, *self.position(name, partition)) for partition, since in assignment.items()
        )
        return reply  # type: ignore[no-any-return]

    def position(self, name: str, number: int) -> tuple[Value, ...]:
        """A group's committed offset in a partition, or -1, and its epoch if that is known."""
        commit: Any = self.rows.get(f"{COMMIT}{name}/{number}")
        return self.rows.get(f"{OFFSET}{name}/{number}", -1), *(commit[2:] if commit and commit[2] else ())

    def hear_member(self, name: str, member: str) -> None:
        """Extend a member's session."""
        self.until_ns[name, member] = self.node.monotonic_ns() + self.groups[name].members[member].session_ns

    def on_leave(self, name: str, member: str) -> None:
        """Handle a consumer's leave request."""
        self.drop(name, member)

    def on_commit(self, name: str, value: Any) -> None:
        """Commit a consumer's offsets. Raises Refused if it no longer holds one of the partitions.

        Args:
            value: the arguments of `offsets`, from `member` on.
        """
        self.write(self.offsets(name, *value))

    def offsets(
        self,
        name: str,
        member: str,
        commits: Sequence[tuple[int, int, int]],
        serial: int = 0,
        epochs: Sequence[int] = (),
    ) -> dict[str, Value]:
        """The rows that store a member's commit. An offset may decrease if its partition was truncated.

        Args:
            commits: each as (partition, since which generation it is held, next offset).
            serial: grows with each commit of the member, so that late duplicates change nothing.
            epochs: for each commit, the epoch of the last batch that was read; 0: unknown.
        """
        if name not in self.groups:
            raise Refused("fenced")
        self.groups[name].fence(member, commits)
        rows: dict[str, Any] = {}
        for (number, _, offset), epoch in zip(commits, epochs or [0] * len(commits), strict=True):
            key = f"{name}/{number}"
            last: Any = self.rows.get(COMMIT + key)
            if last is None or last[0] != member or (serial, offset) > (last[1], self.rows[OFFSET + key]):
                rows |= {OFFSET + key: offset, COMMIT + key: (member, serial, epoch)}
        return rows

    async def look_after_members(self) -> None:
        """Periodically evict members whose session has expired."""
        while True:
            await self.sleep(SESSION_CHECK_NS)
            now_ns = self.node.monotonic_ns()
            for (name, member), until_ns in list(self.until_ns.items()):
                if until_ns <= now_ns:
                    if member in self.groups[name].members:  # else it has rejoined under its static name
                        self.node.emit(Evicted(name, member, "silent"))
                    self.drop(name, member)

    def drop(self, name: str, member: str) -> None:
        """Remove a member from a group."""
        self.until_ns.pop((name, member), None)
        self.beats.pop((name, member), None)
        if name in self.groups:
            before = self.groups[name].row
            self.groups[name].leave(member)
            self.keep(name, before)

    def keep(self, name: str, before: Any) -> None:
        """Store a group if it differs from the row `before`, and emit `Rebalanced` for a new generation."""
        group = self.groups[name]
        if group.row != before:
            self.write({GROUP + name: group.row})
        if group.generation != before[1]:
            self.node.emit(Rebalanced(name, group.generation, len(group.members)))
