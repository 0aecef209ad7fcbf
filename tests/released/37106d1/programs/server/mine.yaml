# Run it:      splitbrain run mine.yaml
# Look it up:  splitbrain explain server; guides/real-servers.md in the manual
name: mine
description: A real server keeps every acknowledged write through a crash and packet loss.

cluster: {nodes: 1} # each node has its own address, name (n1, n2, ...) and folder

system:
  server:
    # setup: ... # fills the node's empty folder: at the first start, and after a wipe
    run: exec "$PYTHON" "$CLIENT_DIR/mine_server.py" # a shell command that stays in the foreground
    client: mine_client.py:Client
    # clock: virtual # on the simulator, where a seed repeats the run and a hunt shrinks its findings

workload:
  register:
    clients: 6
    rate: 40/s
    keys: 4
    mix: {read: 50%, write: 30%, cas: 20%}
    timeout: 1s

duration: 10s

chaos: # the faults, and when they happen
  - {at: 2s, crash: {nodes: n1}, for: 1s}
  - {at: 6s, loss: {nodes: n1, share: 20%}, for: 1s}

check: [linearizable]

expect:
  - availability >= 20%
