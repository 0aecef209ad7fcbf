"""What a cell says of a result: its problems, its harms, what goes on from earlier rows, and the causes."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.harms import cause_words, words
from splitbrain.experiments.harms.joined_outages import longest_span_ms
from splitbrain.experiments.harms.phrases import failed_text, has_less_throughput
from splitbrain.experiments.harms.result import Aspect, Result
from splitbrain.experiments.harms.seed import Seed, Shown
from splitbrain.experiments.harms.severity import GRAVE, severity
from splitbrain.experiments.store.harms import Harm, Outage
from splitbrain.experiments.store.summary import Summary
from splitbrain.experiments.store.timeline import UserGroup

NOT_TESTED = "not tested"
TIMED_OUT = "timed-out"
LONGEST_CAUSE = 26  # characters; a longer one becomes a note
IN_OUTAGES = 0.75  # of a cell's failures


class Statement(NamedTuple):
    """A phrase of a cell."""

    text: str
    aspect: Aspect | Literal["cause", "exit", "ongoing", "unknown", "untested", "fine", "usual", "waits", "throughput"]
    note: str = ""  # for a footnote
    users: tuple[UserGroup, ...] = ()  # of its harm
    caption: str = ""  # the same in short, for beside a strip; checks, losses and causes have none


class _Phrase(NamedTuple):
    text: str
    harm: Harm  # whose cause is stated
    caption: str = ""


def statements_of(result: Result, *, is_whole: bool = False) -> list[Statement]:
    """A phrase for each topic, or with `is_whole` for each harm, and then the causes."""
    outages = result.typical.outages if is_whole else result.outages
    stated_causes = {outage.cause for outage in outages}
    harms, causes = [], list(_replies(result))
    for text, harm, caption in _each_harm(result) if is_whole else _each_topic(result):
        note = "" if harm.is_expected else harm.anomaly
        if harm.cause and (cause := _cause_text(harm)) and replace(harm.cause, servers=()) not in stated_causes:
            stated_causes.add(replace(harm.cause, servers=()))
            if len(cause) > LONGEST_CAUSE:
                note = cause
            else:
                causes.append(Statement(cause, "cause"))
        harms.append(Statement(text, "unknown" if harm.is_unknown else harm.kind, note, harm.users, caption))
    # Without a harm, nothing else says how long an outage was.
    has_lengths = is_whole or not (result.typical.of_kinds("failed", "slow") or result.typical.ongoing)
    return [
        *_problems(result),
        *_machine_late(result),
        *filter(None, [untested_statement(result)]),
        *harms,
        *_spread(result),
        *dict.fromkeys(causes),
        *_exits(result),
        *_first_start_losses(result),
        *_outages(outages, has_lengths=has_lengths),
        *_prolonged(result.typical),
        *_ongoing(result),
    ]


def untested_statement(result: Result) -> Statement | None:
    """The phrase if a run did not test some step. Its note has the reasons and remedies of the first such run."""
    by_run = [seed.untested for seed in result.seeds if seed.untested]
    if not by_run:
        return None
    return Statement(NOT_TESTED + result.in_runs(len(by_run)), "untested", words.untested_note(by_run[0]))


def topic_text(result: Result, shown: Shown) -> str:
    """The phrase on one topic of requests."""
    wording = result.wording(shown.seed)
    if shown.harm.is_unknown:
        text = wording.single(shown.harm)
    elif shown.topic == "outage":
        has_share = result.on("failed") and not _failures_of_outage(result)
        text = wording.outages(_beside_share(shown.clauses) if has_share else shown.clauses)
    else:
        text = wording.summed(shown.clauses, shown.harms)
    return text + result.in_runs(shown.runs)


def _beside_share(outages: Sequence[Harm]) -> Sequence[Harm]:
    """After a share of failures, a second outage adds something only if it has more users or the longest span."""
    first, last = outages[0], outages[-1]
    if set(first.users) < set(last.users) or longest_span_ms(last.spans_ms) > longest_span_ms(first.spans_ms):
        return outages
    return [first]


def captioned(result: Result) -> list[Shown]:
    """What captions state: the time without answers, other failures, and lost throughput; or else each run's worst."""
    counted = _failures_of_outage(result)
    topics = [shown for shown in result.shown if shown.topic not in GRAVE and shown is not counted]
    chosen: list[Shown] = []
    for seed in result.seeds:
        if of_seed := [shown for shown in topics if shown.seed is seed]:
            chosen += list(filter(_needs_caption, of_seed)) or [max(of_seed, key=lambda shown: severity(shown.harm))]
    return chosen


