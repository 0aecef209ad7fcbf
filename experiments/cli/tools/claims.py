"""`splitbrain claims`: test claims from the literature against measured runs."""

import re
import sys
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

import click

from splitbrain.cluster.fabric import fabric_session
from splitbrain.cluster.fabric_table import FABRIC_TABLE, RAY, SIMULATOR
from splitbrain.experiments.cli.tools.claims_view import print_rows
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.tools.learn.claims.judged import JudgedRow, document_of, judge_row
from splitbrain.experiments.tools.learn.claims.runs import Lost, Runs, Scope, plans_for, run, stored
from splitbrain.experiments.tools.learn.claims.table import CLAIMS, Claim
from splitbrain.experiments.views.terminal.output import (
    BAD_INPUT,
    FABRIC_FAILED,
    INTERRUPTED,
    NOT_OK,
    OK,
    Answer,
    answering,
    console,
    interrupt_on_signals,
    print_reused,
    resource_error,
    store_option,
)
from splitbrain.experiments.views.terminal.output_paths import OutputFolder
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

COURSE = "Write a course to this folder: an HTML chapter for each claim, with charts of its runs."
FABRICS = {**{name: (name,) for name in FABRIC_TABLE}, "both": (SIMULATOR, RAY)}


@click.command
@click.option("--only", metavar="CLAIMS", help="Test only these claims, by number or by a word: C03,stampede.")
@click.option("--fabric", type=click.Choice(tuple(FABRICS)), default=SIMULATOR, show_default=True)
@click.option("--seed", type=WholeNumber(0), help="The first run's seed; default: the file's.")
@click.option(
    "--full", is_flag=True, help="Run every experiment and variant of each claim with 8 seeds. This takes hours."
)
@click.option("--report", metavar="FOLDER", type=OutputFolder(), help=COURSE)
@store_option
@answering
def claims(*, only: str | None, fabric: str, seed: int | None, full: bool, report: Path | None, store: Path) -> Answer:
    """Test common claims about distributed systems, and show what was measured.

    Simulated runs of this version are reused, so the same command continues after an interruption.

    \b
    splitbrain list claims
    splitbrain claims --only C03,stampede
    splitbrain claims --only C03 --fabric both
    splitbrain claims --report course
    splitbrain claims --json > claims.json
    """
    selected = _selected(only)
    if report is not None:
        _prepare_course(selected, report)  # fail now, not after minutes of runs
    interrupt_on_signals()
    runs_by_claim, interrupted = dict[Claim, dict[str, list[Runs]]](), False
    lost = defaultdict[Claim, list[Lost]](list)
    try:
        for name in FABRICS[fabric]:
            for claim, groups, missing in _runs(selected, Scope(name, seed, full), store):
                runs_by_claim.setdefault(claim, {})[name] = groups
                lost[claim] += missing
    except KeyboardInterrupt:
        interrupted = True
    rows = [judge_row(claim, by_fabric, lost[claim]) for claim, by_fabric in runs_by_claim.items()]
    if report is not None:
        _write_course(rows, {claim.id: runs[FABRICS[fabric][0]][0] for claim, runs in runs_by_claim.items()}, report)
    return _answer(rows, total=len(selected), interrupted=interrupted)


def _answer(rows: Sequence[JudgedRow], *, total: int, interrupted: bool) -> Answer:
    ok = all(row.ok for row in rows) and not interrupted
    document, code = {"claims": [document_of(row) for row in rows], "ok": ok}, OK if ok else NOT_OK
    if lost := [run for row in rows for run in row.lost]:
        document |= {"error": f"runs lost: {len(lost)}; the first: {lost[0]}", "problems": []}
        is_resource_error = any(isinstance(run.error, StoreError) or resource_error(run.error) for run in lost)
        code = BAD_INPUT if is_resource_error else FABRIC_FAILED
    if interrupted:
        document["error"], code = "interrupted; the same command reuses the simulated runs so far", INTERRUPTED
    return Answer(document, lambda out: print_rows(out, rows, total=total), code)


def _prepare_course(selected: Sequence[Claim], folder: Path) -> None:
    """Make the folder of a course. Raises BadRequest if that can't be done, or if a page may not be written."""
    from splitbrain.experiments.tools.learn.claims.course import guard_course  # lazy: only --report needs it

    guard_course((claim.id for claim in selected), folder)
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise BadRequest(f"{folder} can't be written: {error.strerror or error}") from error


def _write_course(rows: Sequence[JudgedRow], runs: Mapping[str, Runs], folder: Path) -> None:
    from splitbrain.experiments.tools.learn.claims.course import write_course  # lazy: only --report needs it

    try:
        index = write_course(rows, {claim: stored(claim_runs) for claim, claim_runs in runs.items()}, folder)
    except OSError as error:
        raise BadRequest(f"{folder} can't be written: {error.strerror or error}") from error
    print_to_stderr(f"course: {index}")


def _selected(only: str | None) -> list[Claim]:
    """The claims that `--only` selects, by number, experiment or a word of their text. Raises BadRequest."""
    if only is None:
        return list(CLAIMS)
    words = [word.strip() for word in only.split(",") if word.strip()]
    selected = [claim for word in words for claim in _matching(word)]
    if not selected:
        raise BadRequest("--only: name a claim, such as C03 or stampede; `splitbrain list claims` shows them all")
    return list(dict.fromkeys(selected))


def _matching(word: str) -> list[Claim]:
    """The claims that match one word of `--only`. Raises BadRequest if there is none."""
    number = re.fullmatch(r"[Cc]?0*(\d+)", word)
    if number is not None:
        matches = [claim for claim in CLAIMS if claim.id == f"C{int(number[1]):02}"]
    else:
        matches = [claim for claim in CLAIMS if word.lower() in f"{claim.says} {claim.experiment}".lower()]
    if not matches:
        raise BadRequest(f"there is no claim {word!r}; `splitbrain list claims` shows them all")
    return matches


def _runs(claims: Sequence[Claim], scope: Scope, store: Path) -> Iterator[tuple[Claim, list[Runs], list[Lost]]]:
    """Each claim with the finished runs of each of its experiments, and its lost runs, on one fabric."""
    reused = total = 0
    with fabric_session(scope.fabric, None):  # Ray takes seconds to start, so all runs share one session
        for claim in claims:
            groups, lost = [], list[Lost]()
            for name, plans in plans_for(claim, scope).items():
                copied: list[Plan] = []
                progress = _progress(claim, name, len(plans), copied)
                groups.append(run(plans, store, progress, partial(_note_lost, claim, lost), on_reused=copied.append))
                reused, total = reused + len(copied), total + len(plans)
            yield claim, groups, lost
    print_reused(reused, total)


def _note_lost(claim: Claim, lost: list[Lost], run: Lost) -> None:
    """Record a lost run, and print it at once."""
    lost.append(run)
    console(sys.stderr).print(f"{claim.id} lost: {run}", soft_wrap=True)


def _progress(claim: Claim, name: str, total: int, copied: Sequence[Plan]) -> Callable[[Plan, Summary], None]:
    """A callback that prints a line after each run."""
    done, errors = 0, console(sys.stderr)

    def print_line(plan: Plan, summary: Summary) -> None:
        nonlocal done
        done += 1
        prefix = f"{claim.id} {name} on {plan.fabric} [{done + len(copied)}/{total}]"
        errors.print(f"{prefix} {plan.variant or ''} seed {plan.seed}: {summary.wall_s:.1f} s", soft_wrap=True)

    return print_line
