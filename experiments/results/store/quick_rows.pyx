# cython: language_level=3, boundscheck=False, wraparound=False
"""`encoded` and `EventRows` again, compiled: they write values into columns as these will stand in a file.

Events with other fields than whole numbers, truths, plain texts and tuples of these are left to the readable way.
"""

import sys

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.mem cimport PyMem_Free, PyMem_Realloc
from libc.string cimport memcpy, strstr

from splitbrain.actors.history import OF_OPERATIONS
from splitbrain.experiments.measure.recording.stored_values import fields_to_json
from splitbrain.experiments.results.store import parquet_columns
from splitbrain.experiments.results.store.parquet_columns import MANY_TEXTS, Encoded, in_dictionary, levels

if sys.byteorder != "little":
    raise ModuleNotFoundError("columns are copied as they lie in memory, which is not as they stand in a file here")

cdef dict KINDS = {"BIGINT": 8, "INTEGER": 4}  # bytes of a whole number

cdef extern from "Python.h":
    long long PyLong_AsLongLongAndOverflow(object number, int* overflow) except? -1
    const char* PyUnicode_AsUTF8AndSize(object text, Py_ssize_t* size) except NULL


cdef class Column:
    """Bytes that grow."""

    cdef char* data
    cdef Py_ssize_t size, room
    cdef long long least, most  # of the numbers that are there

    def __dealloc__(self) -> None:
        PyMem_Free(self.data)

    cdef int put(self, const char* data, Py_ssize_t size) except -1:
        cdef char* grown
        if self.size + size > self.room:
            grown = <char*>PyMem_Realloc(self.data, 2 * (self.size + size))
            if grown is NULL:
                raise MemoryError
            self.data, self.room = grown, 2 * (self.size + size)
        memcpy(self.data + self.size, data, size)
        self.size += size
        return 0

    cdef int put_whole(self, long long number, int size) except -1:
        """Add a number of so many bytes."""
        if not self.size or number < self.least:
            self.least = number
        if not self.size or number > self.most:
            self.most = number
        return self.put(<char*>&number, size)

    cdef object whole_numbers(self, bytes which, int size, Py_ssize_t nulls=0):
        """The column of these numbers; `which`: see `levels`."""
        if not self.size:
            return Encoded(which, nulls=nulls)
        bounds = (<char*>&self.least)[:size], (<char*>&self.most)[:size]
        return Encoded(which + self.taken(), bounds=bounds, nulls=nulls)

    cdef bytes taken(self):
        """What is there; the column is empty then."""
        found = PyBytes_FromStringAndSize(self.data, self.size)
        self.size = 0
        return found


def encoded(str kind, object values):
    """The compiled `parquet_columns.encoded`."""
    cdef Column column = Column()
    cdef Py_ssize_t present = 0
    cdef int small
    cdef double real
    if kind == "BOOLEAN":
        return parquet_columns.encoded(kind, values)
    if kind == "VARCHAR":
        return encoded_texts(values)
    for value in values:
        if value is None:
            continue
        present += 1
        if kind == "BIGINT":
            column.put_whole(value, 8)
        elif kind == "INTEGER":
            small = value  # raises OverflowError for a larger one
            column.put_whole(small, 4)
        else:
            real = value
            column.put(<char*>&real, 8)
    which = levels(values, present)
    return Encoded(which + column.taken()) if kind == "DOUBLE" else column.whole_numbers(
        which, KINDS[kind], len(values) - present
    )


cdef object encoded_texts(object values):
    """By a dictionary, until it is full."""
    cdef Column numbers = Column(), column = Column()
    cdef dict texts = {}
    cdef unsigned char number
    cdef Py_ssize_t present = 0
    for value in values:
        if value is None:
            continue
        found = texts.get(value)
        if found is None:
            if len(texts) == MANY_TEXTS:
                break
            found = texts[value] = len(texts)
        number = found
        present += 1
        numbers.put(<char*>&number, 1)
    else:
        which = levels(values, present)
        return in_dictionary(which, numbers.taken(), texts) if present else Encoded(which)
    present = 0
    for value in values:
        if value is not None:
            present += 1
            put_text(column, value)
    return Encoded(levels(values, present) + column.taken())


cdef int put_text(Column column, object text) except -1:
    """Add a text after its length."""
    cdef Py_ssize_t size
    cdef const char* data = PyUnicode_AsUTF8AndSize(text, &size)
    cdef unsigned int length = size
    column.put(<char*>&length, 4)
    column.put(data, size)
    return 0


