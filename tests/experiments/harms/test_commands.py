"""What came of an operator's commands, and how a cell says it."""

import pytest
from msgspec.structs import replace
from support.stores.made_periods import Fault, cells_of, failed, made, shown_of

from splitbrain.actors.events.members import RefusalWithdrawn
from splitbrain.actors.operator import CommandDone, CommandRefused, CommandSaved
from splitbrain.cluster.journal import CommandGiven, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording
from splitbrain.experiments.measure.recording.command_outcomes import command_ends_ns, command_outcomes
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.results.store.harms import Impact, InjectedStep, StepRow
from splitbrain.experiments.results.store.summary import CommandRecord, Effects, StepRecord, Summary
from splitbrain.experiments.views.blocks.builder import blocks_of_rows
from splitbrain.experiments.views.periods.commands import statements_on_commands

JOIN = FaultRecord(number=0, fault="add_node", planned_ns=5, injected_ns=5, healed_ns=None, nodes=(2,), detail="n3")
GIVEN = (5, -1, CommandGiven(0, "add_node", "n3"))
BACK = (20, -1, CommandGiven(1, "add_node", "n3", takes_back=0))
DONE, SAVED = CommandDone(0), CommandSaved(0)
NO, AGAIN = CommandRefused(0, "no"), CommandRefused(0, "busy; ask again")
END_NS = 100


def recording(*events, faults=(JOIN,), **more):
    """A run with these events: (at ns, node, event)."""
    return Recording(
        topology=Topology(("lan",) * 5, 4), duration_ns=END_NS, warm_up_ns=0, end_ns=END_NS, history=[],
        events=[Observed(*event) for event in events], faults=list(faults), skipped=[],
        traffic=Traffic(sent=1, dropped=0, delivered=1, bytes=0), **more,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("reports", "endings"),
    [
        ([], [("not finished", END_NS, "")]),
        ([(6, 0, NO), (7, 1, DONE), (9, 2, DONE)], [("done", 7, "")]),
        ([(6, 0, NO), (9, 0, NO)], [("refused", 6, "no")]),  # a restart repeats a report
        ([(6, 0, NO), (8, 0, RefusalWithdrawn(0))], [("not finished", END_NS, "")]),
        ([(6, 0, AGAIN), (8, 0, AGAIN)], [("refused", 8, "busy")]),
        ([(6, 0, AGAIN), (7, 1, SAVED), (8, 0, AGAIN)], [("not finished", END_NS, "")]),  # n1 is cut off
        ([(6, 0, SAVED), (7, 1, SAVED), (8, 1, AGAIN)], [("refused", 8, "busy")]),  # n1 had passed it on
        ([(7, 0, DONE), BACK, (23, 0, CommandDone(1))], [("done", 7, ""), ("done", 23, "")]),
        ([(7, 0, DONE), BACK], [("done", 7, ""), ("not finished", END_NS, "")]),
        ([BACK, (21, 0, NO), (23, 0, CommandDone(1))], [("not finished", 20, "")]),
        ([(6, 0, NO), BACK, (23, 0, CommandDone(1))], [("refused", 6, "no")]),
    ],
)
def test_a_command_ends_by_the_reports_of_the_servers(reports, endings):
    run = recording(GIVEN, *reports)
    assert [command.ending for command in command_outcomes(run)] == endings
    assert command_ends_ns(run) == {0: endings[-1][1]}


def test_a_system_that_reports_nothing_has_no_outcomes():
    assert command_outcomes(recording(GIVEN, system_events=())) == []


def test_equal_repairs_at_one_time_keep_their_commands_apart():
    faults = [replace(JOIN, number=number, fault="repair", nodes=(0, 1)) for number in range(2)]
    given = [(5, -1, CommandGiven(number, "repair", "n3")) for number in range(4)]
    outcomes = command_outcomes(recording(*given, (7, 0, CommandDone(2)), faults=faults))
    assert [(command.fault.number, command.nodes) for command in outcomes if command.ending.at_ns == 7] == [(1, (0,))]


