"""`splitbrain hunt` and `mystery`: exit codes, documents, bad input."""

import json
import re
import signal
from pathlib import Path

import pytest
from support.command import splitbrain, start, write
from support.waiting import PATIENCE_S, until

OWN_DOCUMENT = Path(__file__).parents[2] / "docs/guides/own-code.md"
HUNTED = """\
name: hunted
cluster: {nodes: 5, latency: lan}
system: {raft: {election_timeout: 150ms..300ms}}
workload: {register: {clients: 3, rate: 20/s, timeout: 400ms}}
duration: 2500ms
chaos: [{random: {between: 1s, heal: 2s}, partition: {isolate: leader}}]
check: [raft-safety, linearizable]
hunt: {sometimes: [elections >= 2]}
"""
ONE_SYSTEM = "cluster: {nodes: 5, latency: lan}\nsystem: {raft: {election_timeout: 150ms..300ms}}"


@pytest.mark.slow
def test_a_find_exits_with_1_and_its_file_can_be_replayed(tmp_path: Path) -> None:
    asked = ("--mutant", "half-is-majority", "--until-found", "--runs", 200, "--jobs", 1, "--shrink", 40, "--json")
    said = splitbrain("hunt", write(tmp_path, HUNTED), *asked, "--orders", 0, store=tmp_path / "s")
    assert said.code == 1
    (found,) = said.document["found"]
    assert {"file", "seed", "violation", "runs", "faults_before", "faults_after"} <= set(found)
    assert (found["violation"], said.document["never_seen"]) == ("raft-safety", [])
    assert splitbrain("replay", found["file"], store=tmp_path / "s").code == 1


OWN = """\
name: own
cluster: {nodes: 3, latency: lan}
system: {use: store.py:Store, with: {durable: true}}
workload: {register: {clients: 4, rate: 60/s, keys: 2, timeout: 300ms}}
duration: 2s
chaos: [{random: {between: 1s, heal: 100ms}, crash: {nodes: n1}}]
check: [linearizable]
"""
WRONG = """\
from store import Store


class Forgetful(Store):
    def __init__(self, node, settings):
        super().__init__(node, settings)
        self.durable = False
"""


@pytest.mark.slow
def test_a_system_of_the_users_own_is_hunted_with_a_wrong_variant_of_it(tmp_path: Path) -> None:
    """As docs/guides/own-code.md writes the right one; its find names both, and fails again from the file alone."""
    (document,) = re.findall(r"```python\n(# store.py\n.*?)```", OWN_DOCUMENT.read_text(), re.DOTALL)
    (tmp_path / "store.py").write_text(document)
    (tmp_path / "wrong.py").write_text(WRONG)
    file, store = write(tmp_path, OWN), tmp_path / "s"
    asked = ("--mutant", f"{tmp_path}/wrong.py:Forgetful", "--until-found", "--runs", 60, "--jobs", 1, "--json")
    said = splitbrain("hunt", file, *asked, "--shrink", 60, store=store)
    assert said.code == 1, said.err
    (found,) = said.document["found"]
    assert (found["violation"], said.document["accused"]) == ("linearizable", [])
    assert splitbrain("replay", found["file"], store=store).code == 1
    assert splitbrain("hunt", file, "--runs", 10, "--jobs", 1, store=store).code == 0
    wrong = splitbrain("hunt", file, "--mutant", "local-read", store=store)
    assert wrong.code == 2
    assert "path/to/file.py:ClassName" in wrong.err


@pytest.mark.costly
def test_a_mutant_that_no_run_of_the_file_can_show_is_told_at_once(tmp_path: Path) -> None:
    one_key = ("--set", "workload.register.keys=1")  # so that one short run reads a key that it has written
    for sets, told in (((), "it needs reads: lease"), (("--set", "system.raft.reads=lease"), "")):
        asked = ("--mutant", "lease-without-margin", "--runs", 1, "--jobs", 1, *one_key, *sets)
        said = splitbrain("hunt", write(tmp_path, HUNTED), *asked, store=tmp_path / "s")
        assert said.code == 0
        assert told in said.err
        assert bool(told) == ("warning" in said.err)


@pytest.mark.costly
def test_nothing_found_exits_with_0(tmp_path: Path) -> None:
    said = splitbrain("hunt", write(tmp_path, HUNTED), "--runs", 6, "--jobs", 1, "--json", store=tmp_path / "s")
    assert said.code == 0
    assert (said.document["found"], said.document["runs"]) == ([], 6)
    assert said.document["runs_s"] > 0


@pytest.mark.parametrize(
    ("text", "options", "told"),
    [
        (HUNTED, ("--mutant", "half-is-majorty"), "half-is-majority"),
        (HUNTED, ("--budget", "soon"), "--budget soon"),
        (HUNTED.replace("sometimes: [elections", "sometimes: [electoins"), (), "elections"),
        (HUNTED.replace("hunt: {", "hunt: {vary: {cluster.nodes: [many]}, "), (), "many"),
        (HUNTED.replace("check:", "chekc:"), (), "check"),
        (
            HUNTED.replace(ONE_SYSTEM, "services: {db: {nodes: 5, raft: {}}, log: {nodes: 3, raft: {}}}"),
            ("--mutant", "local-read"),
            "it goes with db and log; say in the file which one has it",
        ),
    ],
)
def test_bad_input_exits_with_2_and_the_remedy(tmp_path: Path, text: str, options: tuple[str, ...], told: str) -> None:
    said = splitbrain("hunt", write(tmp_path, text), *options, store=tmp_path / "s")
    assert said.code == 2
    assert told in said.err


@pytest.mark.slow
def test_an_interrupt_exits_with_130_and_the_hunt_can_go_on(tmp_path: Path) -> None:
    file, store = write(tmp_path, HUNTED), tmp_path / "s"
    process = start("hunt", file, "--runs", 100_000, "--jobs", 2, "--json", store=store)
    until(lambda: list(store.glob("hunts/*.json")), "the hunt's progress")
    process.send_signal(signal.SIGINT)
    out, _ = process.communicate(timeout=PATIENCE_S)
    assert process.returncode == 130
    done = json.loads(out)["runs"]
    assert done > 0
    again = splitbrain("hunt", file, "--runs", done + 3, "--jobs", 1, "--resume", "--json", store=store)
    assert (again.code, again.document["runs"]) == (0, done + 3)
    assert len(list(store.glob("hunts/*.json"))) == 1


@pytest.mark.slow
def test_an_unshrunk_finding_names_its_variant_and_fails_again_from_another_folder(tmp_path: Path, monkeypatch) -> None:
    (document,) = re.findall(r"```python\n(# store.py\n.*?)```", OWN_DOCUMENT.read_text(), re.DOTALL)
    (tmp_path / "store.py").write_text(document)
    (tmp_path / "wrong.py").write_text(WRONG)
    file, store = write(tmp_path, OWN + "variants: {calm: {chaos: []}, rough: {}}\n"), tmp_path / "s"
    for way in (("--mutant", "wrong.py:Forgetful"), ("--set", "system.use=wrong.py:Forgetful")):
        monkeypatch.chdir(tmp_path)
        said = splitbrain("hunt", file, *way, "--until-found", "--jobs", 1, "--shrink", 0, "--json", store=store)
        (found,) = said.document["found"]
        assert found["variant"] == "rough"
        assert "(variant rough)" in Path(found["file"]).read_text()
        monkeypatch.chdir(store)
        assert splitbrain("replay", found["file"], store=store).code == 1
