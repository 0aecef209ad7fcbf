"""`splitbrain trace RUN --why p99`: since when operations were slow, where their time went, and why."""

import msgspec
from rich.console import Console

from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.text.node_ranges import short_list
from splitbrain.experiments.tools.debug.diagnosis.portions import WaitSite
from splitbrain.experiments.tools.debug.diagnosis.why import Diagnosis, why
from splitbrain.experiments.tools.debug.diagnosis.words import SPENT, spent_on
from splitbrain.experiments.views.terminal.output import Answer, plain_table


def diagnosed(stored: StoredRun, from_ns: int | None, to_ns: int | None) -> Answer:
    """Diagnose the cause of a run's latency spike. Raises the errors of `diagnosis.evidence.gather`."""
    diagnosis = why(stored, from_ns, to_ns)
    document = {"run": stored.origin.run, **msgspec.to_builtins(diagnosis)}
    return Answer(document, lambda out: _view(out, diagnosis))


def _view(out: Console, diagnosis: Diagnosis) -> None:
    where = f" in {short_list(diagnosis.servers, ', ') or diagnosis.service}" if diagnosis.service else ""
    out.print(f"{diagnosis.cause}{where}", soft_wrap=True)
    for sentence in diagnosis.evidence:
        out.print(sentence, soft_wrap=True)
    if diagnosis.spent:
        table = plain_table("where slow operations wait", "extra ms", right=1)
        for location, more_ms in diagnosis.spent.items():
            table.add_row(_phrase(location), f"{more_ms:,.1f}")
        out.print()
        out.print(table)


def _phrase(location: str) -> str:
    """A key of `Diagnosis.spent`, such as "lock db", in words. A wait with the user's own label stays as it is."""
    for what in SPENT:
        if location.startswith(f"{what} "):
            service, _, detail = location.removeprefix(f"{what} ").partition(" ")
            return spent_on(WaitSite(what, service, detail))
    return location
