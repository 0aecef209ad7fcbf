"""`splitbrain.check`: runs, files and operations in memory, by built-in and user-defined checkers and models."""

import json

import pytest
from support.command import splitbrain as command

import splitbrain
from splitbrain import BadRequest, StoreError, check
from splitbrain.checks import REFUSED, Checker, Model, Mutex, Operation, Verdict

WRITE = {"client": 1, "f": "write", "value": 7, "call": 10, "return": 20}
READ = {"client": 2, "f": "read", "value": 7, "call": 30, "return": 40}
STALE = READ | {"value": None}


class Toggle:
    functions = ("flip", "look")
    initial = False

    def step(self, state, function, value, result, outcome):
        if function == "flip":
            return not state
        return state if result == state else REFUSED


class ToggleModel(Toggle, Model):
    pass


def operation(process, function, start_ns, *, value=None, result=None, **changes):
    times = {"intended_ns": start_ns, "invoke_ns": start_ns, "return_ns": start_ns + 5}
    fields = {"node": 0, "workload": "w", "key": "k", "outcome": "ok", **times} | changes
    return Operation(process=process, function=function, value=value, result=result, **fields)


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    workload = {"register": {"rate": "100/s", "clients": 3}}
    experiment = {"name": "t", "cluster": {"nodes": 3}, "system": "raft", "workload": workload, "duration": "2s"}
    more = {"check": ["linearizable", "raft-safety"], "expect": ["operations >= 1000000"]}
    return splitbrain.run(experiment | more, store=tmp_path_factory.mktemp("runs")).runs[0]


def test_a_run_is_judged_by_its_own_checkers_and_expectations(run):
    for target in (run, run.stored.path, run.stored.origin.run, "@last"):
        checked = check(target, store=run.stored.path.parent)
        assert checked.verdicts == run.verdicts
        assert (checked.valid, checked.ok, bool(checked)) == (True, False, False)  # an expectation fails


def test_a_run_is_judged_by_another_checker(run):
    assert check(run, "sequential")
    assert check(run, lambda history: history == list(run.recording().history))
    elected = Checker("elected", len, of_run=lambda recording: Verdict(valid=True, checked=len(recording.events)))
    assert check(run, elected).verdicts["elected"].checked == len(run.recording().events)


@pytest.mark.parametrize(("history", "valid"), [([WRITE, READ], True), ([WRITE, STALE], False), ([WRITE], "unknown")])
def test_a_file_and_its_mappings_get_the_verdict_of_the_command(tmp_path, history, valid):
    file = tmp_path / "history.jsonl"
    file.write_text("\n".join(map(json.dumps, history)))
    printed = command("check", file, "--model", "register", "--json").document
    for target in (file, str(file), history, iter(history)):
        checked = check(target, "register")
        assert (checked.valid, bool(checked)) == (valid, valid is True)
        assert (checked.verdicts["register"].reason, list(checked.notes)) == (
            printed["explanation"],
            printed.get("notes", []),
        )


def test_events_are_paired():
    events = [
        {"process": 1, "type": "invoke", "f": "write", "value": 1},
        {"process": 1, "type": "ok", "f": "write", "value": 1},
        {"process": 2, "type": "invoke", "f": "read"},
        {"process": 2, "type": "ok", "f": "read", "value": 2},
    ]
    assert check(events, "register").valid is False


def test_operations_may_come_in_any_order_and_hold_lists():
    history = [operation(2, "read", 30, result=[1, 2]), operation(1, "write", 10, value=[1, 2])]
    assert check(history, "register")
    assert check([*history, operation(3, "read", 50)], "register").valid is False


@pytest.mark.parametrize("initial", [7, True, [1, False]])
def test_the_initial_value_is_compared_as_the_history_has_it(initial):
    for history in ([READ | {"value": initial}], [operation(1, "read", 0, result=initial)]):
        assert check(history, "register", initial=initial).valid is True
        assert check(history, "register").valid is False


@pytest.mark.parametrize("model", [Toggle, ToggleModel, ToggleModel()], ids=["plain", "subclass", "instance"])
@pytest.mark.parametrize("seen", [True, False])
def test_a_model_of_the_user_gets_pythons_booleans(model, seen):
    mappings = [WRITE | {"f": "flip", "value": None}, READ | {"f": "look", "value": 1, "result": seen}]
    for history in (mappings, [operation(1, "flip", 0), operation(2, "look", 10, result=seen)]):
        assert check(history, model).valid is seen
        assert check(history, model, initial=True).valid is not seen


def test_the_class_of_a_built_in_model_is_judged_as_its_name():
    alone = [operation(1, "acquire", 0), operation(1, "release", 10)]
    assert check(alone, Mutex) == check(alone, "mutex")
    assert check(alone, Mutex).valid == "unknown"


def test_a_function_returns_a_verdict_or_a_bool():
    def no_writes(history):
        return all(operation.function != "write" for operation in history)

    assert check([READ], no_writes)
    assert check([WRITE], no_writes).reason == "no_writes: it returned False"
    assert check([], no_writes).valid == "unknown"
    verdict = Verdict(valid="unknown", checked=0, reason="too few")
    assert check([READ], Checker("mine", lambda _: verdict)).verdicts == {"mine": verdict}
    with pytest.raises(ZeroDivisionError):
        check([READ], lambda _: 1 / 0)


def test_skipped_lines_are_counted():
    checked = check([WRITE, {"client": 1}, READ], "register", lenient=True)
    assert checked
    assert checked.notes[-1].startswith("lines left out: 1; the first: operations:2")


@pytest.mark.parametrize(
    ("target", "model", "options", "message"),
    [
        ([WRITE], None, {}, "name the model"),
        ([WRITE], "registr", {}, "did you mean 'register'"),
        ([WRITE], "raft-safety", {}, "needs more than a history"),
        ([WRITE], 7, {}, "of type int"),
        ([WRITE], int, {}, "the class has no functions"),
        ([WRITE], Toggle, {}, "operations:1: .*write"),
        ([WRITE], lambda _: None, {}, "returned NoneType"),
        ([WRITE], lambda _: Verdict(valid="no", checked=1), {}, "valid='no'"),
        ([WRITE], lambda _: True, {"within": "1s"}, "go with the name of a built-in checker"),
        ([WRITE], Checker("of-run", len, of_run=len), {}, "needs a run"),
        ([WRITE], "register", {"timeout": "soon"}, "write a time"),
        ([WRITE, READ | {"return": 1}], "register", {}, "operations:2"),
        ([WRITE | {"value": object()}], "register", {}, "use the values of JSON"),
        ([WRITE, 3], "register", {}, "it got list of dict, int"),
        (None, "register", {}, "it got NoneType"),
        ([operation(1, "read", 0, return_ns=None)], "register", {}, "None for info only"),
        ([operation(1, "read", 9, return_ns=1)], "register", {}, "before it is invoked"),
        ("missing.jsonl", "register", {}, "there is no file missing.jsonl"),
    ],
)
def test_a_wrong_request_is_refused(target, model, options, message, tmp_path):
    with pytest.raises(BadRequest, match=message):
        check(target, model, store=tmp_path, **options)


def test_options_that_a_run_does_not_take_are_refused(run, tmp_path):
    for options in ({"initial": 1}, {"lenient": True}, {"within": "1s"}):
        with pytest.raises(BadRequest):
            check(run, **options)
    with pytest.raises(StoreError):
        check("@last", store=tmp_path)
