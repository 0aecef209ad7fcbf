"""The laws of periods for many designs, and for scenarios. Each takes a seed and a folder for runs."""

from collections import Counter

from support.laws.experiment import require
from support.laws.period_entries import Times, unshown, untrue_entries
from support.laws.period_files import draw_many_designs, draw_scenarios
from support.laws.period_phrases import Cell
from support.laws.period_scenarios import ScenarioCell, cells_of
from support.laws.period_screen import Block, Column, blocks_on, captions_in
from support.laws.periods import WIDE, command, is_true_title, tables, truth_of, untrue_gaps
from support.laws.stored_files import stored_runs

from splitbrain.experiments.pipeline.scenarios import harm_table, with_strip_series
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.views.scenarios.strip_layout import lines_with_strips

CALM = "without a fault"


def _in_period(cells):
    return Times(cells, cells)


def _in_json(document):
    """Yields each block of the JSON, with the numbers of each design."""
    for block in document["table"]["blocks"]:
        rows = {row["title"]: row for row in block["rows"]}
        columns = []
        for index, column in enumerate(block["columns"]):
            texts = {design: row["texts"][index] for design, row in rows.items() if not row["words"]}
            columns.append(Column(column["title"], column["head"], texts))
        words = {design: row["words"] for design, row in rows.items() if row["words"]}
        yield Block(block["title"], columns, words), {design: row["values"] for design, row in rows.items()}


def _rows_by_time(truths, times):
    """For each run, its periods by the text of their time, joined in the first way that gives all these times."""
    for by_run in zip(*map(tables, truths), strict=False):
        if times <= {time for table in by_run for time in table}:
            return dict(zip(truths, by_run, strict=True))
    return None


def _untrue_periods(blocks, truths, judged):
    """Yields the differences between some blocks and SQL. `blocks` has each with its numbers, if it is of the JSON."""
    runs = [truth for of_design in truths.values() for truth in of_design]
    if not any(truth.groups for truth in runs):  # without requests, a period has nothing to say
        return
    if any(truth.periods != runs[0].periods for truth in runs):
        judged["files whose runs have different periods"] += 1
        return
    # The others are of steps that were never injected.
    by_time = {block.title.split(": ")[0]: (block, values) for block, values in blocks if block.title[0].isdigit()}
    rows = _rows_by_time(runs, by_time.keys())
    if rows is None:
        yield f"the periods are {list(next(tables(runs[0])))}, not {list(by_time)}"
        return
    for time, (all_steps, spans) in rows[runs[0]].items():
        times = {design: _in_period([Cell(truth, spans) for truth in own]) for design, own in truths.items()}
        left_out = Block(f"{time}: healed", [], dict.fromkeys(truths, "all as without faults"))
        block, values = by_time.get(time, (left_out, None))
        if not is_true_title(block.title.split(": ", 1)[1], all_steps):
            yield f"{time} has {all_steps}, not `{block.title}`"
        yield from untrue_entries(block, times, judged, values)
        yield from unshown(block, times)
        judged.update(blocks=time in by_time, repeated=len(spans) > 1, overlapping=" + " in block.title)


def _untrue_gaps(truths):
    for design, of_design in truths.items():
        yield from (f"{design}: {problem}" for truth in of_design for problem in untrue_gaps(truth))


def _of_json(judged):
    return Counter({f"json {name}": count for name, count in judged.items()})


def true_blocks(seed, store):
    """Each entry of each block is that of SQL, on the screen and in the JSON."""
    file, truths = draw_many_designs(seed), {}
    stored = stored_runs(file, store)
    for run in stored:
        truths.setdefault(run.plan.variant, []).append(truth_of(file, Run(run.plan, run.summary)))
    screen = command("compare", store=stored[0].path.parent).out
    document = command("compare", "--json", store=stored[0].path.parent).document
    judged, in_json = Counter(files=1), Counter()
    on_screen = [(block, None) for block in blocks_on(screen, list(truths))]
    problems = [*_untrue_gaps(truths), *_untrue_periods(on_screen, truths, judged)]
    problems += [f"JSON: {problem}" for problem in _untrue_periods(_in_json(document), truths, in_json)]
    require(not problems, "\n".join([*problems, screen]), file)
    return judged + _of_json(in_json)


