# Claim C21. A thousand buyers arrive within half a second, and there are 50 items. Each buyer reads the number sold. If an item is
# left, the buyer increments that number and writes an order for the item with that number. Two orders for one item mean that it was
# oversold. Meanwhile reports compare the orders with the number sold. Clients wait as long as it takes. The last variants have
# enough items, so that buyers are slowed only by the row that all of them write.
name: flash-sale
description: >-
  Can a rush of buyers get more than the 50 items in stock (oversold)? Yes, with read-committed, or if a counter in
  memory crashes (counter-dies). A row lock (for-update) is safe, but slow if there is stock for every buyer (one-row).
services:
  db: {transactions: {level: read-committed}}
  counter: {counter: {stock: 50}}
workload:
  - name: buyers
    service: db
    flash-sale: {phases: &rush [{for: 500ms, rate: 2000/s}, {for: 8s, rate: 20/s}], stock: 50, timeout: 10s}
  - &reports {name: reports, service: db, report: {rate: 20/s, timeout: 10s}}
duration: 8s
seed: 1
variants:
  read-committed: {}
  serializable: {services.db.transactions.level: serializable}
  for-update: {workload.0.flash-sale.take: for-update}
  conditional: {workload.0.flash-sale.take: conditional}
  # The counter sells from memory and updates the store every half second.
  counter:
    workload: &counter
      - {name: buyers, service: counter, calls: {phases: *rush, keys: 1, mix: {buy: 100%}, timeout: 10s}}
      - *reports
  # The counter crashes before it has written its sales to the store.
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
  # The same orders, and reports that read from one snapshot. Locking the rows that a report finds would not be enough, because a
  # product's first sale inserts a new row.
  steady-reports:
    workload.0.flash-sale: {stock: 1000000, take: for-update, products: 10}
    workload.1.report.level: snapshot
claim:
  - id: C21
    headline: true
    says: read committed oversells
    shown_by: "read-committed: oversold >= 1"
    measures: orders of an item that was already sold
    input: a buyer reads the number sold, and writes it in a later step
  - id: C21
    headline: true
    says: serializable does not oversell
    metric: serializable.oversold
    at_most: 0
    measures: orders of an item that was already sold
  - id: C21
    headline: true
    says: select for update does not oversell
    metric: for-update.oversold
    at_most: 0
    measures: orders of an item that was already sold
  - id: C21
    headline: true
    says: a conditional update does not oversell
    metric: conditional.oversold
    at_most: 0
    measures: orders of an item that was already sold
  - id: C21
    says: at repeatable read, a report's totals stay correct while orders change
    metric: steady-reports.wrong_totals
    at_most: 0
    measures: reports with wrong totals
    input: repeatable read as a snapshot, as in PostgreSQL; locks on the rows read would not be enough
expect:
  - "read-committed: oversold >= 1"
  - "serializable: oversold <= 0"
  - "for-update: oversold <= 0"
  - "conditional: oversold <= 0"
  - "counter: oversold <= 0"
  - "counter-dies: oversold >= 1" # its sales before the crash are forgotten
  - "durable-dies: oversold <= 0"
  - "ten-rows: wrong_totals >= 1" # the two reads of a report see different moments
  - "steady-reports: wrong_totals <= 0"
  # The latency of buyers who get an item. With 50 items, the median of all buyers is that of the response "sold out".
  - "ten-rows.sale_latency_p50_ms <= 0.5 * one-row.sale_latency_p50_ms"
  - "counter.sale_latency_p50_ms <= 0.5 * for-update.sale_latency_p50_ms"
