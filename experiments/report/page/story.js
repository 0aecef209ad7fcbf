// The run as sentences (faults, leaders, nodes that went down), and a field that jumps to any time.

const STORY_ROWS = 60; // rows in the table

const PLURAL = { leads: "lead", stands: "stand", is: "are", goes: "go", "no longer leads": "no longer lead" };

/** The charts' bands and bars in order of time: [{at, who, what}]; `who` lists all with the same `what`. */
function storyEvents(run) {
  const events = new Map();
  const add = (at, what, who) => {
    const key = `${at} ${what}`;
    if (!events.has(key)) events.set(key, { at, what, who: [] });
    events.get(key).who.push(who);
  };
  for (const fault of run.faults) {
    add(fault.from, `begins: ${fault.detail}`, fault.step || fault.fault);
    if (!fault.open) add(fault.to, `ends: ${fault.detail}`, fault.step || fault.fault);
  }
  for (const lane of run.lanes.lanes) {
    lane.spans.forEach(([from, , what, term], index) => {
      const before = lane.spans[index - 1]?.[2];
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
  return [...events.values()].sort((a, b) => a.at - b.at);
}

/** Put a predicate's verb into the plural if there are several subjects. */
function conjugated(what, count) {
  const verb = Object.keys(PLURAL).find((singular) => what === singular || what.startsWith(`${singular} `));
  return count > 1 && verb ? PLURAL[verb] + what.slice(verb.length) : what;
}

/** The events in view as a table; each time jumps to its event. */
function storyTable(run, jumpTo) {
  const root = document.querySelector("[data-part=story]");
  if (!root) return;
  const all = storyEvents(run), body = root.querySelector("tbody"), summary = root.querySelector("summary");
  const draw = () => {
    const [from, to] = run.view.domain, inView = all.filter(({ at }) => from <= at && at <= to);
    body.replaceChildren(...inView.slice(0, STORY_ROWS).map(({ at, who, what }) => {
      const button = html("button", { type: "button", class: "link", text: `${formatTime(at, 1e6)} s` });
      button.addEventListener("click", () => jumpTo(at));
      return html("tr", {}, html("td", { class: "still" }, button), html("td", {}, html("b", { text: shortened(who.join(", "), 90) }), ` ${conjugated(what, who.length)}`));
    }));
    const more = inView.length > STORY_ROWS ? `, the first ${STORY_ROWS}` : "";
    summary.textContent = `Faults and changes of roles in view, in words (${formatNumber(inView.length, 9)}${more})`;
  };
  root.hidden = !all.length;
  root.open = all.length <= 14;
  run.view.watch((change) => { if (change === "domain") requestAnimationFrame(draw); });
  draw();
}

/** A field that jumps to a given time. */
function momentField(jumpTo) {
  const field = html("input", { type: "text", inputmode: "decimal", size: 7, placeholder: "12.3", "aria-label": "Go to a moment, in seconds" });
  field.addEventListener("change", () => {
    const ns = Number(field.value.replace(",", ".")) * 1e9;
    if (field.value.trim() && Number.isFinite(ns)) jumpTo(ns);
  });
  return html("label", {}, "go to", field, "s");
}

/** The leaders and the nodes that are down at a time, as text. */
function rolesAt(run, ns) {
  const at = (wanted) => run.lanes.lanes.filter((lane) => lane.spans.some(([from, to, what]) => what === wanted && from <= ns && ns < to));
  const leaders = at("leader").map((lane) => lane.name), down = at("down").map((lane) => lane.name);
  return [leaders.length ? `${leaders.join(", ")} lead${leaders.length > 1 ? "" : "s"}` : "", down.length ? `down: ${down.join(", ")}` : ""].filter(Boolean);
}
