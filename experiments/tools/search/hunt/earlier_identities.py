"""What releases 0.10 and 0.11 hashed to name a hunt's progress: the fields that their search spaces had."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.tools.search.hunt.compound_steps import is_compound
from splitbrain.experiments.tools.search.hunt.file_faults import chaos_of, kinds_of, user_defined_steps
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace
from splitbrain.experiments.tools.search.hunt.target import HuntTarget

FIELDS = (
    *("base", "system", "kinds", "outside", "vary", "duration_ns", "calm_ns", "sometimes", "elects", "checkers"),
    *("answers", "own", "is_bounded", "themes", "restricts_faults", "variant", "fixed", "system_kind", "requests"),
)
DESCRIPTIONS = Path(__file__).with_name("earlier_descriptions.txt")
"""Those of the built-in experiments in these releases, one on each line. They were hashed too, so never edit them."""


def earlier_identities(target: HuntTarget, first: int) -> Iterator[tuple[int, bytes]]:
    """The number of each release's defaults, and what it may have hashed. The later release comes first."""

    def identity(fields: list[list[object]], number: int) -> tuple[int, bytes]:
        parts = [fields, target.mutant, sorted(target.properties or ()), first]
        return number, msgspec.json.encode(parts) + str(number).encode()

    for spaces in _with_each_description(target.swarm.spaces):
        yield identity([[*fields_of(space), space.compound] for space in spaces], 3)
    for spaces in _with_each_description(list(map(_with_faults_of_0_10, target.swarm.spaces))):
        yield identity(list(map(fields_of, spaces)), 2)


def _with_each_description(spaces: Sequence[SearchSpace]) -> Iterator[Sequence[SearchSpace]]:
    """The spaces as they are, and as they may have been before a built-in experiment was reworded."""
    yield spaces
    for description in DESCRIPTIONS.read_text(encoding="utf-8").splitlines():
        yield [space._replace(base=space.base | {"description": description}) for space in spaces]


def fields_of(space: SearchSpace) -> list[object]:
    """A flag replaces the kind of system, which has a set whose order differs between processes."""
    fields = space._asdict() | {"system_kind": not space.is_simulated}
    return [fields[name] for name in FIELDS]


def _with_faults_of_0_10(space: SearchSpace) -> SearchSpace:
    """That release drew no faults from blocks or triggered steps, and its mixes had no setting `stop`."""
    if space.written is None or "chaos" not in (document := space.written.document):
        return space
    chaos = chaos_of(tree_of(document, ""))
    steps = [step for step in chaos.get("steps", []) if not is_compound(step)]
    tree = tree_of({"chaos": chaos | {"steps": steps}}, "")
    kinds = kinds_of(tree, file_model().model_validate(document))
    return space._replace(kinds=tuple(map(_without_stop, kinds)), own=tuple(user_defined_steps(tree)))


def _without_stop(kind: Kind) -> Kind:
    if kind.settings.get("stop") != "crash":
        return kind
    settings: dict[str, Any] = {key: value for key, value in kind.settings.items() if key != "stop"}
    return kind._replace(step=kind.step | {kind.fault: settings})