@pytest.mark.parametrize(
    ("fault", "nodes", "detail", "title"),
    [
        ("add_node", (3,), "", "add n4"),
        ("remove_node", (0, 2), "", "remove n1, n3"),
        ("replace_node", (0, 3), "", "replace n1 by n4"),
        ("members", (0, 1, 2, 3), "voters n2,n3", "members (voters n2,n3)"),
        ("transfer", (0, 1, 2, 3), "to n2", "transfer to n2"),
        ("force_quorum", (1,), "", "force quorum at n2"),
    ],
)
def test_the_title_of_a_command_names_its_servers(fault, nodes, detail, title):
    assert fault_title(replace(JOIN, fault=fault, nodes=nodes, detail=detail), recording()) == title


def command(outcome, took_ms=0, server="n1", **more):
    fields = {"label": "repair", "place": "0", "title": f"repair at {server}"} | more
    return CommandRecord(outcome=outcome, given_ns=0, ended_ns=took_ms * 10**6, **fields)


def summary_of(commands, steps=()):
    row = StepRow(steps=(InjectedStep("0", "repair", ("repair",)),), begin_ms=0)
    return Summary(
        run="r", dir="", experiment="", variant=None, fabric="sim", seed=1, params={}, digest=None,
        effects=Effects(injected=1, commands=tuple(commands), steps=steps), impact=Impact(rows=(row,)),
    )  # fmt: skip


REFUSED = command("refused", reason="no")


@pytest.mark.parametrize(
    ("runs", "text"),
    [
        ([[command("done", 500)]], "done after 0.5 s"),
        (
            [[command("done", 4_000, is_past_end=True)]],
            "not finished (done after 4 s, past the end and with all faults healed)",
        ),
        ([[command("done", 3_000)], [command("done", 500)]], "done after 0.5 to 3 s"),
        ([[command("done", 8), command("done", 3_000, "n2")]], "done after 8 ms to 3 s"),
        ([[command("done", 8), command("not finished", is_undoing=True)]], "done after 8 ms; undoing not finished"),
        ([[command("done", 8)], [REFUSED], []], "refused: no (in 1 of 3 runs); done after 8 ms (in 1 of 3 runs)"),
        ([[command("done", 8, "n2"), REFUSED]], "refused: no (repair at n1); done after 8 ms (repair at n2)"),
        (
            [[command("done", 8), REFUSED], [REFUSED, REFUSED]],
            "refused: no (3 of 4 commands of 2 runs); done after 8 ms (1 of 4 commands of 2 runs)",
        ),
        (  # a row lists only its first faults
            [[command("done", 8), replace(REFUSED, label="repair#51")]],
            "refused: no (1 of 2 commands); done after 8 ms (1 of 2 commands)",
        ),
    ],
)
def test_a_cell_states_each_outcome_once_and_says_whose_it_is(runs, text):
    assert "; ".join(statement.text for statement in statements_on_commands(runs, has_other_steps=False)) == text


def test_a_cell_that_covers_other_steps_too_names_the_command():
    effects = Effects(commands=(replace(REFUSED, given_ns=5 * 10**9),))
    run = made([Fault("repair", 5, 5, is_command=True), Fault("kill", 5)]).with_summary(effects=effects)
    _, under_both = cells_of(run).values()
    assert under_both == "refused: no (repair at n1); no impact"


@pytest.mark.parametrize(("written", "is_called_untested"), [(1, False), (2, True)])
def test_a_step_is_called_untested_only_if_one_of_its_turns_gave_no_command(written, is_called_untested):
    step = StepRecord(place="0", fault="repair", outcome="skipped", written=written, injected=0)
    summary = summary_of([REFUSED], steps=(step,))
    assert (summary.untested_steps, bool(summary.steps_called_untested)) == ((step,), is_called_untested)


def test_a_block_has_the_outcome_in_its_words_or_in_its_first_column():
    def given(outcome, *hits):
        record = replace(command(outcome, 6_000), given_ns=5 * 10**9)
        return made([Fault("repair", 5, 5, is_command=True)], hits).with_summary(effects=Effects(commands=(record,)))

    def block(*designs):
        table = shown_of(*designs, with_measures=True)
        return blocks_of_rows(table.rows[-1:], table).block(0)

    assert block(given("done"), given("not finished")).words == ("done after 1 s; no impact", "not finished; no impact")
    harmed = block(given("done"), given("not finished", failed(6, 8)))
    assert [harmed.entries(design)[0].text for design in (0, 1)] == ["done after 1 s", "not finished"]
    assert not harmed.all_remarks
