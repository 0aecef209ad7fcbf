#!/usr/bin/env node
// An echo node: it reads one JSON message a line, and prints its reply. Logs belong on standard error.
"use strict";

const readline = require("node:readline");

readline.createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body: request } = JSON.parse(line);
  const reply = { type: `${request.type}_ok`, in_reply_to: request.msg_id };
  if (request.type === "echo") reply.echo = request.echo;
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
});
