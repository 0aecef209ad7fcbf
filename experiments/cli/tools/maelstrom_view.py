"""What `splitbrain maelstrom test` prints."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.maelstrom.store import STORE, node_logs
from splitbrain.experiments.views.terminal.output import warn

if TYPE_CHECKING:
    from rich.console import Console

LAST_LINES = {  # scripts search for the first words of Maelstrom's last line
    True: "Everything looks good!",
    False: "Analysis invalid!",
    "unknown": "Errors occurred during analysis, but no anomalies found.",
}


class TestRun(NamedTuple):
    """A finished run, with the contents of its results.edn and the folder of that file."""

    summary: Summary
    results: dict[str, Any]
    folder: Path


def print_tests(out: Console, tests: Sequence[TestRun]) -> None:
    """One line for each earlier run, and the results of the last."""
    for test in tests[:-1]:
        out.print(f"seed {test.summary.seed}: valid")
    summary, results, _ = tests[-1]
    digest = f", digest {summary.digest[:16]}" if summary.digest else ""
    out.print(f"{summary.experiment}, seed {summary.seed}: took {summary.wall_s:.1f} s{digest}")
    for label, value in _rows(results):
        out.print(f"  {label:<18}{value}", soft_wrap=True)
    for note in summary.notes:
        if note != clients_ran_out(summary.metrics):  # it is about latencies, and Maelstrom's clients run out too
            out.print(f"  note: {note}", soft_wrap=True)
    out.print(f"  {'results':<18}{STORE / 'latest' / 'results.edn'}")
    out.print(f"  {'report':<18}splitbrain report {near(Path(summary.dir))} --open", soft_wrap=True)
    out.print()
    for line in _verdict_lines(results):
        out.print(printable(line), soft_wrap=True)


def _verdict_lines(results: dict[str, Any]) -> list[str]:
    """The verdict with its main reason comes last. A wrong answer matters more than a missing one."""
    parts = [results[name] for name in ("workload", "availability", "stats", "bounds") if name in results]
    errors = [error for part in parts if part["valid?"] == results["valid?"] for error in part.get("errors", ())]
    lines = [f"also: {error}" for error in errors[1:]]
    if "untested" in results:
        lines.append(untested_line(results["untested"]))
    verdict = " ".join([LAST_LINES[results["valid?"]], *errors[:1]])
    if "stricter" in results:
        separator = "\n" if "\n" in verdict else " "  # it may end with the program's last output
        verdict += f"{separator}(This is stricter than Maelstrom, which {results['stricter']}.)"
    return [*lines, verdict]


def _rows(results: dict[str, Any]) -> Iterator[tuple[str, str]]:
    stats, net = results["stats"], results["net"]
    outcomes = ", ".join(f"{stats[f'{outcome}-count']:,} {outcome}" for outcome in ("ok", "fail", "info"))
    yield "stats", f"{counted(stats['count'], 'operation')}: {outcomes}"
    if stats["count"]:
        yield "ok-fraction", f"{results['availability']['ok-fraction']:.6g}"
        yield (
            "msgs-per-op",
            f"{net['servers']['msgs-per-op']:.2f} between servers, {net['all']['msgs-per-op']:.2f} in all",
        )
    if latencies := results["workload"].get("stable-latencies"):
        yield "stable-latencies", ", ".join(f"{ms:,} ms at {share}" for share, ms in latencies.items())


def print_logs(done: Finished, recording: Recording, given: dict[str, Any]) -> None:
    """Print what --log-stderr, --log-net-send and --log-net-recv request, to standard error."""
    logs = node_logs(recording, done.path) if given["log_stderr"] else {}
    if logs and not any(logs.values()) and not given["env"]:
        warn("no server has logged anything; if that takes an environment variable, pass it with --env NAME=VALUE")
    for name, log in logs.items():
        for line in log.decode(errors="replace").splitlines():
            print_to_stderr(printable(f"{name}: {line}"))
    if given["log_net_send"] or given["log_net_recv"]:
        _print_messages(done, sent=given["log_net_send"], received=given["log_net_recv"])


def _print_messages(done: Finished, *, sent: bool, received: bool) -> None:
    """Repeat the run to get its messages, whose contents no recording keeps."""
    from splitbrain.experiments.tools.maelstrom.line_capture import capture_lines  # lazy: few runs log messages

    lines, digest = ([], None) if done.summary.digest is None else capture_lines(done.plan)
    if digest is None or digest != done.summary.digest:
        warn("messages can only be logged for a run that can be repeated, and this one can't")
        return
    rows = [(line.sent_ns, "send", line.text) for line in lines if sent]
    rows += [(line.received_ns, "recv", line.text) for line in lines if received and line.received_ns is not None]
    for time_ns, event, text in sorted(rows, key=lambda row: row[0]):
        print_to_stderr(printable(f"{time_ns / 1e9:.6f} {event} {text.decode(errors='replace').rstrip()}"))
