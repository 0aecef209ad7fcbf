"""Views know a fault by its wording and by what it did, never by its name."""

import ast
from pathlib import Path

import msgspec
import pytest
from support.fabrics.stage import Stage

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.user_fault import declared_wording, load
from splitbrain.cluster.journal import FaultInjected
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.measure.recording.fault_hits import hits
from splitbrain.experiments.measure.recording.recorder import fault_record, record
from splitbrain.experiments.results.harms.causes.conditions import _stalls
from splitbrain.experiments.results.harms.cells.step_titles import _written_title
from splitbrain.experiments.results.judge.shortfalls import _of_hits, _of_stops
from splitbrain.experiments.results.overview.fault_words import PLACEHOLDER, fault_title, title_of_target
from splitbrain.experiments.results.store.timeline import FaultSteps
from splitbrain.experiments.tools.search.counterexample.fault_words import beginning, ending
from splitbrain.experiments.views.report.cluster_picture import Site, sites_of
from splitbrain.experiments.views.report.fault_marks import marks, rules
from splitbrain.faults import Fault, Injected, LinkRule, NodeImpairments, Wording

EXPERIMENTS = Path(__file__).parents[2] / "experiments"
VIEWS = (
    *("cli", "compare", "results/harms", "results/meters", "results/overview", "tools/debug/debugger", "tools/ui"),
    *("tools/search/counterexample/fault_words.py", "measure/recording/fault_details.py", "views"),
)
EXEMPT = ("results/upgrade/recording.py",)  # it completes the records that have only the names of faults
ALL = (0, 1, 2)


def spelled_faults(source: str) -> list[str]:
    """The faults that code names. Names such as `request` are also common words, and count only beside a `fault`."""
    spelled = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Constant) and node.value in FAULTS and "_" in str(node.value):
            spelled.append(node.value)
        elif isinstance(node, ast.Compare) and ast.unparse(node.left).endswith("fault"):
            spelled += [part.value for part in ast.walk(node) if isinstance(part, ast.Constant)]
    return sorted({name for name in spelled if name in FAULTS})


@pytest.mark.parametrize("place", VIEWS)
def test_no_view_spells_a_fault(place):
    path = EXPERIMENTS / place
    files = list(path.rglob("*.py")) if path.is_dir() else [path]
    assert files
    for file in files:
        source = file.read_text()
        if any(f'"{name}"' in source for name in FAULTS) and str(file.relative_to(EXPERIMENTS)) not in EXEMPT:
            assert not spelled_faults(source), f"{file}: declare it in the fault's `wording`"


def test_a_spelled_fault_is_found():
    source = 'a = {"half_open": 1}\nb = record.fault in ("crash", "x")\nc = kind == "pause"'
    assert spelled_faults(source) == ["crash", "half_open"]


def test_built_in_wordings_have_only_known_placeholders():
    shared = {"nodes", "places", "detail", "rest", "s", "es", "is"}
    for wording in map(declared_wording, FAULTS.values()):
        assert set(PLACEHOLDER.findall(wording.title)) <= {*shared, "first_half", "second_half", "ends"}
        assert set(PLACEHOLDER.findall(wording.begins + wording.ends)) <= shared


def run_of(act, declared=None, moves=lambda control: None):
    """The recording of a user's fault `Own` on n2 of three servers, for 2 s. Its event has been through JSON."""

    class Own(Fault, frozen=True):
        wording = declared or Wording()

        def inject(self, control, resolve, rng):
            return Injected((1,), "n2 somehow", act(control), moves=moves(control))

    stage = Stage(Step("own.py:Own", Own(), SECOND, None, 2 * SECOND), servers=3).until(4)
    entries = [
        (at_ns, -1, msgspec.json.decode(msgspec.json.encode(event), type=type(event))) for at_ns, event in stage.records
    ]
    return record(stage.levers.topology, 4 * SECOND, 0, entries)


def laying(*links, **effect):
    return lambda control: control.lay(tuple(LinkRule(sources=a, targets=b, **effect) for a, b in links))


def impairing(**impairments):
    return lambda control: control.impair((1,), NodeImpairments(**impairments))


