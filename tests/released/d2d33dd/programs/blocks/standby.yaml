name: released-standby
cluster: {latency: {us: {eu: 80ms}}}
services:
  db: {regions: {us: 2, eu: 1}, log-shipping: {confirm: majority}}
  monitor: {regions: {eu: 1}, monitor: {session: 500ms}}
workload: {register: {clients: 20, rate: 40/s, timeout: 1s}}
duration: 4s
chaos: [{at: 1500ms, crash: {nodes: primary of db}, for: 1s}]
check: [linearizable, election-safety of db]
expect: [confirmed_lost <= 0]
size:
  prices: aws-2026
  given: {writes: 2000/s, record: 200 B, round_trip: 80 ms}
  sums:
    log: {sum: writes * record, says: 400 kB/s}
    transfer: log * transfer_price
    in_flight: writes * round_trip # Little's law
    done: {sum: writes, measured: "throughput_ops_s[op=write]", within: 50%} # it has none for a while
  run: {writes: 20/s}
