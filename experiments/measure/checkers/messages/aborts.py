"""Finds the transactions that their producers consider aborted, from their calls to the transaction coordinator.

A log's own history shows only the coordinator's decisions. If a faulty coordinator commits a transaction that its
producer has aborted, that history alone looks consistent.
"""

from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.experiments.measure.checkers.messages.traffic import Name
from splitbrain.experiments.measure.recording import Recording, of_kinds


def aborted_by_producers(run: Recording) -> frozenset[Name]:
    """The transactions on a log, as (producer, epoch), whose producer requested an abort or was refused the commit.

    Args:
        run: the recording of the log's service.
    """
    included, aborted = set[tuple[str, Name]](), set[tuple[str, Name]]()  # (coordinator, transaction)
    commits: dict[int, tuple[str, Name]] = {}  # process -> its open call
    prefix = f"{run.topology.focus}/"
    for entry in of_kinds((run.whole or run).events, CallBegan, CallEnded):
        match entry.event:
            case CallBegan(
                function="include", service=coordinator, value=(int(producer), int(epoch), tuple(partitions))
            ):
                if any(str(partition).startswith(prefix) for partition in partitions):
                    included.add((coordinator, (producer, epoch)))
            case CallBegan(process, function="end", service=coordinator, value=(int(producer), int(epoch), commit, *_)):
                if commit:
                    commits[process] = coordinator, (producer, epoch)
                else:
                    aborted.add((coordinator, (producer, epoch)))
            case CallEnded(process, error=error) if process in commits:
                transaction = commits.pop(process)
                if error is not None and error.startswith("refused"):
                    aborted.add(transaction)
    return frozenset(name for _, name in included & aborted)
