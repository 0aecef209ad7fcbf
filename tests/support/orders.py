"""Random orders, and the run of a file that has one."""

from random import Random

from splitbrain.actors.settings import MS
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import plan_of, run_in_memory
from splitbrain.experiments.tools.search.orders.counterexample import document_of
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject


def subject_of(document):
    return Subject(plan_of(document))


def walk(subject, seed, length, *, crashes=True):
    """A run of random steps, and these steps. Some are impossible, and the timers that must come first are left out."""
    rng, steps, topology = Random(seed), [], subject.topology
    faults = ("crash", "start", "start", "stall", "sync", "sync") if crashes else ("sync",)
    with OrderRun(subject, seed) as run:
        run.start()
        for _ in range(length):
            draw, server, order = rng.random(), rng.choice(topology.servers), run.order
            pending = [sent for sent in order.pending() if sent.delivery.node in run.loop.nodes]
            timers = [(node.id, name) for node in run.loop.nodes.values() for name in node.deadlines()]
            if draw < 0.7 and pending:
                sent = rng.choice(pending[-4:])
                steps.append(sent.delivery)
                run.deliver(sent)
                continue
            if draw < 0.77 and timers:
                node, name = rng.choice(timers)
                step = OrderStep("timer", node, name=name)
            elif draw < 0.88:
                step = OrderStep("request", server, rng.choice(topology.clients))
            elif draw < 0.92 and order.sent:
                step = rng.choice(order.sent).delivery
            elif draw < 0.94:
                step = OrderStep("wait", time_ns=rng.randrange(1, 100 * MS))
            else:
                step = OrderStep(rng.choice(faults), server)
            if step.action != "request" or step.node in topology.peers(step.sender):
                steps.append(step)
                run.take(step)
    return run, steps


def run_as_file(document):
    plan = plan_of(document)
    return run_in_memory(plan, runner.controller_of(plan))


def assert_same_as_file(base, run, steps):
    """Returns the run of the file."""
    ran = run_as_file(document_of(base, run.subject, run.seed, steps))
    assert ran.failure is None
    assert list(ran.recording.history) == list(run.recording.history)
    assert list(ran.recording.events) == list(run.recording.events)
    assert ran.messages == run.loop.delivered
    return ran
