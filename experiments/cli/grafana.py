"""`splitbrain grafana push`: runs as a dashboard in Grafana, and their samples in the Prometheus behind it."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.cli.grafana_content import Content, sampled
from splitbrain.experiments.cli.prometheus import with_harms_as_shown
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters.grafana.dashboard import dashboard_uid
from splitbrain.experiments.views.exporters.grafana.provisioning import (
    guard_folder,
    write_dashboard,
    write_provider,
    write_source,
)
from splitbrain.experiments.views.exporters.grafana.selection import selected_source
from splitbrain.experiments.views.exporters.grafana.server import Grafana, GrafanaError
from splitbrain.experiments.views.exporters.grafana.sources import SourceOptions, choose_source
from splitbrain.experiments.views.exporters.receiver import Receiver
from splitbrain.experiments.views.exporters.remote_write import send_runs
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.output import Answer, answering, store_option
from splitbrain.experiments.views.terminal.output_paths import OutputFolder

TOKEN_VARIABLE = "GRAFANA_TOKEN"


@click.group
def grafana() -> None:
    """Show runs in Grafana. The subcommands accept --json.

    \b
    splitbrain grafana push --help
    """


@grafana.command
@click.argument("run")
@click.option("--url", envvar="GRAFANA_URL", help="The Grafana server's URL, such as http://localhost:3000.")
@click.option("--token", envvar=TOKEN_VARIABLE, help=f"A service account's token; preferably set {TOKEN_VARIABLE}.")
@click.option(
    "--remote-write",
    metavar="URL",
    help="Also send the samples to this Prometheus, shifted so that all runs start together.",
)
@click.option("--live", is_flag=True, help="Show a time range that ends now, so that runs appear as they start.")
@click.option("--data-source", metavar="NAME", help="The name or uid of an existing Prometheus data source.")
@click.option(
    "--prometheus-url",
    help="The URL at which Grafana reaches Prometheus. If no data source has it, splitbrain's own data source is set "
    "to it.",
)
@click.option(
    "--out",
    type=OutputFolder(),
    help="Write dashboards and provisioning files to this folder, instead of to a server.",
)
@store_option
@answering
def push(
    run: str,
    url: str | None,
    token: str | None,
    prometheus_url: str | None,
    store: Path,
    *,
    remote_write: str | None = None,
    live: bool = False,
    data_source: str | None = None,
    out: Path | None = None,
) -> Answer:
    """Create or replace a dashboard for each experiment, with an annotation for each fault.

    RUN is a run or a group: a folder, an id, a unique prefix, @last, @last~1 or @last-group. It may also be an
    experiment, to watch runs that have not started yet. Without --remote-write the dashboard shows the runs' true wall
    time, for samples that were scraped, backfilled or sent by `splitbrain run`.

    \b
    GRAFANA_TOKEN=... splitbrain grafana push @last-group --url http://localhost:3000 --remote-write http://localhost:9090
    splitbrain grafana push raft-under-partition --live --out grafana
    """
    if data_source and prometheus_url:
        raise BadRequest("--data-source and --prometheus-url both choose the data source; give one of them")
    receiver = Receiver(remote_write) if remote_write else None
    options = SourceOptions(data_source or "", prometheus_url or "", receiver.url if receiver else "")
    try:
        target = _Folder(out, options) if out else _Server(url, token, options)
        plans, stored = _find(store, run)
        omissions = Omissions(lost_runs(stored, run) if stored else ())
        document = target.prepare(list(dict.fromkeys(plan.experiment for plan in plans)))
        contents = _contents(plans, stored, receiver, omissions=omissions, live=live)
        document["dashboards"] = [target.put(content, omissions) for content in contents]
    except GrafanaError as error:
        raise BadRequest(str(error)) from error
    if sent := contents[0].sent:
        document["sent"] = {
            "samples": sent.samples,
            "push": sent.push,
            "start_ns": sent.start_ns,
            "end_ns": sent.end_ns,
        }
    elif not contents[0].is_live:
        print_to_stderr("no samples sent: add --remote-write URL, unless Prometheus has the runs at their wall time")
    return Answer(document | omissions.document(), lambda console: _print(console, document, options.write_url))


def _print(console: Console, document: dict[str, Any], write_url: str) -> None:
    lines = [f"{counted(document['sent']['samples'], 'sample')} sent to {write_url}"] if "sent" in document else []
    for dashboard in document["dashboards"]:
        counts = f"{dashboard['runs']} run(s), {dashboard['faults']} fault(s)"
        source = f"data source {dashboard['data_source'] or 'as in Grafana by default'}"
        lines.append(f"{dashboard.get('url') or dashboard['file']}  {counts}, {source}")
    if "provisioning" in document:
        lines.append(f"start Grafana with GF_PATHS_PROVISIONING={document['provisioning']}, or import the JSON")
    console.print("\n".join(lines), soft_wrap=True)


def _find(store: Path, name: str) -> tuple[list[Plan], list[StoredRun]]:
    """The stored runs of this name and their plans; or else no runs, and the plans of the experiment of this name."""
    try:
        stored = find_runs(store, name)
    except StoreError:
        if not (file := experiment_file(Path(name))).is_file() or file.suffix not in (".yaml", ".yml"):
            raise
        from splitbrain.experiments.run.request import Changes, load_changed  # lazy: stored runs need no systems

        return load_changed(file, Changes())[1], []
    return [run.plan for run in stored], with_harms_as_shown(stored)


def _contents(
    plans: Sequence[Plan], stored: Sequence[StoredRun], receiver: Receiver | None, *, omissions: Omissions, live: bool
) -> list[Content]:
    """Read the runs, send their samples if there is a receiver, and divide them by experiment."""
    is_live = live or not stored or any(run.state == "running" for run in stored)
    if receiver and is_live:
        remedy = "give --remote-write to the run on Ray, or push finished runs, such as @last-group, without --live"
        omissions.warn(f"a live push sends no samples: {remedy}")
    runs = [sampled(run, omissions, group=stored, is_sent=bool(receiver) and not is_live) for run in stored]
    sent = send_runs(receiver, [run.series for run in runs]) if receiver and not is_live else None
    if sent:
        for warning in sent.warnings:
            omissions.warn(warning)
    return [
        Content(
            [plan for plan in plans if plan.experiment == experiment],
            [run for run in runs if run.stored.plan.experiment == experiment],
            sent,
            is_live,
        )
        for experiment in dict.fromkeys(plan.experiment for plan in plans)
    ]


def _entry(content: Content, dashboard: dict[str, Any], source: dict[str, Any]) -> dict[str, Any]:
    faults = sum(len(run.faults) for run in content.runs)
    return {"uid": dashboard["uid"], "runs": len(content.runs), "faults": faults, "data_source": source["name"]}


class _Server:
    """A Grafana server as the target. `prepare` makes it fail before any sample is sent."""

    def __init__(self, url: str | None, token: str | None, options: SourceOptions) -> None:
        if not url:
            raise BadRequest("give --url or set GRAFANA_URL; or give --out, to write files")
        if not token:
            raise BadRequest(f"a token is needed: set {TOKEN_VARIABLE}, or give --token")
        self._server, self._options = Grafana(url, token), options
        self._sources: dict[str, dict[str, Any]] = {}  # by experiment

    def prepare(self, experiments: Sequence[str]) -> dict[str, Any]:
        version = self._server.version()
        for experiment in experiments:
            saved = selected_source(self._server.replaceable_dashboard(dashboard_uid(experiment)))
            self._sources[experiment] = choose_source(self._server, self._options, saved=saved)
        return {"version": version}

    def put(self, content: Content, omissions: Omissions) -> dict[str, Any]:
        source = self._sources[content.plans[0].experiment]
        if self._options.may_lack_samples(source):
            omissions.warn(
                f"the data source {source['name']!r} does not have the address of --remote-write; if the panels are "
                "empty, choose another with --data-source or --prometheus-url"
            )
        dashboard = content.dashboard(source, omissions, has_annotations=True)
        url, uid = self._server.put_dashboard(dashboard), dashboard["uid"]
        for run in content.runs:
            self._server.put_annotations(uid, run.stored.origin.run, content.annotations(run, uid))
        return _entry(content, dashboard, source) | {"url": url}


class _Folder:
    """A folder of files as the target."""

    def __init__(self, out: Path, options: SourceOptions) -> None:
        self._out, self._options = out, options

    def prepare(self, experiments: Sequence[str]) -> dict[str, Any]:
        guard_folder(self._out, map(dashboard_uid, experiments))
        if not self._options.name:
            write_source(self._out, self._options.unchecked(), replaces=bool(self._options.prometheus_url))
        return {"provisioning": str(write_provider(self._out).absolute())}

    def put(self, content: Content, omissions: Omissions) -> dict[str, Any]:
        source = self._options.unchecked()
        dashboard = content.dashboard(source, omissions, has_annotations=False)
        return _entry(content, dashboard, source) | {"file": str(write_dashboard(self._out, dashboard))}
