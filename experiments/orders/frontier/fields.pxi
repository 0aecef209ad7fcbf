# Reads an actor, a record or a message as a list of fields. Each has a path, such as `log.last.term`.

cdef enum:
    MOST_PATHS = 1023
    MOST_FIELDS = 128  # of one object. Further ones are not compared: the time grows with the square
    MOST_ALIKE = 32
    MOST_NAMED = 7  # keys of a mapping whose values get paths of their own
    LONGEST_BALLOT = 3  # a tuple of at most so many numbers compares as a whole
    DEEPEST = 3
    LEAST_TIME = 1_000_000  # a number from here on is taken for a time, and is not compared
    NO_PEER = -1

cdef enum Kind:
    WORD  # a role, a flag, None: the value is its number in `Reader.words`
    NUMBER
    SERVERS  # a bit for each server in a container
    WRITES  # a bit for each written value that something holds
    ITEMS  # any other container: the value is its digest

cdef struct Field:
    int path
    Kind kind
    int peer  # the server for which a container keeps it
    int64_t value
    int first_item, end_item  # of the kind ITEMS

cdef struct Item:
    uint64_t key, digest


cdef class Path:
    """A place in all servers' states, and what has been seen there."""

    cdef int number, level  # the latter: how many parts it has
    cdef str name  # the attribute's; else the whole path
    cdef dict children
    cdef bint is_of_server, has_no_ids, is_time
    cdef bint is_large  # it has had a number that is no server's id
    cdef bint varies  # a field that has never changed is left out
    cdef bint is_ragged  # its containers have had several lengths
    cdef int length, seen_servers
    cdef int64_t first_values[MOST_SERVERS]
    cdef int alike[MOST_ALIKE]  # the paths with whose numbers its own compare
    cdef int alike_count


cdef class Fields:
    """The fields of one object at one moment."""

    cdef Field* fields
    cdef Item* items
    cdef int count, item_count
    cdef uint64_t digest
    cdef dict records  # by (path, digest of the key), the Fields of each value of a large mapping

    def __dealloc__(self):
        PyMem_Free(self.fields)
        PyMem_Free(self.items)


cdef void* with_room(void* array, int count, size_t item_bytes) except NULL:
    """An array with room for one more item. It doubles whenever its length is a power of two."""
    if count & (count - 1) or 0 < count < 16:
        return array
    array = PyMem_Realloc(array, max(16, 2 * count) * item_bytes)
    if array == NULL:
        raise MemoryError
    return array


cdef inline uint64_t mixed(uint64_t one, uint64_t other) noexcept:
    one = (one ^ (other + 0x632BE59BD9B4E019ULL)) * 0x9E3779B97F4A7C15ULL
    return one ^ one >> 29


cdef inline int64_t number_of(value) noexcept:
    """An int as a C number. One that is too large counts as a time."""
    cdef int overflows
    cdef int64_t number = PyLong_AsLongLongAndOverflow(value, &overflows)
    return LEAST_TIME if overflows else number


cdef inline uint64_t written_bit(int64_t number) noexcept:
    return 1ULL << (number - FIRST_VALUE) % 64 if FIRST_VALUE <= number < 2 * FIRST_VALUE else 0


cdef int64_t values_digested = 0  # by all readers of this process
cdef dict slot_names = {}  # by class; None if its objects are not read


cdef object slots_of(value):
    kind = type(value)
    if kind not in slot_names:
        is_unread = callable(value) or isinstance(value, UNREAD) or kind.__module__.startswith("splitbrain.cluster.")
        members = [member for base in kind.__mro__ for member in vars(base).items()]
        slot_names[kind] = None if is_unread else [name for name, one in members if type(one) is MemberDescriptorType]
    return slot_names[kind]


cdef inline bint is_word(value) except -1:
    return value is None or type(value) is bool or type(value) is str or PyType_IsSubtype(type(value), Enum)


