# The scenarios of `scenarios: common`.
#
# Each is tried at each of its `places`: $place is the target, and $peer the
# other end of a link. The other values with a $ are times, which follow from
# the longest timeout among the designs.
#
# To leave a scenario out, or to add one:
#
#   scenarios:
#     extends: common
#     clock-jump: null
#     short-kill:
#       places: servers
#       chaos: [{at: $start, for: 1s, kill: {nodes: $place}}]
scenarios:
  no-fault:
    title: no fault
    places: cluster
    chaos: []
  deploy:
    title: rolling deploy
    places: services
    chaos:
      - {at: $start, rolling_restart: {nodes: $place, down: $turn, pause: $turn}}
  crash-loop: # as after a bad deploy; a single kill may find a server idle
    title: all servers crash-loop
    places: services
    chaos:
      - {start: $start, every: $quarter, count: 4, for: 200ms, kill: {nodes: $place}}
  kill:
    title: process killed
    places: servers
    chaos:
      - {at: $start, for: $length, kill: {nodes: $place}}
  machine-down:
    title: machine down
    places: servers
    chaos:
      - {at: $start, for: $length, power_loss: {nodes: $place}}
  pause:
    title: process paused
    places: servers
    chaos:
      - {at: $start, for: $length, pause: {nodes: $place}}
  disk-stall:
    title: disk stalled
    places: servers
    chaos:
      - {at: $start, for: $length, slow_fsync: {nodes: $place, time: $length}}
  slow-server: # all that it sends is late; real servers have no slow_cpu
    title: server $delay slow
    places: servers
    chaos:
      - {at: $start, for: $length, delay: {nodes: $place, time: $delay, direction: out}}
  service-kill:
    title: service killed
    places: dependencies
    chaos:
      - {at: $start, for: $length, kill: {nodes: $place}}
  service-pause:
    title: service paused
    places: dependencies
    chaos:
      - {at: $start, for: $length, pause: {nodes: $place}}
  slow-service:
    title: service $delay slow
    places: dependencies
    chaos:
      - {at: $start, for: $length, delay: {nodes: $place, time: $delay, direction: out}}
  one-way-cut: # only to the other servers; clients still get its replies
    title: outbound traffic dropped
    places: servers
    chaos:
      - {at: $start, for: $length, partition: {isolate: $place, direction: out}}
  link-cut: # between two servers, two regions or two services
    title: links cut
    places: links
    chaos:
      - {at: $start, for: $length, partition: {between: [$place, $peer]}}
  region-cut:
    title: region cut off
    places: regions
    chaos:
      - {at: $start, for: $length, region_cut: {region: $place}}
  region-down:
    title: region down
    places: regions
    chaos:
      - {at: $start, for: $length, region_outage: {region: $place}}
  packet-loss:
    title: 5% packet loss
    places: cluster
    resent: true # over TCP, unless the design names its transport
    chaos:
      - {at: $start, for: $length, loss: {nodes: $place, share: 5%}}
  clock-jump: # forward beyond every timeout, and back at the heal
    title: clock jump
    places: servers
    chaos:
      - {at: $start, for: $length, clock_jump: {nodes: $place, by: $length}}
  power-loss: # short, since designs differ only in what follows it
    title: all power off 1 s
    places: cluster
    chaos:
      - {at: $start, for: 1s, power_loss: {nodes: $place}}
