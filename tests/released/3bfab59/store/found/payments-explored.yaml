# What goes wrong: invariants failed.
#   bank: assertion failed on bank1: no order is charged twice (at 1000.0 ms, after it received
#     TimedRequest(command=..., left_ns=1000000000) from api1)
#
# Setup: api: 2 servers running Api; bank: 1 server running Bank; seed 1.
# What happens:
#        0.001 ms  c1/0: pay(k1, 1) begins (operation 0)
#        0.002 ms  c1 -> api1: pay(k1, 1)
#        0.003 ms  api1 -> bank1: charge('1/0', 1)
#                    => appends ['1/0', 1] to charges; answers api1: paid (not delivered)
#     1000.002 ms  api1: timer deadline fires
#   > 1000.003 ms  api1 -> bank1: charge('1/1', 1)
#                    => appends ['1/1', 1] to charges; answers api1: paid (not delivered); ASSERTION FAILS: no
#                       order is charged twice
# The checker's message refers to the lines that are marked with >.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Each step of `order` below is a delivery, a timer, a request or a fault. Other messages are late or lost.
# To replay it (exit code 1 if it still fails, 0 if it passes):
#   splitbrain replay payments-explored.yaml
#
# Found by `splitbrain explore`, which tries shorter orders first.
# violation: invariants
# digest: 8ca5b73ef2e0fc38be052d6db79264ba
# written by: splitbrain 0.9.5
name: payments
description: Can an order be charged twice?
services: {api: {nodes: 2, use: '/tmp/release/programs/payments/payments.py:Api'}, bank: {nodes: 1, use: '/tmp/release/programs/payments/payments.py:Bank'}}
workload: {calls: {clients: 4, rate: 10/s, mix: {pay: 100%}}}
duration: 3s
check:
  - invariants
seed: 1
order:
  - {request: pay, key: k1, value: 1, to: api1}
  - {deliver: TimedRequest, from: c1, to: api1}
  - {deliver: TimedRequest, from: api1, to: bank1}
  - {timer: deadline, node: api1}
  - {deliver: TimedRequest, from: api1, to: bank1, nth: 2}
