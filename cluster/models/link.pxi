# The draws and the delays of a link, for compiled loops, which read its arrays where they lie. Needs `Link` in layout.pxi.

from cpython.array cimport array

cdef extern from "Python.h":
    Py_ssize_t Py_SIZE(object items)
    void Py_SET_SIZE(object items, Py_ssize_t size)


cdef inline unsigned long long draw(Link link) except? 0:
    """The compiled `Link.draw`."""
    cdef array draws = <array>link.draws
    if not Py_SIZE(draws):
        (<object>link).refill()
    Py_SET_SIZE(draws, Py_SIZE(draws) - 1)
    return draws.data.as_ulonglongs[Py_SIZE(draws)]


cdef inline object arrival_ns(Link link, unsigned long long bits, long long sent_ns):
    """When a message with this draw arrives: after its trip, but not before an earlier one."""
    cdef long long due_ns = sent_ns + (<array>link.table).data.as_longlongs[bits & 0xFFF]
    if due_ns > <long long>link.last_due_ns:
        link.last_due_ns = due_ns
    return link.last_due_ns
