"""The types of options that name an output. `-` is standard output, and `./-` a file or a folder of that name."""

from pathlib import Path
from typing import Any

import click

from splitbrain.cluster.whole_files import STANDARD_OUTPUT


class OutputFile(click.Path):
    """A file that a command writes. If that is standard output, `answering` prints all else to standard error."""

    def __init__(self, *, dir_okay: bool = False) -> None:
        super().__init__(path_type=Path, dir_okay=dir_okay)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        return STANDARD_OUTPUT if value == "-" else super().convert(value, param, ctx)


class OutputFolder(click.Path):
    """A folder into which a command writes several files."""

    def __init__(self) -> None:
        super().__init__(path_type=Path, file_okay=False)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        if value == "-":
            self.fail("several files can't go to standard output; name a folder.", param, ctx)
        return super().convert(value, param, ctx)
