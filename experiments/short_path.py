"""Paths as a user would type them."""

from pathlib import Path


def near(path: Path) -> str:
    """A path relative to the current folder if it is inside it, else unchanged."""
    try:
        here = Path.cwd()
    except FileNotFoundError:  # Ray may replace a job's folder while the job runs
        return str(path)
    return str(path.relative_to(here)) if path.is_relative_to(here) else str(path)
