"""The patterns of files such as `.gitignore`, matched against one path at a time, as git does while it walks a tree."""

import codecs
import os
import re
from contextlib import suppress
from fnmatch import fnmatchcase
from glob import escape
from pathlib import Path

from pathspec import GitIgnoreSpec

from splitbrain.cluster.processes.git_excludes import exclude_files

END = "\0"  # appended to patterns and paths, since pathspec would also match all that is below a matching folder


class Pattern:
    """A line of an ignore file in a folder. Raises ValueError or re.error if it is malformed."""

    def __init__(self, line: str, folder: Path) -> None:
        GitIgnoreSpec.from_lines([line], backend="simple")  # refuses a last backslash, which would escape `END`
        glob = line.removeprefix("!").removesuffix("/")
        glob = re.sub(r"(?<![^/])\*{3,}(?![^/])", "**", glob)  # git reads `***/a` as `**/a`, and pathspec as `*/a`
        self.is_negated = line.startswith("!")
        self.name = glob.rpartition("/")[2]
        self.matches_any_name = self.name in ("*", "**")
        self._needs_folder = line.endswith("/")
        self._prefix = os.path.join(folder, "")
        self._parents = glob.removeprefix("/").split("/")[:-1]
        anchored = f"/{glob.removeprefix('/')}" if "/" in glob else f"**/{glob}"
        self._spec = GitIgnoreSpec.from_lines([anchored + "/*" * (self.name == "**") + END], backend="simple")

    def matches(self, path: Path) -> bool:
        """Whether it matches this very path, which is below its folder."""
        if not self._spec.match_file(str(path).removeprefix(self._prefix) + END):
            return False
        return not self._needs_folder or (os.path.isdir(path) and not path.is_symlink())

    def leads_into(self, folder: Path) -> bool:
        """Whether it spells out a path through this folder, as `a/b/c` does for `a` and `a/b`."""
        names = folder.relative_to(self._prefix).parts
        is_long_enough = len(names) <= len(self._parents) or "**" in self._parents[1:]
        return is_long_enough and all(map(matches_name, names, self._parents))

    def named_below(self, top: Path) -> list[str]:
        """The folders from `top` down to its file, and then its parts, except `*`, `**` and types such as `*.js`."""
        folders = map(escape, Path(self._prefix).parts[len(top.parts) :])
        return [glob for glob in (*folders, *self._parents, self.name) if glob.strip("*") and not glob.startswith("*.")]


class IgnoreFiles:
    """The ignore files of one name. Those of a folder and of all above it apply, up to the top of a git repository."""

    def __init__(self, name: str, tops: frozenset[Path]) -> None:
        """Args:
        tops: folders whose patterns also apply to the repositories inside them.
        """
        self._name, self._tops = name, tops
        self._patterns: dict[Path, list[Pattern]] = {}

    def match(self, path: Path) -> Pattern | None:
        """The pattern that decides about a path, whatever holds for its folder. Raises OSError."""
        return next((pattern for pattern in self.patterns(path.parent) if pattern.matches(path)), None)

    def patterns(self, folder: Path) -> list[Pattern]:
        """The patterns for the entries of a folder, the strongest first. Raises OSError."""
        if folder not in self._patterns:
            is_repository = os.path.exists(folder / ".git") and self._tops.isdisjoint(folder.parents)
            above = [] if is_repository or folder == folder.parent else self.patterns(folder.parent)
            self._patterns[folder] = [*reversed(self._written_for(folder)), *above]
        return self._patterns[folder]

    def _written_for(self, folder: Path) -> list[Pattern]:
        """The patterns that are relative to this very folder, the weakest first."""
        return _read(folder / self._name, folder)


class GitIgnores(IgnoreFiles):
    """All that git ignores: `.gitignore`, and with less weight `.git/info/exclude` and the user's global excludes."""

    def __init__(self, tops: frozenset[Path]) -> None:
        super().__init__(".gitignore", tops)

    def _written_for(self, folder: Path) -> list[Pattern]:
        excluded = []
        if self._is_top_of_project(folder):
            for file in exclude_files(folder):
                excluded += _read(file, folder)
        return [*excluded, *super()._written_for(folder)]

    def _is_top_of_project(self, folder: Path) -> bool:
        """Whether it is the top of a work tree, or would be after `git init`. A `.gitignore` counts there too."""
        if os.path.exists(folder / ".git"):
            return True
        if folder not in self._tops:
            return False
        return not any(above in self._tops or os.path.exists(above / ".git") for above in folder.parents)


def matches_name(name: str, glob: str) -> bool:
    """Whether one part of a pattern matches a name. `fnmatch` knows neither git's backslash nor its `[^a]`."""
    return fnmatchcase(name, re.sub(r"\\(.)|\[\^", lambda match: escape(match[1]) if match[1] else "[!", glob))


def _read(file: Path, folder: Path) -> list[Pattern]:
    if not os.path.isfile(file):
        return []
    patterns = []
    for data in file.read_bytes().removeprefix(codecs.BOM_UTF8).splitlines():
        line = re.sub(r"(?<!\\) +$", "", os.fsdecode(data))
        if line and not line.startswith("#"):
            with suppress(ValueError, re.error):  # git skips a malformed line too
                patterns.append(Pattern(line, folder))
    return patterns
