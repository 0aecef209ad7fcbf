# Claim C05, second half. A queue leases each message to one handler for 2 s. It also remembers message ids for 5 minutes, so that
# a resent message is not added twice. If these periods are measured by a wall clock, setting that clock forward ends them at
# once.
name: clock-leases
description: >-
  What happens to a queue whose wall clock jumps forward? Messages are duplicated, because their leases end early
  (lease), or because it no longer recognizes a resent message (window). With a monotonic clock, none is duplicated.
cluster: {density: 6} # on Ray, servers share processes
services:
  shop: {forwarder: {timeout: 300ms}}
  queue: {queue: {visibility: 2s}}
  handler: {nodes: 5, handler: {work: 30ms}}
  inbox: {inbox: {knows_copies: false}} # an external effect, such as a mail, which can't be de-duplicated
workload: {messages: {rate: 100/s, timeout: 3s, settle: 4s}}
duration: 20s
chaos:
  - {at: 0s, loss: {nodes: queue, peers: shop, direction: out, share: 20%}, for: 16s} # so that the shop sends again
  - {every: 3s, clock_jump: {nodes: queue, by: 1h}, for: 1s}
check: [delivered]
variants:
  lease: {services.queue.queue.by_wall_clock: leases}
  window: {services.queue.queue.by_wall_clock: ids}
  monotonic: {} # uses the time since the start, which can't be set
claim:
  - id: C05
    says: a lease on the wall clock lets work be done twice
    shown_by: "lease: doubled_messages >= 1"
    measures: messages that had their effect twice
    input: the queue's clock jumps ahead by an hour
  - id: C05
    says: a de-duplication window on the wall clock lets work be done twice
    shown_by: "window: doubled_messages >= 1"
    measures: messages that had their effect twice
    input: the queue's clock jumps ahead by an hour
expect:
  - "lease: doubled_messages >= 1"
  - "window: doubled_messages >= 1"
  - "monotonic: doubled_messages <= 0"
  - "lease: delivered is invalid"
  - "window: delivered is invalid"
