"""The table of all warnings about an experiment file. There is one for each cause, whatever its messages are."""

from collections.abc import Iterable, Iterator
from enum import Enum, unique
from typing import TypeAlias

from splitbrain.experiments.define.spec.problem import Finding, Path, Problem

Named: TypeAlias = tuple[Path, str, str]
"""A path, a message, and the warning's name."""


@unique
class Warn(Enum):
    """A warning. Its value is its cause, as the reference prints it."""

    OVERRIDE = "A merged mapping keeps entries that the override does not list, or an override removes nothing."
    OTHER_RUN = "A stored file was edited, or a file is for [another revision](#defaults) of the emulator."
    IDLE_SETTING = "A setting has no effect with the other settings, on real servers, or in this command."
    SYSTEM_SETTINGS = "A system's settings don't fit each other, or its number of servers."
    ETCD_MODEL = "Raft has settings of etcd, but runs without the [model of etcd](../systems/raft.md#like-etcd)."
    ELECTION_TIMEOUT = "The election timeout is too short for the round trip to a majority."
    ROUND_TRIPS = "A round trip under `latency` is zero, overridden, or to a region without servers."
    OWN_CLASS = "A name in your class seems misspelled."
    STEP_TIMES = "A step comes too early, or does not end as written."
    IDLE_STEP = "A step does nothing, or less than it appears to, because of its settings or targets."
    SERVERS_DOWN = "A step hits servers that are down."
    AMBIGUOUS_ROLE = "A role, such as `leader`, exists in several services."
    BEYOND_FAULT_MODEL = "A fault is stronger than the system claims to survive."
    FEW_CLIENTS = "There are too few clients for the servers, or for the shares of the regions."
    FEW_KEYS = "There are too few keys for the servers, groups or partitions."
    SEPARATE_KEYS = "A workload seems meant to read what another writes, but has its own keys."
    FINAL_READS = "A workload has no final calls."
    UNCHECKED = "A checker can't check this system, or not on this fabric, or the file checks nothing."
    NO_VALUE = "An expectation names a fault or a message type that no run has, or a metric of another workload."
    FEW_RUNS = "A high percentile is computed from too few runs."

    @property
    def label(self) -> str:
        """Its name in `Problem.name`, such as `few-keys`."""
        return self.name.lower().replace("_", "-")

    def at(self, path: Path, message: str) -> Named:
        """This warning at one path."""
        return path, message, self.label

    def of(self, *found: Iterable[Finding]) -> Iterator[Named]:
        """This warning for each finding of some checks."""
        return (self.at(*finding) for findings in found for finding in findings)


def about_system(warnings: Iterable[Problem]) -> list[Problem]:
    """The warnings that a system is not what the file seems to say. They apply to searches and sweeps too."""
    names = {warning.label for warning in (Warn.ETCD_MODEL, Warn.OWN_CLASS, Warn.OTHER_RUN)}
    return [warning for warning in dict.fromkeys(warnings) if warning.name in names]
