// The space-time diagram: a line per node, time from left to right, an arrow per message (Lamport, 1978).

const EACH = 3000; // messages drawn one by one; with more in view their number over time is drawn instead
const COLOURS = 6; // message kinds with a solid colour; as many again are dashed; the rest are grey
const NODES = 14; // nodes shown at first in a larger cluster
const FEW = 4; // nodes that are shown however many messages they have
const MANY = 250; // with this many messages, arrows are drawn fainter
const LISTED = 60; // messages in the table below

class SpaceTime {
  constructor(root, run, data, stops) {
    Object.assign(this, { root, run, stops, messages: new Messages(data), whole: data.whole, servers: data.servers });
    this.filter = new Filter(this.messages);
    this.stop = -1;
    this.chosen = false; // whether the user has chosen the nodes to show
    this.view = new View(0, run.end, 1000);
    this.order = [...this.messages.nodes.keys()];
    const part = (name) => root.querySelector(`[data-part=${name}]`);
    this.parts = { stops: part("stops"), tools: part("tools"), kinds: part("kinds"), nodes: part("nodes"), chart: part("chart"), said: part("said"), list: part("list") };
    this.makeStops();
    this.makeTools();
    this.makeKinds();
    this.makeNodes();
    const frame = root.querySelector("[data-part=frame]");
    keys(frame, this.view);
    if (stops.length) this.go(0); else { this.view.set(0, run.end / 20); this.choose(); }
    this.panel = new Panel(this.parts.chart, { view: this.view, faults: run.faults, breaks: run.breaks, warmUp: run.warmUp }, {
      label: "Messages between nodes over time", axis: true, top: 14,
      height: () => Math.max(1, this.lanes().length) * this.step() + 10,
      draw: (panel) => this.draw(panel),
      tip: (ns, panel) => this.tipRows(ns, panel),
    });
    this.panel.pointAt = (ns, event) => this.pointAt(ns, event);
    this.view.watch((change) => { if (change === "domain") this.showTimes(); });
    this.showTimes();
  }

  step() {
    return laneStep(this.lanes().length, 42, 760);
  }

  /** In a large cluster: the busiest nodes of a window, as many as keep the arrows legible. */
  choose() {
    const { nodes, from: source, to: target } = this.messages, [from, to] = this.view.domain;
    if (nodes.length <= NODES || this.chosen) return;
    this.showNodes(this.order);
    const counts = nodes.map(() => new Array(nodes.length).fill(0)), all = new Array(nodes.length).fill(0);
    for (const index of this.messages.between(from, to, this.filter)) {
      for (const [node, peer] of [[source[index], target[index]], [target[index], source[index]]]) {
        counts[node][peer] += 1;
        all[node] += 1;
      }
    }
    const busiest = [...this.order].sort((a, b) => all[b] - all[a] || a - b), few = [];
    let arrows = 0;
    for (const node of busiest) {
      const more = few.reduce((sum, other) => sum + counts[node][other], 0);
      if (few.length >= FEW && (!more || arrows + more > MANY || few.length >= NODES)) continue;
      few.push(node);
      arrows += more;
    }
    this.showNodes(few);
  }

  showNodes(nodes) {
    this.filter.nodes.clear();
    for (const node of nodes) this.filter.nodes.add(node);
    for (const chip of this.parts.nodes.children) if (chip.toggle) chip.toggle();
    if (this.panel) this.panel.later();
  }

  lanes() {
    return this.order.filter((node) => this.filter.nodes.has(node));
  }

