"""The steps of a saved order that come before a search, with what the simulator did in them."""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.actors.workload import Call
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.define.spec.order import written
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject


class Prefix(NamedTuple):
    """The steps with which all orders of a search begin. They name messages by their types."""

    steps: tuple[OrderStep, ...] = ()  # with the timers that had to fire first, and with `added`
    times_ns: tuple[int, ...] = ()  # of each step, but for one that ends the run with a failure
    added: tuple[OrderStep, ...] = ()  # after the saved steps, to reach a state that a search can have
    gone: frozenset[OrderStep] = frozenset()  # the deliveries of the messages that have arrived or are lost
    calls: tuple[Call, ...] = ()  # of its requests

    @property
    def end_ns(self) -> int:
        return max(self.times_ns, default=0)


def prefix_of(subject: Subject, steps: Sequence[OrderStep], *, is_in_order: bool) -> Prefix:
    """Run the steps on the simulator. Raises BadRequest if one is not possible."""
    taken = _taken(subject, steps)
    times_ns: list[int] = []
    gone = frozenset[OrderStep]()
    with OrderRun(subject, subject.plan.seed) as run:
        run.start()
        # Each generator reads the run only when the steps before it are taken.
        for step in chain(taken, _closing_steps(run), _drops(run, times_ns) if is_in_order else ()):
            run.take(step)
            times_ns.append(run.loop.now_ns)
        gone = frozenset(sent.delivery for sent in run.order.sent if not sent.is_pending)
    requests = sum(step.action == "request" for step in taken)  # a final phase adds operations
    calls = [Call(operation.function, operation.key, operation.value) for operation in run.recording.history]
    return Prefix(tuple(run.steps), tuple(times_ns), tuple(run.steps[len(taken) :]), gone, tuple(calls[:requests]))


def _taken(subject: Subject, steps: Sequence[OrderStep]) -> list[OrderStep]:
    """The steps up to a failure, with the timers that must fire before them."""
    impossible = None
    with OrderRun(subject, subject.plan.seed) as run:
        run.start()
        for index, step in enumerate(steps):
            if not run.order.is_possible(step):
                impossible = index
                break
            run.take(_by_type(run, step))
    if impossible is not None:
        text = ", ".join(f"{key}: {value}" for key, value in written(steps[impossible], subject.topology).items())
        raise BadRequest(
            f"--after: step {impossible + 1} of the order ({text}) is not possible; "
            f"correct it, or use --after {impossible}"
        )
    return run.steps


def _by_type(run: OrderRun, step: OrderStep) -> OrderStep:
    if step.action in ("deliver", "drop") and (sent := run.order.find(step)) is not None:
        return replace(sent.delivery, action=step.action)
    return step


def _closing_steps(run: OrderRun) -> Iterator[OrderStep]:
    """The steps that end what no state of a search has: cuts, servers that are down, and stalls without a save."""
    yield from (OrderStep("heal", one, other) for one, other in sorted(run.order.cuts) if one < other)
    for server in run.subject.topology.servers:
        if (node := run.loop.nodes.get(server)) is None:
            yield OrderStep("start", server)
        elif not node.at_once and not node.disk.unsynced():
            yield OrderStep("sync", server)


def _drops(run: OrderRun, times_ns: Sequence[int]) -> Iterator[OrderStep]:
    """Drop the messages that an ordered link can't deliver: they were overtaken, or their receiver has restarted."""
    started_ns = {step.node: ns for step, ns in zip(run.steps, times_ns, strict=True) if step.action == "start"}
    taken, overtaken = set(run.steps), set()
    for sent in reversed(run.order.sent):
        step = sent.delivery
        link = step.sender, step.node
        if step in taken:
            overtaken.add(link)
        elif sent.is_pending and (link in overtaken or sent.sent_ns < started_ns.get(step.node, 0)):
            yield replace(step, action="drop")
