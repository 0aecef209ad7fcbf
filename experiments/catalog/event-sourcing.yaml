# Claim C13. An account is stored only as its movements, which are events, and its balance is their sum. Tellers of three software
# generations write events in three forms, and each reads all forms. At 2 s a new read model is built from all past events, while
# the old one keeps answering.
name: event-sourcing
description: >-
  What does an account that is stored as events need? Without a version check (unchecked), it gets overdrawn. With the
  check and snapshots, loading it replays at most 99 events instead of hundreds (replayed max).
cluster: {cpu: {message: 50us, byte: 20ns}} # 50 MB/s for copies and checksums, so that long replies take time
services:
  ledger: {nodes: 2, ledger: {}}
  older: {ledger: {form: 2}}
  oldest: {ledger: {form: 1}}
  events: {event-store: {page: 100}}
  balances: {balances: {}}
workload:
  - {name: tellers, service: ledger, ledger: &load {rate: 80/s, accounts: 1, deposits: 30%, mix: {move: 80%, balance: 10%, past: 10%}}}
  - {name: older-tellers, service: older, ledger: *load}
  - {name: oldest-tellers, service: oldest, ledger: *load}
  - {name: screens, service: balances, ledger: {rate: 100/s, accounts: 1, mix: {look: 100%}, timeout: 200ms}}
duration: 3s
seed: 1
chaos:
  - {at: 2s, upgrade: {nodes: balances, to: 2, down: 10ms}}
check: [streams of events]
variants:
  unchecked: # appends carry no expected version
    services.ledger.ledger.expects_version: false
    services.older.ledger.expects_version: false
    services.oldest.ledger.expects_version: false
  no-snapshots:
    services.ledger.ledger.snapshot_every: null
    services.older.ledger.snapshot_every: null
    services.oldest.ledger.snapshot_every: null
  snapshots: {}
claim:
  - id: C13
    headline: true
    says: a replay of the events restores any past state
    shown_by: "snapshots: ledger is valid"
    measures: current and past balances, compared with the movements
  - id: C13
    says: with a snapshot every 100 events, a replay reads about n / 100 of n events
    metric: snapshots.replayed_max
    figure: 4
    within: 50%
    measures: most events read in one replay
    input: n is about 400 at the end
    verdict: disagrees
    because: "a replay reads the events after the last snapshot: at most 99, however large n is"
  - id: C13
    kind: beyond
    headline: true
    says: with a snapshot every 100 events, a replay reads at most 99
    metric: snapshots.replayed_max
    at_most: 99
    measures: most events read in one replay
    input: the interval of 100 sets this bound
expect:
  - "no-snapshots: replayed_max > 100" # all events so far; their number depends on the conflicts between tellers
  - "unchecked: overdrawn >= 1"
  - "no-snapshots: ledger is valid"
  - "snapshots: ledger is valid"
size:
  given: {writes: 10000/s, event: 1 kB}
  sums:
    writes_done: {sum: writes, measured: "snapshots.operations[op=move] / 3s", within: 20%}
    kept_a_day: {sum: writes * event * 1 day, says: 864 GB}
  run: {writes: 192/s} # 80% of the requests to the three tellers
