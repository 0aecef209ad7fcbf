"""Web servers that read through a cache, with a choice of mitigations for the stampede when a value expires.

Without one, all readers that miss a value query the database at once. The setting `cure` selects the mitigation.
"""

from collections.abc import Callable, Coroutine
from typing import Any, ClassVar, Literal, NamedTuple

from splitbrain.actors.alternatives import HALF, Alternative, Alternatives
from splitbrain.actors.draws import exponential
from splitbrain.actors.events.caches import Refill, StaleAnswer
from splitbrain.actors.flow import Failed, Flow
from splitbrain.actors.message import Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings
from splitbrain.actors.settings import MS, DurationNs, MutantName


class Page(NamedTuple):
    """A value as web servers keep it in the cache, with its remaining lifetime and version."""

    value: Value
    took_ns: int  # how long the database took to compute it
    left_ns: int  # remaining lifetime; 0: expired or missing
    version: int  # 0 or below: missing

    @property
    def fresh(self) -> bool:
        """Whether the value has not expired."""
        return self.left_ns > 0


class WebSettings(ProtectedSettings, frozen=True):
    """The settings of web servers."""

    cure: Literal["none", "local-lock", "shared-lock", "lease", "early", "stale"] = (
        "none"  # how the servers avoid querying the database all at once
    )
    beta: float = 1.0  # the factor of `early`; a larger one refills values earlier
    look_again_ns: DurationNs = 20 * MS  # how often to poll for a value that another server refills
    mutant: MutantName | None = None

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"timeout_ns": HALF}, ("failed", "slow", "silent_server")),
        Alternative({"breaker": "true"}, ("slow", "saturated", "no_server")),
    )

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.beta <= 0:
            problems.append(("beta", "it must be above 0"))
        if self.look_again_ns <= 0:
            problems.append(("look_again_ns", "it must be above 0"))
        return problems


class Web(ProtectedService):
    """Reads through the service `cache`, writes to the service `db` and drops the old value from the cache."""

    settings_type = WebSettings
    settings: WebSettings
    events: ClassVar = (*ProtectedService.events, Refill, StaleAnswer)

    @classmethod
    def needs_services(cls, settings: WebSettings) -> tuple[str, ...]:
        return ("cache", "db")

    def start(self) -> None:
        self.refills: dict[str, Flow] = {}  # refills in progress on this server, for `local-lock`
        self.draws = self.node.random("early")

    async def on_read(self, key: str) -> Value:
        """The value of a key, from the cache if it has one."""
        return await CURES[self.settings.cure](self, key)

    async def on_write(self, key: str, value: Value) -> None:
        """Change a value. The cached one is dropped, not replaced: two writers could reach the cache out of order."""
        await self.call("db", "write", key, value)
        await self.call("cache", "drop", key)

    async def look(self, key: str) -> Page:
        """Look a key up in the cache."""
        return page_of(await self.call("cache", "look", key))

    async def lease(self, key: str) -> tuple[Page, int]:
        """Look a key up in the cache; also returns a token if this reader is to refill it."""
        lookup, token = await self.call("cache", "lease", key)
        return page_of(lookup), token

    async def refill(self, key: str, old: Page, token: int = 0) -> Value:
        """Read a value from the database and put it into the cache, under the lease `token` if there is one."""
        begin_ns = self.node.monotonic_ns()
        self.node.emit(Refill(key, old.version))
        try:
            value: Value = await self.call("db", "read", key)
        except Failed:
            if token:  # else nobody could refill the value until the lease runs out
                self.call("cache", "unlock", key, token)
            raise
        took_ns = self.node.monotonic_ns() - begin_ns
        if token:
            await self.call("cache", "fill", key, (token, (value, took_ns)))
        else:
            await self.call("cache", "write", key, (value, took_ns))
        return value


def page_of(found: Any) -> Page:
    """Convert the result of a cache lookup to a `Page`."""
    cached, left_ns, version = found
    value, took_ns = cached or (None, 0)
    return Page(value, took_ns, left_ns, version)


async def no_mitigation(web: Web, key: str) -> Value:
    """Every reader that finds no fresh value queries the database."""
    page = await web.look(key)
    return page.value if page.fresh else await web.refill(key, page)


async def local_lock(web: Web, key: str) -> Value:
    """One reader on each server queries the database; the others there wait for its result (single flight)."""
    page = await web.look(key)
    if page.fresh:
        return page.value
    refill = web.refills.get(key)
    if refill is None or refill.done:
        refill = web.refills[key] = web.spawn(web.refill(key, page))
    value: Value = await refill
    return value


async def shared_lock(web: Web, key: str) -> Value:
    """One reader across all servers takes the key's lock and queries the database; the others poll the cache."""
    while True:
        page = await web.look(key)
        if page.fresh:
            return page.value
        token = await web.call("cache", "lock", key)
        if token:
            break
        await web.sleep(web.settings.look_again_ns)
    try:
        page = await web.look(key)  # again, since the last holder may just have filled it
        return page.value if page.fresh else await web.refill(key, page)
    finally:
        web.call("cache", "unlock", key, token)


async def lease(web: Web, key: str) -> Value:
    """Like a shared lock, but it comes with the miss and is released with the value: two round trips fewer."""
    while True:
        page, token = await web.lease(key)
        if page.fresh:
            return page.value
        if token:
            return await web.refill(key, page, token)
        await web.sleep(web.settings.look_again_ns)


async def early(web: Web, key: str) -> Value:
    """Each reader may refill a value before it expires; the slower the refill, the earlier (XFetch).

    Source: Vattani, Chierichetti, Lowenstein, "Optimal Probabilistic Cache Stampede Prevention", VLDB 2015.
    """
    page = await web.look(key)
    ahead_ns = page.took_ns * web.settings.beta * exponential(web.draws)  # the paper's -delta * beta * log(rand())
    return page.value if page.left_ns > ahead_ns else await web.refill(key, page)


async def stale(web: Web, key: str) -> Value:
    """Serve the old value while the reader with the lease refills it in the background (stale-while-revalidate)."""
    page, token = await web.lease(key)
    if page.fresh:
        return page.value
    if page.version <= 0:
        return await (web.refill(key, page, token) if token else lease(web, key))
    if token:
        web.spawn(web.refill(key, page, token))
    command = web.request.command
    web.node.emit(StaleAnswer(key, (command.process, command.serial)))
    return page.value


CURES: dict[str, Callable[[Web, str], Coroutine[Any, Any, Value]]] = {
    "none": no_mitigation,
    "local-lock": local_lock,
    "shared-lock": shared_lock,
    "lease": lease,
    "early": early,
    "stale": stale,
}
