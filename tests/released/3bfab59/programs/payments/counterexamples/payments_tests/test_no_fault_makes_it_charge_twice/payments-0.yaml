# What goes wrong: invariants failed.
#   bank: assertion failed on bank1: no order is charged twice (at 2000.0 ms, after it received
#     TimedRequest(command=..., left_ns=1000000000) from api2)
#
# Setup: api: 2 servers running Api; bank: 1 server running Bank; seed 548717110859.
# What happens:
#        0.001 ms  c1/0: pay(k1, 2) begins (operation 0)
#        0.002 ms  c1 -> api2: pay(k1, 2) => sends charge('2/0', 2) to bank1 (not delivered)
#     1000.002 ms  api2: timer deadline fires
#     2000.002 ms  api2: timer deadline fires
#     2000.003 ms  api2 -> bank1: charge('2/2', 2)
#                    => appends ['2/2', 2] to charges; answers api2: paid (not delivered)
#   > 2000.004 ms  api2 -> bank1: charge('2/1', 2) (late: sent at 1000.002 ms)
#                    => appends ['2/1', 2] to charges; answers api2: paid (not delivered); ASSERTION FAILS: no
#                       order is charged twice
# The checker's message refers to the lines that are marked with >.
# a -> b: M => ... means that b handles the message M from a, and then what b does.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Each step of `order` below is a delivery, a timer, a request or a fault. Other messages are late or lost.
# To replay it (exit code 1 if it still fails, 0 if it passes):
#   splitbrain replay payments-0.yaml
#
# Found in run 1 of a hunt with payments, with seed 0. Shrunk from 23 steps to 6; no single step can be removed.
# violation: invariants
# digest: ca6593e7dc772ea4e3778fb7cefdca7f
# written by: splitbrain 0.9.5
name: payments-0
description: Can an order be charged twice?
services: {api: {nodes: 2, use: '../../../payments.py:Api'}, bank: {nodes: 1, use: '../../../payments.py:Bank'}}
workload: {calls: {clients: 4, rate: 10/s, mix: {pay: 100%}}}
duration: 4s
check:
  - invariants
seed: 548717110859
order:
  - {request: pay, key: k1, value: 2, to: api2}
  - {deliver: TimedRequest, from: c1, to: api2}
  - {timer: deadline, node: api2}
  - {timer: deadline, node: api2}
  - {deliver: TimedRequest, from: api2, to: bank1, nth: 3}
  - {deliver: TimedRequest, from: api2, to: bank1, nth: 2}
# hunted: {"name": "payments", "variant": null, "design": {"services": {"api": {"nodes": 2, "use": "../../../payments.py:Api"}, "bank": {"nodes": 1, "use": "../../../payments.py:Bank"}}, "workload": {"calls": {"clients": 4, "rate": "10/s", "mix": {"pay": "100%"}}}, "check": ["invariants", "../../../payments.py:paid_orders_are_charged"]}}
