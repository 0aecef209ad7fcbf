# Played by hand in `splitbrain ui`.
# invariants failed: bank: assertion failed on bank1: no order is charged twice (at 1000.0 ms, after it received TimedRequest(command=..., left_ns=1000000000) from api1)
#
#   splitbrain replay payments-8ca5b73e.yaml
#   splitbrain ui payments-8ca5b73e.yaml
#
# violation: invariants
# digest: 8ca5b73ef2e0fc38be052d6db79264ba
# written by: splitbrain 0.9.5
name: payments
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
