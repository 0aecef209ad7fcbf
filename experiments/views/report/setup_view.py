"""How a run was set up: its plan with every default filled in, the file as it was given, versions and machine."""

import base64
from typing import Any

import msgspec

from splitbrain.chaos.schedule import names_in
from splitbrain.experiments.define.plan import Step, encode, timeline
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.parameters import parameters_of
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.recording.fault_details import shown_detail
from splitbrain.experiments.results.overview.caveats import of_recoveries
from splitbrain.experiments.results.overview.formatting import at, precise_time, recovery_text
from splitbrain.experiments.results.store import StoredRun, checksums
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.results.store.summary import StepRecord, notes_on
from splitbrain.experiments.text.decoding import decoded
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.views.report.bands import FaultImpact
from splitbrain.experiments.views.report.elements import folded, note, remark, titled
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.words import as_sentence, table

FAULTS_SHOWN = 200
FILE_BYTES = 200_000  # the most bytes of an experiment file that are shown
WELL_KNOWN = ("experiment", "variant", "fabric", "seed", "duration")  # already in the page's header


def faults_section(rows: list[FaultImpact], stored: StoredRun, steps: tuple[StepRecord, ...]) -> Markup:
    """The section on faults: what each one did, which were not injected, and the schedule's limits."""
    parts: list[Child] = []
    if not rows:
        parts.append(h("p", "No fault was injected in this run.", cls="empty"))
    else:
        parts.append(_faults(rows[:FAULTS_SHOWN]))
        workloads = workloads_of(stored.plan)
        timeout_note = of_recoveries(workloads, [row.recovery for row in rows], [row.hit for row in rows])
        if timeout_note:
            parts.append(note(as_sentence(timeout_note)))
        if len(rows) > FAULTS_SHOWN:
            parts.append(note(f"And {len(rows) - FAULTS_SHOWN:,} more, not listed here."))
    notes = notes_on(steps)
    parts += [note(short_lists(text)) for text in notes[:FAULTS_SHOWN]]
    parts += [note(as_sentence(line)) for line in timeline.limits(stored.plan)]
    return titled("Faults", parts)


def _faults(rows: list[FaultImpact]) -> Markup:
    cells: list[list[Child]] = []
    for row in rows:
        fault = row.fault
        lasted = "until the end" if fault.healed_ns is None else precise_time(fault.healed_ns - fault.injected_ns)
        name, detail = (fault.fault, remark(fault.step)), h("span", shown_detail(fault), cls="nodes")
        counts = (f"{row.hit.messages:,}", f"{row.hit.operations:,}", f"{row.hit.nodes:,}")
        cells.append([name, detail, at(fault.injected_ns), lasted, recovery_text(row.recovery), *counts])
    head = ["fault", "what it did", "at", "for", "recovery", "messages hit", "unanswered", "nodes down"]
    caption = "Recovery: from the injection until operations succeeded again and kept succeeding. "
    caption += "Messages hit: dropped, delayed, duplicated or corrupted. "
    caption += "Unanswered: operations during the fault that got no response, or an error such as busy."
    return table(head, cells, figures=2, caption=caption)


def plan_section(stored: StoredRun) -> Markup:
    """The resolved plan: with a file's keys, as JSON to save, and the original file."""
    data = base64.b64encode(encode(stored.plan)).decode()
    save = h("a", "Save plan.json", href=f"data:application/json;base64,{data}", download="plan.json")
    anywhere = (save, " and run it anywhere: ", h("code", "splitbrain run plan.json"), ".")
    about = "Every setting of this run with defaults filled in, except those that are none. "
    plan = msgspec.json.format(msgspec.json.encode(stored.plan), indent=2).decode()
    return titled(
        "Plan",
        h("p", about, anywhere, cls="lead"),
        h("div", [_group(name, rows) for name, rows in _groups(stored).items()], cls="groups"),
        file_given(stored),
        folded("plan.json", h("pre", plan, tabindex="0")),
    )


def _groups(stored: StoredRun) -> dict[str, list[tuple[str, str]]]:
    """The settings in groups: the cluster, the system, each workload; and the schedule in words."""
    groups: dict[str, list[tuple[str, str]]] = {}
    for path, value in parameters_of(stored.plan).items():
        first, _, rest = path.partition(".")
        if path in WELL_KNOWN or first == "chaos" or value in (None, "none", "", [], (), {}):
            continue
        name, inner = first, rest
        if first in ("system", "workload") and rest:
            part, _, inner = rest.partition(".")
            name = f"{first} {part}"
        if rest and inner:
            groups.setdefault(name, []).append((inner, _text(value)))
        elif first not in ("system", "workload"):
            groups.setdefault("run", []).append((path, _text(value)))
    steps = [(_time_of(step), timeline.describe(step, stored.plan)) for step in stored.plan.chaos]
    return groups | ({"chaos": steps} if steps else {})


def _time_of(step: Step) -> str:
    """The time of a step of the schedule."""
    parts = [f"when {step.when}"] if step.when else [f"after {name}" for name in names_in(step.after)]
    named = {
        "at": (step.at_ns, None if step.at_ns is None else step.at_ns + step.jitter_ns),
        "every": (step.every_ns,),
        "start": (step.start_ns,),
        "end": (step.end_ns,),
        "for": (step.shortest_ns, step.for_ns),
        "until": (step.until_ns,),
    }
    for word, ends_ns in named.items():
        if ends_ns[-1] is not None:
            ends = (duration_text(time_ns) for time_ns in dict.fromkeys(ends_ns) if time_ns is not None)
            parts.append(f"{word} {' to '.join(ends)}")
    return ", ".join(parts) or "at its turn"


def _group(name: str, rows: list[tuple[str, str]]) -> Markup:
    pairs = [[h("dt", path), h("dd", text)] for path, text in rows]
    return h("div", h("h3", name), h("dl", pairs, cls="pairs"), cls="group")


def file_given(stored: StoredRun) -> Markup | None:
    """A collapsible copy of the run's experiment file; None if there was none. Raises StoreError."""
    if (stored.path / EXPERIMENT).is_symlink():  # in an untrusted folder, it could point at any local file
        return None
    given = checksums.read(stored.path, EXPERIMENT, checksums.load(stored.path)) or b""
    text = decoded(given[:FILE_BYTES], "replace")
    return folded("The experiment file, as it was given", h("pre", text, tabindex="0")) if text else None


def machine_section(stored: StoredRun) -> Markup:
    """The versions and the machine."""
    origin, summary = stored.origin, stored.summary
    run = [("run", origin.run), ("group", origin.group), ("commit", origin.commit or "not known")]
    if summary is not None:
        run.append(("took", precise_time(summary.wall_s * 1e9)))
        if summary.virtual_s is not None:
            run.append(("simulated", precise_time(summary.virtual_s * 1e9)))
        run.append(("messages", f"{summary.messages:,}"))
        run.append(("digest", summary.digest or "none: a run in real time can't be repeated exactly"))
    versions = [(name, str(version)) for name, version in origin.versions.items()]
    machine = [(name.removesuffix("_bytes"), _machine(name, value)) for name, value in origin.machine.items()]
    groups = (_group("this run", run), _group("versions", versions), _group("machine", machine))
    return titled("Versions and machine", h("div", groups, cls="groups"))


def _machine(name: str, value: Any) -> str:
    return f"{value / 2**30:.1f} GiB" if name.endswith("_bytes") else str(value)


def _text(value: Any) -> str:
    if value is None:
        return "none"
    if isinstance(value, bool):
        return str(value).lower()
    return ", ".join(map(_text, value)) if isinstance(value, list | tuple) else str(value)
