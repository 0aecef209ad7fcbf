"""The page and the UI open with the terminal's table of designs, and draw its columns against the settings."""

import re
import shlex
import shutil
from html import unescape

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.compare.sides.settings import Setting
from splitbrain.experiments.tools.ui.app import create_app
from splitbrain.experiments.tools.ui.guard import Guard
from splitbrain.experiments.views.report.setting_lines import lines_to_draw

pytestmark = pytest.mark.costly

FILE = """
name: week
cluster: {nodes: 3}
system: {raft: {election_timeout: 150ms..300ms}}
workload: {register: {rate: 30/s, timeout: 300ms}}
duration: 3s
warm_up: 1s
"""
CRASH = "[{at: 1500ms, for: 1s, crash: {nodes: n1}}]"
WEEK = ((), ("--repeat", 2), ("--set", "cluster.fsync=20ms"), ("--set", "cluster.fsync=500us"))
PRE_VOTE = ("--set", "system.raft.pre_vote=true")


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    """Four designs of `week` from five commands, and a group `failures` of three designs under scenarios."""
    folder = tmp_path_factory.mktemp("designs")
    for options in (*WEEK, PRE_VOTE):
        splitbrain("run", write(folder, f"{FILE}chaos: {CRASH}"), "--jobs", 1, *options, store=folder / "runs")
    more = f"scenarios: {{calm: [], crash: {CRASH}}}\nmatrix: {{cluster.nodes: [1, 3, 5]}}"
    splitbrain("run", write(folder, FILE.replace("week", "failures") + more), "--jobs", 1, store=folder / "runs")
    return folder / "runs"


def text_of(markup):
    return " ".join(unescape(re.sub("<[^>]*>", "", markup)).split())


def tables_on(page):
    """The rows of the table of designs and then of each block, with the heads in one line as in Markdown."""
    tables = []
    for table in re.findall('<table class="(?:designs|block)">(.*?)</table>', page):
        rows = [re.findall(r"<t[hd]\b([^>]*)>(.*?)</t[hd]>", row) for row in table.split("</tr>")[:-1]]
        titles, *rows = [[text for cell in row for text in spanned(*cell)] for row in rows]
        if 'class="heads"' in table:
            titles = [f"{title}: {head}" if head else title for title, head in zip(titles, rows.pop(0), strict=True)]
        tables.append([titles, *rows])
    return tables


def spanned(attributes, markup):
    """A text for each column that a cell covers. A title stands above each, and words only in the first."""
    (columns,) = re.findall(r'colspan="(\d+)"', attributes) or [1]
    return [text_of(markup)] + ["" if "words" in attributes else text_of(markup)] * (int(columns) - 1)


def tables_printed(*arguments, store):
    markdown = splitbrain(*arguments, "--markdown", store=store).out.replace("\\", "")
    tables = []
    for table in re.findall(r"(?:^\|.*\n)+", markdown, re.MULTILINE):
        head, _, *rows = table.splitlines()
        tables.append([[cell.strip() for cell in row.split("|")[1:-1]] for row in (head, *rows)])
    return [tables[-1], *tables[:-1]]


def ui_page(address, store):
    guard = Guard(80, "token")
    client = create_app(store, guard).test_client()
    client.set_cookie(guard.cookie, "token")
    return client.get(address).text


def page_of(*arguments, store, folder):
    said = splitbrain("report", *arguments, "-o", folder / "page.html", store=store)
    assert said.code == 0, said
    return (folder / "page.html").read_text().partition("<template data-page")[0]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "arguments",
    [
        ("--experiment", "week"),
        ("week", "--since", "1h", "--baseline", "fsync=20ms", "--metric", "downtime_ms"),
        ("week~2", "week~1", "week"),
        ("failures",),
        ("failures", "--baseline", "nodes=3", "--metric", "latency_p99_ms"),
    ],
)
def test_the_page_has_the_terminals_table_and_blocks_and_no_sentence(store, tmp_path, arguments):
    page = page_of(*arguments, store=store, folder=tmp_path)
    assert tables_on(page) == tables_printed("compare", *arguments, store=store)
    assert not re.search('id="(verdict|outcome)"', page)


