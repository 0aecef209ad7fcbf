"""`splitbrain replay`: repeat a run on the simulator, bit for bit, up to a given time, and inspect its nodes."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.actors.message import NodeId
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric_table import FABRIC_TABLE, RAY, SIMULATOR
from splitbrain.cluster.processes.hashes import other_programs, short_hashes
from splitbrain.cluster.sim.fabric import code_that_failed
from splitbrain.cluster.sim.flight_replay import FlightLoop
from splitbrain.cluster.sim.replay import (
    Around,
    NodeSnapshot,
    ReplayLoop,
    Rerun,
    UnknownAttribute,
    Watched,
    in_words,
    names_in,
    replay,
    snapshot_of,
    text,
)
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.cli.rerun_warnings import with_notes
from splitbrain.experiments.cli.tools.replay_counterexample import counterexample_again, marks_in
from splitbrain.experiments.cli.tools.replay_difference import difference
from splitbrain.experiments.cli.tools.replay_flight import (
    fabric_of,
    recorded_flight,
    recorded_run,
    replay_inputs,
    same_flight,
)
from splitbrain.experiments.cli.tools.replay_steered import SteerOptions, steer_options, steered_again
from splitbrain.experiments.cli.tools.timed_run import timed_run_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan import actors as plan_actors
from splitbrain.experiments.define.plan.abilities import kind_of, require
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.program_hashes import kept_hashes
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.named_runs import single_target
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.run.rerun_notes import Original, rerun_note, run_name
from splitbrain.experiments.run.shared_state import note_on
from splitbrain.experiments.run.trial import try_plan
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.terminal.durations import option_ns
from splitbrain.experiments.views.terminal.output import NOT_OK, OK, Answer, answering, store_option, warn

LONG = 400  # characters


@click.command(name="replay")
@click.argument("target")
@click.option("--until", metavar="TIME", help="Stop at this time of the run, such as 12.3s, and show its nodes.")
@click.option("--node", metavar="NODE", help="Show only this node, in full: n2, c1.")
@click.option("--around", metavar="EVENT", help="Show what happened around an event (its number) or a time.")
@click.option("--watch", metavar="NODE.NAME", help="Show every change of one attribute of a node, such as n2.term.")
@steer_options
@current_code_option
@store_option
@answering
def replay_command(
    target: str,
    store: Path,
    *,
    until: str | None,
    node: str | None,
    around: str | None,
    watch: str | None,
    fabric: str,
    steer: bool,
    address: str | None,
) -> Answer:
    """Replay a run up to a given time, and inspect its nodes.

    TARGET is the name of a run, a plan.json, or an experiment's name or file. For an experiment, the first run is
    replayed: that of the group that `show` prints, or else that of the file. Without options, the replay runs to the
    end, and prints whether it matched the original.

    For a counterexample, the exit code is 1 if it still fails, 0 if it passes, and 3 if it can't be followed. If a
    saved interleaving passes, similar ones are tried, and one that fails is saved, with exit code 1.

    A run on Ray with `record: inputs` is replayed from its nodes' inputs, without links, processes or disks. Everything
    that they sent, reported and wrote is compared, and the first difference is shown. For any other run on Ray, only
    the plan is repeated on the simulator, which gives a different run.

    With --fabric ray --steer it runs on real sockets, and messages are held back to keep the simulator's interleaving.

    \b
    splitbrain replay @last
    splitbrain replay @last --until 1s --node n1
    splitbrain replay @last --watch n1.term
    """
    if around is not None and (node, until, watch) != (None,) * 3:
        raise BadRequest("--around shows what all nodes did around one moment; leave out --node, --until and --watch")
    if watch is not None and node is not None:
        raise BadRequest("--watch names its node itself; leave out --node")
    target = single_target(target, store)
    use_kept_code(target, store)
    flight = recorded_flight(target, store)
    plan, original, folders = (flight.plan, Original(flight.revision), ()) if flight else _first_run(target, store)
    require(plan, "simulate", "replay", "`splitbrain run` makes a new run, and a run's folder has their logs")
    marks, inspects = marks_in(target), (until, node, around, watch) != (None,) * 4
    if (steering := SteerOptions(fabric, steer, address)).is_asked:
        if plan.order is not None:
            plan, original, folders = _first_run(timed_run_of(target), store)
        return with_notes(steered_again(plan, steering, looks=inspects, folders=folders), [original.note(None)])
    if not flight and (reason := why_not_repeatable(plan)) is not None:
        warn(f"{reason}: this is another run of its plan, whose times, states and results may differ")
    elif marks is not None and not inspects:
        trial = try_plan(plan, with_anomalies=True)
        if shared := [one for one in trial.shared if one.name not in (plan.cluster.private_state or ())]:
            warn(note_on(shared))
        return counterexample_again(marks, trial, plan, path=Path(target), store=store)
    elif inspects and kind_of(plan).may_diverge:
        warn("a program may not repeat its run; `splitbrain replay` without options tests that")
    if inspects and not flight:
        _warn_of_other_fabric(target, fabric_of(target, store))
    topology = plan_actors.topology_of(plan)
    nodes = range(len(topology.regions)) if node is None else [node_of(node, topology)]
    until_ns = None if until is None else option_ns("--until", until)
    setup, director = runner.setup_of(plan, name="replay"), runner.controller_of(plan)
    at = None if around is None else _around(around)
    watched = None if watch is None else _watched(watch, topology)
    loop: ReplayLoop | FlightLoop
    digest = None  # of the whole run
    try:
        if flight:
            loop = FlightLoop(setup, around=at, watched=watched)
            divergence = replay_inputs(loop, flight, until_ns)
            if divergence is not None:
                return with_notes(divergence, [rerun_note(original.revision, is_same=False)])
        else:
            loop = ReplayLoop(setup, director, around=at, watched=watched)
            failed = _failure_in_replay(loop, director, until_ns)
            if failed is not None and not inspects:
                answer = Answer({"failed": failed, "events": loop.reel.count}, lambda _: None, NOT_OK)
                return with_notes(answer, [original.note(None)])
            if failed is None and until is None and around is None and loop.pacer is None:
                digest = loop.hexdigest()
    except UnknownAttribute as error:
        raise _unknown(error, watch or "", plan) from error
    if around is not None:
        answer = _window(loop, around)
    elif watch is not None and watched is not None:
        answer = _changes(loop, watch, watched)
    elif inspects:
        at_ns = loop.now_ns if until_ns is None else min(until_ns, loop.now_ns)
        answer = _node_states(loop, at_ns, nodes, whole=node is not None)
    elif isinstance(loop, FlightLoop):
        answer = same_flight(loop)
    else:
        answer = _compare_digests(loop, recorded_run(target, store), original)
    return answer if flight else with_notes(answer, [original.note(digest)])  # a flight has matched, output by output


def _first_run(target: str, store: Path) -> tuple[Plan, Original, tuple[Path, ...]]:
    """A target's first plan on the simulator, the stored run that it repeats, and its folders. Raises as `plans_of`."""
    request = plans_of(target, store, Changes(fabric=SIMULATOR))
    for warning in request.revision_warnings:
        warn(warning)
    plan = request.plans[0]
    return plan, request.originals.get(run_name(plan), Original(REVISION)), request.folders


