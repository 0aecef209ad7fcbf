"""Checks the settings that name leaders: `first_leader`, `leader_priority` and `preferred`."""

import math
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS, Settings
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.zones import zones_of
from splitbrain.chaos.fault_groups import MEMBERSHIP_CHANGES
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import chosen, placed_in_regions, profile_in, settings_within, systems_of
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.text.near_words import did_you_mean

KEYS = ("first_leader", "leader_priority", "preferred")
JITTER_MARGIN = 1.1  # round trips vary around those of the profile


class Naming(NamedTuple):
    """A setting that names leaders among the servers of one service."""

    path: Path
    settings: Settings
    names: tuple[str, ...]
    service: str
    regions: tuple[str, ...]  # of its servers
    before: int  # the number of servers in earlier services

    @property
    def key(self) -> str:
        return str(self.path[-1])

    def servers(self, name: str) -> list[int]:
        """The indexes of the servers that a name matches."""
        return [
            index
            for index, region in enumerate(self.regions)
            if name
            in (region, zones_of(self.regions)[index], f"{self.service}{index + 1}", f"n{self.before + index + 1}")
        ]


def check_leaders(file: ExperimentFile) -> Iterator[Finding]:
    """Find the names of servers and regions that don't exist, or can't lead."""
    for naming in _namings(file):
        for name in naming.names:
            servers = naming.servers(name)
            if not servers:
                known = (*(f"{naming.service}{index + 1}" for index in range(len(naming.regions))), *naming.regions)
                hint = did_you_mean(name, dict.fromkeys((*known, *zones_of(naming.regions))))
                yield naming.path, f"{name!r} is not a server or region of it; {hint}"
            elif naming.key != "preferred" and (reason := _why_never_leads(file, naming, servers)):
                yield naming.path, f"{name} can't lead: {reason}"


def short_election_timeouts(file: ExperimentFile) -> Iterator[Finding]:
    """Find timeouts that are too short for any candidate, or for a failback to an entry of `leader_priority`."""
    if (profile := profile_in(file)) is None:
        return

    def majority_rtt_ms(region: str, voters: Sequence[str]) -> float:
        trips_ms = sorted(0 if other == region else profile.rtt_ms.get(region, {}).get(other, 0) for other in voters)
        return trips_ms[len(voters) // 2]

    def remedy(rtt_ms: float) -> str:
        enough_s = math.ceil(3 * rtt_ms / 1000)
        return f"write election_timeout: {enough_s}s..{2 * enough_s}s"

    for system, regions in zip(systems_of(file).values(), placed_in_regions(file).values(), strict=True):
        if len(set(regions)) <= 1:
            continue
        for path, settings in settings_within(system.path, system.settings):
            timeout_ns = getattr(settings, "election_timeout_ns", None)
            if system.name in SYSTEMS and isinstance(timeout_ns, tuple):
                voters = regions[: getattr(settings, "voters", None)]
                rtt_ms = min(majority_rtt_ms(region, voters) for region in set(voters))
                if rtt_ms * MS >= sum(timeout_ns) / 2:
                    given = "..".join(map(duration_text, timeout_ns))
                    problem = f"{given} is too short: the votes of a majority take {rtt_ms:.0f} ms or more"
                    yield (*path, "election_timeout"), f"{problem}; {remedy(rtt_ms)}"
    for naming in _namings(file):
        if naming.key == "leader_priority" and isinstance(raft := naming.settings, RaftSettings):
            for name in naming.names:
                rtt_ms = majority_rtt_ms(naming.regions[naming.servers(name)[0]], naming.regions[: raft.voters])
                if rtt_ms * MS * JITTER_MARGIN >= raft.failback_majority_rtt_ns:
                    problem = f"the lead may never return to {name}, which is {rtt_ms:.0f} ms from a majority"
                    yield naming.path, f"{problem}; {remedy(rtt_ms)}"


def first_leaders(file: ExperimentFile, service: str) -> list[int]:
    """The indexes of the servers among which a valid file puts a service's leader before any fault; [] for any."""
    namings = (naming for naming in _namings(file) if naming.service == service and naming.key != "preferred")
    return sorted({index for naming in namings for name in naming.names[:1] for index in naming.servers(name)})


def _namings(file: ExperimentFile) -> Iterator[Naming]:
    """The settings that name leaders. A user's class may use their keys for something else, unless it extends Raft."""
    before = 0
    for service, system in systems_of(file).items():
        regions = placed_in_regions(file)[service]  # empty if the placement is invalid, which is reported elsewhere
        if regions:
            for path, settings in settings_within(system.path, system.settings):
                if not (isinstance(settings, RaftSettings) or system.name in SYSTEMS):
                    continue
                for key in KEYS:
                    if (value := getattr(settings, key, None)) is not None:
                        names = (value,) if isinstance(value, str) else value
                        yield Naming((*path, key), settings, names, service, regions, before)
        before += len(regions)


def _why_never_leads(file: ExperimentFile, naming: Naming, servers: Sequence[int]) -> str | None:
    """Why none of these servers can lead as the setting says, with the remedy; None if one can."""
    # Imported late: few files name leaders.
    from splitbrain.actors.protocols.multi_raft.ranges import first_ranges
    from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
    from splitbrain.actors.protocols.raft.base import first_configuration

    settings, count, is_first = naming.settings, len(naming.regions), naming.key == "first_leader"
    if isinstance(settings, MultiRaftSettings):
        if not is_first:
            return None
        replicas = min(settings.replicas, count)
        ranges = first_ranges(
            settings.groups, replicas, range(count), naming.regions, spread=settings.spread, scatter=settings.scatter
        )
        lacking = next((one.group for one in ranges if set(one.members).isdisjoint(servers)), None)
        return f"it has no replica of group {lacking}; raise replicas, or use leader_priority" if lacking else None
    if not isinstance(settings, RaftSettings):
        return None
    members = first_configuration(settings, count)
    if any(map(members.may_lead, servers)):
        return None
    if set(servers) <= set(members.witnesses):
        return "a witness stores no data; name another, or lower witnesses"
    if is_first or not any(chosen(step, MEMBERSHIP_CHANGES) for _, step in every_step(schedule_of(file))):
        return f"only the first {len(members.voters)} servers vote; name another, or raise voters"
    return None
