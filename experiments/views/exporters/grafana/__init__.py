"""Shows runs in Grafana: a dashboard for each experiment, and an annotation for each fault. Read `dashboard.py` first,
which builds them; `server.py` sends them, and `provisioning.py` writes them as files.

The requests follow this project's reading of Grafana's source and HTTP API documentation. No Grafana server was used to
write or test them.
"""
