"""What applies to a plan of real servers: it has clients to load, and it needs more of the machine."""

from collections.abc import Iterable, Iterator

from splitbrain.actors.real.container import ContainerActor
from splitbrain.actors.settings import settings_from
from splitbrain.chaos.conditions import log_pattern
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import every_step
from splitbrain.chaos.user_fault import acts_like, fault_named
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.ray_job import cluster_address
from splitbrain.cluster.user_class import NoSuchClass, load_class
from splitbrain.experiments.define.plan.actors import class_of, system_in_plan
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.plan.programs import has_programs
from splitbrain.experiments.define.plan.stored import stand_in
from splitbrain.experiments.text.bad_request import BadRequest


def has_real_servers(plan: Plan) -> bool:
    """Whether a plan's nodes are real servers. A run never mixes these with emulated ones."""
    return issubclass(system_in_plan(plan, plan.system), ContainerActor)


def log_patterns(plan: Plan) -> tuple[str, ...]:
    """The regular expressions of the log lines that a plan's schedule waits for."""
    texts = [text for step in every_step(plan.chaos) for text in (step.when, step.until) if text]
    texts += (*plan.stop_when, *((plan.steady_state.condition,) if plan.steady_state else ()))
    return tuple(dict.fromkeys(filter(None, map(log_pattern, texts))))


def plan_faults(plan: Plan) -> tuple[str, ...]:
    """The names of the faults that a plan's schedule may inject, and of those whose hooks these need."""
    names = [step.fault for step in every_step(plan.chaos) if step.fault]
    names += ["slow_fsync" for step in every_step(plan.chaos) if step.during == "sync"]  # it holds the sync
    if has_real_servers(plan):
        kinds = [stand_in(plan, name, Fault) or fault_named(name) for name in names if ":" in name or name in FAULTS]
        names += [like for kind in kinds for like in acts_like(kind)]
    return tuple(dict.fromkeys(names))


def load_clients(plan: Plan) -> None:
    """Load the user's clients of real servers, so that the run's folder and its hosts get them. Raises BadRequest.

    Reading a file has done that already, but reading a stored plan has not.
    """
    for path in _own_clients(plan):
        try:
            load_class(path)
        except NoSuchClass as error:
            raise BadRequest(f"the client of {plan.title} can't be loaded: {error}") from error


def _own_clients(plan: Plan) -> Iterator[str]:
    """The user's clients of real servers, as `path/to/file.py:ClassName`."""
    if not has_real_servers(plan):
        return
    from splitbrain.actors.real.server import RealServer  # imported late: few plans have real servers

    for part in plan.parts:
        kind = class_of(part.system)
        assert issubclass(kind, RealServer)
        path = kind.client_connection(settings_from(part.system.settings, kind.settings_type))
        if path.rpartition(":")[0].endswith(".py"):
            yield path


def check_machine(plans: Iterable[Plan], address: str | None = None) -> None:
    """Raise FabricError if this machine can't run the real servers of these plans, or lacks a program's variable.

    With the address of a Ray cluster servers may run on other machines, so each host checks its own. Their
    images must pass `check_images` here too, since a stored run is compared with this machine's files.
    """
    plans = list(plans)
    for plan in filter(has_programs, plans):
        from splitbrain.cluster.processes.inherited_variables import inherited_values  # lazy: few have programs

        inherited_values(plan.system.settings.get("inherited_variables", ()))
    plans = list(filter(has_real_servers, plans))
    check_images(plans)
    if not plans or cluster_address(address) not in (None, "local"):
        return
    from splitbrain.actors.real.server import RealServer, RealSettings  # imported late: few plans have real servers
    from splitbrain.cluster.processes.preflight import problems

    systems = [(part.system, plan_faults(plan)) for plan in plans for part in plan.parts]
    for system, faults in {repr(entry): entry for entry in systems}.values():
        kind = class_of(system)
        settings = settings_from(system.settings, kind.settings_type)
        assert issubclass(kind, RealServer)
        assert isinstance(settings, RealSettings)
        for problem in problems(kind, settings, faults):
            raise FabricError(problem)


def check_images(plans: Iterable[Plan]) -> None:
    """Raise BadRequest if a server's `image` is no bundle from which it can start."""
    systems = {repr(part.system): part.system for plan in plans if has_real_servers(plan) for part in plan.parts}
    if not systems:
        return
    from splitbrain.actors.real.server import RealSettings  # imported late, as above
    from splitbrain.cluster.processes.bundle.image import has_image
    from splitbrain.cluster.processes.bundle.problems import image_problems

    for system in systems.values():
        settings = settings_from(system.settings, class_of(system).settings_type)
        if isinstance(settings, RealSettings) and has_image(settings):
            for problem in image_problems(settings):
                raise BadRequest(problem)
