"""A *statement* is one thing that a cell of the table of harms says, such as `no answers for 2 s` or `n1 exits`."""

from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.results.store.harms import Kind
from splitbrain.experiments.results.store.timeline import UserGroup

# What a statement is about, so that views can colour or filter it: the kind of a harm, or one of these.
Aspect: TypeAlias = (
    Kind
    | Literal[
        "outage",  # what the cluster lacked: `no leader with a quorum for 15 s`
        "cause",  # why a harm came, or another detail of it: `n1 is saturated`, `900 failed in the worst run`
        "exit",  # what befell a real server: `n1 exits`
        "ongoing",  # `earlier outage goes on for 2 s`
        "unknown",  # `too few reads to tell`
        "untested",  # `not tested`
        "fine",  # `no harm`
        "usual",  # `as without a fault`
        "waits",  # the latency without faults: `answers in 2 ms`
        "throughput",  # likewise: `throughput 96/s`
        "done",  # of an operator's command: `done after 0.5 s`
        "undone",  # of a command that was not done in time: `not finished`
    ]
)


class Statement(NamedTuple):
    text: str
    aspect: Aspect
    note: str = ""  # for a footnote
    users: tuple[UserGroup, ...] = ()  # the harmed users, if it states a harm
    caption: str = ""  # the text in short, for beside a small chart; checks, losses and causes have none
    has_column: bool = False  # a block (`blocks/`) has its numbers in columns, and so leaves out its text
