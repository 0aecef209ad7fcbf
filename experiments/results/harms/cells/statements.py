"""Chooses what a cell of the table of harms says, and in which order. `phrases.py` has the words.

A cell is a list of *statements*: the problems of its runs, its harms and causes, and what goes on from earlier rows. A
*topic* is what one phrase is about, such as the failed requests, and a `TopicHarms` holds its medians over the runs. A
*caption* is the short form of a statement, which stands beside a small chart of the cell.

The topic `outage` is a time in which some users got no answers. An `Outage` is another thing: a time in which the
cluster lacked something, such as a leader.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from statistics import median
from typing import Literal, NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.results.harms.cells import cause_words, words
from splitbrain.experiments.results.harms.cells.captions import caption_of
from splitbrain.experiments.results.harms.cells.cause_extent import Extent, covering_outages, extent_of, is_brief_outage
from splitbrain.experiments.results.harms.cells.design_cell import Aspect, DesignCell
from splitbrain.experiments.results.harms.cells.medians import (
    MedianOutage,
    TopicHarms,
    median_count,
    median_harm,
    median_ongoing,
)
from splitbrain.experiments.results.harms.cells.phrases import failed_text
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.stated import WORST_EXCESS_MS, worst_failures, worst_loss, worst_outage
from splitbrain.experiments.results.harms.measure.main_cause import without_names
from splitbrain.experiments.results.harms.measure.severity import GRAVE
from splitbrain.experiments.results.store.harms import Harm, Outage, Topic
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.plurals import counted

NOT_TESTED = "not tested"
TIMED_OUT = "timed-out"
LONGEST_CAUSE = 26  # characters; a longer cause becomes a footnote


class Statement(NamedTuple):
    """A phrase of a cell. Its `aspect` says what it is about, so that views can colour or filter it."""

    text: str
    aspect: (
        Aspect
        | Literal["cause", "exit", "ongoing", "unknown", "untested", "fine", "usual", "waits", "throughput"]
        | Literal["done", "undone"]  # of an operator's command
    )
    note: str = ""  # for a footnote
    users: tuple[UserGroup, ...] = ()  # the harmed users, if it states a harm
    caption: str = ""  # the same in short, for beside a strip; checks, losses and causes have none
    has_column: bool = False  # a block shows its facts in columns; it repeats any other statement below them


class _Phrase(NamedTuple):
    """The words for some harms, before a cause or a footnote is added."""

    text: str
    harm: Harm  # the one that gives the statement its kind, users and cause
    caption: str = ""
    topic_harms: TopicHarms | None = None  # its topic, if it covers all of that


def statements_of(cell: DesignCell, *, is_whole: bool = False) -> list[Statement]:
    """All statements of a cell, in order. There is a phrase for each topic.

    With `is_whole`, a single run gets a phrase for each harm. Those have no counterparts in other runs, so no medians.
    """
    outages: Sequence[Outage]
    covering = {} if is_whole else covering_outages(cell)
    if is_whole and len(cell.run_cells) == 1:
        outages = cell.run_cells[0].outages
        phrases = _phrases_by_harm(cell)
    else:
        outages = cell.outages
        phrases = _phrases_by_topic(cell)

    statements = _problems(cell)
    if untested := untested_statement(cell):
        statements.append(untested)
    statements += _harms_and_causes(cell, phrases, outages, covering=covering)
    statements += _failed_by_lag(cell)
    statements += _rare_outage(cell)
    statements += _worst_outage(cell)
    statements += _worst_failures(cell)
    statements += _worst_losses(cell)
    statements += dict.fromkeys(_replies(cell))  # without repetitions
    statements += _exits(cell)
    statements += _first_start_losses(cell)
    statements += [_outage_statement(cell, outage) for outage in outages if outage not in covering.values()]
    statements += _prolonged(cell)
    statements += _ongoing(cell)
    return statements


def _harms_and_causes(
    cell: DesignCell, phrases: Iterable[_Phrase], outages: Sequence[Outage], *, covering: Mapping[Topic, Outage]
) -> Iterator[Statement]:
    """The statements of some phrases, each followed by its cause.

    Each cause is stated once, whichever servers it names. Of the `outages`, only the `covering` ones are stated here.
    """
    stated_causes = {without_names(outage.cause) for outage in outages}
    for phrase in phrases:
        statement, cause = _harm_statement(phrase), phrase.harm.cause
        cause_text = _cause_text(phrase.harm, is_beside_outage=bool(outages))
        if cause and cause_text and without_names(cause) not in stated_causes and not _has_brief_cause(cell, phrase):
            stated_causes.add(without_names(cause))
            share, runs = extent_of(phrase.topic_harms) if phrase.topic_harms else Extent(phrase.harm.cause_share)
            with_extent = cause_words.with_share(cause_text, share) + cell.in_runs(runs)
            if len(cause_text) > LONGEST_CAUSE:
                yield statement._replace(note=with_extent)  # only checks have another note, and they have no cause
            else:
                yield statement
                yield Statement(with_extent, "cause")
        else:
            yield statement
            if phrase.topic_harms and phrase.topic_harms.topic in covering:
                yield _outage_statement(cell, covering[phrase.topic_harms.topic], has_length=False)


def _has_brief_cause(cell: DesignCell, phrase: _Phrase) -> bool:
    """Whether a phrase's cause is an outage that explains little of it. The row of that outage states its length."""
    if phrase.topic_harms is None:
        return is_brief_outage(phrase.harm, cell.typical)
    return is_brief_outage(phrase.topic_harms.example.harm, phrase.topic_harms.example.run_cell)