@pytest.mark.parametrize(
    ("act", "title", "effect", "is_node_marked"),
    [
        (laying(((1,), ALL), drop=True), "n2 can't send (Own)", "cut", True),
        (laying(((1,), (0, 2)), ((0, 2), (1,)), drop=True), "n2 cut off (Own)", "cut", False),
        (laying(((1,), (0,)), ((0,), (1,)), drop=True), "cut links at n2 (Own)", "cut", False),
        (laying((ALL, (1,)), drop=True), "cut links at n2 (Own)", "cut", True),
        (laying(((1,), ALL), loss=0.2, delay_ns=5), "lossy links at n2 (Own)", "lossy", True),
        (laying(((1,), ALL), reorder=0.5, reorder_ns=5), "slow links at n2 (Own)", "slow", True),
        (laying(((0,), (2,)), delay_ns=5), "Own at n2", "slow", True),
        (laying(((1,), ALL), duplicate=0.5), "Own at n2", None, True),
        (lambda control: control.crash((1,)), "n2 crashed (Own)", None, False),
        (lambda control: control.kill((1,)), "n2 killed (Own)", None, False),
        (lambda control: control.pause((1,)), "n2 paused (Own)", None, False),
        (lambda control: control.crash((0,)), "Own at n2", None, True),
        (impairing(no_appends=True), "blocked writes at n2 (Own)", None, True),
        (impairing(clock_ppm=5), "wrong clock at n2 (Own)", None, True),
        (impairing(clock_offset_ns=-5), "wrong clock at n2 (Own)", None, True),
        (impairing(cpu_extra_ns=5), "slow CPU at n2 (Own)", None, True),
        (impairing(cpu_extra_ns=5, clock_stands=True), "Own at n2", None, True),
        (impairing(memory_taken=0.5), "Own at n2", None, True),
    ],
)
def test_a_users_fault_is_titled_and_marked_by_what_it_did(act, title, effect, is_node_marked):
    run = run_of(act)
    (fault,) = run.faults
    marked = marks(fault, run.topology, sites_of(run.topology))
    assert (fault_title(fault, run), marked["effect"], 1 in marked["nodes"]) == (title, effect, is_node_marked)


def test_its_sentences_follow_from_what_it_did():
    run = run_of(lambda control: control.pause((1,)))
    assert beginning(run.faults[0], run.topology) == "n2 is paused (Own: n2 somehow)"
    assert ending(run.faults[0], run.topology) == "n2 resumes"


def test_only_the_links_with_the_worst_rule_are_marked():
    def act(control):
        laying((ALL, ALL), delay_ns=5)(control)
        return laying(((1,), (2,)), drop=True)(control)

    run = run_of(act)
    assert rules(run.faults[0], run.topology) == [({1}, {2})]
    assert fault_title(run.faults[0], run) == "Own at n2"


def test_a_declared_wording_is_read_from_the_record():
    declared = Wording(
        title="{nodes} muted {x.y}", begins="{nodes} fall{s} silent {rest}", noun="hush", link_mark="slow"
    )
    run = run_of(laying(((1,), ALL), drop=True), declared)
    (fault,) = run.faults
    assert fault_title(fault, run) == "n2 muted {x.y}"
    assert beginning(fault, run.topology) == "n2 falls silent somehow"
    assert ending(fault, run.topology) == "the hush ends (n2 somehow)"
    assert marks(fault, run.topology, sites_of(run.topology))["effect"] == "slow"


