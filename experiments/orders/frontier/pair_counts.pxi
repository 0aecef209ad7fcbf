# Counts how often each pair of relations has begun to hold together. A pair that was seldom counted weighs much.

cdef enum:
    MOST_RELATIONS = 2048  # of one table; further ones count as one
    ROW = 2 * MOST_RELATIONS + 576  # no power of two, or all rows would share lines of the cache
    HASHED = 4 * MOST_RELATIONS
    MOST_IN_VIEW = 1024
    MOST_PAIRS = 1 << 14  # that weigh for one step; each takes 16 bytes of a kept state
    COMMON = 100  # a pair that was counted so often weighs nothing
    CHANGE_BITS = 20

cdef double WEIGHTS[COMMON + 1]
for _count in range(1, COMMON):
    WEIGHTS[_count] = 1 / (_count * sqrt(_count))

cdef struct View:  # the numbers of the relations that hold in one place, such as between two servers
    int count
    short numbers[MOST_IN_VIEW]

cdef struct Pair:
    uint8_t* count
    float factor  # larger if both relations are common, and so should have met more often


cdef inline void append(View* view, int number) noexcept:
    if view.count < MOST_IN_VIEW:
        view.numbers[view.count] = number
        view.count += 1


cdef inline void extend(View* view, View* others, int side) noexcept:
    for index in range(others.count):
        append(view, others.numbers[index] | side)


cdef class Pairs:
    """The uncommon pairs that began to hold in one step. They point into the tables of their `Novelty`."""

    cdef Pair* pairs
    cdef int count

    def __dealloc__(self):
        PyMem_Free(self.pairs)

    cdef double weight(self) noexcept:
        cdef double total = 0
        for index in range(self.count):
            total += WEIGHTS[self.pairs[index].count[0]] * self.pairs[index].factor
        return total

    cdef void count_again(self) noexcept:
        for index in range(self.count):
            self.pairs[index].count[0] += self.pairs[index].count[0] < COMMON


cdef class Table:
    """Numbers the relations of one sort of view, and counts their pairs.

    The numbers are even. In a view of two servers, the second's relations have the next odd ones.
    """

    cdef uint32_t keys[HASHED]
    cdef short numbers[HASHED]
    cdef int used, views
    cdef int began[MOST_RELATIONS]  # in how many views, as is the next
    cdef int held[MOST_RELATIONS]
    cdef uint8_t* counts  # a row for each relation; the system gives memory only to the pages that are used
    cdef uint8_t* repeats  # how often each change of a view was counted, by its hash

    def __cinit__(self):
        self.counts = <uint8_t*>calloc(MOST_RELATIONS * ROW + (1 << CHANGE_BITS), 1)
        if self.counts == NULL:
            raise MemoryError
        self.repeats = self.counts + MOST_RELATIONS * ROW

    def __dealloc__(self):
        free(self.counts)

    cdef int number(self, int sort, int path, int other, int outcome) noexcept:
        """The number of a relation, such as "this path's number is less than the other's"."""
        cdef uint32_t key = <uint32_t>(sort + 1) << 27 ^ path << 17 ^ other << 7 ^ outcome
        cdef int at = <uint32_t>(key * 2654435761U) >> 19
        while self.keys[at] and self.keys[at] != key:
            at = (at + 1) % HASHED
        if not self.keys[at] and self.used < MOST_RELATIONS - 1:
            self.used += 1
            self.keys[at], self.numbers[at] = key, 2 * self.used
        return self.numbers[at]

    cdef void count(self, View* before, View* after, Pairs into):
        """Count each relation that has begun to hold together with each other one."""
        cdef uint8_t was[2 * MOST_RELATIONS]
        cdef View old, new
        cdef uint64_t change = 1
        cdef int index, number
        memset(was, 0, 2 * self.used + 2)
        old.count = new.count = 0
        for index in range(before.count):
            was[before.numbers[index]] = True
        for index in range(after.count):
            number = after.numbers[index]
            append(&old if was[number] else &new, number)
            change += mixed(number, was[number] << 20)
        change >>= 64 - CHANGE_BITS
        if not new.count or self.repeats[change] == COMMON:
            return
        self.repeats[change] += 1
        self.views += 1
        for index in range(after.count):
            self.held[after.numbers[index] >> 1] += 1
        for index in range(new.count):
            append(&old, new.numbers[index])
            self.count_with(new.numbers[index], &old, into)

    cdef void count_with(self, int one, View* others, Pairs into):
        """A pair has a cell in the rows of both relations. The first counts, and the second only says "common"."""
        cdef uint8_t* row = self.counts + (one >> 1) * ROW
        cdef uint8_t* mine
        cdef uint8_t* count
        cdef int other, index
        cdef double expected  # if the two were independent
        self.began[one >> 1] += 1
        for index in range(others.count):
            other = others.numbers[index]
            mine = row + (other ^ one & 1)
            if mine[0] == COMMON:
                continue
            count = min(mine, self.counts + (other >> 1) * ROW + (one ^ other & 1))
            if count[0] == COMMON:
                mine[0] = COMMON
                continue
            count[0] += 1
            if into.count == MOST_PAIRS:
                continue
            expected = <double>self.began[one >> 1] * self.held[other >> 1]
            expected = (expected + <double>self.began[other >> 1] * self.held[one >> 1]) / self.views
            into.pairs = <Pair*>with_room(into.pairs, into.count, sizeof(Pair))
            into.pairs[into.count] = Pair(count, sqrt(expected / count[0]) / 2)
            into.count += 1
