# Needs redis-server and PostgreSQL. One server each, so that no failover loses writes, and no replica saves them.
name: real-power-loss
description: >-
  Do real Redis and PostgreSQL keep acknowledged writes when the power fails? They do if they sync to disk before they
  respond (safe). Otherwise (unsafe) there are lost writes, and the set check fails. The load ends too soon after the
  fault to compare downtime.
cluster: {nodes: 1}
system: redis
workload:
  set: {clients: 4, rate: 40/s, timeout: 1s, mix: {add: 100%}}
duration: 3500ms
chaos:
  - {at: 3s, power_loss: {nodes: all}, for: 300ms}
final: {wait: 1s}
check: [set]
variants:
  redis-unsafe: {system: {redis: {appendfsync: "no"}}}
  redis-safe: {system: {redis: {appendfsync: always}}}
  postgres-unsafe: {system: {postgres: {config: [fsync = off]}}}
  postgres-safe: {system: {postgres: {}}}
expect:
  - "redis-unsafe: set is invalid"
  - "redis-safe: set is valid"
  - "postgres-unsafe: set is invalid"
  - "postgres-safe: set is valid"
