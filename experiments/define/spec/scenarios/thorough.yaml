# The scenarios of `scenarios: thorough`: the common ones, and six more.
scenarios:
  extends: common
  split: # clients that stay with one leader would never meet a second
    title: server cut off
    places: servers
    choose: spread
    chaos:
      - {at: $start, for: $length, partition: {isolate: $place}}
  deaf-server: # its heartbeats still arrive, so the other servers may never replace it
    title: inbound traffic dropped
    places: servers
    chaos:
      - {at: $start, for: $length, partition: {isolate: $place, direction: in}}
  two-down:
    title: two machines down
    places: pairs
    chaos:
      - {at: $start, for: $length, power_loss: {nodes: [$place, $peer]}}
  lost-disk: # it returns empty, perhaps before anyone has replaced it
    title: disk lost
    places: servers
    chaos:
      - {at: $start, for: 1s, wipe: {nodes: $place}}
  lagging-replicas: # clients still reach it; a leader is chosen anew for each step
    title: down after replicas lag
    places: replicated
    chaos:
      - at: $start
        sequence:
          - {for: $length, partition: {between: [$place, $peer]}}
          - {power_loss: {nodes: $place}}
  surge:
    title: 3 times the load
    places: cluster
    chaos:
      - {at: $start, for: $length, surge: {factor: 3}}
