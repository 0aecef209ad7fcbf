// Who was harmed and when, beside a picture of the cluster at one moment, and what happened. Times are in seconds.

const PLAY_S = 20; // how long playing the whole axis takes
const STEP_MS = 1500; // with reduced motion, playing rests on each event for this long
const LABEL_PX = 32; // of the strips' width, titles included; faults that begin closer have one label
const NO_MOMENT = { at: "", design: "", run: "" }; // takes a scene's moment out of the address
const SIGNS = { leader: "★", down: "✕", paused: "‖" };
const EFFECT_ORDER = ["cut", "lossy", "slow"]; // a link shows the first that applies

const covers = ([from, to], at) => from <= at && at < to;

class Scene {
  constructor(root, variants) {
    this.root = root;
    this.variants = variants;
    this.chosen = 0;
    this.timer = null;
    const runs = variants.flatMap((variant) => variant.runs);
    this.span = [Math.min(...runs.map((run) => run.span[0])), Math.max(...runs.map((run) => run.span[1]))];
    this.seeds = [...new Set(runs.map((run) => run.seed))];
    this.addControls();
    followAddress(root, () => this.readAddress());
  }

  /** Show the moment that the address names, or else the middle of the first fault. */
  readAddress() {
    if (this.timer !== null) return; // the address gets the moment when playing ends
    const seed = this.seeds.find((name) => name === inAddress("run")[0]) ?? this.seeds[0];
    if (seed !== this.seed) this.showSeed(seed);
    const [from, to] = this.runs[0].faults[0]?.span ?? this.span;
    const [at = (from + Math.min(to, this.span[1])) / 2] = numbersInAddress("at");
    const variant = this.variants.findIndex(({ name }) => name === inAddress("design")[0]);
    this.jumpTo(Math.min(this.span[1], Math.max(this.span[0], at)), Math.max(0, variant));
  }

  noteMoment() {
    noteInAddress({
      at: [Number(this.at.toFixed(6))],
      design: this.chosen ? this.variants[this.chosen].name : "",
      run: this.seed === this.seeds[0] ? "" : this.seed,
    });
  }

  part(name) {
    return this.root.querySelector(`[data-part=${name}]`);
  }

  /** A time's share of the axis. */
  share(at) {
    const [from, to] = this.span;
    return Math.min(1, Math.max(0, (at - from) / (to - from)));
  }

  /** The style that puts an element over an interval of the axis. */
  over([from, to]) {
    return `left:${100 * this.share(from)}%;width:${100 * (this.share(to) - this.share(from))}%`;
  }

  addControls() {
    this.button = html("button", { type: "button", text: "▶ Play" });
    this.button.addEventListener("click", () =>
      this.timer === null ? this.play() : this.jumpTo(this.at, this.chosen),
    );
    const options = this.seeds.map((seed) => html("option", { text: seed }));
    this.seedMenu = html("select", { "aria-label": "The seed that is shown" }, ...options);
    this.seedMenu.addEventListener("change", () => {
      this.showSeed(this.seedMenu.value);
      this.moveTo(this.at);
      this.noteMoment();
    });
    this.part("tools").append(options.length > 1 ? this.seedMenu : html("span", { text: this.seeds[0] }), this.button);
    this.part("pictures").addEventListener("pointerover", () => this.moveTo(this.at)); // shows a box's round trips
    const [min, max] = this.span;
    this.slider = html("input", { type: "range", min, max, step: (max - min) / 250, "aria-label": "Time" });
    this.slider.addEventListener("input", () => this.jumpTo(Number(this.slider.value), this.chosen));
  }

  /** Draw each variant's run of a seed, or its first run if it lacks that seed. */
  showSeed(seed) {
    this.seed = seed;
    this.seedMenu.value = seed;
    this.runs = this.variants.map(({ runs }) => runs.find((run) => run.seed === seed) ?? runs[0]);
    this.names = this.variants.map(({ name }, index) =>
      [name, this.runs[index].seed === seed ? "" : this.runs[index].seed].filter(Boolean).join(", "),
    );
    const strips = this.part("strips");
    strips.replaceChildren(this.axis(), ...this.runs.map((run, index) => this.strips(run, index)));
    const letters = [...strips.querySelectorAll(".row > :first-child")].map((title) => title.textContent.length);
    strips.style.setProperty("--letters", Math.max(...letters));
    strips.classList.toggle("dense", strips.querySelectorAll(".row").length > 20);
    this.part("lines").replaceChildren(...this.runs.map((run, index) => this.lines(run, index)));
  }

  axis() {
    const { ticks, step } = roundTicks(...this.span, this.root.clientWidth < 600 ? 4 : 8);
    const labels = ticks.map((at) =>
      html("span", { text: `${formatTime(at * 1e9, step * 1e9)} s`, style: `left:${100 * this.share(at)}%` }),
    );
    return html("div", { class: "ruler" }, html("div", { class: "ticks" }, ...labels), this.slider);
  }

