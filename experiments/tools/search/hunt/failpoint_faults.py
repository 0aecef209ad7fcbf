"""Draws the faults that hit servers at failpoints. Only the file's kinds of faults are used."""

import copy
from collections.abc import Iterator, Sequence
from random import Random
from typing import Any, NamedTuple

from splitbrain.actors.settings import MS
from splitbrain.chaos.fault import STOPS
from splitbrain.chaos.faults.power_loss import PowerLoss
from splitbrain.cluster.processes.failpoints import SEND, Call, Failpoint, path_matches
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.failpoints import Known
from splitbrain.experiments.tools.search.hunt.reached import Moment
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace
from splitbrain.experiments.tools.search.hunt.server_faults import FREE_TARGETS, TORN, FaultDraws, whole_ms_text

FAILS = {"failed_fsync": "sync", "disk_full": "write"}  # a fault -> the kind of call that it fails
SCOPES = {"majority": 2, "all": 1, "one": 1}  # which servers stop -> its weight
LAST_RESTART = 0.6  # probability that a run ends with one; it may also repair what is wrong only in memory
STOP_AFTER_ERROR = 0.7  # probability; the other tries show how a server goes on after the error
LEAD_NS = 50 * MS  # by which another server may pass a failpoint earlier


class AimedStep(NamedTuple):
    """A step, and when it has ended if it hits at once."""

    step: dict[str, Any]
    end_ns: int


