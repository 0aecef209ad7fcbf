title: A limit for each server is no limit
question: If each of ten servers allows a customer 100 requests a second, is the customer limited to 100?
answer: No. The limits add up, unless a central limiter counts for all servers.
shown_by:
  - "central: throughput_ops_s[workload=greedy] <= 110/s"
picture: "throughput_ops_s[workload=greedy]"
charts:
  - title: Requests of the greedy customer that are served
    limit: 100/s
    bars:
      A limit on each server: local
      A central limiter: central
      Both: both
      Both, with the limiter down: both-dies
text:
  - A customer may send 100 requests per second. If ten servers each enforce that limit separately (the variant local), 1,000 per
    second get through. A central limiter that counts for all servers enforces the real limit. But every request must ask it
    first, and when it is down the servers must decide without it.
  - The variant both checks a local limit first and asks the central limiter only about requests that pass, which saves most of
    the calls. If the central limiter fails, the local limits remain. Together they allow 1,000 requests per second, which exceeds
    the limit. The other customers are still served, because the servers here can take twice that load.
look_at: none
questions:
  - ask: When the central limiter is down, is it better to allow all requests (fail open) or to refuse all (fail closed)?
    run: run rate-limiting --variant central-dies-closed
    look: "availability[workload=others]"
  - ask: What happens to the other customers if each server allows a tenth of the limit, with no central limiter?
    run: run rate-limiting --variant shares
    look: "availability[workload=others]"
  - ask: And what if each server allows a tenth of the limit only while the central limiter is down?
    run: run rate-limiting --variant both-dies-shares
    look: "availability[workload=others]"