def _warn_of_other_fabric(target: str, fabric: str) -> None:
    shown = "this shows its plan on the simulator, another run with other times and states"
    if fabric == RAY:
        remedy = "to look into a run on Ray, make it with --set record=inputs"
        warn(f"{target} ran on Ray and its inputs were not recorded: {shown}; {remedy}")
    elif fabric != SIMULATOR:
        warn(f"{target} ran on {FABRIC_TABLE[fabric].title}: {shown}")


def _failure_in_replay(loop: ReplayLoop, director: Director, until_ns: int | None) -> str | None:
    """Replay a run. If a node's code raises an error, stop there, warn of it and return it in words."""
    try:
        replay(loop, director, until_ns=until_ns)
    except Exception as error:
        if isinstance(error, UnknownAttribute) or (failed := code_that_failed(error, loop)) is None:
            raise
        warn(f"the run ends where a node's code failed: {failed}")
        return failed
    return None


def node_of(name: str, topology: Topology) -> NodeId:
    """A node by its name. Raises BadRequest."""
    names = [topology.name(node) for node in range(len(topology.regions))]
    if name not in names:
        raise BadRequest(f"no node {name!r}; {did_you_mean(name, names)}")
    return names.index(name)


def _around(given: str) -> Around:
    number = given.removeprefix("#")
    return Around(number=int(number)) if number.isdigit() else Around(time_ns=option_ns("--around", given))


