# cython: language_level=3, boundscheck=False, wraparound=False
"""The hot path of the simulator's loop, compiled: the steps of `SimLoop.run_until`, for `FastLoop`.

It works on the same heap, nodes, links and disks, whose fields it reads where they lie. What is rare is left to the
methods in Python. Messages that an actor names in its table `quick` are handled by compiled handlers.
"""

include "layout.pxi"
include "../engine/heap.pxi"
include "../models/link.pxi"

import msgspec

from splitbrain.actors.turn cimport Quick, Turn

from splitbrain.cluster.engine import due as kinds
from splitbrain.cluster.models.node_impairments import HEALTHY as HEALTHY_
from splitbrain.cluster.models.cpu import REQUESTS as REQUESTS_
from splitbrain.cluster.models.disk import FOLD_AT as FOLD_AT_, apply_record

cdef int DELIVER = kinds.DELIVER, TIMER = kinds.TIMER, SYNCED = kinds.SYNCED, SERVED = kinds.SERVED, STOP = kinds.STOP
cdef object DELIVER_ = kinds.DELIVER, TIMER_ = kinds.TIMER, SYNCED_ = kinds.SYNCED, SERVED_ = kinds.SERVED
cdef object HEALTHY = HEALTHY_
cdef long long FOLD_AT = FOLD_AT_
cdef object REQUESTS = REQUESTS_
cdef object size_of = msgspec.msgpack.Encoder().encode


cdef class NodeTurn(Turn):
    """What a compiled handler asks, carried out on a node as `DrivenNode` does it."""

    cdef DrivenNode node
    cdef list heap
    cdef object number

    cdef int send_unsaved(self, object to, object message) except -1:
        self.node.dirty = True
        (<list>self.node.unsaved).append((to, message))
        return 0

    cdef int append(self, object log, tuple items) except -1:
        cdef DrivenNode node = self.node
        cdef Disk disk
        cdef Stored image
        if node.instant is False or <list>node.record:
            node.dirty = True
            (<list>node.record).append(("append", log, items))
            return 0
        disk = <Disk>node.disk
        image = <Stored>disk._image
        known = (<dict>image.logs).get(log)
        if known is None or disk._records or image.rotten:
            (<object>disk).add(log, items)
        else:
            (<list>known).extend(items)
        return 0

    cdef int set_timer(self, object name, long long after_ns) except -1:
        cdef DrivenNode node = self.node
        if node.clock is not None:
            after_ns = node.clock.true_ns(after_ns)
        due_ns = self.now_ns + after_ns
        (<dict>node._deadlines)[name] = due_ns
        scheduled_ns = (<dict>node._scheduled).get(name)
        if scheduled_ns is None or <long long>scheduled_ns > self.now_ns + after_ns:
            self.wake(name, due_ns)
        return 0

    cdef int wake(self, object name, object due_ns) except -1:
        """Look at a timer at this time."""
        (<dict>self.node._scheduled)[name] = due_ns
        push(self.heap, (due_ns, self.number(), TIMER_, self.node.id, due_ns, name))
        return 0

    cdef bint fires(self, object name, object scheduled_ns) except -1:
        """The compiled `DrivenNode.timer_due`."""
        cdef DrivenNode node = self.node
        cdef dict scheduled = node._scheduled, deadlines = node._deadlines
        known_ns = scheduled.get(name)
        if known_ns is None or <long long>known_ns != <long long>scheduled_ns:
            return False
        del scheduled[name]
        due_ns = deadlines.get(name)
        if due_ns is None:
            return False
        if <long long>due_ns > self.now_ns:
            self.wake(name, due_ns)
            return False
        del deadlines[name]
        return True

    cdef long long monotonic_ns(self) except? -1:
        return self.now_ns if self.node.clock is None else self.node.clock.monotonic(self.now_ns)


