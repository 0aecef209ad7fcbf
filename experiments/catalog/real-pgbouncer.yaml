# Needs PostgreSQL, the extra `servers`, and pgbouncer on the PATH. On Debian and Ubuntu:
# `apt install postgresql pgbouncer`, which puts pgbouncer into /usr/sbin.
name: real-pgbouncer
description: >-
  How long is an application behind real PgBouncer down if PostgreSQL restarts in a second? For 15 s, which PgBouncer
  waits by default after a failed connection (retry-15s). With a lower server_login_retry it is soon back (retry-1s).
services:
  app: # the first service, so the workload calls it
    server:
      run: exec "$PYTHON" "$CLIENT_DIR/carts_app.py"
      variables: {DATABASE: host=pool port=6432 user=postgres}
      client: {http: 8000, ready: GET /carts/none, add: "POST /carts/{key}/{value}", read: "GET /carts/{key}"}
      after: [pool]
      clock: virtual # for all services
  pool:
    server:
      setup: |
        cat > pgbouncer.ini <<END
        [databases]
        postgres = host=db1 user=postgres
        [pgbouncer]
        listen_addr = *
        auth_type = any
        pool_mode = transaction
        server_login_retry = $RETRY_S
        END
      run: exec pgbouncer pgbouncer.ini
      version: pgbouncer --version
      variables: {RETRY_S: 15} # PgBouncer's default
      after: [db]
  db:
    postgres:
      bootstrap: psql -h db1 -U postgres -c 'CREATE TABLE items (cart text, item bigint)'
workload:
  set: {rate: 5/s, timeout: 2s}
duration: 35s
chaos:
  - {at: 3s, rolling_restart: {nodes: db, down: 1s}} # a clean stop and start, as for an upgrade
final: {wait: 1s}
check: [set] # neither variant loses an acknowledged write
variants:
  retry-15s: {} # the bug
  retry-1s: {services.pool.server.variables.RETRY_S: 1} # the fix
expect:
  - "retry-15s: downtime_ms >= 12s"
  - "retry-1s: downtime_ms <= 3s" # the restart, and at most one more wait
