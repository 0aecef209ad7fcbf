// The sides of a page over time on one axis: one seed or the median of all, for all users or a region and a function.

const VARIANT_COLOURS = 7, VARIANT_DASHES = [null, "6 4", "2 4", "9 4 2 4", "4 3", "12 4"];
const ALL_SEEDS = "all";
const MOST_BREAK_LINES = 6; // more would hide the charts
const THROUGHOUT = 0.95; // of the run: a longer fault gets no band, which would only darken the charts
const SAME_TIME = 1 / 200; // of the run: faults that are this close count as the same, since real time is never exact

const unique = (items) => [...new Set(items)];
const strokeOf = (index) => [`var(--kind-${index % VARIANT_COLOURS})`, VARIANT_DASHES[index % VARIANT_DASHES.length]];
const runsOf = (variants) => variants.flatMap((variant) => variant.runs);

function overlayCharts(data) {
  const choices = document.querySelector("[data-part=choices]"), chosen = { region: "", function: "" };
  const change = (values) => drawOverlay(Object.assign(chosen, values), data.width);
  const chooseSet = (set) => {
    const { options, first } = seedOptions(set);
    choices.querySelector("[data-choice=Runs]")?.remove();
    if (options.length > 1) choices.append(choice("Runs", options, first, (seed) => change({ seed })));
    change({ set, seed: first });
  };
  const first = Math.max(0, data.sets.findIndex((set) => runsOf(set.variants).some((run) => run.failed)));
  if (data.sets.length > 1) choices.append(choice("Setting", data.sets.map((set, index) => [index, set.name]), first, (index) => chooseSet(data.sets[index])));
  const parts = data.sets.flatMap((set) => runsOf(set.variants)).flatMap((run) => run.parts);
  for (const [key, label] of [["region", "Region"], ["function", "Operation"]]) {
    const names = unique(parts.map((part) => part[key]).filter(Boolean));
    if (names.length > 1) choices.append(choice(label, [["", "all"], ...names.map((name) => [name, name])], "", (name) => change({ [key]: name })));
  }
  chooseSet(data.sets[first]);
  keepChartMenusInAddress(choices);
}

/** The options of the menu of runs, and the one that is chosen at first. */
function seedOptions({ variants }) {
  const runs = runsOf(variants), seeds = unique(runs.map((run) => run.seed));
  const options = seeds.map((seed) => [seed, `seed ${seed}${runs.some((run) => run.seed === seed && run.failed) ? " ✕" : ""}`]);
  const example = (runs.find((run) => run.failed) ?? runs[0]).seed;
  const isPaired = variants.every((variant) => variant.runs.some((run) => run.seed === example));
  // A large group holds mostly failed runs, whose median would mislead. So would one over different faults.
  const hasMedian = seeds.length > 1 && (!isPaired || variants.every((variant) => variant.whole));
  const isAlike = variants.every((variant) => faultSpans(variant.runs).every((span) => span.runs.size === variant.runs.length));
  return { options: hasMedian ? [[ALL_SEEDS, `all ${seeds.length} seeds`], ...options] : options, first: hasMedian && (isAlike || !isPaired) ? ALL_SEEDS : example };
}

/** A run with the lines of the chosen region and function. It has none if it lacks such operations. */
function narrowed(run, chosen) {
  if (!chosen.region && !chosen.function) return run;
  return { ...run, lines: run.parts.find((part) => part.region === chosen.region && part.function === chosen.function)?.lines ?? {} };
}

/** A labelled menu of [value, text]. */
function choice(label, options, chosen, onChange) {
  const menu = html("select", {}, ...options.map(([value, text]) => html("option", { value, text, selected: value === chosen })));
  menu.addEventListener("change", () => onChange(menu.value));
  return html("label", { "data-choice": label }, label, menu);
}

function drawOverlay(chosen, width) {
  const { set, seed } = chosen;
  const variants = set.variants
    .map((variant, index) => ({ name: variant.name, stroke: strokeOf(index), runs: variant.runs.filter((run) => seed === ALL_SEEDS || run.seed === seed).map((run) => narrowed(run, chosen)) }))
    .filter((variant) => variant.runs.length);
  const runs = runsOf(variants), marks = runs.flatMap((run) => run.breaks);
  const shared = {
    view: new View(0, Math.max(...runs.map((run) => run.end), ...marks.map((mark) => mark.at * 1.01))),
    warmUp: Math.min(...runs.map((run) => run.warmUp)),
    faults: faultSpans(runs).filter((span) => span.runs.size === runs.length && span.to - span.from < runs[0].end * THROUGHOUT),
    breaks: marks.filter((mark) => mark.first).length <= MOST_BREAK_LINES ? marks : [],
  };
  const coincide = variants.length > 1 && unique(variants.map((variant) => JSON.stringify(variant.runs.map(({ lines }) => [lines.answered, lines.p50, lines.p99, lines.errors])))).length === 1;
  document.querySelector("[data-part=zoom]").replaceChildren(...viewButtons(shared.view));
  document.querySelector("[data-part=legend]").replaceChildren(...variants.map(legendEntry));
  document.querySelector("[data-part=shown]").textContent = [
    meaningOfLines(variants, seed),
    chosen.function ? "An operation that was never sent is left out if its type is not known." : "",
    coincide ? "The variants have the same throughput, latency and errors, so those lines coincide." : "",
    runs.some((run) => run.moreFaults) ? `Only the first ${Math.max(...runs.map((run) => run.faults.length))} faults of a run are drawn.` : "",
  ].join(" ");
  const panels = [];
  for (const old of document.querySelectorAll("#overlay [data-chart]")) {
    const host = old.cloneNode(), name = host.dataset.chart; // a new element, so that the old chart stops watching its size
    old.replaceWith(host);
    if (name === "faults") faultLanes(host, shared, variants);
    else if (name === "breaks") breakLanes(host, shared, variants.map(breaksOf));
    else panels.push(variantLines(host, shared, variants, width));
  }
  overlayKeys(shared.view, panels);
  keepViewInAddress(document.getElementById("overlay"), shared.view);
}