cdef class QuickRows:
    """The compiled `EventRows`."""

    cdef dict names, kinds  # type of events -> its number, its fields, and what stands before each; (): left out
    cdef list tags
    cdef Column times, nodes, numbers, fields

    def __init__(self, dict names) -> None:
        self.names, self.kinds, self.tags = names, dict.fromkeys(OF_OPERATIONS, ()), []
        self.times, self.nodes, self.numbers, self.fields = Column(), Column(), Column(), Column()

    def __len__(self) -> int:
        return self.numbers.size

    @property
    def bytes(self) -> int:
        return self.fields.size

    def take(self, object entries) -> None:
        """The compiled `EventRows.take`."""
        cdef tuple written, about
        cdef long long time_ns
        cdef int node
        cdef unsigned char number
        for one in entries:
            written = <tuple>one  # a named one, or not
            event = written[2]
            found = self.kinds.get(type(event))
            about = <tuple>found if found is not None else self.learn(type(event))
            if not about:
                continue
            time_ns, node, number = written[0], written[1], about[0]
            self.put_fields(event, <tuple>about[1], <tuple>about[2])
            self.times.put_whole(time_ns, 8)
            self.nodes.put_whole(node, 4)
            self.numbers.put(<char*>&number, 1)

    def columns(self) -> dict:
        """The compiled `EventRows.columns`."""
        which = levels((), self.numbers.size)
        nodes = memoryview((<char*>self.nodes.data)[:self.nodes.size]).cast("i")
        return {
            "time_ns": self.times.whole_numbers(which, 8),
            "node": self.nodes.whole_numbers(which, 4),
            "name": encoded("VARCHAR", list(map(self.names.get, nodes))),
            "kind": self.named_kinds(which),
            "fields": Encoded(which + self.fields.taken()),
        }

    cdef object named_kinds(self, bytes which):
        """The column of kinds, with a dictionary of only the kinds that occur, which gives readers tighter bounds."""
        numbers = self.numbers.taken()
        there = sorted(set(numbers))
        places = bytes(there.index(number) if number in there else 0 for number in range(len(self.tags)))
        return in_dictionary(which, numbers.translate(places.ljust(256, b"\0")), [self.tags[number] for number in there])

    cdef tuple learn(self, object kind):
        fields = kind.__struct_fields__
        heads = tuple(f'{"," if place else "{"}"{name}":'.encode() for place, name in enumerate(fields))
        about = self.kinds[kind] = len(self.tags), fields, heads
        self.tags.append(str(kind.__struct_config__.tag))
        return about

    cdef int put_fields(self, object event, tuple names, tuple heads) except -1:
        """Add a JSON object, with its length before it."""
        cdef Column fields = self.fields
        cdef Py_ssize_t begin = fields.size, place
        cdef unsigned int length = 0
        cdef bytes text
        fields.put(<char*>&length, 4)
        for place in range(len(names)):
            text = <bytes>heads[place]
            fields.put(PyBytes_AS_STRING(text), PyBytes_GET_SIZE(text))
            if not put_json(fields, getattr(event, <str>names[place])):
                break
        else:
            fields.put(b"}" if names else b"{}", 1 if names else 2)
            length = fields.size - begin - 4
            memcpy(fields.data + begin, <char*>&length, 4)
            return 0
        fields.size = begin
        return put_text(fields, fields_to_json([event])[0])


cdef bint put_json(Column column, object value) except -1:
    """Add a value as JSON; False if it is of another kind."""
    cdef Py_ssize_t size, place
    cdef const char* text
    kind = type(value)
    if kind is int:
        return put_number(column, value)
    if kind is tuple:
        column.put(b"[", 1)
        for place in range(len(<tuple>value)):
            if place:
                column.put(b",", 1)
            if not put_json(column, (<tuple>value)[place]):
                return False
        column.put(b"]", 1)
        return True
    if kind is str:
        text = PyUnicode_AsUTF8AndSize(value, &size)
        for place in range(size):
            if not 32 <= text[place] < 127 or text[place] in b'"\\':
                return False
        if strstr(text, b"null") is not NULL:
            return False
        column.put(b'"', 1)
        column.put(text, size)
        column.put(b'"', 1)
        return True
    if kind is bool:
        column.put(b"true" if value else b"false", 4 if value else 5)
        return True
    return False


cdef bint put_number(Column column, object value) except -1:
    cdef char digits[20]
    cdef int begin = 20, overflow = 0
    cdef long long number = PyLong_AsLongLongAndOverflow(value, &overflow)
    cdef unsigned long long rest = -<unsigned long long>number if number < 0 else number
    if overflow:
        return False
    while True:
        begin -= 1
        digits[begin] = 48 + rest % 10
        rest //= 10
        if not rest:
            break
    if number < 0:
        begin -= 1
        digits[begin] = 45
    column.put(digits + begin, 20 - begin)
    return True
