"""Locks on keys and on ranges of keys, held until their transaction ends; a wait that closes a cycle is refused.

Waiters for a key queue in order of arrival. Only a transaction that has read the key, alone or in a range, and now
writes it, goes to the front: the others wait for it in any case.

Range locks and key locks would starve each other, since some key of a busy range is always being written. So a
newcomer, a transaction without locks, first waits until the earlier waiters that it would block have their locks.
Only other newcomers wait for a newcomer, so no cycle can close through one.
"""

from collections import deque
from collections.abc import Awaitable, Callable, Iterator
from itertools import chain, takewhile
from typing import Any, TypeAlias

from splitbrain.actors.flow import Promise, Refused

Owner: TypeAlias = int
"""A transaction's number."""

Range: TypeAlias = tuple[str, str]
"""From a key up to but not including another one."""


class LockRequest:
    """A pending request for a lock on a key or a range."""

    __slots__ = ("exclusive", "granted", "next", "owner", "ticket", "what")

    def __init__(self, owner: Owner, what: str | Range, exclusive: bool, granted: Promise, ticket: int) -> None:
        self.owner = owner
        self.what = what
        self.exclusive = exclusive
        self.granted = granted
        self.ticket = ticket  # its position in the order of arrival
        self.next: list[LockRequest] = []  # newcomers that wait for this request to be granted first

    def holds_up(self, other: LockRequest) -> bool:
        """Whether the two requests conflict: one is for a range, the other for writing a key in that range."""
        if isinstance(self.what, tuple):
            low, high = self.what
            return other.exclusive and not isinstance(other.what, tuple) and low <= other.what < high
        return isinstance(other.what, tuple) and other.holds_up(self)


