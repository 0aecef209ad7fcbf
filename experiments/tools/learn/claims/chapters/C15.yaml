title: More writes than the disk can take
question: Can a store get through a burst of more writes than its disk can take?
answer: Yes, with batching, a queue or a log-structured engine. Write-behind loses writes in a crash.
picture: availability
charts:
  - title: Writes that are acknowledged in time
    bars:
      No remedy: one-by-one
      Batching: batches
      A queue: queue
      A log-structured engine: log-structured
      Write-behind: write-behind
  - title: Acknowledged writes that the crashes lose
    metric: lost_messages
    bars:
      No remedy: one-by-one
      Batching: batches
      A queue: queue
      A log-structured engine: log-structured
      Write-behind: write-behind
text:
  - For four seconds, 300 writes per second arrive at a store that can handle 125. Each write queues behind the earlier ones, so
    soon all of them time out. The connections to the store fill up with writes whose clients have already given up. Long after
    the burst, hardly any client is served.
  - The remedies differ in their price. Batching lets several rows share one disk page, but callers wait for the batch. A queue
    accepts the writes and stores them later. A log-structured engine appends rows instead of rewriting whole pages. With
    write-behind, the front-end servers acknowledge at once and write later. That is the fastest, but a crash loses acknowledged
    writes.
look_at: one-by-one
questions:
  - ask: How many acknowledged rows do the crashes lose if write-behind flushes every two seconds?
    run: run write-overload --variant write-behind --set services.intake.intake.every=2s
    look: lost_messages
  - ask: Do more connections help?
    run: run write-overload --variant one-by-one --set services.intake.intake.connections=200
    look: availability
  - ask: How many bytes reach the disk for each byte of data with a log-structured engine, compared with whole pages?
    run: run write-overload --variant log-structured
    look: write_amplification
