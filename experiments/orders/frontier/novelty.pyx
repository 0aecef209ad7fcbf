# cython: language_level=3, boundscheck=False, wraparound=False, cdivision=True, infer_types=True
"""Says how rare a cluster's state is after each step, by the pairs of relations that the step has made true.

Pairs are counted within *views*: of two servers, of their records of one key, of a server and a majority, of all
servers, and of the step itself. No result depends on the value of a hash, so it is the same in every process.
"""

from collections import Counter, deque
from enum import Enum
from logging import Logger
from random import Random
from types import MemberDescriptorType, ModuleType

from cpython.mem cimport PyMem_Free, PyMem_Realloc
from cpython.object cimport Py_TYPE
from libc.math cimport sqrt
from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free, qsort
from libc.string cimport memset

from splitbrain.actors.node import Actor
from splitbrain.actors.request import Command
from splitbrain.actors.settings import Settings
from splitbrain.actors.state.machine import StateMachine
from splitbrain.experiments.orders import frontier

cdef extern from "Python.h":
    long long PyLong_AsLongLongAndOverflow(object number, int* overflow)
    bint PyType_IsSubtype "IS_SUBTYPE"(object kind, object base)
    int popcount "__builtin_popcountll"(unsigned long long bits)

cdef extern from *:
    "#define IS_SUBTYPE(kind, base) PyType_IsSubtype((PyTypeObject*)(kind), (PyTypeObject*)(base))"

cdef enum:
    MOST_SERVERS = 9  # as in the package
    ANYWHERE = MOST_SERVERS
    MOST_RECORDS = 3  # that count for one step
    MOST_CAUSES = 100  # further ones count as one, since each has a table of 10 MB

cdef int64_t FIRST_VALUE = frontier.FIRST_VALUE
cdef tuple UNREAD = (Settings, Random, StateMachine, Logger, ModuleType, float, bytes)

include "fields.pxi"
include "pair_counts.pxi"
include "relations.pxi"

cdef Fields NOTHING = Fields()


cdef class State:
    """What is known of a run: its servers' fields, and a little of its past."""

    cdef list servers
    cdef uint64_t acknowledged  # the bit of the last acknowledged write
    cdef bytearray largest  # for each path, its largest number so far on each server, and ANYWHERE
    cdef Pairs pairs  # of the last step

    cdef inline int64_t* largest_of(self, int path) noexcept:
        return <int64_t*><char*>self.largest + path * (ANYWHERE + 1)

    cdef inline bint is_below(self, Field* field, int server, int path) noexcept:
        return field.value < self.largest_of(path)[server]

    cdef void make_room(self, int paths):
        self.largest += bytes(max(0, paths * (ANYWHERE + 1) * <int>sizeof(int64_t) - len(self.largest)))

    cdef bint note_largest(self, int server) noexcept:
        """Returns: whether a server has a number that is larger than any so far."""
        cdef Fields fields = self.servers[server]
        cdef int64_t* largest
        cdef bint is_record = False
        for at in range(fields.count):
            if fields.fields[at].kind == NUMBER and fields.fields[at].peer == NO_PEER:
                largest = self.largest_of(fields.fields[at].path)
                is_record |= fields.fields[at].value > largest[ANYWHERE]
                largest[server] = max(largest[server], fields.fields[at].value)
                largest[ANYWHERE] = max(largest[ANYWHERE], largest[server])
        return is_record

    cpdef State copy(self):
        cdef State copy = State()
        copy.servers, copy.largest = self.servers[:], self.largest[:]
        copy.acknowledged, copy.pairs = self.acknowledged, self.pairs
        return copy

    def rarity(self):
        """What the pairs of its last step weigh now. That only falls."""
        return self.pairs.weight()


