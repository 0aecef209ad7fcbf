// A chart over time: its frame, axes, fault bands and cursor. The caller draws the content.

const NARROW = 560; // px

class Panel {
  /**
   * options.height px; options.draw(panel) fills panel.inner; options.tip(ns) gives rows of [name, value] at a moment;
   * options.notes(ns) gives sentences below them; options.axis: whether to draw the time axis.
   */
  constructor(host, run, options) {
    Object.assign(this, { host, run, options, view: run.view });
    this.root = svg("svg", { role: "img", "aria-label": options.label });
    host.append(this.root);
    this.view.watch((change) => (change === "domain" ? this.later() : this.drawCursor()));
    this.render();
    new ResizeObserver(() => { if (host.clientWidth !== this.hostWidth) this.later(); }).observe(host);
  }

  /** Render once before the next paint, however often this is called. */
  later() {
    if (this.waiting) return;
    this.waiting = true;
    requestAnimationFrame(() => {
      this.waiting = false;
      this.render();
    });
  }

  render() {
    const hostWidth = this.host.clientWidth;
    this.hostWidth = hostWidth;
    if (!hostWidth) return;
    this.narrow = hostWidth < NARROW;
    this.left = this.narrow ? 68 : 112;
    this.right = this.narrow ? 8 : 70;
    this.top = this.options.top ?? 8;
    this.width = Math.max(60, hostWidth - this.left - this.right);
    this.height = typeof this.options.height === "function" ? this.options.height(this) : this.options.height;
    const total = this.top + this.height + (this.options.axis ? 24 : 6);
    const [from, to] = this.view.domain;
    this.x = (ns) => ((ns - from) / (to - from)) * this.width;
    this.invert = (x) => from + (x / this.width) * (to - from);
    this.root.setAttribute("viewBox", `0 0 ${hostWidth} ${total}`);
    this.root.setAttribute("height", total);
    this.inner = svg("g", { transform: `translate(${this.left},${this.top})` });
    this.clip = this.clip ?? `clip-${(Panel.made = (Panel.made ?? 0) + 1)}`;
    const clip = svg("clipPath", { id: this.clip }, svg("rect", { x: 0, y: -4, width: this.width, height: this.height + 8 }));
    this.root.replaceChildren(svg("defs", {}, clip, this.hatch()), this.inner);
    this.marks = svg("g", { "clip-path": `url(#${this.clip})` });
    if (!this.options.bare) this.drawBands();
    this.drawTimes();
    this.inner.append(this.marks);
    this.options.draw(this);
    if (!this.options.bare) this.drawBreaks();
    this.cursorLine = svg("line", { class: "cross", y1: 0, y2: this.height, visibility: "hidden" });
    const surface = svg("rect", { class: "surface", width: this.width, height: this.height });
    this.inner.append(this.cursorLine, surface);
    const frame = () => ({ scale: this.x, invert: this.invert, width: this.width, height: this.height });
    pointing(surface, this.view, frame, {
      onMove: (at, event) => this.pointAt(at, event),
      onLeave: () => { hideTip(); this.view.point(null); },
    });
    this.drawCursor();
  }

  /** The fill pattern of the warm-up. */
  hatch() {
    const line = svg("path", { d: "M0 6L6 0", class: "hatch" });
    return svg("pattern", { id: `${this.clip}-hatch`, width: 6, height: 6, patternUnits: "userSpaceOnUse" }, line);
  }

  drawBands() {
    const [from, to] = this.view.domain;
    if (this.run.warmUp > from) {
      const width = Math.max(0, Math.min(this.width, this.x(this.run.warmUp)));
      this.marks.append(svg("rect", { class: "warm", fill: `url(#${this.clip}-hatch)`, width, height: this.height }));
    }
    for (const fault of this.run.faults) {
      if (fault.to < from || fault.from > to) continue;
      const left = this.x(fault.from), width = Math.max(1.5, this.x(fault.to) - left);
      this.marks.append(
        svg("rect", { class: "band", "data-fault": fault.number, x: left, y: 0, width, height: this.height }),
        svg("line", { class: "band-edge", x1: left, x2: left, y1: 0, y2: this.height }),
      );
    }
  }

