"""The cache of what follows from stored runs: its keys, its size, and who removes from it."""

import json
import os
import shutil
from pathlib import Path
from unittest.mock import Mock, patch

import pytest
from msgspec.structs import replace
from support.command import ended, splitbrain, start, write

from splitbrain.experiments.compare import compare_sides, tested
from splitbrain.experiments.compare.sides.pairing import Runs, by_design
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.pipeline import bundle
from splitbrain.experiments.results.impact import run_impact
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import cache_files, derived
from splitbrain.experiments.results.store.cache_files import CACHE, Cached, read_cached, write_cached
from splitbrain.experiments.results.store.derived import key_of, remembered, remembered_of_runs
from splitbrain.experiments.text.amounts import size_text

TABLE = """\
name: table
cluster: {nodes: 3}
system: raft
variants: {fast: {}, slow: {cluster.fsync: 30ms}}
workload: {register: {rate: 40/s, timeout: 300ms}}
duration: 3s
warm_up: 1s
scenarios: {calm: [], crash: [{at: 1500ms, for: 1s, crash: {nodes: n1}}]}
"""
OWN_CLASS = "from splitbrain.actors.protocols.raft.raft import Raft\n\nclass Own(Raft):\n    pass\n"


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    folder = tmp_path_factory.mktemp("table")
    assert splitbrain("run", write(folder, TABLE), "--jobs", 1, store=folder / "runs").code == 0
    return folder


@pytest.fixture
def store(original, tmp_path):
    return shutil.copytree(original / "runs", tmp_path / "runs")


def spy(module, name):
    return patch.object(module, name, wraps=getattr(module, name))


def cached(store):
    return {path: path.stat().st_size for path in store.glob(f"{CACHE}/*/*")}


@pytest.mark.costly
def test_after_a_table_no_command_finds_its_harms_or_tests_it_again(original, store):
    """The second table has copies of the runs, with other ids, in a copy of the store."""
    commands = [("run", original / "small.yaml"), ("show", "@last-group"), ("compare",), ("report", "@last-group")]
    with spy(run_impact, "impact_of") as harms, spy(tested, "tested_parts") as tests:
        assert [splitbrain(*command, store=store).code for command in commands] == [0] * len(commands)
        with spy(bundle, "opened") as records:
            assert splitbrain(*commands[-1], store=store).code == 0
    assert (harms.call_count, tests.call_count, records.call_count) == (0, 0, 0)


READ = ["plan.json", "summary.json", "verdicts.json", "evidence.bin", "history.parquet", "events.parquet"]
NEW = ["code.json", "classes.json", "start.json", "journal"]


def changed(data):
    """A plan or a summary stays readable."""
    return data.replace(b'"seed": 1', b'"seed": 2') if b'"seed": 1' in data else data + b" "


@pytest.mark.costly
@pytest.mark.parametrize("name", [*READ, *NEW, "metrics.parquet", "checksums.sha256"])
def test_each_file_of_each_run_is_in_the_key(store, name):
    folders = [run.path for run in find_runs(store, "table")]
    for folder in folders:
        before, path = key_of(folders, ()), folder / name
        data = path.read_bytes() if path.exists() else None
        path.write_bytes(changed(data or b""))
        assert before is not None
        assert getattr(key_of(folders, ()), "digest", None) != before.digest
        path.unlink()
        if data:
            path.write_bytes(data)
        assert key_of(folders, ()) == before


def test_a_large_file_is_in_the_key_by_its_last_change(store, monkeypatch):
    monkeypatch.setattr(derived, "MOST_HASHED_BYTES", 0)
    folder = find_runs(store, "@last")[0].path
    before = key_of([folder], ())
    os.utime(folder / "events.parquet", ns=(1, 1))
    assert key_of([folder], ()).digest != before.digest


@pytest.mark.parametrize("source", ["sources_hash", "versions"])
def test_our_code_and_its_libraries_are_in_the_key(store, source):
    folders = [find_runs(store, "@last")[0].path]
    before = key_of(folders, ())
    with patch.object(cache_files, source, return_value="other"):
        other = cache_files.code_hash.__wrapped__()
    with patch.object(derived, "code_hash", return_value=other):
        assert key_of(folders, ()).digest != before.digest


def with_last_run(sides, change):
    first, (name, runs) = sides
    return [first, Runs(name, [*runs[:-1], change(runs[-1])])]


@pytest.mark.slow
def test_each_side_and_option_of_a_comparison_is_in_the_key(store):
    sides = by_design(find_runs(store, "table"))
    changes = [
        lambda run: replace(run, plan=replace(run.plan, warm_up_ns=0)),
        lambda run: replace(run, origin=replace(run.origin, commit="other")),
        lambda run: replace(run, origin=replace(run.origin, group="other")),
        lambda run: replace(run, summary=replace(run.summary, metrics=run.summary.metrics | {"ok": 1.0})),
    ]
    selections = [sides, sides[::-1], [sides[0], Runs("slow", sides[1].runs[:1])]]
    selections += [with_last_run(sides, change) for change in changes]
    options = [{"metrics": ["ok"]}, {"metrics": ["availability"]}, {"with_shift": False}]
    options += [{"every": True}, {"labelled": True}, {"pooled": True}]
    shutil.rmtree(store / CACHE)
    with spy(tested, "tables_of") as reads:
        for _ in range(2):
            for selection in selections:
                compare_sides(selection)
            for option in options:
                compare_sides(sides, **option)
            assert reads.call_count == len(selections) + len(options)


