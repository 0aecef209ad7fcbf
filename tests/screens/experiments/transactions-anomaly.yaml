# A weak isolation level fails a check of transactions without any fault.
name: transactions-anomaly
services:
  db: {transactions: {level: read-committed}}
workload: {list-append: {clients: 4, keys: 2}}
duration: 80ms
check: [list-append]
