"""Puts harms into words. Each phrase states figures that a query of the run's history can check.

A cell of a table has one short phrase for all harms of a *topic*, such as the failed requests. That phrase has one or
two *clauses*: for the users who were harmed longest, and for any others. Each clause is a `Harm` that sums up theirs.
A *caption* is a still shorter form, which stands beside a small chart. `show` lists the harms one by one, with details.

A harm's `slot` is its `kind`, except that refusals, which are of the kind `failed`, have the slot `refused`.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.results.harms.cells.grave_phrases import grave_text
from splitbrain.experiments.results.harms.cells.medians import TopicHarms, median_count, users_elsewhere
from splitbrain.experiments.results.harms.cells.stated import (
    NEARLY_ALL,
    has_less_throughput,
    is_about_throughput,
    is_stated_as_count,
    stated_median_ms,
    states_latencies,
    states_longest_burst,
)
from splitbrain.experiments.results.harms.cells.user_names import singular
from splitbrain.experiments.results.harms.cells.words import (
    FEW,
    Whom,
    is_patchwork,
    latency_text,
    length_text,
    lengths_text,
    or_elsewhere,
    rate_text,
    short_whom,
    some,
    spaced,
    whom,
)
from splitbrain.experiments.results.harms.measure.severity import GRAVE
from splitbrain.experiments.results.store.harms import DELIVERY, Harm, Ongoing, Topic
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.plurals import counted

READS = "reads"


class _OngoingWords(NamedTuple):
    """The words for a harm that began in an earlier row."""

    noun: str
    goes_on: str
    ends: str


GOES_ON: dict[Topic, _OngoingWords] = {
    "outage": _OngoingWords("outage", "goes on", "ends"),
    "failed": _OngoingWords("failures", "go on", "end"),
    "refused": _OngoingWords("refusals", "go on", "end"),
    "stale": _OngoingWords("stale reads", "go on", "end"),
    "slow": _OngoingWords("slowdown", "goes on", "ends"),
}


class Wording:
    """Makes the phrases for the harms of one cell.

    `outages` and `summed` word a whole topic, `single` one harm, and `caption` a topic in short.
    """

    def __init__(self, everyone: Collection[UserGroup], *, is_usual: bool = False, has_one_row: bool = True) -> None:
        """
        Args:
            everyone: all users of the run, from whom a phrase tells the harmed ones.
            is_usual: the cell states what is wrong without faults, so `throughout` already means to the end.
            has_one_row: the cell covers one step. With several, `throughout` would not say of which step.
        """
        self._everyone = everyone
        self._is_without_faults = is_usual
        self._covers_several_steps = not has_one_row and not is_usual

    def outages(self, clauses: Sequence[Harm]) -> str:
        """The phrase for the time without answers: `no answers in eu for 10 s, and for everyone for 1.6 s`."""
        first, *others = clauses
        first_receivers = self.whom(first).as_receivers
        text = spaced("no answers", first_receivers, self._outage_time(first))
        for other in others:
            receivers = self.whom(other).as_receivers
            if receivers == first_receivers:
                # Clients have the same name with and without their deliveries, so only the added users are named.
                added_users = set(other.users) - set(first.users)
                receivers = whom(added_users, self._everyone).as_receivers
            text += f", and {receivers or 'for everyone'} {self._outage_time(other)}"
        return text

    def further_outage(self, harm: Harm) -> str:
        """The phrase for a time without answers that follows one of other users: `no answers for everyone for 2 s`."""
        return f"no answers {self.whom(harm).as_receivers or 'for everyone'} {self._outage_time(harm)}"

    def summed(self, topic_harms: TopicHarms) -> str:
        """The phrase for a topic other than the time without answers, which its clauses sum up.

        Some need nothing after their clauses: `2 requests fail`, `98% of reads stale throughout`.
        """
        first = topic_harms.harm
        text = self.clauses(topic_harms.clauses)
        total = topic_harms.total
        states_total = is_stated_as_count(first) and first.count == total
        if first.slot == "failed" and not states_total:
            # `64% fail throughout (1,132 failed)`
            text += f" ({failed_text(topic_harms)})"
        elif first.slot == "refused":
            # `40% refused for 2 s (48): circuit open`, or `2 requests refused: circuit open`
            if not states_total:
                text += f" ({total:,})"
            reasons = list(dict.fromkeys(harm.refusal for harm in topic_harms.example.harms))
            text += f": {some(reasons)}"
        elif first.slot == "slow" and states_latencies(topic_harms):
            # `all slow in ap for 6 s, up to 360 ms`
            text += f", {_summed_latencies_text(topic_harms)}"
        return text

    def clauses(self, harms: Sequence[Harm], *, names_everyone: bool = False) -> str:
        """The beginning of `summed`: `23% of writes in eu fail for 9 s, and 2 other requests`.

        With `names_everyone`, it is `23% of all requests fail`, for a place where no other phrase implies that.
        """
        first, *others = harms
        text = self._clause(first)
        hits_everyone = self.whom(first) == Whom(requests="", where="")
        states_percentage = first.share != 1 and not is_stated_as_count(first)
        if names_everyone and hits_everyone and states_percentage:
            text = spaced(_share_text(first), "of all requests", _verb(first), self.time(first))
        return ", and ".join([text, *map(self._later_clause, others)])

    def single(self, harm: Harm) -> str:
        """The phrase for one harm, with its details."""
        if harm.kind in GRAVE:
            return grave_text(harm)  # `24 writes lost`
        if harm.is_unknown:
            return f"too few {self.whom(harm).requests or 'requests'} to tell"  # `too few reads to tell`
        when = self._time_without_length(harm) or lengths_text(harm)
        if harm.is_total and harm.slot != "refused":
            return self._single_outage(harm, when)  # `no answers in eu for 10 s (210 failed; 20 slow)`

        if has_less_throughput(harm):
            text = self._throughput_clause(harm, when)  # `53/s instead of 232/s for 2 s`
            if harm.kind == "failed":
                text += f" ({harm.count:,} {harm.slot})"  # `53/s instead of 232/s for 2 s (4 failed)`
        else:
            text = self._requests_clause(harm, when)  # `98% of reads stale throughout`
            if harm.kind == "slow":
                text += f": {_latencies_text(harm)}"  # `all slow in ap for 2 s: mean 190 ms, at most 360 ms`
            elif harm.kind == "failed" and not is_stated_as_count(harm):
                text += f" ({harm.count:,})"  # `5% fail for 30 s (90)`
        if harm.slot == "refused":
            text += f": {harm.refusal}"  # `40% refused for 2 s (48): circuit open`
        return text

    def caption(self, topic: Topic, harm: Harm) -> str:
        """The shortest form of a topic's phrase: `eu down 10 s`, `8% fail 9.9 s`, `98% stale`, `slow 180 ms`."""
        if harm.is_unknown:
            return "too few to tell"
        who = self._caption_users(harm)
        length = length_text(harm.length_ms or 0)
        if topic == "outage":
            text = spaced(who, "down", length)
        elif topic == "slow" and has_less_throughput(harm):
            text = spaced(who, rate_text(harm.throughput_ops_s), "for", length)
        elif is_stated_as_count(harm):
            text = f"{harm.count:,} {topic}"
        elif topic == "slow":
            text = f"slow {_typical_latency_text(harm)}"
        elif topic == "stale":
            text = spaced(who, _share_text(harm), "stale")
        else:
            text = spaced(who, _share_text(harm), _verb(harm), length)
        if harm.lasts_to_end:
            text += " to the end"
        return text

    def ongoing(self, harms: Sequence[Ongoing]) -> str:
        """The phrase for the harms that began in earlier rows and reach into this one.

        Examples: `earlier outage in eu goes on for 2 s, slowdown for 12 s`, `earlier slowdown ends after 1 s`.
        """
        topic_order = list(GOES_ON)
        are_all_over = all(harm.is_over for harm in harms)
        most_prolonged = max(harms, key=lambda harm: harm.prolonged_ms, default=None)
        clauses: list[str] = []
        for harm in sorted(harms, key=lambda harm: topic_order.index(harm.topic)):
            noun, goes_on, ends = GOES_ON[harm.topic]
            clause = spaced(noun, self._ongoing_users(harm))
            if not clauses:  # the later clauses share the verb of the first
                clause += f" {ends if are_all_over else goes_on}"
            preposition = "after" if are_all_over else "for"
            clause += f" {preposition} {length_text(harm.length_ms)}"
            if harm.is_milder:
                clause += " (milder)"
            if harm.prolonged_ms and harm is most_prolonged:
                clause += f", {_prolonged_text(harm)}"
            clauses.append(clause)
        return f"earlier {', '.join(clauses)}"

    # Who was harmed.

    def whom(self, harm: Harm) -> Whom:
        """A harm's users in words."""
        if harm.kind != "stale":
            return or_elsewhere(whom(harm.users, self._everyone), users_elsewhere(harm), self._everyone)
        workloads, where = whom(harm.users, self._readers(harm), noun="")
        readers = Whom(f"reads of {workloads}" if workloads else READS, where)
        return or_elsewhere(readers, users_elsewhere(harm), self._readers(harm))

    def _caption_users(self, harm: Harm) -> str:
        """A harm's users in the fewest words: `eu writes`."""
        if users_elsewhere(harm):
            return "some users"
        if harm.kind == "stale":  # `stale` already says that they are reads
            return short_whom(harm.users, self._readers(harm), noun="")
        return short_whom(harm.users, self._everyone)

    def _readers(self, stale: Harm) -> list[UserGroup]:
        """All who call the functions of some stale reads. Only reads can be stale, so no others need excluding."""
        read_functions = {group.function for group in stale.users}
        return [group for group in self._everyone if group.function in read_functions]

    def _ongoing_users(self, harm: Ongoing) -> str:
        """The users of an outage that goes on: `of writes in eu`.

        Other harms leave that to the earlier row, but a bare `outage` would be read as everyone's.
        """
        if harm.topic != "outage":
            return ""
        if is_patchwork(harm.users, self._everyone):
            return "of some users"
        return whom(harm.users, self._everyone).after_noun

    # How they were harmed.

    def _single_outage(self, harm: Harm, when: str) -> str:
        """One time without answers, with its requests: `no answers in eu for 10 s (210 failed; 20 slow)`."""
        counts = f"{harm.count:,} {harm.slot}"
        if harm.waited:
            counts += f"; {harm.waited:,} slow"
        return spaced("no answers", self.whom(harm).as_receivers, when, f"({counts})")

    def _clause(self, harm: Harm) -> str:
        """One clause of a summed phrase, on the throughput or on the requests."""
        if is_about_throughput(harm):
            return self._throughput_clause(harm, self.time(harm))
        return self._requests_clause(harm, self.time(harm))

    def _later_clause(self, harm: Harm) -> str:
        """A clause after the first. It only counts the requests if they are few, or if their users' name is long."""
        if is_about_throughput(harm):
            return self._clause(harm)
        if harm.count < FEW:
            return counted(harm.count, "other request")
        if is_patchwork(harm.users, self._everyone):
            return f"{counted(harm.count, 'other')} {self.time(harm)}"
        return self._clause(harm)

    def _throughput_clause(self, harm: Harm, when: str) -> str:
        """The throughput beside the usual one: `38/s instead of 96/s in eu for 6 s`."""
        rates = f"{rate_text(harm.throughput_ops_s)} instead of {rate_text(harm.usual_throughput_ops_s)}"
        return spaced(rates, self.whom(harm).after_noun, when)

    def _requests_clause(self, harm: Harm, when: str) -> str:
        """The harmed requests: `23% of writes in eu fail for 9 s`, `all slow in ap throughout`, `2 reads stale`."""
        requests, where = self.whom(harm)
        if harm.count == 1:
            subject = f"1 {singular(requests or 'requests')}"
        elif is_stated_as_count(harm):
            subject = f"{harm.count:,} {requests or 'requests'}"
        elif requests and harm.share != 1:
            subject = f"{_share_text(harm)} of {requests}"
        else:
            subject = spaced(_share_text(harm), requests)
        verb = _verb(harm)
        text = spaced(subject, where, verb) if harm.kind == "failed" else spaced(subject, verb, where)
        if harm.count < FEW:  # the time between so few requests would mean little
            return text
        return f"{text} {when}"

    # When they were harmed.

    def _time_without_length(self, harm: Harm) -> str:
        """The words that can replace a harm's length; empty if the phrase must state it. The first case holds.

        the harm                           the cell           the words
        lasts throughout                   is without faults  `throughout`
        is a time without answers          any                none, since its length is its main figure
        lasts to the end, in one span      any                `to the end`
        lasts to the end, in several       any                none
        lasts throughout its step's fault  covers one step    `throughout`
        any other                          any                none
        """
        if harm.is_throughout and self._is_without_faults:
            return "throughout"
        if harm.is_total:
            return ""
        if harm.lasts_to_end:
            return "to the end" if harm.bursts == 1 else ""
        if harm.is_throughout and not self._covers_several_steps:
            return "throughout"
        return ""

    def time(self, harm: Harm) -> str:
        """When a harm was: `throughout`, `for 4.8 s in all`. One after the heal always has its length."""
        if self.came_after_heal(harm):
            return _duration_text(harm, "after the heal")
        return self._time_without_length(harm) or _duration_text(harm)

    def came_after_heal(self, harm: Harm) -> bool:
        """Whether a harm came after what the cell calls `the heal`: that of its one step, or of all its steps."""
        if self._covers_several_steps:
            return harm.is_after_heal  # no fault of any step was active any more
        return harm.follows_heal  # the faults of its own step were healed, whatever others remained

    def _outage_time(self, harm: Harm) -> str:
        """When an outage was, with its longest span if answers came in between: `for 5 s in all, longest 2 s`."""
        if states_longest_burst(harm):
            return f"{self.time(harm)}, longest {length_text(harm.longest_burst_ms)}"
        return self.time(harm)