  /** Buttons that jump from window to window, anomalies first. */
  makeStops() {
    const { stops } = this.parts;
    if (!this.stops.length) return;
    this.select = html("select", { "aria-label": "Go to an anomaly or a fault" });
    for (const [title, anomaly] of [["Anomalies", true], ["Faults", false]]) {
      const group = html("optgroup", { label: title });
      this.stops.forEach((stop, index) => {
        if (stop.anomaly === anomaly) group.append(html("option", { value: index, text: `${stop.title}: ${shortened(stop.words, 60)}` }));
      });
      if (group.childElementCount) this.select.append(group);
    }
    this.select.addEventListener("change", () => this.go(Number(this.select.value)));
    const step = (text, label, by) => {
      const button = html("button", { type: "button", text, "aria-label": label });
      button.addEventListener("click", () => this.go((this.stop + by + this.stops.length) % this.stops.length));
      return button;
    };
    stops.append(step("‹ Previous", "Previous anomaly or fault", -1), step("Next ›", "Next anomaly or fault", 1), this.select);
  }

  go(index) {
    this.stop = index;
    const stop = this.stops[index];
    if (this.select) this.select.value = String(index);
    this.open(stop.focus, stop.to - stop.from);
  }

  /** A window around any time, as wide as those around faults and anomalies. */
  around(ns) {
    const widths = this.stops.map((stop) => stop.to - stop.from).sort((a, b) => a - b);
    const width = widths.length ? widths[widths.length >> 1] : this.run.end / 100;
    this.stop = -1;
    if (this.select) this.select.selectedIndex = -1;
    this.open(ns, width);
  }

  /** Show a window with the time `ns` a third of the way in; a shorter one on a narrow screen. */
  open(ns, width) {
    const length = this.parts.chart.clientWidth < NARROW ? width / 3 : width;
    this.view.set(ns - length / 3, ns + (2 * length) / 3);
    this.view.point(ns);
    this.choose();
  }

  show() {
    this.root.scrollIntoView({ behavior: reducedMotion ? "auto" : "smooth", block: "start" });
    this.root.querySelector("[data-part=frame]").focus({ preventScroll: true });
  }

  makeTools() {
    const { tools } = this.parts;
    const time = (label) => html("input", { type: "text", inputmode: "decimal", size: 9, "aria-label": label });
    [this.fromField, this.toField] = [time("From, in seconds"), time("To, in seconds")];
    const set = () => {
      const [from, to] = [this.fromField, this.toField].map((field) => Number(field.value.replace(",", ".")) * 1e9);
      if (Number.isFinite(from) && Number.isFinite(to) && to > from) this.view.set(from, to);
      this.showTimes();
    };
    this.fromField.addEventListener("change", set);
    this.toField.addEventListener("change", set);
    this.search = html("input", { type: "search", placeholder: "Search: kind or node", "aria-label": "Show messages whose kind or nodes hold this text" });
    this.search.addEventListener("input", () => {
      this.filter.text = this.search.value.trim().toLowerCase();
      this.panel.later();
    });
    const lost = html("input", { type: "checkbox" });
    lost.addEventListener("change", () => { this.filter.lostOnly = lost.checked; this.panel.later(); });
    tools.append(
      ...viewButtons(this.view), html("label", {}, "from", this.fromField), html("label", {}, "to", this.toField, "s"), this.search,
      html("label", {}, lost, "lost ones only"),
    );
  }

  showTimes() {
    const [from, to] = this.view.domain, step = (to - from) / 1000;
    this.fromField.value = formatTime(from, step);
    this.toField.value = formatTime(to, step);
  }

  /** One chip per kind, which shows and hides it. */
  makeKinds() {
    const counts = new Array(this.messages.kinds.length).fill(0);
    for (const kind of this.messages.kind) counts[kind] += 1;
    this.messages.kinds.forEach((name, kind) => {
      const sign = svg("svg", { width: 16, height: 10, "aria-hidden": "true" }, svg("path", { d: "M0 5h16", style: `stroke:${colourOf(kind)};stroke-width:2.4`, "stroke-dasharray": dashOf(kind) }));
      this.parts.kinds.append(this.chip([sign, `${name} ${formatNumber(counts[kind], 9)}`], this.filter.kinds, kind, this.messages.kinds.length));
    });
  }

