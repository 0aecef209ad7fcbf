"""Made-up harms, and runs that have them."""

from itertools import count, product
from types import SimpleNamespace

from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Harm, Impact, Outage
from splitbrain.experiments.results.store.timeline import UserGroup

REGIONS = ("ap-southeast-1", "eu-west-1", "us-east-1")
EVERYONE = tuple(UserGroup(region, "register", function) for region, function in product(REGIONS, ("read", "write")))
RATE_S = 60
_IDS = count()


def users(region="", function=""):
    return tuple(one for one in EVERYONE if one.region.startswith(region) and one.function.startswith(function))


def harm(kind="failed", seconds=2.0, share=1.0, who=EVERYONE, wait_ms=None, **more):
    traffic = len(who) / len(EVERYONE)
    waits = {"wait_ms": wait_ms, "longest_wait_ms": wait_ms, "usual_wait_ms": 2}
    usual = {
        "spans_ms": ((7_000, 7_000 + 1_000 * seconds),),
        "cause": None,
        "count": round(RATE_S * seconds * share * traffic),
        "traffic_share": traffic,
    }
    return Harm(
        kind=kind, users=who, share=share, length_ms=1_000 * seconds, **usual | (waits if wait_ms else {}) | more
    )


def grave(kind, **more):
    return Harm(kind=kind, users=(), share=None, length_ms=None, spans_ms=(), cause=None, **more)


def failover(seconds):
    spans_ms = ((7_000, 7_000 + 1_000 * seconds),)
    return Outage(kind="no_leader", length_ms=1_000 * seconds, spans_ms=spans_ms, is_failover=True)


def run(*parts, wait_ms=2.0, **more):
    """A run with these harms and outages."""
    harms, outages = (tuple(one for one in parts if isinstance(one, kind)) for kind in (Harm, Outage))
    waits = tuple((one, wait_ms) for one in EVERYONE)
    impact = Impact(users=EVERYONE, harms=harms, outages=outages, usual_waits_ms=waits, **more)
    names = {"run": str(next(_IDS)), "dir": "", "experiment": "made", "variant": None, "fabric": "sim"}
    plan = SimpleNamespace(chaos=(), final=None, record="events", scenario=None)
    return Run(plan, Summary(**names, seed=1, params={}, digest=None, ok=True, impact=impact))


def result(*parts):
    return whole([run(*parts)])


def on_topic(cell, topic):
    """What a design's cell states on a topic; None if no run has it, or if the runs can't tell."""
    return next((harms for harms in cell.topics if harms.topic == topic and not harms.harm.is_unknown), None)