class Locks:
    """The holders of locks, and their waiters. Each transaction waits for one lock at most."""

    def __init__(self, promise: Callable[[], Promise], wait_for: Callable[[Promise], Awaitable[Any]]) -> None:
        self.promise = promise
        self.wait_for = wait_for
        self.items: dict[str, dict[Owner, bool]] = {}  # key -> holder -> whether exclusive
        self.writers: dict[str, Owner] = {}  # key -> its exclusive holder
        self.ranges: dict[Owner, list[Range]] = {}
        self.keys: dict[Owner, dict[str, None]] = {}  # the keys that each transaction holds
        self.queues: dict[str, deque[LockRequest]] = {}  # the waiters for each key
        self.scans: dict[Owner, LockRequest] = {}  # the waiters for ranges
        self.new_writers: dict[Owner, LockRequest] = {}  # newcomers that yield to earlier waiters
        self.new_scans: dict[Owner, LockRequest] = {}
        self.waits: dict[Owner, LockRequest] = {}  # all pending requests
        self.tickets = 0

    async def take(self, owner: Owner, key: str, *, exclusive: bool) -> None:
        """Lock a key, waiting for conflicting transactions to end. Raises Refused for a deadlock."""
        held_exclusively = self.items.get(key, {}).get(owner)
        ahead = held_exclusively is not None or self.has_range(owner, key)  # it already has a read lock
        if held_exclusively or (ahead and not exclusive):
            return
        await self.granted(self.new_wait(owner, key, exclusive=exclusive), ahead=ahead)

    async def take_range(self, owner: Owner, low: str, high: str) -> None:
        """Lock a range against writes, including its absent keys. Raises Refused for a deadlock."""
        await self.granted(self.new_wait(owner, (low, high), exclusive=False))

    def new_wait(self, owner: Owner, what: str | Range, *, exclusive: bool) -> LockRequest:
        """A new request for a lock."""
        self.tickets += 1
        return LockRequest(owner, what, exclusive, self.promise(), self.tickets)

    async def granted(self, wait: LockRequest, *, ahead: bool = False) -> None:
        """Request a lock and wait for it. Raises Refused if waiting would deadlock, or the transaction ends."""
        if self.enter(wait, ahead=ahead):
            return
        self.waits[wait.owner] = wait
        if self.is_deadlock(wait.owner):
            self.withdraw(wait.owner, "deadlock")
        await self.wait_for(wait.granted)
        if wait.owner not in (self.ranges if isinstance(wait.what, tuple) else self.items.get(wait.what, ())):
            raise Refused("over")  # it was granted, but its transaction ended before it could go on

    def enter(self, wait: LockRequest, *, ahead: bool = False) -> bool:
        """Grant a lock if nothing conflicts with it, else queue the request. Returns whether it was granted."""
        if (earlier := self.earlier(wait)) is not None:
            earlier.next.append(wait)
            self.newcomers(wait)[wait.owner] = wait
            return False
        queue = None if isinstance(wait.what, tuple) else self.queues.get(wait.what)
        if (ahead or not queue) and self.is_free(wait):
            self.grant(wait)
            return True
        if isinstance(wait.what, tuple):
            self.scans[wait.owner] = wait
            return False
        if queue is None:
            queue = self.queues[wait.what] = deque()
        if ahead:
            queue.appendleft(wait)
        else:
            queue.append(wait)
        return False

    def earlier(self, wait: LockRequest) -> LockRequest | None:
        """The waiter that a newcomer must yield to; None if there is none, or the owner holds a lock already."""
        if wait.owner in self.keys or wait.owner in self.ranges:
            return None
        if isinstance(wait.what, tuple):
            low, high = wait.what
            queues = (reversed(queue) for key, queue in self.queues.items() if low <= key < high)
            # Try the last waiters first: by the time they are granted, those before them have been too.
            others: Iterator[LockRequest] = chain(reversed(self.new_writers.values()), *queues)
        elif wait.exclusive and (self.scans or self.new_scans):
            others = chain(self.scans.values(), self.new_scans.values())
        else:
            return None  # nearly always
        return next((other for other in others if other.ticket < wait.ticket and other.holds_up(wait)), None)

    def newcomers(self, wait: LockRequest) -> dict[Owner, LockRequest]:
        """The table of waiting newcomers of this kind: scans or writers."""
        return self.new_scans if isinstance(wait.what, tuple) else self.new_writers

    def follow(self, wait: LockRequest) -> None:
        """Resubmit the newcomers that yielded to a request which has now been granted or withdrawn."""
        for newcomer in wait.next:
            if self.newcomers(newcomer).pop(newcomer.owner, None) is not None:
                self.enter(newcomer)

    def has_range(self, owner: Owner, key: str) -> bool:
        """Whether a transaction holds a range that a key is in."""
        return any(low <= key < high for low, high in self.ranges.get(owner, ()))

    def is_free(self, wait: LockRequest) -> bool:
        """Whether no conflicting lock is held."""
        return next(self.holders(wait), None) is None

    def holders(self, wait: LockRequest, *, behind: bool = False) -> Iterator[Owner]:
        """The holders of locks that conflict with this request.

        Args:
            behind: whether an exclusive request is ahead in the key's queue, so that every lock on it conflicts.
        """
        if isinstance(wait.what, tuple):
            low, high = wait.what
            yield from (owner for key, owner in self.writers.items() if low <= key < high and owner != wait.owner)
            return
        needs_exclusive = wait.exclusive or behind
        for owner, exclusive in self.items.get(wait.what, {}).items():
            if owner != wait.owner and (exclusive or needs_exclusive):
                yield owner
        if needs_exclusive:
            yield from (owner for owner in self.ranges if owner != wait.owner and self.has_range(owner, wait.what))

    def is_deadlock(self, owner: Owner) -> bool:
        """Whether a transaction is on a cycle of the wait-for graph.

        Waiters ahead in a queue wait for nothing else, so it is enough to follow the holders that they wait for.
        """
        seen: set[Owner] = set()  # used only to test membership
        todo = [owner]
        while todo:
            wait = self.waits.get(todo.pop())
            if wait is None:
                continue
            for other in self.holders(wait, behind=self.is_behind(wait)):
                if other == owner:
                    return True
                if other not in seen:
                    seen.add(other)
                    todo.append(other)
        return False

    def is_behind(self, wait: LockRequest) -> bool:
        """Whether an exclusive request is ahead of this one in its key's queue."""
        if isinstance(wait.what, tuple):
            return False
        ahead = takewhile(lambda other: other is not wait, self.queues.get(wait.what, ()))
        return any(other.exclusive for other in ahead)

    def grant(self, wait: LockRequest) -> None:
        """Grant a lock."""
        self.waits.pop(wait.owner, None)
        if isinstance(wait.what, tuple):
            self.scans.pop(wait.owner, None)
            self.ranges.setdefault(wait.owner, []).append(wait.what)
        else:
            self.items.setdefault(wait.what, {})[wait.owner] = wait.exclusive
            self.keys.setdefault(wait.owner, {})[wait.what] = None
            if wait.exclusive:
                self.writers[wait.what] = wait.owner
        wait.granted.end()
        self.follow(wait)

    def release(self, owner: Owner) -> None:
        """Release all locks of a transaction, and withdraw its pending request."""
        self.withdraw(owner, "over")
        keys, ranges = self.keys.pop(owner, {}), self.ranges.pop(owner, [])
        for key in keys:
            self.let_go(owner, key)
        within = [key for key in self.queues if any(low <= key < high for low, high in ranges)]
        for key in (*keys, *within):
            self.advance(key)
        self.advance_scans()

    def release_key(self, owner: Owner, key: str) -> None:
        """Release the lock on one key."""
        del self.keys[owner][key]
        self.let_go(owner, key)
        self.advance(key)
        self.advance_scans()

    def let_go(self, owner: Owner, key: str) -> None:
        """Remove one lock; the caller must then advance its waiters."""
        held = self.items[key]
        if held.pop(owner):
            del self.writers[key]
        if not held:
            del self.items[key]

    def withdraw(self, owner: Owner, why: str) -> None:
        """Cancel the wait of a transaction that has ended: the waiting flow raises Refused."""
        wait = self.waits.pop(owner, None)
        if wait is None:
            return
        if self.newcomers(wait).pop(owner, None) is None:
            if isinstance(wait.what, tuple):
                del self.scans[owner]
            else:
                self.queues[wait.what].remove(wait)
                self.advance(wait.what)
        wait.granted.end(why=Refused(why))
        self.follow(wait)

    def advance(self, key: str) -> None:
        """Grant a key to the waiters at the front of its queue, as long as no lock conflicts."""
        queue = self.queues.get(key)
        while queue and self.is_free(queue[0]):
            self.grant(queue.popleft())
        if queue is not None and not queue:
            del self.queues[key]

    def advance_scans(self) -> None:
        """Grant the ranges in which no key is locked for writing any more."""
        for wait in [wait for wait in self.scans.values() if self.is_free(wait)]:
            self.grant(wait)