def _harm_statement(phrase: _Phrase) -> Statement:
    harm = phrase.harm
    note = "" if harm.is_expected else harm.anomaly
    if harm.is_unknown:
        return Statement(phrase.text, "unknown", note, harm.users, phrase.caption)
    return Statement(phrase.text, harm.kind, note, harm.users, phrase.caption, has_column=not harm.lacking)


def untested_statement(cell: DesignCell) -> Statement | None:
    """`not tested`, if some run did not test a step. Its note has the reasons and remedies of the first such run."""
    steps_by_run = [run_cell.untested for run_cell in cell.run_cells if run_cell.untested]
    if not steps_by_run:
        return None
    text = NOT_TESTED + cell.in_runs(len(steps_by_run))
    return Statement(text, "untested", note=words.untested_note(steps_by_run[0]))


def topic_text(cell: DesignCell, topic_harms: TopicHarms) -> str:
    """The phrase on one topic of requests: `no answers in eu for 10 s in 2 of 5 runs`."""
    wording = cell.wording(topic_harms.example.run_cell)
    if topic_harms.harm.is_unknown:
        text = wording.single(topic_harms.harm)
    elif topic_harms.topic == "outage":
        text = wording.outages(outage_clauses(cell, topic_harms))
    else:
        text = wording.summed(topic_harms)
    return text + cell.in_runs(topic_harms.runs)


def outage_clauses(cell: DesignCell, outage: TopicHarms) -> Sequence[Harm]:
    """Which of a cell's one or two times without answers its phrase states.

    If nothing failed, or the outage absorbs the failures, it states both:
        `no answers in eu for 10 s, and in us for 2 s (74 failed)`
    Beside a phrase on the failures, it states the second only if that includes more users or has a longer span:
        `8% fail for 20 s (740 failed); no answers in eu for 10 s`
    """
    if cell.on("failed") is None or cell.absorbed_failures:
        return outage.clauses
    first, last = outage.clauses[0], outage.clauses[-1]
    has_more_users = set(first.users) < set(last.users)
    has_longer_span = last.longest_burst_ms > first.longest_burst_ms
    return outage.clauses if has_more_users or has_longer_span else [first]


def _phrases_by_topic(cell: DesignCell) -> Iterator[_Phrase]:
    """A phrase for each topic of requests, and one for each failed check or loss."""
    for topic_harms in cell.with_own_phrase:
        if topic_harms.topic in GRAVE:
            yield from _single_phrases(cell, topic_harms, topic_harms.clauses)
            continue
        text = topic_text(cell, topic_harms)
        harm = topic_harms.harm
        if topic_harms.topic == "outage" and cell.absorbed_failures:
            text += f" ({_absorbed_count_text(cell, topic_harms, cell.absorbed_failures)})"
            # An outage whose requests only waited is of the kind `slow`. This phrase counts failures too, and the kind
            # becomes its statement's aspect, by which views colour it.
            harm = replace(harm, kind="failed")
        yield _Phrase(text, harm, caption_of(cell, topic_harms), None if harm.is_unknown else topic_harms)


def _absorbed_count_text(cell: DesignCell, outage: TopicHarms, failures: TopicHarms) -> str:
    """`74 failed`; with their runs if these are fewer than the outage's: `74 failed in 2 of 5 runs`."""
    text = failed_text(failures)
    if failures.runs == outage.runs:
        return text
    return text + cell.in_runs(failures.runs)


