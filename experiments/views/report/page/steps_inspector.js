// The panels beside the diagram: what the selected step did, and the state of each node after it.

/** A titled part of a panel; null if it is empty. */
function panelPart(title, ...children) {
  const content = children.filter(Boolean);
  return content.length ? html("div", { class: "panel-part" }, html("h4", { text: title }), ...content) : null;
}

function keyedList(pairs) {
  const rows = pairs.map(([key, value, attributes = {}]) => {
    return html("div", attributes, html("dt", {}, key), html("dd", {}, value));
  });
  return rows.length ? html("dl", { class: "values" }, ...rows) : null;
}

class StepInspector {
  static MOST_STATES = 12; // of more nodes, only the open ones are loaded
  static FEW_ITEMS = 6; // of a container that is open at first
  static OPEN_FUNCTIONS = 4;

  constructor(go, goToChange) {
    Object.assign(this, { go, goToChange });
    this.isOpen = new Map(); // what the user has opened or closed, which lasts from step to step
  }

  /** A `details` element whose content is made when it opens. */
  fold(key, isOpenAtFirst, summary, content) {
    const head = html("summary", { "data-key": key }, ...summary);
    const fold = html("details", { open: this.isOpen.get(key) ?? isOpenAtFirst }, head);
    const fillIn = () => fold.children.length === 1 && fold.append(...content().filter(Boolean));
    if (fold.open) fillIn();
    head.addEventListener("click", () => {
      this.isOpen.set(key, !fold.open);
      fillIn();
    });
    return fold;
  }

  link(step, text) {
    return actionButton(text, () => this.go(step), { class: "step-link" });
  }

  async stepPanel(source, step) {
    const { outline } = source, { rows: [row], details: [did] } = await source.load({ rows: [step], details: [step] });
    const trigger = outline.triggerOf(step), verb = outline.kindOf(step) === "timer" ? "set" : "sent";
    const faults = outline.faultsAt(step).map(({ text }) => html("span", { class: "step-tag fault", text }));
    const cause = trigger ? this.link(trigger, `${verb} in step ${trigger}`) : null;
    const code = panelPart("Code that ran", ...did.code.map((ran, index) => this.code(ran, index)));
    const main = did.code.find(({ raised }) => raised.length) ?? did.code[0];
    const toCode = () => (code.querySelector(".raised") ?? code).scrollIntoView({ block: "nearest" });
    const line = main && actionButton(codePlace(main).split("/").at(-1), toCode, { class: "step-link" });
    const effects = did.effects.map(([what, text]) => [what, text, { class: what === "fails" && "fails" }]);
    return [
      html("h3", { text: stepSentence(outline, step, row) }),
      html("p", { class: "step-facts" }, `Step ${step}, at ${stepTime(row.time)}`, cause, line, ...faults),
      panelPart("Message", this.fields("message", did.message)),
      panelPart("Changes", keyedList(did.changes.map(changeRow))),
      panelPart("Sends", keyedList(did.sent.map((send) => [`to ${outline.name(send.to)}`, this.send(send)]))),
      panelPart("Disk and events", keyedList(effects)),
      panelPart("Standard error", did.stderr && html("pre", { text: did.stderr })),
      code,
    ];
  }

  send({ label, arrivals, fate }) {
    const links = arrivals.map((step) => this.link(step, `step ${step}`));
    const ends = links.length ? links : [html("span", { class: "step-tag plain", text: fate })];
    return html("span", { class: "send" }, messageLabel(label), ...ends);
  }

  code({ source, ran, raised }, index) {
    const lines = () => source.text.split("\n").map((text, offset) => {
      const line = source.first_line + offset;
      const tone = raised.includes(line) ? "raised" : ran.includes(line) && "ran";
      return html(tone ? "mark" : "span", { class: tone, "data-line": line, text });
    });
    const isOpen = index < StepInspector.OPEN_FUNCTIONS || raised.length > 0;
    const summary = [html("b", { text: source.name }), html("span", { text: codePlace({ source, ran, raised }) })];
    const key = `${source.file}:${source.first_line}`;
    return this.fold(key, isOpen, summary, () => [html("pre", { class: "source" }, ...lines())]);
  }