def _watched(given: str, topology: Topology) -> Watched:
    name, dot, attribute = given.partition(".")
    if not dot or not attribute:
        raise BadRequest(f"--watch {given}: write it as NODE.NAME, such as n2.term")
    return Watched(node_of(name, topology), attribute)


def _unknown(error: UnknownAttribute, watch: str, plan: Plan) -> BadRequest:
    attributes = plan_actors.system_class(plan).volatile
    return BadRequest(f"--watch {watch}: nothing is called {error}; {did_you_mean(str(error), attributes)}")


def _compare_digests(loop: ReplayLoop, stored: StoredRun | None, original: Original) -> Answer:
    """Compare the replay's digest with the recorded one, if the target is a stored run or its plan."""
    digest = loop.hexdigest() if loop.pacer is None else None
    recorded = original.digest if stored is None or stored.summary is None else stored.summary.digest
    another = None if stored is None else _why_not_same(stored.plan)
    same = None if recorded is None or another else digest == recorded
    result = {None: "there is no recorded digest to compare with", True: "the same run", False: f"not {recorded}"}[same]
    result, shown = another or result, "no digest" if digest is None else f"digest {digest}"
    if stored is not None and same is False:
        other = other_programs(short_hashes(kept_hashes(stored.path)), short_hashes(loop.programs.hashes))
        result += f"; {other}" if other else ""

    def view(out: Console) -> None:
        out.print(
            f"{counted(loop.reel.count, 'event')}, {counted(loop.delivered, 'message')}, {shown}: {result}",
            soft_wrap=True,
        )

    document = {"digest": digest, "recorded": recorded, "same": same, "events": loop.reel.count}
    return Answer(document, view, NOT_OK if same is False else OK)


def _why_not_same(plan: Plan) -> str | None:
    """Why the simulator does not repeat the run of a stored plan; None if it does."""
    if plan.fabric != SIMULATOR:
        remedy = "; one on Ray can be replayed if made with --set record=inputs" if plan.fabric == RAY else ""
        return f"its plan on the simulator, another run{remedy}"
    reason = why_not_repeatable(plan)
    return reason and f"another run of its plan, since {reason}"


def _window(loop: Rerun, around: str) -> Answer:
    if loop.reel.moment is None:
        raise BadRequest(f"--around {around}: the run has only {counted(loop.reel.count, 'event')} and ends before")
    lines = [text(event, names_in(loop.setup)) for event in loop.reel.window]

    def view(out: Console) -> None:
        for event, line in zip(loop.reel.window, lines, strict=True):
            out.print(f"{'>' if event.number == loop.reel.moment else ' '} {line}", soft_wrap=True)

    return Answer({"moment": loop.reel.moment, "events": lines}, view)


