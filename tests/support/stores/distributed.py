"""Runs of transfers between accounts at several places, and a judge that looks into the places."""

import random
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any

import msgspec
from support.fabrics.scenario import Run, Script, simulate
from support.fabrics.shop import services_setup

from splitbrain.actors.request_formats import FIRST_BALANCE
from splitbrain.actors.services.distributed.accounts import BALANCE, PROMISE, Accounts, AccountsSettings
from splitbrain.actors.services.distributed.saga import SAGA, Saga, SagaSettings
from splitbrain.actors.services.distributed.two_phase_commit import COMMIT
from splitbrain.actors.services.replicated import GroupSettings, Replica
from splitbrain.actors.services.rows import RowsService, RowsSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.settling import SettlingClient
from splitbrain.actors.workload import Retry
from splitbrain.cluster.control import Control
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.experiments.measure.checkers.final_state.transfers import transfers_kept, transfers_whole
from splitbrain.experiments.measure.workloads.transfers import Transfers

PLACES = ("east", "west", "north")
PATIENCE: dict[str, Any] = {"timeout_ns": 100 * MS, "retry_pause_ns": 20 * MS}
SETTLE_NS = 3 * SECOND


def bank(
    coordinator: type[RowsService],
    accounts: type[Accounts] = Accounts,
    *,
    servers: int = 1,
    places: int = 2,
    asks: int = 3,
    tries: int = 3,
    seed: int = 1,
    duration_ns: int = 2 * SECOND,
    **workload: Any,
) -> Setup:
    """Customers with an account at each place, and transfers between these. The end of the run only reads.

    Args:
        servers: of the coordinator, and of each place.
        asks: how often a client sends a request.
        tries: how often a saga asks for a step.
    """
    group = GroupSettings(election_timeout_ns=(150 * MS, 300 * MS), snapshot_every=50, trailing=5)
    patient = PATIENCE | ({"raft": group} if servers > 1 else {})
    settings = SagaSettings(tries=tries, **patient) if issubclass(coordinator, Saga) else RowsSettings(**patient)
    there = AccountsSettings(ask_after_ns=100 * MS, **patient)
    load = Transfers(
        **{
            "clients": 6,
            "rate": 100.0,
            "customers": 4,
            "places": PLACES[:places],
            "timeout_ns": 400 * MS,
            "retry_pause_ns": 10 * MS,
            "retry": Retry(attempts=asks, after_ns=60 * MS, backoff=1.0),
            "settle_ns": SETTLE_NS,
        }
        | workload
    )
    parts = [("bank", servers, coordinator, settings)]
    parts += [(place, servers, accounts, there) for place in PLACES[:places]]
    setup = services_setup(parts, load, seed=seed, duration_ns=duration_ns + SETTLE_NS)
    clients = msgspec.structs.replace(setup.actors[-1], kind=SettlingClient)
    return msgspec.structs.replace(setup, actors=(*setup.actors[:-1], clients))


Cure = Callable[[], Any]
Harm = tuple[int, int, str, int]
"""(when in ms, the server, "crash" or "cut", for how long in ms)"""


def storm(setup: Setup, harms: Sequence[Harm] = (), *, untidy: bool = False) -> Run:
    """Run it while servers crash or are cut off. An untidy network loses, doubles and delays messages at first."""
    everyone = tuple(range(len(setup.topology.regions)))
    lines: list[tuple[int, Any]] = []

    def hurt(at_ms: int, for_ms: int, begin: Callable[[Control], Cure]) -> None:
        cures: list[Cure] = []
        lines.append((at_ms * MS, lambda control: cures.append(begin(control))))
        lines.append(((at_ms + for_ms) * MS, lambda _: cures.pop()()))

    for at_ms, server, how, for_ms in harms:
        if how == "crash":
            hurt(at_ms, for_ms, lambda control, server=server: control.crash((server,)))
        else:
            others = tuple(one for one in everyone if one != server)
            there = LinkRule(sources=(server,), targets=others, drop=True)
            back = LinkRule(sources=others, targets=(server,), drop=True)
            hurt(at_ms, for_ms, lambda control, apart=(there, back): control.lay(apart))
    if untidy:
        rule = LinkRule(sources=everyone, targets=everyone, duplicate=0.2, reorder=0.2, reorder_ns=100 * MS, loss=0.03)
        hurt(0, (setup.duration_ns - SETTLE_NS) // MS, lambda control: control.lay((rule,)))
    return simulate(setup, Script(lines))


def weather(seed: int, services: int, servers: int = 1) -> list[Harm]:
    """Drawn harms: no service misses more than one server at a time, and many are back before anybody notices."""
    rng = random.Random(seed)
    return [
        (
            at_ms + rng.randint(0, 200),
            service * servers + rng.randrange(servers),
            rng.choice(("crash", "crash", "cut")),
            rng.choice((1, 10, 30, 200)),
        )
        for service in range(services)
        for at_ms in range(200, 1600, 401)
        if rng.random() < 0.5
    ]


def rows_of(run: Run, service: str) -> dict[str, Any]:
    """The rows of a service in the end: of its only server, or of the one whose log has most commits."""
    actors = [run.actor(node) for node in run.loop.setup.topology.services[service]]
    groups = [actor for actor in actors if isinstance(actor, Replica)]
    if not groups:
        return dict(actors[0].rows)
    found: Any = max(groups, key=lambda one: one.raft.commit).records
    return dict(found.rows)


def complaints(run: Run, *, places: int = 2, atomic: bool = True) -> list[str]:
    """What is wrong in the end: money that was lost or made, transfers that were forgotten, and what never ends.

    Args:
        atomic: whether no read may show a part of a transfer either.
    """
    found = []
    total: Counter[str] = Counter()
    for place in PLACES[:places]:
        rows = rows_of(run, place)
        found += [f"{place} holds {key} for ever" for key in rows if key.startswith(PROMISE)]
        for key, balance in rows.items():
            if key.startswith(BALANCE):
                total[key.rpartition("/")[2]] += balance - FIRST_BALANCE
    found += [f"{customer} has {more} too much" for customer, more in total.items() if more]
    found += [f"{key} never ends" for key in rows_of(run, "bank") if key.startswith((SAGA, COMMIT))]
    verdicts = [transfers_kept(run.recording.history)] + [transfers_whole(run.recording.history)] * atomic
    return found + [verdict.reason for verdict in verdicts if verdict.valid is not True]
