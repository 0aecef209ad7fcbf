# Claim C21. A shop's service has six methods, and each declares the isolation level that it needs. A charge must not be lost, so it
# is serializable. Items are reserved by one conditional update, which is safe at any level. Receipts and pages may read any
# committed data. A report must add up, so it reads one snapshot. A dashboard accepts uncommitted data. For comparison, other
# variants run all methods at one level. Every method has its own callers, which call again as soon as they get a reply.
name: isolation-strategy
description: >-
  Should each method of a shop declare its own isolation level? Yes: declared has fewer aborts than all-serializable,
  and neither has lost updates or wrong totals. The variant all-read-committed has both.
services:
  db: {transactions: {level: serializable}}
workload:
  - {name: charge, service: db, shop: {method: charge, level: serializable, clients: 8}}
  - {name: reserve, service: db, shop: {method: reserve, level: read-committed, clients: 8}}
  - {name: receipt, service: db, shop: {method: receipt, level: read-committed, clients: 2}}
  - {name: browse, service: db, shop: {method: browse, level: read-committed, clients: 4}}
  - {name: report, service: db, shop: {method: report, level: snapshot, clients: 2, rate: 20/s}}
  - {name: dashboard, service: db, shop: {method: dashboard, level: read-uncommitted, clients: 2}}
duration: 2s
seed: 1
variants:
  declared: {}
  all-serializable:
    workload.0.shop.level: serializable
    workload.1.shop.level: serializable
    workload.2.shop.level: serializable
    workload.3.shop.level: serializable
    workload.4.shop.level: serializable
    workload.5.shop.level: serializable
  all-read-committed:
    workload.0.shop.level: read-committed
    workload.4.shop.level: read-committed
    workload.5.shop.level: read-committed
  committed-dashboard: {workload.5.shop.level: read-committed}
claim:
  - id: C21
    says: no charge is lost if each method has the isolation level it needs
    metric: declared.lost_updates
    at_most: 0
    measures: lost updates
  - id: C21
    says: reports have no wrong totals if each method has the isolation level it needs
    metric: declared.wrong_totals
    at_most: 0
    measures: reports with wrong totals
    input: the report's repeatable read is a snapshot
  - id: C21
    says: read committed is only marginally slower than read uncommitted
    shown_by: committed-dashboard.latency_p50_ms[workload=dashboard] <= 1.1 * declared.latency_p50_ms[workload=dashboard]
    measures: latency p50 of the dashboard at these two levels
    input: in this store neither level locks what it reads
expect:
  - "declared: lost_updates <= 0"
  - "declared: write_skews <= 0"
  - "declared: wrong_totals <= 0"
  - "declared: oversold <= 0"
  - "all-serializable: lost_updates <= 0"
  - "all-serializable: wrong_totals <= 0"
  - "all-read-committed: lost_updates >= 1" # a charge is lost
  - "all-read-committed: wrong_totals >= 1"
  - "all-read-committed: oversold <= 0" # a conditional update is one step at any level
  # Needlessly serializable transactions abort and retry, above all when many reserve items of a few products.
  - "declared.aborts <= 0.7 * all-serializable.aborts"
  - "declared.throughput_ops_s[workload=reserve] >= 1.1 * all-serializable.throughput_ops_s[workload=reserve]"
  # Is read committed only marginally slower than read uncommitted?
  - "committed-dashboard.latency_p50_ms[workload=dashboard] <= 1.1 * declared.latency_p50_ms[workload=dashboard]"
