# Needs PostgreSQL. The primary is in us-east-1. Near the end it is cut off from its standby, and crashes half a second later. The
# emulated monitor stands beside the standby, because the real standby decides on the failover itself.
name: log-shipping-vs-postgres
description: >-
  Does emulated log shipping lose writes in a failover as real PostgreSQL does? Yes: in both, async replication loses
  acknowledged writes (missing writes). Sync replication loses none, but adds a round trip and stays down, since no
  standby is left.
cluster: {latency: aws-2025}
services:
  db: {regions: {us-east-1: 1, eu-west-1: 1}} # each variant adds its system
workload: # `clients` limits the connections to the real servers
  set: {clients: 24, rate: 40/s, keys: 200, timeout: 1s, mix: {add: 100%}}
duration: 12s
warm_up: 3s # real clients open their connections first
chaos:
  - {at: 10s, partition: {isolate: db1}}
  - {at: 10.5s, crash: {nodes: db1}}
final: {wait: 2s}
check: [election-safety of db]
variants:
  emulated-async:
    services.db.log-shipping: {confirm: none}
    services.monitor: &monitor {regions: {eu-west-1: 1}, monitor: {session: 1s}}
  postgres-async:
    services.db.postgres: {replication: asynchronous, failover_after: 1s}
  emulated-sync:
    services.db.log-shipping: {confirm: all}
    services.monitor: *monitor
  postgres-sync:
    services.db.postgres: {replication: synchronous, failover_after: 1s}
expect:
  - "emulated-async, postgres-async: writes_missing >= 1"
  - "emulated-sync, postgres-sync: writes_missing == 0"
  - "emulated-async, postgres-async: latency_p50_ms[region=eu-west-1] >= 60ms" # one round trip
  - "emulated-sync, postgres-sync: latency_p50_ms[region=us-east-1] >= 60ms"
  - "emulated-sync, postgres-sync: latency_p50_ms[region=eu-west-1] >= 120ms"
