"""The timeouts that lossy links explain, in a network that sends no lost message again."""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import sqrt

import numpy as np

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Requests
from splitbrain.experiments.results.harms.causes.conditions import Nodes
from splitbrain.experiments.results.harms.causes.links import LossyLinks, lossy_links
from splitbrain.experiments.results.store.harms import TOO_FEW_REPLICAS

TIMEOUTS = ("timed-out", "read-timed-out", *TOO_FEW_REPLICAS)  # of a client, a coordinator or a failure detector
MOST_MESSAGES = 10  # a request is taken to need at most so many messages, and to time out if any is lost
DEVIATIONS = 3  # chance may raise a count by so many standard deviations


def unrepaired_losses(plan: Plan, recording: Recording) -> list[LossyLinks]:
    """The run's lossy links; none if TCP sends the lost messages again, in the model or between real servers."""
    if plan.cluster.transport == "tcp" or kind_of(plan).has_containers:
        return []
    return list(lossy_links(plan, recording))


def lossy_spans(recording: Recording, losses: Sequence[LossyLinks], nodes: Nodes, requests: Requests) -> Iterator[Span]:
    """When the links between some nodes lost enough messages to explain the timeouts of their requests.

    If links lose 1%, a request times out with a chance of up to 1 - 0.99^10 = 9.6%. Of 100 requests, the loss then
    explains up to 9.6 + 3 * sqrt(9.6) + 1 = 19.8 timeouts. If there are more, it explains none of them.
    """
    on_path = [links for links in losses if links.sources & nodes and links.targets & nodes]
    changes_ns = {at_ns for links in on_path for at_ns in links.span}
    changes_ns |= {at_ns for fault in recording.faults for at_ns in (fault.injected_ns, recording.fault_end_ns(fault))}
    for span in map(Span._make, pairwise(sorted(changes_ns))):
        lost_share = max((links.share for links in on_path if links.span.cut(*span)), default=0)
        if not lost_share:
            continue
        in_span = requests.due_in(span)
        chance_of_any_loss = 1 - (1 - lost_share) ** MOST_MESSAGES
        expected_timeouts = in_span.sizes.sum() * chance_of_any_loss
        timeouts = in_span.sizes[np.isin(in_span.errors, TIMEOUTS)].sum()
        # The 1 allows for a single timeout where hardly any is expected.
        most_explained = expected_timeouts + DEVIATIONS * sqrt(expected_timeouts) + 1
        if timeouts <= most_explained:
            yield span
