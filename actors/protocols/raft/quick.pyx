# cython: language_level=3, boundscheck=False, wraparound=False
"""What happens to most of Raft's messages, compiled: a leader replicates, followers append, a majority commits.

See `splitbrain.actors.turn`. Each class does what the methods of the same message do in `clients`, `reads`
and `replication`.
"""

include "layout.pxi"

from cpython.list cimport PyList_GET_SIZE

from splitbrain.actors.turn cimport Quick, Turn

from splitbrain.actors.client import Redirect, Reply
from splitbrain.actors.protocols.raft.messages import Committed, LogChanged
from splitbrain.actors.protocols.raft.pending import Reading
from splitbrain.actors.unchanging import with_tuples

DEF MOST_MEMBERS = 16
DEF UNKNOWN = -1  # in place of what a majority has reached

cdef enum Measure:  # of how far a follower is
    MATCH
    ROUND


cdef class TakeRequest(Quick):
    """A leader appends a client's command or takes its read; any other server names the leader."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        cdef Command command = <Command>(<Request>what).command
        cdef Log log = <Log>raft.log
        cdef bint reads_apart = raft.reads_by_log is False and command.function == "read"
        if raft.role != "leader":
            return redirects(raft, sender, command, reads_apart, turn)
        if raft.transferee is not None or not is_plain(raft):
            return False
        if reads_apart:
            return takes_read(raft, sender, command, turn)
        after, entry = log.last_index, Entry(raft.term, command)
        log.last_index = after + 1
        (<list>log.entries).append(entry)
        turn.append("log", (entry,))
        turn.effects.append(LogChanged(after, ((raft.term, command.process, command.serial),)))
        turn.set_timer("replicate", 0)
        (<dict>raft.waiting)[log.last_index] = Waiting(sender, command.process, command.serial)
        return True


cdef class Heartbeat(Quick):
    """A leader sends heartbeats to all followers, provided that they have been sent everything."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        if raft.goal is not None or not has_sent_all(raft):
            return False
        turn.set_timer("heartbeat", raft.settings.heartbeat_every_ns)
        send_heartbeats(raft, turn)
        return True


cdef class Confirm(Quick):
    """The same, for reads that wait for a round of heartbeats."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        if not raft.unconfirmed or not has_sent_all(raft):
            return False
        send_heartbeats(raft, turn)
        count_round(raft, turn)
        return True


cdef class Replicate(Quick):
    """A leader sends all followers what is new, where all lack the same."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        cdef RaftSettings settings = <RaftSettings>raft.settings
        cdef Log log = <Log>raft.log
        cdef dict progress = raft.progress
        cdef Progress follower
        cdef long long last = log.last_index, first = 0
        if raft.role != "leader" or not is_plain(raft) or len(<tuple>(<Configuration>raft.configuration).voters) == 1:
            return False  # a single voter commits at once
        for follower in progress.values():
            if first == 0:
                first = follower.next
            if (
                <long long>follower.next != first
                or follower.probing is True
                or follower.snapshot is not None
                or PyList_GET_SIZE(<list>follower.flights) >= <long long>raft.window
            ):
                return False
        if first <= <long long>log.start or first > last or last - first >= <long long>settings.batch:
            return False
        if settings.parallel_write is True:
            turn.effects.append((turn.node_id, LogStored(raft.term, log.last_index)))
        flight, following = (log.last_index, 0), last + 1
        for follower in progress.values():
            (<list>follower.flights).append(flight)
            follower.next = following
        post_to_all(raft, first - 1, turn)
        return True


