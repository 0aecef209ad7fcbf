#!/usr/bin/env node
// A broadcast node: it gossips each value to its neighbours until they acknowledge it.
//
// With --mistake an acknowledgement also drops the values that were learned during its round trip.
// That needs no fault, only some latency.
"use strict";

const readline = require("node:readline");

const GOSSIP_INTERVAL_MS = 100;
const MISTAKE = process.argv.includes("--mistake");

let name = "";
const known = new Set();
const pending = new Map(); // by neighbour: the values that it has not acknowledged

function send(dest, body) {
  console.log(JSON.stringify({ src: name, dest, body }));
}

function reply(request, fields = {}) {
  send(request.src, { type: `${request.body.type}_ok`, in_reply_to: request.body.msg_id, ...fields });
}

// Only new values are passed on. Otherwise they would circle forever.
function learn(value, src) {
  if (known.has(value)) return;
  known.add(value);
  for (const [neighbour, values] of pending) {
    if (neighbour !== src) values.add(value);
  }
}

function gossip() {
  for (const [neighbour, values] of pending) {
    if (values.size > 0) send(neighbour, { type: "gossip", values: [...values] });
  }
}

const handlers = {
  init(request) {
    name = request.body.node_id;
    reply(request);
  },
  topology(request) {
    for (const neighbour of request.body.topology[name]) pending.set(neighbour, new Set());
    reply(request);
  },
  broadcast(request) {
    learn(request.body.message, request.src);
    reply(request);
  },
  read(request) {
    reply(request, { messages: [...known] });
  },
  gossip({ src, body }) {
    for (const value of body.values) learn(value, src);
    send(src, { type: "ack", values: body.values });
  },
  ack({ src, body }) {
    if (MISTAKE) pending.get(src).clear(); // some of these have not been sent yet
    for (const value of body.values) pending.get(src).delete(value);
  },
};

setInterval(gossip, GOSSIP_INTERVAL_MS).unref();
readline.createInterface({ input: process.stdin }).on("line", (line) => {
  const message = JSON.parse(line);
  handlers[message.body.type](message);
});