  makeNodes() {
    this.messages.nodes.forEach((node, index) => {
      const chip = this.chip([node.name], this.filter.nodes, index, this.messages.nodes.length);
      chip.title = node.region;
      chip.addEventListener("click", () => { this.chosen = true; });
      this.parts.nodes.append(chip);
    });
    if (this.messages.nodes.length <= NODES) return;
    const all = html("button", { type: "button", class: "toggle", text: "all nodes" });
    all.addEventListener("click", () => { this.chosen = true; this.showNodes(this.order); });
    this.parts.nodes.prepend(all);
  }

  /** A button that toggles one item of a set; alt or a double click keeps only that item. */
  chip(children, set, item, total) {
    const button = html("button", { type: "button", class: "toggle", "aria-pressed": "true" }, ...children);
    button.toggle = () => button.setAttribute("aria-pressed", String(set.has(item)));
    const sync = () => { for (const other of button.parentNode.children) if (other.toggle) other.toggle(); this.panel.later(); };
    button.addEventListener("click", (event) => {
      if (event.altKey) {
        const alone = set.size === 1 && set.has(item);
        set.clear();
        if (alone) for (let other = 0; other < total; other += 1) set.add(other); else set.add(item);
      } else if (set.has(item)) set.delete(item); else set.add(item);
      sync();
    });
    return button;
  }

  draw(panel) {
    const lanes = this.lanes(), [from, to] = panel.view.domain;
    const step = this.step();
    this.laneY = new Map(lanes.map((node, index) => [node, index * step + Math.min(18, step / 2 + 3)]));
    for (const node of lanes) this.drawLane(panel, node, this.laneY.get(node));
    this.drawOperations(panel);
    this.shown = this.messages.between(from, to, this.filter);
    if (this.shown.length > EACH) this.drawDensity(panel); else this.drawArrows(panel);
    this.describe();
  }

  drawLane(panel, node, y) {
    const { name, region } = this.messages.nodes[node], [from, to] = panel.view.domain;
    const roomy = this.step() >= 30 && !panel.narrow && new Set(this.messages.nodes.map((other) => other.region)).size > 1;
    const label = svg("text", { class: "strong", x: -10, y: roomy ? y - 1 : y + 4, "text-anchor": "end", text: name });
    label.append(svg("title", { text: region }));
    panel.inner.append(label);
    if (roomy) panel.inner.append(svg("text", { class: "region", x: -10, y: y + 11, "text-anchor": "end", text: shortened(region, 16) }));
    panel.marks.append(svg("line", { class: "node", "data-node": name, x1: 0, x2: panel.width, y1: y, y2: y }));
    const lane = this.run.lanes.lanes.find((candidate) => candidate.name === name);
    if (!lane) return;
    for (const [start, end, role, term] of lane.spans) {
      if (end < from || start > to || role === "follower" || role === "up") continue;
      const left = Math.max(-2, panel.x(start)), width = Math.max(1, Math.min(panel.width + 2, panel.x(end)) - left);
      const bar = svg("rect", { class: `role ${role}`, x: left, y: y - 3, width, height: 6, rx: 1 });
      bar.append(svg("title", { text: `${name} ${ROLES[role] ?? role}${term === null ? "" : `, term ${term}`}` }));
      panel.marks.append(bar);
    }
  }

  /** The operations of the selected anomaly, on their clients' lines. */
  drawOperations(panel) {
    const [from, to] = panel.view.domain;
    for (const [node, start, end, text, mark] of this.stops[this.stop]?.operations ?? []) {
      const y = this.laneY.get(node), until = end ?? to;
      if (y === undefined || until < from || start > to) continue;
      const left = Math.max(-4, panel.x(start)), width = Math.max(3, Math.min(panel.width + 4, panel.x(until)) - left);
      const group = svg("g", { class: `interval ${mark}` }, svg("title", { text }), svg("rect", { x: left, y: y - 7, width, height: 14, rx: 3 }));
      if (mark !== "beside") group.append(svg("text", { x: Math.min(Math.max(left, 2), panel.width - 90), y: y + 20, text }));
      panel.marks.append(group);
    }
  }

