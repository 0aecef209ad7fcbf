"""Turns a hunt's failing timed run into an order, which shrinks faster and further."""

from typing import Any

from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import CRASHED, plan_of_drawn, try_plan
from splitbrain.experiments.tools.search.counterexample.shrink.programs import LONGER_WAIT
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.hunt.order_space import fault_model, file_checks, order_document, why_no_orders
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.orders.counterexample import document_of
from splitbrain.experiments.tools.search.orders.from_timed import transcripts
from splitbrain.experiments.tools.search.orders.linked import Follower
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject
from splitbrain.experiments.tools.search.orders.shrink import failure_kind, failure_of


class StaysTimed(Exception):
    """A timed run can't become an order. The message says why, as a clause."""


def as_order(space: SearchSpace, document: dict[str, Any], violation: str) -> dict[str, Any]:
    """The document of an order that fails as a drawn document does. Raises StaysTimed."""
    file = file_model().model_validate(document)
    if (reason := why_no_orders(space, file, is_requested=False)) is not None:
        raise StaysTimed(reason.partition("; --orders")[0])
    plan, base = plan_of_drawn(document, file), order_document(document, file_checks(file, frozenset([violation])))
    if violation != CRASHED and not base["check"]:
        raise StaysTimed(f"late messages alone could make {violation} fail")
    if "final" in base and kind_of(plan).is_slow:
        raise StaysTimed("it would keep all servers, and each takes part in a program's final reads")
    if plan.final is not None and "final" in base:  # a system that is slow to catch up is not wrong
        base["final"] = {**base["final"], "wait": duration_text(plan.final.wait_ns * LONGER_WAIT)}
    subject = Subject(plan_of_drawn(base))
    failure = failure_kind(violation, try_plan(plan, with_digest=False).violations.get(violation, ()))
    model = fault_model(space, file, subject.topology)
    for candidate in transcripts(execution_of(plan, with_states=False), subject, model):
        with OrderRun(subject, plan.seed) as run:
            follower = Follower(run)
            follower.follow(candidate)
        if failure_of(run, violation) == failure:
            return document_of(base, subject, plan.seed, [linked.step for linked in follower.taken])
    raise StaysTimed("its deliveries, timers and restarts alone don't fail in the same way")