let earlierKeys = null; // each choice in the menus makes a new view, and the keys must move only that

/** Let keys move the charts, and read out their values at the cursor. */
function overlayKeys(view, panels) {
  earlierKeys?.abort();
  earlierKeys = new AbortController();
  keys(document.getElementById("overlay"), view, earlierKeys.signal);
  const reading = document.querySelector("[data-part=reading]");
  reading.textContent = "";
  view.read = (ns) => {
    const values = panels.map(({ options }) => `${options.title}: ${options.tip(ns).map((pair) => pair.join(" ")).join(", ")}`);
    reading.textContent = [`At ${formatTime(ns, (view.domain[1] - view.domain[0]) / 400)} s`, ...values].join("; ");
  };
}

function meaningOfLines(variants, seed) {
  const isSingle = variants.every((variant) => variant.runs.length === 1);
  if (isSingle) return `Each line is one run${seed === ALL_SEEDS ? "" : `, with seed ${seed}`}.`;
  const ofMeters = document.querySelector("[data-meter]") ? ", or for a counter or gauge the largest value" : "";
  return `A faint line is a run. A strong one is the median over the seeds${ofMeters}.`;
}

function legendEntry({ name, stroke: [colour, dash], runs }) {
  const sign = svg("svg", { width: 28, height: 12, "aria-hidden": "true" }, svg("path", { d: "M0 6h28", style: `stroke:${colour};stroke-width:2.4`, "stroke-dasharray": dash }));
  const page = runs.length === 1 ? runs[0].page : null;
  return html("span", { class: "key" }, sign, html(page ? "a" : "span", { href: page, text: name }));
}

function breaksOf({ name, runs }) {
  const marks = runs.flatMap((run) => run.breaks.map((mark) => ({ ...mark, run: `${name}, seed ${run.seed}` })));
  return { name, marks, empty: runs.some((run) => run.failed) ? "a check failed, but names no time" : "no check failed" };
}

/** The faults of some runs. Those of one kind and time are one span, with the runs that have it and all that it hit. */
function faultSpans(runs) {
  const spans = [], close = Math.max(...runs.map((run) => run.end)) * SAME_TIME;
  for (const run of runs) {
    for (const { fault, detail, from, to } of run.faults) {
      const until = Math.max(from, Math.min(to, run.end));
      let span = spans.find((other) => other.fault === fault && Math.abs(other.from - from) <= close && Math.abs(other.to - until) <= close);
      if (!span) spans.push((span = { fault, from, to: until, runs: new Set(), details: new Map() }));
      span.runs.add(run);
      span.details.set(run, [...(span.details.get(run) ?? []), detail]);
    }
  }
  for (const span of spans) span.detail = unique([...span.details.values()].map((details) => details.join(" and "))).join(" or ");
  return spans.sort((a, b) => a.from - b.from);
}

