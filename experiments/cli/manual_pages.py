"""The reference pages that need the upper layers: commands.md from the help texts, adversaries.md from docstrings."""

from inspect import cleandoc

import click

from splitbrain.experiments.cli import COMMANDS, HELP, SECTIONS, cli
from splitbrain.experiments.hunt.adversaries.table import ADVERSARIES, THEMES
from splitbrain.experiments.hunt.themes import OF_ONE_SYSTEM
from splitbrain.experiments.reference.markup import code_list, link, page, prose, table

_INTRODUCTION = """\
`splitbrain COMMAND --help` prints the same text as this page. [Scripting](../guides/scripting.md) has the exit codes,
and [the store](../guides/store.md) says how runs and groups are named."""

_ENVIRONMENT = """\
Options take precedence over these variables.

| variable | meaning |
|---|---|
| `SPLITBRAIN_STORE` | the folder of [the store](../guides/store.md), instead of `runs` |
| `SPLITBRAIN_PURE` | 1 disables the simulator's compiled parts; results are the same |
| `GRAFANA_URL`, `GRAFANA_TOKEN` | the server and token for `grafana push` |
| `NO_COLOR` | 1 prints progress as plain lines |
| `COLUMNS` | the output's width without a terminal; 120 by default |"""

_ADVERSARIES = """\
An adversary is a part of a [hunt](../guides/hunt.md) that times its faults by what the system does. It uses only roles,
the events under `hunt: answers`, and the kinds of fault that the file has. Some are general, and many script one
scenario of membership changes. A file chooses among them with `hunt: themes`, such as `[topple + reorganise]`, and
one that can't act in that file is refused.

*Services* says whether it also works in a file with several services.
A *membership step* is a fault such as `remove_node`, and an *outage* is a `crash`, a `pause` or a `partition`."""


def commands_md() -> str:
    """The whole page."""
    root = click.Context(cli, info_name="splitbrain")
    overview = [(link(name), HELP[name]) for name in dict.fromkeys(sum(SECTIONS.values(), ()))]
    parts = [_INTRODUCTION, table(("command", "purpose"), overview), "## Environment variables", _ENVIRONMENT]
    for name in sorted(COMMANDS):
        parts += _command(name, root)
    return page("Commands", *parts)


def _command(name: str, parent: click.Context, level: int = 2) -> list[str]:
    """The section of a command, followed by those of its subcommands."""
    assert isinstance(parent.command, click.Group)
    command = parent.command.get_command(parent, name)
    assert command is not None
    context = click.Context(command, parent, info_name=name)
    usage = " ".join((context.command_path, *command.collect_usage_pieces(context)))
    parts = [f"{'#' * level} {context.command_path.removeprefix('splitbrain ')}", f"```text\n{usage}\n```"]
    parts += map(_help_paragraph, cleandoc(command.help or "").split("\n\n"))
    records = (option.get_help_record(context) for option in command.params if isinstance(option, click.Option))
    parts.append(table(("option", "meaning"), ((f"`{flags}`", text) for flags, text in filter(None, records))))
    for inner in command.list_commands(context) if isinstance(command, click.Group) else ():
        parts += _command(inner, context, level + 1)
    return parts


def _help_paragraph(text: str) -> str:
    """Click keeps the lines of a paragraph that begins with a backspace; here that is a code block."""
    if not text.startswith("\b\n"):
        return prose(text)
    lines = text.removeprefix("\b\n")
    return f"```{'sh' if lines.startswith('splitbrain ') else 'text'}\n{lines}\n```"


def adversaries_md() -> str:
    """The table of adversaries."""
    rows = (
        (f"`{name}`", adversary.__doc__ or "", "no" if name in OF_ONE_SYSTEM else "yes")
        for name, adversary in ADVERSARIES.items()
    )
    themes = code_list(" + ".join(adversary.__name__ for adversary in theme) for theme in THEMES)
    defaults = f"Without `themes`, a hunt of a system that elects leaders draws from these: {themes}."
    return page("Adversaries", _ADVERSARIES, defaults, table(("adversary", "what it does", "services"), rows))