def _needs_caption(shown: Shown) -> bool:
    if shown.topic in ("failed", "refused"):
        return shown.total >= words.FEW
    return shown.topic == "outage" or has_less_throughput(shown.harm)


def uncaptioned_failures(result: Result, shown: Shown) -> int:
    """All failed and refused requests of a run, if its last caption must count them: its captions miss some."""
    of_seed = [other for other in captioned(result) if other.seed is shown.seed]
    stated = {other.harm.slot: other.harm.count for other in reversed(of_seed) if other.harm.kind == "failed"}
    total = sum(harm.count for harm in shown.seed.of_kinds("failed"))
    return total if shown is of_seed[-1] and total > sum(stated.values()) else 0


def _caption(result: Result, shown: Shown) -> str:
    if all(shown is not other for other in captioned(result)):
        return ""
    text = result.wording(shown.seed).caption(shown.topic, shown.harm)
    if total := uncaptioned_failures(result, shown):
        text += f" ({total:,})"
    return text + result.in_runs(shown.runs)


def _failures_of_outage(result: Result) -> Shown | None:
    """The failures, if they are mostly in the stated time without answers, whose phrase then counts them."""
    outage, failures = result.on("outage"), result.on("failed")
    if outage is None or failures is None:
        return None
    if outage.runs and outage.runs != failures.runs and outage.seed is not failures.seed:
        return None
    stated_users = {group for clause in outage.clauses for group in clause.users}
    in_outages = sum(harm.count for harm in failures.harms if harm.is_total and stated_users.issuperset(harm.users))
    return failures if in_outages >= IN_OUTAGES * failures.total else None


def _each_topic(result: Result) -> Iterator[_Phrase]:
    counted = _failures_of_outage(result)
    for shown in result.shown:
        if shown.topic in GRAVE:
            yield from _listed(result, shown, shown.harms)
        elif shown.topic == "outage" and counted:
            runs = "" if counted.runs == shown.runs else result.in_runs(counted.runs) or ", some in each run"
            text = f"{topic_text(result, shown)} ({failed_text(counted.harms)}{runs})"
            yield _Phrase(text, replace(shown.harm, kind="failed"), _caption(result, shown))
        elif shown is not counted:
            yield _Phrase(topic_text(result, shown), shown.harm, _caption(result, shown))


def _each_harm(result: Result) -> Iterator[_Phrase]:
    listed: set[Harm] = set()
    for shown in result.shown:
        yield from _listed(result, shown, [harm for harm in shown.harms if harm not in listed])
        listed.update(shown.harms)
    if (outage := result.on("outage")) and any(harm.is_total for harm in outage.seed.sums):
        yield _Phrase(f"together, {topic_text(result, outage)}", outage.harm)
    for harm in result.typical.of_kinds("slow"):
        if harm not in listed:
            yield _Phrase(result.wording(result.typical).single(harm), harm)


def _listed(result: Result, shown: Shown, harms: Sequence[Harm]) -> Iterator[_Phrase]:
    for harm in harms:
        yield _Phrase(result.wording(shown.seed).single(harm) + result.in_runs(shown.runs), harm)


