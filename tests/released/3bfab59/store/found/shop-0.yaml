# Found in run 1 of a hunt with shop, with seed 0.
# charged_once failed: order6 was charged 2 times
name: shop-0
cluster: {}
services: {shop: {use: '/tmp/release/programs/checks/shop.py:Shop'}, bank: {use: '/tmp/release/programs/checks/shop.py:Bank'}}
workload: {calls: {clients: 2, rate: 10/s, mix: {pay: 100%}}}
duration: 2s
check:
  - /tmp/release/programs/checks/shop_checks.py:charged_once
metrics: ['/tmp/release/programs/checks/shop_checks.py:double_charges']
expect: []
seed: 0
chaos:
  - {at: 0s, loss: {nodes: [bank1], share: 5.5%}}
  - {at: 70ms, loss: {nodes: [bank1], share: 9.9%}, for: 7100us}
  - {at: 152ms, loss: {nodes: [bank1], peers: [shop1], share: 17.9%}, for: 92ms}
  - {at: 187ms, loss: {nodes: [bank1], peers: [bank1], share: 42.6%}, for: 123ms}
  - {at: 293ms, loss: {nodes: [bank1], peers: [bank1], share: 7%}, for: 140ms}
  - {at: 357ms, loss: {nodes: [bank1], direction: in, share: 3.1%}, for: 21ms}
  - {at: 452ms, loss: {nodes: [bank1], share: 26.3%}, for: 38ms}
  - {at: 529ms, loss: {nodes: [bank1], share: 17.5%}, for: 113ms}
  - {at: 717ms, loss: {nodes: [bank1], direction: out, share: 56.8%}, for: 37ms}
  - {at: 717ms, loss: {nodes: [bank1], peers: [bank1], share: 58.2%}, for: 21ms}
  - {at: 778ms, loss: {nodes: [bank1], share: 79%}, for: 37ms}
  - {at: 784ms, loss: {nodes: [bank1], direction: out, peers: [bank1], share: 55.9%}, for: 85ms}
  - {at: 787ms, loss: {nodes: [bank1], direction: in, share: 2.3%}, for: 43ms}
  - {at: 976ms, loss: {nodes: [bank1], peers: [shop1], share: 11.9%}, for: 351ms}
  - {at: 993ms, loss: {nodes: [bank1], direction: out, share: 14%}, for: 700us}
  - {at: 1114ms, loss: {nodes: [bank1], direction: in, share: 1.3%}, for: 23ms}
  - {at: 1203ms, loss: {nodes: [bank1], direction: out, share: 4.5%}, for: 34ms}
  - {at: 1254ms, loss: {nodes: [bank1], share: 28.3%}, for: 128ms}
  - {at: 1261ms, loss: {nodes: [bank1], share: 61.4%}, for: 57ms}
  - {at: 1312ms, loss: {nodes: [bank1], direction: out, share: 52.9%}, for: 2ms}
  - {at: 1332ms, loss: {nodes: [bank1], direction: out, share: 12.4%}, for: 21ms}
  - {at: 1476ms, loss: {nodes: [bank1], peers: [bank1], share: 1.4%}, for: 38ms}
  - {at: 1583ms, loss: {nodes: [bank1], direction: out, peers: [shop1], share: 3.6%}, for: 100ms}
  - {at: 1589ms, loss: {nodes: [bank1], direction: in, peers: [shop1], share: 14.5%}, for: 52ms}
  - {at: 1595ms, loss: {nodes: [bank1], direction: out, peers: [bank1], share: 4%}, for: 10800us}
  - {at: 1642ms, loss: {nodes: [bank1], share: 56.2%}, for: 19600us}
  - {at: 1684ms, loss: {nodes: [bank1], direction: out, peers: [bank1], share: 25.3%}, for: 69ms}
  - {at: 1738ms, loss: {nodes: [bank1], peers: [bank1], share: 10.1%}, for: 88ms}
  - {at: 1753ms, loss: {nodes: [bank1], share: 61.1%}, for: 224ms}
  - {at: 1774ms, loss: {nodes: [bank1], direction: in, peers: [shop1], share: 3.2%}, for: 28ms}
  - {at: 1828ms, loss: {nodes: [bank1], direction: in, peers: [shop1], share: 27.5%}, for: 23ms}
