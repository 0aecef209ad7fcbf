"""Repairs the usual mistakes in copied command lines of Maelstrom, which would silently weaken a test."""

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import click

from splitbrain.experiments.views.terminal.output import warn

BAD_ARGUMENTS = 254
TYPOGRAPHIC_DASH = re.compile(r"-?[\u2010-\u2015\u2212][-\u2010-\u2015\u2212]*(?=[a-z])")
TAKEN_AFTER_THE_PROGRAM = (
    *("--workload", "--node-count", "--concurrency", "--rate", "--time-limit", "--test-count", "--latency"),
    *("--latency-dist", "--nemesis", "--nemesis-interval", "--topology", "--availability", "--consistency-models"),
    *("--key-count", "--max-txn-length", "--max-writes-per-key", "-w"),
)
OTHER_COMMANDS = {
    "analyze": "`test` checks each run, and `splitbrain check FILE` checks a history",
    "demo": "`splitbrain new --help` shows how to get an example program",
    "doc": "`splitbrain explain WORKLOAD` describes a workload",
    "serve": "`splitbrain report @last --open` shows the last run in a browser",
}


@contextmanager
def _as_bad_arguments() -> Iterator[None]:
    try:
        yield
    except click.UsageError as error:
        error.exit_code = BAD_ARGUMENTS  # type: ignore[misc]  # click declares it on the class
        raise


class MaelstromGroup(click.Group):
    """Exits with 254 for bad arguments: click's 2 would mean an unknown result."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        with _as_bad_arguments():
            return super().parse_args(ctx, args)

    def invoke(self, ctx: click.Context) -> Any:
        with _as_bad_arguments():
            return super().invoke(ctx)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] in OTHER_COMMANDS:
            raise click.UsageError(f"there is no `maelstrom {args[0]}`; {OTHER_COMMANDS[args[0]]}", ctx)
        return super().resolve_command(ctx, args)


class MaelstromCommand(click.Command):
    """A command that reads an en dash as a hyphen, and finds the test's options among the program's arguments."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        options = {name: option for option in self.params if isinstance(option, click.Option) for name in option.opts}
        split = args.index("--") if "--" in args else len(args)
        own, rest = [_with_hyphens(word, options, ctx) for word in args[:split]], args[split:]
        given = {options.get(word.partition("=")[0]) for word in own}
        unset = {name: options[name] for name in TAKEN_AFTER_THE_PROGRAM if options[name] not in given}
        left = super().parse_args(ctx, [*_misplaced(rest, unset, ctx), *own, *rest])
        arguments = ctx.params.get("arguments") or ()
        if stray := arguments[: len(arguments) - len(rest[1:])]:
            warn(f"`{' '.join(stray)}` belongs to no option, so it goes to the program")
        return left


def _meant(word: str) -> str:
    """A word with hyphens in place of the typographic dash that it begins with."""
    if not (dash := TYPOGRAPHIC_DASH.match(word)):
        return word
    name = word[dash.end() :]
    return f"-{name}" if len(name) == 1 else f"--{name}"


def _with_hyphens(word: str, options: dict[str, click.Option], ctx: click.Context) -> str:
    """An option as it was meant. Raises UsageError if it is unknown, since click would pass it to the program."""
    if (meant := _meant(word)) != word:
        if meant.partition("=")[0] not in options:
            raise click.NoSuchOption(meant, possibilities=options, ctx=ctx)
        warn(f"{word} begins with an en dash or a similar sign; it is read as {meant}")
    return meant


def _misplaced(words: Sequence[str], options: dict[str, click.Option], ctx: click.Context) -> Iterator[str]:
    """Those of the program's arguments that are valid options of the test, with their values."""
    for word, following in zip(words, [*words[1:], None], strict=False):
        name, equals, value = _meant(word).partition("=")
        value = value if equals else following or ""
        if name in options and _is_valid(options[name], value, ctx):
            warn(f"{name} {value} follows `--`, so both the test and the program get it; move it before `--`")
            yield from (name, value)


def _is_valid(option: click.Option, value: str, ctx: click.Context) -> bool:
    try:
        option.type.convert(value, option, ctx)
    except click.BadParameter:
        return False
    return True
