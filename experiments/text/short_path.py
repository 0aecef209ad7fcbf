"""Paths as a user would type them."""

import os
import re
from collections.abc import Iterable
from pathlib import Path


def near(path: Path) -> str:
    """A path relative to the current folder if it is inside it, else unchanged."""
    try:
        here = Path.cwd()
    except FileNotFoundError:  # Ray may replace a job's folder while the job runs
        return str(path)
    return str(path.relative_to(here)) if path.is_relative_to(here) else str(path)


def without_folders(text: str, folders: Iterable[Path]) -> str:
    """A text that names the files inside these folders by relative paths. What only looks like a path stays."""

    def shortened(match: re.Match[str]) -> str:
        return match[1] if os.path.exists(match[0]) else match[0]

    for folder in sorted(folders, reverse=True):  # inner folders first
        text = re.sub(rf"(?<![\w./]){re.escape(str(folder))}/([\w./-]*\w)", shortened, text)
    return text
