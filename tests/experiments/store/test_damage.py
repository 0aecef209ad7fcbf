"""A damaged run is refused, whichever file it is and whoever reads it. It never gives another answer."""

import json
import pickle
import shutil
import subprocess
from pathlib import Path
from random import Random

import duckdb
import pytest
from support.command import SMALL, Said, splitbrain, write
from support.interrupted import as_if_never_run
from support.releases import RELEASED
from support.requirements import skip_without
from support.stores.damage import flip, without_checksums

from splitbrain import compare, load_run
from splitbrain.cluster.engine.flight import flights_of
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoreError, checksums, folder, index, load_recording, verified
from splitbrain.experiments.results.store.checksums import CHECKSUMS
from splitbrain.experiments.results.store.errors import DamagedRun
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.parquet_check import damage_of
from splitbrain.experiments.results.store.tables import EVENTS, HISTORY, HISTORY_COLUMNS, METRICS
from splitbrain.experiments.results.store.verified import verify_record
from splitbrain.experiments.tools.capacity.size.measured import groups_of
from splitbrain.experiments.tools.capacity.tip import probes
from splitbrain.experiments.tools.capacity.tip.recovery import WorkloadCounts
from splitbrain.experiments.tools.search.hunt import saved_progress
from splitbrain.experiments.tools.search.hunt.progress import Progress

