# cython: language_level=3, boundscheck=False, wraparound=False
"""`Replay.follow` again, compiled, for what most events of a Raft's logs come to: all agree.

Whatever is out of the ordinary is left to the methods of `Replay`, which then see the event as if nothing had happened.
"""

from splitbrain.actors.events.logs import Committed, LogChanged
from splitbrain.actors.state.configuration import Configuration
from splitbrain.experiments.measure.checkers.internal.raft_logs import BLOCK, Placed, Record
from splitbrain.experiments.measure.recording import Observed

cdef object new = tuple.__new__  # a named tuple without a call in Python
cdef long long OF_MEMBERS = Configuration.process


def follow(object replay, object entries, frozenset taken) -> None:
    """See `Replay.follow`. `taken`: the kinds of events that it looks at."""
    cdef Logs logs = Logs(replay)
    cdef tuple written
    for one in entries:
        written = <tuple>one  # a named one, or not
        event = written[2]
        kind = type(event)
        if kind is LogChanged and not logs.early:
            if logs.append(written[1], event):
                continue
            replay.change_log(written[1], event)
        elif kind is Committed and not logs.early:
            if logs.commit(written[1], event):
                continue
            replay.commit(written[1], event)
        elif kind in taken:
            replay.take(Observed(written[0], written[1], event))
        else:
            continue
        logs.look()


cdef class Logs:
    """The fields of a `Replay`, and of its committed entries, while only this module changes them."""

    cdef object replay, committed
    cdef dict logs, placed, known, reach, agreed, early
    cdef list recent, entries
    cdef Py_ssize_t length, spilled, room
    cdef bint is_forced

    def __init__(self, object replay) -> None:
        self.replay = replay
        self.look()

    cdef int look(self) except -1:
        """Read what a method of `Replay` may have changed."""
        replay = self.replay
        self.logs, self.placed, self.early = <dict>replay.logs, <dict>replay.placed, <dict>replay.early
        self.known, self.reach, self.agreed = <dict>replay.known, <dict>replay.reach, <dict>replay.agreed
        self.is_forced = replay.survivors is not None
        self.committed = committed = replay.committed
        self.recent, self.entries, self.length = committed._recent, committed._entries, committed.length
        self.spilled, self.room = committed._spilled, committed._at_least + BLOCK
        return 0

    cdef bint append(self, object node, object change) except -1:
        """Append entries of which nobody holds others. See `Replay.change_log`; False: nothing was done."""
        cdef tuple entry, first
        cdef list own, fresh = [], unplaced = []
        cdef Py_ssize_t index = change.after
        log = self.logs.get(node)
        if log is None or self.is_forced:
            return False
        own = log.own
        if index != <Py_ssize_t>log.shared + len(own):
            return False
        before = (<tuple>own[len(own) - 1])[0] if own else log.last_term
        for given in change.entries:
            entry = <tuple>given
            index += 1
            place = index, entry[0]
            found = self.placed.get(place)
            if found is None and index <= self.length:
                found = self.first_at(index, entry[0])
            if found is None:
                unplaced.append((place, new(Placed, (entry, before, node))))
            else:
                first = <tuple>found
                if first[0] != entry or first[1] != before:
                    return False
                entry = <tuple>first[0]  # one object for all logs, of millions
            fresh.append(entry)
            before = entry[0]
        for place, seen in unplaced:
            self.placed[place] = seen
        own.extend(fresh)
        return True

    cdef object first_at(self, Py_ssize_t index, object term):
        """The compiled `Committed.first_at`."""
        if index <= self.spilled:
            return self.committed.first_at(index, term)
        placed = (<tuple>self.recent[index - 1 - self.spilled])[2]
        return placed if placed is not None and (<tuple>(<tuple>placed)[0])[0] == term else None

    cdef bint commit(self, object node, object commit) except -1:
        """Compare what a node commits, and commit what is new there. See `Replay.commit`; False: nothing was done."""
        cdef Py_ssize_t index = commit.index, shared, until, position
        cdef list own
        log = self.logs.get(node)
        if log is None or self.is_forced or index <= <Py_ssize_t>self.known.get(node, 0):
            return False
        own, shared = log.own, log.shared
        until = min(index, self.length)
        if index > shared + len(own) or index <= shared or not self.spilled <= shared <= until:
            return False
        for position in range(shared, until):
            if own[position - shared] != self.entries[position - self.spilled]:
                return False
        self.known[node] = commit.index
        if index > <Py_ssize_t>self.reach.get(commit.term, 0):
            self.reach[commit.term] = commit.index
        for position in range(until - shared, index - shared):
            self.add(<tuple>own[position], node)
        if index > <Py_ssize_t>self.agreed.get(node, 0):
            self.agreed[node] = commit.index
        del own[: index - shared]
        log.shared = commit.index
        return True

    cdef int add(self, tuple entry, object node) except -1:
        """See `Replay.add` and `Committed.append`."""
        self.length += 1
        place = self.length, entry[0]
        first = self.placed.get(place)
        if first is not None and (<tuple>first)[0] == entry:
            del self.placed[place]
        else:
            first = None
        self.committed.length = self.length
        self.recent.append(new(Record, (entry, node, first)))
        self.entries.append(entry)
        if len(self.recent) >= self.room:
            self.committed._spill()
            self.spilled = self.committed._spilled
        if <long long>entry[1] == OF_MEMBERS:
            self.replay.judge_members(place[0], entry)
        return 0
