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
    const { nodes, triggers, syncs, first } = this, [SYNC, PAST] = [1, 2];
    const marks = new Uint8Array(nodes.length), reached = [];
    let index = step - first; // it looks back only as far as it is asked
    marks[index] = PAST;
    return (other) => {
      for (; index >= other - first; index -= 1) {
        if (nodes[index] < 0 || (marks[index] !== PAST && !reached[nodes[index]])) continue;
        marks[index] = PAST;
        reached[nodes[index]] = true;
        if (syncs[index]) marks[syncs[index] - first] = SYNC;
        if (triggers[index]) marks[triggers[index] - first] = PAST;
      }
      return marks[other - first] > 0;
    };
  }

  /** A step, its trigger, that one's trigger, and so on, up to the timer at which a client began. */
  chainOf(step) {
    const chain = new Set();
    for (let link = step; link; link = this.triggerOf(link)) {
      chain.add(link);
      if (link !== step && this.nodeOf(link) >= this.servers && this.kindOf(link) === "timer") break;
    }
    return chain;
  }

  /** The steps that a filter keeps: "all", "story", "node:ID", "past:STEP" or "chain:STEP". */
  filtered(filter) {
    const [name, argument] = filter.split(":"), number = Number(argument);
    if (name === "past" && this.has(number)) {
      const isPast = this.pastOf(number), faults = new Set(this.faults); // a fault may cause a step by a lost message
      return this.all.filter((step) => isPast(step) || (step < number && faults.has(step)));
    }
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
  let index = direction > 0 ? countBelow(steps, step + 1) : countBelow(steps, step) - 1;
  while (steps[index] !== undefined && !test(steps[index])) index += direction;
  return steps[index];
}

/** How many of some ascending numbers are less than a value. */
function countBelow(numbers, value) {
  let [low, high] = [0, numbers.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (numbers[middle] < value) low = middle + 1;
    else high = middle;
  }
  return low;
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
