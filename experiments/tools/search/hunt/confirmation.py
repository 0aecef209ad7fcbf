"""Runs a finding's file in new processes before a hunt reports it, and names the cause if the runs differ."""

import ast
import textwrap
from pathlib import Path

from msgspec.structs import replace

from splitbrain.cluster.fabric import FabricError
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.code_digest import code_texts, named_files, syntax_of
from splitbrain.experiments.define.plan.repeatable import is_repeatable
from splitbrain.experiments.define.spec.finding_header import WIDTH, Header, header_of
from splitbrain.experiments.define.spec.stored_files import read_experiment
from splitbrain.experiments.run.fresh_runs import BY_HASHES, FreshRun, fresh_run, own_hash_seed
from splitbrain.experiments.run.trial import plan_of_drawn, try_plan
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.counterexample.finding import made_absolute, write_finding
from splitbrain.experiments.tools.search.hunt.findings import Finding

RUNS_IF_SUSPECT = 3  # for code that has sets or outside inputs, whose runs may be equal by chance
MOST_RUNS = 8


def confirmed(finding: Finding) -> Finding:
    """The finding of a simulated run, with a note if it does not repeat. Its file gets the note and a hash seed.

    Raises: BadRequest if it fails only after other runs; OSError.
    """
    path = Path(finding.file)
    document = made_absolute(read_experiment(path).plain(), path.parent.resolve())
    plan, header = plan_of_drawn(document), header_of(path.read_text("utf-8")) or Header()
    if not named_files(plan) or not is_repeatable(plan):
        return finding
    digest = header.digest or try_plan(plan).digest
    try:
        runs = _fresh_runs(plan, finding.violation, digest)
    except FabricError as error:
        return replace(finding, note=f"{finding.note} Not confirmed: {error}".strip())
    hash_seed = next((seed for seed, run in runs.items() if finding.violation in run.violated), "")
    note = _note(runs, digest, hash_seed)
    if hash_seed and header.digest:
        header = replace(header, digest=runs[hash_seed].digest or "")
    header = replace(header, hash_seed=hash_seed, notes=(*header.notes, *textwrap.wrap(note, WIDTH)))
    write_finding(path, header, document)
    if not hash_seed and _is_leak(plan, list(runs.values())):
        cause = next(iter(runs.values())).hidden_state()
        raise BadRequest(f"{finding.violation} failed in the hunt, but {path} passes with freshly loaded code: {cause}")
    return replace(finding, note=f"{finding.note} {note}".strip())


def _fresh_runs(plan: Plan, violation: str, digest: str | None) -> dict[str, FreshRun]:
    """Runs by hash seed, until one has failed and it is clear whether they repeat the run with this digest."""
    runs, has_sets = {}, _has_sets(plan)
    for hash_seed in dict.fromkeys((own_hash_seed() or "1", *map(str, range(1, MOST_RUNS + 1)))):
        run = runs[hash_seed] = fresh_run(plan, hash_seed)
        digests = {run.digest for run in runs.values()}
        is_suspect = has_sets or bool(run.inputs) or len(digests) > 1
        if not is_suspect and len(runs) == RUNS_IF_SUSPECT:
            break
        is_enough = len(runs) >= RUNS_IF_SUSPECT or not is_suspect
        is_clear = len(digests) > 1 or (digests == {digest} and is_enough)
        if is_clear and any(violation in run.violated for run in runs.values()):
            break
    return runs


def _has_sets(plan: Plan) -> bool:
    nodes = (node for text in code_texts(plan).values() for node in syntax_of(text))
    names = ("set", "frozenset", "hash")
    return any(isinstance(node, ast.Set | ast.SetComp) or getattr(node, "id", "") in names for node in nodes)


def _note(runs: dict[str, FreshRun], digest: str | None, failing_seed: str) -> str:
    """Why the runs differ, in sentences; "" if all repeat the hunt's run."""
    first, digests = next(iter(runs.values())), {run.digest for run in runs.values()}
    if failing_seed and digests == {digest}:
        return ""
    start = "" if failing_seed else f"Not confirmed: it passed in {len(runs)} new processes. "
    if first.inputs:
        return f"{start}The run does not repeat: {'. '.join(first.inputs)}."
    if len(digests) > 1:
        end = f" It fails with PYTHONHASHSEED={failing_seed}." if failing_seed else ""
        return f"{start}The run does not repeat: {BY_HASHES}.{end}"
    return f"{start}Freshly loaded code gives another run: {first.hidden_state()}."


def _is_leak(plan: Plan, runs: list[FreshRun]) -> bool:
    """Whether earlier runs explain that these have passed. A calling program may have changed an imported module."""
    if runs[0].inputs or len({run.digest for run in runs}) > 1:
        return False
    return bool(runs[0].unreadable) or code_texts(plan).keys() == named_files(plan)
