"""Cheap facts about an experiment file: the settings of all its variants, and a digest of the start of one.

`record_files.py` runs this with the last release, and `test_last_release.py` with today's code. Record again after a
change of the limits, since they decide where a digest ends.
"""

import json
from pathlib import Path

import msgspec

from splitbrain.cluster.journal import FaultHealed
from splitbrain.experiments.define.plan.real_servers import has_real_servers
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.nodes import MS, SECOND

SETTINGS = ("cluster", "system", "services", "workloads", "chaos", "final", "duration_ns", "warm_up_ns", "check")
SLICE_NS = 20 * MS
RECOVERY_NS = SECOND
MOST_MESSAGES_BEFORE_HEAL = 300_000
MOST_MESSAGES_WITHOUT_FAULTS = 20_000


def settings_in(value, path):
    """A fact for each value. Settings that are added later leave these facts true."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from settings_in(inner, f"{path}.{key}")
    elif isinstance(value, list | tuple) and any(isinstance(inner, dict) for inner in value):
        for index, inner in enumerate(value):
            yield from settings_in(inner, f"{path}[{index}]")
    else:
        yield f"{path} = {json.dumps(value).replace(str(Path.cwd()), '.')}"


def digest_of_start(plan):
    """The digest of a run until it has recovered from its first heal, or has used up its messages."""
    run = InMemoryRun(plan)
    most_messages = MOST_MESSAGES_BEFORE_HEAL if plan.chaos else MOST_MESSAGES_WITHOUT_FAULTS
    heals, record = [], run.loop.record

    def record_and_note_heal(event):
        record(event)
        if isinstance(event, FaultHealed):
            heals.append(event)

    run.loop.record = record_and_note_heal
    with run.advancing():
        run.simulator.start()
        while not (heals or run.has_ended) and run.loop.delivered < most_messages:
            run.simulator.run_until(run.loop.now_ns + SLICE_NS)
        if heals:
            run.simulator.run_until(run.loop.now_ns + RECOVERY_NS)
    if run.failure:
        raise run.failure
    end = "after a heal" if heals else "before a heal" if plan.chaos else "without faults"
    fact = f"digest = {run.loop.hexdigest()} at {run.loop.now_ns // MS} ms, {end}"
    run.simulator.release()
    return fact


def facts_of(file):
    """Programs and real servers get no digest, because it depends on the installed binaries."""
    plans = plans_of(file, Path("runs"), Changes(repeat=1)).plans
    for plan in plans:
        for key in SETTINGS:
            yield from settings_in(msgspec.to_builtins(getattr(plan, key)), key)
    if simulated := [plan for plan in plans if not has_real_servers(plan) and plan.system.name != "program"]:
        yield digest_of_start(next((plan for plan in simulated if plan.chaos), simulated[0]))
