"""Finds the files with which git ignores paths besides `.gitignore`.

Git itself is asked, since its settings may include one another, and a linked work tree keeps its files elsewhere.
"""

import os
import subprocess
from pathlib import Path

GIT_TIMEOUT_S = 30


def exclude_files(top: Path) -> list[Path]:
    """The user's global excludes, and then the stronger `info/exclude` of a work tree. They need not exist."""
    configuration = Path(os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"))
    of_user = _git(top, "config", "--path", "--get", "core.excludesFile") or configuration / "git/ignore"
    of_repository = _git(top, "rev-parse", "--git-path", "info/exclude") or ".git/info/exclude"
    return [top / of_user, top / of_repository]


def _git(top: Path, *words: str) -> str:
    """The line that git prints; empty if it has no answer, or is not installed."""
    command = ["git", "--git-dir=.git", *words]  # else git reads nothing of a repository that another user owns
    try:
        printed = subprocess.check_output(command, cwd=top, stderr=subprocess.DEVNULL, timeout=GIT_TIMEOUT_S)
    except FileNotFoundError, subprocess.CalledProcessError:
        return ""
    except subprocess.TimeoutExpired as error:
        raise OSError(f"git does not say in {GIT_TIMEOUT_S} s what it ignores in {top}") from error
    return os.fsdecode(printed).removesuffix("\n")
