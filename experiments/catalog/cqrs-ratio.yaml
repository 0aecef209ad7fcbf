# Claim C12. A read model saves each read a join, and adds work to each write. So there is no single ratio of reads to writes above
# which it pays off: the ratio is the cost per write divided by the saving per read. Joins take from 3 ms (some rows by their keys)
# to 100 ms (a page's joins and sums, as in cache-stampede). Making a row of the read model has the same range. `splitbrain report`
# draws the surface.
name: cqrs-ratio
description: The ratio of reads to writes above which a read model pays off, by the cost of joins and of its rows; and its lag.
services:
  ledger: {ledger: {}} # the write model
  events: {event-store: {}}
  balances: {balances: {look: 1ms, workers: 1000}} # the read model
  db: {database: {workers: 1000}} # without a read model each read does a join
workload:
  - {name: tellers, service: ledger, ledger: {clients: 20, rate: 20/s, accounts: 20, deposits: 90%, mix: {move: 100%}}}
  - {name: screens, service: balances, ledger: {clients: 20, rate: 20/s, accounts: 20, mix: {look: 100%}}}
  - {name: joins, service: db, register: {clients: 20, rate: 20/s, keys: 20, mix: {read: 100%}}}
duration: 4s
seed: 1
repeat: 3
matrix:
  services.db.database.query: [3ms, 10ms, 30ms, 100ms]
  services.balances.balances.row: [3ms, 10ms, 30ms, 100ms]
claim:
  - {id: C12, says: "a read model pays off above about 10 reads per write", metric: break_even_reads, figure: 10, verdict: disagrees, because: "the break-even ratio ranges from 0.03 to 40, depending on the cost of joins and rows"}
  - {id: C12, says: "a read model pays off above about 100 reads per write", metric: break_even_reads, figure: 100, verdict: disagrees, because: "the break-even ratio is at most 40, and depends on the cost of joins and rows"}
expect:
  - model_lag_p50_ms >= 1ms # the age of the balances that it shows
