"""What views know of a fault: the words and the look that its class declares, and what its injection did."""

from collections.abc import Iterator
from typing import Literal, TypeAlias

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.cluster.models.node_impairments import NodeImpairments

LinkMark: TypeAlias = Literal["cut", "lossy", "slow"]
"""How the picture of a cluster marks a link, from the worst to the mildest."""
ImpairmentKind: TypeAlias = Literal["block_writes", "slow_syncs", "slow_work", "change_clock"]
ActionKind: TypeAlias = LinkMark | ImpairmentKind | Literal["crash", "kill", "pause"]
ON_DISKS: tuple[ActionKind, ...] = ("block_writes", "slow_syncs")


class Wording(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """How reports and terminal output describe and draw a fault.

    Omitted fields are derived from what the fault did, or from its name.

    A string may contain the placeholders `{nodes}`, `{places}` (their regions or zones), `{detail}`, and `{rest}` (the
    detail without the nodes that it begins with). `{s}`, `{es}` and `{is}` make a verb agree with the nodes.
    """

    title: str = ""  # in tables, timelines and pictures: "{nodes} crashed"
    begins: str = ""  # the sentence for its start in a story: "{nodes} crash{es}"
    ends: str = ""  # the sentence for its end: "{nodes} resume{s}"
    noun: str = ""  # if its name is not one: "message loss"
    link_mark: LinkMark | None = None  # of all links that it lays rules on
    marks_nodes: bool = True  # whether the picture marks those of its nodes that still run
    title_has_detail: bool = False  # whether the title says all that the detail does, which is then left out


class BuiltInWording(Wording, frozen=True, kw_only=True):
    """Also the words for places that have no record of an injection, and so can't know those of a user's class.

    A title may also have `{first_half}` and `{second_half}`, of the fault's nodes, and `{ends}`, of its links:
    `at n1`, or `between n1 and n2`.
    """

    verb: str = ""  # before the target that a step names, as in "kill leader"; by default "NAME at"
    target_key: str = "nodes"  # the setting with that target
    rewords: tuple[str, str] | None = None  # a phrase of a released detail, which digests fix, and what to show instead


class Action(msgspec.Struct, frozen=True, omit_defaults=True):
    """One thing that a fault did when it was injected."""

    kind: ActionKind
    nodes: tuple[NodeId, ...]  # of links: their sources
    targets: tuple[NodeId, ...] = ()  # of links
    time_ns: int = 0  # how much longer a slow sync takes, at the median


class TimedAction(msgspec.Struct, frozen=True):
    """An action, and when it was in force, in ns since the start of the run."""

    action: Action
    begin_ns: int
    end_ns: int


def actions_of_rule(rule: LinkRule) -> Iterator[Action]:
    """The worst that a rule does to its links; nothing if it only duplicates messages or resets connections."""
    sources, targets = tuple(map(int, rule.sources)), tuple(map(int, rule.targets))  # a user's may be NumPy's
    if rule.drop:
        yield Action("cut", sources, targets)
    elif rule.loss or rule.burst_loss or rule.corrupt or rule.flap_ns:
        yield Action("lossy", sources, targets)
    elif rule.delay_ns or rule.jitter_ns or rule.drawn_delay or rule.reorder or rule.bytes_s:
        yield Action("slow", sources, targets)


def actions_of_impairments(nodes: tuple[NodeId, ...], impairments: NodeImpairments) -> Iterator[Action]:
    """What the impairments do to the speed of disks and CPUs, and to clocks."""
    nodes = tuple(map(int, nodes))
    if impairments.no_writes or impairments.no_appends:
        yield Action("block_writes", nodes)
    if impairments.fsync_extra_ns:
        yield Action("slow_syncs", nodes, time_ns=int(median_ns(impairments.fsync_extra_ns)))
    if impairments.cpu_extra_ns:
        yield Action("slow_work", nodes)
    if impairments.clock_offset_ns or impairments.clock_ppm or impairments.clock_stands:
        yield Action("change_clock", nodes)