  ends(panel, index) {
    const { messages } = this, y1 = this.laneY.get(messages.from[index]), y2 = this.laneY.get(messages.to[index]);
    const x1 = panel.x(messages.sentNs(index)), due = messages.dueNs(index);
    if (due !== null) return { x1, y1, x2: panel.x(due), y2, lost: false };
    return { x1, y1, x2: x1 + 13, y2: y1 + Math.max(-20, Math.min(20, (y2 - y1) * 0.45 || 14)), lost: true };
  }

  /** One path per kind, one stroke per message; heads if there is room; a cross for a lost one. */
  drawArrows(panel) {
    const lines = new Map(), heads = new Map(), lost = [];
    const withHeads = this.shown.length <= 700;
    for (const index of this.shown) {
      const end = this.ends(panel, index), kind = Math.min(this.messages.kind[index], 2 * COLOURS);
      const clipped = clip(end, panel.width);
      const stroke = `M${clipped.x1.toFixed(1)} ${clipped.y1.toFixed(1)}L${clipped.x2.toFixed(1)} ${clipped.y2.toFixed(1)}`;
      if (end.lost) lost.push(`${stroke}m-3-3l6 6m0-6l-6 6`);
      else {
        lines.set(kind, (lines.get(kind) ?? "") + stroke);
        if (withHeads && end.x2 <= panel.width) heads.set(kind, (heads.get(kind) ?? "") + head(end));
      }
    }
    const faint = this.shown.length > MANY ? " faint" : "";
    for (const [kind, path] of lines) {
      const style = `stroke:${colourOf(kind)}`;
      panel.marks.append(svg("path", { class: `message${faint}`, "data-kind": kind, d: path, style, "stroke-dasharray": dashOf(kind) }));
    }
    for (const [kind, path] of heads) panel.marks.append(svg("path", { class: "head", d: path, style: `fill:${colourOf(kind)}` }));
    if (lost.length) panel.marks.append(svg("path", { class: "message lost", "data-kind": "lost", d: lost.join("") }));
  }

  /** For too many messages to draw: how many each node sends, as columns on its line. */
  drawDensity(panel) {
    const bins = Math.floor(panel.width / 4), counts = new Map(), { messages } = this;
    for (const index of this.shown) {
      const bin = Math.floor((panel.x(messages.sentNs(index)) / panel.width) * bins), node = messages.from[index];
      if (bin < 0 || bin >= bins) continue;
      if (!counts.has(node)) counts.set(node, new Array(bins).fill(0));
      counts.get(node)[bin] += 1;
    }
    const most = Math.max(1, ...[...counts.values()].flat());
    for (const [node, values] of counts) {
      const y = this.laneY.get(node);
      let path = "";
      values.forEach((value, bin) => {
        if (value) path += `M${((bin * panel.width) / bins).toFixed(1)} ${y}v${(-Math.max(1, (16 * value) / most)).toFixed(1)}h${(panel.width / bins - 0.6).toFixed(1)}V${y}z`;
      });
      panel.marks.append(svg("path", { class: "density", d: path }));
    }
  }

  describe() {
    const { shown, messages } = this, many = shown.length > EACH, [from, to] = this.view.domain;
    const missing = !this.whole.some(([start, end]) => start <= from + messages.unit && to - messages.unit <= end);
    const lost = shown.filter((index) => messages.due[index] === NEVER).length;
    const nodes = this.filter.nodes.size, all = messages.nodes.length;
    let text = `${formatNumber(shown.length, 9)} message${shown.length === 1 ? "" : "s"} in ${formatDuration(to - from)}, ${formatNumber(lost, 9)} lost.`;
    if (nodes < all) text += ` Between ${nodes} of ${all} nodes.`;
    if (many) text += " Too many to draw each: columns show how many each node sends. Zoom in for arrows.";
    if (missing) text += " This report holds the messages around anomalies and faults; here some are missing.";
    this.parts.said.textContent = text;
    this.root.dataset.messages = many ? "" : String(shown.length);
    this.list();
  }