PLAN, SUMMARY = "plan.json", "summary.json"


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A store with a group of two runs."""
    where = tmp_path_factory.mktemp("made")
    file = write(where, SMALL + "repeat: 2\nrecord: messages\n")
    assert splitbrain("run", file, store=where / "runs").code == 0
    return where / "runs"


@pytest.fixture
def last(made: Path, tmp_path: Path) -> Path:
    """The last run, in a copy of that store."""
    store = Path(shutil.copytree(made, tmp_path / "runs"))
    return store / entries(store)[-1].folder


def other(run: Path) -> Path:
    return next(path for path in run.parent.glob("2*") if path != run)


def released(release: str, name: str, tmp_path: Path) -> Path:
    source = next((RELEASED / release / "store").glob(f"*-released-{name}-????????"))
    return Path(shutil.copytree(source, tmp_path / "runs" / source.name))


def replace(path: Path, old: str, new: str) -> None:
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))


def assert_damaged(said: Said, path: Path) -> None:
    assert (said.code, said.err.count("\n")) == (2, 1), said
    assert f"{path} is damaged: " in said.document["error"]
    assert "copy the run again" in said.err


@skip_without("sha256sum")
def test_sha256sum_verifies_all_files_but_those_that_change(last: Path) -> None:
    splitbrain("tag", last, "main", store=last.parent)
    done = subprocess.run(["sha256sum", "--strict", "-c", CHECKSUMS], cwd=last, capture_output=True, check=True)
    verified = {line.partition(": ")[0] for line in done.stdout.decode().splitlines()}
    assert {path.name for path in last.iterdir()} - verified == {CHECKSUMS, "lock", "marks.json"}


@pytest.mark.costly
@pytest.mark.parametrize("name", [PLAN, SUMMARY, "verdicts.json", HISTORY, EVENTS, METRICS, CHECKSUMS])
def test_every_flipped_bit_is_noticed_and_blamed_on_its_file(last: Path, name: str) -> None:
    for bit in Random(name).sample(range(8 * (last / name).stat().st_size), 20):
        flip(last / name, bit)
        with pytest.raises(DamagedRun) as raised:
            load_recording(last)
        assert raised.value.file == last / name
        flip(last / name, bit)
    verify_record(open_run(last))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("name", "words"),
    [
        (HISTORY, "check @last"),
        (HISTORY, "check @last --model register"),
        (HISTORY, "report @last"),
        (HISTORY, "report @last-group"),
        (HISTORY, "compare @last~1 @last"),
        (HISTORY, "export @last --to edn --out OUT"),
        (HISTORY, "export @last-group --to csv --out OUT"),
        (EVENTS, "prometheus @last --out OUT"),
        (EVENTS, "trace @last --out OUT"),
        ("experiment.yaml", "report @last"),
        (SUMMARY, "show @last"),
        (SUMMARY, "show small"),
        (PLAN, "compare @last-group"),
        (PLAN, "replay @last"),
        (PLAN, "why @last"),
        (PLAN, "run @last"),
        (CHECKSUMS, "check @last"),
    ],
)
def test_each_command_refuses_it(last: Path, tmp_path: Path, name: str, words: str) -> None:
    flip(last / name, 4 * (last / name).stat().st_size)
    out = tmp_path / "out"
    said = splitbrain(*(out if word == "OUT" else word for word in words.split()), "--json", store=last.parent)
    assert_damaged(said, last / name)
    assert not out.exists()


@pytest.mark.costly
@pytest.mark.parametrize("name", [HISTORY, EVENTS, SUMMARY])
@pytest.mark.parametrize("words", ["@last~1 @last", "@last~1 @last --markdown", "@last~1 @last --junit OUT", "--ok"])
def test_no_gate_is_decided_on_a_damaged_run(last: Path, tmp_path: Path, name: str, words: str) -> None:
    (last / name).unlink()
    out = tmp_path / "out.xml"
    arguments = [out if word == "OUT" else word for word in words.split()]
    said = splitbrain("compare", *arguments, "--group-by", "seed", "--fail-on", "worse", store=last.parent)
    assert (said.code, said.out, out.exists()) == (2, "", False)
    assert f"{last / name} is damaged" in said.err


def test_nor_is_a_gate_in_python(last: Path) -> None:
    (last / HISTORY).unlink()
    with pytest.raises(StoreError, match=r"history\.parquet is damaged"):
        compare("@last~1", "@last", fail_on="worse", store=last.parent)


@pytest.mark.parametrize("name", ["@last", "@last-group"])
def test_show_names_the_damaged_file_once_it_needs_it(last: Path, name: str) -> None:
    (last / HISTORY).unlink()
    assert splitbrain("show", name, store=last.parent).code == 0
    (last / folder.EVIDENCE).unlink()
    said = splitbrain("show", name, store=last.parent)
    assert (said.code, f"{last / HISTORY} is damaged" in said.err, "availability" in said.out) == (2, True, True)


def test_python_raises_an_error_that_can_pass_between_processes(last: Path) -> None:
    flip(last / HISTORY, 999)
    with pytest.raises(StoreError, match=r"history\.parquet is damaged") as raised:
        load_run(last).history()
    assert str(pickle.loads(pickle.dumps(raised.value))) == str(raised.value)


@pytest.mark.parametrize("name", [PLAN, SUMMARY, EVENTS, CHECKSUMS])
def test_a_missing_file_is_damage(last: Path, name: str) -> None:
    (last / name).unlink()
    for run in ("@last", last):
        assert_damaged(splitbrain("check", run, "--json", store=last.parent), last / name)


@pytest.mark.parametrize("name", [SUMMARY, HISTORY, EVENTS])
@pytest.mark.parametrize("is_old", [False, True])
def test_a_file_of_another_run_is_damage(last: Path, name: str, is_old: bool) -> None:
    shutil.copy(other(last) / name, last / name)
    with pytest.raises(DamagedRun, match=name):
        load_recording(without_checksums(last) if is_old else last)


def test_a_damaged_plan_does_not_change_what_the_names_stand_for(last: Path) -> None:
    run = open_run(last).origin
    replace(last / PLAN, run.group, "g00000000")
    replace(last / PLAN, str(run.created_ns), "1")
    for name in ("@last", "@last-group", run.group):
        assert_damaged(splitbrain("show", name, "--json", store=last.parent), last / PLAN)
    listed = splitbrain("list", "--json", store=last.parent).document
    assert (len(listed["runs"]), len(listed["left_out"])) == (1, 1)


def test_a_repaired_run_is_listed_again(last: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("splitbrain.experiments.results.store.index.SETTLED_NS", 0)
    (last.parent / ".index").unlink()
    for state in ("unreadable", "complete"):
        flip(last / CHECKSUMS, 999)
        assert entries(last.parent)[-1].state == state


def test_a_damaged_run_can_be_removed(last: Path) -> None:
    (last / PLAN).write_text("{")
    assert splitbrain("gc", "--yes", store=last.parent).code == 0
    assert last.exists()
    assert len(splitbrain("rm", "@last-group", "--yes", "--json", store=last.parent).document["removed"]) == 2
    assert not entries(last.parent)


def test_a_folder_of_another_program_is_not_removed(tmp_path: Path) -> None:
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / PLAN).write_text("{}")
    assert splitbrain("rm", tmp_path / "mine", "--yes", store=tmp_path / "runs").code == 2
    assert (tmp_path / "mine").exists()


def test_a_plan_that_was_edited_runs_with_a_warning(last: Path) -> None:
    (last / PLAN).write_text(json.dumps(json.loads((last / PLAN).read_text()) | {"seed": 7}))
    said = splitbrain("run", last / PLAN, "--json", store=last.parent)
    assert said.document["runs"][0]["seed"] == 7
    assert "edited or damaged" in said.err


def test_a_run_that_is_killed_before_its_last_checksums_is_whole(last: Path) -> None:
    listed = checksums.load(last)
    first = {name: listed.files[name] for name in (PLAN, folder.EXPERIMENT)}
    (last / CHECKSUMS).write_bytes(checksums.Checksums(listed.identity, first).encoded())
    assert open_run(last).state == "complete"
    replace(last / SUMMARY, '"valid": true', '"valid": false')
    with pytest.raises(DamagedRun, match="different check results"):
        open_run(last)
    (last / SUMMARY).unlink()
    assert open_run(last).state == "cut off"
    assert load_recording(last).history
    flip(last / HISTORY, 999)
    with pytest.raises(DamagedRun, match=HISTORY):
        load_recording(last)


def test_an_index_of_an_earlier_release_is_not_believed(last: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    replace(last / SUMMARY, '"messages": ', '"messages": 1')
    with monkeypatch.context() as earlier:
        earlier.setattr(index, "FORMAT", 1)
        earlier.setattr(index, "SETTLED_NS", 0)
        earlier.setattr(index, "entry_of", lambda path: index.Entry(folder=Path(path).name, state="complete"))
        entries(last.parent)
    assert entries(last.parent)[-1].state == "unreadable"


def test_a_run_that_ends_while_it_is_verified_is_whole(last: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(verified, "table", lambda path, name, _: None if name == HISTORY else path / name)
    verify_record(open_run(last))


def test_journals_that_are_left_beside_the_tables_are_not_read(last: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "splitbrain.experiments.measure.recording.many_events.MANY", 1
    )  # so that events are read at each use
    whole = list(load_recording(last).events)
    (last / folder.JOURNALS).mkdir()
    (last / folder.JOURNALS / "sim.msgpack").touch()
    assert list(load_recording(last).events) == whole != []


def test_the_dot_files_of_macos_are_no_damage(last: Path, tmp_path: Path) -> None:
    flights = released("8c98307", "ray", tmp_path)
    before = flights_of(flights)
    with folder.create(last.parent, open_run(last).plan, group="g") as cut_off:
        (cut_off.path / folder.JOURNALS).mkdir()
    for path in (flights / "inputs/._n1-0.flight", cut_off.path / folder.JOURNALS / "._sim.msgpack"):
        path.write_bytes(b"\0\5\x16\7" + bytes(100))
    assert flights_of(flights) == before
    assert not load_recording(cut_off.path).history


def test_a_file_is_read_once_for_its_checksum_until_it_changes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checksums, "SETTLED_NS", 0)
    read: list[bytes] = []
    examine = checksums.once_for_each_version(lambda path: read.append(path.read_bytes()))
    for content in (b"a", b"bb"):
        (tmp_path / "file").write_bytes(content)
        examine(tmp_path / "file")
        examine(tmp_path / "file")
    assert read == [b"a", b"bb"]


class TestReuse:
    def test_size_does_not_pass_over_it(self, last: Path) -> None:
        replace(last / SUMMARY, '"messages": ', '"messages": 1')
        with pytest.raises(DamagedRun):
            next(groups_of(last.parent, "small", [{}]))

    def test_a_sweep_does_not_continue_with_it(self, tmp_path: Path) -> None:
        words = "sweep", write(tmp_path), "--over", "cluster.nodes=1,3", "--jobs", 1, "--json"
        splitbrain(*words, store=tmp_path / "runs")
        as_if_never_run(max(tmp_path.glob("runs/2*")))
        (summary,) = tmp_path.glob(f"runs/*/{SUMMARY}")
        replace(summary, '"messages": ', '"messages": 1')
        assert_damaged(splitbrain(*words, store=tmp_path / "runs"), summary)

    def test_a_hunt_does_not_resume_from_another_seed(self, tmp_path: Path) -> None:
        path, progress = tmp_path / "hunt.json", Progress(first=0, done=43)
        saved_progress.save(path, progress)
        assert saved_progress.load(path, 0) == progress
        replace(path, "43", "47")
        with pytest.raises(StoreError, match="is damaged"):
            saved_progress.load(path, 0)

    def test_tip_forgets_a_damaged_result(self, tmp_path: Path) -> None:
        cache = probes.Probes(tmp_path, "queue", print)
        cache._keep("one", {"load": WorkloadCounts(4321, 1, True)})
        cache._keep("two", {"load": WorkloadCounts(9, 9, True)})
        replace(cache.path, "4321", "4320")
        assert list(probes.Probes(tmp_path, "queue", print).known) == ["two"]


class TestWithoutChecksums:
    @pytest.mark.slow
    def test_a_flipped_bit_in_a_table_of_the_last_release_is_found_or_changes_nothing(self, tmp_path: Path) -> None:
        """Half of the bits are from the footer. DuckDB tells what has changed."""
        path = released("d2d33dd", "tally", tmp_path) / HISTORY
        columns = {name: kind for name, kind in HISTORY_COLUMNS.items() if name != "server"}
        bits, draw = 8 * path.stat().st_size, Random(1)
        with duckdb.connect(config={"threads": 1, "enable_external_file_cache": False}) as connection:
            query = f"FROM '{path}' WHERE outcome = 'ok' AND invoke_ns > 0"
            rows = connection.execute(query).fetchall()
            for bit in draw.sample(range(bits), 150) + draw.sample(range(bits - 8_000, bits), 150):
                flip(path, bit)
                assert damage_of(path, columns) or connection.execute(query).fetchall() == rows, bit
                flip(path, bit)
        assert rows
        assert not damage_of(path, columns)

    @pytest.mark.parametrize(("release", "name"), [("d2d33dd", "tally"), ("8c98307", "raft")])
    def test_zeros_are_damage(self, tmp_path: Path, release: str, name: str) -> None:
        path = released(release, name, tmp_path) / HISTORY
        data = bytearray(path.read_bytes())
        data[len(data) // 3 : len(data) // 2] = bytes(len(data) // 2 - len(data) // 3)
        path.write_bytes(data)
        assert_damaged(splitbrain("report", "@last", "--json", store=tmp_path / "runs"), path)

    def test_a_value_beyond_the_statistics_of_duckdb_is_damage(self, tmp_path: Path) -> None:
        path, value = tmp_path / "x.parquet", 0x1122334455
        rows = f"SELECT {value - 1} + range AS n FROM range(3)"
        duckdb.sql(f"COPY ({rows}) TO '{path}' (COMPRESSION uncompressed)")
        assert not damage_of(path, {"n": "BIGINT"})
        flip(path, 8 * path.read_bytes().index(value.to_bytes(8, "little")) + 60)
        assert damage_of(path, {"n": "BIGINT"})

    @pytest.mark.parametrize(
        ("name", "old", "new", "says"),
        [
            (PLAN, '"seed": 1', '"seed": 3', "plan.json has seed 3"),
            (PLAN, '"warm_up_ns"', '"warm_up_nr"', "the key 'warm_up_nr'"),
            (SUMMARY, '"ok": true', '"oj": true', "the key 'oj'"),
            (SUMMARY, '"checked": 2', '"checked": 3', "different check results"),
            (SUMMARY, '"operations": 21', '"operations": 20', "operations is 20"),
        ],
    )
    def test_the_files_are_compared(self, tmp_path: Path, name: str, old: str, new: str, says: str) -> None:
        run = released("d2d33dd", "tally", tmp_path)
        replace(run / name, old, new)
        with pytest.raises(DamagedRun, match=says):
            verify_record(open_run(run))

    def test_a_time_that_contradicts_its_copy_is_damage(self, tmp_path: Path) -> None:
        run = released("8c98307", "raft", tmp_path)
        rows = f"SELECT * REPLACE (return_ns - 1 AS return_ns) FROM '{run / HISTORY}'"
        duckdb.sql(f"COPY ({rows}) TO '{tmp_path / HISTORY}'")
        shutil.move(tmp_path / HISTORY, run / HISTORY)
        with pytest.raises(DamagedRun, match="times of an operation"):
            verify_record(open_run(run))

    def test_damage_that_passes_these_checks_ends_in_no_traceback(self, last: Path) -> None:
        replace(without_checksums(last) / PLAN, '"linearizable"', '"linearizabde"')
        said = splitbrain("check", last, "--json", store=last.parent)
        assert said.code == 2
        assert f"{last} is damaged, or this is a bug: KeyError in " in said.document["error"]

    def test_a_new_violation_comes_with_a_note(self, last: Path) -> None:
        rows = f"SELECT * REPLACE (if(function = 'read', '-5', result) AS result) FROM '{other(last) / HISTORY}'"
        duckdb.sql(f"COPY ({rows}) TO '{last / HISTORY}'")
        run = without_checksums(other(last))
        shutil.copy(last / HISTORY, run)
        said = splitbrain("check", run, "--json", store=last.parent)
        assert said.code == 1
        assert any("linearizable passed when the run ended" in note for note in said.document["notes"])

    def test_a_run_whose_plan_is_unreadable_is_still_the_last(self, last: Path) -> None:
        (without_checksums(last) / PLAN).write_text(json.dumps({}))
        assert_damaged(splitbrain("check", "@last", "--json", store=last.parent), last / PLAN)