@pytest.mark.costly
def test_a_run_with_loaded_classes_is_not_cached_but_one_with_their_description_is(tmp_path):
    write(tmp_path, OWN_CLASS, "own.py")
    file, store = write(tmp_path, TABLE.replace("system: raft", "system: {use: own.py:Own}")), tmp_path / "runs"
    assert splitbrain("run", file, "--variant", "fast", "--jobs", 1, store=store).code == 0
    (stored,) = find_runs(store, "@last")
    for run, calls in ((stored, 1), (replace(stored, plan=to_run(stored.plan)), 2)):
        compute = Mock(return_value=1)
        assert [remembered_of_runs([run], "test", int, compute) for _ in range(2)] == [1, 1]
        assert compute.call_count == calls


@pytest.mark.parametrize("name_of", [lambda run: run.origin.run, lambda run: run.origin.group, lambda run: run.path])
def test_a_result_that_names_a_run_is_not_kept(store, name_of):
    (run,), before = find_runs(store, "@last"), cached(store)
    sentence = f"see {name_of(run)}"
    assert remembered([run.path], "test", str, lambda: sentence) == sentence
    assert cached(store) == before


def test_a_result_is_not_kept_if_its_run_changed_meanwhile(store):
    (run,), before = find_runs(store, "@last"), cached(store)
    assert remembered([run.path], "test", int, lambda: (run.path / "evidence.bin").write_bytes(b"other")) == 5
    assert cached(store) == before


def test_the_oldest_files_give_way(tmp_path, monkeypatch):
    monkeypatch.setattr(cache_files, "MOST_FOLDER_BYTES", 3 * cache_files.BLOCK_BYTES)
    (tmp_path / CACHE).mkdir(parents=True)
    for number in range(5):
        write_cached(tmp_path, f"a{number}", Cached("", frozenset(), b"small"))
        os.utime(tmp_path / CACHE / "a" / f"a{number}", (number, number))
    write_cached(tmp_path, "a5", Cached("", frozenset(), bytes(3 * cache_files.BLOCK_BYTES)))
    assert [number for number in range(6) if read_cached(tmp_path, f"a{number}")] == [2, 3, 4]


def test_only_the_owner_of_a_store_writes_to_its_cache(store):
    with patch.object(os, "geteuid", return_value=store.stat().st_uid + 1):
        write_cached(store, "a", Cached("", frozenset(), b""))
    assert read_cached(store, "a") is None


def test_a_folder_that_is_no_store_gets_no_cache_and_no_index(store, tmp_path):
    downloads = tmp_path / "downloads"
    copies = [downloads / "one", downloads / "two"]
    for run, copy in zip(find_runs(store, "table"), copies, strict=False):
        shutil.copytree(run.path, copy)
    for command in (("compare", *copies), ("rm", copies[0], "--dry-run")):
        assert splitbrain(*command, store=store).code == 0
    assert sorted(downloads.iterdir()) == copies


@pytest.mark.costly
def test_a_link_directs_no_write_and_no_removal(store, tmp_path):
    elsewhere = (store / CACHE).rename(tmp_path / "elsewhere")
    (store / CACHE).symlink_to(elsewhere)
    before = sorted(elsewhere.rglob("*"))
    for command in (("compare", "--json"), ("gc", "--keep", 0, "--yes")):
        assert splitbrain(*command, store=store).code == 0
    assert sorted(elsewhere.rglob("*")) == before


@pytest.mark.costly
def test_rm_counts_and_removes_the_results_of_a_run_with_its_last_copy(original, store):
    splitbrain("run", original / "small.yaml", store=store)
    before = cached(store)
    splitbrain("rm", "@last-group", "--yes", store=store)
    assert cached(store) == before != {}
    files = [path for run in find_runs(store, "table") for path in run.path.iterdir()]
    size = size_text(sum(path.stat().st_size for path in files) + sum(before.values()))
    assert splitbrain("rm", "@last-group", "--dry-run", store=store).out.endswith(f"4 runs, {size}\n")
    assert cached(store) == before
    splitbrain("rm", "@last-group", "--yes", store=store)
    assert not cached(store)


def test_gc_removes_what_no_run_can_use(store):
    usable = cached(store)
    assert splitbrain("gc", "--json", store=store).document["unneeded"] == []
    write_cached(store, "a1", Cached("another release", frozenset(), b""))
    write_cached(store, "a2", Cached(cache_files.code_hash(), frozenset({"removed by hand"}), b""))
    (store / CACHE / "a" / "a3").write_text("damaged")
    size_bytes = sum(cached(store).values()) - sum(usable.values())
    (row,) = splitbrain("gc", "--json", store=store).document["unneeded"]
    assert (row["name"], row["bytes"], len(cached(store))) == ("cache", size_bytes, len(usable) + 3)
    splitbrain("gc", "--yes", store=store)
    assert cached(store) == usable
    splitbrain("gc", "--keep", 0, "--yes", store=store)
    assert not cached(store)


def test_gc_says_so_if_it_cannot_remove_a_cached_file(store):
    write_cached(store, "a1", Cached("another release", frozenset(), b""))
    with patch.object(Path, "unlink", side_effect=PermissionError(13, "Permission denied")):
        said = splitbrain("gc", "--yes", store=store)
    assert said.code == 1
    assert "removed 0" in said.out
    assert "a1 can't be removed: Permission denied" in said.out


@pytest.mark.slow
def test_commands_that_fill_the_cache_at_once_agree(store):
    expected = splitbrain("compare", "--json", store=store).document
    shutil.rmtree(store / CACHE)
    processes = [start("compare", "--json", store=store) for _ in range(2)]
    assert [json.loads(ended(process).out) for process in processes] == [expected] * 2
    assert all(cache_files.content_of(Path(path)) for path in cached(store))