def _phrases_by_harm(cell: DesignCell) -> Iterator[_Phrase]:
    """A phrase for each harm of a single run. A harm that belongs to two topics is listed once."""
    (run_cell,) = cell.run_cells
    listed: set[Harm] = set()
    for topic_harms in cell.topics:
        new_harms = [harm for harm in topic_harms.example.harms if harm not in listed]
        yield from _single_phrases(cell, topic_harms, new_harms)
        listed.update(topic_harms.example.harms)

    # A time without answers that spans several harms is stored among the sums, and no single harm shows it.
    outage = cell.on("outage")
    if outage and any(harm.is_total for harm in run_cell.sums):
        yield _Phrase(f"together, {topic_text(cell, outage)}", outage.harm)

    # Some slow harms belong to no topic, such as those that only cost throughput.
    for harm in run_cell.of_kinds("slow"):
        if harm not in listed:
            yield _Phrase(cell.wording(run_cell).single(harm), harm)


def _single_phrases(cell: DesignCell, topic_harms: TopicHarms, harms: Sequence[Harm]) -> Iterator[_Phrase]:
    for harm in harms:
        yield _Phrase(cell.wording(topic_harms.example.run_cell).single(harm) + cell.in_runs(topic_harms.runs), harm)


def _rare_outage(cell: DesignCell) -> list[Statement]:
    """`no answers for everyone for 2 s in 1 of 5 runs`, if a few runs harm users whom the cell's outage spares."""
    outage = cell.on("outage")
    if outage is None:
        return []
    harms = [harm for harm in outage.rare_clauses if (harm.length_ms or 0) >= WORST_EXCESS_MS]
    if not harms:
        return []
    text = cell.wording(outage.example.run_cell).further_outage(median_harm(harms))
    return [Statement(text + cell.in_runs(len(harms)), "cause")]


def _worst_outage(cell: DesignCell) -> list[Statement]:
    """`9 s without answers in the worst run`, if that is far longer than the median."""
    outage = cell.on("outage")
    worst = worst_outage(outage) if outage else None
    if worst is None:
        return []
    text = f"{words.length_text(worst.length_ms or 0)} without answers in the worst run"
    return [Statement(f"{text}, to the end" if worst.lasts_to_end else text, "cause", has_column=True)]


def _worst_failures(cell: DesignCell) -> list[Statement]:
    """`900 failed in the worst run`, if that is far more than the median."""
    failures = cell.on("failed")
    most_failed = worst_failures(failures) if failures else None
    if most_failed is None:
        return []
    return [Statement(f"{most_failed:,} failed in the worst run", "cause", has_column=True)]


def _worst_losses(cell: DesignCell) -> Iterator[Statement]:
    """`64 records lost in the worst run`, for each loss or doubling of which that has far more than the median."""
    for topic_harms in cell.with_own_phrase:
        if (
            topic_harms.topic in ("lost", "doubled")
            and not topic_harms.harm.is_unknown
            and (worst := worst_loss(topic_harms))
        ):
            text = f"{cell.wording(worst.run_cell).single(worst.harm)} in the worst run"
            yield Statement(text, "cause", has_column=True)


def _prolonged(cell: DesignCell) -> list[Statement]:
    """How long the cell's outage went on under later faults. Without that, a short fault would seem to cause it all."""
    lengths_ms = [length_ms for length_ms in map(_prolonged_ms, cell.run_cells) if length_ms]
    if not lengths_ms:
        return []
    text = f"{words.length_text(median(lengths_ms))} of the outage under later faults only"
    return [Statement(text + cell.in_runs(len(lengths_ms)), "cause")]


def _prolonged_ms(run_cell: RunCell) -> float:
    return sum(
        ongoing.prolonged_ms
        for ongoing in run_cell.impact.ongoing
        if ongoing.topic == "outage" and ongoing.from_rows == run_cell.rows and ongoing.row not in run_cell.rows
    )


def _ongoing(cell: DesignCell) -> list[Statement]:
    """The harms that go on from earlier rows."""
    run_cells = [run_cell for run_cell in cell.run_cells if run_cell.ongoing]
    if not run_cells:
        return []
    wording = cell.wording(run_cells[0])
    texts = [wording.ongoing(harms) + cell.in_runs(runs) for runs, harms in median_ongoing(run_cells).items()]
    return [Statement(", and ".join(texts), "ongoing", caption=f"earlier harm goes on{cell.in_runs(len(run_cells))}")]


def _cause_text(harm: Harm, *, is_beside_outage: bool) -> str:
    """A harm's cause in words; empty for an error that says no more than `fail`, or than the stated HTTP status.

    Beside an outage of the cluster even a timeout is stated, so that the outage is not taken for the cause.
    """
    if harm.cause is None or (harm.cause.error == TIMED_OUT and not is_beside_outage):
        return ""
    if harm.cause.error and _most_got_error_status(harm):
        return ""
    return cause_words.cause_text(harm.cause)


