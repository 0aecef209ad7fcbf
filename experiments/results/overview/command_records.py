"""Builds the records of an operator's commands, which a run's summary keeps."""

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.command_outcomes import command_outcomes
from splitbrain.experiments.measure.users.windows import fault_label, numbered
from splitbrain.experiments.results.judge.expanded_steps import places_by_key
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.results.store.summary import CommandRecord


def command_records(plan: Plan, recording: Recording) -> tuple[CommandRecord, ...]:
    """A record for each command, in the order of the faults. `recording` is whole, with its final phase."""
    commands = command_outcomes(recording)
    if not commands:
        return ()
    labels = {fault.number: fault_label(step, occurrence) for step, occurrence, fault in numbered(recording.faults)}
    places = places_by_key(plan)
    return tuple(
        CommandRecord(
            label=labels[command.fault.number],
            place=places.get(command.fault.key, ""),
            title=fault_title(replace(command.fault, nodes=command.nodes), recording),
            outcome=command.ending.outcome,
            given_ns=command.given_ns,
            ended_ns=max(command.given_ns, command.ending.at_ns),  # in real time, hosts' clocks differ
            reason=command.ending.reason,
            is_undoing=command.is_undoing,
            is_past_end=command.ending.outcome != "not finished" and command.ending.at_ns >= recording.duration_ns,
        )
        for command in commands
    )
