"""The captions of a cell: its main numbers in the fewest words, which stand beside a strip.

    the cell                                                    its captions
    no answers in eu for 3 s (180 failed); 50% of reads stale   eu down 3 s (180)
    answers: us 2 ms, eu 143 ms; 50% of reads stale (70)        eu slow 143 ms, 50% stale

The number in brackets is that of all failed and refused requests.
"""

from collections.abc import Collection, Iterator

from splitbrain.experiments.results.harms.cells.words import FEW, in_runs, short_whom, spaced
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.run import users_in
from splitbrain.experiments.results.periods.shares import Share
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, amount_text, share_text, time_text
from splitbrain.experiments.views.periods.details import TIMED_OUT
from splitbrain.experiments.views.tables.table import Caption, InShort

LEAST_BESIDE_OUTAGE_MS = 1_000  # shorter failures beside an outage are only in the total
UNSERVED = ("down", "later down", "failed", "refused")  # the kinds of captions whose users got no answer, or a refusal


def in_short(cell: Cell) -> InShort:
    """The cell must have a period."""
    captions = _captions(cell, users_in(cell.periods))
    if not captions:
        return InShort(without_captions=_without_captions(cell))
    of_unserved = [caption for caption in captions if caption.kind in UNSERVED]
    is_counted = any(caption.values == (cell.unserved,) for caption in of_unserved)
    cause = cell.cause.cause if cell.cause and of_unserved else None
    return InShort(
        captions=tuple(caption._replace(text=_with_qualifiers(caption, len(cell.periods))) for caption in captions),
        unserved=0 if is_counted else cell.unserved,
        cause=None if cause and cause.error == TIMED_OUT else cause,
    )


def _captions(cell: Cell, everyone: Collection[UserGroup]) -> list[Caption]:
    """The outage, the failures and the lost throughput. If most runs have none, slowness and stale reads too."""
    captions = list(_main_captions(cell, everyone))
    if not any(2 * caption.runs >= len(cell.periods) for caption in captions):
        captions = [*_of_answers(cell, everyone), *captions]
    if not captions and cell.after_heal:
        for caption in (*_main_captions(cell.after_heal, everyone), *_of_answers(cell.after_heal, everyone)):
            captions.append(_after_heal(caption))
    return captions


def _after_heal(caption: Caption) -> Caption:
    return caption._replace(text=f"{caption.text} after the heal", kind=f"later {caption.kind}")


def _without_captions(cell: Cell) -> str:
    if not cell.is_as_usual:
        return "no worse than usual"
    return "as usual" if cell.shares else ""


def _with_qualifiers(caption: Caption, runs: int) -> str:
    return spaced(caption.text, "to the end" if caption.lasts_to_end else "") + in_runs(caption.runs, runs)


def _main_captions(cell: Cell, everyone: Collection[UserGroup]) -> Iterator[Caption]:
    if cell.unanswered:
        time = max(cell.unanswered, key=lambda time: (time.runs, time.lengths.high_ms))
        who = "some users" if time.other_users else short_whom(time.users, everyone)
        length_ms = time.lengths.high_ms
        text = spaced(who, "down", time_text(length_ms, ROUGH))
        caption = Caption(text, "down", time.users, (length_ms,), time.runs, time.lasts_to_end)
        yield _after_heal(caption) if time.is_after_heal else caption
    for shares in (cell.unusual("failed"), cell.unusual("refused")):
        largest = max(shares, key=lambda share: share.requests, default=None)
        if largest and largest.requests >= FEW and (largest.length_ms >= LEAST_BESIDE_OUTAGE_MS or not cell.unanswered):
            yield _of_share(largest, everyone)
    for rate in cell.rates:
        users = frozenset(group for group in everyone if group.workload == rate.workload)
        length = f"for {time_text(rate.length_ms, ROUGH)}" if rate.length_ms else ""
        text = spaced(short_whom(users, everyone), amount_text(rate.ops_s, "ops/s"), length)
        yield Caption(text, "throughput", users, (rate.ops_s, rate.length_ms or 0), rate.runs, rate.lasts_to_end)


def _of_answers(cell: Cell, everyone: Collection[UserGroup]) -> Iterator[Caption]:
    """Slowness and stale reads, and failures that are too few for a main caption."""
    latency = max(cell.latencies, key=lambda latency: latency.raised_ms, default=None)
    if latency and latency.raised_ms:
        users = frozenset(group for raised in cell.latencies for group in raised.raised_users)
        text = spaced(_regions_text(users, everyone), "slow", time_text(latency.raised_ms))
        yield Caption(text, "slow", users, (latency.raised_ms,), latency.runs, latency.lasts_to_end)
    elif slow := cell.unusual("slow"):
        yield _of_share(max(slow, key=lambda share: share.requests), everyone)
    elif latency:
        yield Caption("faster", "faster", frozenset(), (), latency.runs)
    if stale := cell.above_usual("stale"):
        yield _of_share(max(stale, key=lambda share: share.requests), everyone)
    if few := [share for share in cell.unusual("failed", "refused") if share.requests < FEW]:
        yield _of_share(few[0], everyone)


def _regions_text(users: Collection[UserGroup], everyone: Collection[UserGroup]) -> str:
    """`eu, us`; empty if some of these users are in each region."""
    regions = {group.region for group in users}
    return short_whom([group for group in everyone if group.region in regions], everyone)


def _of_share(share: Share, everyone: Collection[UserGroup]) -> Caption:
    """`eu 8% fail 9.9 s`, `98% stale`, `23% slow 180 ms`, `4 failed`."""
    percent, values = share_text(share.share), (share.share, share.length_ms)
    if share.is_only_counted:
        return Caption(f"{share.requests:,} {share.kind}", share.kind, frozenset(), (share.requests,), share.runs)
    if share.kind == "slow":
        text = spaced(short_whom(share.users, everyone), percent, "slow", time_text(max(share.p50s_ms)))
        values = share.share, max(share.p50s_ms)
    elif share.kind == "stale":
        functions = {group.function for group in share.users}
        readers = [group for group in everyone if group.function in functions]
        text = spaced(short_whom(share.users, readers, noun=""), percent, "stale")
    else:
        verb = "fail" if share.kind == "failed" else "refused"
        text = spaced(short_whom(share.users, everyone), percent, verb, time_text(share.length_ms, ROUGH))
    return Caption(text, share.kind, share.users, values, share.runs, share.lasts_to_end)
