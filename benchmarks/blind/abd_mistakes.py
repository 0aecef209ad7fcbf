"""Mistakes in multi-writer ABD."""

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.benchmarks.blind.abd import Abd, Answer, Chosen, Copy, Phase, PhaseId, Query, Store, Tag


class CountsAnswers(Abd):
    """A majority is counted in answers, not in servers."""

    def has_majority(self, phase: Phase) -> bool:
        return len(phase.answers) >= self.majority


class TagFromQueryAlone(Abd):
    """A tag is the newest plus one, as in the paper, although this writer runs several writes at once."""

    def tag_above(self, newest: Tag) -> Tag:
        return newest[0] + 1, self.node.id


class PhaseIdsStartAgain(Abd):
    """Phases are numbered from 1 after each restart."""

    def next_phase_id(self) -> PhaseId:
        self.begun += 1
        return 0, self.begun


class CounterFromCopies(Abd):
    """After a restart, the counter is recovered from the server's copies, which may lack its last write."""

    def recover_tags(self, log: list[Chosen]) -> None:
        self.chosen = {chosen.process: chosen for chosen in log}
        self.counter = max((copy.tag[0] for copy in self.copies.values()), default=0)


class AcksKnownTagAtOnce(Abd):
    """A `Store` that changes nothing is acknowledged without waiting for the disk."""

    def on_store(self, sender: NodeId, store: Store) -> None:
        if store.copy.tag <= self.copy_of(store.copy.key).tag:
            self.node.send_unsaved(sender, Answer(store.phase, None))
        else:
            super().on_store(sender, store)


class AnswersQueryAtOnce(Abd):
    """A query writes nothing, so its answer does not wait for the disk."""

    def on_query(self, sender: NodeId, query: Query) -> None:
        self.node.send_unsaved(sender, Answer(query.phase, self.copy_of(query.key)))


class KnowsOnlyLastWrite(Abd):
    """Only a copy of a client's latest write is recognised as a duplicate."""

    def is_superseded(self, command: Command) -> bool:
        return False


class LogsOlderCopies(Abd):
    """A copy is logged before its tag is compared, although the last one in the log wins at a restart."""

    def keep(self, copy: Copy) -> None:
        self.node.append("copies", [copy])
        if copy.tag > self.copy_of(copy.key).tag:
            self.copies[copy.key] = copy


MISTAKES: tuple[type[Actor], ...] = (
    CountsAnswers,
    TagFromQueryAlone,
    PhaseIdsStartAgain,
    CounterFromCopies,
    AcksKnownTagAtOnce,
    AnswersQueryAtOnce,
    KnowsOnlyLastWrite,
    LogsOlderCopies,
)
RELEASED_CPU_S: dict[str, float | None] = {
    "CountsAnswers": 1.4,
    "TagFromQueryAlone": None,
    "PhaseIdsStartAgain": 3.6,
    "CounterFromCopies": None,
    "AcksKnownTagAtOnce": None,
    "AnswersQueryAtOnce": None,
    "KnowsOnlyLastWrite": None,
    "LogsOlderCopies": None,
}
