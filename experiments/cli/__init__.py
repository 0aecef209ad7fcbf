"""The `splitbrain` command line. Each command has its own file, which is imported only when it is called.

Start with `run.py`. `experiments/views/terminal/output.py` has the results, errors and exit codes of all commands.
To add a command: write its file, and add it to COMMANDS, HELP and SECTIONS.
"""

from __future__ import annotations  # else Python takes `list` in them for the submodule

import atexit
import io
import json
import os
import signal
import sys
import threading
from difflib import get_close_matches
from gc import freeze, set_threshold  # the submodule `gc` would hide the module
from importlib import import_module

import click

from splitbrain.experiments.run.collecting import SELDOM, own_process
from splitbrain.experiments.text.folding import folded, print_to_stderr, screen_width
from splitbrain.experiments.text.terminal_streams import outliving_terminal

COMMANDS = {
    "run": "splitbrain.experiments.cli.run:run",
    "check": "splitbrain.experiments.cli.check:check",
    "export": "splitbrain.experiments.cli.export:export",
    "compare": "splitbrain.experiments.cli.compare:compare",
    "report": "splitbrain.experiments.cli.report:report",
    "ui": "splitbrain.experiments.cli.tools.ui:ui",
    "list": "splitbrain.experiments.cli.list:list_runs",
    "trace": "splitbrain.experiments.cli.tools.trace:trace",
    "grafana": "splitbrain.experiments.cli.grafana:grafana",
    "prometheus": "splitbrain.experiments.cli.prometheus:prometheus",
    "show": "splitbrain.experiments.cli.show:show",
    "tag": "splitbrain.experiments.cli.tag:tag",
    "note": "splitbrain.experiments.cli.note:note",
    "sql": "splitbrain.experiments.cli.sql:sql",
    "rm": "splitbrain.experiments.cli.rm:rm",
    "gc": "splitbrain.experiments.cli.gc:gc",
    "hunt": "splitbrain.experiments.cli.tools.hunt:hunt_command",
    "explore": "splitbrain.experiments.cli.tools.explore:explore_command",
    "maelstrom": "splitbrain.experiments.cli.tools.maelstrom:maelstrom",
    "mystery": "splitbrain.experiments.cli.tools.mystery:mystery_command",
    "replay": "splitbrain.experiments.cli.tools.replay:replay_command",
    "why": "splitbrain.experiments.cli.tools.why:why",
    "validate": "splitbrain.experiments.cli.validate:validate",
    "sweep": "splitbrain.experiments.cli.sweep:sweep",
    "tip": "splitbrain.experiments.cli.tools.tip:tip",
    "place": "splitbrain.experiments.cli.tools.place:place",
    "size": "splitbrain.experiments.cli.tools.size:size",
    "claims": "splitbrain.experiments.cli.tools.claims:claims",
    "new": "splitbrain.experiments.cli.new:new",
    "explain": "splitbrain.experiments.cli.explain:explain",
    "schema": "splitbrain.experiments.cli.schema:schema",
    "bench": "splitbrain.experiments.cli.tools.bench:bench",
    "calibrate": "splitbrain.experiments.cli.tools.calibrate:calibrate",
    "doctor": "splitbrain.experiments.cli.doctor:doctor",
}

HELP = {  # kept here, so that --help need not import the commands
    "run": "Run an experiment, record it and check the result.",
    "check": "Check a recorded run again, or the history in a file.",
    "export": "Write runs as CSV or Parquet, or a history as EDN or JSON Lines.",
    "compare": "Compare runs or groups, and find regressions and improvements.",
    "report": "Write an HTML report of a run, a group or a comparison.",
    "ui": "Browse and compare runs in a browser, or step through one.",
    "list": "List runs, or built-in names: list experiments, list faults.",
    "trace": "Export a run's traces for Perfetto or OpenTelemetry.",
    "grafana": "Show runs in Grafana: a dashboard, and an annotation for each fault.",
    "prometheus": "Write runs as OpenMetrics, to be backfilled into Prometheus.",
    "show": "Show the results of a run or a group.",
    "tag": "Give a run or a group a name.",
    "note": "Add a note to a run.",
    "sql": "Query all runs with SQL.",
    "rm": "Remove runs.",
    "gc": "Remove runs that were cut off, or that are old.",
    "hunt": "Try random fault schedules until a check fails.",
    "explore": "Try every interleaving of messages, timers and crashes, within bounds.",
    "maelstrom": "Test a program that speaks Maelstrom's protocol, with Maelstrom's options.",
    "mystery": "Show how a system with a hidden bug fails, as an exercise.",
    "replay": "Replay a run up to a given time, and inspect its nodes.",
    "why": "Show what each fault caused, and try changes that may help.",
    "validate": "Check an experiment file, and list all its mistakes.",
    "sweep": "Run an experiment over a grid of parameters and seeds.",
    "tip": "Find the smallest trigger that prevents recovery or breaks a limit.",
    "place": "Choose the regions for the voters of a replicated log.",
    "size": "Estimate the resources a system needs, and compare with a small run.",
    "claims": "Test common claims about distributed systems, and show the results.",
    "new": "Write an experiment file to edit, or copy a built-in one.",
    "explain": "Explain a system, fault, checker, metric, column or key.",
    "schema": "Print the JSON Schema of experiment files.",
    "bench": "Measure splitbrain itself on this machine.",
    "calibrate": "Measure what messages and syncs cost on this machine, for the simulator.",
    "doctor": "Check which features work on this machine, and how to enable the rest.",
}

