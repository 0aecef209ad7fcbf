name: released-events
services:
  shop: {nodes: 2, use: shop.py:Shop}
  sales: {use: shop.py:Sales}
  events: {event-store: {}}
  ledger: {ledger: {store: books}}
  balances: {balances: {store: books}}
  books: {event-store: {}}
workload:
  - {name: buyers, service: shop, calls: {clients: 10, rate: 60/s, keys: 2, mix: {buy: 100%}}}
  - {name: office, service: sales, calls: {clients: 1, rate: 10/s, keys: 2, mix: {sold: 100%}}}
  - {name: tellers, service: ledger, ledger: {clients: 5, rate: 20/s}}
duration: 3s
chaos: [{at: 1s, crash: {nodes: sales}, for: 200ms}]
check: [ledger, streams of events, streams of books]
