// Messages as columns decoded from base64, and their selection by a filter and a time range.

const LITTLE = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1;

/** Little-endian unsigned integers of two or four bytes each. */
function column(text, kind) {
  const binary = atob(text), bytes = new Uint8Array(binary.length), kinds = { u2: Uint16Array, u4: Uint32Array };
  for (let index = 0; index < binary.length; index += 1) bytes[index] = binary.charCodeAt(index);
  if (LITTLE) return new kinds[kind](bytes.buffer);
  const size = kind === "u2" ? 2 : 4, view = new DataView(bytes.buffer);
  return kinds[kind].from({ length: bytes.length / size }, (_, index) => (size === 2 ? view.getUint16(index * 2, true) : view.getUint32(index * 4, true)));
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
    for (let index = 0; index < this.count; index += 1) {
      if (this.due[index] !== NEVER) this.longest = Math.max(this.longest, this.due[index] - this.at[index]);
    }
  }

  sentNs(index) {
    return this.at[index] * this.unit;
  }

  dueNs(index) {
    return this.due[index] === NEVER ? null : this.due[index] * this.unit;
  }

  /** The first message that was sent at this time or later. */
  after(ns) {
    const wanted = ns / this.unit;
    let low = 0, high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.at[middle] < wanted) low = middle + 1; else high = middle;
    }
    return low;
  }

  /** The indexes of the messages in flight between two times that pass the filter. */
  between(from, to, filter) {
    const indexes = [], last = this.after(to);
    for (let index = this.after(from - this.longest * this.unit); index < last; index += 1) {
      const due = this.dueNs(index) ?? this.sentNs(index);
      if (due >= from && filter.passes(this, index)) indexes.push(index);
    }
    return indexes;
  }

  /** A message in words. */
  words(index) {
    const due = this.dueNs(index), sent = this.sentNs(index);
    const route = `${this.nodes[this.from[index]].name} → ${this.nodes[this.to[index]].name}`;
    const outcome = due === null ? "lost" : `arrived after ${formatDuration(due - sent)}`;
    return { kind: this.kinds[this.kind[index]], route, outcome, bytes: this.bytes[index] };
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

  passes(messages, index) {
    if (!this.kinds.has(messages.kind[index])) return false;
    if (!this.nodes.has(messages.from[index]) || !this.nodes.has(messages.to[index])) return false;
    if (this.lostOnly && messages.due[index] !== NEVER) return false;
    if (!this.text) return true;
    const { kind, route } = messages.words(index);
    return this.text.split(/\s+/).every((part) => kind.toLowerCase().includes(part) || route.toLowerCase().includes(part));
  }
}
