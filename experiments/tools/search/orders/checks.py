"""The checks that may judge an order."""

from collections.abc import Mapping
from typing import Any

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name


def holds_in_any_order(check: str, options: Mapping[str, Any] | None = None, *, has_final: bool) -> bool:
    """Whether a right system passes a check however late its messages are, and wherever its run ends.

    Args:
        options: those in the file. The user's own check holds only if they declare `any_order`.
        has_final: whether a final phase follows the order, in which the system recovers and is read.
    """
    name = split_check_name(check)[0]
    if name not in CHECKERS:
        return bool(options and options.get("any_order"))
    row = CHECKERS[name]
    return row.any_order or (has_final and row.reads_the_end and row.within_ns is None and not row.why_delay_fails)


def why_not_in_orders(check: str) -> str:
    """Why a check that does not hold in any order can't judge one, as a clause."""
    name = split_check_name(check)[0]
    if name not in CHECKERS or not CHECKERS[name].why_delay_fails:
        return "it does not declare any_order"
    return f"late messages alone can fail it, since {CHECKERS[name].why_delay_fails}"


def entry_of(check: str, options: dict[str, Any]) -> Any:
    """A check as a file writes it."""
    if "use" in options:
        return dict(options)
    name, service = split_check_name(check)
    return {name: options | ({} if service is None else {"of": service})} if options else check
