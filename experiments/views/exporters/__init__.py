"""Exports recorded and running experiments in the formats of other tools.

For Prometheus, `scrape.py` serves the counts of `experiments/results/meters`, and `openmetrics.py` writes them. For
traces read `spans.py` first; `chrome_trace.py` writes them for Perfetto and `otlp.py` for OpenTelemetry. `grafana/`
pushes dashboards.

To add an exporter: write its file here, and call it from a command in `experiments/cli`.
"""