cdef class Append(Quick):
    """A follower appends what its leader sends, where that begins behind the end of its log."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        cdef AppendEntries request = <AppendEntries>what
        cdef Log log = <Log>raft.log
        cdef LogId previous = <LogId>request.previous
        cdef list entries = log.entries, names
        cdef tuple fresh = request.entries
        cdef Entry entry
        cdef Command command
        cdef long long end = log.last_index, commit = request.commit
        if (
            <long long>previous.index != end
            or <long long>term_at(log, end) != <long long>previous.term
            or <long long>request.term != <long long>raft.term
            or raft.leader is None
            or <long long>raft.leader != <long long>sender
            or raft.rotten is not None
            or raft.version == 1
            or not is_plain(raft)
        ):
            return False
        for entry in fresh:
            if type(entry.command) is not Command:
                return False
        raft.patience = 0
        if raft.notes_hearing is True:
            raft.heard_ns = turn.monotonic_ns()
        turn.set_timer("election", raft.timeout_ns)
        if fresh:
            names = []
            for entry in fresh:
                command = <Command>entry.command
                names.append((entry.term, command.process, command.serial))
            turn.append("log", fresh)
            turn.effects.append(LogChanged(log.last_index, tuple(names)))
            entries.extend(fresh)
            end += len(fresh)
            log.last_index = end
        commit_up_to(raft, commit if commit < end else end, turn)
        turn.effects.append((sender, Appended(request.term, log.last_index, request.round)))
        if raft.freshness is not None:
            raft.freshness.on_round(raft, sender, request.round)
        return True


cdef class CountCopy(Quick):
    """A leader hears how much of its log a follower holds, and commits what a majority now has."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        cdef Appended reply = <Appended>what
        cdef Log log = <Log>raft.log
        cdef Progress follower
        cdef list flights
        cdef long long match = reply.match
        known = (<dict>raft.progress).get(sender)
        if known is None or <long long>reply.term != <long long>raft.term or not is_plain(raft):
            return False
        follower = <Progress>known
        if follower.snapshot is not None or <long long>follower.next <= match or match > <long long>log.last_index:
            return False
        follower.active = True
        if <long long>reply.round > <long long>follower.round:
            follower.round = reply.round
            count_round(raft, turn)
        follower.probing = False
        flights = follower.flights
        while flights and <long long>(<tuple>flights[0])[0] <= match:
            del flights[0]
        if match > <long long>follower.match:
            follower.match = reply.match
            if match > <long long>raft.commit:
                advance_commit(raft, turn)
            if raft.goal is not None or raft.transferee is not None:
                (<object>raft).go_on_with_changes()
                (<object>raft).go_on_with_transfer(sender, follower)
        if <long long>follower.next <= <long long>log.last_index and raft.role == "leader":
            (<object>raft).send_entries([(sender, follower)])
        return True


cdef class CountOwn(Quick):
    """A leader that writes in parallel hears that its own disk has come so far."""

    cdef bint run(self, object actor, object sender, object what, Turn turn) except -1:
        cdef RaftBase raft = <RaftBase>actor
        cdef LogStored stored = <LogStored>what
        if raft.role != "leader" or not is_plain(raft):
            return False
        if <long long>stored.term == <long long>raft.term and <long long>stored.index > <long long>raft.stored:
            raft.stored = stored.index
            advance_commit(raft, turn)
        return True


cdef bint is_plain(RaftBase raft) except -1:
    """Whether the settings ask for nothing that the classes here leave out, and no member is a witness."""
    cdef RaftSettings settings = <RaftSettings>raft.settings
    return (
        settings.in_flight_kb is None
        and settings.uncommitted_kb is None
        and settings.session_entries is None
        and not (<Configuration>raft.configuration).witnesses
    )


cdef bint redirects(RaftBase raft, object client, Command command, bint reads_apart, Turn turn) except -1:
    """See `Clients.redirect`. False if this server, which does not lead, may do more for the client."""
    cdef RaftSettings settings = <RaftSettings>raft.settings
    if reads_apart and settings.reads == "stale":
        return False
    if raft.leader is None:
        if len(<tuple>(<Configuration>raft.configuration).voters) == 1:
            return False
    elif settings.reads == "follower" if reads_apart else settings.forward:
        return False
    turn.effects.append((client, Redirect(command.process, command.serial, raft.leader)))
    return True


cdef bint takes_read(RaftBase raft, object client, Command command, Turn turn) except -1:
    """See `Reads.read_as_leader`. False until an entry of its term is committed and a round is answered."""
    cdef RaftSettings settings = <RaftSettings>raft.settings
    if settings.reads == "stale" or raft.version == 1 or not raft.answered_round:
        return False
    if term_at(<Log>raft.log, raft.commit) != raft.term:
        return False
    if (<object>raft).holds_lease():
        turn.effects.append((client, Reply(command.process, command.serial, None, unshared(raft.machine.peek(command.key)))))
    else:
        (<list>raft.unconfirmed).append(Reading(client, 0, command, raft.commit, raft.round + 1))
        turn.set_timer("confirm", 0)
    return True


