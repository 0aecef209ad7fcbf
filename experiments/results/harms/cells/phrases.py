"""Puts one harm into words, for `Harm.text`.

A harm's `slot` is its `kind`, except that refusals, which are of the kind `failed`, have the slot `refused`.
"""

from collections.abc import Collection

from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.results.harms.cells.grave_phrases import grave_text
from splitbrain.experiments.results.harms.cells.user_names import singular
from splitbrain.experiments.results.harms.cells.words import (
    FEW,
    Whom,
    lengths_text,
    readers_of,
    spaced,
    whom,
)
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.results.store.harms import LESS_THROUGHPUT, Harm
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import number_text, time_text


def harm_text(harm: Harm, everyone: Collection[UserGroup], *, is_usual: bool = False) -> str:
    """The phrase for one harm, with its details.

    Args:
        everyone: all users of the run, from whom the phrase tells the harmed ones.
        is_usual: the harm needs no fault, so `throughout` already means to the end.
    """
    if harm.kind in GRAVE:
        return grave_text(harm)  # `24 writes lost`
    named = readers_of(harm.users, everyone) if harm.kind == "stale" else whom(harm.users, everyone)
    if harm.is_unknown:
        return f"too few {named.requests or 'requests'} to tell"
    when = _time_without_length(harm, is_usual=is_usual) or lengths_text(harm)
    if harm.is_total and harm.slot != "refused":
        waited = f"; {harm.waited:,} slow" if harm.waited else ""
        return spaced("no answers", named.as_receivers, when, f"({harm.count:,} {harm.slot}{waited})")

    if _has_less_throughput(harm):
        rate, usual_rate = harm.throughput_ops_s or 0, harm.usual_throughput_ops_s or 0
        rates = f"{number_text(rate)}/s instead of {number_text(usual_rate)}/s"
        text = spaced(rates, named.after_noun, when)  # `53/s instead of 232/s for 2 s`
        if harm.kind == "failed":
            text += f" ({harm.count:,} {harm.slot})"
    else:
        text = _requests_text(harm, named, when)
        if harm.kind == "slow":
            text += f": {_latencies_text(harm)}"
        elif harm.kind == "failed" and not _is_stated_as_count(harm):
            text += f" ({harm.count:,})"  # `5% fail for 30 s (90)`
    if harm.slot == "refused":
        text += f": {harm.refusal}"  # `40% refused for 2 s (48): circuit open`
    return text


def _has_less_throughput(harm: Harm) -> bool:
    """Whether a harm cost a closed loop so much throughput that its phrase states the rates."""
    if harm.usual_throughput_ops_s is None:  # an open loop
        return False
    return (harm.throughput_ops_s or 0) < LESS_THROUGHPUT * harm.usual_throughput_ops_s


def _is_stated_as_count(harm: Harm) -> bool:
    """In a closed loop, a harm's share is one of the clients' time, and would be misread as one of their requests."""
    is_closed_loop = harm.throughput_ops_s is not None
    return harm.count < FEW or is_closed_loop


def _requests_text(harm: Harm, named: Whom, when: str) -> str:
    """The harmed requests: `23% of writes in eu fail for 9 s`, `all slow in ap throughout`, `2 reads stale`."""
    requests, where = named
    share = "all" if harm.share == 1 else short_value("availability", harm.share or 0)
    if harm.count == 1:
        subject = f"1 {singular(requests or 'requests')}"
    elif _is_stated_as_count(harm):
        subject = f"{harm.count:,} {requests or 'requests'}"
    elif requests and harm.share != 1:
        subject = f"{share} of {requests}"
    else:
        subject = spaced(share, requests)
    verb = _verb(harm)
    text = spaced(subject, where, verb) if harm.kind == "failed" else spaced(subject, verb, where)
    if harm.count < FEW:  # the time between so few requests would mean little
        return text
    return f"{text} {when}"


def _time_without_length(harm: Harm, *, is_usual: bool) -> str:
    """The words that can replace a harm's length; empty if the phrase must state it."""
    if harm.is_throughout and is_usual:
        return "throughout"
    if harm.is_total:  # its length is its main number
        return ""
    if harm.lasts_to_end:
        return "to the end" if harm.bursts == 1 else ""
    return "throughout" if harm.is_throughout else ""


def _verb(harm: Harm) -> str:
    """What the requests do or are: `fail`, `fails`, `refused`, `stale` or `slow`."""
    if harm.slot != "failed":
        return harm.slot
    return "fails" if harm.count == 1 else "fail"


def _latencies_text(harm: Harm) -> str:
    """`mean 180 ms, at most 360 ms`. Runs of earlier releases stored no mean, and have the median."""
    typical = time_text(harm.mean_wait_ms or harm.wait_ms or 0)
    longest = time_text(harm.longest_wait_ms or 0)
    if typical == longest:
        return longest
    if harm.mean_wait_ms:
        return f"mean {typical}, at most {longest}"
    return f"{typical}, at most {longest}"
