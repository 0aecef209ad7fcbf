"""A client for a Grafana server, which turns failures into readable errors.

`grafana_api` sends the requests. Only its raw calls are used, since its methods lack the health check, a data source by
its uid, and `dashboardUID` in annotations. The calls go to the HTTP API under /api, which Grafana 13 still serves but
has deprecated.
"""

import re
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar
from urllib.parse import urlencode, urljoin, urlsplit

import requests
from grafana_api.grafana_api import GrafanaAPI, GrafanaClientError, GrafanaServerError, GrafanaUnauthorizedError

from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.exporters.grafana.dashboard import LEAST_VERSION, Fields, folder
from splitbrain.experiments.views.exporters.retries import BUSY, Unavailable, retried

TIMEOUT_S = 10.0
MOST_ANNOTATIONS = 5000  # annotations to fetch for a run, in addition to one per fault
CONFLICT, FORBIDDEN, NOT_ACCEPTABLE, NOT_FOUND, PRECONDITION = 409, 403, 406, 404, 412
NEWER_PATH = re.compile(r"/apis/dashboard\.grafana\.app/v\w+/namespaces/[\w-]+/dashboards/[\w-]+")
T = TypeVar("T")


class GrafanaError(Exception):
    """Grafana can't be reached, denies access, or answers unexpectedly. The message says which, and what to do."""


