"""A queue in the manner of SQS: a message that was received is hidden for a while, and gone once it is deleted.

The receiver of a message gets a receipt for it. If the message is not deleted within `visibility`, the next receiver
gets it, with another receipt, and the first one can no longer delete it. After `most_receives` receives it is a dead
letter, and is set aside.

With `ordered` the messages of a key come one after another, in their order; those of other keys do not wait for them.

A message may be given an id. If another one with that id came within `same_for`, it is not added.

Source: Amazon's description of SQS, for the terms and the defaults.
"""

from collections.abc import Iterator
from typing import Any, ClassVar, Literal, NamedTuple

from splitbrain.actors.caller import FOREVER
from splitbrain.actors.events.streams import Drained
from splitbrain.actors.flow import Busy, Refused
from splitbrain.actors.message import Event, Value
from splitbrain.actors.services.rows import Name, RowsService, RowsSettings, answer_row
from splitbrain.actors.settings import SECOND, DurationNs
from splitbrain.actors.settling import SettlingClient

MESSAGE = "message/"  # number -> `Message`
DEAD = "dead/"  # number -> `Message`, of dead letters
KNOWN = "known/"  # id -> (number of the message, when it came by the queue's clock)
LAST = "last"  # the largest number that was given
REPLY_NS = 1 * SECOND  # a receive ends so long before its caller's timeout, or after half of the timeout


class QueueSettings(RowsSettings, frozen=True):
    """The settings of a queue."""

    visibility_ns: DurationNs = 30 * SECOND  # how long a message that was received is hidden from others
    most_receives: int = 10  # receives after which a message is a dead letter
    wait_ns: DurationNs = 1 * SECOND  # how long a receive waits for a message before an empty answer
    ordered: bool = False  # whether messages with the same key come in order, one at a time
    same_for_ns: DurationNs = 300 * SECOND  # how long the id of a message is known
    by_wall_clock: Literal["none", "leases", "ids"] = "none"  # which of these expire by the wall clock, which may jump
    effects: str = "inbox"  # the service that `read` asks

    def problems(self) -> list[tuple[str, str]]:
        found = super().problems()
        if self.most_receives < 1:
            found.append(("most_receives", "there must be 1 at least"))
        times = ("visibility_ns", "same_for_ns")
        return found + [(name, "it must be above 0") for name in times if getattr(self, name) <= 0]


class Message(NamedTuple):
    """A message that is not deleted yet."""

    key: str
    value: Value
    receives: int  # so far


