"""docs/reference/limits.md, from the constants and the fields that declare them."""

from collections import defaultdict
from collections.abc import Iterator

from splitbrain.actors.settings import Settings, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Retry, Workload
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec import document, limits, load, models, points, quantities
from splitbrain.experiments.define.spec.fields import MAX_SEED, settings_model
from splitbrain.experiments.define.spec.file_model import fields_of
from splitbrain.experiments.define.spec.placement_checks import MAX_SERVICES
from splitbrain.experiments.define.spec.schedule import MAX_STEPS, step_model
from splitbrain.experiments.define.spec.schedule_checks import MAX_INJECTIONS
from splitbrain.experiments.define.spec.sizing import MAX_POWER, MAX_SUMS
from splitbrain.experiments.measure.expect.arithmetic import MAX_LENGTH, MAX_NESTING
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.views.reference.markup import fill_page, table


def limits_md() -> str:
    """The whole page."""
    parts = []
    sections = {"Values": _general, "Keys": _key_limits, "The size of a run": _products, "The file": _file_limits}
    for title, limits_of in sections.items():
        rows = ((subject, limit if isinstance(limit, str) else f"{limit:,}") for subject, limit in limits_of())
        parts += [f"## {title}", table(("quantity", "limit"), rows)]
    return fill_page("limits", limits=parts)


def _general() -> Iterator[tuple[str, int | str]]:
    yield "a whole number, unless listed below", quantities.MAX_WHOLE
    yield "a size in bytes, a bandwidth in B/s, unless listed below", f"{quantities.MAX_BYTES:.0e}"
    yield "`beta`, `phi_threshold`, `length` of bursty_loss", "none"
    yield "a time", f"{quantities.LONGEST_NS // quantities.NS['d']}d"
    yield "a rate", f"{quantities.MAX_RATE:,.0f}/s"
    yield "a percentage", "100%"
    yield "`seed`", MAX_SEED


def _key_limits() -> Iterator[tuple[str, int]]:
    """The keys that declare a maximum, in one row per maximum."""
    kinds: dict[str, type[Settings]] = {name: system.settings_type for name, system in SYSTEMS.items()}
    all_kinds = [*kinds.items(), *WORKLOADS.items(), *FAULTS.items(), ("retry", Retry), ("workload", Workload)]
    parts = [(name, settings_model(kind)) for name, kind in all_kinds]
    parts += [("cpu", models.CpuFile), ("chaos", step_model())]
    owners: dict[tuple[int, str], list[str]] = defaultdict(list)
    for name, model in parts:
        for field in fields_of(model).values():
            schema = field.kind.schema({})
            limit = schema.get("anyOf", [schema])[0].get("maximum")
            if limit not in (None, quantities.MAX_WHOLE):
                owners[limit, field.name].append(name)
    rows: dict[int, list[str]] = defaultdict(list)
    for (limit, key), names in sorted(owners.items()):
        rows[limit].append(f"`{key}` of {'a workload' if 'workload' in names else ', '.join(names)}")
    yield from (("; ".join(keys), limit) for limit, keys in rows.items())


def _products() -> Iterator[tuple[str, int | str]]:
    yield "servers: `nodes`, `regions`, and all services together", models.MAX_NODES
    for kind, products in limits.PRODUCTS.items():
        system = next(name for name, system_type in SYSTEMS.items() if system_type.settings_type.__name__ == kind)
        yield from ((f"{system}: {product.text}", product.most) for product in products)
    yield "`clients` of all workloads", limits.MAX_ALL_CLIENTS
    yield "operations of a workload: `rate` or `phases` x `duration`", limits.MAX_OPERATIONS
    yield "final reads of a workload: its final calls x servers", limits.MAX_FINAL_READS
    yield (
        "rounds of a closed loop: `clients` x `duration` / (`timeout`, or the latency)",
        limits.MAX_ROUNDS,
    )
    periods = ", ".join(sorted({f"`{file_key(field)}`" for fields in limits.PERIODS.values() for field in fields}))
    yield (
        f"rounds of a system: servers x the run's length / a period ({periods} of a forwarder)",
        limits.MAX_ROUNDS,
    )
    yield f"rounds of {', '.join(limits.FAULT_PERIODS)} while it lasts", limits.MAX_FAULT_ROUNDS
    yield "`rate` of the fault bandwidth", f"at least {limits.MIN_LINK_BYTES_S:f} B/s"
    yield "injections of a run", MAX_INJECTIONS


def _file_limits() -> Iterator[tuple[str, int]]:
    yield "`services`", MAX_SERVICES
    yield "entries of `chaos`, `steps`, `mixes`, `sequence`, `together`, `one_of`", MAX_STEPS
    yield "entries of `vary`, `outside`, `answers`, `themes`", models.MAX_VARIED
    yield "entries of `claim`", models.MAX_CLAIMS
    yield "entries of `given`, `sums`", MAX_SUMS
    yield "characters of an expectation or a formula", MAX_LENGTH
    yield "depth of their brackets", MAX_NESTING
    yield "power of a unit in a formula", MAX_POWER
    yield "`repeat`, `--repeat`", models.MAX_REPEATS
    yield "combinations of variants and matrix; points of a sweep", points.MAX_POINTS
    yield "runs of a file, a sweep or a stored group", load.MAX_RUNS
    yield "values of all combinations", points.MAX_UNFOLDED
    yield "bytes of a file", document.MAX_BYTES
    yield "values of a file, with aliases expanded", document.MAX_VALUES
    yield "depth of its values", document.MAX_DEPTH
    yield "files in a chain of `extends`", load.MAX_EXTENDED
