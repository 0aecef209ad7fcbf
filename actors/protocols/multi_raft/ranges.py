"""The ranges into which keys are cut, each held by one group.

Keys are placed by their hash, so that groups get even shares whatever the keys are called. A range is the places from
`first` to before `end`; all ranges together cover every place once.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.state.ring import hash_of

PLACES = 1 << 32

UNKNOWN = 0
"""In place of a group, where a server does not know which group holds a place."""


class Range(Message, frozen=True):
    """A group and its places."""

    group: int
    first: int
    end: int
    members: tuple[NodeId, ...]  # its voters, as far as known
    version: int = 0  # of two that claim a place, the later one holds it
    serial: int = 0  # of its members: see `Configuration`


def place_of(key: str) -> int:
    """The place of a key, 0..2^32-1."""
    return hash_of(key) >> 32


def first_ranges(groups: int, replicas: int, servers: Sequence[NodeId], regions: Sequence[str]) -> list[Range]:
    """Equal ranges, whose members are spread evenly over the servers, and over regions if there are several.

    The first member of each should lead it, so that each server leads some.

    Args:
        regions: of every node, by id.
    """
    order = by_turns(servers, regions)
    ends = [number * PLACES // groups for number in range(groups + 1)]
    return [
        Range(
            number + 1,
            ends[number],
            ends[number + 1],
            tuple(order[(number + step) % len(order)] for step in range(replicas)),
        )
        for number in range(groups)
    ]


def by_turns(servers: Sequence[NodeId], regions: Sequence[str]) -> list[NodeId]:
    """The servers, one of each region in turn."""
    inside: dict[str, list[NodeId]] = {}
    for server in servers:
        inside.setdefault(regions[server], []).append(server)
    longest = max(map(len, inside.values()))
    return [those[turn] for turn in range(longest) for those in inside.values() if turn < len(those)]


class Directory:
    """The group of each place, as far as one server knows. Every place has an entry, perhaps an outdated one."""

    def __init__(self, ranges: Iterable[Range]) -> None:
        self.ranges = sorted(ranges, key=lambda one: one.first)
        self.firsts = [one.first for one in self.ranges]
        self.latest: dict[int, int] = {}  # the latest version of each group that this server has heard of

    def find(self, place: int) -> Range:
        """The range that holds a place."""
        return self.ranges[bisect_right(self.firsts, place) - 1]

    def learn(self, news: Range) -> None:
        """Record a group's range, except for places that a later version claims.

        Old news may arrive last. It only shows that other groups must hold the places that the group has passed on.
        """
        if news.version < self.latest.get(news.group, 0):
            news = _passed_on(news)
        elif news.group != UNKNOWN:
            self.latest[news.group] = news.version
        known = self.find(news.first)
        if (known.group, known.first, known.end, known.version) == (news.group, news.first, news.end, news.version):
            if news.serial > known.serial:  # only its members differ
                self.ranges[bisect_right(self.firsts, news.first) - 1] = news
            return
        kept = [part for one in self.ranges for part in _left_of(one, news)]
        gaps = [0, *(one.end for one in kept)], [*(one.first for one in kept), PLACES]
        taken = [_cut(news, first, end) for first, end in zip(*gaps, strict=True) if first < end]
        self.ranges = sorted((*kept, *taken), key=lambda one: one.first)
        self.firsts = [one.first for one in self.ranges]


def _left_of(one: Range, news: Range) -> Iterator[Range]:
    """What remains of a range beside a later one."""
    is_apart = max(one.first, news.first) >= min(one.end, news.end)
    is_later = (one.version, one.group != UNKNOWN) > (news.version, news.group != UNKNOWN)
    if is_later or (is_apart and one.group != news.group):
        yield one
        return
    if one.group == news.group != UNKNOWN:
        one = _passed_on(one)
    if one.first < news.first:
        yield _cut(one, one.first, min(one.end, news.first))
    if news.end < one.end:
        yield _cut(one, max(one.first, news.end), one.end)


def _passed_on(one: Range) -> Range:
    """Places that their group no longer holds: their present group has this version or a later one."""
    return msgspec.structs.replace(one, group=UNKNOWN, version=one.version + 1)


def _cut(one: Range, first: int, end: int) -> Range:
    return msgspec.structs.replace(one, first=first, end=end)
