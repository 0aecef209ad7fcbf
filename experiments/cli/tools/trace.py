"""`splitbrain trace`: where each operation spent its time, across nodes, for Perfetto or OpenTelemetry."""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.actors.history import Abandoned, CallBegan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import StoredRun, tabled
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters import chrome_trace, otlp
from splitbrain.experiments.views.exporters.entries import count_events, count_operations, outline
from splitbrain.experiments.views.exporters.files import write_lines
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.exporters.paths import Span
from splitbrain.experiments.views.exporters.spans import TraceItem, check_recorded, trace_items
from splitbrain.experiments.views.terminal.durations import option_ns
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.output import Answer, answering, file_or_terminal, store_option
from splitbrain.experiments.views.terminal.output_paths import OutputFile

FORMATS = ("chrome", "otlp")
SUFFIXES = {"chrome": ".json", "otlp": ".jsonl"}


@click.command
@click.argument("run")
@click.option("--to", "form", type=click.Choice(FORMATS), default="chrome", show_default=True, help="The format.")
@click.option(
    "--out",
    type=OutputFile(),
    help="The file; default: standard output, or trace-RUN.json if that is a terminal.",
)
@click.option("--from", "begin", metavar="TIME", help="Leave out events before this time of the run, such as 10s.")
@click.option("--until", "end", metavar="TIME", help="Leave out events after this time of the run.")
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

    RUN is a folder, an id, a unique prefix, @last or @last~1. Open the default format in https://ui.perfetto.dev.

    \b
    splitbrain run leader-election --repeat 1 --set record=messages
    splitbrain trace @last --out run.json
    splitbrain trace @last --to otlp --from 2s --until 4s --out run.jsonl
    splitbrain trace @last --why p99
    """
    if percentile is None:
        guard_output(out, form)
        file_or_terminal(out)
    elif out is not None:
        raise BadRequest(f"--out {out}: --why writes no file; leave one of them out, or use --json")
    stored = find_run(store, run)
    from_ns = 0 if begin is None else option_ns("--from", begin)
    to_ns = None if end is None else option_ns("--until", end)
    if to_ns is not None and to_ns <= from_ns:
        raise BadRequest(f"--until {end} must be later than --from {begin or '0s'}")
    require(stored.plan, "read_messages", "trace", "see logs/ in its folder")
    check_recorded(stored)
    incomplete = lost_runs([stored], run)
    stored = click.get_current_context().with_resource(tabled(stored))
    if percentile is not None:
        from splitbrain.experiments.cli.tools.trace_why import diagnosed  # lazy: only --why needs it

        return diagnosed(stored, None if begin is None else from_ns, to_ns)
    return _written(Export(stored, form, from_ns=from_ns, to_ns=to_ns), out, Omissions(incomplete))


def _written(export: Export, out: Path | None, omissions: Omissions) -> Answer:
    """Write a trace to a file. Without `out`, write to standard output, or to a default file if that is a terminal."""
    document: dict[str, Any] = {"run": export.stored.origin.run, "format": export.form}
    lines = export.lines()
    if out is None and sys.stdout.isatty():  # nobody reads megabytes of JSON there
        out = Path(f"trace-{export.stored.origin.run}{SUFFIXES[export.form]}")
        guard_output(out, export.form)
    if out is None:

        def stream(_: Console) -> None:
            sys.stdout.writelines(lines)
            export.count_omitted(omissions)

        return Answer(document, stream)
    size_bytes = write_lines(out, lines)
    export.count_omitted(omissions)
    document |= {"file": str(out), "size_bytes": size_bytes, **export.counted.counts(), **omissions.document()}
    if export.form == "otlp":
        document["spans"] = export.writer.spans

    def view(console: Console) -> None:
        console.print(f"{export} in {out} ({size_bytes / 1e6:,.1f} MB)", soft_wrap=True)
        if export.form == "chrome":
            console.print("open it in https://ui.perfetto.dev or chrome://tracing", soft_wrap=True)
        else:
            console.print(
                "post each line to an OpenTelemetry collector; see reference/operation.md in the manual", soft_wrap=True
            )

    return Answer(document, view)


class Export:
    """The trace of a period of a run, in one format. Its counts are complete once its lines have been read."""

    def __init__(self, stored: StoredRun, form: str, *, from_ns: int, to_ns: int | None) -> None:
        self.stored, self.form = stored, form
        self._from_ns, self._to_ns = from_ns, to_ns
        self._recording = outline(stored)
        self.counted = ItemCounter(trace_items(stored, from_ns=from_ns, to_ns=to_ns))
        self.writer = otlp.Writer(self._recording.topology, stored.origin.run, start_ns=stored.start_wall_ns)

    def lines(self) -> Iterator[str]:
        """The file's text."""
        recording = self._recording
        end_ns = recording.end_ns if self._to_ns is None else min(self._to_ns, recording.end_ns)
        faults = _in_window(recording, self._from_ns, end_ns)
        if self.form == "chrome":
            events = chrome_trace.events(self.counted, topology=recording.topology, faults=faults, end_ns=end_ns)
            return chrome_trace.lines(events)
        traced = (item.traced for item in self.counted if item.traced is not None)
        return otlp.lines(self.writer.requests(traced, faults, end_ns=end_ns))

    def count_omitted(self, omissions: Omissions) -> None:
        """Count what was recorded in the time window but is missing from the trace."""
        stored, items, from_ns, to_ns = self.stored, self.counted, self._from_ns, self._to_ns
        total, unfinished = count_operations(stored, from_ns=from_ns, to_ns=to_ns)
        crossing = total - unfinished - items.operations
        unsent = count_events(stored, Abandoned, from_ns=from_ns, to_ns=to_ns)
        calls = count_events(stored, CallBegan, from_ns=from_ns, to_ns=to_ns) - items.calls
        omissions.count("unfinished_operations", unfinished, "operations without a span, since they never ended")
        omissions.count("crossing_operations", crossing, "operations without a span, since --from or --until cuts them")
        omissions.count("unsent_operations", unsent, "operations without a span, since no client was free for them")
        omissions.count("unfinished_calls", calls, "calls without a span, since they were open at the trace's end")
        if self.form == "otlp":
            omissions.count("lost_messages", items.lost, "messages that were not handled, which --to chrome shows")
            cut = f"spans that fit no request, whose strings are cut to {otlp.MAX_TEXT_LENGTH:,} characters"
            omissions.count("truncated_spans", self.writer.truncated, cut)

    def __str__(self) -> str:
        if self.form == "chrome":
            return str(self.counted)
        operations = counted(self.counted.operations, "operation")
        return f"{operations} ({self.counted.whole:,} whole) as {counted(self.writer.spans, 'span')}"