cdef class QuickSteps:
    """The steps of one `FastLoop`."""

    cdef Mailboxes loop
    cdef object fast_loop  # the same one, for what lies in its dict
    cdef list heap, steps, open, busy, busy_ns, queue_max, pending, cpus
    cdef object number, noted, fsync_ns
    cdef NodeTurn turn
    cdef long long sent, delivered
    cdef bint has_left  # the step in work is no longer on the heap: it stays until something can take its place

    def __init__(self, fast_loop: object) -> None:
        self.loop = self.fast_loop = fast_loop
        self.heap, self.number, self.cpus = self.loop.heap, self.loop.number, self.loop._cpus
        self.open, self.busy = fast_loop._open, fast_loop._busy
        self.busy_ns, self.queue_max = self.loop._busy_ns, self.loop._queue_max
        self.noted, self.pending = fast_loop._noted, fast_loop._journal.pending
        self.fsync_ns = fast_loop._fsync_ns
        self.turn = NodeTurn()
        self.turn.heap, self.turn.number = self.heap, self.number

    def run(self, int count) -> bool:
        """Handle up to this many due steps. Returns False if the end or a call of the director comes before."""
        self.steps = self.fast_loop.digest.steps
        self.sent = self.delivered = 0
        try:
            while count > 0:
                count -= 1
                if not self.step(<tuple>self.heap[0]):
                    return False
        finally:
            self.fast_loop.delivered += self.delivered
            self.fast_loop.sent += self.sent
        return True

    cdef bint step(self, tuple due) except -1:
        """Handle the first entry of the heap. False if it is the last one to be handled now."""
        cdef int kind = due[2], node_id = due[3]
        cdef bint is_for_actor = node_id >= 0 and (kind == DELIVER or kind == TIMER)
        self.loop.now_ns = due[0]
        self.turn.now_ns = due[0]
        self.has_left = False
        if kind == STOP:
            drop_first(self.heap)
            return False
        self.steps.append(due)
        if is_for_actor and self.open[node_id] is not None:
            self.take(<DrivenNode>self.open[node_id], kind, due[4], due[5])
        elif is_for_actor and self.busy[node_id] is not None:
            self.wait(<DrivenNode>self.busy[node_id], kind, due[4], due[5])
        elif kind == SERVED and self.busy[node_id] is not None:
            self.served(<DrivenNode>self.busy[node_id], due[5])
        elif kind == SYNCED:
            self.synced(self.loop.nodes.get(due[3]), due[5])
        else:
            drop_first(self.heap)
            return not self.fast_loop._handle_rest(due)
        if not self.has_left:
            drop_first(self.heap)
        return True

    cdef int put(self, tuple entry) except -1:
        """Add an entry to the heap; the first one takes the place of the step in work, which is never behind it."""
        if self.has_left:
            return push(self.heap, entry)
        self.has_left = True
        return replace_first(self.heap, entry)

    # what a node takes at once

    cdef int take(self, DrivenNode node, int kind, object sender, object what) except -1:
        """Let a node handle a message or a timer, and what it asks for leave."""
        self.turn.node, self.turn.node_id, self.turn.effects = node, node.id, node.effects
        if kind == DELIVER:
            self.delivered += 1
            if not self.did_quickly(node, type(what), sender, what):
                (<dict>node.handlers)[type(what)](node.actor, sender, what)
            if node.look is not None:
                node.look(node.actor, sender, what)
        elif self.turn.fires(what, sender):
            if not self.did_quickly(node, what, sender, what):
                node.timers[what](node.actor)
            if node.look is not None:
                node.look(what, node.actor)
        else:
            return 0
        if node.dirty is True and (<list>node.effects or <list>node.record or <list>node.unsaved):
            self.settle(node)
        return self.release(node, node.effects)

    cdef bint did_quickly(self, DrivenNode node, object name, object sender, object what) except -1:
        """Let a compiled handler do it, if there is one, no point of its code is to fail and the case is ordinary."""
        if <tuple>(<NodeImpairments>node.impairments).points:
            return False
        quick = (<dict>node.quick).get(name)
        return quick is not None and (<Quick>quick).run(node.actor, sender, what, self.turn)

    cdef int release(self, DrivenNode node, list effects) except -1:
        """The compiled `FastLoop.release`."""
        cdef tuple sent
        cdef Link link
        cdef dict links
        cdef unsigned long long bits
        if not effects:
            return 0
        links = node.links
        for effect in effects:
            if type(effect) is not tuple:
                self.pending.append((self.loop.now_ns, node.id, effect))
                if self.noted is None or type(effect) in self.noted:
                    self.fast_loop._note(node.id, effect)
                continue
            sent = <tuple>effect
            found = links.get(sent[0])
            if found is None:
                self.transmit(node.id, sent[0], sent[1])
                continue
            self.sent += 1
            link = <Link>found
            bits = draw(link)
            if bits >= <unsigned long long>link.plain_below:
                self.pass_faults(link, bits, node.id, sent)
            else:
                self.arrive(link, bits, 0, node.id, sent)
        effects.clear()
        return 0

    cdef int transmit(self, object source, object target, object message) except -1:
        """The compiled `Loop.transmit`."""
        if source != target or self.loop.recorder is not None:
            self.fast_loop.transmit(source, target, message)
            return 0
        self.sent += 1
        return self.put((self.loop.now_ns, self.number(), DELIVER_, target, source, message))

    cdef int pass_faults(self, Link link, unsigned long long bits, object source, tuple sent) except -1:
        """See `Link.pass_bits`: here losses and delays."""
        cdef bint is_rare = link.impairments is not None or self.loop.recorder is not None
        if is_rare or (bits >> 32) & 0xFFFFF < <unsigned long long>link.duplicate or <object>bits >= link.trip.spikes_from:
            dues_ns = (<object>link).pass_bits(bits, self.loop.now_ns, sent[1])
            if len(dues_ns) == 1 and link.spoils is None and self.loop.recorder is None:
                self.put((dues_ns[0], self.number(), DELIVER_, sent[0], source, sent[1]))
            else:
                self.fast_loop.forward_all(dues_ns, source, sent[0], sent[1])
        elif (bits >> 12) & 0xFFFFF < <unsigned long long>link.loss:
            link.lost += 1
            self.fast_loop.dropped += 1
        else:
            link.held_up += link.delay_ns > link.detour_ns
            self.arrive(link, bits, link.delay_ns, source, sent)
        return 0

    cdef int arrive(self, Link link, unsigned long long bits, long long late_ns, object source, tuple sent) except -1:
        """Let a message arrive, `late_ns` later than without a fault."""
        due_ns = arrival_ns(link, bits, self.turn.now_ns + late_ns)
        return self.put((due_ns, self.number(), DELIVER_, sent[0], source, sent[1]))

    # what waits for a node's CPU

    cdef int wait(self, DrivenNode node, int kind, object sender, object what) except -1:
        """The compiled `Mailboxes._queue`."""
        cdef int node_id = node.id
        node.mailbox.append((kind, sender, what))
        waiting = len(node.mailbox)
        if waiting > self.queue_max[node_id]:
            self.queue_max[node_id] = waiting
        return 0 if node.serving is True else self.serve_next(node)

    cdef int serve_next(self, DrivenNode node) except -1:
        """See `Mailboxes._next_served`: an idle CPU begins with the first message; timers before it cost nothing."""
        while node.mailbox:
            kind, sender, what = node.mailbox[0]
            if kind == DELIVER:
                node.serving = True
                service_ns = self.service_ns(<CpuModel>self.cpus[<int>node.id], what)
                self.busy_ns[<int>node.id] += service_ns
                return self.put((self.turn.now_ns + service_ns, self.number(), SERVED_, node.id, node.id, node.incarnation))
            node.mailbox.popleft()
            self.take(node, kind, sender, what)
        return 0

    cdef long long service_ns(self, CpuModel cpu, object message) except -1:
        """The compiled `CpuModel.service_ns`."""
        cdef long long byte_ns = cpu.byte_ns, request_ns = cpu.request_ns, cost_ns = cpu.message_ns
        if byte_ns:
            cost_ns += byte_ns * len(<bytes>size_of(message))
        return cost_ns + request_ns if request_ns and type(message) in REQUESTS else cost_ns

    cdef int served(self, DrivenNode node, object incarnation) except -1:
        """The compiled `Mailboxes._served`."""
        if node.incarnation != incarnation:
            return 0
        node.serving = False
        kind, sender, what = node.mailbox.popleft()
        self.take(node, kind, sender, what)
        return self.serve_next(node)

    # the disk

    cdef int settle(self, DrivenNode node) except -1:
        """The compiled `DrivenNode.settle`."""
        cdef Disk disk = <Disk>node.disk
        self.release(node, node.unsaved)
        if node.instant is True or node.impairments is not HEALTHY or self.fsync_ns is None:
            (<object>node).settle()
            return 0
        if <list>node.record:
            (<list>disk._records).append(tuple(<list>node.record))
            node.record = []
            disk.asked = disk.asked + 1
            if disk.syncing is False:
                self.begin_sync(node, disk)
        if disk.asked == disk.durable:
            node.dirty = False
            return 0
        node.dirty = True
        if <list>node.effects:
            node._held.append((disk.asked, node.effects))
            node.effects = []
        return 0

    cdef int begin_sync(self, DrivenNode node, Disk disk) except -1:
        """The compiled `FastLoop.start_sync`."""
        disk.syncing = True
        mark = (node.incarnation, disk.asked)
        return push(self.heap, (self.turn.now_ns + self.fsync_ns, self.number(), SYNCED_, node.id, node.id, mark))

    cdef int synced(self, object found, tuple mark) except -1:
        """The compiled `Loop._sync_done`."""
        cdef DrivenNode node
        cdef Disk disk
        cdef long long durable = mark[1]
        if found is None or (<DrivenNode>found).incarnation != mark[0]:
            return 0
        node = <DrivenNode>found
        disk = <Disk>node.disk
        if disk.lying is True or node.impairments is not HEALTHY or node.at_once is True or self.fsync_ns is None:
            for effects in found.end_sync(durable):
                self.release(node, effects)
            return 0
        disk.syncing, disk.durable = False, durable
        if durable - <long long>disk._folded >= FOLD_AT:
            fold(disk, durable)
        if <long long>disk.asked > durable:
            self.begin_sync(node, disk)
        else:
            node.dirty = False
        while node._held and <long long>(<tuple>node._held[0])[0] <= durable:
            self.release(node, node._held.popleft()[1])
        return 0


cdef int fold(Disk disk, long long mark) except -1:
    """See `Disk._fold`: most records are an append alone."""
    cdef Stored image = <Stored>disk._image
    cdef list records = disk._records
    cdef Py_ssize_t count = mark - <long long>disk._folded
    cdef tuple record, instruction
    for record in records[:count]:
        instruction = record[0]
        if len(record) == 1 and instruction[0] == "append" and not image.rotten:
            (<dict>image.logs).setdefault(instruction[1], []).extend(instruction[2])
        else:
            apply_record(image, record)
    del records[:count]
    disk._folded = mark
    return 0