def harm_text(harm: Harm, everyone: Collection[UserGroup], *, is_usual: bool = False) -> str:
    """The phrase for a single harm."""
    return Wording(everyone, is_usual=is_usual).single(harm)


def failed_text(failures: TopicHarms) -> str:
    """The count of failures: `74 failed`, or `74 failed: 48 requests, 26 deliveries`.

    Deliveries of messages to a consumer are counted apart, since no client saw them fail.
    """
    requests, deliveries = requests_of_clients(failures), deliveries_of(failures)
    if not requests or not deliveries:
        return f"{failures.total:,} failed"
    noun = "delivery" if deliveries == 1 else "deliveries"
    return f"{failures.total:,} failed: {counted(requests, 'request')}, {deliveries:,} {noun}"


def requests_of_clients(topic_harms: TopicHarms) -> int:
    """The count of a topic without the deliveries of messages."""
    return median_count(in_run.total - _deliveries(in_run.harms) for in_run in topic_harms.by_run)


def deliveries_of(topic_harms: TopicHarms) -> int:
    """The count of a topic without the requests of clients."""
    return median_count(_deliveries(in_run.harms) for in_run in topic_harms.by_run)


def _deliveries(harms: Sequence[Harm]) -> int:
    """How many of these failures are deliveries of messages, and not requests of clients."""
    return sum(harm.count for harm in harms if _is_of_deliveries(harm))


