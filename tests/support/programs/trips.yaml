name: trips
services:
  trips: {nodes: 2, use: trips.py:Trips, with: {timeout: 200ms}}
  hotel: {use: trips.py:Seller}
  flight: {use: trips.py:Seller}
workload: {calls: {clients: 20, rate: 20/s, mix: {book: 100%}}}
duration: 10s
chaos:
  - {at: 3s, crash: {nodes: flight}, for: 1s}
expect: ["operations[service=flight] >= 50"]
