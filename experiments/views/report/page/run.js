// Draws the page of a run: passes each chart its data.

const CHARTS = { faults: faultTrack, breaks: breakTrack, latency: latencyChart, throughput: throughputChart, availability: availabilityChart, retries: loadChart, queues: loadChart, meter: meterChart, roles: rolesChart };

function runPage(run) {
  run.view = new View(0, Math.max(run.end, ...run.breaks.map((mark) => mark.at)));
  const panels = document.getElementById("panels");
  keys(panels, run.view);
  const drawn = {};
  for (const chart of panels.querySelectorAll("[data-chart]")) drawn[chart.dataset.chart] = CHARTS[chart.dataset.chart](chart, run);
  run.view.read = (ns) => readOut(run, drawn.latency, ns);
  drawCurves(run.curves);
  const diagram = spaceTime(run);
  const jumpTo = (ns) => showTime(run, diagram, ns);
  timeTools(run, diagram, jumpTo);
  for (const scroll of document.querySelectorAll(".intervals")) showMarked(scroll);
  keepViewInAddress(panels, run.view);
  if (diagram) keepDiagramInAddress(diagram);
}

function drawCurves(curves) {
  const chart = document.querySelector("[data-chart=curves]");
  if (!chart) return;
  curveKeys(chart.parentNode.querySelector("figcaption"), curves);
  curvesChart(chart, curves);
}

function timeTools(run, diagram, jumpTo) {
  const tools = document.querySelector("[data-tools=time]");
  tools.append(...viewButtons(run.view), momentField(jumpTo));
  if (diagram) {
    const button = html("button", { type: "button", text: "Messages at this time ↓", title: "Show the messages about the cursor" });
    button.addEventListener("click", () => {
      const [from, to] = run.view.domain;
      diagram.around(run.view.cursor ?? (from + to) / 2);
      diagram.show();
    });
    tools.append(button);
  }
  tools.append(html("span", { class: "hint", text: "Drag to zoom, double-click for all; or focus the charts and use the arrow keys." }));
}

/** Move all drawings to a time, and describe the state at that time. */
function showTime(run, diagram, ns) {
  const [from, to] = run.view.domain, [first, last] = run.view.full;
  const at = Math.min(last, Math.max(first, ns)), width = Math.min(to - from, (last - first) / 6);
  if (at < from || at > to || to - from > width) run.view.set(at - width / 2, at + width / 2);
  run.view.point(at);
  run.view.read(at);
  if (diagram) diagram.around(at);
}

/** Scroll a picture to the operation that can't be explained, but not past the first one that it contradicts. */
function showMarked(scroll) {
  const marked = scroll.querySelector(".interval.stuck rect");
  if (!marked) return;
  const lefts = [...scroll.querySelectorAll(":is(.named, .stuck) rect")].map((bar) => bar.getBoundingClientRect().left);
  const frame = scroll.getBoundingClientRect(), names = scroll.querySelector(".owners").getBoundingClientRect();
  const toFirst = Math.min(...lefts) - 4 - names.width - frame.left;
  const toMarked = marked.getBoundingClientRect().right + 24 - frame.right;
  scroll.scrollLeft += Math.max(0, Math.min(toFirst, toMarked));
}

/** The values under the cursor as text, for keyboard users and after a jump to a time. */
function readOut(run, panel, ns) {
  const values = panel.options.tip(ns, panel).map(([name, value]) => `${name} ${value}`);
  const faults = run.faults.filter((fault) => fault.from <= ns && ns <= fault.to).map((fault) => `${fault.fault} ${fault.detail}`);
  const [from, to] = run.view.domain;
  document.querySelector("[data-part=reading]").textContent = [`At ${formatTime(ns, (to - from) / 400)} s`, ...values, ...rolesAt(run, ns), ...faults].join("; ");
}

/** The diagram, and the buttons elsewhere on the page that lead to a window of it. Returns null without messages. */
function spaceTime(run) {
  const root = document.getElementById("spacetime"), data = dataOf("messages");
  if (!root || !data) return null;
  const diagram = new SpaceTime(root, run, data, run.stops);
  for (const button of document.querySelectorAll("[data-stop]")) {
    button.hidden = false;
    button.addEventListener("click", () => {
      diagram.go(Number(button.dataset.stop));
      diagram.show();
    });
  }
  return diagram;
}
