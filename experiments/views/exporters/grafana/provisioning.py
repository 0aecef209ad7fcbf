"""Writes dashboards as files, with the provisioning files that make a Grafana load them as it starts."""

import json
from collections.abc import Iterable
from pathlib import Path

import yaml

from splitbrain.experiments.views.exporters.files import write_lines, writing
from splitbrain.experiments.views.exporters.grafana.dashboard import Fields, folder
from splitbrain.experiments.views.exporters.guard import guard_output


def guard_folder(out: Path, uids: Iterable[str]) -> None:
    """Raise BadRequest unless the provisioning files and the dashboards with these uids may be written below `out`."""
    for kind in ("dashboards", "datasources"):
        guard_output(_provisioning_file(out, kind), "provisioning")
    for uid in uids:
        guard_output(_dashboard_file(out, uid), "dashboard")


def write_dashboard(out: Path, dashboard: Fields) -> Path:
    """Write a dashboard's JSON below `out`, and return its file. Raises BadRequest."""
    return _write(_dashboard_file(out, dashboard["uid"]), json.dumps(dashboard, indent=2) + "\n")


def write_provider(out: Path) -> Path:
    """Provision the dashboards below `out`, and return the provisioning folder. Raises BadRequest."""
    options = {"path": _literal(str((out / "dashboards").absolute()))}
    provider = {"name": "splitbrain", "type": "file", "folder": folder()["title"], "options": options}
    provider["allowUiUpdates"] = True  # otherwise Grafana refuses a later push of the same dashboard
    _write(_provisioning_file(out, "dashboards"), yaml.safe_dump({"apiVersion": 1, "providers": [provider]}))
    return out / "provisioning"


def write_source(out: Path, source: Fields, *, replaces: bool) -> None:
    """Provision a data source. An existing file, which may be edited, stays unless `replaces`. Raises BadRequest."""
    file = _provisioning_file(out, "datasources")
    if replaces or not file.exists():
        _write(file, yaml.safe_dump({"apiVersion": 1, "datasources": [source | {"url": _literal(source["url"])}]}))


def _dashboard_file(out: Path, uid: str) -> Path:
    return out / "dashboards" / f"{uid}.json"


def _provisioning_file(out: Path, kind: str) -> Path:
    return out / "provisioning" / kind / "splitbrain.yaml"


def _literal(text: str) -> str:
    """Grafana expands environment variables in provisioning files."""
    return text.replace("$", "$$")


def _write(path: Path, text: str) -> Path:
    with writing(path):
        path.parent.mkdir(parents=True, exist_ok=True)
    write_lines(path, [text])
    return path