class Grafana:
    """One server. Every call raises GrafanaError."""

    def __init__(self, url: str, token: str, *, timeout_s: float = TIMEOUT_S) -> None:
        """`url`: with its scheme, and a path if Grafana is served under one. Raises GrafanaError if it is invalid."""
        if not re.fullmatch(r"[!-~]+", token):  # otherwise a library's error message would reveal the token
            raise GrafanaError("the token has invalid characters: blanks, line feeds or characters outside ASCII")
        parts, shown = urlsplit(url), _without_password(url)
        try:
            port = parts.port
        except ValueError as error:
            raise GrafanaError(f"--url {shown}: {error}") from error
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.username or parts.query:
            raise GrafanaError(f"--url {shown} is not a Grafana server's URL; write it as http://localhost:3000")
        host = f"[{parts.hostname}]" if ":" in parts.hostname else parts.hostname
        path = parts.path.strip("/")
        self.url = url.rstrip("/")
        self._timeout_s = timeout_s
        self._api = GrafanaAPI(
            token,
            host=host,
            port=port,
            url_path_prefix=f"{path}/" if path else "",
            protocol=parts.scheme,
            timeout=timeout_s,
        )
        self._api.s.max_redirects = 0  # a POST would arrive as a GET, and without the token on another host
        self._api.s.hooks["response"].append(self._raise_if_busy)

    def version(self) -> str:
        """The server's version, "" if it does not report one. Raises GrafanaError if it is older than LEAST_VERSION."""
        health = self._fields(self._call("check its health", lambda: self._api.GET("/health")), "health")
        version = str(health.get("version", ""))
        match = re.match(r"(\d+)\.(\d+)", version)
        if match and (int(match[1]), int(match[2])) < LEAST_VERSION:
            least = ".".join(map(str, LEAST_VERSION))
            raise GrafanaError(f"{self.url} runs Grafana {version}; splitbrain needs {least} or later")
        return version

    def data_sources(self) -> list[Fields] | None:
        """The data sources that the token may see; None if it may not list them."""
        answer = self._read("list the data sources", "/datasources")
        return None if answer is None else self._list(answer, "data sources")

    def put_data_source(self, source: Fields) -> None:
        """Create a data source. Of an existing one with the same uid, change only the URL."""
        doing, path = "write the data source", f"/datasources/uid/{source['uid']}"
        stored = self._read("read the data source", path)
        try:
            if stored is None:
                self._api_call(lambda: self._api.POST("/datasources", json=source))
            elif self._fields(stored, "data source").get("url") != source["url"]:
                # A PUT replaces all fields, except the secrets that it does not name.
                self._api_call(lambda: self._api.PUT(path, json=stored | {"url": source["url"]}))
        except GrafanaClientError as error:
            named, remedy = f"{self.url} has a data source {source['name']!r}", "name one with --data-source"
            if error.status_code == CONFLICT and stored is None:
                raise GrafanaError(f"{named} that is not ours (another uid); rename it, or {remedy}") from error
            if error.status_code == FORBIDDEN and "read-only" in _short(error.response):
                raise GrafanaError(f"{named} that a provisioning file made; change it there, or {remedy}") from error
            if error.status_code == FORBIDDEN:
                add = f"have an Admin add one for {_without_password(source['url'])}"
                raise GrafanaError(f"the token may not {doing} at {self.url}: {add}, or {remedy}") from error
            raise self._refused(doing, error) from error

    def put_folder(self, folder: Fields) -> str:
        """Create a folder, unless there is one with its uid or else its title. Returns the uid."""
        present = self._list(self._read("list the folders", "/folders") or [], "folders")
        for key in ("uid", "title"):
            if found := [other for other in present if other.get(key) == folder[key]]:
                return str(found[0]["uid"])
        try:
            self._api_call(lambda: self._api.POST("/folders", json=folder))
        except GrafanaClientError as error:
            if error.status_code not in (CONFLICT, PRECONDITION):  # the list lacks folders inside of others
                raise self._refused("write the folder", error) from error
        return str(folder["uid"])

    def stored_dashboard(self, uid: str) -> Fields | None:
        """The `dashboard` with this uid and its `meta`; None if there is none."""
        answer = self._read_with("read the dashboard", partial(self._get_dashboard, uid))
        return None if answer is None else self._fields(answer, "dashboard")

    def _get_dashboard(self, uid: str) -> Any:
        """Grafana 12 refuses to return a dashboard that was saved in schema v2, and names the path that does."""
        try:
            return self._api.GET(f"/dashboards/uid/{uid}")
        except GrafanaClientError as error:
            newer = NEWER_PATH.search(str(error.response))
            if error.status_code != NOT_ACCEPTABLE or newer is None:
                raise
        return self._in_old_form(self._api.GET(newer[0].removeprefix("/api")))  # the library puts that back

    def _in_old_form(self, answer: Any) -> Fields:
        """What a push keeps of a dashboard in schema v2: its folder, and the variables with its data source."""
        resource = self._fields(answer, "dashboard")
        metadata, spec = (self._fields(resource.get(key), "dashboard") for key in ("metadata", "spec"))
        variables = [variable.get("spec", {}) for variable in self._list(spec.get("variables") or [], "variables")]
        folder_uid = self._fields(metadata.get("annotations") or {}, "dashboard").get("grafana.app/folder", "")
        return {"dashboard": {"templating": {"list": variables}}, "meta": {"folderUid": folder_uid}}

    def replaceable_dashboard(self, uid: str) -> Fields:
        """The dashboard with this uid, empty if there is none. Raises GrafanaError if only its file may change it."""
        stored = self.stored_dashboard(uid) or {}
        if stored.get("meta", {}).get("provisioned"):  # false if its provider allows updates
            raise GrafanaError(
                f"{self.url} loads the dashboard {uid} from a file, and refuses changes to it; push with --out, "
                "or set `allowUiUpdates: true` in its provisioning file and restart Grafana"
            )
        return self._fields(stored.get("dashboard", {}), "dashboard")

    def put_dashboard(self, dashboard: Fields) -> str:
        """Create a dashboard in splitbrain's folder, or replace the one with its uid where it is. Returns its URL."""
        stored = self.stored_dashboard(dashboard["uid"])
        folder_uid = self.put_folder(folder()) if stored is None else stored.get("meta", {}).get("folderUid", "")
        body = {"dashboard": dashboard, "folderUid": folder_uid, "overwrite": True, "message": "splitbrain"}
        answer = self._call("write the dashboard", lambda: self._api.POST("/dashboards/db", json=body))
        return self._address(str(self._fields(answer, "dashboard").get("url", f"/d/{dashboard['uid']}")))

    def _address(self, path: str) -> str:
        """The URL of a page. A server that is configured with a path prefix already includes it in `path`."""
        below = urlsplit(self.url).path
        return self.url.removesuffix(below) + path if path.startswith(f"{below}/") else self.url + path

    def put_annotations(self, uid: str, run: str, wanted: list[Fields]) -> None:
        """Add, update and remove a run's annotations until they equal `wanted`, matched by the tag `fault:NUMBER`."""
        present: dict[str, Fields] = {}
        stale = []
        tags = {_fault_tag(annotation["tags"]) for annotation in wanted}
        for stored in self._annotations(uid, run, limit=len(wanted) + MOST_ANNOTATIONS):
            tag = _fault_tag(stored.get("tags", ()))
            if tag in present or tag not in tags:
                stale.append(stored)
            else:
                present[tag] = stored
        for annotation in wanted:
            existing = present.get(_fault_tag(annotation["tags"]))
            if existing is None:
                self._call("write an annotation", partial(self._api.POST, "/annotations", json=annotation))
            elif not _same(existing, annotation):
                changed = {key: annotation[key] for key in ("time", "timeEnd", "tags", "text")}
                path = f"/annotations/{existing['id']}"
                self._call("change an annotation", partial(self._api.PATCH, path, json=changed))
        for stored in stale:
            self._call("remove an annotation", partial(self._api.DELETE, f"/annotations/{stored['id']}"))

    def _annotations(self, uid: str, run: str, *, limit: int) -> list[Fields]:
        query = urlencode([("dashboardUID", uid), ("tags", "splitbrain"), ("tags", f"run:{run}"), ("limit", limit)])
        answer = self._call("read annotations", lambda: self._api.GET(f"/annotations?{query}"))
        return [stored for stored in self._list(answer, "annotations") if _fault_tag(stored.get("tags", ()))]

    # Error handling

    def _read(self, doing: str, path: str) -> Any:
        """The answer to a GET; None if there is no such thing, which Grafana may also report as forbidden."""
        return self._read_with(doing, partial(self._api.GET, path))

    def _read_with(self, doing: str, get: Callable[[], Any]) -> Any:
        try:
            return self._api_call(get)
        except GrafanaClientError as error:
            if error.status_code in (NOT_FOUND, FORBIDDEN):
                return None
            raise self._refused(doing, error) from error

    def _call(self, doing: str, call: Callable[[], T]) -> T:
        try:
            return self._api_call(call)
        except GrafanaClientError as error:
            raise self._refused(doing, error) from error

    def _raise_if_busy(self, response: Any, **_: Any) -> None:
        """A hook for each response, since the library's errors lack the header Retry-After.

        After any other error a request may have had its effect, and a retry would double an annotation.
        """
        if response.status_code in BUSY:
            reply = _short(printable(" ".join(response.text.split())))
            status = response.status_code
            raise Unavailable(f"{self.url} is busy: status {status}: {reply}", status, response.headers)

    def _api_call(self, call: Callable[[], T]) -> T:
        """Make a call, again while the server is busy. Each failure but a refusal of it becomes a GrafanaError."""
        try:
            return retried(call)
        except Unavailable as error:
            raise GrafanaError(f"{error}; try again later") from error
        except GrafanaUnauthorizedError as error:
            raise GrafanaError(f"{self.url} does not know the token: make one for a service account") from error
        except GrafanaServerError as error:
            raise GrafanaError(f"{self.url} failed: status {error.status_code}: {_short(error.response)}") from error
        except requests.exceptions.Timeout as error:
            raise GrafanaError(f"{self.url} did not respond within {self._timeout_s:g} s") from error
        except requests.exceptions.SSLError as error:
            raise GrafanaError(
                f"no TLS connection to {self.url}: {_reason(error).partition(' (_ssl')[0]}; to trust a private "
                "certificate, set REQUESTS_CA_BUNDLE to its file or to that of its authority"
            ) from error
        except requests.exceptions.ConnectionError as error:
            raise GrafanaError(f"no server responds at {self.url}: {_reason(error)}") from error
        except (requests.exceptions.JSONDecodeError, TypeError) as error:  # the library fails on a list or a string
            raise GrafanaError(
                f"{self.url} responds, but not in JSON: is it a Grafana server, and is its path right?"
            ) from error
        except requests.exceptions.TooManyRedirects as error:
            target = error.response.headers.get("Location", "") if error.response is not None else ""
            raise GrafanaError(
                f"{self.url} redirects to {urljoin(self.url, target) or 'another address'}: use that as --url, "
                "without /api and what follows; a login page means that a proxy is in front of Grafana"
            ) from error
        except OSError as error:  # any other of requests, or a REQUESTS_CA_BUNDLE that does not exist
            raise GrafanaError(f"{self.url} can't be reached: {_short(error)}") from error

    def _refused(self, doing: str, error: GrafanaClientError) -> GrafanaError:
        if error.status_code == FORBIDDEN:
            return GrafanaError(
                f"the token may not {doing} at {self.url}: its service account needs the role Editor, and the "
                "permission to edit the dashboard's folder"
            )
        if error.status_code == NOT_FOUND:
            return GrafanaError(
                f"{self.url} has no endpoint to {doing}: is it a Grafana server, and is its path right?"
            )
        return GrafanaError(f"{self.url} refused to {doing}: status {error.status_code}: {_short(error.response)}")

    def _list(self, answer: Any, what: str) -> list[Fields]:
        if not isinstance(answer, list) or not all(isinstance(item, dict) for item in answer):
            raise GrafanaError(f"{self.url} returned no list of {what}: {_short(answer)}")
        return answer

    def _fields(self, answer: Any, what: str) -> Fields:
        if not isinstance(answer, dict):
            raise GrafanaError(f"{self.url} returned no {what}: {_short(answer)}")
        return answer


def _without_password(url: str) -> str:
    return re.sub(r":(?!//).*@", ":***@", url)


def _fault_tag(tags: Any) -> str:
    return next((str(tag) for tag in tags if str(tag).startswith("fault:")), "")


def _same(existing: Fields, wanted: Fields) -> bool:
    plain = ("time", "timeEnd", "text")
    return all(existing.get(key) == wanted[key] for key in plain) and sorted(existing.get("tags", ())) == wanted["tags"]


def _short(value: Any) -> str:
    text = value.get("message", "") if isinstance(value, dict) else ""
    return str(text or value)[:200]


def _reason(error: Exception) -> str:
    """The last part of a long chained message, which names the cause."""
    return str(error).rpartition(": ")[2].strip("')> ") or type(error).__name__
