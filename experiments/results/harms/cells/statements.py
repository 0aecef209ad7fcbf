"""What a cell says of whole runs: their failed checks, losses and doubles, their problems, and untested steps."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from splitbrain.experiments.results.harms.cells import cause_words, words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import TopicHarms
from splitbrain.experiments.results.harms.cells.phrases import grave_text
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.summary import StepRecord, Summary
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.plurals import counted

NOT_TESTED = "not tested"


def grave_statements(cell: DesignCell) -> Iterator[Statement]:
    """Each failed check, loss and doubling. A check that fails unexpectedly has its anomaly as the note."""
    for topic_harms in cell.grave_topics:
        harm = topic_harms.harm
        text = _over_seeds(topic_harms)
        note = "" if harm.is_expected else harm.anomaly
        if harm.is_unknown:
            yield Statement(text, "unknown", note)
            continue
        yield Statement(text, harm.kind, note, has_column=not harm.lacking)
        if harm.kind != "check" and (worst := topic_harms.worst):
            text = words.of_worst_run(grave_text(worst), topic_harms.seeds.worst_mark)
            yield Statement(text, "cause", has_column=True)
    for reply in dict.fromkeys(topic_harms.harm.reply for topic_harms in cell.grave_topics):
        if reply:
            yield Statement(cause_words.only_reply_text(reply), "cause", cause_words.reply_note(reply))


def _over_seeds(topic_harms: TopicHarms) -> str:
    """A count is the median, or that of the worst run. What has no count says only how many runs have it."""
    harm, seeds = topic_harms.harm, topic_harms.seeds
    if harm.kind == "check" or not harm.count:
        return grave_text(harm) + words.in_runs(topic_harms.runs, topic_harms.all_runs)
    return words.of_worst_run(grave_text(harm), None if seeds.is_common else seeds.worst_mark)


def untested_count(cases: Iterable[Sequence[Run]]) -> str:
    """What a headline adds, such as `, 2 cases not tested`; empty if all were.

    A case is the runs of one design under its schedule, or under one scenario.
    """
    untested = sum(any(summary.steps_called_untested for _, summary in runs) for runs in cases)
    return f", {counted(untested, 'case')} {NOT_TESTED}" if untested else ""


def problems(runs: Sequence[Run]) -> list[Statement]:
    """Each reason for which the harms of some runs can't be trusted."""
    runs_by_problem = Counter(_problem(summary) for _, summary in runs)
    statements = []
    for problem, run_count in runs_by_problem.items():
        if problem:
            statements.append(Statement(problem + words.in_runs(run_count, len(runs)), "unknown"))
    return statements


def _problem(summary: Summary) -> str:
    """Why a run's harms can't be trusted; empty if they can."""
    if summary.state == "failed":
        return "an error ended the run"
    if summary.state != "complete":
        return summary.state
    return "" if summary.impact else "no history"


def untested_statement(steps_by_run: Sequence[Sequence[StepRecord]]) -> Statement | None:
    """`not tested`, if some run has an untested step. Its note has the reasons and remedies of the first such run."""
    untested = [steps for steps in steps_by_run if steps]
    if not untested:
        return None
    text = NOT_TESTED + words.in_runs(len(untested), len(steps_by_run))
    return Statement(text, "untested", note=_untested_note(untested[0]))


def _untested_note(steps: Sequence[StepRecord]) -> str:
    """A footnote on why some steps of a schedule were not tested, and what to add to the file.

    Of the steps with the same outcome and remedy, it describes the first and counts the others.
    """
    steps_by_reason: dict[tuple[str, str], list[StepRecord]] = {}
    for step in steps:
        steps_by_reason.setdefault((step.outcome, step.remedy), []).append(step)
    texts = []
    for first, *others in steps_by_reason.values():
        text = first.text
        if others:
            text += f" (and {counted(len(others), 'more step')})"
        texts.append(text)
    return short_lists(". Also, ".join(texts))


def passed_checks(summaries: Sequence[Summary]) -> list[Statement]:
    """The checks that pass in every run: `check linearizable passes`, or `4 checks pass` if they are many."""
    checks = dict.fromkeys(name for summary in summaries for name in summary.verdicts)
    passed = [name for name in checks if passes_in_all(name, summaries)]
    if len(passed) < words.MOST_NAMED:
        return [Statement(f"check {name} passes", "fine") for name in passed]
    noun = "check" if len(passed) == len(checks) else "other check"
    return [Statement(f"{counted(len(passed), noun)} pass", "fine")]


def passes_in_all(check: str, summaries: Sequence[Summary]) -> bool:
    """Whether all these runs are complete, and pass a check."""
    for summary in summaries:
        verdict = summary.verdicts.get(check)
        if summary.state != "complete" or verdict is None or verdict.valid is not True:
            return False
    return True