def _most_got_error_status(harm: Harm) -> bool:
    """Whether most of a harm's requests got the same HTTP status, and that is no success."""
    if harm.reply is None or 200 <= harm.reply.status < 300:
        return False
    return 2 * harm.replied > harm.count


def _replies(cell: DesignCell) -> list[Statement]:
    """What HTTP servers replied to the harmed requests of each topic."""
    statements = []
    for topic_harms in cell.topics:
        reply = topic_harms.harm.reply
        is_rare = topic_harms.harm.kind == "failed" and not topic_harms.harm.replied  # most runs got another status
        if reply and topic_harms.topic != "outage" and not is_rare:
            text = cause_words.reply_text(topic_harms.harm, reply)
            statements.append(Statement(text, "cause", note=cause_words.reply_note(reply)))
    return statements


def _exits(cell: DesignCell) -> list[Statement]:
    """The real servers that ended by themselves."""
    run_cells = [run_cell for run_cell in cell.run_cells if run_cell.exits]
    if not run_cells:
        return []
    count = median_count(sum(ended.count for ended in run_cell.exits) for run_cell in run_cells)
    text = cause_words.exits_text(cell.exits, count) + cell.in_runs(len(run_cells))
    return [Statement(text, "exit", note=cause_words.exits_note(cell.exits), caption=text)]


def _first_start_losses(cell: DesignCell) -> list[Statement]:
    """The files from a server's first start that a loss of power dropped, in the first run that has any.

    Its aspect is that of an exit, since both happen to servers and may harm no user.
    """
    losses_by_run = [run_cell.first_start_losses for run_cell in cell.run_cells if run_cell.first_start_losses]
    if not losses_by_run:
        return []
    losses = losses_by_run[0]
    text = f"{cause_words.first_start_text(losses)}{cell.in_runs(len(losses_by_run))} (no sync_at_start)"
    return [Statement(text, "exit", note=cause_words.first_start_note(losses))]


def _outage_statement(cell: DesignCell, outage: Outage, *, has_length: bool = True) -> Statement:
    """What the cluster lacked, such as a leader."""
    text = cause_words.outage_text(outage, has_length=has_length)
    if isinstance(outage, MedianOutage):
        text += cell.in_runs(outage.runs)
    return Statement(text, "outage", has_column=lacks_leader(outage))


def lacks_leader(outage: Outage) -> bool:
    """Whether no server was the leader during an outage. One that kept its role and could not write does not count."""
    return outage.kind == "no_leader" and not outage.stalled_leaders


def _problems(cell: DesignCell) -> list[Statement]:
    """Each reason for which the harms of some runs can't be trusted."""
    statements = []
    runs_by_problem = Counter(_problem(run_cell.summary) for run_cell in cell.run_cells)
    for problem, run_count in runs_by_problem.items():
        if problem:
            text = problem + cell.in_runs(run_count)
            statements.append(Statement(text, "unknown", caption=text))
    return statements


def _failed_by_lag(cell: DesignCell) -> list[Statement]:
    """The failures that the machine's lag can explain. The line below the table says when it was late."""
    counts = [sum(late_time.failed for late_time in run_cell.machine_late) for run_cell in cell.run_cells]
    harmed = [count for count in counts if count]
    if not harmed:
        return []
    text = f"{median_count(harmed):,} failed{cell.in_runs(len(harmed))}, cause unknown"
    return [Statement(text, "unknown", caption=text)]


def _problem(summary: Summary) -> str:
    """Why a run's harms can't be trusted; empty if they can."""
    if summary.state == "failed":
        return "the fabric failed"
    if summary.state != "complete":
        return summary.state
    return "" if summary.impact else "no history"


def passed_checks(summaries: Sequence[Summary]) -> list[Statement]:
    """The checks that pass in every run: `check linearizable passes`, or `4 checks pass` if they are many."""
    checks = dict.fromkeys(name for summary in summaries for name in summary.verdicts)
    passed = [name for name in checks if _passes_in_all(name, summaries)]
    if len(passed) < words.MOST_NAMED:
        return [Statement(f"check {name} passes", "fine") for name in passed]
    noun = "check" if len(passed) == len(checks) else "other check"
    return [Statement(f"{counted(len(passed), noun)} pass", "fine")]


def _passes_in_all(check: str, summaries: Sequence[Summary]) -> bool:
    for summary in summaries:
        verdict = summary.verdicts.get(check)
        if summary.state != "complete" or verdict is None or verdict.valid is not True:
            return False
    return True
