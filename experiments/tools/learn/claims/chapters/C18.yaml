title: A million requests a second
question: Is one load balancer enough for a million requests a second?
answer: No. In a scaled-down run, its network card cannot carry the replies.
picture: "availability[workload=pages]"
charts:
  - title: Page requests that are answered in time
    bars:
      The whole design: whole
      One load balancer: one-balancer
      Fewer servers: few-servers
      No cache: no-cache
      No edge servers: no-edge
text:
  - Most of the design is arithmetic. A million replies of 10 kB per second are 80 Gbit/s, which fills eight 10 Gbit/s network
    cards, so one load balancer is not enough. The number of servers behind the balancers depends on the CPU time per page. With
    10,000 pages per second from each server it is 100, and with 16 it is 62,500.
  - The database could not handle this load, and does not have to. Edge servers (a CDN) deliver static files, a cache delivers
    pages, and work that can wait goes into a queue. Only cache misses reach the database. The hit rate of 99% is an assumption,
    which follows from the number of pages and their lifetime in the cache. A run at a thousandth of the scale checks the formulas.
look_at: no-cache
questions:
  - ask: How many load balancers and cores would your own system need? Put in your own figures.
    run: size million-rps --set requests=50000/s --set "making=2 ms"
  - ask: How many more requests reach the database if the cache lifetime is halved?
    run: run million-rps --variant whole --set services.cache.cache.lifetime=2500ms
    look: "operations[service=db]"
  - ask: How many requests must the load balancers handle without the edge servers?
    run: run million-rps --variant no-edge --full
    look: "operations[service=balancer]"
