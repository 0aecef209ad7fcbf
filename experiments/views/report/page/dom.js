// DOM builders, number formats and the tooltip. Texts from the run reach the page through textContent and attributes only.

const SVG = "http://www.w3.org/2000/svg";

/** An HTML element; `attributes.text` is its text. */
function html(name, attributes = {}, ...children) {
  // After Back or a reload, a browser would restore a control's value, but not what the page showed for it.
  const defaults = ["input", "select"].includes(name) ? { autocomplete: "off" } : {};
  return fill(document.createElement(name), { ...defaults, ...attributes }, children);
}

/** An SVG element. */
function svg(name, attributes = {}, ...children) {
  return fill(document.createElementNS(SVG, name), attributes, children);
}

function fill(element, attributes, children) {
  for (const [key, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    if (key === "text") element.textContent = value;
    else element.setAttribute(key, value === true ? "" : String(value));
  }
  element.append(...children.filter((child) => child !== null && child !== undefined));
  return element;
}

/** The content of a data block of the page, or null. */
function dataOf(id) {
  const block = document.getElementById(`data-${id}`);
  return block ? JSON.parse(block.textContent) : null;
}

/** A number with a limit on its significant digits, and thousands separators. */
function formatNumber(value, digits = 3) {
  if (value === null || value === undefined) return "–";
  if (value === 0) return "0";
  const size = Math.floor(Math.log10(Math.abs(value)));
  return value.toLocaleString("en", { maximumFractionDigits: Math.max(0, digits - 1 - size), useGrouping: true });
}

/** A duration in a unit that suits its size. */
function formatDuration(ns) {
  if (ns === null || ns === undefined) return "–";
  const size = Math.abs(ns);
  if (size >= 1e9) return `${formatNumber(ns / 1e9, 4)} s`;
  if (size >= 1e6) return `${formatNumber(ns / 1e6, 3)} ms`;
  if (size >= 1e3) return `${formatNumber(ns / 1e3, 3)} µs`;
  return `${formatNumber(ns, 3)} ns`;
}

/** A time since the start in seconds, with enough digits to distinguish times that are `step` ns apart. */
function formatTime(ns, step) {
  const digits = Math.max(0, Math.min(9, 9 - Math.floor(Math.log10(Math.max(1, step)) + 1e-9)));
  return (ns / 1e9).toFixed(digits);
}

/** A limited number of round values from low to high, with the step between them. */
function roundTicks(low, high, most) {
  const rough = Math.max((high - low) / Math.max(1, most), Number.MIN_VALUE);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((digit) => digit * power).find((candidate) => candidate >= rough);
  const ticks = [];
  for (let index = Math.ceil(low / step - 1e-9); index * step <= high * (1 + 1e-12); index += 1) ticks.push(index * step);
  return { ticks, step };
}

/** Powers of ten from low to high, and the twos and fives between them if the range is small. */
function logTicks(low, high) {
  const from = Math.floor(Math.log10(low) + 1e-9), to = Math.ceil(Math.log10(high) - 1e-9);
  const steps = Math.log10(high / low) <= 2.6 ? [1, 2, 5] : [1];
  const ticks = [];
  for (let power = from; power <= to; power += 1) for (const digit of steps) ticks.push(digit * 10 ** power);
  return ticks.filter((tick) => tick >= low * 0.999 && tick <= high * 1.001);
}

/** A scale has `ticks`, and `share(value)`, which is 0 at the bottom of a chart and 1 at its top. */
function linearScale(values) {
  const bottom = Math.min(0, ...values), top = Math.max(0, ...values) * 1.08 || 1;
  return { ticks: roundTicks(bottom, top, 4).ticks, share: (value) => (value - bottom) / (top - bottom) };
}

/** A wait of the page's data in ms: Infinity without an answer, null without a request. */
const asWait = (value) => (value === null ? null : Number(value));

/** A logarithmic scale of waits. If one is infinite, it gets the end of the scale, and the share `gap` sets it apart. */
function waitScale(waits, { gap, mostTicks = Infinity }) {
  const finite = waits.filter(Number.isFinite), hasInfinite = waits.includes(Infinity);
  const bottom = finite.length ? Math.max(Math.min(...finite) * 0.8, 1e-6) : 1, top = Math.max(bottom * 4, Math.max(...finite) * 1.25);
  const all = finite.length ? logTicks(bottom, top) : [], ticks = all.length > mostTicks ? all.filter((tick) => tick.toExponential(0).startsWith("1")) : all;
  const share = (wait) => (wait === Infinity ? 1 : ((hasInfinite ? 1 - gap : 1) * Math.log(Math.max(wait, bottom) / bottom)) / Math.log(top / bottom));
  return { ticks: hasInfinite ? [...ticks, Infinity] : ticks, share };
}

const reducedMotion = window.matchMedia("(prefers-reduced-motion: reduce)").matches;

/** One tooltip for the whole page; shown beside the pointer, or beside an element. */
const tip = html("div", { class: "tip", role: "status", hidden: true });

function showTip(x, y, title, rows = [], notes = []) {
  const list = html("dl");
  for (const [name, value] of rows) list.append(html("dt", { text: name }), html("dd", { text: value }));
  const parts = notes.map((text) => html("div", { class: "said", text }));
  tip.replaceChildren(html("b", { text: title }), ...(rows.length ? [list] : []), ...parts);
  tip.hidden = false;
  const box = tip.getBoundingClientRect();
  const left = x + 16 + box.width > window.innerWidth ? x - 16 - box.width : x + 16;
  tip.style.left = `${Math.max(6, left)}px`;
  tip.style.top = `${Math.max(6, Math.min(y + 14, window.innerHeight - box.height - 6))}px`;
}

function hideTip() {
  tip.hidden = true;
}

document.addEventListener("pointerdown", (event) => { if (!event.target.closest(".surface")) hideTip(); });
document.addEventListener("scroll", hideTip, { passive: true });
document.addEventListener("keydown", (event) => { if (event.key === "Escape") hideTip(); });
