"""The result of a command that ran several runs: its JSON, its test cases, and its line after an interrupt."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.pipeline.ending import decision_document, ending_of, verdict_document
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.judge.group import GroupJudgement, judgement_of
from splitbrain.experiments.results.store.errors import is_interrupt
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.terminal.output import Answer, Case, is_json_output

if TYPE_CHECKING:
    from splitbrain.experiments.results.survival.table import Survival


def judged_together(done: Sequence[Finished], *, whole: bool) -> GroupJudgement:
    """Judge the runs of a group as a whole. An incomplete group is never ok."""
    return judgement_of(((run.plan, run.summary) for run in done), is_whole=whole)


def group_cases(together: GroupJudgement) -> Iterator[Case]:
    """A test case for each expectation and claim of a group."""
    from splitbrain.experiments.results.overview.broken import unmet  # lazy: --json output needs no words
    from splitbrain.experiments.views.overview.claim_words import unmet_text

    for line in together.expected:
        named = [broken._replace(name=f'the expectation "{line.text}"') for broken in unmet([line], {})]
        yield Case(line.text, [broken.text for broken in named])
    for claim in together.claims:
        yield Case(f"claim {claim.id}", () if claim.as_declared else [unmet_text(claim)])


def survival_in(done: Sequence[Finished]) -> Survival | None:
    """The table of designs under scenarios, if these runs have one."""
    if not done or not scenario_of(done[0].plan):
        return None
    from splitbrain.experiments.results.survival.builder import survival_of  # lazy: most groups have no scenarios

    return survival_of(runs_with_summaries(done))


def table_cases(done: Sequence[Finished]) -> Iterator[Case]:
    """A test case whose output is the table of scenarios, if there is one. The cases of the runs fail."""
    if table := survival_in(done):
        from splitbrain.experiments.pipeline.scenarios import harm_table  # lazy: most groups have no scenarios
        from splitbrain.experiments.views.scenarios.markdown import group_lines

        lines = [*group_lines(table, harm_table(table)), *ending_of(done).markdown()]
        yield Case("the table of scenarios", (), output="\n".join(lines))


def run_document(run: Run) -> dict[str, Any]:
    """What `--json` prints of one run. Only that reads its requests, for the key `periods`."""
    if not is_json_output():
        return run.summary.contract()
    from splitbrain.experiments.results.periods.document import period_records  # lazy: it imports numpy

    return run.summary.contract() | {"periods": period_records(run)}


def group_document(done: Sequence[Finished], group: str, together: GroupJudgement) -> dict[str, Any]:
    """What `--json` prints of a group."""
    verdict = verdict_document(done) if is_json_output() else None
    return {
        "runs": [run_document(Run(run.plan, run.summary)) for run in done],
        "group": group,
        "expect": msgspec.to_builtins(together.expected),
        "claims": msgspec.to_builtins(together.claims),
        "ok": together.ok,
        **({"verdict": verdict} if verdict else {}),
        **(decision_document(done) if is_json_output() else {}),
    } | ({"scenarios": table.to_json()} if (table := survival_in(done)) else {})


def name_stored_runs(store: Path, group: str) -> bool:
    """Print a line that names the runs of a group. Returns whether the store has any."""
    from splitbrain.experiments.results.store.index import entries  # lazy: only an interrupt needs it
    from splitbrain.experiments.views.terminal.group_view import store_option_of  # lazy: it imports the tables

    runs = [entry.run for entry in entries(store) if entry.group == group]
    if runs:
        name = runs[0] if len(runs) == 1 else group
        print_to_stderr(f"{counted(len(runs), 'run')} stored: `splitbrain show {name}{store_option_of(store)}`")
    return bool(runs)


@contextmanager
def naming_stored_runs(store: Path, group: str) -> Iterator[None]:
    """Name the runs of a group if the block is interrupted."""
    try:
        yield
    except BaseException as error:
        if is_interrupt(error):
            name_stored_runs(store, group)
        raise


def answer_about_runs(analyse: Callable[[], Answer], store: Path, group: str) -> Answer:
    """The answer about a group's stored runs. They are named if its computation or its view is interrupted."""
    with naming_stored_runs(store, group):
        answer = analyse()
    return answer._replace(view=naming_stored_runs(store, group)(answer.view))