class ItemCounter:
    """An iterator over trace items that counts them."""

    def __init__(self, found: Iterator[TraceItem]) -> None:
        self._items = found
        self.operations = self.whole = self.calls = self.steps = self.lost = 0

    def __iter__(self) -> Iterator[TraceItem]:
        for item in self._items:
            self.steps += item.step is not None
            self.lost += item.lost is not None
            if item.traced is not None:
                traced = item.traced
                self.operations += traced.span.kind == "operation"
                self.whole += traced.whole and traced.span.kind == "operation"
                self.calls += calls_in(traced.span)
            yield item

    def counts(self) -> dict[str, int]:
        """The counts so far, by kind."""
        names = ("operations", "whole", "calls", "steps", "lost")
        return {name: getattr(self, name) for name in names}

    def __str__(self) -> str:
        calls = f" {counted(self.calls, 'call')} between services," if self.calls else ""
        whole = f"{counted(self.operations, 'operation')} ({self.whole:,} whole),{calls}"
        return f"{whole} {counted(self.steps, 'step')}, {counted(self.lost, 'lost message')}"


def calls_in(span: Span) -> int:
    """The number of calls between services in a span, including the span itself."""
    return (span.kind == "call") + sum(map(calls_in, span.children))


def _in_window(recording: Recording, from_ns: int, to_ns: int) -> list[FaultRecord]:
    """The faults that were active in a time window."""
    return [
        fault
        for fault in recording.faults
        if fault.injected_ns <= to_ns and (fault.healed_ns is None or fault.healed_ns >= from_ns)
    ]
