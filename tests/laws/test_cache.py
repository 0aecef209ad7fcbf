"""A command's output is the same in a used store as with an empty cache, whatever has happened to the store."""

import errno
import os
import shutil
from contextlib import nullcontext
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import pytest
import yaml
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.command import splitbrain, write

from splitbrain.experiments.results.store import cache_files, derived
from splitbrain.experiments.results.store.cache_files import CACHE
from splitbrain.experiments.results.store.index import entries

pytestmark = pytest.mark.slow

DESIGNS = {
    "raft": {"system": "raft"},
    "slow": {"system": "raft", "cluster.fsync": "30ms"},
    "same": {"system": "raft"},
    "dynamo": {"system": {"dynamo": {"n": 3, "r": 1, "w": 1}}},
}
CRASH = [{"at": "1500ms", "for": "1s", "crash": {"nodes": "n1"}}]
CUT = [{"at": "1500ms", "for": "1s", "partition": {"isolate": "n2"}}]
FAULTS = {
    "scenarios": {"scenarios": {"calm": [], "crash": CRASH}},
    "matrix": {"matrix": {"chaos": [[], CUT]}},
    "schedule": {"chaos": CRASH},
}
LAST, PAGE = "@last-group", "page.html"
COMMANDS = [
    ("show", LAST),
    ("show", LAST, "--json"),
    ("show", LAST, "--markdown"),
    ("show", "@last"),
    ("report", LAST, "--out", PAGE),
    ("compare", LAST),
    ("compare", LAST, "--json"),
    ("compare", LAST, "--full"),
    ("compare", LAST, "--pool"),
    ("compare", LAST, "--metric", "latency_p99_ms"),
    ("compare", LAST, "--fail-on", "worse", "--markdown"),
    ("compare", LAST, "--baseline", "slow"),
    ("compare", f"{LAST}~1", LAST, "--json"),
    ("compare", "@last~1", "@last", "--full"),
    ("compare", "@last", "@last~1", "--full"),
    ("list", "--json"),
]


