"""What HTTP servers replied to the users of a harm."""

from collections.abc import Collection, Iterable, Iterator

from splitbrain.actors.real.events import HttpReplied
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.results.harms.causes.calls import called_services
from splitbrain.experiments.results.store.harms import FirstReply, Reply
from splitbrain.experiments.results.store.timeline import UserGroup

NOT_FOUND = 404


def first_replies(plan: Plan, recording: Recording) -> Iterator[FirstReply]:
    """Each client's first HTTP reply with each status to each function, in order of time."""
    for seen in of_kinds(recording.events, HttpReplied):
        event = seen.event
        assert isinstance(event, HttpReplied)
        for workload in dict.fromkeys(workload_plan.called for workload_plan in plan.workloads):
            if recording.topology.service_of(seen.node) in called_services(plan, workload):
                users = UserGroup(recording.topology.regions[seen.node], workload, event.function)
                yield FirstReply(users, event.error, Reply(status=event.status, body=event.body))


def nothing_found(replies: Iterable[FirstReply], users: Collection[UserGroup]) -> Reply | None:
    """The first 404, if the reads of these users' workloads got no other answer. A wrong path looks like that.

    A reply does not say whether it is to a read. But only a read takes a 404 for an answer, meaning "no value", so the
    reads are the functions that have a 404 without an error.
    """
    workloads = {group.workload for group in users}
    answers = [first for first in replies if first.error is None and first.users.workload in workloads]
    read_functions = {answer.users.function for answer in answers if answer.reply.status == NOT_FOUND}
    read_replies = [answer.reply for answer in answers if answer.users.function in read_functions]
    statuses = {reply.status for reply in read_replies}
    return read_replies[0] if statuses == {NOT_FOUND} else None
