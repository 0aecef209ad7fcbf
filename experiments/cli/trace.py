"""`splitbrain trace`: where each operation spent its time, across nodes, for Perfetto or OpenTelemetry."""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.cli.durations import option_ns
from splitbrain.experiments.cli.output import Answer, answering, file_or_terminal, store_option
from splitbrain.experiments.exporters import chrome_trace, otlp
from splitbrain.experiments.exporters.entries import outline
from splitbrain.experiments.exporters.files import write_lines
from splitbrain.experiments.exporters.spans import Happened, Span, check_recorded, happenings
from splitbrain.experiments.recording import FaultRecord, Recording
from splitbrain.experiments.store import StoredRun, find_run, tabled

FORMATS = ("chrome", "otlp")
SUFFIXES = {"chrome": ".json", "otlp": ".jsonl"}


@click.command
@click.argument("run")
@click.option("--to", "form", type=click.Choice(FORMATS), default="chrome", show_default=True, help="The format.")
@click.option(
    "--out",
    type=click.Path(path_type=Path, dir_okay=False),
    help="The file; default: standard output, or trace-RUN.json if that is a terminal.",
)
@click.option("--from", "begin", metavar="TIME", help="Leave out what happened before, such as 10s after the start.")
@click.option("--until", "end", metavar="TIME", help="Leave out what happened after.")
@click.option(
    "--why",
    "percentile",
    type=click.Choice(["p99"]),
    is_flag=False,
    flag_value="p99",
    help="Explain why the slowest operations were slow, and write no file.",
)
@store_option
@answering
def trace(
    *, run: str, form: str, out: Path | None, begin: str | None, end: str | None, percentile: str | None, store: Path
) -> Answer:
    """Write the spans of a run's operations across its nodes. The run needs record: messages.

    RUN is a folder, an id, a unique prefix, @last or @last~1.

    \b
    splitbrain run FILE --set record=messages
    splitbrain trace @last --out run.json                    # open it in https://ui.perfetto.dev
    splitbrain trace @last --to otlp --from 10s --until 20s --out run.jsonl
    splitbrain trace @last --why p99                         # what made operations slow, where, and since when
    """
    if percentile is None:
        file_or_terminal(out)
    elif out is not None:
        raise BadRequest(f"--out {out}: --why writes no file; leave one of them out, or use --json")
    stored = find_run(store, run)
    from_ns = 0 if begin is None else option_ns("--from", begin)
    to_ns = None if end is None else option_ns("--until", end)
    if to_ns is not None and to_ns <= from_ns:
        raise BadRequest(f"--until {end} must be later than --from {begin or '0s'}")
    check_recorded(stored)
    stored = click.get_current_context().with_resource(tabled(stored))
    if percentile is not None:
        from splitbrain.experiments.cli.trace_why import diagnosed  # imported here: files of spans don't need it

        return diagnosed(stored, None if begin is None else from_ns, to_ns)
    counted = Counted(happenings(stored, from_ns=from_ns, to_ns=to_ns))
    lines = _lines(stored, counted, form=form, window=(from_ns, to_ns))
    document: dict[str, Any] = {"run": stored.origin.run, "format": form}
    if out is None and sys.stdout.isatty():  # nobody reads megabytes of JSON there
        out = Path(f"trace-{stored.origin.run}{SUFFIXES[form]}")
    if out is None:
        return Answer(document, lambda _: sys.stdout.writelines(lines))
    size_bytes = write_lines(out, lines)
    document |= {"file": str(out), "size_bytes": size_bytes, **counted.counts()}

    def view(console: Console) -> None:
        console.print(f"{counted} in {out} ({size_bytes / 1e6:,.1f} MB)", soft_wrap=True)
        if form == "chrome":
            console.print("open it in https://ui.perfetto.dev or chrome://tracing", soft_wrap=True)
        else:
            console.print("post each line to an OpenTelemetry collector; see docs/traces.md", soft_wrap=True)

    return Answer(document, view)


class Counted:
    """An iterator over trace items that counts them."""

    def __init__(self, found: Iterator[Happened]) -> None:
        self._found = found
        self.operations = self.whole = self.calls = self.steps = self.lost = 0

    def __iter__(self) -> Iterator[Happened]:
        for happened in self._found:
            self.steps += happened.step is not None
            self.lost += happened.lost is not None
            if happened.traced is not None:
                found = happened.traced
                self.operations += found.span.kind == "operation"
                self.whole += found.whole and found.span.kind == "operation"
                self.calls += calls_in(found.span)
            yield happened

    def counts(self) -> dict[str, int]:
        """The counts so far, by kind."""
        names = ("operations", "whole", "calls", "steps", "lost")
        return {name: getattr(self, name) for name in names}

    def __str__(self) -> str:
        calls = f" {self.calls:,} calls between services," if self.calls else ""
        whole = f"{self.operations:,} operations ({self.whole:,} whole),{calls}"
        return f"{whole} {self.steps:,} steps, {self.lost:,} lost messages"


def calls_in(span: Span) -> int:
    """How many calls between services a span holds, itself among them."""
    return (span.kind == "call") + sum(map(calls_in, span.children))


def _lines(stored: StoredRun, found: Counted, *, form: str, window: tuple[int, int | None]) -> Iterator[str]:
    recording = outline(stored)
    from_ns, to_ns = window
    end_ns = recording.end_ns if to_ns is None else min(to_ns, recording.end_ns)
    faults = _in_window(recording, from_ns, end_ns)
    if form == "chrome":
        return chrome_trace.lines(chrome_trace.events(found, topology=recording.topology, faults=faults, end_ns=end_ns))
    writer = otlp.Writer(recording.topology, stored.origin.run, start_ns=stored.origin.created_ns)
    traced = (happened.traced for happened in found if happened.traced is not None)
    return otlp.lines(writer.requests(traced, faults, end_ns=end_ns))


def _in_window(recording: Recording, from_ns: int, to_ns: int) -> list[FaultRecord]:
    """The faults that were active in a time window."""
    return [
        fault
        for fault in recording.faults
        if fault.injected_ns <= to_ns and (fault.healed_ns is None or fault.healed_ns >= from_ns)
    ]
