"""What the API reference says beside the signatures: how the parts of a protocol fit together, and its errors."""

from splitbrain.actors.errors import ERRORS, SERVICE_ERROR_KINDS
from splitbrain.experiments.views.reference.markup import table

_RULES = {
    "Life cycle": (
        "A protocol is a subclass of [`Actor`](#actor). Each server gets an instance, made with `(node, settings)`, "
        "and then a call of `start()`. A crash discards the instance and its timers; the restart makes a new one. "
        "Call `super().__init__(node, settings)`, which sets `self.node`, the actor's [`Node`](#node)."
    ),
    "Messages": (
        "`handlers` maps each [`Message`](#message) class to a method `(self, sender, message)`. Faults may lose, "
        "delay, reorder or duplicate messages. Handlers run one at a time and must not block."
    ),
    "Timers": (
        "`timers` maps each name given to `node.set_timer` to a method `(self)`, or `(self, value)` for timers with a "
        "value. A timer fires once."
    ),
    "Disk": (
        "`node.save(term=3)` writes a value that `node.load().facts` has after a restart. `node.append` writes to a "
        "log, whose item type is declared in `logs`. Messages wait until all earlier writes are durable."
    ),
    "Clients": (
        "A client sends a [`Request`](#request). Answer it with `Reply(command.process, command.serial, error, "
        "value)`, where `error` is None or one of the [errors of operations](../api.md#errors-of-operations), or "
        "with a [`Redirect`](#redirect) to another server. [`Reply`](#reply) lists the value of each function."
    ),
    "Events": (
        "`node.emit` records an [`Event`](#event) of a class listed in `events`. Checkers, metrics and the target "
        "`leader` read [the built-in events](#events-that-metrics-and-checkers-read)."
    ),
    "Invariants": (
        "Write assertions in `check`, `check_with_peers` and `check_with_history`, and add `invariants` to the file's "
        "`check`."
    ),
    "Determinism": "Take time and randomness only from the node. Otherwise a seed does not repeat its run.",
}


def protocol_notes() -> str:
    """The rules that hold between `Actor`, `Node` and clients."""
    rules = "\n".join(f"- **{topic}.** {rule}" for topic, rule in _RULES.items())
    return f"[Writing a protocol](../../start/protocol.md) is the tutorial for these classes.\n\n{rules}"


def errors_section() -> str:
    """The table of the errors that a `Reply` may carry."""
    errors = ERRORS | {f"{kind}: TEXT": error for kind, error in SERVICE_ERROR_KINDS.items()}
    rows = (
        (f"`{name}`", error.meaning, f"`{error.outcome}`", "yes" if error.answered else "no")
        for name, error in errors.items()
    )
    return (
        "## Errors of operations\n\n"
        "After the outcome `fail` an operation had no effect. After `info` it may have taken effect, or may do so "
        "later.\n\n" + table(("error", "meaning", "outcome", "counts as available"), rows)
    )
