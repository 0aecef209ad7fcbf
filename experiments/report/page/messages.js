// Messages as columns decoded from base64, and their selection by a filter and a time range.

const LITTLE = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1;

/** Little-endian unsigned integers of two or four bytes each. */
function column(text, kind) {
  const letters = atob(text), bytes = new Uint8Array(letters.length), kinds = { u2: Uint16Array, u4: Uint32Array };
  for (let place = 0; place < letters.length; place += 1) bytes[place] = letters.charCodeAt(place);
  if (LITTLE) return new kinds[kind](bytes.buffer);
  const size = kind === "u2" ? 2 : 4, view = new DataView(bytes.buffer);
  return kinds[kind].from({ length: bytes.length / size }, (_, place) => (size === 2 ? view.getUint16(place * 2, true) : view.getUint32(place * 4, true)));
}

const NEVER = 0xffffffff;

class Messages {
  constructor(data) {
    this.unit = data.unit;
    this.count = data.count;
    this.kinds = data.kinds;
    this.nodes = data.nodes;
    this.at = column(data.at, "u4");
    this.due = column(data.due, "u4");
    this.from = column(data.from, "u2");
    this.to = column(data.to, "u2");
    this.kind = column(data.kind, "u2");
    this.bytes = column(data.bytes, "u4");
    this.longest = 0;
    for (let place = 0; place < this.count; place += 1) {
      if (this.due[place] !== NEVER) this.longest = Math.max(this.longest, this.due[place] - this.at[place]);
    }
  }

  sentNs(place) {
    return this.at[place] * this.unit;
  }

  dueNs(place) {
    return this.due[place] === NEVER ? null : this.due[place] * this.unit;
  }

  /** The first message that was sent at this moment or later. */
  after(ns) {
    const wanted = ns / this.unit;
    let low = 0, high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.at[middle] < wanted) low = middle + 1; else high = middle;
    }
    return low;
  }

  /** The places of the messages on their way between two moments that pass the filter. */
  between(from, to, filter) {
    const found = [], last = this.after(to);
    for (let place = this.after(from - this.longest * this.unit); place < last; place += 1) {
      const due = this.dueNs(place) ?? this.sentNs(place);
      if (due >= from && filter.passes(this, place)) found.push(place);
    }
    return found;
  }

  /** A message in words. */
  words(place) {
    const due = this.dueNs(place), sent = this.sentNs(place);
    const route = `${this.nodes[this.from[place]].name} → ${this.nodes[this.to[place]].name}`;
    const outcome = due === null ? "lost" : `arrived after ${span(due - sent)}`;
    return { kind: this.kinds[this.kind[place]], route, outcome, bytes: this.bytes[place] };
  }
}

/** The filter: kinds, nodes, only lost ones, and a text that the kind or route must contain. */
class Filter {
  constructor(messages) {
    this.kinds = new Set(messages.kinds.keys());
    this.nodes = new Set(messages.nodes.keys());
    this.lostOnly = false;
    this.text = "";
  }

  passes(messages, place) {
    if (!this.kinds.has(messages.kind[place])) return false;
    if (!this.nodes.has(messages.from[place]) || !this.nodes.has(messages.to[place])) return false;
    if (this.lostOnly && messages.due[place] !== NEVER) return false;
    if (!this.text) return true;
    const { kind, route } = messages.words(place);
    return this.text.split(/\s+/).every((part) => kind.toLowerCase().includes(part) || route.toLowerCase().includes(part));
  }
}
