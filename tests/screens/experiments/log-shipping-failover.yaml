# Two services: a monitor promotes a standby after the primary crashes.
name: log-shipping-failover
cluster: {latency: {us: {eu: 80ms}}}
services:
  db: {regions: {us: 2, eu: 1}, log-shipping: {confirm: majority}}
  monitor: {regions: {eu: 1}, monitor: {session: 1s}}
workload: {register: {rate: 30/s, timeout: 1s}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, crash: {nodes: primary of db}}
check: [linearizable, election-safety of db]
