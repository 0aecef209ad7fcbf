title: The write that came last and lost
question: Can clocks that drift make a store lose writes that it has acknowledged?
answer: Yes, if the latest timestamp wins. Commit wait prevents it.
shown_by:
  - "commit-wait: writes_lost_to_older <= 0"
picture: writes_lost_to_older
charts:
  - title: Acknowledged writes that an older one replaced
    bars:
      Clocks that drift: wall
      A distant time server: set
      Hybrid logical clocks: hybrid
      Commit wait: commit-wait
  - title: Time for the slowest writes from Asia
    metric: "latency_p99_ms[region=ap,op=write]"
    bars:
      Clocks that drift: wall
      A distant time server: set
      Hybrid logical clocks: hybrid
      Commit wait: commit-wait
text:
  - Many stores keep the value with the latest timestamp, a rule called last-writer-wins. The timestamp comes from the clock of
    the server that accepted the write, and no two clocks agree. A server whose clock is behind gives a new value an old
    timestamp, so the value is discarded. No operation fails, and no error is logged. To show this within 20 s, two clocks here
    drift 200 times as fast as quartz.
  - A hybrid logical clock never falls behind a timestamp that its server has received. A write therefore never loses to an
    earlier write that its server had seen, though it may lose to one that was still in transit. An interval clock knows its own
    maximum error, and each write waits until that uncertainty has passed (commit wait). Timestamps then follow real time, at the
    price of slower writes.
  - In the variant wall the clocks drift freely, and in set a distant time server corrects them. The variant hybrid uses hybrid
    logical clocks. commit-wait uses interval clocks with the distant time server, and near-time uses them with a time server in
    each region.
look_at: wall
questions:
  - ask: How many writes are lost if no clock drifts?
    run: run clock-skew --variant wall --set "chaos=[]"
    look: writes_lost_to_older
  - ask: How much does a time server in each region shorten the commit wait?
    run: run clock-skew --variant near-time
    look: "latency_p99_ms[region=ap,op=write]"
  - ask: A leader may answer reads by itself until its lease expires, as measured by its own clock. What happens if that clock is
      slow?
    run: run lease-drift
    look: linearizable
