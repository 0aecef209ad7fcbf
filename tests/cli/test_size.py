"""`splitbrain size`: sums, what a run says of them, and what is refused."""

import pytest
from support.command import refused, splitbrain, write

SIZED = """\
name: sized
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 10, rate: 100/s}}
duration: 3s
check: [linearizable]
size:
  given: {writes: 10000/s, record: 200 B, few: 0.00001}
  sums:
    log: {sum: writes * record, says: 16 Mbit/s}
    storage: {sum: log * 1 month * 0.08 USD/GB, says: 0 USD, because: it leaves out the disks}
    right: {sum: writes, measured: throughput_ops_s, within: 20%}
    wrong: {sum: 2 * writes, measured: throughput_ops_s, within: 20%}
    never: {sum: 5 ms, measured: recovery_max_ms}
  run: {writes: 100/s}
"""


def test_sums_are_worked_out_for_the_figures_of_the_file_and_of_the_user(tmp_path):
    file = write(tmp_path, SIZED)
    sums = splitbrain("size", file, "--json", store=tmp_path).document["sums"]
    assert (sums["log"]["figure"], sums["log"]["unit"], sums["log"]["text"]) == (2_000_000, "B/s", "16 Mbit/s")
    assert (sums["log"]["as_said"], sums["storage"]["as_said"], sums["right"]["as_said"]) == (True, False, None)
    mine = splitbrain("size", file, "--set", "writes=5000/s", "--set", "record=1kB", "--json", store=tmp_path)
    assert mine.document["sums"]["log"]["text"] == "40 Mbit/s"
    assert "splitbrain run" in splitbrain("size", file, store=tmp_path).out


@pytest.mark.costly
def test_a_run_confirms_the_sums_that_are_right_for_its_size(tmp_path):
    file = write(tmp_path, SIZED)
    assert splitbrain("run", file, store=tmp_path / "runs").code == 0
    said = splitbrain("size", file, "--set", "writes=5000/s", "--json", store=tmp_path / "runs")
    sums = said.document["run"]["sums"]
    assert {name: one["confirmed"] for name, one in sums.items()} == {"right": True, "wrong": False, "never": None}
    assert sums["right"]["expected"]["figure"] == 100
    assert said.document["run"]["given"]["writes"]["scale"] == 100
    assert said.code == 1
    splitbrain("run", file, "--set", "workload.register.rate=10/s", store=tmp_path / "runs")  # is not the file's
    table = splitbrain("size", file, store=tmp_path / "runs").out
    assert "1:100" in table
    assert (
        said.document["run"]["runs"]
        == splitbrain("size", file, "--json", store=tmp_path / "runs").document["run"]["runs"]
    )
    assert "NOT confirmed" in table


SHORT = """\
name: short
services: {shop: {api: {request: 1ms}}}
workload: {calls: {clients: 10, rate: 200/s, mix: {read: 100%}}}
duration: 2s
size:
  given: {reads: 20000/s}
  sums: {done: {sum: reads, measured: throughput_ops_s, within: 20%}}
  run: {reads: 200/s}
"""


def sized(folder, text, *options, run=True):
    """The part `run` of the result for this text, after a run of it with these options."""
    file = write(folder, text)
    if run:
        assert splitbrain("run", file, *options, store=folder / "runs").code == 0
    return splitbrain("size", file, "--json", store=folder / "runs").document["run"]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        ("rate: 200/s", "rate: 50/s", "rate was 200/s and is 50/s"),
        ("duration: 2s", "duration: 2s\nchaos: [{at: 1s, pause: {nodes: shop}}]", "chaos.0.fault"),
        ("within: 20%", "within: 30%", None),
        ("duration: 2s", "duration: 2s\nseed: 5\nexpect: [operations >= 1]", None),
    ],
)
def test_runs_from_before_an_edit_confirm_nothing_unless_it_changes_no_run(tmp_path, old, new, named):
    assert sized(tmp_path, SHORT)["sums"]["done"]["confirmed"]
    edited = sized(tmp_path, SHORT.replace(old, new), run=False)
    assert edited["sums"]["done"]["confirmed"] is (None if named else True)
    assert [named in line for line in edited["outdated"]] == ([True] if named else [])


