name: released-virtual-server
cluster: {nodes: 1}
system:
  server: {run: exec "$PYTHON" "$CLIENT_DIR/mine_server.py", client: mine_client.py:Client, clock: virtual}
workload: {register: {clients: 2, rate: 10/s, keys: 2, timeout: 500ms}}
duration: 2s
chaos: [{at: 500ms, power_loss: {nodes: n1}, for: 200ms, max_affected: all}]
check: [linearizable]
