"""Simulator runs that each answer one question of a search, such as how a workload was served in a part of the run.

Results are cached in the store, so an interrupted search can continue, and another search over the same file runs only
what is new. Results of the user's code have a cache of their own, which is emptied when the search ends.
"""

import zlib
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from hashlib import blake2b
from pathlib import Path
from typing import Any, NamedTuple, Protocol, TypeAlias, TypeVar

import msgspec

from splitbrain.chaos.target_resolver import plain_reason
from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.define.plan import Plan, encode
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.judge.schedule import records_of
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.input_files import Snapshot
from splitbrain.experiments.results.store.inputs import keep_inputs, note_edits, standing, this_build
from splitbrain.experiments.results.store.origin import sources_hash
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.pool import ProcessDied
from splitbrain.experiments.run.trial import run_in_memory
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.tools.capacity.tip.recovery import WorkloadCounts, served
from splitbrain.experiments.tools.capacity.tip.trigger import Window
from splitbrain.experiments.tools.capacity.tip.workers import Workers

K = TypeVar("K")
ProbeResult: TypeAlias = dict[str, WorkloadCounts]
FOLDER = "tips"
NOT_AS_WRITTEN = ("skipped", "hit nobody", "never reached", "unable to hurt")
"""The outcomes that a trigger must not have. It may lie in the warm-up, since only the time after it is measured."""


class Question[A](Protocol):
    """A run whose answer, of type A, a search needs."""

    @property
    def plan(self) -> Plan: ...

    @property
    def name(self) -> str:
        """Its `cache_key`."""

    def answer(self) -> A:
        """Make the run. This is called in a worker process."""


def cache_key(plan: Plan, asked: object) -> str:
    """A name that is equal for the same question about the same run of the same splitbrain."""
    identity = (encode(plan), asked, sources_hash())
    return blake2b("".join(map(str, identity)).encode(), digest_size=12).hexdigest()


class Probe(NamedTuple):
    """A run, and the part of it that is measured."""

    plan: Plan
    stretch: Window
    trigger: str = ""  # the label of the step that must have been injected and healed before the stretch
    place: str | None = None  # that of the step, if it must also have gone as written

    @property
    def name(self) -> str:
        return cache_key(self.plan, self.stretch)

    def answer(self) -> ProbeResult:
        """Simulate the plan. Raises BadRequest if its code fails, or if the run can't show a recovery."""
        plan = msgspec.structs.replace(self.plan, record="history")
        ran = run_in_memory(plan, runner.controller_of(plan), with_digest=False, whole=True)
        if ran.failure is not None:
            raise BadRequest(f"a run with seed {plan.seed} failed: {ran.failed}")
        if self.trigger:
            _check_trigger(self, ran.recording)
        return served(plan, ran.recording, self.stretch)


class _Line(msgspec.Struct, frozen=True, array_like=True):
    """One line of the cache file."""

    name: str
    answer: msgspec.Raw
    checksum: int  # of name and answer; older lines lack it, but they were made by other code anyway


def _checksum(name: str, answer: msgspec.Raw) -> int:
    return zlib.crc32(msgspec.json.encode((name, answer)))


class Probes[A = ProbeResult]:
    """Runs many probes at once, on all cores of this machine."""

    def __init__(
        self,
        store: Path,
        experiment: str,
        told: Callable[[int], None],
        inputs: Snapshot | None = None,
        *,
        answer_type: Any = ProbeResult,
    ) -> None:
        """Args:
        told: called after each run, with the number of runs so far.
        inputs: the input files, if the probes run code of the user's.
        answer_type: A, as which the cache is decoded.
        """
        self.path = store / FOLDER / f"{experiment}{'.own' if inputs else ''}.jsonl"
        self._store, self._inputs = store, inputs
        self.notes: tuple[str, ...] = ()  # on the cached results
        self.made = 0  # the runs that were not cached
        self.on_run = told
        self.used = set[str]()  # the names of all requested probes, cached or not
        self.known: dict[str, A] = _read_cache(self.path, answer_type)
        self._workers: Workers | None = None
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

    @contextmanager
    def same_workers(self, most: int) -> Iterator[Workers]:
        """Let all calls of `answers` in this context share their processes, whose imports cost as much as a run.

        Args:
            most: how many runs may be needed at a time.
        """
        if self._workers is not None:
            yield self._workers
            return
        self._workers = Workers(_run_probe, min(cores(), most))
        try:
            yield self._workers
            self._workers.finish()
        finally:
            self._workers.close()
            self._workers = None

    def answers(self, asked: Mapping[K, Question[A]]) -> dict[K, A]:
        """The result of each probe, from the cache or from a new run.

        Raises: BadRequest if a run fails; FabricError if one is lost; StoreError; KeyboardInterrupt.
        """
        names = {key: probe.name for key, probe in asked.items()}
        new = {names[key]: probe for key, probe in asked.items() if names[key] not in self.known}
        in_order = list(new)
        with self.same_workers(len(new)) as workers:
            for index, outcome in workers.outcomes(list(new.values())):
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

    def _keep(self, name: str, answer: A) -> None:
        self.known[name] = answer
        self.made += 1
        note_edits(self._store, self.path.name)
        encoded = msgspec.Raw(msgspec.json.encode(answer))
        self._write(msgspec.json.encode(_Line(name, encoded, _checksum(name, encoded))) + b"\n", "ab")

    def _write(self, data: bytes, mode: str) -> None:
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            with self.path.open(mode) as file:
                file.write(data)
        except OSError as error:
            raise StoreError(f"{self.path} can't be written: {error.strerror or error}") from error


def _run_probe[A](probe: Question[A]) -> A:
    return probe.answer()


def _check_trigger(probe: Probe, recording: Recording) -> None:
    """Raises BadRequest unless the trigger was injected and tested, and was over when the measured stretch began."""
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
    if probe.place is None:
        return
    for record in records_of(probe.plan, recording):
        if record.place == probe.place and record.is_untested and record.outcome in NOT_AS_WRITTEN:
            raise BadRequest(f"the largest trigger was not tested {run}: {record.text}")


def _read_cache[A](path: Path, answer_type: type[A]) -> dict[str, A]:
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
            if entry.checksum == _checksum(entry.name, entry.answer):
                cached[entry.name] = decode_json(bytes(entry.answer), answer_type)
        except msgspec.DecodeError:
            continue
    return cached