@pytest.mark.parametrize(
    ("impairments", "spans_s"),
    [
        ({"no_writes": True}, [(1, 3)]),
        ({"fsync_extra_ns": 5 * SECOND}, [(1, 6)]),
        ({"fsync_extra_ns": SECOND // 2}, []),
        ({"cpu_extra_ns": 5 * SECOND}, []),
    ],
)
def test_a_users_fault_stalls_a_disk_as_a_built_in_one_does(impairments, spans_s):
    run = run_of(impairing(**impairments))
    stalls = [(span.begin_ns / SECOND, span.end_ns / SECOND, lack.stalled) for span, lack in _stalls(run, *run.faults)]
    assert stalls == [(*span, {1}) for span in spans_s]


def test_a_setting_a_method_and_a_built_in_parent_declare_no_wording():
    class WithSetting(Fault, frozen=True):
        wording: str = "short"

    class WithMethod(Fault, frozen=True):
        def wording(self):
            return "short"

    class Child(FAULTS["crash"], frozen=True):
        pass

    assert {declared_wording(kind) for kind in (WithSetting, WithMethod, Child)} == {Wording()}


def test_a_wording_that_could_not_be_read_back_is_refused(tmp_path):
    source = "from splitbrain.faults import *\nclass Odd(Fault, frozen=True):\n    wording = Wording(link_mark='red')\n"
    (tmp_path / "odd.py").write_text(source)
    with pytest.raises(NoSuchClass, match="one of cut, lossy and slow"):
        load(f"{tmp_path / 'odd.py'}:Odd")


def test_a_users_words_stay_one_line_of_text():
    declared = Wording(title="{nodes}\n{nodes.__class__} {0} {", begins="\x1b[2J{nodes!r}", noun="a\nb")
    run = run_of(laying(), declared)
    (fault,) = run.faults
    assert fault_title(fault, run) == r"n2\n{nodes.__class__} {0} {"
    assert beginning(fault, run.topology) == r"\x1b[2J{nodes!r}"
    assert ending(fault, run.topology) == r"the a\nb ends (n2 somehow)"


@pytest.mark.parametrize(
    ("links", "signs"),
    [
        ([((1,), (0, 2)), ((0, 2), (1,))], {1: "A", 0: "B", 2: "B"}),
        ([((1,), ALL), (ALL, (1,))], {1: "A", 0: "B", 2: "B"}),
        ([((1,), (0,)), ((0,), (1,)), ((1,), (2,)), ((2,), (1,))], {1: "A", 0: "B", 2: "B"}),
        ([((1,), (2,)), ((2,), (1,))], {1: "A", 2: "B"}),
        ([(ALL, ALL)], {0: "A", 1: "B", 2: "C"}),
        ([((1,), ALL)], {1: "!"}),
        ([((1,), (0, 2)), ((0,), (1,))], {1: "!"}),
    ],
)
def test_a_users_partition_gets_side_letters_however_it_writes_its_rules(links, signs):
    run = run_of(laying(*links, drop=True))
    assert marks(run.faults[0], run.topology, [one_site(run.topology)])["nodes"] == signs


def one_site(topology) -> Site:
    return sites_of(topology)[0]._replace(servers=ALL)


@pytest.mark.parametrize(
    ("act", "is_remarked"),
    [(impairing(cpu_extra_ns=5), False), (impairing(clock_ppm=5), False), (laying(((1,), ALL), drop=True), True)],
)
def test_a_users_impairment_is_not_said_to_have_met_nothing(act, is_remarked):
    run = run_of(act)
    assert bool(list(_of_hits(None, run, list(hits(run))))) == is_remarked


def test_a_users_crash_of_a_server_that_is_down_gets_a_remark():
    run = run_of(lambda control: control.crash((1,)))
    (own,) = run.faults
    earlier = msgspec.structs.replace(own, number=7, fault="crash", injected_ns=0, wording=None)
    found = dict(_of_stops(msgspec.structs.replace(run, faults=[earlier, own]), {}))
    assert found == {own.number: ("injected", SECOND, "already down: n2", "")}


@pytest.mark.parametrize(
    ("act", "declared", "title"),
    [
        (laying(((1,), ALL), drop=True), None, "leader can't send (Own)"),
        (laying(), Wording(title="{nodes} {is} muted"), "leader is muted"),
        (laying(), Wording(title="{nodes} muted in {places}"), "Own at leader"),
        (laying(), None, "Own at leader"),
    ],
)
def test_a_users_step_that_hit_different_servers_has_its_title_with_the_written_target(act, declared, title):
    run = run_of(act, declared)
    bar = FaultSteps("Own", "", 0, 1, 0, title_of_target=title_of_target(run.faults[0], run.topology))
    assert _written_title([Step("own.py:Own", {"nodes": "leader"}, SECOND)], [bar, bar]) == title


def test_a_users_fault_may_give_its_nodes_as_a_set():
    run = run_of(laying())
    injected = FaultInjected(0, "Own", 0, {1}, "", links=(), wording=Wording(title="{nodes} muted"))
    assert fault_title(fault_record(injected, 0, run.topology), run) == "n2 muted"


def test_a_disk_is_stalled_only_while_a_faults_moves_block_it():
    def moves(control):
        yield SECOND // 2
        lift = impairing(no_writes=True)(control)
        yield SECOND
        lift()

    run = run_of(laying(), moves=moves)
    stalls = [(span, lack.stalled) for span, lack in _stalls(run, *run.faults)]
    assert stalls == [((1.5 * SECOND, 2.5 * SECOND), {1})]