@pytest.mark.costly
def test_runs_from_before_an_edit_of_the_users_code_confirm_nothing(tmp_path):
    code = "from splitbrain.actors.service import Service\nclass Shop(Service):\n    async def on_read(self, *_):\n"
    write(tmp_path, code + "        return 1\n", "sized_shop.py")
    text = SHORT.replace("{api: {request: 1ms}}", "{use: sized_shop.py:Shop}")
    assert sized(tmp_path, text)["sums"]["done"]["confirmed"]
    write(tmp_path, code + "        return 2\n", "sized_shop.py")
    (line,) = sized(tmp_path, text, run=False)["outdated"]
    assert "sized_shop.py has changed" in line


@pytest.mark.costly
def test_a_later_run_of_another_variant_hides_no_measurement(tmp_path):
    text = SHORT.replace(": throughput", ": a.throughput") + "variants: {a: {}, b: {workload.calls.rate: 20/s}}\n"
    assert sized(tmp_path, text, "--variant", "b")["runs"] == []
    sized(tmp_path, text, "--variant", "a")
    assert sized(tmp_path, text, "--variant", "b")["sums"]["done"]["confirmed"]


@pytest.mark.costly
def test_the_median_over_a_matrix_confirms_nothing(tmp_path):
    matrix = "matrix: {workload.calls.rate: [20/s, 200/s, 300/s]}\n"
    done = sized(tmp_path, SHORT + matrix)["sums"]["done"]
    assert (done["confirmed"], done["matrix"]) == (False, "rate=20/s")
    assert sized(tmp_path, SHORT + matrix.replace("20/s,", "210/s,"), run=False)["outdated"]


def test_a_figure_of_the_user_is_not_shown_as_checked(tmp_path):
    shown = splitbrain("size", write(tmp_path, SIZED), "--set", "record=1kB", store=tmp_path).out
    assert "for the file's inputs" in shown
    assert "the run does not check your inputs: record" in shown


@pytest.mark.parametrize(
    ("old", "new", "wrong"),
    [
        ("size:", "sise:", "no section `size:`"),
        ("writes * record", "writes + record", "small.yaml:10: size.sums.log: 10,000/s + 200 B means nothing"),
        ("writes * record", "storage * record", "needs"),
        ("10000/s", "10000/sec", "small.yaml:8: size.given.writes: there is no unit 'sec'"),
        ("16 Mbit/s", "17 GB", "small.yaml:10: size.sums.log.says: the result is 2 MB/s, and 17 GB is of another kind"),
        ("16 Mbit/s", "30 Mbit/s", "because: ..."),
        (": throughput_ops_s", ": latency_p50_ms", "latency_p50_ms is a time"),
        (": throughput_ops_s", ": fast.throughput_ops_s", "there is no variant 'fast'"),
        ("{writes: 100/s}", "{reads: 100/s}", "small.yaml:15: size.run.reads: no input 'reads' is given"),
        ("{writes: 100/s}", "{writes: 100 B}", "of another kind"),
    ],
)
def test_a_mistake_is_named_with_its_line_by_size_and_by_validate(old, new, wrong, tmp_path):
    file = write(tmp_path, SIZED.replace(old, new, 1))
    assert wrong in refused(splitbrain("size", file, store=tmp_path))
    if old != "size:":
        assert wrong in refused(splitbrain("validate", file))


def test_a_price_list_is_named_with_its_mistakes(tmp_path):
    file = write(tmp_path, SIZED.replace("  given:", "  prices: prices.yaml\n  given:"))
    assert "there is no price list 'prices.yaml'" in refused(splitbrain("size", file, store=tmp_path))
    write(tmp_path, "about: ours\ndate: 2026-12-01\nsource: us\nprices: {disk: 3 USD/day}\n", "prices.yaml")
    assert splitbrain("size", file, "--json", store=tmp_path).document["given"]["disk"]["text"] == "3 USD/day"
    write(tmp_path, "about: ours\ndate: today\nprices: [3]\n", "prices.yaml")
    assert "prices.yaml:3: prices: a list is not a mapping" in refused(splitbrain("size", file, store=tmp_path))


@pytest.mark.parametrize(
    ("option", "wrong"),
    [
        ("writes", "name=value"),
        ("writs=5/s", "did you mean writes?"),
        ("writes=5 B", "of another kind"),
        ("writes=x", "not a quantity"),
    ],
)
def test_a_figure_of_the_user_must_fit(option, wrong, tmp_path):
    assert wrong in refused(splitbrain("size", write(tmp_path, SIZED), "--set", option, store=tmp_path))
