# Describes servers by relations among their fields, such as `a.term < b.term`, and never by values.

cdef enum Sort:  # of a relation
    IS_WORD, HAS_SERVERS, HAS_ITEMS, HAS_ACKNOWLEDGED, NAMES_ITSELF, AGAINST_OWN, LAGS, HAS_FALLEN,  # of one server
    NAMES_PEER, AGAINST_SAME, AGAINST_PEERS, ROLES,  # of two
    HAS_CHANGED, AGAINST_SENDERS, IS_FLAGGED  # of a step

cdef double ALIKE_SHARE = 0.6  # of a path's new numbers, that must stand in another path too
cdef int LEAST_CHANGES = 3

cdef struct Index:  # one object's fields by path
    Field* at[MOST_PATHS]


cdef inline void fill(Index* index, Fields fields, int peer) noexcept:
    """Enter the fields, without those that are kept for another server than `peer`."""
    for at in range(fields.count):
        if fields.fields[at].peer == NO_PEER or fields.fields[at].peer == peer:
            index.at[fields.fields[at].path] = &fields.fields[at]


cdef inline void empty(Index* index, Fields fields) noexcept:
    for at in range(fields.count):
        index.at[fields.fields[at].path] = NULL


cdef inline int order_of(int64_t one, int64_t other) noexcept:
    return (one >= other) + (one > other)


cdef int overlap(Item* one, Item* end, Item* other, Item* other_end) noexcept:
    """Bits that say: the first has more keys; the second has more; they differ at a key that both have."""
    cdef int bits = 0
    while one < end and other < other_end:
        if one.key == other.key:
            bits |= 4 * (one.digest != other.digest)
            one += 1
            other += 1
        elif one.key < other.key:
            bits |= 1
            one += 1
        else:
            bits |= 2
            other += 1
    return bits | (one < end) | 2 * (other < other_end)


