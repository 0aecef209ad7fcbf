name: shop
cluster: {}
services:
  shop: {use: shop.py:Shop}
  bank: {use: shop.py:Bank}
workload: {calls: {clients: 2, rate: 10/s, mix: {pay: 100%}}}
duration: 2s
repeat: 4
chaos: [{at: 500ms, loss: {nodes: bank, share: 10%}, for: 1s}]
check: [shop_checks.py:charged_once]
metrics: [shop_checks.py:double_charges]
expect:
  - charged_once is invalid in some run
  - double_charges <= second_tries