  /** A variant's faults, its strip for each pool of users, and its lanes of leaders. */
  strips(run, index) {
    const name = html("button", { type: "button", text: this.names[index], title: this.names[index] });
    letNameWrap(name);
    name.addEventListener("click", () => this.jumpTo(this.at, index));
    const bands = run.faults.map(({ span }) => html("i", { style: this.over(span) }));
    const surface = html("div", { class: "bands" }, ...bands, html("b"));
    const rows = [
      sceneRow(this.names[index] ? name : html("span"), this.faultLabels(run), "faults"),
      ...run.strips.map(([users, areas]) => sceneRow(rowTitle(users), [this.strip(run, users, areas)], "served")),
      ...run.lanes.flatMap(([title, bars]) => this.lane(title, bars)),
    ];
    const block = html("div", { class: "block" }, surface, ...rows);
    const follow = (event) => {
      const { left, width } = surface.getBoundingClientRect();
      const [from, to] = this.span;
      const share = Math.min(1, (event.clientX - left) / width);
      if (event.buttons === 1 && share >= 0) this.jumpTo(from + share * (to - from), index);
    };
    for (const type of ["pointerdown", "pointermove"]) block.addEventListener(type, follow);
    return block;
  }

  /** Each label reaches to the next. */
  faultLabels({ faults }) {
    const labels = [];
    const least = LABEL_PX / this.part("strips").clientWidth;
    for (const { span, title } of faults) {
      const [from] = span;
      const last = labels.at(-1);
      if (last && this.share(from) - this.share(last.from) < least) last.text += `; ${title}`;
      else labels.push({ from, text: title });
    }
    return labels.map(({ from, text }, index) => {
      const style = this.over([from, labels[index + 1]?.from ?? Infinity]);
      return html("span", { title: text, style }, html("span", { text }));
    });
  }

  strip(run, users, areas) {
    const viewBox = `0 0 ${(run.span[1] - run.span[0]) / run.bin} 100`;
    const label = `${users}: ${Object.keys(areas).join(", ")}`;
    return svg(
      "svg",
      { viewBox, preserveAspectRatio: "none", style: this.over(run.span), role: "img", "aria-label": label },
      ...harmAreas(areas),
    );
  }

  /** The first row has the newest leader at each time. Older ones that still lead get the rows below. */
  lane(title, bars) {
    const shown = bars.filter(([from, to]) => this.share(from) < this.share(to)).sort(([a], [b]) => b - a);
    const times = [...new Set(shown.flatMap(([from, to]) => [from, to]))].sort((a, b) => a - b);
    const rows = [[]];
    for (const [index, from] of times.entries()) {
      for (const [depth, [, , text]] of shown.filter((bar) => covers(bar, from)).entries()) {
        const last = (rows[depth] ??= []).at(-1);
        if (last?.[1] === from && last[2] === text) last[1] = times[index + 1];
        else rows[depth].push([from, times[index + 1], text]);
      }
    }
    const drawn = (bar) => html("span", { text: bar[2], title: bar[2], style: this.over(bar) });
    return rows.map((row, index) =>
      sceneRow(rowTitle(index ? `also ${title}` : title), row.map(drawn), index ? "leaders also" : "leaders"),
    );
  }

  lines(run, index) {
    const items = run.lines.map(([at, time, kind, text]) => {
      const words = html("span", { text });
      const button = html("button", { type: "button" }, html("time", { text: time }), words);
      button.addEventListener("click", () => {
        this.jumpTo(at, index);
        this.part("pictures").scrollIntoView({ block: "nearest" });
      });
      return html("li", { "data-kind": kind }, button);
    });
    const about = [this.variants[index].name, this.seeds.length > 1 ? run.seed : ""].filter(Boolean).join(", ");
    const title = html("h3", { text: about ? `What happened: ${about}` : "What happened" });
    return html("div", { hidden: !items.length }, title, html("ol", {}, ...items));
  }

  jumpTo(at, variant) {
    this.stop();
    this.chosen = variant;
    this.moveTo(at);
    this.noteMoment();
  }

  moveTo(at) {
    this.at = at;
    this.slider.value = at;
    this.root.style.setProperty("--at", `${100 * this.share(at)}%`);
    this.root.querySelectorAll(".block").forEach((block, index) => {
      block.querySelector("button")?.setAttribute("aria-pressed", index === this.chosen);
    });
    this.root.querySelectorAll("ol").forEach((list, variant) => {
      const current = this.runs[variant].lines.findLastIndex(([lineAt]) => lineAt <= at);
      [...list.children].forEach((item, index) => item.classList.toggle("current", index === current));
    });
    const run = this.runs[this.chosen];
    const pictures = [...this.part("pictures").children];
    pictures.forEach((picture, index) => picture.classList.toggle("unchosen", index !== run.picture));
    const state = markCluster(pictures[run.picture], run, Math.min(at, run.span[1] - 1e-6));
    const time = `${formatTime(at * 1e9, (this.span[1] - this.span[0]) * 1e7)} s`;
    const when = this.names[this.chosen] ? `${this.names[this.chosen]} at ${time}` : `At ${time}`;
    this.part("moment").replaceChildren(html("b", { text: when }), `: ${state}`);
    this.slider.setAttribute("aria-valuetext", `${when}: ${state}`);
  }

