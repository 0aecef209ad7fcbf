"""Maelstrom's metrics of programs: messages per operation, and how long the elements of a set take to spread."""

from functools import partial

from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.experiments.measure.checkers.history.set_stability import (
    SHARES,
    at_shares,
    first_known,
    stable_latencies_ms,
)
from splitbrain.experiments.measure.checkers.history.sets import sets_in
from splitbrain.experiments.measure.metrics.once_per_run import once_per_run
from splitbrain.experiments.measure.metrics.sample import Metric, Sample
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.programs import COMMIT, client_messages
from splitbrain.experiments.measure.recording.services import of_workloads

STABLE = (
    "An element's stable latency lasts from when it is first acknowledged or read until the last read without it "
    "begins, at any server, and is truncated to whole ms. Elements that the last read lacks don't count. Only reads "
    "can show a delay, so a low read rate gives low values. The definition and the ranks are Jepsen's."
)


def _messages_per_op(sample: Sample) -> float | None:
    run = sample.recording
    operations = sum(operation.function != COMMIT for operation in run.history)
    return max(0, run.traffic.sent - client_messages(run)) / operations if operations else None


@once_per_run
def _stable_latencies_ms(run: Recording) -> dict[str, int]:
    names = [name for name, model in run.models.items() if model == "linearizable-set"]
    sets = sets_in(of_workloads(run.history, names), None, "stable latency")[0] if names else []
    return at_shares([ms for key_set in sets for ms in stable_latencies_ms(key_set, first_known(key_set)).values()])


def _stable_latency_ms(sample: Sample, *, share: str) -> float | None:
    return _stable_latencies_ms(sample.recording).get(share)


_metric = partial(Metric, better="lower", least=0.05, events=(ProgramFailed,), of_run=True, of_final_state=True)

PROGRAMS = (
    _metric(
        "messages_per_op",
        "count",
        "messages among programs and their services per operation, including the final phase",
        _messages_per_op,
        more="Messages from and to clients don't count, and lost ones do. A commit of offsets is part of its poll. "
        "It is `:msgs-per-op` of Maelstrom's servers.",
    ),
    *(
        _metric(
            f"stable_latency_{share}_ms",
            "ms",
            f"{share} of the time until every read of a set or broadcast includes an element",
            partial(_stable_latency_ms, share=share),
            more=STABLE,
            models=("linearizable-set",),
        )
        for share in SHARES
    ),
)
