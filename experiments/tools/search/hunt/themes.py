"""The adversaries that a file chooses under `hunt: themes`, and whether they can act in it."""

from collections.abc import Sequence

from splitbrain.cluster.streams import stream
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.search.hunt.adversaries.context import AdversaryContext
from splitbrain.experiments.tools.search.hunt.adversaries.table import ADVERSARIES
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace

OF_ONE_SYSTEM = (
    "overtake",
    "entrust",
    "resettle",
    "cross_changes",
    "recall_leader",
    "retire",
    "recruit_dead",
    "remove_dead",
    "restart_newcomer",
    "take_back",
    "take_back_unheard",
    "leave_together",
    "miss_command",
    "outdate_first",
    "remove_all",
    "remove_all_apart",
    "remove_unreachable",
    "change_in_absence",
    "add_at_return",
    "recall_removed",
    "add_to_stale",
    "replace_removed",
    "replace_removed_apart",
    "change_behind_substitute",
    "undo_join",
    "fail_after_join",
    "restart_at_return",
    "change_plans",
    "replace_leaver",
    "leave_to_absent",
    "die_joining",
    "die_leaving",
    "die_replaced",
    "follow_at_once",
    "force",
    "force_without_latest",
    "force_again",
    "force_unheard",
)
"""Adversaries whose commands may name any server of the cluster."""


def names_in(line: str) -> tuple[str, ...]:
    """The adversaries of a line such as `topple + reorganise`, without duplicates."""
    return tuple(dict.fromkeys(name.strip() for name in line.split("+")))


def problem_of(name: str, space: SearchSpace, clusters: Sequence[tuple[str, ...]]) -> str | None:
    """Why a file can't have this adversary; None if it can.

    Args:
        clusters: the names of the servers in some drawn documents.
    """
    if name not in ADVERSARIES:
        return f"there is no adversary {name!r}; {did_you_mean(name, ADVERSARIES)}"
    if name in OF_ONE_SYSTEM and not space.system:
        return f"{name} is for a file with one system, not for services"
    safety_ns = space.duration_ns - space.calm_ns
    contexts = (
        AdversaryContext(space, stream(seed, "hunt", name), safety_ns, servers) for seed, servers in enumerate(clusters)
    )
    if any(step for context in contexts for step in ADVERSARIES[name](context)):
        return None
    return (
        f"{name} does nothing here: the file lacks its faults, or has too few servers or seconds; see `splitbrain "
        "list adversaries`"
    )
