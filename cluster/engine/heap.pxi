# The heap of a compiled loop: as heapq has it, for entries that begin with a time and a number.

from cpython.list cimport PyList_GET_SIZE
from cpython.object cimport PyObject
from cpython.tuple cimport PyTuple_GET_ITEM


cdef inline bint is_before(PyObject* one, PyObject* other) noexcept:
    cdef long long mine = <object>PyTuple_GET_ITEM(<object>one, 0), its = <object>PyTuple_GET_ITEM(<object>other, 0)
    if mine == its:
        mine, its = <object>PyTuple_GET_ITEM(<object>one, 1), <object>PyTuple_GET_ITEM(<object>other, 1)
    return mine < its


cdef inline PyObject** items_of(list heap) noexcept:
    """Where the items of a list lie: behind its reference count, type and size."""
    return (<PyObject***><void*>heap)[3]


cdef int push(list heap, tuple entry) except -1:
    heap.append(entry)
    cdef PyObject** items = items_of(heap)
    cdef Py_ssize_t at = PyList_GET_SIZE(heap) - 1, above
    while at > 0:
        above = (at - 1) >> 1
        if not is_before(<PyObject*>entry, items[above]):
            break
        items[at] = items[above]
        at = above
    items[at] = <PyObject*>entry
    return 0


cdef int replace_first(list heap, tuple entry) except -1:
    """Take the first entry off and put another one in."""
    heap[0] = entry
    cdef PyObject** items = items_of(heap)
    cdef Py_ssize_t size = PyList_GET_SIZE(heap), at = 0, below = 1
    while below < size:
        if below + 1 < size and is_before(items[below + 1], items[below]):
            below += 1
        if is_before(<PyObject*>entry, items[below]):
            break
        items[at] = items[below]
        at, below = below, 2 * below + 1
    items[at] = <PyObject*>entry
    return 0


cdef int drop_first(list heap) except -1:
    last = heap.pop()
    if heap:
        replace_first(heap, last)
    return 0
