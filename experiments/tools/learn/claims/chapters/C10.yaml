title: The stampede when a cached page expires
question: Can the expiry of one cached page overload the database?
answer: Yes, unless only a few requests may refill the page.
shown_by:
  - "none: availability <= 80%"
  - "shared-lock: availability >= 99%"
picture: queries_per_expiry
charts:
  - title: Database queries each time the page expires
    bars:
      No protection: none
      A lock on each server: local-lock
      One shared lock: shared-lock
      Early refresh: early
  - title: Requests that are answered in time
    metric: availability
    bars:
      No protection: none
      A lock on each server: local-lock
      One shared lock: shared-lock
      Early refresh: early
text:
  - A cache keeps a popular page for a limited time. When the page expires, every request goes to the database until the page is
    cached again. This is a cache stampede. The queries share the database's cores, so the more there are, the longer the first
    one takes, and the more arrive in the meantime.
  - One query is enough to refill the page. A lock on each web server (local-lock) allows one query per server, which can still be too many.
    A lock in the cache (shared-lock) allows one in total. Alternatively, each reader refreshes the page early with a small probability that
    rises as the expiry approaches (early), so the page rarely expires at all.
look_at: none
questions:
  - ask: Would four times as many cores have saved the database?
    run: run cache-stampede --variant none --set services.db.database.cores=64
    look: availability
  - ask: Does early refresh still help if the cache restarts and is empty?
    run: run cache-stampede --variant early-restart
    look: availability
  - ask: Hundreds of pages were cached at the same moment and expire together. Does it help to randomize their lifetimes (jitter)?
    run: run cache-jitter
    look: availability
