# Claim C21. A thousand buyers come within half a second, and there are 50 items. Each reads how many were sold, and if
# there is one left he writes one more, and his order for the item of that number: two orders for one item are one too
# many. Beside them somebody reports, and compares the orders with the number sold. Everybody waits as long as it takes.
# In the last variants there are items enough, so that only the row that all of them write holds buyers up.
name: flash-sale
description: A thousand buyers and 50 items, by isolation level, by lock, by conditional update and by a counter in memory.
services:
  db: {transactions: {level: read-committed}}
  counter: {counter: {stock: 50}}
workload:
  - name: buyers
    service: db
    flash-sale: {clients: 1000, phases: &rush [{for: 500ms, rate: 2000/s}, {for: 8s, rate: 20/s}], stock: 50, timeout: 20s}
  - &reports {name: reports, service: db, report: {clients: 4, rate: 20/s, timeout: 20s}}
duration: 8s
seed: 1
variants:
  read-committed: {}
  serializable: {services.db.transactions.level: serializable}
  for-update: {workload.0.flash-sale.take: for-update}
  conditional: {workload.0.flash-sale.take: conditional}
  # The counter sells from memory and tells the store every half second.
  counter:
    workload: &counter
      - {name: buyers, service: counter, calls: {clients: 1000, phases: *rush, keys: 1, mix: {buy: 100%}, timeout: 20s}}
      - *reports
  # It dies before it has told the store what it has sold.
  counter-dies:
    workload: *counter
    services.counter.counter.reconcile: 10s
    chaos: &death [{at: 2s, crash: {nodes: counter}, for: 100ms}]
  durable-dies:
    workload: *counter
    services.counter.counter: {stock: 50, reconcile: 10s, durable: true}
    chaos: *death
  one-row: {workload.0.flash-sale: {stock: 1000000, take: for-update}}
  ten-rows: {workload.0.flash-sale: {stock: 1000000, take: for-update, products: 10}}
  # The same orders, and reports that read from one snapshot. Locks on the rows that they find would not be enough: a
  # product's first sale makes a new row.
  steady-reports:
    workload.0.flash-sale: {stock: 1000000, take: for-update, products: 10}
    workload.1.report.level: snapshot
claim:
  - {id: C21, says: "read committed oversells", shown_by: "read-committed: oversold >= 1"}
  - {id: C21, says: "serializable does not oversell", metric: serializable.oversold, figure: 0, verdict: holds}
  - {id: C21, says: "select for update does not oversell", metric: for-update.oversold, figure: 0, verdict: holds}
  - {id: C21, says: "a conditional update does not oversell", metric: conditional.oversold, figure: 0, verdict: holds}
  - {id: C21, says: "the totals of a repeatable-read report stay right, if that is a snapshot", metric: steady-reports.wrong_totals, figure: 0, verdict: holds}
expect:
  - "read-committed: oversold >= 1"
  - "serializable: oversold <= 0"
  - "for-update: oversold <= 0"
  - "conditional: oversold <= 0"
  - "counter: oversold <= 0"
  - "counter-dies: oversold >= 1" # nobody knows any more what it had sold
  - "durable-dies: oversold <= 0"
  - "ten-rows: wrong_totals >= 1" # each of the two reads of a report sees another moment
  - "steady-reports: wrong_totals <= 0"
  - "ten-rows.latency_p50_ms[workload=buyers] <= 0.5 * one-row.latency_p50_ms[workload=buyers]"
  - "counter.latency_p50_ms[workload=buyers] <= 0.5 * for-update.latency_p50_ms[workload=buyers]"
