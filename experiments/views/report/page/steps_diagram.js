// The sequence diagram: a row for each step, and below it one for each of its messages that never arrives.
// A message is drawn where it is handled. Only the rows in view are in the document.

class SequenceDiagram {
  static ROW_PX = 38;
  static NAME_PX = 40; // a narrower column has its name upright
  static SPARE_ROWS = 8; // above and below the view
  static MOST_COLUMNS = 10; // with more nodes, only those of the rows in view have a column

  constructor(onChoose, onError) {
    this.head = html("div", { class: "sequence-head" });
    this.body = html("div", { class: "sequence-body", role: "listbox", tabindex: 0, "aria-label": "Steps" });
    this.root = html("div", { class: "sequence" }, this.head, this.body);
    this.body.addEventListener("click", (event) => {
      const row = event.target.closest("[data-step]");
      if (row) onChoose(Number(row.dataset.step));
    });
    const draw = () => this.step && this.draw().catch(onError);
    this.root.addEventListener("scroll", () => this.root.scrollTop !== this.drawnTop && draw(), { passive: true });
    new ResizeObserver(draw).observe(this.root);
  }

  /** Take other steps. */
  list(source, steps) {
    const { outline } = source;
    Object.assign(this, { source, outline, steps, step: null, lines: [0] }); // lines: the rows above each step
    for (const step of steps) this.lines.push(this.lines.at(-1) + 1 + outline.undelivered[step - outline.first]);
    this.body.style.height = `${this.lines.at(-1) * SequenceDiagram.ROW_PX + 12}px`;
  }

  /** Select a step, scroll to it, and mark its causes. */
  async select(step) {
    const { ROW_PX } = SequenceDiagram, { root } = this;
    Object.assign(this, { step, isPast: this.outline.pastOf(step), chain: this.outline.chainOf(step) });
    const top = this.topOf(step), height = root.clientHeight - this.head.offsetHeight;
    const nearest = Math.min(top - ROW_PX, Math.max(root.scrollTop, top + 3 * ROW_PX - height));
    root.scrollTop = Math.abs(nearest - root.scrollTop) > 5 * ROW_PX ? top - 0.7 * height : nearest;
    await this.draw();
    const mark = this.body.querySelector("[aria-selected=true] .mark")?.getBoundingClientRect();
    const view = root.getBoundingClientRect();
    if (mark && (mark.left < view.left || mark.right > view.right)) root.scrollLeft += mark.x - view.x - view.width / 2;
  }

  topOf(step) {
    return this.lines[this.steps.indexOf(step)] * SequenceDiagram.ROW_PX;
  }

  async draw() {
    const { ROW_PX, SPARE_ROWS } = SequenceDiagram, { steps, root } = this, turn = (this.turn = Symbol());
    const from = Math.max(0, countBelow(this.lines, root.scrollTop / ROW_PX) - SPARE_ROWS);
    const shown = steps.slice(from, from + root.clientHeight / ROW_PX + 2 * SPARE_ROWS);
    this.drawnTop = root.scrollTop;
    const { rows } = await this.source.load({ rows: shown });
    if (turn !== this.turn || steps !== this.steps) return;
    this.chooseColumns(shown, rows);
    this.head.replaceChildren(html("div", { class: "gutter", text: "step" }), this.lane(...this.headings()));
    const drawn = shown.map((step, index) => this.stepRows(step, rows[index], from + index));
    const lifelines = this.columns.map((node) => html("i", { style: `left:${this.xOf(node)}%` }));
    this.body.replaceChildren(html("div", { class: "lifelines" }, ...lifelines, this.wait()), ...drawn);
    this.body.setAttribute("aria-activedescendant", `step-${this.step}`);
  }

  chooseColumns(steps, rows) {
    const ends = rows.flatMap((row) => [row.from, ...row.undelivered.flatMap((message) => message.to)]);
    const used = new Set([...steps.map((step) => this.outline.nodeOf(step)), ...ends]);
    const all = [...this.outline.names.keys()];
    this.columns = all.length <= SequenceDiagram.MOST_COLUMNS ? all : all.filter((node) => used.has(node));
    this.root.style.setProperty("--columns", this.columns.length);
    this.root.classList.toggle("narrow", this.root.clientWidth / (this.columns.length + 1) < SequenceDiagram.NAME_PX);
  }

