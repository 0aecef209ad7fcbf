// The debugger, in a report and in the UI: checks, controls, the diagram and its panels.
// A source has an `outline`, and `load({rows, details, states})`, which takes lists of steps and returns their data.

class StepDebugger {
  static SEARCHED = 3000; // steps of a node, for the last change of an attribute
  static BATCH = 100;

  /** `onMove` is called after each move. `onMissing` gets a step that the source does not have. */
  constructor(root, { onMove = () => {}, onMissing }) {
    Object.assign(this, { root, onMove, onMissing, filter: "all", tab: "Step" });
    const inspector = new StepInspector(
      (step) => this.go(step),
      (node, name) => this.goToChange(node, name).catch((error) => this.warn(error.message)),
    );
    this.panels = {
      Step: () => inspector.stepPanel(this.source, this.step),
      State: () => inspector.statePanel(this.source, this.step),
    };
    this.diagram = new SequenceDiagram((step) => this.go(step), (error) => this.warn(error.message));
    this.checks = html("div", { class: "step-checks", tabindex: -1 });
    this.alert = html("p", { class: "step-alert", role: "alert" });
    this.tabs = html("div", { class: "step-tabs" });
    this.panel = html("div", { class: "step-panel", tabindex: 0, role: "region", "aria-label": "The selected step" });
    const side = html("div", { class: "step-side" }, this.tabs, this.panel);
    const panes = html("div", { class: "step-panes" }, this.diagram.root, side);
    root.append(this.checks, this.controls(), this.alert, panes, stepLegend());
  }

  get outline() {
    return this.source.outline;
  }

  /** Where each key leads from the selected step; undefined if nowhere. */
  targetOf(key) {
    const { outline, step, diagram: { steps } } = this, node = outline.nodeOf(step);
    const beyond = (next) => (this.filter === "all" && next >= 1 && next <= outline.total ? next : undefined);
    const isOfNode = (other) => outline.nodeOf(other) === node;
    switch (key) {
      case "ArrowLeft": return nearestStep(steps, step, -1) ?? beyond(step - 1);
      case "ArrowRight": return nearestStep(steps, step, 1) ?? beyond(step + 1);
      case "Shift+ArrowLeft": return nearestStep(steps, step, -1, isOfNode) ?? beyond(outline.before[node]);
      case "Shift+ArrowRight": return nearestStep(steps, step, 1, isOfNode) ?? beyond(outline.last + 1);
      case "[": return nearestStep(outline.faults, step, -1);
      case "]": return nearestStep(outline.faults, step, 1);
      case "c": return outline.triggerOf(step) || undefined;
      case "v": return outline.failed.find((check) => check.step)?.step;
      case "Home": return beyond(1) ?? steps[0];
      case "End": return beyond(outline.total) ?? steps.at(-1);
      default: return undefined;
    }
  }

  onKey(event) {
    if (!this.source || !isShortcut(event)) return;
    const vertical = event.target === this.diagram.body ? { ArrowUp: "ArrowLeft", ArrowDown: "ArrowRight" } : {};
    const key = vertical[event.key] ?? event.key;
    const target = this.targetOf(event.shiftKey && key.startsWith("Arrow") ? `Shift+${key}` : key);
    if (key === "s") this.showTab(this.tab === "State" ? "Step" : "State");
    if (target === undefined) return;
    event.preventDefault();
    this.go(target);
  }

  controls() {
    const move = (text, label, key) => {
      const attributes = { "aria-label": label, title: label, "aria-keyshortcuts": key, "data-move": key };
      return actionButton(text, () => this.go(this.targetOf(key) ?? this.step), attributes);
    };
    const pair = (noun, what, back, forward) => {
      const buttons = [move("‹", `Previous ${what}`, back), noun, move("›", `Next ${what}`, forward)];
      return html("div", { class: "step-pair" }, ...buttons);
    };
    this.number = html("input", { type: "number", min: 1, "aria-label": "Step" });
    this.slider = html("input", { type: "range", min: 1, "aria-label": "Position in the run" });
    this.filters = html("select", { "aria-label": "Steps to show" });
    [this.total, this.marks] = [html("span"), html("div")];
    for (const input of [this.number, this.slider]) {
      input.addEventListener("change", () => this.go(Math.max(1, Math.min(Math.round(input.value), input.max))));
    }
    this.slider.addEventListener("input", () => this.outline.has(+this.slider.value) && this.go(+this.slider.value));
    this.filters.addEventListener("change", () => this.show(this.source, this.step, this.filters.value));
    return html(
      "div",
      { class: "step-controls" },
      pair("Step", "step", "ArrowLeft", "ArrowRight"),
      pair("Node", "step of this node", "Shift+ArrowLeft", "Shift+ArrowRight"),
      pair("Fault", "fault", "[", "]"),
      html("div", { class: "step-track" }, this.slider, this.marks),
      html("div", { class: "step-number" }, this.number, this.total),
      this.filters,
    );
  }

  /** Show a source at a step, or at the nearest that a filter keeps. */
  show(source, step, filter = this.filter) {
    const steps = source.outline.filtered(filter);
    if (!steps.length && filter !== "all") return this.show(source, step, "all");
    Object.assign(this, { source, filter });
    this.diagram.list(source, steps);
    this.drawChecks();
    this.drawTrack();
    return this.go(nearestStep(steps, step + 1, -1) ?? steps[0]);
  }