def _spread(result: Result) -> Iterator[Statement]:
    """The count of one run would hide a seed that fails far more requests."""
    counts = [sum(harm.count for harm in seed.harms if harm.slot == "failed") for seed in result.seeds]
    if (shown := result.on("failed")) and max(counts) >= 2 * shown.total + words.FEW:
        yield Statement(f"{max(counts):,} failed in the worst run", "cause")


def _prolonged(seed: Seed) -> Iterator[Statement]:
    """A short fault would else seem to have caused all of a long outage."""
    later = (harm for harm in seed.impact.ongoing if harm.topic == "outage" and harm.row not in seed.rows)
    if length_ms := sum(harm.prolonged_ms for harm in later if harm.from_rows == seed.rows):
        yield Statement(f"{words.length_text(length_ms)} of the outage under later faults only", "cause")


def _ongoing(result: Result) -> Iterator[Statement]:
    """As in the typical run, or else in the first in which a harm goes on."""
    seeds = [seed for seed in result.seeds if seed.ongoing]
    if not seeds:
        return
    seed, runs = result.typical if result.typical.ongoing else seeds[0], result.in_runs(len(seeds))
    yield Statement(result.wording(seed).ongoing(seed.ongoing) + runs, "ongoing", caption=f"earlier harm goes on{runs}")


def _cause_text(harm: Harm) -> str:
    """Empty for an error that says no more than `fail`, or than the status of the reply."""
    if harm.cause is None or harm.cause.error == TIMED_OUT:
        return ""
    is_status = harm.reply is not None and harm.reply.status // 100 != 2 and 2 * harm.replied > harm.count
    if harm.cause.error and is_status:
        return ""
    return cause_words.cause_text(harm.cause)


def _replies(result: Result) -> Iterator[Statement]:
    for shown in result.shown:
        if shown.topic != "outage" and (reply := shown.harm.reply):
            yield Statement(cause_words.reply_text(shown.harm, reply), "cause", cause_words.reply_note(reply))


def _exits(result: Result) -> Iterator[Statement]:
    if runs := sum(bool(seed.exits) for seed in result.seeds):
        text = cause_words.exits_text(result.exits) + result.in_runs(runs)
        yield Statement(text, "exit", cause_words.exits_note(result.exits), caption=text)


def _first_start_losses(result: Result) -> Iterator[Statement]:
    """As in the first run that has any. Like an exit, it befalls servers, and may harm no user."""
    if by_run := [seed.first_start_losses for seed in result.seeds if seed.first_start_losses]:
        text = f"{cause_words.first_start_text(by_run[0])}{result.in_runs(len(by_run))} (no sync_at_start)"
        yield Statement(text, "exit", cause_words.first_start_note(by_run[0]))


def _outages(outages: Sequence[Outage], *, has_lengths: bool) -> Iterator[Statement]:
    for outage in outages:
        yield Statement(cause_words.outage_text(outage, has_length=has_lengths), "outage")


def _problems(result: Result) -> Iterator[Statement]:
    problems = Counter(_problem(seed.summary) for seed in result.seeds)
    for problem, runs in problems.items():
        if problem:
            text = problem + result.in_runs(runs)
            yield Statement(text, "unknown", caption=text)


def _machine_late(result: Result) -> Iterator[Statement]:
    """As in the run with the most failures that the machine's lag explains."""
    by_run = [seed.machine_late for seed in result.seeds if seed.machine_late]
    if not by_run:
        return
    times = max(by_run, key=lambda of_run: sum(time.failed for time in of_run))
    runs = result.in_runs(len(by_run))
    yield Statement(cause_words.machine_late_text(times) + runs, "unknown", caption=f"machine late{runs}")


def _problem(summary: Summary) -> str:
    """Why a run's harms can't be trusted; empty if they can."""
    if summary.state == "failed":
        return "the fabric failed"
    if summary.too_small:
        return "machine too small"
    if summary.state != "complete":
        return summary.state
    return "" if summary.impact else "no history"