def _changes(loop: Rerun, watch: str, watched: Watched) -> Answer:
    changes = [
        {
            "time_ms": change.time_ns / 1e6,
            "old": change.old,
            "new": change.new,
            "by": None if change.by is None else text(change.by, names_in(loop.setup)),
        }
        for change in loop.watch.changes
    ]

    def view(out: Console) -> None:
        for raw, change in zip(loop.watch.changes, changes, strict=True):
            old, new = (in_words(loop, watched.node, watched.attribute, value) for value in (raw.old, raw.new))
            out.print(f"{change['time_ms']:12.6f} ms  {difference(old, new)}  by {change['by']}", soft_wrap=True)
        out.print(f"{counted(len(changes), 'change')} of {watch}")

    return Answer({"watch": watch, "changes": changes}, view)


def _node_states(loop: Rerun, at_ns: int, nodes: Iterable[NodeId], *, whole: bool) -> Answer:
    snapshots = [snapshot_of(loop, node) for node in nodes]
    states = [
        {part: in_words(loop, node, part, value) for part, value in (snapshot.state or {}).items()}
        for node, snapshot in zip(nodes, snapshots, strict=True)
    ]

    def view(out: Console) -> None:
        out.print(f"at {at_ns / 1e6:.6f} ms, after {counted(loop.reel.count, 'event')}")
        for snapshot, state in zip(snapshots, states, strict=True):
            for line in _detail_lines(snapshot, state) if whole else [_summary_line(snapshot, state)]:
                out.print(line, soft_wrap=True)
        if not whole:
            out.print(f"zero, false and empty values are hidden; for a node's full state: --node {snapshots[0].node}")

    document = {
        "time_ms": at_ns / 1e6,
        "nodes": {snapshot.node: _with_string_keys(msgspec.to_builtins(snapshot)) for snapshot in snapshots},
    }
    return Answer(document, view)


def _with_string_keys(value: Any) -> Any:
    """Convert keys to strings for JSON; a node may use keys such as (client, process)."""
    if isinstance(value, dict):
        return {key if isinstance(key, str) else str(key): _with_string_keys(item) for key, item in value.items()}
    return [_with_string_keys(item) for item in value] if isinstance(value, list | tuple) else value


def _summary_line(snapshot: NodeSnapshot, state: dict[str, Any]) -> str:
    """A node in one line, with the scalar parts of its state that are not zero, false or empty."""
    if not snapshot.up:
        return f"{snapshot.node}  down, {_messages(snapshot)}"
    scalars = [name for name, value in (snapshot.state or {}).items() if isinstance(value, int | str)]
    short = {name: state[name] for name in scalars if state[name]}
    words = [name if value is True else f"{name} {value}" for name, value in short.items()]
    shown = ", ".join([*(["paused"] if snapshot.paused else []), *words])  # a service with flows has no state to show
    return f"{snapshot.node}  {shown}{'; ' if shown else ''}{_messages(snapshot)}"


def _messages(snapshot: NodeSnapshot) -> str:
    return f"{counted(len(snapshot.coming), 'message')} in flight to it"


def _short(text: str) -> str:
    """Shorten a long text, such as a whole log, in the middle."""
    return text if len(text) <= LONG else f"{text[: LONG // 2]} ... {text[-LONG // 2 :]}  (all of it: --json)"


def _detail_lines(snapshot: NodeSnapshot, state: dict[str, Any]) -> list[str]:
    """A node's full state, as lines."""
    attributes = [f"  {name}: {_short(str(value))}" for name, value in state.items()]
    timers = [f"  {name} at {due_ns / 1e6:.6f} ms" for name, due_ns in snapshot.timers.items()]
    disk = [f"  {name}: {value}" for name, value in snapshot.disk.items()]
    up = (
        f"{snapshot.node}, incarnation {snapshot.incarnation}{', paused' if snapshot.paused else ''}"
        if snapshot.up
        else f"{snapshot.node}, down"
    )
    parts = [
        ("state", attributes),
        ("timers", timers),
        ("disk", disk),
        ("waiting", snapshot.waiting),
        ("in flight to it", snapshot.coming),
    ]
    lines = [up]
    for title, entries in [*parts, ("last events", snapshot.last)]:
        lines += [f"{title}:", *(f"  {entry.strip()}" for entry in entries or ["nothing"])]
    return lines