class FailpointDraws:
    """Draws the steps of one run."""

    def __init__(self, space: SearchSpace, rng: Random, servers: Sequence[str], end_ns: int) -> None:
        """All steps end by `end_ns`."""
        self._rng, self._servers, self._end_ns = rng, servers, end_ns
        self._kinds = [kind for kind in space.safe if kind.target_key == "nodes" and kind.may_hit_all]
        self._times = FaultDraws([], rng, space.duration_ns - space.calm_ns, servers=len(servers), elects=False)

    def steps(self, first: Known, moment: Moment, extras: list[Known]) -> tuple[list[dict[str, Any]], list[Known]]:
        """The steps for a failpoint at a moment and then for as many extras as there is time for, and those extras."""
        last = []
        if self._rng.random() < LAST_RESTART and moment.time_ns + 2 * self._times.unit_ns < self._end_ns:
            last = list(self._last_restart(moment.node))
            self._end_ns -= self._times.unit_ns
        aimed, used = list(self._at(first.failpoint, moment, first.tries + first.extra_tries)), []
        if not aimed:
            return [], []
        for extra in extras:
            calm_ns = self._times.unit_ns * self._rng.uniform(*((1.5, 3) if len(self._servers) > 1 else (0.3, 0.6)))
            later = Moment(max(one.end_ns for one in aimed) + int(calm_ns), self._rng.choice(extra.moments).node)
            if later.time_ns + self._times.unit_ns // 2 > self._end_ns:
                break
            aimed += self._extra(extra, later)
            used.append(extra)
        return [fault.step for fault in aimed + last], used

    def _last_restart(self, node: str) -> Iterator[AimedStep]:
        """Damage may only show once servers read their files again, as with records behind a half-written one."""
        if stops := self._stops(node):
            kind, unit_ns = self._rng.choice(stops), self._times.unit_ns
            nodes = sorted((node, *self._peers(kind, node)))
            yield self._step(kind, nodes, self._end_ns - unit_ns // 10, unit_ns // 20, None)

    def _stops(self, node: str) -> list[Kind]:
        return [kind for kind in self._kinds if kind.outage in STOPS and _may_hit(kind, node)]

    def _peers(self, kind: Kind, node: str) -> list[str]:
        """The other servers that a kind may stop together with one."""
        if kind.outage not in STOPS or kind.step.get("max_affected", "all") != "all":
            return []
        return [server for server in self._servers if _may_hit(kind, server) and server != node]

    def _extra(self, known: Known, moment: Moment) -> Iterator[AimedStep]:
        """A failpoint of a recovery needs a stop before it."""
        if known.failpoint.is_recovering:
            if not (stops := self._stops(moment.node)):
                return
            yield self._step(self._rng.choice(stops), [moment.node], moment.time_ns, self._times.unit_ns // 20, None)
        yield from self._at(
            known.failpoint, moment._replace(time_ns=moment.time_ns + MS), known.tries + known.extra_tries
        )

    def _at(self, failpoint: Failpoint, moment: Moment, tries: int) -> Iterator[AimedStep]:
        kinds = [kind for kind in self._kinds if _may_hit(kind, moment.node)]
        if not (turns := _turns(kinds, failpoint, has_peers=len(self._servers) > 1)):
            return
        kind, times = self._rng.choice(turns[tries % len(turns)]), self._times
        peers = self._peers(kind, moment.node)
        scope = self._rng.choices(list(SCOPES), list(SCOPES.values()))[0] if peers else "one"
        if scope == "majority" and not failpoint.is_recovering:
            yield from self._on_majority(kind, failpoint, moment, peers)
            return
        nodes = sorted((moment.node, *peers)) if scope == "all" else [moment.node]
        lasts_ns = times.long_ns() if kind.outage == "pause" else min(times.short_ns(), times.short_ns())
        yield self._step(kind, nodes, moment.time_ns, lasts_ns, failpoint)
        if fails_calls(kind) and self._rng.random() < STOP_AFTER_ERROR:
            yield from self._after_error(
                moment.node, moment.time_ns + (0 if kind.fault_type.is_momentary else lasts_ns)
            )

    def _after_error(self, node: str, error_ns: int) -> Iterator[AimedStep]:
        """A server that has ignored an error loses data only if it stops before a later write replaces that data."""
        stops, unit_ns = self._stops(node), self._times.unit_ns
        at_ns = error_ns + self._times.short_ns() // 5
        if stops and at_ns + unit_ns // 10 < self._end_ns:
            kind = self._rng.choice([kind for kind in stops if issubclass(kind.fault_type, PowerLoss)] or stops)
            yield self._step(kind, sorted((node, *self._peers(kind, node))), at_ns, unit_ns // 20, None)

    def _on_majority(self, kind: Kind, failpoint: Failpoint, moment: Moment, peers: list[str]) -> Iterator[AimedStep]:
        """Each of a majority stops at the failpoint. They return while the others are down, who could repair them."""
        peers = self._rng.sample(peers, len(peers))
        victims, others = [moment.node, *peers[: (len(peers) + 1) // 2]], peers[(len(peers) + 1) // 2 :]
        begin_ns = max(0, moment.time_ns - LEAD_NS)
        down_ns = min(int(self._times.unit_ns * self._rng.uniform(0.5, 2)), (self._end_ns - begin_ns) // 3)
        for victim in victims:
            yield self._step(kind, [victim], begin_ns, down_ns, failpoint)
        if others:
            yield self._step(kind, sorted(others), begin_ns + down_ns, self._times.long_ns(), None)

    def _step(self, kind: Kind, nodes: list[str], at_ns: int, lasts_ns: int, failpoint: Failpoint | None) -> AimedStep:
        settings: dict[str, Any] = {"nodes": nodes if len(nodes) > 1 else nodes[0]}
        if issubclass(kind.fault_type, PowerLoss) and self._rng.random() < TORN:
            settings["lose"] = kind.settings.get("lose", "part")
        step = {key: value for key, value in copy.deepcopy(kind.with_settings(settings)).items() if key != "during"}
        left_ns = self._end_ns - at_ns
        lasts_ns = min(lasts_ns, left_ns * 3 // 4 if failpoint else left_ns)
        if failpoint is not None:
            step = {"during": _during(failpoint) | {"within": whole_ms_text(left_ns - lasts_ns)}, **step}
        if kind.fault_type.takes_down:
            step.setdefault("max_affected", "all")
        length = {} if kind.fault_type.is_momentary else {"for": whole_ms_text(lasts_ns)}
        at = duration_text(at_ns // MS * MS)
        return AimedStep({"at": at, **step, **length, "allow_empty": True}, at_ns + lasts_ns)


def _turns(kinds: list[Kind], failpoint: Failpoint, *, has_peers: bool) -> list[list[Kind]]:
    """The kinds for each try of a failpoint. A loss of power hides a half-written file, and a kill a missing sync.

    Between two sends no file changes, but what the server has checked, such as a lease, can expire in a pause.
    """
    cuts = [kind for kind in kinds if issubclass(kind.fault_type, PowerLoss)]
    kills = [kind for kind in kinds if kind.outage in STOPS and kind not in cuts]
    pauses = [kind for kind in kinds if kind.outage == "pause" and has_peers]
    errors = [kind for kind in kinds if _may_fail(kind, failpoint.call)]
    previous, call = failpoint.kinds
    first, second = (cuts, kills) if call == "sync" or previous == SEND else (kills, cuts)
    turns = (pauses, first, errors, second) if previous == call == SEND else (first, errors, second, pauses)
    return [turn for turn in turns if turn]


def fails_calls(kind: Kind) -> bool:
    """Whether a kind makes system calls return errors."""
    return kind.fault in (*FAILS, "failed_call")


def _may_fail(kind: Kind, call: Call) -> bool:
    """Whether a kind allows an error at a call. `failed_call` does at the calls that its step in the file names."""
    if kind.fault != "failed_call":
        return FAILS.get(kind.fault) == call.kind
    during = kind.step["during"]
    pattern = during.get("file") or during.get("to") or "*"
    return during["call"] == call.kind and path_matches(call.target, pattern)


def _may_hit(kind: Kind, server: str) -> bool:
    """Whether a kind names a server, or has a target that a hunt may replace by it."""
    target, _, service = str(kind.target).partition(" of ")
    if target in FREE_TARGETS:
        return not service or server.removeprefix(service).isdecimal()
    named = kind.target if isinstance(kind.target, list) else [kind.target]
    return any(server == name or server.removeprefix(name).isdecimal() for name in named)


def _during(failpoint: Failpoint) -> dict[str, Any]:
    after = {} if failpoint.previous is None else {"after": _pattern(failpoint.previous)}
    return _pattern(failpoint.call) | after


def _pattern(call: Call) -> dict[str, Any]:
    return {"call": call.kind} | ({"to" if call.kind == SEND else "file": call.target} if call.target else {})
