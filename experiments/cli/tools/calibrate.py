"""`splitbrain calibrate`: measure this machine's costs into a file that experiments can name."""

import sys
from pathlib import Path

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.models.capacity import write_capacity
from splitbrain.cluster.whole_files import STANDARD_OUTPUT
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.terminal.output import Answer, answering, console, plain_table
from splitbrain.experiments.views.terminal.output_paths import OutputFile


@click.command
@click.argument("file", type=OutputFile(dir_okay=True), default=Path("machine.yaml"))
@answering
def calibrate(file: Path) -> Answer:
    """Measure what messages, handlers and syncs cost on this machine, and write that to FILE (machine.yaml).

    If an experiment names the file, its simulated servers share one such machine, as worker processes do on Ray:

    \b
    splitbrain calibrate machine.yaml
    splitbrain run leader-election --set cluster.capacity=machine.yaml
    """
    folder = Path.cwd() if file == STANDARD_OUTPUT else file.absolute().parent  # its disk is measured
    if (file != STANDARD_OUTPUT and file.is_dir()) or not folder.is_dir():
        raise BadRequest(f"{file} can't be written: name a file in an existing folder")
    guard_output(file, "capacity")
    from splitbrain.benchmarks.calibration import measure, times_by_name

    stderr = console(sys.stderr)
    capacity = measure(lambda line: stderr.print(line, soft_wrap=True), folder)
    with writing(file):
        write_capacity(file, capacity)

    def view(out: Console) -> None:
        table = plain_table("cost of", "ns", right=1)
        for name, value in times_by_name(capacity).items():
            table.add_row(name, f"{value:,.2f}" if name.endswith("byte") else f"{value:,}")
        out.print(table)
        out.print(f"{capacity.machine}; written to {file}", soft_wrap=True)

    return Answer({"file": str(file), "capacity": msgspec.to_builtins(capacity)}, view)
