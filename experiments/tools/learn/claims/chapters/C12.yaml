title: When is a separate read model worth it?
question: Does a read model always pay off at ten reads per write?
answer: No. The ratio depends on the cost of a join and of an update.
shown_by:
  - "break_even_reads > 20 in some run"
picture: break_even_reads
charts:
  - title: Reads per write to break even, if a join takes 3 ms
    limit: 10
    bars:
      An update takes 3 ms: {matrix: [3ms, 3ms]}
      An update takes 10 ms: {matrix: [3ms, 10ms]}
      An update takes 30 ms: {matrix: [3ms, 30ms]}
      An update takes 100 ms: {matrix: [3ms, 100ms]}
  - title: Reads per write to break even, if a join takes 30 ms
    limit: 10
    bars:
      An update takes 3 ms: {matrix: [30ms, 3ms]}
      An update takes 10 ms: {matrix: [30ms, 10ms]}
      An update takes 30 ms: {matrix: [30ms, 30ms]}
      An update takes 100 ms: {matrix: [30ms, 100ms]}
text:
  - A screen that summarizes many rows needs a join each time it is shown. A read model stores the result in advance. Keeping such
    a model apart from the data that is written is called CQRS (command query responsibility segregation). The read model must be
    updated on every write, and it always lags a little.
  - How many reads per write make it worthwhile? Rules of thumb say ten, or a hundred. There is no fixed number, because the
    break-even point is the extra cost of a write divided by the saving on a read. Those costs are inputs. Here joins and updates
    each take 3 to 100 ms. The cheaper the join, the more reads are needed.
look_at: ""
questions:
  - ask: How many reads per write are needed to break even if a join takes 200 ms?
    run: 'run cqrs-ratio --repeat 1 --set "matrix={services.db.database.query: [200ms]}"'
    look: break_even_reads
  - ask: How far does the read model lag with ten times as many writes, if a row takes 30 ms?
    run: 'run cqrs-ratio --repeat 1 --set workload.0.ledger.rate=50/s --set "matrix={services.balances.balances.row: [30ms]}"'
    look: model_lag_p50_ms
  - ask: How does the break-even point depend on the two costs? The report of the whole experiment draws it as a surface.
    run: report @last-group --open
