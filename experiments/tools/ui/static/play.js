// The panel of a play: the moves that are possible after its last step. `debugger/play.py` lists their forms.

const TIMER_RULE = "Firing moves the clock. Earlier timers then fire before their node takes a newer message.";

class MovesPanel {
  /** `act` takes any number of moves, and returns a promise that they were made or refused. */
  constructor(act) {
    this.act = act;
    this.entered = new Map(); // the values of the forms, which last from move to move
  }

  draw(outline) {
    Object.assign(this, { outline, play: outline.play });
    if (this.play.hasEnded) return [html("p", { text: "The run has ended. Save it, or undo the last move." })];
    const { messages, pending, timers } = this.play;
    const rest = pending > messages.length ? `${pending - messages.length} later ones are not listed.` : "";
    const hint = pending ? rest : "None. Fire a timer, or send a request.";
    return [
      html(
        "div",
        { class: "move-line" },
        this.button("Next", "Next: the oldest message, or else the earliest timer (n)", [["next"]], { repeats: true }),
        this.button("Deliver all", "Deliver all that is not held, and the responses to it (a)", [["settle"]], { repeats: true }),
        html("span", { class: "aside", text: `keys: n, a, u · now ${stepTime(this.play.now)}` }),
      ),
      panelPart(`Messages under way: ${pending}`, this.list(messages, this.message), hint && html("p", { text: hint })),
      panelPart("Timers", this.list(timers, this.timer), timers.length > 1 && html("p", { text: TIMER_RULE })),
      panelPart("Servers", this.list([...Array(outline.servers).keys()], this.server)),
      panelPart("Links", this.linkForm(), this.list(this.cutLinks(), this.cutLink)),
      panelPart("Request", this.requestForm()),
    ];
  }

  list(items, describe) {
    const lines = items.map((item, row) => html("li", { class: "move-line" }, ...describe.call(this, item, row)));
    return lines.length ? html("ul", { class: "moves" }, ...lines) : null;
  }

  /**
   * After a move, the focus stays on the button with the same `key`. Unless the move `repeats`, a double click is one
   * click: the second would mean a message that is gone, or the one that has taken its row.
   */
  button(text, label, moves, { key = label, disabled = false, repeats = false } = {}) {
    const attributes = { "aria-label": label, title: label, "data-key": key, disabled };
    let isMoving = false;
    const move = async ({ detail: clicks }) => {
      if (!repeats && (isMoving || clicks > 1)) return;
      isMoving = true;
      await this.act(...moves);
      isMoving = false;
    };
    return actionButton(text, move, attributes);
  }

  subject(name, tags) {
    const chips = tags.filter(Boolean).map((text) => html("span", { class: "step-tag unsure", text }));
    return html("span", { class: "subject" }, html("b", { text: name }), ...chips);
  }

  message({ index, from, to, label, copies, isHeld, canArrive, after }, row) {
    const [sender, receiver] = [from, to].map((node) => this.outline.name(node)), { isTcp, down } = this.play;
    const move = (verb, disabled) => {
      const what = `${verb} ${label[0]} from ${sender} to ${receiver}`;
      const key = `${verb.replace("Release", "Hold")} ${row}`;
      return this.button(verb, what, [[verb.toLowerCase(), index]], { key, disabled });
    };
    const blocked = !canArrive && (down.includes(to) ? `${receiver} is down` : "waits in TCP");
    const tags = [isHeld && "held", copies > 1 && `${copies} copies`, blocked, after && `${after} fires first`];
    return [
      this.subject(`${sender} → ${receiver}`, tags),
      move("Deliver", !canArrive), move(isHeld ? "Release" : "Hold"), move("Drop", isTcp), move("Double", isTcp),
      messageLabel(label),
    ];
  }

