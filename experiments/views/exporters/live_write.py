"""Sends the metrics of runs in real time by remote write while they run, at their true wall time.

A thread sends the requests, so a slow or absent server never holds up a run. They wait in memory until it is back.
"""

import threading
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress

from splitbrain.experiments.results.meters.families import FAMILIES
from splitbrain.experiments.results.meters.meters import Metric
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.openmetrics import END_FAMILY, Key, Series
from splitbrain.experiments.views.exporters.receiver import STALE, Receiver, TimeSeries, encode
from splitbrain.experiments.views.exporters.remote_write import batches, series_at, slices
from splitbrain.experiments.views.exporters.retries import Refused, Unavailable

STEP_MS = 1_000
METRICS_PER_S = 5_000  # a run with more is sampled less often, since encoding takes CPU time from its nodes
MAX_WAITING_BYTES = 64_000_000
MAX_CLOCK_LEAD_MS = 60_000
PROBE_TIMEOUT_S = 1.0
RETRY_WAIT_S = 1.0
CLOSE_TIMEOUT_S = 5.0


class LiveWriter:
    """A context manager that sends what it is given. Entering it raises BadRequest if the server refuses all writes."""

    def __init__(self, receiver: Receiver, warn: Callable[[str], None]) -> None:
        self._receiver = receiver
        self._outbox = _Outbox(receiver, warn)
        self._runs: dict[int, _LiveRun] = defaultdict(_LiveRun)

    def show(self, metrics: Sequence[Metric], number: int = 0) -> None:
        """Take the current metrics of the run with this number, and send them if a step has passed."""
        self._outbox.put(self._runs[number].advance(metrics, _now_ms()))

    def finish(self, results: Sequence[Metric], number: int = 0) -> None:
        """Send that run's last metrics with its results, and end its series."""
        self._outbox.put(self._runs.pop(number, _LiveRun()).end(results))

    def send_past(self, run: Series) -> None:
        """Send series that are known only after their run. Prometheus takes past samples of a series that is new."""
        for samples in slices(run):
            self._outbox.put(samples)

    def __enter__(self) -> LiveWriter:
        with suppress(Unavailable):
            server_ms = self._receiver.probe_ms(PROBE_TIMEOUT_S)
            if (lead_ms := _now_ms() - server_ms) > MAX_CLOCK_LEAD_MS:
                raise BadRequest(
                    f"this machine's clock is {lead_ms // 1000} s ahead of {self._receiver.url}, and samples from the "
                    "future can stop its scraping; synchronize the clocks"
                )
        self._outbox.start()
        return self

    def __exit__(self, *_: object) -> None:
        for number in list(self._runs):
            self.finish((), number)
        self._outbox.close()


def _now_ms() -> int:
    return time.time_ns() // 1_000_000


class _LiveRun:
    """Turns the snapshots of one run into samples. Times are ms since 1970."""

    def __init__(self) -> None:
        self._metrics: Sequence[Metric] = ()
        self._shown_ms = _now_ms()
        self._sent_ms: int | None = None
        self._due_ms = 0
        self._begun: set[Key] = set()

    def advance(self, metrics: Sequence[Metric], now_ms: int) -> Iterator[TimeSeries]:
        """The samples that are due."""
        self._metrics, self._shown_ms = metrics, now_ms
        if now_ms >= self._due_ms:
            self._due_ms = now_ms - now_ms % STEP_MS + STEP_MS * (1 + len(metrics) // METRICS_PER_S)
            yield from self._samples()

    def end(self, results: Sequence[Metric]) -> Iterator[TimeSeries]:
        """The last samples, the results, and staleness markers."""
        if self._sent_ms is None or self._shown_ms > self._sent_ms:
            yield from self._samples()
        end_ms = self._sent_ms or self._shown_ms
        ends = [Metric(END_FAMILY, first.labels[:1], (end_ms / 1000,)) for first in self._metrics[:1]]  # labelled `run`
        for metric in (*results, *ends):
            yield from series_at(metric, end_ms)
        for metric in self._metrics:
            yield from series_at(metric._replace(values=(STALE,) * len(metric.values)), end_ms + 1)

    def _samples(self) -> Iterator[TimeSeries]:
        """A new counter gets a 0 at the step before, without which `rate` would miss its first count."""
        before_ms = self._shown_ms - 1 if self._sent_ms is None else self._sent_ms
        self._sent_ms = self._shown_ms
        for metric in self._metrics:
            is_new = (metric.family, metric.labels) not in self._begun and FAMILIES[metric.family].kind != "gauge"
            self._begun.add((metric.family, metric.labels))
            for labels, samples in series_at(metric, self._shown_ms):
                yield TimeSeries(labels, [(before_ms, 0.0), *samples] if is_new else samples)


class _Outbox:
    """Requests that a thread sends in order. When too many wait, the oldest are dropped."""

    def __init__(self, receiver: Receiver, warn: Callable[[str], None]) -> None:
        self._receiver = receiver
        self._warn = warn
        self._has_warned = False
        self._has_dropped = False
        self._waiting: deque[bytes] = deque()
        self._waiting_bytes = 0
        self._closed = threading.Event()
        self._changed = threading.Condition()
        self._thread = threading.Thread(target=self._send_all, name="remote write", daemon=True)

    def start(self) -> None:
        """Start the thread."""
        self._thread.start()

    def put(self, series: Iterable[TimeSeries]) -> None:
        """Queue some samples."""
        for body in map(encode, batches(series)):
            with self._changed:
                self._waiting.append(body)
                self._waiting_bytes += len(body)
                while self._waiting_bytes > MAX_WAITING_BYTES:
                    self._waiting_bytes -= len(self._waiting.popleft())
                    self._has_dropped = True
                self._changed.notify()

    def close(self) -> None:
        """Wait briefly for the remaining requests, and warn if any were lost."""
        with self._changed:
            self._closed.set()
            self._changed.notify()
        self._thread.join(CLOSE_TIMEOUT_S)
        if self._has_dropped or self._thread.is_alive():
            remedy = "`splitbrain grafana push --remote-write` sends a finished run"
            self._warn(f"some samples did not reach {self._receiver.url}; {remedy}")

    def _send_all(self) -> None:
        while (body := self._take()) is not None:
            if not self._send(body):
                return

    def _take(self) -> bytes | None:
        with self._changed:
            self._changed.wait_for(lambda: self._waiting or self._closed.is_set())
            if not self._waiting:
                return None
            self._waiting_bytes -= len(self._waiting[0])
            return self._waiting.popleft()

    def _send(self, body: bytes) -> bool:
        """Retry a request until it is accepted or refused. Returns False if the server is unavailable after `close`."""
        while True:
            is_last_attempt = self._closed.is_set()
            try:
                self._receiver.post(body)
                return True
            except Refused as error:
                if not self._has_warned:
                    self._has_warned = True
                    self._warn(f"{error}; the run goes on")
                if not isinstance(error, Unavailable) or is_last_attempt:
                    self._has_dropped = True
                    return not isinstance(error, Unavailable)
                self._closed.wait(max(RETRY_WAIT_S, error.retry_after_s))
