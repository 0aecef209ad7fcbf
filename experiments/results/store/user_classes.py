"""`classes.json`: describes a run's user-defined classes, so that the run can be read without executing their code."""

from functools import partial
from pathlib import Path

import msgspec

from splitbrain.cluster.user_class import load_subclass
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import known_of_services
from splitbrain.experiments.define.plan.stored import UserClasses, stand_in, with_classes
from splitbrain.experiments.define.plan.user_classes import described, user_class_paths
from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.errors import DamagedRun
from splitbrain.experiments.results.store.user_code import kept_code, use_code
from splitbrain.experiments.text.decoding import decode_json

CLASSES = "classes.json"


def classes_of(plan: Plan) -> bytes | None:
    """The content of `classes.json` for a plan that is about to run; None if it names no user-defined class."""
    if not user_class_paths(plan):
        return None
    try:
        classes = described(plan, load_subclass)
        _check(with_classes(plan, classes))
        return msgspec.json.format(msgspec.json.encode(classes), indent=2) + b"\n"
    except Exception:  # the run itself reports errors in user code, and readers fall back on `code.json`
        return None


def _check(stored: Plan) -> None:
    """Raise ValueError, LookupError or TypeError unless each class of a plan has a stand-in that takes its settings."""
    for reference, base in user_class_paths(stored).items():
        stand_in(stored, reference, base)
    known_of_services(stored)


def to_read(plan: Plan, folder: Path) -> Plan:
    """A stored run's plan, with stand-ins in place of its user-defined classes.

    Raises: StoreError, OSError; ValueError, LookupError or TypeError if their description can't be read.
    """
    if not user_class_paths(plan):
        return plan
    use_copies = partial(use_code, folder)
    if (text := checksums.read(folder, CLASSES, checksums.load(folder))) is None:
        from splitbrain.experiments.results.upgrade.classes import derived  # lazy: few runs lack the file

        return with_classes(plan, derived(folder, plan, kept_code(folder)), use_copies)
    try:
        stored = with_classes(plan, decode_json(text, UserClasses), use_copies)
        _check(stored)
    except (msgspec.DecodeError, LookupError, TypeError, ValueError) as error:
        raise DamagedRun(folder / CLASSES, str(error)) from error
    return stored