/** A lane for each variant, or one for all if they have the same faults. A fault that few runs have is paler. */
function faultLanes(host, shared, variants) {
  const all = runsOf(variants), hits = (variant, span) => unique(variant.runs.map((run) => String(span.details.get(run)))).sort().join();
  const isShared = faultSpans(all).every((span) => span.runs.size === all.length && unique(variants.map((variant) => hits(variant, span))).length === 1);
  const lanes = (isShared ? [{ name: "", runs: all }] : variants).flatMap(({ name, runs }) => faultRows(faultSpans(runs)).map((spans, row) => ({ name: row ? "" : name, owner: name, total: runs.length, spans })));
  const words = (lane, span) => `${span.detail}${span.runs.size < lane.total ? ` (${span.runs.size} of ${lane.total} runs)` : ""}`;
  new Panel(host, { ...shared, faults: [] }, {
    label: "Faults over time", bare: true, top: 2,
    height: (panel) => lanes.length * laneHeight(panel, lanes),
    draw(panel) {
      lanes.forEach((lane, index) => {
        const y = namedLane(panel, lanes, index) + 2;
        if (!lane.spans.length) panel.marks.append(svg("text", { x: 8, y: y + 13, text: "no fault" }));
        lane.spans.forEach((span, place) => {
          const left = panel.x(span.from), width = Math.max(3, panel.x(span.to) - left);
          const next = Math.min(panel.width, panel.x(lane.spans[place + 1]?.from ?? Infinity));
          const spots = [[Math.max(0, left) + 5, Math.min(next, left + width)], [left + width + 5, next]]; // in the bar, or to its right
          const [text, x] = [words(lane, span), span.fault].flatMap((label) => spots.filter(([from, to]) => from + label.length * 6.2 < to).map(([from]) => [label, from]))[0] ?? [];
          panel.marks.append(svg("rect", { class: "fault", x: left, y, width, height: 18, rx: 3, opacity: 0.35 + (0.65 * span.runs.size) / lane.total }));
          if (text && left + width > 0) panel.marks.append(svg("text", { class: "fault-name", x, y: y + 13, text }));
        });
      });
    },
    notes: (ns, panel) => lanes.flatMap((lane) => lane.spans
      .filter((span) => span.from <= ns && panel.x(ns) <= panel.x(span.to) + 3)
      .map((span) => shortened(`${lane.owner ? `${lane.owner}, ` : ""}${words(lane, span)}`, 200))),
  });
}

/** Spread spans over a few rows, so that they overlap as little as possible. */
function faultRows(spans, most = 7) {
  const rows = [[]], end = (row) => row.at(-1)?.to ?? 0;
  for (const span of spans) {
    const free = rows.find((row) => end(row) <= span.from);
    if (free) free.push(span);
    else if (rows.length < most) rows.push([span]);
    else rows.reduce((a, b) => (end(a) <= end(b) ? a : b)).push(span);
  }
  return rows;
}

const median = (sorted) => (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
const largest = (sorted) => sorted.at(-1);

/** One line from several: `pick` gets the sorted values of each bin that has any. */
function combined(lines, pick) {
  return Array.from({ length: Math.max(0, ...lines.map((line) => line.length)) }, (_, bin) => {
    const values = lines.map((line) => line[bin] ?? null).filter((value) => value !== null).sort((a, b) => a - b);
    return values.length ? pick(values) : null;
  });
}

/** The strong line's value in one bin, with the runs' range, and their count if some have no value there. */
function overSeeds({ each, strong }, bin, format) {
  const values = each.map((line) => line[bin] ?? null).filter((value) => value !== null);
  if (!values.length) return format(strong[bin]);
  const [low, high] = [Math.min(...values), Math.max(...values)].map((value) => format(value));
  const spread = [low === high ? "" : `${low} to ${high}`, values.length < each.length ? `${values.length} of ${each.length} runs` : ""].filter(Boolean).join(", ");
  return spread ? `${format(strong[bin])} (${spread})` : format(strong[bin]);
}

function variantLines(host, shared, variants, width) {
  const { chart, meter } = host.dataset, isLatency = chart === "p50" || chart === "p99";
  const format = isLatency ? ms : (value) => formatNumber(value, 6) + (meter || !Number.isFinite(value) ? "" : "/s");
  const lines = variants.map((variant) => {
    const each = variant.runs.map((run) => (meter ? run.meters[meter]?.values : run.lines[chart]) ?? []).map((line) => (isLatency ? line.map(asWait) : line));
    return { ...variant, each, strong: combined(each, meter ? largest : median) }; // a median would hide a rare double charge
  });
  const values = lines.flatMap((line) => line.each.flat()).filter((value) => value !== null);
  const scale = isLatency ? waitScale(values, { gap: 0.18, mostTicks: 5 }) : linearScale(values);
  const title = host.parentNode.querySelector("h3").textContent;
  return new Panel(host, shared, {
    title, label: `${title} over time`, height: 120, axis: true,
    draw(panel) {
      const y = (value) => panel.height * (1 - scale.share(value));
      const path = (line, [colour, dash], more) => svg("path", { d: linePath(panel, { level: { width }, first: 0, last: line.length }, line, y), style: `stroke:${colour}`, "stroke-dasharray": dash, ...more });
      panel.drawValues(scale.ticks.map((tick) => [y(tick), tick ? format(tick) : "0"]));
      for (const { each, stroke } of lines) if (each.length > 1) panel.marks.append(...each.map((line) => path(line, [stroke[0], null], { class: "line one-run" })));
      for (const line of lines) panel.marks.append(path(line.strong, line.stroke, { class: "line variant-line", "data-series": line.name }));
      if (!values.length) panel.marks.append(svg("text", { x: 12, y: 24, text: "no values" }));
    },
    tip: (ns) => lines.map((line) => [line.name, overSeeds(line, Math.floor(ns / width), format)]),
  });
}
