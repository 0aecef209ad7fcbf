"""Chooses the data source of a dashboard. An existing one is preferred, since only an Admin may write one."""

from collections.abc import Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

from splitbrain.experiments.views.exporters.grafana.dashboard import SOURCE_UID, Fields, data_source
from splitbrain.experiments.views.exporters.grafana.server import Grafana, GrafanaError

DEFAULT_URL = "http://localhost:9090"
_TYPES = ("prometheus", "grafana-amazonprometheus-datasource", "grafana-azureprometheus-datasource")


class SourceOptions(NamedTuple):
    """What the command line says about the data source; empty for an option that it lacks."""

    name: str = ""  # or uid
    prometheus_url: str = ""
    write_url: str = ""  # where the samples go

    def unchecked(self) -> Fields:
        """The data source without a look at the server: the named one, or else splitbrain's own."""
        if self.name:
            return {"uid": self.name, "name": self.name, "type": "prometheus"}
        receiver = self.write_url.rpartition("/api/v1/write")[0]  # other paths don't say where to query
        return data_source(self.prometheus_url or receiver or DEFAULT_URL)

    def may_lack_samples(self, source: Fields) -> bool:
        """Whether a data source that no option names is on another server than the one that gets the samples."""
        is_guess = bool(self.write_url and source.get("url")) and not (self.name or self.prometheus_url)
        return is_guess and not _likeness(source["url"], self.write_url)


def choose_source(server: Grafana, options: SourceOptions, *, saved: str) -> Fields:
    """The data source to use. It is written only if no existing one fits. Raises GrafanaError.

    Args:
        saved: the uid or the name of the one that the dashboard has so far.
    """
    listed = server.data_sources()
    sources = [source for source in listed or () if source.get("type") in _TYPES]
    if listed is None and not options.prometheus_url:  # the browser can list them, and takes the default for ""
        return {"uid": options.name or saved, "name": options.name or saved, "type": "prometheus"}
    if options.name:
        return _named(options.name, sources, server.url)
    if options.prometheus_url:
        sources = [source for source in sources if _address(source.get("url", "")) == _address(options.prometheus_url)]
    if not sources:
        server.put_data_source(options.unchecked())
        return options.unchecked()
    return max(
        sources,
        key=lambda source: (
            _likeness(source.get("url", ""), options.write_url),
            saved in (source["uid"], source["name"]),
            source["uid"] == SOURCE_UID,
            bool(source.get("isDefault")),
        ),
    )


def _named(name: str, sources: Sequence[Fields], url: str) -> Fields:
    for source in sources:
        if name in (source["uid"], source["name"]):
            return source
    known = ", ".join(repr(source["name"]) for source in sources) or "none"
    raise GrafanaError(f"--data-source {name}: {url} has no such Prometheus data source; it has {known}")


def _likeness(url: str, other: str) -> int:
    """0 for URLs on different servers; otherwise 1, or 2 if the other lies below the first."""
    url, other = _address(url), _address(other)
    return (urlsplit(url).netloc == urlsplit(other).netloc) + other.startswith(f"{url}/") if url and other else 0


def _address(url: str) -> str:
    return url.lower().rstrip("/").replace("//127.0.0.1", "//localhost")