class Used:
    """A store, and what may happen to it."""

    def __init__(self, folder, designs, faults, seeds):
        experiment = {
            "name": "cached",
            "cluster": {"nodes": 3},
            "workload": {"register": {"rate": "40/s", "timeout": "300ms"}},
            "duration": "3s",
            "warm_up": "1s",
            "repeat": seeds,
            **FAULTS[faults],
        }
        if designs:
            experiment["variants"] = {name: DESIGNS[name] for name in designs}
        else:  # sides without names, for which tags stand in
            experiment["system"] = "raft"
            experiment["matrix"] = {"cluster.fsync": ["1ms", "30ms"], **experiment.get("matrix", {})}
        self.file = write(folder, yaml.safe_dump(experiment, sort_keys=False))
        self.store, self.moves, self.is_read_only = folder / "runs", count(), False

    def output(self, command):
        page = self.file.with_name(PAGE)
        page.unlink(missing_ok=True)
        refusal = patch.object(cache_files, "draft_of", side_effect=OSError(errno.EROFS, "read-only"))
        with refusal if self.is_read_only else nullcontext():
            said = splitbrain(*(page if word == PAGE else word for word in command), store=self.store)
        return said, page.exists() and page.read_text()

    def screen_of_run(self, *options):
        """Without the id of the new group, but with any other."""
        said, _ = self.output(("run", self.file, "--jobs", 1, "--quiet", *options))
        return said.code, said.out.replace(entries(self.store)[-1].group, "GROUP")

    def run_again(self, *options):
        with without_cache():
            expected = self.screen_of_run(*options)
        assert self.screen_of_run(*options) == expected

    def run_changed(self):
        self.run_again("--set", "workload.register.rate=25/s")

    def move(self):
        self.store = self.store.rename(self.store.with_name(f"moved-{next(self.moves)}"))

    def copy(self):
        self.store = shutil.copytree(self.store, self.store.with_name(f"copy-{next(self.moves)}"))

    def protect(self):
        self.is_read_only = True

    def tag(self):
        self.output(("tag", "@last", "tagged"))

    def untag(self):
        self.output(("tag", "@last", "--remove", "tagged"))

    def annotate(self):
        self.output(("note", "@last", "a note"))

    def remove_run(self):
        self.output(("rm", "@last", "--yes"))

    def collect(self):
        self.output(("gc", "--keep", 2, "--yes"))

    def lose_evidence(self):
        for entry in entries(self.store)[-2:]:
            (self.store / entry.folder / "evidence.bin").unlink(missing_ok=True)

    def lose_requests(self):
        self.lose_evidence()
        for entry in entries(self.store)[-1:]:
            (self.store / entry.folder / "history.parquet").write_bytes(b"lost")

    def cached_files(self):
        return sorted(path for path in self.store.glob(f"{CACHE}/*/*") if path.is_file())

    def truncate(self):
        for number, path in enumerate(self.cached_files()):
            os.truncate(path, path.stat().st_size * (number % 4) // 4)

    def flip_bits(self):
        for number, path in enumerate(self.cached_files()):
            if data := bytearray(path.read_bytes()):
                data[number * 37 % len(data)] ^= 1
                path.write_bytes(data)

    def swap_files(self):
        paths = self.cached_files()
        contents = [path.read_bytes() for path in paths]
        for path, content in zip(paths, contents[1:] + contents[:1], strict=True):
            path.write_bytes(content)

    def block_files(self):
        for number, path in enumerate(self.cached_files()):
            path.unlink()
            (os.mkdir if number % 2 else lambda link: os.symlink(self.file, link))(path)


EVENTS = [
    *(Used.run_again, Used.run_changed, Used.move, Used.copy, Used.protect, Used.remove_run, Used.collect),
    *(Used.lose_evidence, Used.lose_requests, Used.truncate, Used.flip_bits, Used.swap_files, Used.block_files),
    *(Used.tag, Used.untag, Used.annotate),
]


def without_cache():
    """Nothing is read from it, not even what the same command has written."""
    return patch.object(derived, "key_of", return_value=None)


@pytest.mark.slow
@settings(max_examples=max(3, settings().max_examples // 10), deadline=None)
@given(
    st.lists(st.sampled_from(list(DESIGNS)), max_size=3, unique=True),
    st.sampled_from(list(FAULTS)),
    st.integers(1, 3),
    st.lists(st.sampled_from(COMMANDS), min_size=2, max_size=4, unique=True),
    st.lists(st.sampled_from(EVENTS), min_size=1, max_size=3),
)
@example(["raft", "slow"], "scenarios", 1, COMMANDS[:7], [Used.run_again, Used.move, Used.remove_run])
@example(
    ["raft", "dynamo"], "scenarios", 1, COMMANDS[:1] + COMMANDS[4:6], [Used.swap_files, Used.lose_requests, Used.move]
)
@example(["raft", "slow", "same"], "schedule", 1, COMMANDS[5:], [Used.run_again])
def test_output_does_not_depend_on_the_cache(designs, faults, seeds, commands, events):
    assert_law(designs, faults, seeds, commands, events)


def test_a_repeated_and_moved_table_with_a_damaged_cache_shows_the_same():
    assert_law(["raft", "slow"], "scenarios", 1, COMMANDS[:1], [Used.run_again, Used.move, Used.swap_files])


def test_a_tag_names_its_side_as_soon_as_it_is_set_and_until_it_is_removed():
    assert_law([], "schedule", 1, COMMANDS[:1], [Used.tag, Used.untag])


def assert_law(designs, faults, seeds, commands, events):
    with TemporaryDirectory() as folder:
        used = Used(Path(folder), designs, faults, seeds)
        assert used.screen_of_run()[0] in (0, 1)
        for event in (None, *events):
            if event:
                event(used)
            for command in commands:
                with without_cache():
                    expected = used.output(command)
                assert used.output(command) == expected
