"""Runs of sets and counters with a final read at each server, and the definition of a set's anomalies."""

from msgspec.structs import replace

from splitbrain.actors.final_reads import FinalReadSent, FinalReadsLeft
from splitbrain.actors.history import Operation
from splitbrain.actors.programs.client_events import ProcessBound
from splitbrain.actors.settings import MS
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import Observed, Recording
from splitbrain.experiments.measure.recording.recording import FinalRecord

SERVERS, FINAL_MS = 3, 1_500  # a second after the heal, when a system has settled


def operation(process, function, begin_ms, end_ms, outcome="ok", value=None, result=None):
    return Operation(
        process=process,
        node=SERVERS,
        workload="w",
        function=function,
        key="",
        value=value,
        outcome=outcome,
        result=result if outcome == "ok" else None,
        error="timed-out" if outcome == "info" else None,
        intended_ns=begin_ms * MS,
        invoke_ns=begin_ms * MS,
        return_ns=None if outcome == "info" else end_ms * MS,
    )


def recording(ordinary, finals):
    """A run whose servers give these answers to their final reads; None: no answer."""
    reads = [
        operation(100 + server, "read", FINAL_MS, FINAL_MS + 1, "info" if answer is None else "ok", result=answer)
        for server, answer in enumerate(finals)
    ]
    events = [FinalReadsLeft(SERVERS), *(FinalReadSent(100 + server, server) for server in range(SERVERS))]
    return Recording(
        topology=Topology(("here",) * (SERVERS + 1), SERVERS, first_number=0),
        duration_ns=500 * MS,
        warm_up_ns=0,
        end_ns=2 * FINAL_MS * MS,
        history=[*sorted(ordinary, key=lambda one: one.invoke_ns), *reads],
        events=[Observed(FINAL_MS * MS, SERVERS, event) for event in events],
        faults=[],
        skipped=[],
        models={"w": "linearizable-set"},
        traffic=Traffic(0, 0, 0, 0),
        final=FinalRecord(500 * MS, 500 * MS, FINAL_MS * MS),
    )


def of_transactions(steps, finals):
    """A run of programs on one key. Each step is (server, function, value); `finals` has each server's last value."""
    ordinary = [
        operation(server, "txn", at, at + 1, value=((function, 0, value),), result=((function, 0, value),))
        for at, (server, function, value) in enumerate(steps)
    ]
    run = recording(ordinary, [(("r", 0, value),) for value in finals])
    history = [replace(one, function="txn", value=one.result) for one in run.history]
    bound = [Observed(0, SERVERS, ProcessBound(server, server)) for server in range(SERVERS)]
    return replace(run, history=history, events=[*bound, *run.events], models={"w": "txn-rw-register"})


def of_queue(enqueued, finals, *more):
    """A run that enqueues these elements. `finals` has the outcome of each server's only dequeue, which finds none."""
    enqueues = [operation(0, "enqueue", 2 * at, 2 * at + 1, value=element) for at, element in enumerate(enqueued)]
    drain = [operation(100 + server, "dequeue", FINAL_MS, FINAL_MS + 1, end) for server, end in enumerate(finals)]
    return replace(recording([], []), history=[*enqueues, *more, *drain], models={"w": "fifo-queue"})


def random_set_run(rng):
    times = iter(rng.sample(range(200), 12))
    outcomes = ("ok",) * 8 + ("info",) * 3 + ("fail",)
    adds = [operation(n, "add", at := next(times), at + rng.randrange(40), rng.choice(outcomes), n) for n in range(3)]

    def answer(until_ms, share):
        possible = [add.value for add in adds if add.invoke_ns <= until_ms * MS and add.outcome != "fail"]
        return (*(one for one in possible if rng.random() < share), *(rng.randrange(4),) * (rng.random() < 0.02))

    reads = [operation(10 + n, "read", at, at + 20, result=answer(at + 20, 0.6)) for n, at in enumerate(times)]
    finals = [None if rng.random() < 0.05 else answer(FINAL_MS, 0.95) for _ in range(SERVERS)]
    return adds, recording([*adds, *reads[: rng.randrange(9)]], finals)


def by_definition(adds, history):
    """The anomalies of a history, and the stable latency of each element that is not lost."""
    reads = [one for one in history if one.function == "read" and one.outcome == "ok"]
    found, latencies = {"lost": set(), "unexpected": set(), "duplicated": set()}, {}
    for read in reads:
        sent = {add.value for add in adds if add.outcome != "fail" and add.invoke_ns <= read.return_ns}
        found["unexpected"] |= set(read.result) - sent
        found["duplicated"] |= {element for element in read.result if read.result.count(element) > 1}
    for add in adds:
        witnesses = [read for read in reads if add.value in read.result] + [add] * (add.outcome == "ok")
        known_ns = min((one.return_ns for one in witnesses), default=2 * FINAL_MS * MS)
        absent = [read.invoke_ns for read in reads if add.value not in read.result]
        if known_ns < FINAL_MS * MS and FINAL_MS * MS in absent:
            found["lost"].add(add.value)
        elif reads and add.value in reads[-1].result:
            latencies[add.value] = max([0, *(time_ns - known_ns for time_ns in absent)]) // MS
    return found, latencies
