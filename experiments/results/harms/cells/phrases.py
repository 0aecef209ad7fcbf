"""Puts one harm into words: for `Harm.text`, and for the cells that state a failed check, a loss or a double.

A harm's `slot` is its `kind`, except that refusals, which are of the kind `failed`, have the slot `refused`.
"""

from collections.abc import Collection

from splitbrain.experiments.results.harms.cells.user_names import singular
from splitbrain.experiments.results.harms.cells.words import FEW, Whom, readers_of, some, spaced, to_the_end, whom
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.results.store.harms import Harm
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, number_text, share_text, time_text
from splitbrain.experiments.text.plurals import counted


def harm_text(harm: Harm, everyone: Collection[UserGroup]) -> str:
    """The phrase for one harm, with its details. It tells the harmed users from `everyone`, all users of the run."""
    if harm.kind in GRAVE:
        return grave_text(harm)  # `24 writes lost`
    named = readers_of(harm.users, everyone) if harm.kind == "stale" else whom(harm.users, everyone)
    if harm.is_unknown:
        return f"too few {named.requests or 'requests'} to tell"
    when = _time_text(harm)
    if harm.is_total:
        waited = f"; {harm.waited:,} slow" if harm.waited >= FEW else ""
        counts = f"({harm.count:,} {harm.kind}{waited})" if harm.count else ""
        return spaced("outage", named.after_noun, when, counts)
    if harm.throughput_ops_s is not None:
        rates = f"{number_text(harm.throughput_ops_s)}/s instead of {number_text(harm.usual_throughput_ops_s or 0)}/s"
        return spaced(rates, named.after_noun, when)  # `53/s instead of 232/s for 2 s`

    text = _requests_text(harm, named, when)
    if harm.kind == "slow":
        text += f": {_latencies_text(harm)}"
    elif harm.kind == "failed" and not _is_stated_as_count(harm):
        text += f" ({harm.count:,})"  # `5% fail for 30 s (90)`
    if harm.slot == "refused":
        text += f": {harm.refusal}"  # `40% refused for 2 s (48): circuit open`
    return text


def grave_text(harm: Harm) -> str:
    """The phrase for a failed check, or for doubled or lost items: `2 messages duplicated`."""
    if harm.kind == "check":
        return _check_text(harm)
    if harm.kind == "doubled":
        return f"{counted(harm.count, harm.item)} duplicated"
    return _loss_text(harm)


def _check_text(harm: Harm) -> str:
    if harm.is_unknown:
        return f"check {harm.check} is unknown"
    if harm.is_expected:
        return f"check {harm.check} fails, as expected"
    return f"check {harm.check} fails"


def _loss_text(harm: Harm) -> str:
    items = counted(harm.count, harm.item)
    if harm.is_unknown:
        return f"{items} may be lost" if harm.count else f"unknown if {harm.item}s are lost"
    if harm.lacking:
        return f"{items} missing on {some(harm.lacking)}"
    if harm.is_lower_bound:
        items = f"at least {items}"
    return f"{items} overwritten concurrently" if harm.is_overwritten else f"{items} lost"


def _is_stated_as_count(harm: Harm) -> bool:
    """The share of a closed loop's failures is one of its time, and would be misread as one of its requests."""
    return harm.count < FEW or (harm.is_of_closed_loop and harm.kind == "failed")


def _requests_text(harm: Harm, named: Whom, when: str) -> str:
    """The harmed requests: `23% of writes in eu fail for 9 s`, `all slow in ap for 5 s`, `2 reads stale`."""
    requests, where = named
    share = "all" if harm.share == 1 else share_text(harm.share or 0)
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


def _time_text(harm: Harm) -> str:
    """How long a harm lasted: `for 2 s`, or `in 3 bursts, 4.8 s in all, to the end`."""
    length = time_text(harm.length_ms or 0, ROUGH)
    text = f"in {harm.bursts:,} bursts, {length} in all" if harm.bursts > 1 else f"for {length}"
    return text + to_the_end(harm.lasts_to_end)


def _verb(harm: Harm) -> str:
    """What the requests do or are: `fail`, `fails`, `refused`, `stale` or `slow`."""
    if harm.slot != "failed":
        return harm.slot
    return "fails" if harm.count == 1 else "fail"


def _latencies_text(harm: Harm) -> str:
    """The median and the longest wait: `180 ms, at most 360 ms`."""
    typical, longest = time_text(harm.wait_ms or 0), time_text(harm.longest_wait_ms or 0)
    return longest if typical == longest else f"{typical}, at most {longest}"
