"""`splitbrain place`: where to put the voters of a replicated log."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.cluster.models.latency import Profile, UnknownProfile, load_profile
from splitbrain.cluster.models.placement import (
    Placement,
    fibre_floor,
    has_coordinates,
    in_one_region,
    measured,
    placements,
)
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.views.terminal.output import Answer, answering, plain_table, store_option
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

BY = {"worst": lambda placement: placement.worst_ms, "mean": lambda placement: placement.mean_ms}
SHOWN = 5
CONFIRMED = 2  # the number of best placements that are also simulated


@click.command
@click.option(
    "--clients", metavar="REGIONS", required=True, help="Where clients are, such as us-east-1,eu-west-1,ap-southeast-1."
)
@click.option("--voters", type=WholeNumber(1, 15), default=3, show_default=True, help="Number of voters.")
@click.option(
    "--by",
    type=click.Choice(tuple(BY)),
    default="worst",
    show_default=True,
    help="Minimize the write latency of the slowest region, or the mean over all regions.",
)
@click.option("--latency", default="aws-2025", show_default=True, help="A profile of `splitbrain list profiles`.")
@click.option("--among", metavar="REGIONS", help="Where voters may be; default: any region of the profile.")
@click.option("--no-run", is_flag=True, help="Only calculate: don't run the best two on the simulator.")
@store_option
@answering
def place(*, clients: str, voters: int, by: str, latency: str, among: str | None, no_run: bool, store: Path) -> Answer:
    """Find the regions for the voters of a Raft group, and for its leader, where writes take the least time.

    A write takes the client's round trip to the leader, and the leader's to a majority. The table has the best
    placement for each leader, with at most one voter per region, and the first two are run on the simulator. Voters
    that share a region commit faster, but fail together; that time is shown too.

    \b
    splitbrain place --clients us-east-1,eu-west-1,ap-southeast-1
    splitbrain place --clients eu-west-1,eu-central-1 --voters 5 --by mean
    """
    profile = _profile(latency)
    client_regions, allowed = _regions(clients, profile), _regions(among, profile) if among else list(profile.regions)
    if voters > len(allowed):
        raise BadRequest(f"{voters} voters need {voters} regions, one each; to choose from: {', '.join(allowed)}")
    ranked = sorted(placements(allowed, client_regions, voters, measured(profile)), key=BY[by])
    runs = (
        []
        if no_run
        else [_simulated(placement, client_regions, profile.name, store) for placement in ranked[:CONFIRMED]]
    )
    floor = None
    if all(map(has_coordinates, (*client_regions, *allowed))):
        floor = min(BY[by](placement) for placement in placements(allowed, client_regions, voters, fibre_floor))
    colocated = min(in_one_region(allowed, client_regions, voters, measured(profile)), key=BY[by])
    document = {
        "by": by,
        "latency": profile.name,
        "statistic": profile.statistic,
        "among": allowed,
        "one_region": {"region": colocated.voters[0], "write_ms": BY[by](colocated)},
        "bound_ms": BY[by](ranked[0]),
        "fibre_floor_ms": floor,
        "placements": [
            {
                "voters": placement.voters,
                "commit_ms": placement.commit_ms,
                "writes_ms": placement.writes_ms,
                "worst_ms": placement.worst_ms,
            }
            | {"mean_ms": placement.mean_ms, "simulated_ms": runs[rank] if rank < len(runs) else None}
            for rank, placement in enumerate(ranked)
        ],
    }
    return Answer(document, lambda out: _show(out, document, client_regions))


def _profile(name: str) -> Profile:
    try:
        return load_profile(name)
    except UnknownProfile as error:
        raise BadRequest(str(error)) from error


def _regions(text: str, profile: Profile) -> list[str]:
    """Parse a comma-separated list of regions."""
    names = list(dict.fromkeys(name.strip() for name in text.split(",") if name.strip()))
    for name in names:
        if not profile.has(name):
            raise BadRequest(f"{profile.name} has no region {name!r}; {did_you_mean(name, profile.regions)}")
    if not names:
        raise BadRequest("name at least one region, such as us-east-1")
    return names


def _simulated(placement: Placement, clients: list[str], latency: str, store: Path) -> dict[str, float | None]:
    """The median write latency in a run with this placement, by the client's region.

    Each region without a voter gets a non-member server, because clients are placed only in regions with servers.
    """
    from splitbrain import library  # lazy, to keep --help fast

    voters, others = placement.voters, [region for region in clients if region not in placement.voters]
    run = library.run(
        {
            "name": "place",
            "description": f"Voters in {', '.join(voters)}; the first leads.",
            "cluster": {"regions": dict.fromkeys((*voters, *others), 1), "latency": latency},
            "system": {"raft": {"voters": len(voters), "first_leader": voters[0], "election_timeout": "1s..2s"}},
            "workload": {
                "register": {"clients": 2 * (len(voters) + len(others)), "mix": {"write": "100%"}, "timeout": "5s"}
            },
            "duration": "20s",
            "warm_up": "8s",
        },
        store=store,
    ).runs[0]
    return {client: run.metrics.get(f"latency_p50_ms[region={client}]") for client in clients}


def _show(out: Console, document: dict[str, Any], clients: list[str]) -> None:
    table = plain_table("leader", "other voters", "commit ms", *(f"{client} ms" for client in clients), "simulated ms")
    if not any(placement["simulated_ms"] for placement in document["placements"]):
        table.columns.pop()
    for placement in document["placements"][:SHOWN]:
        leader, *others = placement["voters"]
        simulated = placement["simulated_ms"]
        simulated_text = "" if simulated is None else ", ".join(_ms_text(simulated[client]) for client in clients)
        writes = (_ms_text(placement["writes_ms"][client]) for client in clients)
        table.add_row(
            *(leader, ", ".join(others), _ms_text(placement["commit_ms"]), *writes, simulated_text)[
                : len(table.columns)
            ]
        )
    out.print(table)
    trips = f"the round trips of {document['latency']} ({document['statistic']})"
    out.print(f"writes by the client's region, calculated from {trips}, without disks", soft_wrap=True)
    run = "; simulated: the median of one run" if document["placements"][0]["simulated_ms"] else ""
    out.print(f"commit: the leader's round trip to a majority, included in each{run}", soft_wrap=True)
    out.print()
    for line in _conclusions(document):
        out.print(line, soft_wrap=True)


def _conclusions(document: dict[str, Any]) -> Iterator[str]:
    """Sentences that give the best write latency for each class of placements."""
    word = "slowest client's" if document["by"] == "worst" else "mean"
    yield (
        f"With at most one voter per region, among {len(document['among'])} regions, the {word} write with Raft "
        f"takes at best {_ms_text(document['bound_ms'])} ms over these round trips."
    )
    if document["fibre_floor_ms"] is not None:
        floor = _ms_text(document["fibre_floor_ms"])
        yield f"At the speed of light in straight fibres, the best such placement would take {floor} ms."
    if len(document["placements"][0]["voters"]) > 1:
        colocated = document["one_region"]
        yield (
            f"With all voters in {colocated['region']} it takes {_ms_text(colocated['write_ms'])} ms, "
            "but the group does not survive the loss of that region."
        )


def _ms_text(value: float | None) -> str:
    return "" if value is None else f"{value:,.1f}"