cdef object term_at(Log log, long long index):
    """The compiled `Log.term_at`."""
    cdef list entries = log.entries
    cdef long long place = index - <long long>log.start - 1
    if 0 <= place < PyList_GET_SIZE(entries):
        return (<Entry>entries[place]).term
    return log.start_term if place == -1 else (<object>log).term_at(index)


cdef bint has_sent_all(RaftBase raft) except -1:
    """Whether this is a leader that has sent all of its log to every follower."""
    cdef Progress follower
    cdef long long last = (<Log>raft.log).last_index
    if raft.role != "leader" or not is_plain(raft):
        return False
    for follower in (<dict>raft.progress).values():
        if <long long>follower.next != last + 1 or follower.snapshot is not None:
            return False
    return True


cdef int send_heartbeats(RaftBase raft, Turn turn) except -1:
    """See `Replication.send_heartbeats`; no follower lacks anything."""
    if raft.version != 1 and raft.settings.counts_rounds:
        raft.round = raft.round + 1
        (<dict>raft.sent_rounds)[raft.round] = turn.monotonic_ns()
    return post_to_all(raft, (<Log>raft.log).last_index, turn)


cdef int post(RaftBase raft, object to, object message, Turn turn) except -1:
    """The compiled `Replication.post`."""
    if <long long>raft.stored:
        return turn.send_unsaved(to, message)
    turn.effects.append((to, message))
    return 0


cdef int post_to_all(RaftBase raft, long long previous, Turn turn) except -1:
    """Send all followers what comes behind an entry, which is not before the log's base."""
    cdef Log log = <Log>raft.log
    cdef list entries = log.entries
    cdef long long place = previous - <long long>log.start
    before = LogId(term_at(log, previous), previous)
    message = AppendEntries(raft.term, before, tuple(entries[place:]), raft.commit, raft.round)
    for peer in <dict>raft.progress:
        post(raft, peer, message, turn)
    return 0


cdef int count_round(RaftBase raft, Turn turn) except -1:
    """The compiled `Reads.round_answered`."""
    cdef long long number, before = raft.answered_round, answered = agreed(raft, turn.node_id, raft.round, ROUND)
    if answered > before:
        for number in range(before, answered):
            (<dict>raft.sent_rounds).pop(number, None)
        raft.answered_round = answered
    cdef bint has_answers = raft.unconfirmed and raft.unconfirmed[0].round <= raft.answered_round
    if answered == UNKNOWN or has_answers or raft.freshness is not None:
        (<object>raft).round_answered()
    return 0


cdef int advance_commit(RaftBase raft, Turn turn) except -1:
    """The compiled `Replication.advance_commit`."""
    cdef Log log = <Log>raft.log
    own = raft.stored if (<RaftSettings>raft.settings).parallel_write is True else log.last_index
    cdef long long index = agreed(raft, turn.node_id, own, MATCH)
    if index == UNKNOWN:
        (<object>raft).advance_commit()
    elif index > <long long>raft.commit and <long long>term_at(log, index) == <long long>raft.term:
        commit_up_to(raft, index, turn)
    return 0


cdef long long agreed(RaftBase raft, object me, long long own, Measure measure) except -2:
    """The compiled `Configuration.agreed`."""
    cdef Configuration configuration = <Configuration>raft.configuration
    cdef long long found = agreed_by(configuration.voters, raft.progress, me, own, measure)
    if configuration.outgoing:
        return min(found, agreed_by(configuration.outgoing, raft.progress, me, own, measure))
    return found