def _scenario_truths(file, runs):
    """By scenario and design, the truth of each seed. What is usual comes from the calm run."""
    by_run = {(run.plan.scenario.name, run.plan.variant, run.plan.seed): truth_of(file, run) for run in runs}
    truths = {}
    for (scenario, design, seed), truth in sorted(by_run.items()):
        if scenario != "calm":
            truth.usual = by_run["calm", design, seed].usual_beside(truth)
        truths.setdefault(scenario, {}).setdefault(design, []).append(truth)
    return truths


def _whole(truth):
    return Cell(truth, [(truth.begin_ns, truth.end_ns)])


def _scenario_times(scenario, truths):
    if scenario == "calm":
        return _in_period(list(map(_whole, truths)))
    failures, answers, _ = zip(*map(cells_of, truths), strict=True)
    return Times(list(failures), list(answers))


def _untrue_scenario_blocks(blocks, truths, judged):
    """`blocks` has each with its numbers, if it is of the JSON. Scenarios that read the same share one."""
    shown = []
    for block, values in blocks:
        for scenario in ["calm"] if block.title == CALM else block.title.split(", "):
            shown.append(scenario)
            times = {design: _scenario_times(scenario, own) for design, own in truths[scenario].items()}
            yield from untrue_entries(block, times, judged, values)
            yield from unshown(block, times)
        judged["blocks"] += 1
    if sorted(shown) != sorted(truths):
        yield f"the blocks are of {shown}"


def _untrue_cells(table, truths, judged):
    """Yields the differences between SQL and the cells and captions of a table with one seed."""
    for design, cell in zip(table.designs, table.usual.cells, strict=True):
        phrases = [statement.text for statement in cell.statements]
        yield from (f"{CALM}, {design}: {problem}" for problem in _whole(*truths["calm"][design]).untrue(phrases))
        judged.update(cells=1, phrases=len(phrases))
    for row in table.rows_by_place:
        for design, cell in zip(table.designs, row.cells, strict=True):
            phrases = [statement.text for statement in cell.statements]
            alone = table._replace(designs=(design,), rows=(row._replace(cells=(cell,)),), usual=None)
            lines = lines_with_strips(with_strip_series(alone), WIDE, alone.designs)
            captions, total = captions_in([line.plain for line in lines])
            oracle = ScenarioCell(*truths[row.names[0]][design], phrases)
            for problem in (*oracle.untrue_phrases(), *oracle.untrue_captions(captions, total)):
                yield f"{row.title}, {design}: {problem}\n    in `{cell.text}`"
            judged.update(oracle.forms)
            judged.update(cells=1, phrases=len(phrases), captions=len(captions))


def _unprinted(table, screen):
    """The phrases of one design stand on its screen."""
    for cell in (cell for row in table.all_rows for cell in row.cells if len(table.designs) == 1):
        for statement in cell.statements:
            if not set(statement.text.replace(";", " ").split()) <= set(screen.replace(";", " ").split()):
                yield f"the screen lacks `{statement.text}`"


def true_scenarios(seed, store):
    """Each number in a cell, a caption or a block of a table of scenarios is that of SQL."""
    file = draw_scenarios(seed)
    stored = stored_runs(file, store)
    runs = against_calm([Run(run.plan, run.summary) for run in stored])
    truths, folder = _scenario_truths(file, runs), stored[0].path.parent
    judged, in_json = Counter(files=1), Counter()
    problems = [problem for by_design in truths.values() for problem in _untrue_gaps(by_design)]
    if len(file["variants"]) > 2:
        screen = command("compare", store=folder).out
        blocks = [(block, None) for block in blocks_on(screen, list(file["variants"]))]
        problems += _untrue_scenario_blocks(blocks, truths, judged)
        of_json = _in_json(command("compare", "--json", store=folder).document)
        problems += [f"JSON: {problem}" for problem in _untrue_scenario_blocks(of_json, truths, in_json)]
    else:
        screen = command("show", "@last-group", store=folder).out
    if file["repeat"] == 1:
        table = harm_table(survival_of(runs))
        problems += [*_untrue_cells(table, truths, judged), *_unprinted(table, screen)]
    require(not problems, "\n".join([*problems, screen]), file)
    return judged + _of_json(in_json)
