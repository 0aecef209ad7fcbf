# Needs haproxy on the PATH. On Debian and Ubuntu: `apt install haproxy`, which puts it into /usr/sbin.
name: real-haproxy
description: >-
  Does real HAProxy stop using a frozen web server? Not with its default health check, which only connects: the server's
  kernel still accepts, so half of the requests time out (tcp-check). A check that asks for a page notices (http-check).
services:
  proxy: # the first service, so the workload calls it
    server:
      setup: |
        cat > haproxy.cfg <<END
        listen web
          mode http
          bind :8000
          timeout connect 1s
          timeout client 30s
          timeout server 30s
          balance roundrobin
          $CHECK
          server app1 app1:8000 check inter 1s fall 2
          server app2 app2:8000 check inter 1s fall 2
        END
      run: exec haproxy -db -f haproxy.cfg
      version: haproxy -v
      variables: {CHECK: ""}
      client: {http: 8000, ready: GET /, page: "GET /pages/{key}"}
      after: [app]
      clock: virtual # for all services
  app:
    nodes: 2
    server: # any web server will do; this one is installed with splitbrain
      run: exec "$PYTHON" -m waitress --listen 0.0.0.0:8000 wsgiref.simple_server:demo_app
      client: {http: 8000, ready: GET /} # only to tell when it is ready
workload:
  calls: {rate: 10/s, timeout: 2s, mix: {page: 100%}}
duration: 22s
chaos:
  - {at: 3s, for: 15s, pause: {nodes: app1}} # SIGSTOP, like a deadlock or a long garbage collection
variants:
  tcp-check: {} # the bug
  http-check: {services.proxy.server.variables.CHECK: option httpchk GET /} # the fix
expect:
  - "tcp-check: downtime_ms >= 5s" # half of the requests, for most of the pause
  - "http-check: downtime_ms <= 3s" # half of them, until two checks have timed out
