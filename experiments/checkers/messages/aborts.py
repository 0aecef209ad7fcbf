"""The transactions that are aborted as far as their producers know, by their calls to the keeper.

A log's own history shows only the keeper's decisions. If a wrong keeper commits a transaction that its producer has
aborted, that history is consistent.
"""

from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.experiments.checkers.messages.traffic import Name
from splitbrain.experiments.recording import Recording, of_kinds


def aborted_by_producers(run: Recording) -> frozenset[Name]:
    """The transactions on a log, as (producer, life), whose producer asked to abort or was refused the commit.

    Args:
        run: the recording of the log's service.
    """
    included, aborted = set[tuple[str, Name]](), set[tuple[str, Name]]()  # (keeper, transaction)
    commits: dict[int, tuple[str, Name]] = {}  # process -> its open call
    prefix = f"{run.topology.focus}/"
    for seen in of_kinds((run.whole or run).events, CallBegan, CallEnded):
        match seen.event:
            case CallBegan(function="include", service=keeper, value=(int(producer), int(life), tuple(partitions))):
                if any(str(one).startswith(prefix) for one in partitions):
                    included.add((keeper, (producer, life)))
            case CallBegan(process, function="end", service=keeper, value=(int(producer), int(life), commit, *_)):
                if commit:
                    commits[process] = keeper, (producer, life)
                else:
                    aborted.add((keeper, (producer, life)))
            case CallEnded(process, error=error) if process in commits:
                transaction = commits.pop(process)
                if error is not None and error.startswith("refused"):
                    aborted.add(transaction)
    return frozenset(name for _, name in included & aborted)