cdef uint64_t digest_of(value, uint64_t* writes, int depth) except? 0:
    """A hash in which all times are equal. Adds the bits of the written values that it meets to `writes`."""
    global values_digested
    cdef uint64_t digest = 5
    cdef int64_t number
    values_digested += 1
    if type(value) is int:
        number = number_of(value)
        writes[0] |= written_bit(number)
        return min(number, LEAST_TIME)
    if is_word(value) or type(value) is bytes:
        return hash(value)
    if depth > 8 or PyType_IsSubtype(type(value), Actor):  # an entry may refer back to its server
        return digest
    if isinstance(value, (list, tuple)) or type(value) is deque:
        for item in value:
            digest = mixed(digest, digest_of(item, writes, depth + 1))
    elif isinstance(value, dict):
        for key, item in dict.items(value):
            digest += mixed(mixed(1, digest_of(key, writes, depth + 1)), digest_of(item, writes, depth + 1))
    elif isinstance(value, (set, frozenset)):
        for item in value:
            digest += mixed(1, digest_of(item, writes, depth + 1))
    elif (names := slots_of(value)) is not None:
        for name in names:
            digest = mixed(digest, digest_of(getattr(value, name, None), writes, depth + 1))
        if Py_TYPE(value).tp_dictoffset:
            digest = mixed(digest, digest_of(value.__dict__, writes, depth + 1))
    return digest


cdef int by_key(const void* one, const void* other) noexcept nogil:
    return ((<Item*>one).key > (<Item*>other).key) - ((<Item*>one).key < (<Item*>other).key)


