// The debugger's page. The address holds the step, the filter, the tab and the moves of a play after its "#".

class DebugPage {
  constructor(root) {
    this.root = root;
    this.head = html("div", { class: "debug-head", tabindex: -1 });
    this.status = html("div", { class: "debug-status", role: "status" });
    root.append(this.head, this.status);
    this.view = new StepDebugger(root, {
      onMove: () => this.writeAddress(),
      onMissing: (step) => this.run(() => this.open({ step })),
    });
    this.moves = new MovesPanel((...actions) => this.act(actions));
    this.undoTo = []; // the number of moves before each action
    this.queue = Promise.resolve();
    document.addEventListener("keydown", (event) => this.onKey(event));
    window.addEventListener("hashchange", () => this.run(() => this.readAddress()));
    this.run(() => this.readAddress());
  }

  get play() {
    return this.view.source?.play;
  }

  onKey(event) {
    this.view.onKey(event);
    if (!this.view.source || !isShortcut(event) || event.repeat) return;
    const ofPlay = { n: () => this.act([["next"]]), a: () => this.act([["settle"]]), u: () => this.undo() };
    if (event.key === "p") this.playFromHere();
    else if (this.play) ofPlay[event.key]?.();
  }

  /** Do a task after the earlier ones, and show its error. */
  run(task) {
    const queued = (this.queue = this.queue.then(async () => {
      this.status.replaceChildren();
      await task().catch((error) => this.view.warn(error.message));
      this.drawHead();
      this.root.setAttribute("aria-busy", queued !== this.queue);
    }));
    this.root.setAttribute("aria-busy", true);
    return queued;
  }

  /** Show the run, or a play after some further actions. */
  async open({ step, play, actions, filter = "all", tab = this.view.tab }) {
    const { view } = this, outline = await debugRequest({ what: "outline", step, play, actions });
    if (play) view.panels.Moves = async () => this.movesPanel();
    else delete view.panels.Moves;
    view.tab = tab;
    this.root.dataset.isOpen = "";
    await view.show(new ServedSource(outline), step ?? outline.step ?? outline.total, filter);
  }

  async readAddress() {
    const address = new URLSearchParams(location.hash.slice(1));
    const step = parseInt(address.get("step"), 10) || undefined, filter = address.get("show") ?? "all";
    const shown = { step, filter, tab: address.get("tab") ?? "Step" };
    if (!address.has("from")) return this.open(shown);
    try {
      const play = { origin: Number(address.get("from")), moves: JSON.parse(address.get("moves") ?? "[]") };
      await this.open({ ...shown, play });
    } catch (error) {
      throw new Error(`This play can't be repeated: ${error.message}`);
    }
  }

  writeAddress() {
    const { step, filter, tab } = this.view, { play } = this, address = new URLSearchParams({ step });
    if (filter !== "all") address.set("show", filter);
    if (tab !== "Step") address.set("tab", tab);
    if (play) address.set("from", play.origin);
    if (play) address.set("moves", JSON.stringify(play.moves));
    const isOtherPlay = address.get("moves") !== new URLSearchParams(location.hash.slice(1)).get("moves");
    clearTimeout(this.writing);
    if (isOtherPlay) history.pushState(null, "", `#${address}`); // so that Back restores moves
    else this.writing = setTimeout(() => history.replaceState(null, "", `#${address}`), 100); // browsers limit its rate
  }

  // playing

  begin(origin, moves = []) {
    this.run(async () => {
      this.undoTo = [];
      await this.open({ play: { origin, moves }, tab: "Moves" });
      this.view.panel.focus({ preventScroll: true });
    });
  }

  playFromHere() {
    const { step, outline: { play, total } } = this.view;
    if (!play || step < play.origin) this.begin(step);
    else if (step === total) this.view.showTab("Moves");
    else this.begin(play.origin, play.moves.filter((_, index) => play.starts[index] < step));
  }

  act(actions) {
    return this.run(async () => {
      const { play } = this;
      await this.open({ play, actions });
      const count = play.moves.length;
      if (this.play.moves.length > count) this.undoTo = [...this.undoTo.filter((n) => n < count), count];
      else this.view.warn("Nothing can be delivered. Fire a timer, release a message or send a request.");
    });
  }

  undo() {
    this.run(() => {
      const { origin, moves } = this.play, kept = this.undoTo.findLast((count) => count < moves.length) ?? -1;
      return this.open({ play: { origin, moves: moves.slice(0, kept) } });
    });
  }

  async save() {
    const { file, digest, notes, command } = await debugRequest({ what: "save", play: this.play });
    const link = html("a", { href: `/debug?${new URLSearchParams({ file })}`, text: "Replay it here" });
    const lines = [
      [html("b", { text: "✓ Saved." }), ` The file gives the same digest, ${digest.slice(0, 16)}. `, link, ", or:"],
      [html("code", { text: command })],
      ...notes.map((note) => [note]),
    ];
    this.status.append(html("div", { class: "saved" }, ...lines.map((parts) => html("p", {}, ...parts))));
  }

  movesPanel() {
    const { step, outline } = this.view;
    if (step === outline.total) return this.moves.draw(outline);
    const buttons = [
      actionButton("Go to the last step", () => this.view.go(outline.total)),
      actionButton(`Play from step ${step}`, () => this.playFromHere()),
    ];
    const text = "This is an earlier step. Playing from it discards the later moves.";
    return [html("p", { text }), html("div", { class: "move-line" }, ...buttons)];
  }

  // the head

  drawHead() {
    const outline = this.view.source?.outline, { play } = this, primary = { class: "button primary" };
    const button = (text, onClick, attributes) => actionButton(text, onClick, { "data-key": text, ...attributes });
    const reload = () => this.run(() => debugPost("/stop").then(() => this.readAddress()));
    const again = button("Record again", reload, { title: "Read the file and its code again" });
    const leave = button("Back to the run", () => this.run(() => this.open({ step: play?.origin || undefined })));
    if (!outline) return redraw(this.head, html("h1", { text: "Debugger" }), again, location.hash && leave);
    const buttons = play ? [
      leave,
      button("Undo", () => this.undo(), { disabled: !play.moves.length, title: "Undo the last move (u)" }),
      button("Save", () => this.run(() => this.save()), { ...primary, title: "Save as an experiment file" }),
    ] : [
      again,
      button("Play from the start", () => this.begin(0), { title: "In a new cluster, without faults or requests" }),
      button("Play from here", () => this.playFromHere(), { ...primary, title: "Choose the next steps (p)" }),
    ];
    document.title = `${outline.title} · Debugger · splitbrain`;
    redraw(this.head, html("h1", { text: outline.title }), this.facts(outline), html("div", {}, ...buttons));
  }

  facts({ play, seed, digest, choices }) {
    if (play) return html("p", { text: `playing from ${play.origin ? `step ${play.origin}` : "the start"}` });
    if (choices.length === 1) return html("p", { text: `seed ${seed} · digest ${digest.slice(0, 16)}` });
    const options = choices.map((text, value) => html("option", { value, text }));
    const menu = html("select", { "aria-label": "Run of the file" }, ...options), target = dataOf("debug");
    menu.value = target.choice ?? 0;
    menu.addEventListener("change", () => {
      location.assign(`?${new URLSearchParams({ ...target, choice: menu.value })}`);
    });
    return html("p", {}, menu);
  }
}

new DebugPage(document.getElementById("debugger"));
