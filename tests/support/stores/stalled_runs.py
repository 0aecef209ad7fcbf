"""Repeatable stand-ins for runs on a busy machine.

The simulator pauses all servers, with whatever queues, timeouts and elections follow from that. The recording then
loses the pauses, and gets in their place what the hosts on Ray would have reported.
"""

import yaml
from msgspec.structs import replace

from splitbrain.cluster.fabric import unwatched
from splitbrain.cluster.journal import NOBODY, HostLag, NodePaused, NodeResumed
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.measure.recording.recording import HeldEvents, Observed
from splitbrain.experiments.results.impact.runs import impact_of_new_run, with_checks_and_doubles
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.run.execute import execute

FILE = {
    "name": "stalled",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "100/s", "timeout": "500ms"}},
    "duration": "6s",
    "warm_up": "1s",
    "max_affected": "all",
}
HARMLESS = {"at": "3s", "for": "2s", "clock_jump": {"nodes": "n2", "by": "1ms"}}


def stalls(begin_ms, length_ms, *, count=1, every_ms=0, nodes="all"):
    starts_ms = (begin_ms + number * every_ms for number in range(count))
    stall = {"for": f"{length_ms}ms", "pause": {"nodes": nodes}, "allow_empty": True}  # the run may end first
    return [{"at": f"{at_ms}ms", **stall} for at_ms in starts_ms]


def stalled_run(folder, stalled=(), *, chaos=(), seed=1, is_reported=True, host_lag_ms=0, **keys):
    """A stored run as if on Ray. Without `is_reported`, the system itself has stalled.

    With `host_lag_ms`, the handlers ran that late, and the machine was too small.
    """
    path = folder / "stalled.yaml"
    path.write_text(yaml.safe_dump(FILE | {"seed": seed, "chaos": [*chaos, *stalled]} | keys))
    (plan,) = unfold(load_spec(path), fabric="sim")
    finished = execute(plan, folder / "runs", group="g0", watch=unwatched)
    plan = replace(plan, fabric="ray", chaos=plan.chaos[: len(chaos)])
    recording, summary = _with_lag_for_pauses(finished.recording, is_reported), finished.summary
    if host_lag_ms:
        summary = replace(summary, too_small=True, metrics=summary.metrics | {"host_lag_p99_ms": host_lag_ms})
    impact = impact_of_new_run(finished.path, plan, recording, summary.metrics)
    steps = summary.effects.steps[: len(chaos)]
    summary = replace(summary, fabric="ray", digest=None, impact=impact, effects=replace(summary.effects, steps=steps))
    return replace(open_run(finished.path), plan=plan, summary=with_checks_and_doubles(summary))


def _with_lag_for_pauses(recording, is_reported):
    events = [observed for observed in recording.events if not isinstance(observed.event, NodePaused | NodeResumed)]
    for pause in recording.faults:
        if pause.fault == "pause" and is_reported:
            length_ns = pause.healed_ns - pause.injected_ns
            events.append(Observed(pause.healed_ns, NOBODY, HostLag("servers", ((-length_ns, 0, length_ns),))))
    events.sort(key=lambda observed: observed.time_ns)
    faults = [fault for fault in recording.faults if fault.fault != "pause"]
    return replace(recording, events=HeldEvents(events), faults=faults)
