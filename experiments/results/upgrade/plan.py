"""Upgrades a stored plan: removed settings go, and one that it lacks gets the value that its run had.

The lines that name a renamed metric get its new name, also in the run's summary.
"""

from typing import Any

import msgspec
from msgspec.structs import replace

from splitbrain.actors.annotations import declaring_class
from splitbrain.actors.removed_settings import ALWAYS, class_name, without_removed
from splitbrain.actors.settings import Settings
from splitbrain.experiments.define.plan.all_settings import lacks_routing, with_changed_settings
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.revision import WITH_REMOVED_VALUES
from splitbrain.experiments.define.spec.renamed_metric import OLD_NAME, renamed_line
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.results.upgrade.absent_settings import IF_ABSENT
from splitbrain.experiments.text.decoding import decode_json


def upgraded_plan(plan: Plan, data: bytes) -> Plan:
    """A plan that was decoded from `data`, in today's form, but with the revision of its run.

    This may load the user's classes, unless the plan has stand-ins for them.
    """
    revision = plan.revision

    def upgraded(stored: dict[str, Any], decoded: Settings) -> Any:
        nonlocal revision
        kept = without_removed(stored, type(decoded))
        if _had_removed_value(stored, kept) or lacks_routing(stored, decoded):
            revision = min(revision, WITH_REMOVED_VALUES)
        return _filled(kept, decoded)

    plan = with_changed_settings(plan, upgraded)
    cluster = msgspec.convert(_filled(decode_json(data, dict)["cluster"], plan.cluster), type(plan.cluster))
    return _with_renamed_lines(replace(plan, cluster=cluster, revision=revision))


def _with_renamed_lines(plan: Plan) -> Plan:
    if OLD_NAME in plan.metrics:  # it is the user's own
        return plan
    return replace(
        plan,
        expect=tuple(map(renamed_line, plan.expect)),
        group_expect=tuple(map(renamed_line, plan.group_expect)),
        claims=tuple(
            replace(claim, metric=renamed_line(claim.metric), shown_by=renamed_line(claim.shown_by))
            for claim in plan.claims
        ),
    )


def with_lines_of(plan: Plan, summary: Summary) -> Summary:
    """A stored summary whose expectations have the same texts as those of its upgraded plan."""
    if OLD_NAME in plan.metrics:
        return summary
    return replace(summary, expect=tuple(replace(line, text=renamed_line(line.text)) for line in summary.expect))


def _had_removed_value(stored: Any, kept: Any) -> bool:
    """Whether a setting that was dropped had another value than it now always has, at any depth."""
    if not isinstance(stored, dict):
        return False
    for name, value in stored.items():
        if name not in kept and value != ALWAYS[name]:
            return True
        if name in kept and _had_removed_value(value, kept[name]):
            return True
    return False


def _filled(stored: Any, decoded: Any) -> Any:
    """Stored values with those of `IF_ABSENT` that they lack, unless those are the defaults.

    `decoded` has the class of each nested value.
    """
    if isinstance(stored, list) and isinstance(decoded, tuple):
        return [_filled(item, value) for item, value in zip(stored, decoded, strict=False)]
    if not isinstance(stored, dict) or not isinstance(decoded, msgspec.Struct):
        return stored
    filled = dict(stored)
    for field, value in msgspec.structs.asdict(decoded).items():
        if field in stored:
            filled[field] = _filled(stored[field], value)
        elif field in (if_absent := IF_ABSENT.get(class_name(declaring_class(type(decoded), field)), {})):
            if if_absent[field] != msgspec.to_builtins(value):
                filled[field] = if_absent[field]
        elif nested := _filled({}, value):
            filled[field] = nested
    return filled
