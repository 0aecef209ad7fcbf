"""The shell commands that a run's page suggests."""

import shlex
from pathlib import Path

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.user_class import file_ending_in
from splitbrain.experiments.define.plan.programs import is_real_time
from splitbrain.experiments.define.plan.repeatable import known_to_repeat, why_not_repeatable
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.relative_paths import file_in, files_named
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.results.store.source import Source
from splitbrain.experiments.results.store.user_code import kept_code
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.views.report.breaks import breaks
from splitbrain.experiments.views.report.run_page import Commands


def run_commands(source: Source) -> Commands:
    """Follow-up commands for a run, with paths relative to the current folder."""
    stored = source.stored
    folder, plan = near(stored.path), stored.plan
    differs = "real timing will differ" if is_real_time(plan) else "the result may differ"
    again = {
        True: "Run it again, exactly",
        None: "Run it again; exactly, if the program is unchanged and passes --twice",
        False: f"Run its plan again; {differs}",
    }[known_to_repeat(plan)]
    shown = {again: shlex.join(["splitbrain", "run", f"{folder}/{PLAN}"])}
    if plan.fabric == SIMULATOR and why_not_repeatable(plan) is None:
        shown["Step through it"] = shlex.join(["splitbrain", "ui", folder])
        moment, until = _moment(source)
        shown[f"Inspect its nodes {moment}"] = shlex.join(["splitbrain", "replay", folder, "--until", until])
        if plan.chaos:
            shown["Show what each fault caused"] = shlex.join(["splitbrain", "why", folder])
    return Commands(shown, _recording_command(stored, folder))


def _moment(source: Source) -> tuple[str, str]:
    """The moment to replay to, in words and for `--until`: the first violation, or else the middle of the run."""
    found = breaks(source)
    if not found:
        return "at a moment", f"{source.plan.duration_ns // 2_000_000}ms"
    at_us = -(-found[0].at_ns // 1_000)  # rounded up, so that the replay includes it
    return f"when {found[0].check} failed", f"{at_us / 1_000:.3f}ms"


def _is_self_contained(experiment: Path) -> bool:
    """Whether an experiment file can be run from a run's folder; files that it refers to may be missing there.

    It is not validated, since that would execute the Python files that it names.
    """
    try:
        tree, code = read_tree(experiment), kept_code(experiment.parent)
    except InvalidFile, OSError, ValueError:
        return False
    kept = [source.path for source in code.files] if code else []
    return "extends" not in tree.keys and all(
        file_ending_in(name, kept) or file_in(experiment.parent, name) or file_in(Path(), name)
        for name in files_named(tree)
    )


def _recording_command(stored: StoredRun, folder: str) -> str | None:
    """The command that runs the experiment again with this run's seed and variant and records its messages."""
    plan = stored.plan
    experiment = stored.path / EXPERIMENT
    if not experiment.is_file() or not _is_self_contained(experiment):
        return None
    words = ["splitbrain", "run", f"{folder}/{EXPERIMENT}", "--fabric", plan.fabric, "--seed", str(plan.seed)]
    words += ["--repeat", "1", *(("--variant", plan.variant) if plan.variant else ())]
    return shlex.join([*words, "--set", "record=messages"])