  async go(step) {
    if (!this.outline.has(step)) {
      this.drawControls();
      return this.onMissing(step);
    }
    if (!this.diagram.steps.includes(step)) return this.show(this.source, step, "all");
    const turn = (this.turn = Symbol());
    this.step = step;
    this.warn("");
    this.drawControls();
    this.onMove();
    try {
      const [parts] = await Promise.all([this.panels[this.tab](), this.diagram.select(step)]);
      if (turn !== this.turn) return;
      redraw(this.panel, ...parts);
      this.root.dataset.shown = step;
    } catch (error) {
      this.warn(error.message);
    }
  }

  /** Go back to the last step that changed an attribute of a node. */
  async goToChange(node, name) {
    const { outline, source, turn } = this, { SEARCHED, BATCH } = StepDebugger, earlier = [];
    for (let step = this.step - 1; outline.has(step) && earlier.length < SEARCHED; step -= 1) {
      if (outline.nodeOf(step) === node) earlier.push(step);
    }
    for (let from = 0; from < earlier.length; from += BATCH) {
      const { details } = await source.load({ details: earlier.slice(from, from + BATCH) });
      const found = details.findIndex(({ changes }) => changes.some((change) => isChangeOf(name, change)));
      if (turn !== this.turn) return;
      if (found >= 0) return this.go(earlier[from + found]);
    }
    this.warn(`No change of ${name} is recorded in the ${earlier.length} steps of ${outline.name(node)} before this.`);
  }

  showTab(tab) {
    this.tab = tab;
    this.panel.scrollTop = 0;
    return this.go(this.step);
  }

  warn(text) {
    this.alert.textContent = text;
  }

  drawControls() {
    this.number.value = this.slider.value = this.step;
    for (const button of this.root.querySelectorAll("[data-move]")) {
      button.setAttribute("aria-disabled", this.targetOf(button.dataset.move) === undefined);
    }
    if (!Object.hasOwn(this.panels, this.tab)) this.tab = "Step";
    redraw(this.tabs, ...Object.keys(this.panels).map((tab) => {
      return actionButton(tab, () => this.showTab(tab), { "aria-pressed": String(tab === this.tab), "data-key": tab });
    }));
    this.filters.replaceChildren(...[...this.filterChoices()].map(([value, text]) => html("option", { value, text })));
    this.filters.value = this.filter;
  }

  * filterChoices() {
    const [name, argument] = this.filter.split(":"), isOfStep = name === "past" || name === "chain";
    yield ["all", "All steps"];
    if (this.outline.failed.some((check) => check.story.length)) yield ["story", "Trace of the violation"];
    for (const step of new Set([isOfStep ? Number(argument) : this.step, this.step])) {
      yield [`chain:${step}`, `Direct causes of ${step}`];
      yield [`past:${step}`, `All causes of ${step}`];
    }
    yield* this.outline.names.map((node, id) => [`node:${id}`, `Only ${node}`]);
  }

  drawTrack() {
    const { total, faults, failed } = this.outline;
    const percents = (steps) => [...new Set(steps.map((step) => ((100 * (step - 1)) / (total - 1 || 1)).toFixed(1)))];
    const marks = (steps, tone) => percents(steps).map((left) => html("i", { class: tone, style: `left:${left}%` }));
    const violations = failed.map((check) => check.step).filter(Boolean);
    this.marks.replaceChildren(...marks(faults, "fault"), ...marks(violations, "bad"));
    this.number.max = this.slider.max = total;
    this.total.textContent = `of ${total.toLocaleString("en")}`;
  }

  drawChecks() {
    const { checks, failed, notes } = this.outline;
    const failures = failed.map(({ name, result, reason, anomaly, step }) => {
      const link = step ? actionButton(`step ${step}`, () => this.go(step), { class: "step-link" }) : null;
      const why = anomaly.length ? html("span", { class: "anomaly", text: anomaly.join("\n") }) : ` ${reason}`;
      return html("p", { class: "failed" }, html("b", { text: `✗ ${name} ${result || "failed"}` }), link, why);
    });
    const others = checks.filter((check) => check.valid !== false).map(({ name, valid, result, reason }) => {
      if (result === "passed unexpectedly") return html("span", { class: "unknown", text: `! ${name} ${result}` });
      if (valid === true) return html("span", { class: "passed", text: `✓ ${name}` });
      return html("span", { class: "unknown", text: `? ${name}: ${reason || "unknown"}` });
    });
    redraw(this.checks, ...notes.map((text) => html("p", { class: "caveat", text })), ...failures, ...others);
  }
}

function isShortcut(event) {
  const isBrowsers = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
  return !isBrowsers && !event.target.closest("input, select, textarea");
}

function stepLegend() {
  const causes = { direct: "direct causes", past: "happened before", none: "no cause of this step" };
  const keys = { "← →": "step", "⇧ ← →": "node", "[ ]": "fault", c: "cause", v: "violation", s: "state" };
  return html(
    "p",
    { class: "step-legend" },
    ...Object.entries(causes).map(([cause, text]) => html("span", { "data-cause": cause, text })),
    ...Object.entries(keys).map(([key, text]) => html("span", { class: "shortcut" }, html("kbd", { text: key }), text)),
  );
}
