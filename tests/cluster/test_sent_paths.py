"""Which of the user's files stay behind, with git as the oracle for ignore files."""

import io
import os
import random
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest
from support.fabrics.shop_project import write_files
from support.releases import RELEASED
from support.requirements import skip_without

from splitbrain.cluster.processes.sent_folders import MOST_BYTES, archive_of
from splitbrain.cluster.processes.sent_paths import UserFiles
from splitbrain.cluster.store_folders import is_store
from splitbrain.experiments.define.plan.user_files import user_files

RUN = "20260101-120000-shop-0123abcd/plan.json"
FOLDERS, FILES = ("a", "b", "runs"), ("c", "a.pem", "é b", "#c", "!c")
GLOBS = (*FOLDERS, *FILES, "*", "**", "***", "*.pem", "?", "[ab]", "a*", r"\#c", r"\!c")
TREES = 60
STORES = sorted(RELEASED.glob("*/store"))


def sent(folder: Path, experiment: object = None) -> set[str]:
    archive = archive_of(UserFiles(frozenset([folder])) if experiment is None else user_files(experiment, [folder]))
    with tarfile.open(fileobj=io.BytesIO(archive.data)) as entries:
        return {os.path.relpath(f"/{entry.name}", folder) for entry in entries if entry.isfile()}


def empty(names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), "")


def random_tree(rng: random.Random) -> dict[str, str]:
    def line() -> str:
        glob = "/".join(rng.choices(GLOBS, k=rng.choice((1, 1, 2, 3))))
        return rng.choice(("", "", "/", "!", "!/")) + glob + rng.choice(("", "", "/", " ", "\r", "[", "\\")) + "\n"

    names = ("/".join([*rng.choices(FOLDERS, k=rng.randrange(4)), rng.choice(FILES)]) for _ in range(12))
    lists = {f"{folder}.gitignore": "".join(line() for _ in range(5)) for folder in ("", "a/", "a/b/")}
    return dict.fromkeys(names, "") | lists