cdef class Views:
    """The views of all servers, or of their records of one key."""

    cdef int servers
    cdef Comparer comparer
    cdef Table of_pairs, of_groups
    cdef View own[MOST_SERVERS]
    cdef View words[MOST_SERVERS]
    cdef View towards[MOST_SERVERS][MOST_SERVERS]
    cdef View majorities[MOST_SERVERS]
    cdef View census

    def __init__(self, Comparer comparer):
        self.servers, self.comparer = comparer.reader.servers, comparer
        self.of_pairs, self.of_groups = Table(), Table()

    cdef void update(self, list fields, State state, int moved, bint has_new_past):
        """Update the views after a step of the server `moved`, or else all. Records have no `state`."""
        for one in range(self.servers):
            if has_new_past or moved == one or moved == NO_PEER:
                self.comparer.own(&self.own[one], &self.words[one], self.of_pairs, fields[one], one)
                if state is not None:
                    self.comparer.against_past(&self.own[one], self.of_pairs, state, one)
            for other in range(self.servers):
                if other != one and moved in (one, other, NO_PEER):
                    self.comparer.towards(&self.towards[one][other], self.of_pairs, fields[one], fields[other], other)
        self.update_groups()

    cdef void update_groups(self) noexcept:
        """Note on how many servers each relation holds, and which hold from each server to a majority."""
        cdef uint8_t tally[2 * MOST_RELATIONS]
        cdef int number, holders, share, majority = self.servers // 2 + 1
        memset(tally, 0, 2 * self.of_pairs.used + 2)
        self.census.count = 0
        for one in range(self.servers):
            for at in range(self.own[one].count):
                tally[self.own[one].numbers[at]] += 1
        for one in range(self.servers):
            for at in range(self.own[one].count):
                number = self.own[one].numbers[at]
                if holders := tally[number]:
                    share = 4 if holders == self.servers else 3 if holders >= majority else min(holders, 2)
                    append(&self.census, self.of_groups.number(2, share, 0, number))
                    tally[number] = 0
        for one in range(self.servers):
            self.majorities[one].count = 0
            for at in range(self.words[one].count):
                append(&self.majorities[one], self.of_groups.number(0, 0, 0, self.words[one].numbers[at]))
            for other in range(self.servers):
                for at in range(self.towards[one][other].count):
                    number = self.towards[one][other].numbers[at]
                    tally[number] += 1
                    if tally[number] == majority - (self.servers == 4):
                        append(&self.majorities[one], self.of_groups.number(1, 0, 0, number))
            memset(tally, 0, 2 * self.of_pairs.used + 2)

    cdef void of_two(self, View* view, int one, int other) noexcept:
        view.count = 0
        extend(view, &self.own[one], 0)
        extend(view, &self.towards[one][other], 0)
        extend(view, &self.own[other], 1)
        extend(view, &self.towards[other][one], 1)
        # All words of both are one relation too, so that a pair can speak of both servers' roles.
        cdef uint64_t first = self.roles_of(one), second = self.roles_of(other)
        cdef int roles = self.of_pairs.number(ROLES, 0, mixed(min(first, second), max(first, second)) % 509, 0)
        if first <= second:
            append(view, roles)
        if first >= second:
            append(view, roles | 1)

    cdef uint64_t roles_of(self, int server) noexcept:
        cdef uint64_t digest = 0
        for at in range(self.words[server].count):
            digest = mixed(digest, self.words[server].numbers[at])
        return digest

    cdef void count_step(self, list fields, State state, int moved, bint has_new_past, Pairs into):
        """Update the views after a server's step, and count what has begun to hold."""
        cdef View pairs[MOST_SERVERS]
        cdef View majorities[MOST_SERVERS]
        cdef View census, now
        census.count = 0
        extend(&census, &self.census, 0)
        for other in range(self.servers):
            self.of_two(&pairs[other], moved, other)
            majorities[other].count = 0
            extend(&majorities[other], &self.majorities[other], 0)
        self.update(fields, state, moved, has_new_past)
        self.of_groups.count(&census, &self.census, into)
        for other in range(self.servers):
            self.of_groups.count(&majorities[other], &self.majorities[other], into)
            if other != moved:
                self.of_two(&now, moved, other)
                self.of_pairs.count(&pairs[other], &now, into)