  /** Move to the end of the axis: smoothly, or from event to event if the user prefers reduced motion. */
  play() {
    const [from, to] = this.span;
    const began = performance.now();
    if (this.at >= to) this.moveTo(from);
    const start = this.at;
    const smooth = () => start + ((performance.now() - began) / 1000 / PLAY_S) * (to - from);
    const stepped = () => this.runs[this.chosen].lines.find(([at]) => at > this.at)?.[0] ?? to;
    const advance = () => {
      this.moveTo(Math.min(to, reducedMotion ? stepped() : smooth()));
      if (!this.root.isConnected) this.stop();
      else if (this.at >= to) this.jumpTo(to, this.chosen);
    };
    this.timer = setInterval(advance, reducedMotion ? STEP_MS : 40);
    this.button.textContent = "‖ Pause";
  }

  stop() {
    clearInterval(this.timer);
    this.timer = null;
    this.button.textContent = "▶ Play";
  }
}

/** The paths that `harm_areas.py` gives. A step is 1 wide and 100 high. */
function harmAreas(areas) {
  return Object.entries(areas).map(([layer, d]) => svg("path", { "data-layer": layer, d }));
}

function sceneRow(title, marks, kind) {
  return html("div", { class: `row ${kind}` }, title, html("div", {}, ...marks));
}

function rowTitle(text) {
  return html("span", { text, title: text });
}

/** Show a run's state at a time in the picture of its cluster. Returns that state in words. */
function markCluster(picture, run, at) {
  const faults = run.faults.filter(({ span }) => covers(span, at) || span[0] === at);
  const leads = run.leads.filter((lead) => covers(lead, at));
  const absences = run.absences.filter((absence) => covers(absence, at));
  const names = { leader: [], down: [], paused: [] };
  for (const element of picture.querySelectorAll("[data-nodes]")) {
    const nodes = element.dataset.nodes.split(" ").map(Number);
    const lead = leads.find(([, , node]) => node === nodes[0]);
    const state = absences.find(([, , node]) => node === nodes[0])?.[3] ?? (lead ? "leader" : "");
    const marks = new Set(faults.flatMap((fault) => nodes.map((node) => fault.nodes[node] ?? "")));
    element.dataset.state = state;
    element.querySelector(".state").textContent = (SIGNS[state] ?? "") + ((state === "leader" && lead[3]) || "");
    element.querySelector(".mark").textContent = [...marks].join("");
    names[state]?.push(element.querySelector("title").textContent);
  }
  const near = picture.querySelector(".site:hover") ?? picture.querySelector("[data-state=leader]")?.parentNode;
  for (const wire of picture.querySelectorAll(".wire")) markLink(wire, faults, near?.dataset.site ?? "0");
  const titles = faults.map(({ title, nodes }) =>
    Object.values(nodes).includes("A") ? `${title} (letters mark the sides)` : title,
  );
  const listed = (servers) => (servers.length > 4 ? `${servers.length} servers` : servers.join(", "));
  const states = Object.entries(names).filter(([, servers]) => servers.length);
  return [
    titles.length > 4 ? `${titles.length} faults` : titles.join("; ") || "no fault",
    ...(run.lanes.length && !names.leader.length ? ["no leader"] : []),
    ...states.map(([state, servers]) => `${SIGNS[state]}\u00a0${state}: ${listed(servers)}`),
  ].join(" · ");
}

/** Mark a link with the worst effect on it. An arrow gives the direction, if only one is affected. */
function markLink(wire, faults, nearSite) {
  const [left, right] = wire.dataset.link.split(" ");
  const ways = [`${left} ${right}`, `${right} ${left}`];
  const onLink = faults.filter(({ links }) => ways.some((way) => way in links));
  const effect = EFFECT_ORDER.find((candidate) => onLink.some((fault) => fault.effect === candidate)) ?? "";
  const worst = onLink.filter((fault) => fault.effect === effect);
  const [rightwards, leftwards] = ways.map((way) => worst.some(({ links }) => way in links));
  const isWhole = worst.some(({ links }) => ways.some((way) => links[way]));
  const word = effect && `${isWhole ? "" : "partly "}${effect}`;
  wire.dataset.effect = effect;
  wire.classList.toggle("partly", Boolean(effect) && !isWhole);
  wire.classList.toggle("near", left === nearSite || right === nearSite);
  wire.querySelector(".sign").textContent = rightwards === leftwards ? word : rightwards ? `${word} →` : `← ${word}`;
}

function drawScene() {
  const root = document.querySelector(".scene");
  const variants = dataOf("scene");
  if (root && variants) new Scene(root, variants);
}
