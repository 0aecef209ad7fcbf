"""A message queue modelled on SQS: a received message is hidden for a while, and removed only when it is deleted.

The receiver of a message gets a receipt for it. If the message is not deleted within `visibility`, it is redelivered
with a new receipt, and the old receipt can no longer delete it. After `most_receives` receives it becomes a dead letter
and is set aside.

With `ordered`, the messages of a key are delivered one at a time and in order; other keys do not wait for them.

A message may carry a deduplication id. It is not added if a message with that id arrived within `same_for`.

Source: Amazon's description of SQS, for the terms and the defaults.
"""

from collections.abc import Iterator
from typing import Any, ClassVar, Literal, NamedTuple

from splitbrain.actors.caller import FOREVER
from splitbrain.actors.events.streams import Drained
from splitbrain.actors.flow import Busy, Refused
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.message import Event, Value
from splitbrain.actors.services.rows import Name, RowsService, RowsSettings, answer_row
from splitbrain.actors.settings import SECOND, DurationNs
from splitbrain.actors.settling import SettlingClient

MESSAGE = "message/"  # number -> `Message`
DEAD = "dead/"  # number -> `Message`, of dead letters
KNOWN = "known/"  # deduplication id -> (message number, arrival time by the queue's clock)
LAST = "last"  # the last message number assigned
REPLY_NS = 1 * SECOND  # a receive ends this long before its caller's timeout, or halfway if that is later


class QueueSettings(RowsSettings, frozen=True):
    """The settings of a queue."""

    visibility_ns: DurationNs = 30 * SECOND  # how long a message that was received is hidden from others
    most_receives: int = 10  # receives after which a message is a dead letter
    wait_ns: DurationNs = 1 * SECOND  # how long a receive waits for a message before it returns nothing
    ordered: bool = False  # whether messages with the same key come in order, one at a time
    same_for_ns: DurationNs = 300 * SECOND  # how long a message's id is remembered for deduplication
    by_wall_clock: Literal["none", "leases", "ids"] = "none"
    """Which deadlines are measured by the wall clock, which may jump."""
    effects: str = "inbox"  # the service that `read` calls

    _not_waits = ("same_for_ns",)

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.most_receives < 1:
            problems.append(("most_receives", "it must be at least 1"))
        times = ("visibility_ns", "same_for_ns")
        return problems + [(name, "it must be above 0") for name in times if getattr(self, name) <= 0]


class Message(NamedTuple):
    """A message that has not been deleted yet."""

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
        return (
            () if settings.effects == "inbox" else (settings.effects,)
        )  # the default, `inbox`, is needed only if clients read

    @classmethod
    def settle_times(cls, settings: QueueSettings, duration_ns: int) -> SettleTimes:
        """A message whose receiver has crashed stays hidden, and then waits for the next receive."""
        received_again_ns = settings.visibility_ns + 2 * settings.wait_ns
        return super().settle_times(settings, duration_ns).at_least(SettleTimes(after_fault_ns=received_again_ns))

    def start(self) -> None:
        """Load the messages. Those received before the restart are hidden as if they had been received now."""
        super().start()
        stored = sorted((int(number), Message(*message)) for number, message in self.under(MESSAGE))
        self.messages = dict(stored)
        self.started_ns = self.node.now_ns() - self.node.monotonic_ns()
        until_ns = self.time_ns("leases") + self.settings.visibility_ns
        self.hidden_ns = {
            number: until_ns for number, message in stored if message.receives
        }  # end of the visibility timeout
        self.news = self.promise()
        self.expire_ns = 0  # when to scan for expired deduplication ids next

    def time_ns(self, what: str) -> int:
        """The time in ns since 1970 by which "leases" or "ids" expire: monotonic, unless `by_wall_clock` names them."""
        if self.settings.by_wall_clock == what:
            return self.node.now_ns()
        return self.started_ns + self.node.monotonic_ns()

    async def on_send(self, key: str, value: Value) -> Value:
        """Add a message. Returns its number."""
        return await self.once(lambda name: self.add(name, key, value))

    async def on_send_once(self, key: str, value: tuple[str, Value]) -> Value:
        """Add a message given as (deduplication id, value). Returns its number, or the original's for a duplicate."""
        return await self.once(lambda name: self.add(name, key, value[1], identity=value[0]))

    async def add(self, name: Name, key: str, value: Value, identity: str = "") -> Value:
        """Store a message and its sender's answer in one record. Returns the message's number."""
        original: Any = self.rows.get(KNOWN + identity) if identity else None
        now_ns = self.time_ns("ids")
        if original is not None and now_ns - original[1] < self.settings.same_for_ns:
            self.write(answer_row(name, original[0]))
            return int(original[0])
        number = int(self.rows.get(LAST, 0)) + 1  # type: ignore[arg-type]
        message = Message(key, value, 0)
        rows: dict[str, Any] = {LAST: number, f"{MESSAGE}{number}": message, **answer_row(name, number)}
        self.write(self.expired(now_ns) | rows | ({KNOWN + identity: (number, now_ns)} if identity else {}))
        self.messages[number] = message
        self.news.end()
        return number

    def expired(self, now_ns: int) -> dict[str, Value]:
        """The row changes that delete expired deduplication ids. Scans at most once every `same_for`."""
        monotonic_ns, same_for_ns = self.node.monotonic_ns(), self.settings.same_for_ns
        if monotonic_ns < self.expire_ns:
            return {}
        self.expire_ns = monotonic_ns + same_for_ns
        return {KNOWN + identity: None for identity, (_, at_ns) in self.under(KNOWN) if now_ns - at_ns >= same_for_ns}

    async def on_receive(self, _: str, most: int) -> Value:
        """Receive up to `most` messages, as (number, receipt, key, value); none if the long poll times out.

        It waits for `wait`, but ends in time for the reply to reach its caller. Messages taken after that would be
        hidden, and move closer to being dead letters, though nobody got them. Raises Busy if it is already too late.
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
        """Hide up to `most` visible messages, and set dead letters aside. Returns the messages as `on_receive` does."""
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
        """The numbers of the messages that may be received now, oldest first."""
        now_ns, waiting = self.time_ns("leases"), set[str]()  # keys blocked by an earlier message
        for number, message in self.messages.items():
            if self.settings.ordered and message.key in waiting:
                continue
            is_hidden = self.hidden_ns.get(number, 0) > now_ns
            if is_hidden or message.receives < self.settings.most_receives:  # else it is a dead letter by now
                waiting.add(message.key)
            if not is_hidden:
                yield number

    def on_delete(self, receipt: str) -> None:
        """Delete a processed message. Raises Refused if it was redelivered after this receipt was issued."""
        number, _, receives = receipt.partition(".")
        message = self.messages.get(int(number))
        if message is None:
            self.confirm()  # already deleted: this request is a duplicate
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