cdef class Novelty:
    """The counts of one search, and the state of its present run."""

    cdef Reader reader
    cdef Comparer comparer
    cdef Views views
    cdef dict record_views  # by path
    cdef dict causes  # the name of a message or a timer -> the path of its fields, and the table of its steps
    cdef readonly State state
    cdef readonly int64_t values_read  # in the servers' containers, over all steps

    def __init__(self, int servers):
        if not 2 <= servers <= MOST_SERVERS:
            raise ValueError(f"{servers} servers")
        self.reader = Reader(servers)
        self.comparer, self.causes = Comparer(self.reader), {}
        self.views, self.record_views = Views(self.comparer), {}

    def end_learning(self):
        """Stop learning which numbers compare, and begin to count."""
        self.comparer.end_learning()

    def begin_run(self):
        cdef State state = State()
        state.servers, state.largest, state.pairs = [NOTHING] * self.reader.servers, bytearray(), Pairs()
        self.return_to(state)

    def return_to(self, State state):
        """Go on from a copy of an earlier `state`. Its pairs count again, so that it wears out."""
        state.pairs.count_again()
        self.state = state.copy()
        self.state.make_room(len(self.reader.paths))
        self.views.update(self.state.servers, self.state, NO_PEER, True)

    def after_step(self, int server, actor, cause, message, int sender, uint64_t flags, acknowledged):
        """The rarity of the state after a server's step; None if its fields have not changed.

        Args:
            cause: the name of the message, timer or function.
            sender: of the message, if that is a server; else -1.
            flags: a bit for each further fact about the step, such as that the message was old.
            acknowledged: the last value whose write a client knows to have succeeded, or 0.
        """
        cdef Reader reader = self.reader
        cdef State state = self.state
        reader.server = server
        cdef int64_t digested = values_digested
        cdef Fields before = state.servers[server], now = reader.read(actor, reader.paths[0], 0)
        self.values_read += values_digested - digested
        if now.digest == before.digest:
            return None
        if cause not in self.causes and len(self.causes) >= MOST_CAUSES:
            cause = ""
        if cause not in self.causes:
            self.causes[cause] = reader.add_path(str(cause), False), Table()
        path, table = self.causes[cause]
        cdef Fields received = reader.read(message, path, 1)
        state.servers[server], state.pairs = now, Pairs()
        if reader.is_learning:
            self.learn(before, now, received)
            return 0.0
        state.make_room(len(reader.paths))
        cdef uint64_t written = written_bit(number_of(acknowledged))
        cdef bint has_new_past = state.note_largest(server) or written != state.acknowledged
        state.acknowledged = written
        self.views.count_step(state.servers, state, server, has_new_past, state.pairs)
        self.count_step(table, server, before, received, sender, flags)
        return state.pairs.weight()

    cdef void count_step(self, Table table, int server, Fields before, Fields message, int sender, uint64_t flags):
        """Count the view of the step itself, and those of the records that it has changed."""
        cdef Comparer comparer = self.comparer
        cdef Fields now = self.state.servers[server], old, new
        cdef View step, nothing
        step.count = nothing.count = 0
        for key, old, new in [(None, before, now), *changed_records(before, now)[:MOST_RECORDS]]:
            comparer.message_against(&step, table, AGAINST_OWN, message, old, sender)
            comparer.changed(&step, table, old, new, sender)
            if key is not None:
                self.count_record(key, server, old)
        append_words(&step, table, message)
        if sender != NO_PEER:
            comparer.message_against(&step, table, AGAINST_SENDERS, message, self.state.servers[sender], server)
        for bit in range(64):
            if flags >> bit & 1:
                append(&step, table.number(IS_FLAGGED, 0, bit, 0))
        table.count(&nothing, &step, self.state.pairs)

    cdef void count_record(self, tuple key, int server, Fields old):
        """Compare a server's new record with the others' of that key."""
        if key[0] not in self.record_views:
            self.record_views[key[0]] = Views(self.comparer)
        cdef Views views = self.record_views[key[0]]
        cdef list records = [record_of(fields, key) for fields in self.state.servers]
        views.update([*records[:server], old, *records[server + 1 :]], None, NO_PEER, False)
        views.count_step(records, None, server, False, self.state.pairs)

    cdef void learn(self, Fields before, Fields now, Fields message):
        cdef Fields fields
        everywhere = self.state.servers[:]
        for fields in self.state.servers:
            everywhere += (fields.records or {}).values()
        self.comparer.learn(now, before, everywhere)
        self.comparer.learn(message, NOTHING, everywhere)
        for _, old, new in changed_records(before, now):
            self.comparer.learn(new, old, everywhere)


cdef Fields record_of(Fields fields, tuple key):
    return NOTHING if fields.records is None else fields.records.get(key, NOTHING)


cdef list changed_records(Fields before, Fields now):
    """The key, the old fields and the new fields of each record that a step has changed or added."""
    cdef Fields old, new
    changed = []
    for key, new in (now.records or {}).items():
        old = record_of(before, key)
        if old.digest != new.digest:
            changed.append((key, old, new))
    return changed
