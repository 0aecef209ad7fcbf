"""Pushes runs to Grafana: a data source, a folder, a dashboard, and an annotation for each fault. Read `dashboard.py`
first, which builds them; `server.py` sends them.

The requests follow this project's reading of Grafana's HTTP API documentation. No Grafana server was used to write or
test them.
"""
