"""Saves a play as an experiment file, after checking that the file gives the digest of what was played."""

from pathlib import Path
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.order import written
from splitbrain.experiments.define.spec.parts import workloads_of
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import Trial, plan_of, title_of, try_plan
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.document import document_of
from splitbrain.experiments.tools.debug.debugger.own_code import changed_files, with_paths, write_copies
from splitbrain.experiments.tools.debug.debugger.play import Play
from splitbrain.experiments.tools.debug.debugger.play_plan import sound_checks
from splitbrain.experiments.tools.debug.debugger.target import Target
from splitbrain.experiments.tools.search.counterexample.explanation import command_row, explained
from splitbrain.experiments.tools.search.counterexample.finding import write_finding, write_plan, yaml_of
from splitbrain.experiments.tools.search.counterexample.shrink import paths
from splitbrain.experiments.tools.search.orders.checks import entry_of
from splitbrain.experiments.tools.search.orders.counterexample import duration_ns_for
from splitbrain.experiments.views.exporters.files import writing

FOLDER = "played"  # in the store
PLAYED = "Played by hand in `splitbrain ui`."
NO_DOCUMENT = "This run has no experiment file that gives its plan, so the play is saved as a plan."


class Saved(NamedTuple):
    """A saved play."""

    path: Path
    digest: str
    notes: list[str]


def save(play: Play, target: Target, folder: Path) -> Saved:
    """End a play and write its file, which is named after its digest. Raises BadRequest."""
    plan = _plan_of(play)
    play.run.run_until()
    digest, base = play.run.loop.hexdigest(), document_of(target)
    content = msgspec.to_builtins(plan) if base is None else _document(base, plan)
    if base is not None:
        content = parse(yaml_of(content), "the play").plain()  # as it will be read
    trial = try_plan(plan if base is None else plan_of(content))
    if trial.digest != digest:
        remedy = "`splitbrain run FILE --twice` shows where the system's runs differ"
        raise BadRequest(f"the play is not saved, because the same steps gave another run; {remedy}")
    path = folder / f"{Path(plan.experiment).name}-{digest[:8]}.{'json' if base is None else 'yaml'}"
    notes = [*([NO_DOCUMENT] if base is None else []), *_failures(trial)]
    header = None if base is None else _header(content, trial, path)
    with writing(path):
        folder.mkdir(parents=True, exist_ok=True)
        if changed := changed_files(plan):
            content = with_paths(content, write_copies(plan, path.with_suffix("")).get)
            notes.append(f"{changed[0]} has changed or is gone, so the file names copies of the code that was played.")
        if header is None:
            write_plan(path, content)
        else:
            write_finding(path, header, content)
    return Saved(path, digest, notes)


def _plan_of(play: Play) -> Plan:
    plan, checks = play.run.plan, sound_checks(play.run.plan, has_final=play.has_final)
    options = {name: options for name, options in plan.check_options.items() if name in checks}
    duration_ns = duration_ns_for(play.run.loop.now_ns) if plan.begins_with_order else plan.duration_ns
    order = tuple(map(play.order.by_function, play.order.taken))
    return replace(plan, order=order, duration_ns=duration_ns, check=tuple(checks), check_options=options)


def _document(base: dict[str, Any], plan: Plan) -> dict[str, Any]:
    replaced = ("order", "order_after", "record", *(("chaos", "warm_up") if plan.begins_with_order else ()))
    document = {key: value for key, value in base.items() if key not in replaced}
    document["duration"] = duration_text(plan.duration_ns)
    document["check"] = [entry_of(name, plan.check_options.get(name, {})) for name in plan.check]
    if plan.final is not None:  # that of programs may come from a check that is left out
        document["final"] = {"wait": duration_text(plan.final.wait_ns), "timeout": duration_text(plan.final.timeout_ns)}
    if plan.order_after is not None:
        document["order_after"] = plan.order_after
    for workload, part in zip(workloads_of(file_model().model_validate(base)), plan.workloads, strict=True):
        if workload.is_sized and plan.begins_with_order:  # a file with an order would have the class's default
            document = paths.replaced(document, (*workload.path, "clients"), part.settings["clients"])
    topology = topology_of(plan)
    return document | {"order": [written(step, topology) for step in plan.order or ()]}


def _header(document: dict[str, Any], trial: Trial, path: Path) -> Header:
    notes = [PLAYED]
    if "order_after" in document:
        notes.append(
            "The run begins normally. At `order_after` its schedule and workload stop, and `order` takes over."
        )
    notes += [command_row("replay", path), command_row("ui", path)]
    if not trial.violated:
        return Header(digest=trial.digest or "", notes=(*notes, ""))
    violation, *others = sorted(trial.violated)
    notes += [f"{name} failed too: {trial.reasons[name]}" for name in others]
    reason, violations = trial.reasons[violation], trial.violations.get(violation, ())
    return explained(document, violation, reason, notes=notes, violations=violations, digest=trial.digest)


def _failures(trial: Trial) -> list[str]:
    return [f"{title_of(name, reason)}: {reason}" for name, reason in trial.reasons.items()]