def test_also_if_variants_differ_only_in_their_faults(tmp_path):
    more = f"variants: {{calm: {{}}, crash: {{chaos: {CRASH}}}}}\nmatrix: {{cluster.fsync: [1ms, 9ms]}}"
    splitbrain("run", write(tmp_path, FILE + more), "--jobs", 1, store=tmp_path)
    page = page_of("--experiment", "week", store=tmp_path, folder=tmp_path)
    assert tables_on(page) == tables_printed("compare", "--experiment", "week", store=tmp_path)


@pytest.mark.parametrize("arguments", [("--experiment", "week", "--baseline", "week"), ("week~2", "week~1", "week")])
def test_its_command_gives_the_same_table_after_further_runs(store, tmp_path, arguments):
    store = shutil.copytree(store, tmp_path / "runs")
    page = page_of(*arguments, store=store, folder=tmp_path)
    splitbrain("run", write(tmp_path, f"{FILE}chaos: {CRASH}"), "--set", "cluster.nodes=5", store=store)
    command = shlex.split(unescape(re.search("<code[^>]*>splitbrain (compare .*?)</code>", page)[1]))
    assert tables_printed(*command, store=store) == tables_on(page)


def test_compare_all_has_the_same_table_and_a_dot_for_each_seed_once(store):
    page = ui_page("/compare?by=group&experiment=week", store)
    assert tables_on(page) == tables_printed("compare", "--experiment", "week", store=store)
    for label in ("p99 against fsync", "latency p99 against cluster.fsync"):
        chart = re.search(f'<svg[^>]*aria-label="{label}".*?</svg>', page)[0]
        assert re.findall('class="middle">(.*?)<', chart) == ["500us", "1ms", "20ms"]
        assert chart.count("<circle") == 4


@pytest.mark.parametrize("experiment", ["week", "failures"])
def test_variants_in_the_ui_is_the_same_table(store, experiment):
    page = ui_page(f"/?by=variant&experiment={experiment}", store)
    assert tables_on(page) == tables_printed("compare", "--experiment", experiment, store=store)[:1]
    assert "best-panel" not in page.partition("<main")[2].partition("</main>")[0]


def test_a_design_in_the_ui_stands_for_its_runs_of_all_commands_and_scenarios(store):
    for experiment in ("week", "failures"):
        names = re.findall('id="pick-(.*?)"', ui_page(f"/?by=variant&experiment={experiment}", store))
        assert max(ui_page(f"/?of={name}", store).count('id="open-') for name in names) >= 2


def test_a_title_in_the_ui_sorts_the_designs(store):
    for order, is_descending in (("latency_p50_ms", False), ("-latency_p50_ms", True)):
        ((titles, *rows),) = tables_on(ui_page(f"/?by=variant&experiment=week&sort={order}", store))
        values_ms = [float(row[titles.index("p50")].removesuffix(" ms")) for row in rows]
        assert len(set(values_ms)) > 2
        assert values_ms == sorted(values_ms, reverse=is_descending)


def test_a_failed_check_is_never_folded_away(tmp_path):
    file = FILE.replace("system: {raft: {election_timeout: 150ms..300ms}}", "system: {dynamo: {r: 1, w: 1}}")
    file = file.replace("{nodes: 3}", "{regions: {us-east-1: 1, eu-west-1: 2}}").replace("30/s", "30/s, keys: 1")
    file += "check: [linearizable]\nexpect: [availability < 1%, availability < 2%, availability < 3%]\n"
    splitbrain("run", write(tmp_path, f"{file}matrix: {{cluster.fsync: [1ms, 2ms, 3ms]}}"), "--jobs", 1, store=tmp_path)
    page = page_of("week", store=tmp_path, folder=tmp_path)
    assert page.index('class="anomaly"') < page.index("1 more that failed")
    assert tables_on(page)[0][0][1] == "check linearizable"


