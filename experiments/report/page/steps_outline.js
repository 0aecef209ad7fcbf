// The order and the causes of a run's steps, from the data of `debugger/outline.py`. Steps are numbered from 1.

class StepOutline {
  /** `has` says which steps can be shown: a report may not hold all. */
  constructor(data, has = () => true) {
    Object.assign(this, data);
    this.last = this.first + this.nodes.length - 1;
    this.has = (step) => step >= this.first && step <= this.last && has(step);
    this.all = this.nodes.map((_, index) => this.first + index).filter(this.has);
    this.failed = this.checks.filter((check) => check.valid === false);
  }

  name(node) {
    return this.names[node] ?? "outside";
  }

  /** A step's node; -1 for a fault. */
  nodeOf(step) {
    return this.nodes[step - this.first];
  }

  kindOf(step) {
    return { m: "message", t: "timer", s: "start", c: "crash", d: "sync", f: "fault" }[this.kinds[step - this.first]];
  }

  /** The step that sent a step's message or set its timer; 0 if none is recorded. */
  triggerOf(step) {
    return this.triggers[step - this.first] ?? 0;
  }

  /** A node's last step up to this one; undefined if it has not started. */
  latest(node, step) {
    const index = this.nodes.lastIndexOf(node, step - this.first);
    return index < 0 ? this.before[node] : this.first + index;
  }

  /** "down", "paused", a role, or "". */
  statusOf(node, step) {
    return this.statuses.findLast(([since, whose]) => whose === node && since <= step)?.[2] ?? "";
  }

  faultsAt(step) {
    return this.spans.filter((span) => span.first <= step && step <= (span.last ?? Infinity));
  }

  /** A test for the steps that happen before this one (Lamport, 1978), itself, and the syncs that they waited for. */
  pastOf(step) {
    const isPast = new Uint8Array(this.nodes.length), isReached = new Uint8Array(this.names.length);
    const syncs = new Set();
    isPast[step - this.first] = 1;
    for (let index = step - this.first; index >= 0; index -= 1) {
      if (!isPast[index] && !isReached[this.nodes[index]]) continue;
      isPast[index] = isReached[this.nodes[index]] = 1;
      if (this.syncs[index]) syncs.add(this.syncs[index]);
      if (this.triggers[index]) isPast[this.triggers[index] - this.first] = 1;
    }
    return (other) => isPast[other - this.first] === 1 || syncs.has(other);
  }

  /** A step, its trigger, that one's trigger, and so on. */
  chainOf(step) {
    const chain = new Set();
    for (let link = step; link; link = this.triggerOf(link)) chain.add(link);
    return chain;
  }

  /** The steps that a filter keeps: "all", "story", "node:ID", "past:STEP" or "chain:STEP". */
  filtered(filter) {
    const [name, argument] = filter.split(":"), number = Number(argument);
    if (name === "past") return this.all.filter(this.pastOf(number));
    if (name === "chain") return [...this.chainOf(number)].reverse().filter(this.has);
    if (name === "node") {
      const isOfNode = (step) => this.nodeOf(step) === number || this.nodeOf(this.triggerOf(step)) === number;
      return this.all.filter((step) => isOfNode(step) || this.kindOf(step) === "fault");
    }
    if (name !== "story") return this.all;
    const told = new Set([...this.faults, ...this.failed.flatMap((check) => [check.step, ...check.story])]);
    return this.all.filter((step) => told.has(step));
  }
}

/** The nearest of some ascending steps after (`direction` 1) or before (-1) a step that passes a test. */
function nearestStep(steps, step, direction, test = () => true) {
  if (direction > 0) return steps.find((other) => other > step && test(other));
  return steps.findLast((other) => other < step && test(other));
}

function stepTime(ns) {
  return `${(ns / 1e6).toLocaleString("en", { minimumFractionDigits: 3, maximumFractionDigits: 3 })} ms`;
}

/** A message's type and its contents. */
function messageLabel([type, contents]) {
  return html("span", { class: "message", title: `${type} ${contents}` }, html("b", { text: type }), " ", contents);
}

function actionButton(text, onClick, attributes = {}) {
  const button = html("button", { type: "button", text, ...attributes });
  button.addEventListener("click", onClick);
  return button;
}

/** Replace an element's children. The focus goes to the new element with its `data-key`, or else to the parent. */
function redraw(parent, ...children) {
  const focused = parent.contains(document.activeElement) ? document.activeElement : null;
  parent.replaceChildren(...children.filter(Boolean));
  if (!focused || parent.contains(document.activeElement)) return;
  const same = [...parent.querySelectorAll("[data-key]")].find((other) => other.dataset.key === focused.dataset.key);
  (same && !same.disabled ? same : parent).focus({ preventScroll: true });
}