  /** The position of a node's lifeline, in percent. */
  xOf(node) {
    return ((this.columns.indexOf(node) + 0.5) * 100) / this.columns.length;
  }

  lane(...children) {
    return html("div", { class: "lane" }, ...children);
  }

  headings() {
    return this.columns.map((node) => {
      const status = this.outline.statusOf(node, this.step) || (node < this.outline.servers ? "" : "clients");
      const [role, term] = status.split(", "), name = this.outline.name(node);
      const parts = [html("b", { text: name }), html("span", { text: role }), html("span", { text: term })];
      return html("div", { "data-role": role, title: `${name} (id ${node}) ${status}` }, ...parts);
    });
  }

  /** A bar on the sender's lifeline, from the step that sent the selected message or set its timer. */
  wait() {
    const trigger = this.outline.triggerOf(this.step), top = this.topOf(trigger), node = this.outline.nodeOf(trigger);
    if (Number.isNaN(top) || !this.columns.includes(node)) return null;
    const style = `left:${this.xOf(node)}%;top:${top}px;height:${this.topOf(this.step) - top}px`;
    return html("i", { class: "wait", style });
  }

  stepRows(step, row, index) {
    const { outline } = this, kind = outline.kindOf(step), node = outline.nodeOf(step);
    const failed = outline.failed.filter((check) => check.step === step).map((check) => ["bad", `✗ ${check.name}`]);
    const tags = [...failed, ...row.tags.filter(([tone]) => tone !== "bad" || !failed.length)];
    const gutter = html("div", { class: "gutter" }, html("b", { text: step }), stepTime(row.time));
    const lane = kind === "fault" ? this.lane(row.label[0]) : this.arrows(row.from ?? node, [node], row.label, tags);
    const attributes = {
      id: `step-${step}`,
      role: "option",
      "aria-selected": String(step === this.step),
      "aria-label": `Step ${step}: ${stepSentence(outline, step, row)}`,
      "data-step": step,
      "data-kind": kind,
      "data-cause": this.chain.has(step) ? "direct" : this.isPast(step) ? "past" : "none",
      "data-gap": index > 0 && this.steps[index - 1] < step - 1,
      style: `top:${this.lines[index] * SequenceDiagram.ROW_PX}px`,
    };
    const others = row.undelivered.map(({ to, label, fate }) => {
      const arrows = this.arrows(node, to, label, [[fate === "lost" ? "fault" : "plain", fate]]);
      return html("div", { class: "row undelivered", "data-fate": fate }, html("div", { class: "gutter" }), arrows);
    });
    return html("div", attributes, html("div", { class: "row" }, gutter, lane), ...others);
  }

  arrows(sender, receivers, label, tags) {
    const ends = receivers.map((node) => this.xOf(node)), start = sender < 0 ? ends[0] : this.xOf(sender);
    const left = Math.min(start, ...ends), right = Math.max(start, ...ends);
    const line = html("i", { class: "shaft", style: `left:${left}%;width:${right - left}%` });
    const marks = ends.map((x) => {
      const direction = x > start ? "right" : x < start ? "left" : "own";
      return html("i", { class: `mark ${direction}`, style: `left:${x}%` });
    });
    const chips = tags.slice(0, 2).map(([tone, text]) => html("span", { class: `step-tag ${tone}`, text }));
    const caption = [html("i", { style: `flex-basis:${left}%` }), messageLabel(label), ...chips];
    return this.lane(line, ...marks, html("div", { class: "caption" }, ...caption));
  }
}

function stepSentence(outline, step, row) {
  const name = outline.name(outline.nodeOf(step)), [type, contents] = row.label;
  switch (outline.kindOf(step)) {
    case "message": return `${name} handles ${type} from ${outline.name(row.from)}`;
    case "timer": return `${name}'s timer ${contents} fires`;
    case "sync": return `${name}'s disk has synced`;
    case "fault": return type;
    default: return `${name} ${type}`;
  }
}
