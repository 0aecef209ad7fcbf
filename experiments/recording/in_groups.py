"""Splits a recording by group, for systems that keep their keys in several groups."""

from collections import defaultdict

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup, RoleInGroup
from splitbrain.actors.events.logs import LogChanged
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.recording.recording import HeldEvents, Observed, Recording, of_kinds

OF_ALL = (NodeStarted, NodeStopped)
"""Events of a server that concern all of its groups."""


def has_groups(run: Recording) -> bool:
    """Whether its system has many groups."""
    return next(of_kinds(run.events, InGroup, RoleInGroup), None) is not None


def may_have_groups(run: Recording) -> bool:
    """Whether its system is one of many groups, by the events that it can emit."""
    return any(issubclass(kind, InGroup) for kind in run.system_events or ())


def is_new_group(part: Recording) -> bool:
    """Whether a group's recording is that of one which a split began, and which has had no leader yet."""
    if not may_have_groups(part) or has_groups(part):
        return False
    roles = (seen.event for seen in of_kinds(part.events, RoleChanged))
    if any(isinstance(one, RoleChanged) and one.role == "leader" for one in roles):
        return False
    return any(of_kinds(part.events, LogChanged))  # only a split writes entries without a leader


def by_group(run: Recording) -> dict[int, Recording]:
    """Group -> the recording with that group's events alone; {} for a system that is one group.

    Operations are left out, because clients address the system and not its groups.
    """
    if not has_groups(run):
        return {}
    found: dict[int, HeldEvents] = defaultdict(HeldEvents)
    shared: list[Observed] = []
    for seen in run.events:  # once for all groups, though that takes memory in long runs
        if isinstance(seen.event, InGroup):
            group = seen.event.group
            if group not in found:
                found[group] += shared
            found[group].append(Observed(seen.time_ns, seen.node, seen.event.event))
        elif isinstance(seen.event, OF_ALL):
            shared.append(seen)
            for those in found.values():
                those.append(seen)
    return {
        group: msgspec.structs.replace(run, events=found[group], history=[], abandoned=[], reach=None)
        for group in sorted(found)
    }
