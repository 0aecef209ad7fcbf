// The run as sentences (faults, leaders, nodes that went down), and a field that jumps to any time.

const STORY_ROWS = 60; // rows in the table

const PLURAL = { leads: "lead", stands: "stand", is: "are", goes: "go", "no longer leads": "no longer lead" };

/** The charts' bands and bars in order of time: [{at, who, what}]; `who` lists all with the same `what`. */
function happenings(run) {
  const found = new Map();
  const add = (at, what, who) => {
    const key = `${at} ${what}`;
    if (!found.has(key)) found.set(key, { at, what, who: [] });
    found.get(key).who.push(who);
  };
  for (const fault of run.faults) {
    add(fault.from, `begins: ${fault.detail}`, fault.step || fault.fault);
    if (!fault.open) add(fault.to, `ends: ${fault.detail}`, fault.step || fault.fault);
  }
  for (const lane of run.lanes.lanes) {
    lane.spans.forEach(([from, , what, term], place) => {
      const before = lane.spans[place - 1]?.[2];
      if (what === "leader") add(from, `leads in term ${term}`, lane.name);
      else if (what === "candidate") add(from, `becomes candidate in term ${term}`, lane.name);
      else if (what === "down") add(from, "is down", lane.name);
      else if (before === "down") add(from, "is up again", lane.name);
      else if (before === "leader") add(from, "no longer leads", lane.name);
    });
    for (const [from, to] of lane.pauses) {
      add(from, "is paused", lane.name);
      if (to < run.end) add(to, "goes on", lane.name);
    }
  }
  return [...found.values()].sort((one, other) => one.at - other.at);
}

/** A sentence for several subjects, with the verb in the plural. */
function ofMany(what, count) {
  const verb = Object.keys(PLURAL).find((one) => what === one || what.startsWith(`${one} `));
  return count > 1 && verb ? PLURAL[verb] + what.slice(verb.length) : what;
}

/** The events in view as a table; each time jumps to its event. */
function storyTable(run, look) {
  const root = document.querySelector("[data-part=story]");
  if (!root) return;
  const all = happenings(run), body = root.querySelector("tbody"), summary = root.querySelector("summary");
  const draw = () => {
    const [from, to] = run.view.domain, inView = all.filter(({ at }) => from <= at && at <= to);
    body.replaceChildren(...inView.slice(0, STORY_ROWS).map(({ at, who, what }) => {
      const button = html("button", { type: "button", class: "link", text: `${moment(at, 1e6)} s` });
      button.addEventListener("click", () => look(at));
      return html("tr", {}, html("td", { class: "still" }, button), html("td", {}, html("b", { text: shortened(who.join(", "), 90) }), ` ${ofMany(what, who.length)}`));
    }));
    const more = inView.length > STORY_ROWS ? `, the first ${STORY_ROWS}` : "";
    summary.textContent = `Faults and changes of roles in view, in words (${figure(inView.length, 9)}${more})`;
  };
  root.hidden = !all.length;
  root.open = all.length <= 14;
  run.view.watch((what) => { if (what === "domain") requestAnimationFrame(draw); });
  draw();
}

/** A field that jumps to a given time. */
function momentField(look) {
  const field = html("input", { type: "text", inputmode: "decimal", size: 7, placeholder: "12.3", "aria-label": "Go to a moment, in seconds" });
  field.addEventListener("change", () => {
    const ns = Number(field.value.replace(",", ".")) * 1e9;
    if (field.value.trim() && Number.isFinite(ns)) look(ns);
  });
  return html("label", {}, "go to", field, "s");
}

/** The leaders and the nodes that are down at a time, as text. */
function rolesAt(run, ns) {
  const at = (wanted) => run.lanes.lanes.filter((lane) => lane.spans.some(([from, to, what]) => what === wanted && from <= ns && ns < to));
  const leaders = at("leader").map((lane) => lane.name), down = at("down").map((lane) => lane.name);
  return [leaders.length ? `${leaders.join(", ")} lead${leaders.length > 1 ? "" : "s"}` : "", down.length ? `down: ${down.join(", ")}` : ""].filter(Boolean);
}
