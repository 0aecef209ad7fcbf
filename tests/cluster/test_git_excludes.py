"""Git's global excludes and `.git/info/exclude` keep files from a cluster, with git as the oracle."""

import random
import subprocess
from pathlib import Path

import pytest
from support.fabrics.shop_project import write_files
from support.requirements import skip_without

from splitbrain.cluster.processes.sent_paths import Selection, UserFiles

FOLDERS, FILES = ("a", "b"), ("c", "d", "k.pem")
GLOBS = (*FOLDERS, *FILES, "*", "**", "*.pem")
TREES = 8
pytestmark = skip_without("git")


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch) -> Path:
    folder = tmp_path / "home"
    folder.mkdir()
    monkeypatch.setenv("HOME", str(folder))
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    for name in ("XDG_CONFIG_HOME", "GIT_CONFIG_GLOBAL", "GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"):
        monkeypatch.delenv(name, raising=False)
    return folder


@pytest.fixture
def repository(tmp_path) -> Path:
    git(tmp_path, "init", "-q", "project")
    return tmp_path / "project"


def git(folder: Path, *words: object) -> str:
    return subprocess.check_output(["git", *map(str, words)], cwd=folder, text=True)


def sent(folder: Path, **files: frozenset[Path]) -> set[str]:
    paths = Selection(UserFiles(frozenset([folder]), **files)).walk(folder)
    return {str(path.relative_to(folder)) for path, is_sent in paths if is_sent and path.is_file()}


def random_lines(rng: random.Random) -> str:
    globs = ("/".join(rng.choices(GLOBS, k=rng.choice((1, 1, 2)))) for _ in range(3))
    return "".join(f"{rng.choice(('', '', '/', '!'))}{glob}{rng.choice(('', '', '/'))}\n" for glob in globs)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("is_linked", [False, True])
@pytest.mark.parametrize("setting", ["default", "xdg", "global", "included", "local"])
def test_a_file_is_sent_if_git_would_add_it(setting, is_linked, repository, home, monkeypatch):
    top, of_user = repository, home / "ignored"
    if is_linked:
        git(repository, "-c", "user.name=a", "-c", "user.email=a@b", "commit", "-qm", "a", "--allow-empty")
        git(repository, "worktree", "add", "-q", top := repository.with_name("linked"))
    if setting == "default":
        of_user = home / ".config/git/ignore"
    elif setting == "xdg":
        monkeypatch.setenv("XDG_CONFIG_HOME", str(home / "xdg"))
        of_user = home / "xdg/git/ignore"
    elif setting == "included":
        write_files(home, {".gitconfig": "[include]\npath = more\n", "more": "[core]\nexcludesFile = ~/ignored\n"})
    else:
        git(repository, "config", f"--{setting}", "core.excludesFile", "~/ignored")
    names = [f"{folder}{name}" for folder in ("", "a/", "b/", "a/a/", "a/b/") for name in FILES]
    write_files(top, dict.fromkeys(names, ""))
    rng = random.Random(f"{setting} {is_linked}")
    for _ in range(TREES):
        places = (of_user, repository / ".git/info/exclude", top / ".gitignore")
        lists = {str(place): random_lines(rng) for place in places}
        write_files(home, lists)
        added = set(git(top, "ls-files", "--others", "--exclude-standard").split()) - {".gitignore"}
        assert sent(top) == added, lists
        assert sent(top / "a") == {name[2:] for name in added if name.startswith("a/")}, lists


def test_named_files_builds_and_what_rayignore_asks_for_are_sent_all_the_same(repository, home):
    write_files(repository, dict.fromkeys(("store.py", "other.py", "dist/node.js", "dist/k.pem", "prices.csv"), ""))
    write_files(repository, {".git/info/exclude": "*.py\n*.csv\n", ".rayignore": "!prices.csv\n"})
    write_files(home, {".config/git/ignore": "dist/\n*.pem\n"})
    files = {"named": frozenset([repository / "store.py"]), "programs": frozenset([repository])}
    assert sent(repository, **files) == {"store.py", "dist/node.js", "prices.csv"}


def test_a_repository_inside_the_folder_has_its_own_excludes(repository):
    git(repository, "init", "-q", "inner")
    write_files(repository, {"c": "", "inner/c": "", "inner/d": "", "inner/.git/info/exclude": "/c\n"})
    assert sent(repository) == {"c", "inner/d"}


def test_global_excludes_count_in_a_folder_that_is_no_repository_but_not_above_it(tmp_path, home):
    write_files(home, {".gitconfig": "[core]\nexcludesFile = ~/ignored\n", "ignored": "*.pem\nwork/\n"})
    write_files(tmp_path, {"work/shop/c": "", "work/shop/k.pem": ""})
    assert sent(tmp_path / "work/shop") == {"c"}


def test_without_git_the_files_at_their_usual_places_count(repository, home, monkeypatch):
    write_files(repository, dict.fromkeys(FILES, "") | {".git/info/exclude": "c\n"})
    write_files(home, {".config/git/ignore": "*.pem\n"})
    monkeypatch.setenv("PATH", str(home))
    assert sent(repository) == {"d"}
