"""An endpoint that Prometheus scrapes during a run: `/metrics` on the loopback interface.

It serves each run's latest snapshot that was passed to `show`, so a request never touches a run.
"""

import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import chain
from operator import attrgetter
from typing import Any

from splitbrain.experiments.results.meters.families import FAMILIES
from splitbrain.experiments.results.meters.meters import Metric
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.openmetrics import sample_names, samples

HOST = "127.0.0.1"
PATH = "/metrics"
CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"
LAST_SCRAPE_TIMEOUT_S = 3.0


class Endpoint:
    """A context manager that serves metrics from a background thread.

    Raises: BadRequest if the port can't be bound.
    """

    def __init__(self, port: int) -> None:
        """`port`: 0 picks a free port."""
        self._metrics: dict[int, tuple[Metric, ...]] = {}  # by the number of the run
        self._finished: set[int] = set()  # runs that are served only until another reports
        self._scraped: dict[int, tuple[Metric, ...]] | None = None  # what the last scrape got
        self._on_scrape = threading.Condition()  # it also guards these three
        try:
            self._server = ThreadingHTTPServer((HOST, port), partial(_Handler, self._scrape))
        except OSError as error:
            raise BadRequest(
                f"--metrics-port {port}: {error.strerror or error}; 0 takes any port that is free"
            ) from error
        self._thread = threading.Thread(target=self._server.serve_forever, name="metrics", daemon=True)

    @property
    def url(self) -> str:
        """The address to scrape."""
        return f"http://{HOST}:{self._server.server_address[1]}{PATH}"

    def show(self, metrics: Iterable[Metric], number: int = 0) -> None:
        """Serve these metrics of the run with this number from now on."""
        with self._on_scrape:
            while self._finished:
                del self._metrics[self._finished.pop()]
            self._metrics[number] = tuple(metrics)

    def finish(self, results: Iterable[Metric], number: int = 0) -> None:
        """Serve that run's results too. If anybody scrapes, wait briefly for one more scrape."""
        with self._on_scrape:
            final = self._metrics[number] = (*self._metrics.get(number, ()), *results)
            self._on_scrape.wait_for(
                lambda: self._scraped is None or self._scraped.get(number) is final, LAST_SCRAPE_TIMEOUT_S
            )
            self._finished.add(number)

    def _scrape(self, send: Callable[[str], None]) -> None:
        with self._on_scrape:
            served = dict(self._metrics)
        send("".join(lines(sorted(chain(*served.values()), key=attrgetter("family")))))
        with self._on_scrape:
            self._scraped = served
            self._on_scrape.notify_all()

    def __enter__(self) -> Endpoint:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()


class _Handler(BaseHTTPRequestHandler):
    def __init__(self, scrape: Callable[[Callable[[str], None]], None], *connection: Any) -> None:
        self._scrape = scrape
        with suppress(ConnectionError):  # Prometheus closes the connection when a scrape times out
            super().__init__(*connection)  # which handles the request

    def do_GET(self) -> None:
        if self.path.split("?")[0] == PATH:
            self._scrape(partial(self._answer, 200, CONTENT_TYPE))
        else:
            self._answer(404, "text/plain; charset=utf-8", f"the metrics are at {PATH}\n")

    def _answer(self, status: int, content_type: str, text: str) -> None:
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        """Do not log scrapes."""


def lines(metrics: Iterable[Metric]) -> Iterator[str]:
    """Metrics in Prometheus's text format 0.0.4. They must come grouped by family."""
    last = ""
    for name, labels, values in metrics:
        family = FAMILIES[name]
        if name != last:
            shown = f"{name}_total" if family.kind == "counter" else name
            yield f"# HELP {shown} {family.help}\n# TYPE {shown} {family.kind}\n"
            last = name
        for sample, value in zip(sample_names(family, labels), samples(family, values), strict=True):
            yield f"{sample} {value:.17g}\n"