cdef class Reader:
    """Reads the objects of one cluster. Whether a container has servers' ids or a log shows only over time."""

    cdef int servers, server  # how many, and whose object it reads
    cdef list paths
    cdef dict words
    cdef dict known_records  # by the digest of a record and its path
    cdef bint is_learning

    def __init__(self, int servers):
        self.servers, self.paths, self.words, self.known_records = servers, [], {}, {}
        self.is_learning = True
        self.add_path("", True)

    cdef Path add_path(self, str name, bint is_of_server, int level=0):
        if len(self.paths) == MOST_PATHS:
            return self.paths[MOST_PATHS - 1]
        cdef Path path = Path()
        path.number, path.name, path.is_of_server = len(self.paths), name, is_of_server
        path.children, path.length = {}, -1
        path.level = level if path.number < MOST_PATHS - 1 else MOST_PATHS  # the last stands for all further ones
        self.paths.append(path)
        return path

    cdef Path child(self, Path parent, key):
        """The path of an attribute or a key, or of a part such as ".last"."""
        path = parent.children.get(key)
        if path is None:
            name = f"{parent.number}{key}" if type(key) is not str or key.startswith(".") else key
            path = parent.children[key] = self.add_path(name, parent.is_of_server, parent.level + 1)
        return path

    cdef Fields read(self, value, Path path, int depth):
        cdef Fields fields = Fields.__new__(Fields)
        self.add(fields, value, path, depth, NO_PEER)
        return fields

    cdef void put(self, Fields into, Path path, Kind kind, int peer, int64_t value, int first_item=0):
        if not path.varies:
            if not path.seen_servers >> self.server & 1:
                path.seen_servers |= 1 << self.server
                path.first_values[self.server] = value
            if value == path.first_values[self.server]:
                return
            path.varies = True
        path.is_large |= kind == NUMBER and value >= self.servers
        into.digest = mixed(mixed(into.digest, path.number * 16 + peer), value)
        if into.count < MOST_FIELDS:
            into.fields = <Field*>with_room(into.fields, into.count, sizeof(Field))
            into.fields[into.count] = Field(path.number, kind, peer, value, first_item, into.item_count)
            into.count += 1

    cdef void add(self, Fields into, value, Path path, int depth, int peer):
        cdef int64_t number
        cdef uint64_t writes = 0
        if type(value) is int:
            number = number_of(value)
            path.is_time |= number >= LEAST_TIME
            if not path.is_time:
                writes = written_bit(number)
                self.put(into, path, WRITES if writes else NUMBER, peer, <int64_t>writes or number)
        elif is_word(value):
            self.put(into, path, WORD, peer, self.words.setdefault(value, len(self.words)))
        elif isinstance(value, (dict, list, tuple, set, frozenset)) or type(value) is deque:
            if depth <= 2 * DEEPEST:
                self.add_container(into, value, path, depth, peer)
        elif (names := slots_of(value)) is None:
            return
        elif depth > DEEPEST or type(value) is Command:
            digest_of(value, &writes, 0)
            self.put(into, path, WRITES, peer, writes)
        else:
            for name in names:
                self.add(into, getattr(value, name, None), self.child(path, name), depth + 1, peer)
            if Py_TYPE(value).tp_dictoffset:
                for name, attribute in value.__dict__.items():
                    self.add(into, attribute, self.child(path, name), depth + 1, peer)

    cdef void add_container(self, Fields into, value, Path path, int depth, int peer):
        cdef int length = len(value), index
        cdef int64_t ids = self.ids_in(value, path), ballot
        cdef bint is_mapping = isinstance(value, dict), is_sequence = isinstance(value, (list, tuple))
        path.is_ragged |= path.length >= 0 and path.length != length
        path.length = length
        if not path.has_no_ids:
            self.put(into, path, SERVERS, peer, ids)
            if is_mapping and peer == NO_PEER:
                for key, item in dict.items(value):
                    self.add(into, item, self.child(path, ".peer"), depth + 1, key)
        elif isinstance(value, tuple) and not path.is_ragged:
            if (ballot := ballot_in(value)) >= 0:
                self.put(into, path, NUMBER, peer, ballot)
            else:
                for index, item in enumerate(value):
                    self.add(into, item, self.child(path, index), depth + 1, peer)
        elif is_sequence and not path.is_ragged and length == self.servers and peer == NO_PEER:
            for index, item in enumerate(value):
                self.add(into, item, self.child(path, ".peer"), depth + 1, index)
        elif is_mapping and 0 < length <= MOST_NAMED and len(path.children) < 2 * MOST_NAMED and has_names(value):
            depth += depth > 1 or path.level > DEEPEST  # the first few count as attributes, but one may be cyclic
            for key, item in dict.items(value):
                self.add(into, item, self.child(path, key), depth, peer)
        else:
            self.add_items(into, value, path, depth, peer)

    cdef int64_t ids_in(self, value, Path path) except -1:
        """The bits of the servers that are a container's items or keys. Notes if it has anything else."""
        cdef int64_t ids = 0, number
        for key in () if path.has_no_ids else value:
            number = number_of(key) if type(key) is int else -1
            if not 0 <= number < self.servers or ids >> number & 1:
                path.has_no_ids = True
                break
            ids |= 1 << number
        return ids

    cdef void add_items(self, Fields into, value, Path path, int depth, int peer):
        """Add a log, a large mapping or a set, which compares item by item."""
        cdef int first = into.item_count
        cdef uint64_t writes = 0, whole = 0
        cdef bint is_mapping = isinstance(value, dict), is_set = isinstance(value, (set, frozenset))
        cdef Item item
        for key in dict.keys(value) if is_mapping else value:  # a subclass may iterate over other keys
            held = dict.__getitem__(value, key) if is_mapping else key
            item.digest = digest_of(held, &writes, 0)
            item.key = digest_of(key, &writes, 0) if is_mapping or is_set else into.item_count - first
            whole += mixed(mixed(1, item.key), item.digest)
            into.items = <Item*>with_room(into.items, into.item_count, sizeof(Item))
            into.items[into.item_count] = item
            into.item_count += 1
            if is_mapping and depth == 1 and not (type(held) is int or is_word(held)):
                self.add_record(into, held, path, item)
        if (is_mapping or is_set) and into.item_count > first:
            qsort(into.items + first, into.item_count - first, sizeof(Item), by_key)
        self.put(into, path, ITEMS, peer, whole, first)
        self.put(into, self.child(path, ".writes"), WRITES, peer, writes)
        if not (is_mapping or is_set):
            self.put(into, self.child(path, ".length"), NUMBER, peer, len(value))
            if value and depth < DEEPEST:
                self.add(into, value[len(value) - 1], self.child(path, ".last"), depth + 1, peer)

    cdef void add_record(self, Fields into, record, Path path, Item item):
        identity = mixed(item.digest, path.number)
        if (fields := self.known_records.get(identity)) is None:
            fields = self.read(record, self.child(path, ".each"), 2)
            if not self.is_learning:
                self.known_records[identity] = fields
        if into.records is None:
            into.records = {}
        into.records[path.number, item.key] = fields


cdef int64_t ballot_in(parts) except? -2:
    """A short tuple of small numbers as one number with the same order; -1 for any other tuple."""
    cdef int64_t ballot = 0, number
    if len(parts) > LONGEST_BALLOT:
        return -1
    for part in parts:
        if type(part) is not int or written_bit(number := number_of(part)):
            return -1
        ballot = ballot * 1024 + max(number + 1, 0)
    return ballot


cdef bint has_names(mapping) except -1:
    for key in mapping:
        if type(key) is not str:
            return False
    return True