SECTIONS = {
    "Main commands": ("run", "sweep", "new", "validate", "compare", "report", "ui", "hunt", "list", "explain"),
    "Inspect a run": ("show", "replay", "why", "trace", "check"),
    "Manage runs": ("tag", "note", "sql", "rm", "gc", "export", "prometheus", "grafana"),
    "Plan a system": ("size", "place"),
    "Find limits": ("explore", "tip"),
    "Learn": ("claims", "maelstrom", "mystery"),
    "Set up": ("doctor", "calibrate", "bench", "schema"),
}
"""The commands by topic. --help describes those of the first section, and names the others."""

_HINTS = {  # for the names that say too little, even under their topic
    "size": "estimate resources",
    "place": "choose regions for voters",
    "explore": "try all interleavings",
    "tip": "find a breaking point",
    "mystery": "diagnose a hidden bug",
}

INTERRUPTED = 130
REPEAT_AFTER_S = 0.05
AFTER_IMPORTS = 500_000
"""The garbage collector's threshold, in new objects. Most commands end before they reach it."""


class Commands(click.Group):
    """A group that imports a command when it is called, not before."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return [*COMMANDS]  # the submodule `list` would hide the built-in

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in COMMANDS:
            return None
        module, _, name = COMMANDS[cmd_name].partition(":")
        command: click.Command = getattr(import_module(module), name)
        return command

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Resolve a command. The error for an unknown one suggests a similar name."""
        if args[0] not in COMMANDS and not args[0].startswith("-"):
            similar = get_close_matches(args[0], COMMANDS, n=1)
            advice = f"did you mean {similar[0]}?" if similar else f"there are {', '.join(COMMANDS)}"
            raise click.UsageError(f"no command {args[0]!r}; {advice}", ctx)
        return super().resolve_command(ctx, args)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands before the options."""
        self.format_commands(ctx, formatter)
        click.Command.format_options(self, ctx, formatter)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        (title, main_names), *others = SECTIONS.items()
        with formatter.section(title):
            formatter.write_dl([(name, HELP[name]) for name in main_names])
        with formatter.section("More commands (COMMAND --help describes each)"):
            formatter.write_dl([(topic, ", ".join(map(_with_hint, names))) for topic, names in others])


def _with_hint(command: str) -> str:
    return f"{command} ({_HINTS[command]})" if command in _HINTS else command


def show_version(context: click.Context, _: click.Parameter, wanted: bool) -> None:
    """Print the version and exit, if --version was given."""
    if wanted:
        from splitbrain.experiments.views.reference.version import version_text

        click.echo(folded(version_text(), screen_width(sys.stdout)))
        context.exit()


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100})
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=show_version,
    help="Show the version and exit.",
)
def cli() -> None:
    """Run distributed systems, break them on a schedule, and measure what happens.

    \b
    Launch on a laptop      splitbrain run raft-vs-dynamo
      or a Ray cluster      splitbrain run FILE --fabric ray --address HEAD:6379
    Write a chaos schedule  splitbrain new mine --from raft-vs-dynamo
    Compare runs            splitbrain compare @last~1 @last
    """


def repeat_lost_interrupt(unraisable: sys.UnraisableHookArgs) -> None:
    """Send SIGINT again if Python discarded a KeyboardInterrupt raised in a finalizer or weakref callback."""
    if not isinstance(unraisable.exc_value, KeyboardInterrupt):
        sys.__unraisablehook__(unraisable)
        return
    timer = threading.Timer(REPEAT_AFTER_S, os.kill, (os.getpid(), signal.SIGINT))  # delayed, or it is lost here too
    timer.daemon = True
    timer.start()


def main() -> None:
    """The console script. Exits with 0 if everything holds, 1 if not; see `output` for the codes 2, 3 and 130."""
    own_process()
    set_threshold(AFTER_IMPORTS, *SELDOM[1:])  # a command imports hundreds of modules, and frees none of them
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # else NumPy starts busy-waiting threads that nothing here needs
    os.environ.setdefault("RAY_DISABLE_FAILURE_SIGNAL_HANDLER", "1")  # else Ray takes SIGTERM at its start for a crash
    atexit.register(freeze)  # else the interpreter searches all objects for cycles once more at exit
    sys.unraisablehook = repeat_lost_interrupt
    sys.stdout, sys.stderr = outliving_terminal(sys.stdout), outliving_terminal(sys.stderr)
    if isinstance(sys.stdout, io.TextIOWrapper):  # escape characters that the locale can't encode
        sys.stdout.reconfigure(errors="backslashreplace")
    try:
        _run_command()
    finally:
        if threading.active_count() > 1:
            from splitbrain.experiments.run.lingering_threads import limit_wait_at_exit  # lazy: rarely needed

            limit_wait_at_exit()


def _run_command() -> None:
    """Run the command that `sys.argv` names, and turn usage errors and interrupts into exit codes."""
    try:
        cli(standalone_mode=False)
    except click.ClickException as error:
        error.show(shown := io.StringIO())
        print_to_stderr(shown.getvalue().rstrip())
        if "--json" in sys.argv:
            print(json.dumps({"error": error.format_message(), "problems": []}, indent=2))
        sys.exit(error.exit_code)
    except KeyboardInterrupt, click.Abort:
        sys.exit(INTERRUPTED)
    except BrokenPipeError:  # the reader has closed the pipe, as `head` does
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        sys.exit(1)
