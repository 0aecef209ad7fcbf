# Claim C16, last part. A service takes orders, and another service must get exactly one event per order, and none without an order.
# Both crash repeatedly. With an outbox the order and its event are one record, which a relay publishes later, perhaps twice. The
# inbox detects duplicates by their keys.
name: outbox
description: >-
  How does each order get exactly one event while services crash? With an outbox and an inbox (polling-relay,
  log-relay). Otherwise events are duplicated (no-inbox), lost (call-after), or phantoms without an order (call-before).
services:
  orders: {outbox: {to: events, publish: polling, timeout: 50ms}}
  events: {inbox: {}}
workload: {orders: {phases: [{for: 3s, rate: 500/s}, {for: 2s, rate: 10/s}], timeout: 100ms, settle: 2s}}
duration: 5s
seed: 1
chaos:
  # On Ray a restart needs a new process, so `orders` may be mostly down after its first one. So `events` is down before that too.
  - {at: 0s, crash: {nodes: events}, for: 20ms}
  - {every: 70ms, count: 40, restart: {nodes: orders, down: 10ms}}
  - {every: 310ms, count: 9, restart: {nodes: events, down: 10ms}}
variants:
  polling-relay: {check: [events-told]}
  log-relay: {check: [events-told], services.orders.outbox.publish: log}
  no-inbox: {services.orders.outbox.publish: log, services.events.inbox.knows_copies: false}
  call-after: {services.orders.outbox.publish: after}
  call-before: {services.orders.outbox.publish: before}
  # The relays' own lag. With restarts it would be that of the restarts, which on Ray need a new process each.
  polling-no-faults: {chaos: []}
  log-no-faults: {chaos: [], services.orders.outbox.publish: log}
claim:
  - id: C16
    says: with an outbox no event is lost
    metric: polling-relay.events_lost
    at_most: 0
    measures: orders without an event
  - id: C16
    says: with an outbox there is no event without its order
    metric: polling-relay.events_phantom
    at_most: 0
    measures: events without an order
expect:
  - "call-after: events_lost >= 1"
  - "call-before: events_phantom >= 1"
  - "no-inbox: events_doubled >= 1"
  - "no-inbox: events_lost <= 0"
  - "log-no-faults.event_lag_p50_ms <= 0.5 * polling-no-faults.event_lag_p50_ms"
