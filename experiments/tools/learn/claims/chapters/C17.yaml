title: What made it slow?
question: Can traces show why the slowest requests suddenly became slower?
answer: Yes, in most runs.
picture: latency_p99_ms
charts:
  - title: Time for the slowest requests
    bars:
      No cause: calm
      A hidden cause: spike
  - title: Runs in which the diagnosis is right
    bars:
      No cause: {statement: no cause is named for a run without a spike}
      A hidden cause: {statement: a spike of the slowest requests is traced to its cause}
text:
  - The slowest 1% of requests (the p99 latency) suddenly take much longer than usual, and nobody knows why. The cause could be a
    disk, a query, a lock, a full worker pool, the network or a new version. From outside they all look the same. In this
    experiment the random seed picks the cause and hides it from the diagnosis.
  - Each request leaves a trace that shows where its time went. The diagnosis compares slow requests with earlier ones, first by
    service and then by what they waited for. That locates the delay, and what the server reports about itself identifies the
    cause. If nothing stands out, the diagnosis says so.
look_at: spike
questions:
  - ask: A different seed picks a different cause. How slow do the slowest requests get?
    run: run latency-spike --variant spike --repeat 1 --seed 11
    look: latency_p99_ms
  - ask: What was the cause in that run?
    run: trace @last --why p99
  - ask: How often is the diagnosis right, over a hundred hidden causes?
    run: bench why
