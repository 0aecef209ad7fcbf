"""Tries a finding of servers in virtual time on the real kernel, because an error of the emulation looks like a bug."""

import site
import textwrap
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.control import DuringCall
from splitbrain.cluster.fabric import FabricError, fabric_session
from splitbrain.cluster.fabric_table import RAY
from splitbrain.cluster.processes.private_folders import NODE_FOLDER
from splitbrain.experiments.define.plan.real_servers import check_machine
from splitbrain.experiments.define.spec import InvalidFile, fields
from splitbrain.experiments.define.spec.finding_header import WIDTH, Header, header_of
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.stored_files import read_experiment
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.search.counterexample.document_services import services_in, system_name
from splitbrain.experiments.tools.search.counterexample.finding import made_absolute, write_finding
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, at, replaced
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.findings import Finding
from splitbrain.experiments.tools.search.hunt.real_documents import RealDocuments

MARGIN_S = 3  # a shrunk run ends right after its failure, which may come later in real time
THIS_MACHINE = "local"  # the address of a private Ray
AT_A_CALL = "a fault at a system call can be tried only in virtual time"
UNCONFIRMED = "It may need exact timing, or come from the emulation: read the trace before you report it."


def tried_in_real_time(finding: Finding, effort: Effort, store: Path) -> Finding:
    """The finding with how often it fails in real time, or why that is not known. Its file gets the same note.

    Runs that fail stay in the store. Raises OSError, KeyboardInterrupt.
    """
    path = Path(finding.file)
    document = made_absolute(read_experiment(path).plain(), path.parent.resolve())
    has_failpoint = any(isinstance(step.during, DuringCall) for step in every_step(plan_of(document).chaos))
    why_not, is_tried = AT_A_CALL if has_failpoint else "--reruns is 0", bool(effort.reruns) and not has_failpoint
    longer = _with_margin(document, finding.violation) if is_tried and finding.shrink_runs else None
    if is_tried:
        for attempt in _attempts(in_real_time(longer or document), effort, store):
            if attempt.lost or finding.violation in attempt.unknown:
                why_not = attempt.lost or attempt.unknown[finding.violation]
                continue
            failed_again = finding.failed_again + (finding.violation in attempt.violated)
            finding = replace(finding, reruns=finding.reruns + 1, failed_again=failed_again)
    note = _note(finding, why_not, is_longer=longer is not None)
    header = header_of(path.read_text("utf-8")) or Header()
    write_finding(path, replace(header, notes=(*header.notes, *textwrap.wrap(note, WIDTH), "")), document)
    return replace(finding, note=f"{finding.note} {note}".strip())


def in_real_time(document: Document) -> Document:
    """The same experiment with `clock: real` for all its servers. $HOME stays the node's folder, not the user's."""
    home = [f"HOME={NODE_FOLDER}", f"PYTHONUSERBASE={site.getuserbase()}"]
    for service in list(services_in(document)):
        path = (*service.path, system_name(service))
        settings = at(document, path) or {}
        variables = [*home, *fields.variables(settings.get("variables", []))]
        document = replaced(document, path, {**settings, "clock": "real", "variables": variables})
    return document


def _with_margin(document: Document, violation: str) -> Document | None:
    """The document with a longer run; None unless that fails in virtual time too."""
    longer = {**document, "duration": duration_text(duration_ns(document["duration"]) + MARGIN_S * SECOND)}
    with suppress(InvalidFile, FabricError):
        if violation in try_document(longer).violated:
            return longer
    return None


def _attempts(document: Document, effort: Effort, store: Path) -> Iterator[Attempt]:
    """The runs of a document in real time. What prevents them becomes a lost attempt."""
    try:
        check_machine([plan_of(document)], THIS_MACHINE)
        with fabric_session(RAY, THIS_MACHINE):
            yield from RealDocuments(store, THIS_MACHINE, 1).rerun(document, effort.reruns)
    except InvalidFile as error:
        yield Attempt(seed=document["seed"], violated={}, lost=error.problems[0].message)
    except (FabricError, BadRequest) as error:
        yield Attempt(seed=document["seed"], violated={}, lost=str(error))


def _note(finding: Finding, why_not: str, *, is_longer: bool) -> str:
    if not finding.reruns:
        return f"Not checked in real time: {one_line(why_not).removesuffix('.')}."
    length = f", with `duration` {MARGIN_S} s longer," if is_longer else ""
    note = f"In real time{length} it failed in {finding.failed_again} of {counted(finding.reruns, 'run')}."
    return note if finding.failed_again else f"{note} {UNCONFIRMED}"