@pytest.fixture
def project(tmp_path, monkeypatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.slow
@skip_without("git")
def test_a_file_is_sent_if_git_would_add_it_or_rayignore_asks_for_it(tmp_path):
    trees = {tmp_path / str(seed): random_tree(random.Random(seed)) for seed in range(TREES)}
    for folder, tree in trees.items():
        write_files(folder, tree)
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    command = ["git", "ls-files", "-z", "--others", "--exclude-per-directory=.gitignore"]
    added = {tmp_path / name for name in subprocess.check_output(command, cwd=tmp_path).decode().split("\0")}
    for folder, tree in trees.items():
        expected = {name for name in tree if folder / name in added and not name.endswith(".gitignore")}
        assert sent(folder) == expected, tree
        assert sent(folder / "a") == {name[2:] for name in expected if name.startswith("a/")}, tree
        wanted = random.Random(folder.name).choice(sorted(tree.keys() - expected))
        (folder / ".rayignore").write_text(f"!/{wanted}")
        assert sent(folder) == expected | {wanted}, tree


def test_one_line_names_what_stays_and_its_advice_sends_that(project):
    files = empty(f".env prod.env secrets/key results/{RUN} app/runs/data")
    write_files(project, files | {".gitignore": "secrets/", ".rayignore": "*.env"})
    assert sent(project) == {"app/runs/data"}
    (note,) = archive_of(UserFiles(frozenset([project]))).notes
    assert note.endswith("stay behind: results, secrets, .env, prod.env (`!path` in .rayignore sends one)")
    (project / ".rayignore").write_text("*.env\n!results\n!secrets\n!.env\n!prod.env")
    assert sent(project) == set(files)


def test_a_wildcard_sends_nothing_hidden_and_no_store(project):
    write_files(project, empty(f".env .git/config results/{RUN} {RUN} data") | {".rayignore": "!*"})
    assert sent(project) == {"data"}


@pytest.mark.parametrize("part", ["2*", "found", "hunts"])
def test_the_store_of_each_release_is_recognised_by_any_part(part, tmp_path):
    for store in STORES:
        for folder in sorted(store.glob(part))[:1]:
            shutil.copytree(folder, tmp_path / store.parent.name / folder.name)
            assert is_store(tmp_path / store.parent.name)
    write_files(tmp_path, mine := empty("runs/one/plan.json runs/found/a.yaml runs/hunts/a.json runs/tips/a.jsonl"))
    assert sent(tmp_path) == set(mine)


def test_a_store_is_recognised_before_its_first_run(tmp_path):
    write_files(tmp_path, empty(".activity-0123abcd"))
    assert is_store(tmp_path)


def test_a_program_gets_its_builds_and_dependencies_but_no_secrets(project):
    needed = empty("dist/main.js dist/lib/a.js dist/table node_modules/x/dist/ca.pem secrets/named")
    private = empty("dist/key.pem dist/.env secrets/other config.js other/dist/a.js")
    write_files(project, needed | private | {".gitignore": "dist/\nlib/\nnode_modules\n*.js\n*.pem\nsecrets"})
    assert sent(project, {"program": {"command": "node dist/main.js secrets/named"}}) == set(needed)


@pytest.mark.costly
@pytest.mark.parametrize("ignore_file", [".gitignore", ".rayignore"])
@pytest.mark.parametrize("whole", ["", "lib/", "lib/*", "**/lib/**", "*.js", "[Dd]ebug/"])
def test_what_a_line_names_inside_a_build_stays_whatever_ignores_the_whole(project, ignore_file, whole):
    private = {
        "lib/secrets/": "lib/secrets/prod.crt",
        "keys/": "lib/a/keys/prod.js",
        "/lib/tokens/*": "lib/tokens/prod",
        r"**/my\ certs/**": "lib/my certs/a/prod",
        "lib/config.js": "lib/config.js",
        "password*": "lib/passwords.py",
        "lib/release": "lib/release/a.so",
        "*.pem": "lib/prod.pem",
    }
    needed = empty("main.js lib/a/b.js lib/table lib/Debug/a.so lib/lib/a.js lib/node_modules/keys/a.js")
    lists = {ignore_file: "\n".join([*private, whole]), f"lib/local/{ignore_file}": "*"}
    write_files(project, needed | dict.fromkeys([*private.values(), "lib/local/a.js"], "") | lists)
    assert sent(project, {"program": {"command": "node main.js"}}) == set(needed)


def test_three_stars_match_any_number_of_folders(project):
    write_files(project, empty("key a/key a/b/key a/data") | {".gitignore": "***/key"})
    assert sent(project) == {"a/data"}


def test_a_class_gets_no_builds(project):
    write_files(project, empty("shop.py node_modules/a build/a") | {".gitignore": "node_modules\nbuild"})
    assert sent(project, {"use": "shop.py:Shop"}) == {"shop.py"}


@pytest.mark.parametrize("run", ["python $CLIENT_DIR/app.py", "cd $CLIENT_DIR; python app.py", "python -m app"])
def test_of_ignored_modules_only_the_imported_are_sent(run, project):
    needed = {"app.py": "def f():\n from gen import a", "gen/a.py": "from .b import c", "gen/b.py": "import app"}
    write_files(project, needed | empty("passwords.py gen/c.py") | {".gitignore": "*.py\ngen/"})
    assert sent(project, {"client_dir": str(project), "run": run}) == set(needed)


@pytest.mark.parametrize("large", ["dump", "target/debug/cache"])
def test_a_large_ignored_file_keeps_nothing_back(large, project):
    write_files(project, empty(f"target/app.jar data {large}") | {".gitignore": "dump\ntarget\ndebug"})
    os.truncate(project / large, MOST_BYTES + 1)
    assert sent(project, {"program": {"command": "java -jar target/app.jar"}}) == {"target/app.jar", "data"}
