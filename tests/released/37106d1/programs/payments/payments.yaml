name: payments
description: Can an order be charged twice?

services:
  api: {nodes: 2, use: payments.py:Api} # clients call the first service
  bank: {nodes: 1, use: payments.py:Bank}

workload:
  calls: {clients: 4, rate: 10/s, mix: {pay: 100%}}

duration: 4s

# Without `chaos:`, a run has no faults, and a hunt draws crashes, pauses, partitions and more.

check:
  - invariants # the methods `check`, after each step
  - payments.py:paid_orders_are_charged # a function, after the run