class Queue(RowsService):
    """One queue."""

    settings_type = QueueSettings
    settings: QueueSettings
    client_type: ClassVar = SettlingClient
    events: ClassVar[tuple[type[Event], ...]] = (*RowsService.events, Drained)

    @classmethod
    def needs_services(cls, settings: QueueSettings) -> tuple[str, ...]:
        return () if settings.effects == "inbox" else (settings.effects,)  # the usual one only where clients read

    def start(self) -> None:
        """See `Actor.start`: messages received before the restart are hidden as if they were received now."""
        super().start()
        found = sorted((int(number), Message(*message)) for number, message in self.under(MESSAGE))
        self.messages = dict(found)
        self.started_ns = self.node.now_ns() - self.node.monotonic_ns()
        until_ns = self.time_ns("leases") + self.settings.visibility_ns
        self.hidden_ns = {number: until_ns for number, message in found if message.receives}  # until when
        self.news = self.promise()
        self.expire_ns = 0  # when to look for ids that need not be known any more

    def time_ns(self, what: str) -> int:
        """The time since 1970 for leases or ids: the start's plus the monotonic time since, or the wall clock."""
        if self.settings.by_wall_clock == what:
            return self.node.now_ns()
        return self.started_ns + self.node.monotonic_ns()

    async def on_send(self, key: str, value: Value) -> Value:
        """Add a message. Returns its number."""
        return await self.once(lambda name: self.add(name, key, value))

    async def on_send_once(self, key: str, value: tuple[str, Value]) -> Value:
        """Add a message with an id, as (id, value). Returns its number, or that of the one which had the id before."""
        return await self.once(lambda name: self.add(name, key, value[1], identity=value[0]))

    async def add(self, name: Name, key: str, value: Value, identity: str = "") -> Value:
        """Write a message, and the answer to its sender."""
        known: Any = self.rows.get(KNOWN + identity) if identity else None
        now_ns = self.time_ns("ids")
        if known is not None and now_ns - known[1] < self.settings.same_for_ns:
            self.write(answer_row(name, known[0]))
            return int(known[0])
        number = int(self.rows.get(LAST, 0)) + 1  # type: ignore[arg-type]
        message = Message(key, value, 0)
        rows: dict[str, Any] = {LAST: number, f"{MESSAGE}{number}": message, **answer_row(name, number)}
        self.write(self.expired(now_ns) | rows | ({KNOWN + identity: (number, now_ns)} if identity else {}))
        self.messages[number] = message
        self.news.end()
        return number

    def expired(self, now_ns: int) -> dict[str, Value]:
        """The deletions of the rows of expired ids. It searches at most once every `same_for`."""
        monotonic_ns, same_for_ns = self.node.monotonic_ns(), self.settings.same_for_ns
        if monotonic_ns < self.expire_ns:
            return {}
        self.expire_ns = monotonic_ns + same_for_ns
        return {KNOWN + one: None for one, (_, at_ns) in self.under(KNOWN) if now_ns - at_ns >= same_for_ns}

    async def on_receive(self, _: str, most: int) -> Value:
        """Take some messages, as (number, receipt, key, value); none if none came while it waited.

        It waits for `wait`, but ends in time for the reply to reach its caller: messages that it took later would be
        hidden, and come nearer to being dead letters, though nobody got them. Raises Busy if that time is over.
        """
        request = self.request
        reply_ns = min(REPLY_NS, (request.until_ns - request.came_ns) // 2)
        until_ns = min(self.node.monotonic_ns() + self.settings.wait_ns, request.until_ns - reply_ns)
        if self.node.monotonic_ns() > request.until_ns - reply_ns:  # it has waited for a worker
            raise Busy("too-late")
        while not (taken := self.take(most)) and (left_ns := until_ns - self.node.monotonic_ns()) > 0:
            next_ns = min(self.hidden_ns.values(), default=FOREVER) - self.time_ns("leases")
            if self.news.done:
                self.news = self.promise()
            await self._engine.without_worker(self.first([self.news, self.sleep(max(1, min(left_ns, next_ns)))]))
        if not self.messages:
            self.node.emit(Drained())
        return taken  # type: ignore[no-any-return]

    def take(self, most: int) -> Any:
        """Hide the next messages. Returns what `on_receive` does."""
        rows: dict[str, Any] = {}
        taken = []
        for number in list(self.visible()):
            message = self.messages[number]
            if message.receives >= self.settings.most_receives:
                rows |= {f"{MESSAGE}{number}": None, f"{DEAD}{number}": message}
                self.forget(number)
                continue
            message = message._replace(receives=message.receives + 1)
            rows[f"{MESSAGE}{number}"] = self.messages[number] = message
            self.hidden_ns[number] = self.time_ns("leases") + self.settings.visibility_ns
            taken.append((number, f"{number}.{message.receives}", message.key, message.value))
            if len(taken) == most:
                break
        if rows:
            self.write(rows)
        return tuple(taken)

    def visible(self) -> Iterator[int]:
        """The messages that may be received now, in their order."""
        now_ns, waiting = self.time_ns("leases"), set[str]()  # keys with an earlier open message
        for number, message in self.messages.items():
            if self.settings.ordered and message.key in waiting:
                continue
            is_hidden = self.hidden_ns.get(number, 0) > now_ns
            if is_hidden or message.receives < self.settings.most_receives:  # else it is a dead letter by now
                waiting.add(message.key)
            if not is_hidden:
                yield number

    def on_delete(self, receipt: str) -> None:
        """Delete a message that is done. Raises Refused if it has been received again since."""
        number, _, receives = receipt.partition(".")
        message = self.messages.get(int(number))
        if message is None:
            self.confirm()  # it is gone: this is a copy
        elif message.receives != int(receives):
            raise Refused("old-receipt")
        else:
            self.write({f"{MESSAGE}{number}": None})
            self.forget(int(number))
            self.news.end()  # the next message of its key may be received

    def forget(self, number: int) -> None:
        """Remove a message from memory."""
        del self.messages[number]
        self.hidden_ns.pop(number, None)

    def on_dead(self, _: str) -> Value:
        """The dead letters, as (key, value)."""
        self.confirm()
        return tuple((key, value) for _, (key, value, _) in self.under(DEAD))

    async def on_read(self, _: str) -> Value:
        """The effects of the messages, read from the service `effects`."""
        effects: Value = await self.call(self.settings.effects, "read")
        return effects