  /** The same messages as a table, for reading and searching. */
  list() {
    const rows = this.shown.slice(0, LISTED).map((index) => {
      const { kind, route, outcome, bytes } = this.messages.words(index), sent = this.messages.sentNs(index);
      const button = html("button", { type: "button", class: "link", text: `${formatTime(sent, 1000)} s` });
      button.addEventListener("click", () => { this.view.point(sent); this.highlight(index); });
      return html("tr", {}, html("td", {}, button), html("td", { text: kind }), html("td", { text: route }), html("td", { text: outcome }), html("td", { class: "figure", text: `${formatNumber(bytes, 9)} B` }));
    });
    this.parts.list.querySelector("tbody").replaceChildren(...rows);
    const more = this.shown.length - rows.length;
    this.parts.list.querySelector("summary").textContent = `Messages in view as a table${more > 0 ? ` (the first ${rows.length})` : ` (${rows.length})`}`;
  }

  nearest(event) {
    if (this.shown.length > EACH) return null;
    const box = this.panel.root.getBoundingClientRect(), x = event.clientX - box.left - this.panel.left, y = event.clientY - box.top - this.panel.top;
    let best = null, least = 8;
    for (const index of this.shown) {
      const away = distance(this.ends(this.panel, index), x, y);
      if (away < least) { least = away; best = index; }
    }
    return best;
  }

  pointAt(ns, event) {
    this.view.point(ns);
    const index = this.nearest(event);
    this.highlight(index);
    if (index === null) return this.panel.tipAt(ns, event.clientX, event.clientY);
    const { kind, route, outcome, bytes } = this.messages.words(index), sent = this.messages.sentNs(index), due = this.messages.dueNs(index);
    const rows = [["sent", `${formatTime(sent, 1000)} s`], ["arrives", due === null ? "never" : `${formatTime(due, 1000)} s`], ["took", due === null ? "–" : formatDuration(due - sent)], ["size", `${formatNumber(bytes, 9)} bytes`]];
    return showTip(event.clientX, event.clientY, `${kind}  ${route}`, rows, due === null ? [outcome] : []);
  }

  highlight(index) {
    if (this.bright) this.bright.remove();
    this.bright = null;
    if (index === null) return;
    const end = clip(this.ends(this.panel, index), this.panel.width);
    this.bright = svg("path", { class: "bright", d: `M${end.x1} ${end.y1}L${end.x2} ${end.y2}` });
    this.panel.marks.append(this.bright);
  }

  tipRows() {
    return [];
  }
}

const colourOf = (kind) => `var(--kind-${kind < 2 * COLOURS ? kind % COLOURS : COLOURS})`;
const dashOf = (kind) => (kind >= COLOURS && kind < 2 * COLOURS ? "5 3" : null);

/** The part of a stroke that lies in view. */
function clip({ x1, y1, x2, y2 }, width) {
  const at = (x) => y1 + ((y2 - y1) * (x - x1)) / (x2 - x1);
  const [low, high] = [Math.max(x1, -20), Math.min(x2, width + 20)];
  return x2 - x1 < 1e-6 ? { x1, y1, x2, y2 } : { x1: low, y1: at(low), x2: high, y2: at(high) };
}

function head({ x1, y1, x2, y2 }) {
  const angle = Math.atan2(y2 - y1, x2 - x1), spread = 0.42, length = 6.5;
  const corner = (turn) => `${(x2 - length * Math.cos(angle + turn)).toFixed(1)} ${(y2 - length * Math.sin(angle + turn)).toFixed(1)}`;
  return `M${x2.toFixed(1)} ${y2.toFixed(1)}L${corner(spread)}L${corner(-spread)}z`;
}

function distance({ x1, y1, x2, y2 }, x, y) {
  const length = (x2 - x1) ** 2 + (y2 - y1) ** 2;
  const along = length ? Math.max(0, Math.min(1, ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / length)) : 0;
  return Math.hypot(x - x1 - along * (x2 - x1), y - y1 - along * (y2 - y1));
}
