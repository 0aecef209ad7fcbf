# cython: language_level=3, boundscheck=False, wraparound=False
"""Lets the nodes of a host use compiled handlers, as the simulator does: those that an actor names in its table `quick`.

See `splitbrain.actors.turn`. What is rare is left to the node's own methods.
"""

include "layout.pxi"
include "../engine/heap.pxi"
include "../models/link.pxi"

from cpython.time cimport monotonic_ns

from splitbrain.actors.turn cimport Quick, Turn

from splitbrain.cluster.engine import due as kinds

cdef int DELIVER = kinds.DELIVER
cdef int TIMER = kinds.TIMER
cdef object DELIVER_ = kinds.DELIVER


cdef class HostTurn(Turn):
    """What a compiled handler asks, carried out on a node as `DrivenNode` does it."""

    cdef DrivenNode node
    cdef tuple appending  # the last instruction that `append` has made

    cdef int send_unsaved(self, object to, object message) except -1:
        self.node.dirty = True
        (<list>self.node.unsaved).append((to, message))
        return 0

    cdef int append(self, object log, tuple items) except -1:
        """Appends in a row become one instruction: a leader makes hundreds in a turn, and each is encoded and applied."""
        cdef list record = self.node.record
        if self.node.instant is not False:
            (<object>self.node).append(log, items)
        elif record and record[len(record) - 1] is self.appending and self.appending[1] == log:
            (<list>self.appending[2]).extend(items)
        else:
            self.node.dirty = True
            self.appending = ("append", log, list(items))
            record.append(self.appending)
        return 0

    cdef int set_timer(self, object name, long long after_ns) except -1:
        cdef DrivenNode node = self.node
        scheduled_ns = (<dict>node._scheduled).get(name)
        if scheduled_ns is not None and node.clock is None and <long long>scheduled_ns <= self.now_ns + after_ns:
            (<dict>node._deadlines)[name] = self.now_ns + after_ns
        else:
            (<object>node).set_timer(name, after_ns)
        return 0

    cdef long long monotonic_ns(self) except? -1:
        return (<object>self.node).monotonic_ns()

    def queue(self, loop: object, list letters) -> None:
        """The compiled `HostLoop._queue_letters`."""
        cdef list heap = loop.heap
        cdef tuple letter
        number = loop.number
        for letter in letters:
            push(heap, (letter[0], number(), DELIVER_, letter[2], letter[1], letter[3]))

    def handle_due(self, loop: object, long long until_ns, int left) -> int:
        """Handle due messages, and timers that have a compiled handler, up to the first entry that is something else.

        See `HostLoop._handle_round`. Returns: how many more entries the turn may handle.
        """
        cdef list heap = loop.heap
        cdef dict nodes = loop.nodes, touched = loop.touched
        cdef tuple due
        cdef DrivenNode node
        cdef long long origin_ns = loop.origin_ns
        cdef int kind, delivered = 0
        while left and heap:
            due = heap[0]
            kind = due[2]
            if (kind != DELIVER and kind != TIMER) or <long long>due[0] > until_ns:
                break
            node = <DrivenNode>nodes.get(due[3])
            if node is None or node.gated is not False:
                break
            sender, what = due[4], due[5]
            if kind == TIMER and what not in <dict>node.quick:
                break
            drop_first(heap)
            self.now_ns = monotonic_ns() - origin_ns
            loop.now_ns = self.now_ns
            touched[node.id] = node
            left -= 1
            if kind == DELIVER:
                delivered += 1
                if not self.did_quickly(node, type(what), sender, what):
                    (<dict>node.handlers)[type(what)](node.actor, sender, what)
            elif (<object>node).timer_due(what, sender) and not self.did_quickly(node, what, sender, what):
                (<object>node).take_timer(what)
        loop.delivered += delivered
        return left

    cdef bint did_quickly(self, DrivenNode node, object name, object sender, object what) except -1:
        """Let a compiled handler do it, if there is one, no point of its code is to fail and the case is ordinary."""
        quick = (<dict>node.quick).get(name)
        if quick is None or (<NodeImpairments>node.impairments).points:
            return False
        self.node, self.node_id, self.effects = node, node.id, node.effects
        return (<Quick>quick).run(node.actor, sender, what, self)

    def release(self, loop: object, DrivenNode node, list effects) -> None:
        """The compiled `HostLoop.release`."""
        cdef Link link
        cdef tuple sent
        cdef unsigned long long bits
        cdef list mail = None  # to the host of the last receiver: many in a row go to the same node
        cdef list pending = loop._journal.pending
        cdef long long now_ns = loop.now_ns
        cdef dict host_of = loop._host_of, links = node.links
        cdef int count = 0
        heeded = loop.forwarder.heeded
        at_ns, source, target = now_ns + loop.origin_ns, node.id, None
        for effect in effects:
            if type(effect) is not tuple:
                entry = (at_ns, source, effect)
                pending.append(entry)
                if heeded is None or type(effect) in heeded:
                    loop.forwarder.note(entry)
                continue
            sent = <tuple>effect
            if target is None or sent[0] != target:
                target, found, host = sent[0], links.get(sent[0]), host_of.get(sent[0])
                mail = None if found is None or host is None or host == loop.host else loop._letters[host]
            if mail is None:
                loop.transmit(source, target, sent[1])
                target = None
                continue
            count += 1
            link = <Link>found
            bits = draw(link)
            if bits >= <unsigned long long>link.plain_below:
                loop.forward_all((<object>link).pass_bits(bits, now_ns, sent[1]), source, target, sent[1])
            else:
                mail.append((arrival_ns(link, bits, now_ns), source, target, sent[1]))
        loop.sent += count