@pytest.mark.parametrize(
    "arguments",
    [
        ("week~3", "week~2"),
        ("failures", "--where", "cluster.nodes < 5"),
        ("week~3", "week~2", "--metric", "latency_p90_ms"),
    ],
)
def test_each_figure_of_the_sentence_on_two_sides_stands_below_it(store, tmp_path, arguments):
    page = page_of(*arguments, store=store, folder=tmp_path)
    header = page.partition("</header>")[0]
    sentence, below = re.search('id="(?:verdict|outcome)".*?<p>(.*?)</p>(.*)', header, re.DOTALL).groups()
    below += "".join(re.findall('<section id="harms".*?</section>', page, re.DOTALL)[:1])
    figures = re.findall(r"\d[\d.,]*(?: m?s|%)", text_of(sentence))
    assert figures
    assert [figure for figure in figures if figure not in text_of(below)] == []


def test_a_metric_needs_something_to_compare(store):
    said = splitbrain("report", "week", "--metric", "availability", store=store)
    assert (said.code, "one design" in said.err) == (2, True)


def test_compare_all_takes_only_the_designs_of_a_group_that_match(tmp_path):
    matrix = "matrix: {cluster.fsync: [1ms, 2ms], cluster.nodes: [1, 2, 3]}"
    splitbrain("run", write(tmp_path, FILE + matrix), "--jobs", 1, store=tmp_path / "runs")
    page = ui_page("/compare?by=group&q=fsync%3D2ms", tmp_path / "runs")
    assert tables_on(page) == tables_printed("compare", "--where", "cluster.fsync=2ms", store=tmp_path / "runs")


@pytest.mark.slow
def test_every_run_is_a_dot_in_some_chart(tmp_path):
    """Seven lines are more than a chart holds, and Dynamo lies on none."""
    store, timeouts = tmp_path / "runs", [f"{300 + step}ms" for step in range(7)]
    file = FILE.replace("duration: 3s", "duration: 1500ms").replace("nodes: 3", "nodes: 1")
    fsyncs = [f"{step}ms" for step in range(1, 8)]
    matrix = f"matrix: {{cluster.fsync: {fsyncs}, workload.register.timeout: {timeouts}}}"
    splitbrain("run", write(tmp_path, file + matrix), "--jobs", 1, store=store)
    dynamo = re.sub("system: .*", "system: dynamo", FILE)
    splitbrain("run", write(tmp_path, dynamo), store=store)
    page = page_of("--experiment", "week", store=store, folder=tmp_path)
    charts = re.findall('aria-label="p50 against .*?</figure>', page)
    assert len(set(re.findall("<title>(.*?), seed", "".join(charts)))) == 7 * 7 + 1


def test_a_downtime_in_the_details_has_its_margin(tmp_path):
    more = f"chaos: {CRASH}\nmatrix: {{cluster.nodes: [1, 3, 5]}}"
    splitbrain("run", write(tmp_path, FILE + more), "--jobs", 1, store=tmp_path / "runs")
    page = page_of("week", store=tmp_path / "runs", folder=tmp_path)
    titles = re.findall('scope="rowgroup"[^>]*>(downtime[^<]*)', page)
    assert titles
    assert [title for title in titles if not title.startswith("downtime (late_margin 1s) ")] == []


def lines_of(labels=None, **values):
    settings = [Setting(path, path, tuple(texts.split())) for path, texts in values.items()]
    axes = lines_to_draw(settings, labels or [""] * len(settings[0].values))
    return [(lines.setting.path, lines.by_name, list(lines.confounders)) for lines in axes]


def test_a_sweep_is_drawn_against_the_setting_with_the_most_values():
    assert lines_of(w="1 1 1 2 2 2", n="3 5 7 3 5 7") == [("n", {"w=1": [0, 1, 2], "w=2": [3, 4, 5]}, [])]


def test_changes_of_one_setting_at_a_time_get_a_line_each():
    assert lines_of(w="1 2 1 1", n="3 3 5 7") == [("n", {"median": [0, 2, 3]}, []), ("w", {"median": [0, 1]}, [])]


def test_a_variant_names_its_line_and_a_setting_that_changes_along_it_is_named():
    assert lines_of(list("aabb"), w="1 1 2 2", n="3 5 3 5") == [("n", {"a": [0, 1], "b": [2, 3]}, [])]
    assert lines_of(w="1 2 3", n="3 5 7") == [("w", {"median": [0, 1, 2]}, ["n"])]