  timer({ node, name, due, after }, row) {
    const owner = this.outline.name(node), left = due - this.play.now;
    return [
      this.subject(`${owner} ${name}`, [after && `${after} fires first`]),
      html("span", { class: "aside", text: left > 0 ? `in ${formatDuration(left)}` : "due" }),
      this.button("Fire", `Fire ${name} on ${owner}`, [["timer", node, name]], { key: `timer ${row}` }),
    ];
  }

  isCut(from, to) {
    return this.play.cuts.some(([sender, receiver]) => sender === from && receiver === to);
  }

  server(node) {
    const name = this.outline.name(node), peers = [...Array(this.outline.servers).keys()].filter((id) => id !== node);
    const linked = peers.filter((peer) => !this.isCut(node, peer) || !this.isCut(peer, node));
    const isDown = this.play.down.includes(node), isStalled = this.play.stalled.includes(node);
    const disk = this.play.syncing.includes(node) ? "syncing" : "disk stalled";
    const isAlone = peers.length > 0 && !linked.length;
    const links = isAlone ? peers.map((peer) => ["heal", node, peer]) : linked.map((peer) => ["cut", node, peer]);
    const move = (verb, moves, key, disabled) => {
      return this.button(verb, `${verb} ${name}`, moves, { key: key + node, disabled });
    };
    return [
      this.subject(name, [isDown && "down", isAlone && "isolated", isStalled && disk]),
      move(isDown ? "Start" : "Crash", [[isDown ? "start" : "crash", node]], "power"),
      move(isAlone ? "Rejoin" : "Isolate", links, "links", !peers.length),
      move(isStalled ? "Sync disk" : "Stall disk", [[isStalled ? "sync" : "stall", node]], "disk", isDown),
    ];
  }

  cutLinks() {
    return this.play.cuts.filter(([from, to]) => from < to || !this.isCut(to, from));
  }

  cutLink([from, to], row) {
    const link = `${this.outline.name(from)} ${this.isCut(to, from) ? "↔" : "→"} ${this.outline.name(to)}`;
    const heal = this.button("Heal", `Heal ${link}`, [["heal", from, to]], { key: `heal ${row}` });
    return [this.subject(link, ["cut"]), heal];
  }

  /** A text field, or with `choices` a menu of [value, text]. */
  field(label, choices, initial) {
    const options = choices?.map(([value, text]) => html("option", { value, text })) ?? [];
    const attributes = { "aria-label": label, "data-key": label, placeholder: !choices && label.toLowerCase() };
    const field = html(choices ? "select" : "input", attributes, ...options);
    field.value = this.entered.get(label) ?? initial ?? "";
    if (field.selectedIndex < 0) field.selectedIndex = 0;
    field.addEventListener("input", () => this.entered.set(label, field.value));
    return field;
  }

  form(verb, fields, move) {
    const form = html("form", { class: "move-line" }, ...fields, html("button", { text: verb, "data-key": verb }));
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.act(move());
    });
    return form;
  }

  linkForm() {
    const nodes = [...this.outline.names.entries()];
    const ends = [this.field("One end", nodes, 0), this.field("Other end", nodes, 1)];
    return this.form("Cut", ends, () => ["cut", ...ends.map((end) => Number(end.value))]);
  }

  requestForm() {
    const { names } = this.outline, { clients } = this.play;
    const routes = clients.flatMap(({ node, servers }) => servers.map((server) => [node, server]));
    if (!routes.length) return html("p", { text: "No client can send one. Does the experiment have a workload?" });
    const functions = [...new Set(clients.flatMap((client) => client.functions))];
    const route = this.field("Route", routes.map((ends) => [ends, ends.map((node) => names[node]).join(" → ")]));
    const call = this.field("Function", functions.map((name) => [name, name === "next" ? "workload's next" : name]));
    const [key, value] = [this.field("Key"), this.field("Value")];
    const update = () => { key.hidden = value.hidden = call.value === "next"; };
    call.addEventListener("change", update);
    update();
    const move = () => ["request", ...route.value.split(",").map(Number), call.value, key.value, value.value];
    return this.form("Send", [route, call, key, value], move);
  }
}
