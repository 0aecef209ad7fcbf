"""A *statement* is one thing that a cell of a table says, such as `outage for 2 s` or `n1 exits`."""

from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.results.store.harms import Kind

# What a statement is about, so that views can colour or filter it: the kind of a harm, or one of these.
Aspect: TypeAlias = (
    Kind
    | Literal[
        "outage",  # what the cluster lacked: `no leader with a quorum for 15 s`
        "cause",  # why a harm came, or another detail of it: `n1 is saturated`, `in the worst run, 64 writes lost`
        "exit",  # what befell a real server: `n1 exits`
        "unknown",  # `too few reads to tell`
        "untested",  # `not tested`
        "fine",  # `no impact`
        "usual",  # `stale reads as without faults`
        "waits",  # `latency 2 ms`
        "throughput",  # `96 responses/s`
        "done",  # of an operator's command: `done after 0.5 s`
        "undone",  # of a command that was not done in time: `not finished`
    ]
)


class Statement(NamedTuple):
    text: str
    aspect: Aspect
    note: str = ""  # for a footnote
    has_column: bool = False  # a block has it in its columns, and so leaves out its text
    is_of_worst_run: bool = False
