"""The messages between callers and servers: a command, the request that carries it, and its answers."""

from splitbrain.actors.message import Message, NodeId, Value


class Command(Message, frozen=True):
    """An operation for a server. (process, serial) identifies it, however often it arrives."""

    process: int
    serial: int  # counts up within a process
    function: str
    key: str
    value: Value


class Request(Message, frozen=True):
    """A caller's request that a server execute a command."""

    command: Command


class TimedRequest(Request, frozen=True):
    """A request that says how much longer its caller will wait. The handler of `Request` receives it too."""

    left_ns: int


class Reply(Message, frozen=True):
    """The response to a command: its value, or an error. `process` and `serial` are those of the command.

    workload   function  command.value     Reply.value
    register   read      None              the last value written; None at first
               write     the new value     any
               cas       (expected, new)   any; else the error "compare-failed", with the value found
    append     read      None              a tuple of the items, in order; None at first
               append    an item           any; else the error "wrong-type", with the value found
    set        read      None              a tuple of the elements
               add       an element        any
    queue      dequeue   None              the oldest element; None if there is none
               enqueue   an element        any
    carts      read      None              a tuple of the cart's versions, each a tuple of items
               add       an item           any
               remove    an item           True if the cart had it
    ledger     move      cents             the account's (version, cents, time) afterwards
               balance   None              (version, cents, time); the same for `look`
               past      how long ago      (version, cents, time, the time that was asked about)
    transfers  read      the accounts      a tuple of (account, balance)
               transfer  their changes     any
    messages   read      None              a tuple with a message's number for each of its effects
               send      a number          any
    orders     read      None              (the orders that exist, those that the other service knows)
               add       an order          any
    changes    read      None              the value that users see
               change    (operation, item) any

    A transaction, as of `list-append`, `rw-register` or `bank`, is several commands. The key of the first is the
    isolation level, and that of the others the transaction's number as text.

    function  command.value                Reply.value
    begin     None                         the transaction's number, above 0
    step      (number, f, key, value)      by f: for "r" and "lock" the key's value, for "range" a tuple of
                                           (key, value), for "add" (before, after), for "w" and "append" any
    commit    None                         any; else the error "refused: REASON", and the client tries again
    abort     None                         any
    txn       a tuple of (f, key, None)    the same, with the values read; only with `read_at: near`

    The workloads with contexts (`siblings`, `turns`, `words`) need a subclass of `Dynamo`, which sends no Reply.

    A system may respond to every failed compare-and-set with the value None. Checkers then conclude only that the value
    differed from the expected one.

    Any function may fail with "refused: REASON" or "busy: REASON" if it had no effect, and with "failed: REASON" if
    it may have had one. The other errors that a client knows are listed under "Errors of operations".
    """

    process: int
    serial: int
    error: str | None  # None: it succeeded
    value: Value


class Redirect(Message, frozen=True):
    """The server did not accept the command, which had no effect. `leader` is the server to try next, if known."""

    process: int
    serial: int
    leader: NodeId | None


class Referral(Redirect, frozen=True):
    """The server keeps the command, but can't hear `leader`, which may be dead or only cut off from it.

    The caller sends a copy there, and takes the first reply. It is for systems that apply a repeated command once.
    """


class IncarnationRequest(TimedRequest, frozen=True):
    """A request that only the given incarnation of a server may execute. A `TimedRequest` is for incarnation 0.

    A server forgets its replies when it restarts, so it must reject copies of requests sent to an earlier incarnation.

    Source: Birrell and Nelson, "Implementing remote procedure calls", 1984: a restarted server breaks all bindings.
    """

    incarnation: int


class WrongIncarnation(Redirect, frozen=True):
    """The request was addressed to another incarnation, which may have executed it. This `incarnation` did not."""

    incarnation: int
