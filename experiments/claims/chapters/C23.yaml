title: Is it slower, or was it luck?
text:
  - Runs with different seeds differ, so a difference alone says little. Run both versions several times with the same seeds, compare them pair by pair, and
    look at how much the pairs differ among themselves.
  - Here one setting does nothing for a busy cluster, and another one costs a tenth more work for each message. The comparison has to name the second and
    be silent about the first.
picture: latency_p50_ms
look_at: slower
questions:
  - ask: Which of the two changes is more than noise?
    run: compare debug-and-compare
  - ask: Let the two differ by only one percent for each message. Is slower still slower than before with each of the eight seeds?
    run: run debug-and-compare --set cluster.cpu.message=1832us
    look: latency_p50_ms
  - ask: Is one run, made twice with the same seed, the same?
    run: run debug-and-compare --variant before --repeat 1 --twice
