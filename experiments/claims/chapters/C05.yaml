title: The write that came last and lost
text:
  - Many stores keep the value with the latest time on it. That time comes from the clock of the server which took the write, and no two clocks agree. A
    server whose clock is behind stamps a new value as old, and it vanishes. No operation fails, and no log tells of it.
  - A hybrid clock never runs behind what it has heard of, so a write never loses to an earlier one that its server had seen. It may still lose to
    one that was on its way. An interval clock knows how wrong it may be
    and waits until that is past. Then the stamps are in the order of real time, and each write pays for the doubt.
  - The variant wall leaves the clocks alone, and in set a far time server sets them. commit-wait has interval clocks with that time server, and near-time
    has a time server in each region.
picture: writes_lost_to_older
look_at: wall
questions:
  - ask: How many writes are lost while the clocks are right?
    run: run clock-skew --variant wall --set "chaos=[]"
    look: writes_lost_to_older
  - ask: What makes the wait shorter?
    run: run clock-skew --variant near-time
    look: "latency_p99_ms[region=ap,op=write]"
  - ask: A leader answers from memory, as long as its lease lasts by its own clock. What does a slow clock do to that?
    run: run lease-drift
    look: linearizable