cdef class Comparer:
    """Learns which paths' numbers compare, such as a term and the term of the last entry, and then compares fields."""

    cdef Reader reader
    cdef object changes, found_in  # counters, by path and by pair of paths
    cdef Index index

    def __init__(self, Reader reader):
        self.reader, self.changes, self.found_in = reader, Counter(), Counter()

    cdef inline Path path_of(self, Field* field):
        return <Path>self.reader.paths[field.path]

    # learning

    cdef void learn(self, Fields now, Fields before, list everywhere):
        """Note in which paths of `everywhere` each new number stands."""
        cdef Field* field
        cdef Fields other
        for at in range(now.count):
            field = &now.fields[at]
            if field.kind == NUMBER and field.value > self.reader.servers:
                if field.path not in paths_with(before, field.value):
                    self.changes[field.path] += 1
                    for path in {path for other in everywhere for path in paths_with(other, field.value)}:
                        self.found_in[field.path, path] += 1

    cdef bint takes_from(self, int path, int other) except -1:
        changes = self.changes.get(path, 0)
        return changes >= LEAST_CHANGES and self.found_in.get((path, other), 0) > ALIKE_SHARE * changes

    cdef void end_learning(self):
        """Two paths are alike if one mostly takes numbers that the other has, or if they have the same name."""
        cdef Path one, other
        self.reader.is_learning = False
        varying = [one for one in self.reader.paths if one.varies]
        for one in varying:
            for other in varying:
                if other is one or not other.is_of_server or one.alike_count == MOST_ALIKE:
                    continue
                if (
                    one.name == other.name
                    or self.takes_from(one.number, other.number)
                    or self.takes_from(other.number, one.number)
                ):
                    one.alike[one.alike_count] = other.number
                    one.alike_count += 1

    # comparing

    cdef void against_alike(self, View* view, Table table, Sort sort, Field* field, int above) noexcept:
        """Compare a number with the alike ones in `index`, at the paths whose numbers are over `above`."""
        cdef Path path = self.path_of(field)
        cdef Field* other
        for at in range(path.alike_count if field.kind == NUMBER else 0):
            other = self.index.at[path.alike[at]]
            if other != NULL and other.kind == NUMBER and other.path > above:
                append(view, table.number(sort, field.path, other.path, order_of(field.value, other.value)))

    cdef int against_same(self, Fields ours, Field* one, Fields theirs, Field* other) noexcept:
        """How two fields of one path relate."""
        if one.kind != other.kind:
            return 9
        if one.kind == NUMBER and self.path_of(one).is_large:
            return order_of(one.value, other.value)
        if one.kind == NUMBER or one.kind == WORD:
            return one.value == other.value
        if one.kind != ITEMS:
            return (one.value & ~other.value != 0) + 2 * (other.value & ~one.value != 0)
        cdef Item* first = ours.items + one.first_item
        cdef Item* second = theirs.items + other.first_item
        return overlap(first, ours.items + one.end_item, second, theirs.items + other.end_item)

    cdef void own(self, View* view, View* words, Table table, Fields fields, int server) noexcept:
        """The relations within one server. `words` gets those that say what a word is."""
        cdef Field* field
        view.count = words.count = 0
        fill(&self.index, fields, NO_PEER)
        for at in range(fields.count):
            field = &fields.fields[at]
            if field.peer != NO_PEER or field.kind == WRITES:
                continue
            if field.kind == WORD:
                append(words, table.number(IS_WORD, field.path, field.value & 1023, 0))
            elif field.kind == SERVERS:
                append(view, table.number(HAS_SERVERS, field.path, popcount(field.value), field.value >> server & 1))
            elif field.kind == ITEMS:
                append(view, table.number(HAS_ITEMS, field.path, 0, field.end_item > field.first_item))
            elif self.path_of(field).is_large:
                self.against_alike(view, table, AGAINST_OWN, field, field.path)
            else:
                append(view, table.number(NAMES_ITSELF, field.path, 0, field.value == server))
        extend(view, words, 0)
        empty(&self.index, fields)

    cdef void against_past(self, View* view, Table table, State state, int server) noexcept:
        """Add which numbers are below the largest of the run, and which fields hold the last acknowledged write."""
        cdef Fields fields = state.servers[server]
        cdef Field* field
        cdef Path path
        for at in range(fields.count):
            field = &fields.fields[at]
            if field.peer != NO_PEER:
                continue
            path = self.path_of(field)
            if field.kind == WRITES and state.acknowledged:
                append(view, table.number(HAS_ACKNOWLEDGED, field.path, 0, field.value & state.acknowledged != 0))
            elif field.kind == NUMBER and path.is_large:
                append(view, table.number(LAGS, field.path, field.path, state.is_below(field, ANYWHERE, field.path)))
                if state.is_below(field, server, field.path):
                    append(view, table.number(HAS_FALLEN, field.path, 0, 0))
                for index in range(path.alike_count):
                    if state.is_below(field, ANYWHERE, path.alike[index]):
                        append(view, table.number(LAGS, field.path, path.alike[index], 1))

    cdef void towards(self, View* view, Table table, Fields ours, Fields theirs, int peer) noexcept:
        """The relations from one server to another."""
        cdef Field* field
        cdef Field* same
        view.count = 0
        fill(&self.index, theirs, NO_PEER)
        for at in range(ours.count):
            field = &ours.fields[at]
            same = self.index.at[field.path]
            if field.peer == peer:
                self.against_alike(view, table, AGAINST_PEERS, field, -1)
                if field.kind == WORD:
                    append(view, table.number(IS_WORD, field.path, field.value & 1023, 0))
            elif field.peer == NO_PEER and field.kind == SERVERS:
                append(view, table.number(NAMES_PEER, field.path, 0, field.value >> peer & 1))
            elif field.peer == NO_PEER and field.kind != WORD:
                if field.kind == NUMBER and field.value == peer and not self.path_of(field).is_large:
                    append(view, table.number(NAMES_PEER, field.path, 0, 2))
                if same != NULL and same.kind == field.kind:
                    outcome = self.against_same(ours, field, theirs, same)
                    append(view, table.number(AGAINST_SAME, field.path, 0, outcome))
                self.against_alike(view, table, AGAINST_PEERS, field, field.path)
        empty(&self.index, theirs)
        fill(&self.index, ours, NO_PEER)
        for at in range(ours.count):
            if ours.fields[at].peer == peer:
                self.against_alike(view, table, AGAINST_OWN, &ours.fields[at], -1)
        empty(&self.index, ours)

    cdef void message_against(self, View* view, Table table, Sort sort, Fields message, Fields held, int peer) noexcept:
        """Add how a message's numbers relate to those of a server, which may keep some for a peer."""
        fill(&self.index, held, peer)
        for at in range(message.count):
            self.against_alike(view, table, sort, &message.fields[at], -1)
        empty(&self.index, held)

    cdef void changed(self, View* view, Table table, Fields before, Fields after, int sender) noexcept:
        """Add which words a server had before a step, and how its fields have changed."""
        cdef Field* field
        cdef Field* old
        append_words(view, table, before)
        fill(&self.index, before, sender)
        for at in range(after.count):
            field = &after.fields[at]
            old = self.index.at[field.path]
            if old != NULL and old.peer == field.peer and old.value != field.value:
                append(view, table.number(HAS_CHANGED, field.path, 0, self.against_same(after, field, before, old)))
        empty(&self.index, before)


cdef void append_words(View* view, Table table, Fields fields) noexcept:
    for at in range(fields.count):
        if fields.fields[at].kind == WORD and fields.fields[at].peer == NO_PEER:
            append(view, table.number(IS_WORD, fields.fields[at].path, fields.fields[at].value & 1023, 0))


cdef list paths_with(Fields fields, int64_t number):
    """The paths at which a number stands."""
    cdef Field* all_fields = fields.fields
    return [one.path for one in all_fields[: fields.count] if one.kind == NUMBER and one.value == number]