  /** The fields of a message, or with `changes` the attributes of the node `owner`. */
  fields(owner, fields, changes) {
    return keyedList(fields.map(([name, text, items]) => {
      const own = changes?.filter((change) => isChangeOf(name, change)) ?? [];
      const attributes = { class: "step-link", title: "Go to its last change", "data-key": `change ${owner} ${name}` };
      const key = changes ? actionButton(name, () => this.goToChange(owner, name), attributes) : name;
      const list = () => items.map((item) => html("div", { text: item }));
      const isFew = items.length <= StepInspector.FEW_ITEMS;
      const value = items.length ? this.fold(`${owner} ${name}`, isFew, [text], list) : text;
      const old = own.find(({ path, before, after }) => path === name && before && after)?.before;
      const shown = old && !items.length ? html("span", {}, html("del", { text: old }), " ", value) : value;
      return [key, shown, { class: own.length > 0 && "changed" }];
    }));
  }

  async statePanel(source, step) {
    const { outline } = source, own = outline.nodeOf(step);
    const started = [...outline.names.keys()].filter((node) => outline.latest(node, step));
    const isFew = started.length <= StepInspector.MOST_STATES;
    const loaded = started.filter((node) => isFew || node === own || this.isOpen.get(`node ${node}`));
    const wanted = { details: [step], states: loaded.map((node) => outline.latest(node, step)) };
    const { details: [did], states } = await source.load(wanted);
    return started.map((node) => {
      const state = states[loaded.indexOf(node)], status = outline.statusOf(node, step);
      const changes = node === own ? did.changes : [];
      const tone = { down: "fault", paused: "fault", leader: "leader" }[status.split(",")[0]] ?? "role";
      const summary = [
        html("b", { text: outline.name(node) }),
        html("span", { text: `id ${node}` }),
        status ? html("span", { class: `step-tag ${tone}`, text: status }) : null,
        html("span", { class: "preview", text: previewOf(state) }),
      ];
      const content = () => (state ? this.state(outline, node, state, changes) : []);
      const card = this.fold(`node ${node}`, node === own, summary, content);
      if (!state) card.addEventListener("toggle", () => this.go(step));
      return fill(card, { class: "node-card", "aria-current": node === own && "true" }, []);
    });
  }

  state(outline, node, { fields = [], timers = [], messages = [], stderr = [] }, changes) {
    const ends = (from, to) => (from === node ? `to ${outline.name(to)}` : `from ${outline.name(from)}`);
    return [
      this.fields(node, fields, changes),
      panelPart("Timers", keyedList(timers.map(([name, due]) => [name, `scheduled for ${stepTime(due)}`]))),
      panelPart("Last messages", keyedList(messages.map(([from, to, label]) => [ends(from, to), messageLabel(label)]))),
      panelPart("Standard error", stderr.length && html("pre", { text: stderr.join("\n") })),
    ];
  }
}

function isChangeOf(attribute, { path }) {
  return `${attribute}.`.startsWith(`${path.split("[")[0]}.`);
}

function codePlace({ source, ran, raised }) {
  return `${source.file}:${raised[0] ?? ran[0]}`;
}

function changeRow({ path, before, after }) {
  const went = before ? html("del", { text: before }) : null, came = after ? html("ins", { text: after }) : null;
  return [path, html("span", {}, went, came ? (went ? " → " : "+ ") : went && " removed", came)];
}

/** The beginning of a node's state, for its closed card. */
function previewOf(state) {
  const fields = (state?.fields ?? []).filter(([name, text]) => name !== "role" && text.length < 30);
  return state?.stderr?.at(-1) ?? fields.slice(0, 12).map(([name, text]) => `${name}=${text}`).join("  ");
}
