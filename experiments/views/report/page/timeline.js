// The charts over time: faults, latency, throughput, who was harmed, roles.

const SERIES = [
  { name: "p50", label: "p50", stroke: "var(--series-1)" },
  { name: "p99", label: "p99", stroke: "var(--series-2)", dash: "6 3" },
  { name: "p999", label: "p99.9", stroke: "var(--series-3)", dash: "2 3" },
];

const ms = (value) => (value === null || value === undefined ? "–" : value === Infinity ? "no response" : formatDuration(value * 1e6));

function faultTrack(host, run) {
  const rows = [];
  const rowOf = run.faults.map((fault) => {
    let row = rows.findIndex((end) => end <= fault.from);
    if (row < 0) row = rows.length < 8 ? rows.push(0) - 1 : rows.indexOf(Math.min(...rows));
    rows[row] = fault.to;
    return row;
  });
  new Panel(host, run, {
    label: `${run.faults.length} faults over time`, bare: true, top: 2,
    height: Math.max(1, rows.length) * 21,
    draw(panel) {
      const [from, to] = panel.view.domain;
      run.faults.forEach((fault, index) => {
        if (fault.to < from || fault.from > to) return;
        const left = Math.max(-2, panel.x(fault.from)), right = Math.min(panel.width + 2, panel.x(fault.to));
        const y = rowOf[index] * 21 + 1, width = Math.max(3, right - left);
        const bar = svg("rect", { class: "fault", x: left, y, width, height: 18, rx: 3 });
        bar.append(svg("title", { text: `${fault.fault}: ${fault.detail}` }));
        panel.marks.append(bar);
        const text = fault.step || fault.fault, room = text.length * 6.6 + 10;
        const next = Math.min(panel.width, ...run.faults.filter((later, other) => rowOf[other] === rowOf[index] && later.from >= fault.to).map((later) => panel.x(later.from)));
        const x = width > room ? left + 6 : next - right > room ? right + 5 : null; // in the bar, or else to its right
        if (x !== null) panel.marks.append(svg("text", { class: "fault-name", x, y: y + 13, text }));
      });
    },
  });
}

function latencyChart(host, run) {
  const waits = [...run.levels.flatMap((level) => SERIES.flatMap(({ name }) => level[name])), ...run.dots.waits];
  const scale = waitScale(waits.map(asWait), { gap: 0.12 });
  return new Panel(host, run, {
    label: "Latency over time", height: 236, axis: true,
    draw(panel) {
      const y = (value) => panel.height * (1 - scale.share(value));
      panel.drawValues(scale.ticks.map((tick) => [y(tick), ms(tick)]));
      drawDots(panel, run, y);
      const bins = levelOf(run), ends = [];
      for (const series of SERIES) {
        const values = bins.level[series.name].map(asWait), path = linePath(panel, bins, values, y);
        if (!path) continue;
        panel.marks.append(svg("path", { class: "line", "data-series": series.name, d: path, style: `stroke:${series.stroke}`, "stroke-dasharray": series.dash }));
        for (let bin = bins.last - 1; bin >= bins.first; bin -= 1) {
          if (values[bin] === null || values[bin] === undefined) continue;
          ends.push({ y: y(values[bin]), text: series.label, fill: series.stroke });
          break;
        }
      }
      if (!panel.narrow) endLabels(panel, ends);
      if (waits.every((wait) => wait === null)) panel.marks.append(svg("text", { x: 12, y: 24, text: "no operation was measured" }));
    },
    tip(ns) {
      const { level } = levelOf(run), bin = binAt(level, ns);
      if (bin < 0) return [];
      return [
        ...SERIES.filter(({ name }) => level[name][bin] !== null).map(({ name, label }) => [label, ms(asWait(level[name][bin]))]),
        ["operations", `${formatNumber(level.requests[bin], 9)} in ${formatDuration(level.width)}`],
      ];
    },
  });
}

/** Every operation: answered as dots, the others as crosses. */
function drawDots(panel, run, y) {
  const [from, to] = panel.view.domain, paths = ["", ""];
  run.dots.at.forEach((at, index) => {
    const ns = at * 1e3, wait = asWait(run.dots.waits[index]), kind = wait === Infinity ? 1 : 0;
    if (ns < from || ns > to) return;
    const x = panel.x(ns).toFixed(1), height = y(wait).toFixed(1);
    paths[kind] += kind ? `M${x} ${height}m-3-3l6 6m0-6l-6 6` : `M${x} ${height}h.01`;
  });
  const style = run.dots.at.length < 100 ? "stroke-width:6" : null; // larger dots if there are few, or they would be overlooked
  ["answered", "unanswered"].forEach((kind, index) => {
    if (paths[index]) panel.marks.append(svg("path", { class: `dots ${kind}`, d: paths[index], style: index ? null : style }));
  });
}

/** Labels at the right ends of lines, pushed apart where they would touch. */
function endLabels(panel, ends) {
  ends.sort((a, b) => a.y - b.y);
  ends.forEach((end, index) => { if (index) end.y = Math.max(end.y, ends[index - 1].y + 14); });
  for (const end of ends) panel.inner.append(svg("text", { x: panel.width + 8, y: end.y + 4, text: end.text, style: `fill:${end.fill}` }));
}

const DASHES = [undefined, "6 3", "2 3"];

