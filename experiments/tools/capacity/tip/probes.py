"""Simulator runs that each measure how a workload was served in one part of the run.

Results are cached in the store, so an interrupted search can continue, and another search over the same file runs only
what is new. Results of the user's code have a cache of their own, which is emptied when the search ends.
"""

import zlib
from collections.abc import Callable, Mapping
from hashlib import blake2b
from pathlib import Path
from typing import NamedTuple, TypeAlias, TypeVar

import msgspec

from splitbrain.chaos.target_resolver import plain_reason
from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.define.plan import Plan, encode
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.input_files import Snapshot
from splitbrain.experiments.results.store.inputs import keep_inputs, note_edits, standing, this_build
from splitbrain.experiments.results.store.origin import sources_hash
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.pool import ProcessDied, in_pools
from splitbrain.experiments.run.trial import run_in_memory
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.tools.capacity.tip.recovery import WorkloadCounts, served
from splitbrain.experiments.tools.capacity.tip.trigger import Window

K = TypeVar("K")
ProbeResult: TypeAlias = dict[str, WorkloadCounts]
FOLDER = "tips"


class Probe(NamedTuple):
    """A run, and the part of it that is measured."""

    plan: Plan
    stretch: Window
    trigger: str = ""  # the label of the step that must have been injected and healed before the stretch

    @property
    def name(self) -> str:
        """The cache key: equal for the same run of the same splitbrain."""
        identity = (encode(self.plan), self.stretch, sources_hash())
        return blake2b("".join(map(str, identity)).encode(), digest_size=12).hexdigest()


class _Line(msgspec.Struct, frozen=True, array_like=True):
    """One line of the cache file."""

    name: str
    answer: ProbeResult
    checksum: int  # of name and answer; older lines lack it, but they were made by other code anyway


def _checksum(name: str, answer: ProbeResult) -> int:
    return zlib.crc32(msgspec.json.encode((name, answer)))


class Probes:
    """Runs many probes at once, on all cores of this machine."""

    def __init__(
        self, store: Path, experiment: str, told: Callable[[int], None], inputs: Snapshot | None = None
    ) -> None:
        """Args:
        told: called after each run, with the number of runs so far.
        inputs: the input files, if the probes run code of the user's.
        """
        self.path = store / FOLDER / f"{experiment}{'.own' if inputs else ''}.jsonl"
        self._store, self._inputs = store, inputs
        self.notes: tuple[str, ...] = ()  # on the cached results
        self.made = 0  # the runs that were not cached
        self.on_run = told
        self.used = set[str]()  # the names of all requested probes, cached or not
        self.known = _read_cache(self.path)
        if inputs and self.path.exists():
            cached = standing(store, self.path.name, inputs, builds=[this_build()], is_finished=not self.known)
            self.notes = cached.notes("the saved search")
            if not cached.stands:
                self.known = {}
                self._write(b"", "wb")
        keep_inputs(store, self.path.name, inputs)

    def finish(self) -> None:
        """End the search, after which results of the user's code no longer stand. Raises StoreError."""
        if self._inputs:
            self._write(b"", "wb")

    def answers(self, asked: Mapping[K, Probe]) -> dict[K, ProbeResult]:
        """The result of each probe, from the cache or from a new run.

        Raises: BadRequest if a run fails; FabricError if one is lost; StoreError; KeyboardInterrupt.
        """
        names = {key: probe.name for key, probe in asked.items()}
        new = {names[key]: probe for key, probe in asked.items() if names[key] not in self.known}
        in_order = list(new)
        if new:
            for index, outcome in in_pools(_run_probe, list(new.values()), min(cores(), len(new))):
                if isinstance(outcome, ProcessDied):
                    plan = new[in_order[index]].plan
                    raise FabricError(f"the run of {plan.title} with seed {plan.seed} was lost: {outcome}")
                if isinstance(outcome, Exception):
                    raise outcome
                self._keep(in_order[index], outcome)
                self.used.add(in_order[index])
                self.on_run(len(self.used))
        self.used.update(names.values())
        return {key: self.known[name] for key, name in names.items()}

    def _keep(self, name: str, answer: ProbeResult) -> None:
        self.known[name] = answer
        self.made += 1
        note_edits(self._store, self.path.name)
        self._write(msgspec.json.encode(_Line(name, answer, _checksum(name, answer))) + b"\n", "ab")

    def _write(self, data: bytes, mode: str) -> None:
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            with self.path.open(mode) as file:
                file.write(data)
        except OSError as error:
            raise StoreError(f"{self.path} can't be written: {error.strerror or error}") from error


def _run_probe(probe: Probe) -> ProbeResult:
    """Simulate a plan. Raises BadRequest if its code fails, or if the run can't show a recovery."""
    plan = msgspec.structs.replace(probe.plan, record="history")
    ran = run_in_memory(plan, runner.controller_of(plan), with_digest=False, whole=True)
    if ran.failure is not None:
        raise BadRequest(f"a run with seed {plan.seed} failed: {ran.failed}")
    if probe.trigger:
        _check_trigger(probe, ran.recording)
    return served(plan, ran.recording, probe.stretch)


def _check_trigger(probe: Probe, recording: Recording) -> None:
    """Raises BadRequest unless the trigger was injected, and was over when the measured stretch began."""
    run = f"in a run with seed {probe.plan.seed}"
    ends_ns = [recording.fault_end_ns(fault) for fault in recording.faults if fault.step == probe.trigger]
    if not ends_ns:
        reasons = (
            "; ".join(dict.fromkeys(plain_reason(skipped) for skipped in recording.skipped)) or "the run ended first"
        )
        raise BadRequest(f"the trigger was not injected {run} ({reasons}); change its step so that it always is")
    if max(ends_ns) > probe.stretch.since_ns:
        raise BadRequest(
            f"the trigger lasts until {max(ends_ns) / 1e9:g} s {run}, and recovery is measured from "
            f"{probe.stretch.since_ns / 1e9:g} s on; give the run more time: --set duration=..."
        )


def _read_cache(path: Path) -> dict[str, ProbeResult]:
    """The cached results of earlier calls; a truncated or damaged line is skipped, so that its probe runs again."""
    cached = {}
    try:
        lines = path.read_bytes().splitlines()
    except FileNotFoundError:
        return {}
    except OSError as error:
        raise StoreError(f"{path} can't be read: {error.strerror or error}") from error
    for line in lines:
        try:
            entry = decode_json(line, _Line)
        except msgspec.DecodeError:
            continue
        if entry.checksum == _checksum(entry.name, entry.answer):
            cached[entry.name] = entry.answer
    return cached