  /** A line at the first violation of each check. */
  drawBreaks() {
    for (const mark of this.run.breaks.filter(({ first }) => first)) {
      this.marks.append(svg("line", { class: "break", x1: this.x(mark.at), x2: this.x(mark.at), y1: 0, y2: this.height }));
    }
  }

  drawTimes() {
    const { ticks, step } = roundTicks(...this.view.domain, this.width / 86);
    const grid = svg("g", { class: "grid" }), axis = svg("g", { class: "axis" });
    const labelClass = this.options.axis ? null : "when-saved"; // a saved chart lacks the axis of its neighbours
    ticks.forEach((tick, index) => {
      const x = this.x(tick);
      grid.append(svg("line", { x1: x, x2: x, y1: 0, y2: this.height }));
      const last = index === ticks.length - 1;
      axis.append(svg("text", { class: labelClass, x, y: this.height + 18, "text-anchor": "middle", text: formatTime(tick, step) + (last ? " s" : "") }));
    });
    axis.append(svg("line", { x1: 0, x2: this.width, y1: this.height, y2: this.height }));
    this.inner.prepend(grid);
    this.inner.append(axis);
  }

  /** Horizontal lines with labels. `ticks`: [[y in px, text]]. */
  drawValues(ticks) {
    const grid = svg("g", { class: "grid" }), axis = svg("g", { class: "axis" });
    for (const [y, text] of ticks) {
      grid.append(svg("line", { x1: 0, x2: this.width, y1: y, y2: y }));
      axis.append(svg("text", { x: -8, y: y + 4, "text-anchor": "end", text }));
    }
    this.inner.prepend(grid);
    this.inner.append(axis);
  }

  pointAt(ns, event) {
    this.view.point(ns);
    this.tipAt(ns, event.clientX, event.clientY);
  }

  tipAt(ns, x, y) {
    const [from, to] = this.view.domain;
    const notes = this.run.faults
      .filter((fault) => fault.from <= ns && ns <= fault.to)
      .map((fault) => `${fault.fault}: ${fault.detail}`);
    if (this.options.notes) notes.unshift(...this.options.notes(ns, this));
    showTip(x, y, `${formatTime(ns, (to - from) / 400)} s`, this.options.tip ? this.options.tip(ns, this) : [], notes.slice(0, 6));
  }

  drawCursor() {
    if (!this.cursorLine) return;
    const at = this.view.cursor, [from, to] = this.view.domain;
    const inView = at !== null && at >= from && at <= to;
    this.cursorLine.setAttribute("visibility", inView ? "visible" : "hidden");
    if (!inView) return;
    this.cursorLine.setAttribute("x1", this.x(at));
    this.cursorLine.setAttribute("x2", this.x(at));
  }
}

/** The height of a lane, in px; reduced if there are many. */
function laneStep(count, wanted, most = 640) {
  return Math.max(11, Math.min(wanted, Math.floor(most / Math.max(1, count))));
}

/** The bins to draw: the finest level with at most a few hundred bins in view. */
function levelOf(run) {
  const [from, to] = run.view.domain;
  const fitting = run.levels.filter((level) => (to - from) / level.width <= 420);
  const level = fitting.length ? fitting[fitting.length - 1] : run.levels[0];
  const first = Math.max(0, Math.floor(from / level.width) - 1);
  const last = Math.min(level.count, Math.ceil(to / level.width) + 1);
  return { level, first, last };
}

/** The bin of a time, or -1. */
function binAt(level, ns) {
  const bin = Math.floor(ns / level.width);
  return bin >= 0 && bin < level.count ? bin : -1;
}

/** A path through values at the middles of their bins; it has a gap where a bin has no value. */
function linePath(panel, { level, first, last }, values, y) {
  let path = "", on = false;
  for (let bin = first; bin < last; bin += 1) {
    const value = values[bin];
    if (value === null) { on = false; continue; }
    const alone = !on && (bin + 1 >= last || values[bin + 1] === null);
    path += `${on ? "L" : "M"}${panel.x((bin + 0.5) * level.width).toFixed(1)} ${y(value).toFixed(1)}${alone ? "h0.01" : ""}`;
    on = true;
  }
  return path;
}
