"""docs/reference/commands.md, from the help texts."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from inspect import cleandoc

import click

from splitbrain.experiments.cli import COMMANDS, HELP, SECTIONS, cli
from splitbrain.experiments.views.reference.markup import code_list, fill_page, link, prose, table

_Option = tuple[str, str]
"""The flags of an option, and its help."""

_LEAST_SHARING = 4  # the number of commands from which an option is described once, for all of them


def commands_md() -> str:
    """The whole page."""
    root = click.Context(cli, info_name="splitbrain")
    overview = [(link(name), HELP[name]) for name in dict.fromkeys(sum(SECTIONS.values(), ()))]
    counts = Counter(option for name in COMMANDS for option in _options(_context(name, root)))
    common = [option for option, count in counts.items() if count >= _LEAST_SHARING]
    parts = []
    for name in sorted(COMMANDS):
        parts += _command(_context(name, root), common)
    return fill_page(
        "commands", overview=table(("command", "purpose"), overview), common=_option_table(common), commands=parts
    )


def _command(context: click.Context, common: list[_Option], inherited: Sequence[_Option] = ()) -> list[str]:
    """The section of a command, followed by those of its subcommands.

    The `common` options are only named, and the `inherited` ones appear only in the parent's section.
    """
    command, path, options = context.command, context.command_path, _options(context)
    usage = " ".join((path, *command.collect_usage_pieces(context)))
    parts = [f"{'#' * len(path.split())} {path.removeprefix('splitbrain ')}", f"```text\n{usage}\n```"]
    parts += map(_help_paragraph, cleandoc(command.help or "").split("\n\n"))
    parts.append(_option_table(option for option in options if option not in (*common, *inherited)))
    if names := [re.sub(r" (?!/|--).*", "", flags) for flags, text in options if (flags, text) in common]:
        parts.append(f"[Shared options](#shared-options): {code_list(names)}")
    if isinstance(command, click.Group):
        children = [_context(name, context) for name in command.list_commands(context)]
        counts = Counter(option for child in children for option in _options(child) if option not in common)
        shared = [option for option, count in counts.items() if count == len(children) > 1]
        if shared:
            parts += ["Every subcommand takes these options:", _option_table(shared)]
        for child in children:
            parts += _command(child, common, shared)
    return parts


def _context(name: str, parent: click.Context) -> click.Context:
    assert isinstance(parent.command, click.Group)
    command = parent.command.get_command(parent, name)
    assert command is not None
    return click.Context(command, parent, info_name=name)


def _options(context: click.Context) -> list[_Option]:
    records = (option.get_help_record(context) for option in context.command.params if isinstance(option, click.Option))
    return list(filter(None, records))


def _option_table(options: Iterable[_Option]) -> str:
    return table(("option", "meaning"), ((f"`{flags}`", text) for flags, text in options))


def _help_paragraph(text: str) -> str:
    """Click keeps the lines of a paragraph that begins with a backspace; here that is a code block."""
    if not text.startswith("\b\n"):
        return prose(text)
    lines = text.removeprefix("\b\n")
    return f"```{'sh' if lines.startswith('splitbrain ') else 'text'}\n{lines}\n```"