/** Lines of `run.load`, by the name of the chart: retries a second, or requests that wait. */
function loadChart(host, run) {
  const { width, count } = run.load, lines = Object.entries(run.load[host.dataset.chart]), rate = host.dataset.chart === "retries" ? "/s" : "";
  const top = Math.max(1, ...lines.flatMap(([, values]) => values)) * 1.08;
  return new Panel(host, run, {
    label: rate ? "Retries a second over time" : "Requests that wait for a worker over time", height: 90,
    draw(panel) {
      const y = (value) => panel.height * (1 - value / top);
      panel.drawValues(roundTicks(0, top, 3).ticks.map((tick) => [y(tick), tick ? `${formatNumber(tick)}${rate}` : "0"]));
      lines.forEach(([name, values], index) => {
        const path = linePath(panel, { level: { width }, first: 0, last: count }, values, y);
        panel.marks.append(svg("path", { class: "line", "data-series": name, d: path, style: `stroke:var(--series-${index + 1})`, "stroke-dasharray": DASHES[index] }));
      });
    },
    tip(ns) {
      const bin = binAt(run.load, ns);
      return bin < 0 ? [] : lines.map(([name, values]) => [name, values[bin] === null ? "–" : `${formatNumber(values[bin])}${rate}`]);
    },
  });
}

/** A counter or a gauge of the user's own. */
function meterChart(host, run) {
  const name = host.dataset.meter, { width } = run.meters, { values } = run.meters.lines[name];
  const scale = linearScale(values.filter((value) => value !== null));
  return new Panel(host, run, {
    label: `${name} over time`, height: 90,
    draw(panel) {
      const y = (value) => panel.height * (1 - scale.share(value));
      panel.drawValues(scale.ticks.map((tick) => [y(tick), formatNumber(tick)]));
      const path = linePath(panel, { level: { width }, first: 0, last: values.length }, values, y);
      panel.marks.append(svg("path", { class: "line", "data-series": name, d: path, style: "stroke:var(--series-1)" }));
    },
    tip: (ns) => [[name, formatNumber(values[Math.floor(ns / width)], 6)]],
  });
}

const SHARES = [["ok", "var(--share-ok)", "ok"], ["fail", "var(--share-fail)", "failed or unsent"], ["info", "var(--share-info)", "unknown"]];

function throughputChart(host, run) {
  new Panel(host, run, {
    label: "Operations a second over time, by outcome", height: 110,
    draw(panel) {
      const { level, first, last } = levelOf(run);
      let top = 0;
      for (let bin = first; bin < last; bin += 1) top = Math.max(top, level.answered[bin] + level.errors[bin]);
      top = (top || 1) * 1.08;
      const y = (value) => panel.height * (1 - value / top);
      const { ticks } = roundTicks(0, top, 4);
      panel.drawValues(ticks.map((tick) => [y(tick), tick ? `${formatNumber(tick)}/s` : "0"]));
      const base = new Array(last).fill(0);
      for (const [name, fill] of SHARES) {
        let path = "";
        for (let bin = first; bin < last; bin += 1) {
          const value = level[name][bin];
          if (!value) continue;
          const left = panel.x(bin * level.width), width = Math.max(0.8, panel.x((bin + 1) * level.width) - left - (this.gap ?? 0.6));
          path += `M${left.toFixed(1)} ${y(base[bin]).toFixed(1)}V${y(base[bin] + value).toFixed(1)}h${width.toFixed(1)}V${y(base[bin]).toFixed(1)}z`;
          base[bin] += value;
        }
        if (path) panel.marks.append(svg("path", { class: "share", "data-outcome": name, d: path, style: `fill:${fill}` }));
      }
    },
    tip(ns) {
      const { level } = levelOf(run), bin = binAt(level, ns);
      return bin < 0 ? [] : SHARES.map(([name, , label]) => [label, `${formatNumber(level[name][bin])}/s`]);
    },
  });
}

function availabilityChart(host, run) {
  new Panel(host, run, {
    label: "The percentage of requests that were affected, over time", axis: true,
    height: (panel) => run.users.length * (panel.narrow ? 50 : 38),
    draw(panel) {
      const { level } = levelOf(run), row = panel.narrow ? 50 : 38, over = panel.narrow ? 18 : 4;
      run.users.forEach((users, index) => {
        const top = index * row + over, height = row - over - 6;
        laneName(panel, users, top + (panel.narrow ? -5 : height / 2 + 4));
        const transform = `translate(${panel.x(0)} ${top}) scale(${panel.x(level.width) - panel.x(0)} ${height / 100})`;
        panel.marks.append(
          svg("g", { "data-users": users, transform }, ...harmAreas(level.areas[index])),
          svg("line", { class: "base", x1: 0, x2: panel.width, y1: top + height, y2: top + height }),
        );
      });
    },
    tip(ns) {
      const { level } = levelOf(run), bin = binAt(level, ns);
      if (bin < 0) return [];
      return run.users.map((users, index) => [users, level.harmed[index][bin] === null ? "no requests" : `${formatNumber(level.harmed[index][bin] * 100, 4)}% affected`]);
    },
  });
}

/** A lane's name: before it, or above it if there is no room. */
function laneName(panel, text, y) {
  const anchor = panel.narrow ? { x: 4 - panel.left, "text-anchor": "start" } : { x: -10, "text-anchor": "end" };
  panel.inner.append(svg("text", { class: "strong", ...anchor, y, text: shortened(text, panel.narrow ? 40 : 16) }));
}

const shortened = (text, most) => (text.length <= most ? text : `${text.slice(0, most - 1)}…`);