cdef long long agreed_by(tuple voters, dict progress, long long me, long long own, Measure measure) except -2:
    """See `quorum.agreed`; UNKNOWN if they are too many, or the leader does not follow one of them."""
    cdef long long[MOST_MEMBERS] reached  # in order
    cdef int count = 0
    cdef Progress follower
    if not 0 < len(voters) <= MOST_MEMBERS:
        return UNKNOWN
    for voter in voters:
        if <long long>voter == me:
            sort_in(reached, count, own)
        else:
            follower = <Progress>progress.get(voter)
            if follower is None:
                return UNKNOWN
            sort_in(reached, count, follower.round if measure == ROUND else follower.match)
        count += 1
    return reached[(count - 1) // 2]


cdef void sort_in(long long* sorted_, int count, long long one) noexcept:
    """Put one more among so many in order."""
    while count > 0 and sorted_[count - 1] > one:
        sorted_[count] = sorted_[count - 1]
        count -= 1
    sorted_[count] = one


cdef int commit_up_to(RaftBase raft, long long index, Turn turn) except -1:
    """The compiled `Replication.commit_up_to`."""
    cdef Log log = <Log>raft.log
    cdef list entries = log.entries
    cdef dict waiting = raft.waiting
    cdef long long at = raft.commit, start = log.start
    cdef Command command
    if index <= at:
        return 0
    if not are_commands(entries, at - start, index - start):
        (<object>raft).commit_up_to(index)
        return 0
    raft.commit = index
    turn.effects.append(Committed(raft.term, raft.commit))
    while at < index:
        command = <Command>(<Entry>entries[at - start]).command
        at += 1
        number = at
        error, value = applied(raft.machine, command, number)
        if waiting:
            whom = waiting.pop(number, None)
            if whom is not None:
                post(raft, (<Waiting>whom).client, Reply(command.process, command.serial, error, unshared(value)), turn)
    raft.applied = raft.commit
    if raft.early_reads or raft.later_reads or raft.goal is not None or is_time_to_compact(raft):
        (<object>raft).after_commit(0)
    return 0


cdef object unshared(object value):
    """See `splitbrain.cluster.checked_values`: the user's state machine may answer with a list of its own."""
    if value is None or type(value) is int:
        return value
    try:
        hash(value)
    except TypeError:
        return with_tuples(value)
    return value


cdef bint are_commands(list entries, long long first, long long end) except -1:
    """Whether all of these places hold commands of clients. A faulty subclass may ask for places outside the log."""
    cdef long long place
    if first < 0 or end > PyList_GET_SIZE(entries):
        return False
    for place in range(first, end):
        if type((<Entry>entries[place]).command) is not Command:
            return False
    return True


cdef bint is_time_to_compact(RaftBase raft) except -1:
    """The compiled `Replication.after_commit`."""
    if raft.compacts is False:
        return False
    cdef long long covered = 0 if raft.snapshot is None else raft.snapshot.last.index
    return <long long>raft.applied - covered >= <long long>(<RaftSettings>raft.settings).snapshot_every


cdef tuple applied(object state, Command command, object at):
    """See `KeyValue.apply`: here a write or a read, which most commands are."""
    cdef KeyValue machine
    cdef bint writes = command.function == "write"
    if type(state) is not KeyValue or not (writes or command.function == "read"):
        return state.apply(command, at)
    machine = <KeyValue>state
    session = (<dict>machine.sessions).get(command.process)
    if machine.expired or (session is not None and command.serial <= (<tuple>session)[0]):
        return state.apply(command, at)
    if writes:
        (<dict>machine.values)[command.key] = command.value
        answer = (None, command.value)
    else:
        answer = (None, (<dict>machine.values).get(command.key))
    (<dict>machine.sessions)[command.process] = (command.serial, answer, at)
    return answer


SENDS = ("send_entries", "entries_from", "post")
COMMITS = ("advance_commit", "own_match", "is_of_own_term", "commit_up_to", "after_commit", "apply", "post")
READS = ("read", "read_as_leader", "understands_rounds", "at_commit", "answer", "read_here", "is_witness")

QUICK = {
    Request: TakeRequest("on_request", "propose", "add", "redirect", *READS),
    "heartbeat": Heartbeat("on_heartbeat", "send_heartbeats", *SENDS),
    "confirm": Confirm("on_confirm", "send_heartbeats", "round_answered", *SENDS),
    "replicate": Replicate("on_replicate", *SENDS),
    AppendEntries: Append(
        "on_append_entries", "follow", "is_denied", "take_entries", "new_end", "acknowledge", *COMMITS
    ),
    Appended: CountCopy("on_appended", "heard_from", "round_answered", *COMMITS),
    LogStored: CountOwn("on_log_stored", *COMMITS),
}
