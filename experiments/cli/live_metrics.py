"""Where `run` exports the metrics of runs in real time: an endpoint to scrape, a server for remote write, or both."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from itertools import count
from typing import Protocol

from splitbrain.cluster.fabric import Progress
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.pipeline.requests import with_classes
from splitbrain.experiments.results.meters.meters import Metric
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.watched_director import ClusterSnapshot
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.views.exporters.openmetrics import SECOND, Series, sample_times_ns
from splitbrain.experiments.views.exporters.result_metrics import result_metrics
from splitbrain.experiments.views.exporters.scrape import Endpoint
from splitbrain.experiments.views.terminal.output import warn

NOT_STARTED = 2**63  # later than any time in ns


class Sink(Protocol):
    """Takes the metrics of runs, each from its own thread. A number tells the runs apart."""

    def show(self, metrics: Sequence[Metric], number: int) -> None:
        """Take a run's current metrics."""

    def finish(self, results: Sequence[Metric], number: int) -> None:
        """Take its results."""


class LiveMetrics:
    """Passes the metrics of runs on to each sink."""

    def __init__(
        self, sinks: Sequence[Sink], plans: Sequence[Plan], send_past: Callable[[Series], None] | None = None
    ) -> None:
        """Args:
        plans: of the runs' group.
        send_past: takes the classes of a run's requests over time, once it has ended. A scrape has no past samples.
        """
        self._sinks = sinks
        self._plans = plans
        self._send_past = send_past
        self._numbers = count()

    def export(self, run: Callable[..., Finished], watch: Callable[[Progress], None]) -> Finished:
        """Call a run. Export its metrics as it reports them, and its results when it ends."""
        number = next(self._numbers)
        start_ns = NOT_STARTED  # by this machine's clock, which dates the live samples too

        def export_and_watch(progress: Progress) -> None:
            nonlocal start_ns
            if isinstance(progress.told, ClusterSnapshot) and not progress.is_over:
                start_ns = min(start_ns, time.time_ns() - progress.now_ns)  # the report that was delayed least
                for sink in self._sinks:
                    sink.show(progress.told.metrics, number)
            watch(progress)

        finished = run(watch=export_and_watch)
        if self._send_past is not None and start_ns != NOT_STARTED:
            until_now = Series(start_ns, sample_times_ns(time.time_ns() - start_ns, SECOND), {})
            self._send_past(with_classes(until_now, finished.summary.run, finished.path, finished.summary))
        results = list(result_metrics(finished.summary, self._plans))
        for sink in self._sinks:
            sink.finish(results, number)
        return finished


@contextmanager
def live_metrics(port: int | None, url: str | None, plans: Sequence[Plan]) -> Iterator[LiveMetrics]:
    """Serve metrics on a port, and send them to a URL, as far as these are given. Raises: BadRequest."""
    with ExitStack() as stack:
        sinks: list[Sink] = []
        send_past = None
        if url is not None:
            from splitbrain.experiments.views.exporters.live_write import LiveWriter  # lazy: scraping needs no protobuf
            from splitbrain.experiments.views.exporters.receiver import Receiver  # lazy: likewise

            writer = stack.enter_context(LiveWriter(Receiver(url), warn))
            sinks.append(writer)
            send_past = writer.send_past
        if port is not None:
            endpoint = stack.enter_context(Endpoint(port))
            print_to_stderr(f"metrics: {endpoint.url}")
            sinks.append(endpoint)
        yield LiveMetrics(sinks, plans, send_past)