def _is_of_deliveries(harm: Harm) -> bool:
    return all(group.function == DELIVERY for group in harm.users)


def _duration_text(harm: Harm, when: str = "") -> str:
    """`for 2.2 s`, or with several spans and all additions `for 4.8 s in all after the heal, to the end`."""
    in_all = "in all" if harm.bursts > 1 else ""
    text = spaced("for", length_text(harm.length_ms or 0), in_all, when)
    return f"{text}, to the end" if harm.lasts_to_end else text


def _prolonged_text(harm: Ongoing) -> str:
    """How much of an earlier harm went on under this row's fault alone, after its own fault was healed."""
    if harm.prolonged_ms >= NEARLY_ALL * harm.length_ms:
        return "now under this fault"
    return f"{length_text(harm.prolonged_ms)} of it with the earlier fault healed"


def _share_text(harm: Harm) -> str:
    """The share of the harmed requests: `23%`, or `all`."""
    return "all" if harm.share == 1 else short_value("availability", harm.share or 0)


def _verb(harm: Harm) -> str:
    """What the requests do or are: `fail`, `fails`, `refused`, `stale` or `slow`."""
    if harm.slot != "failed":
        return harm.slot
    return "fails" if harm.count == 1 else "fail"


def _typical_latency_text(harm: Harm) -> str:
    """The mean latency of a harm's requests, or the median for runs of earlier releases, which stored no mean."""
    return latency_text(harm.mean_wait_ms or harm.wait_ms or 0)


def _latencies_text(harm: Harm) -> str:
    """The latencies of a single harm: `mean 180 ms, at most 360 ms`."""
    typical = _typical_latency_text(harm)
    longest = latency_text(harm.longest_wait_ms or 0)
    if typical == longest:
        return longest
    if harm.mean_wait_ms:
        return f"mean {typical}, at most {longest}"
    return f"{typical}, at most {longest}"


def _summed_latencies_text(slow: TopicHarms) -> str:
    """The latencies of all slow harms of a cell: `up to 360 ms`, or `median 40 ms, up to 2 s`."""
    up_to = f"up to {latency_text(slow.longest_wait_ms)}"
    median_ms = stated_median_ms(slow)
    return f"median {latency_text(median_ms)}, {up_to}" if median_ms else up_to
