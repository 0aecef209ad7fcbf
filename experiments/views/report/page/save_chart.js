// Gives each chart a button that saves it as an SVG file, with all that the page says about it elsewhere.

/**
 * What counts as a chart; an element is of the first kind that it matches. All but `chart` are optional.
 * title: unless it has an h3. button: the part of the chart that takes the button, which otherwise follows the chart.
 * around: the ancestor that has its legend (`keys`), and the menus and the sentences (`notes`) that apply to it.
 */
const CHART_KINDS = [
  { chart: "#overlay figure:has([data-chart=faults], [data-chart=breaks])", around: "section" },
  { chart: "#overlay figure", around: "section", keys: ".legend .key", notes: "[data-part=shown]" },
  {
    chart: ".small-charts figure",
    around: ":has(> .small-charts)",
    keys: ":scope > .keys .key",
    notes: ":scope > .note",
  },
  { chart: ".scene figure", title: "The cluster", around: ".scene" },
  { chart: "figure" },
  { chart: ".scene .stage > div", button: ".top", around: ".scene" },
  { chart: "div:has(> .scroll > .harms .cell-chart)", title: "Harms", button: ".harm-legend" },
  { chart: ".spacetime [data-part=frame]", around: ".spacetime", keys: "[data-part=kinds] [aria-pressed=true]" },
  { chart: ".tips", around: "section", keys: ".tip-keys .key" },
  { chart: ".scroll:has(.forest)", title: "Change of each metric" },
  { chart: ".intervals, .scroll:has(> .calls, > .matrix)" },
];
/** Marks that no legend has, since the page explains them once for all charts. */
const SHARED_MARKS = {
  ".band, .bands i": "Shaded bands are faults.",
  ".warm": "Hatching is the warm-up.",
  ".break": "A red line is a check's first violation.",
};
const SAVED_MARGIN = 16; // px
const LEAST_HEAD_WIDTH = 420; // px
const NAME_PART_LETTERS = 40; // two parts of three bytes a letter still fit into the name of a file
const chartsWithButton = new WeakSet();

/** Add the buttons, now and whenever charts are added to the page. */
function saveButtons() {
  const addMissing = () => {
    for (const kind of CHART_KINDS) {
      for (const chart of document.querySelectorAll(kind.chart))
        if (!chartsWithButton.has(chart)) addSaveButton(chart, kind);
    }
  };
  const addsHtml = ({ addedNodes }) =>
    [...addedNodes].some((node) => node instanceof HTMLElement && node.childElementCount);
  new MutationObserver(
    (changes) => changes.some((change) => change.target !== tip && addsHtml(change)) && addMissing(),
  ).observe(document.body, { childList: true, subtree: true });
  addMissing();
}

function addSaveButton(chart, kind) {
  const button = html("button", {
    type: "button",
    class: "save-chart",
    title: "Save as SVG",
    "aria-label": `Save as SVG: ${chartTitle(chart, kind)}`,
  });
  button.addEventListener("click", () => {
    const title = chartTitle(chart, kind),
      subject = document.title.replace(/ · splitbrain.*$/, "");
    download(fileNameOf(subject, title), chartFile(chart, kind, { title, subject }));
  });
  if (chart.matches("figure")) chart.prepend(button);
  else if (kind.button) (chart.querySelector(kind.button) ?? chart).append(button);
  else chart.after(button);
  chartsWithButton.add(chart);
}

function chartTitle(chart, kind) {
  const own =
    chart.querySelector("h3")?.textContent ??
    kind.title ??
    chart.querySelector(".sweep")?.getAttribute("aria-label") ??
    chart.closest(".scroll")?.getAttribute("aria-label");
  return own ?? chart.closest("section")?.querySelector("h2")?.textContent ?? "Chart";
}

/** The text of the SVG file. The styles of the class `saving` hide the controls, and show every axis. */
function chartFile(chart, kind, names) {
  const scrolled = [chart, ...chart.querySelectorAll(".scroll")].map((frame) => [frame, frame.scrollLeft]);
  for (const [frame] of scrolled) frame.scrollLeft = 0; // or sticky names would cover marks
  chart.classList.add("saving");
  const body = new Snapshot(chart);
  chart.classList.remove("saving");
  for (const [frame, left] of scrolled) frame.scrollLeft = left;
  const header = document.body.appendChild(chartHead(chart, kind, names));
  header.style.width = `${Math.max(LEAST_HEAD_WIDTH, body.bounds.right - body.bounds.left)}px`;
  const head = new Snapshot(header);
  header.remove();
  return `<?xml version="1.0" encoding="UTF-8"?>\n${new XMLSerializer().serializeToString(stacked(names.title, [head, body]))}\n`;
}

/** What stands above a saved chart: its title, what it is of, the choices in its menus, and a legend that it shares. */
function chartHead(chart, kind, { title, subject }) {
  const around = kind.around && chart.closest(kind.around);
  const all = (selector) => (around && selector ? [...around.querySelectorAll(selector)] : []);
  const choices = all("[data-choice] select, [data-part=tools] > select").map((menu) =>
    [menu.parentNode.dataset.choice, menu.selectedOptions[0].text].filter(Boolean).join(": "),
  );
  const keys = all(kind.keys).map((key) => html("span", { class: "key" }, ...key.cloneNode(true).childNodes));
  const part = chart.closest(".collapsed")?.querySelector("summary").textContent;
  const marks = Object.entries(SHARED_MARKS)
    .filter(([selector]) => chart.querySelector(selector))
    .map(([, meaning]) => meaning);
  const lines = [
    [subject, part, ...choices].filter(Boolean).join(" · "),
    [...all(kind.notes).map((note) => note.textContent), ...marks].join(" "),
  ];
  return html(
    "div",
    { class: "saved-head" },
    html("h2", { text: title }),
    ...lines.map((text) => html("p", { text })),
    html("div", { class: "keys" }, ...keys),
  );
}

/** An SVG document with snapshots below each other, on the page's background. */
function stacked(title, snapshots) {
  let width = 0,
    height = SAVED_MARGIN;
  for (const { marks, bounds } of snapshots) {
    marks.setAttribute(
      "transform",
      `translate(${hundredths(SAVED_MARGIN - bounds.left)} ${hundredths(height - bounds.top)})`,
    );
    width = Math.max(width, Math.ceil(bounds.right - bounds.left) + 2 * SAVED_MARGIN);
    height += Math.ceil(bounds.bottom - bounds.top) + SAVED_MARGIN;
  }
  const background = svg("rect", {
    width,
    height,
    ...paintOf("fill", getComputedStyle(document.body).backgroundColor),
  });
  return svg(
    "svg",
    { width, height, viewBox: `0 0 ${width} ${height}`, role: "img" },
    svg("title", { text: xmlText(title) }),
    background,
    ...snapshots.map(({ marks }) => marks),
  );
}

/** Such as "leader-election-latency.svg". A long subject leaves room for the title. */
function fileNameOf(subject, title) {
  const words = (text) => [...text.toLowerCase().replace(/[^\p{L}\p{N}]+/gu, "-")].slice(0, NAME_PART_LETTERS).join("");
  return `${`${words(subject)}-${words(title)}`.split("-").filter(Boolean).join("-") || "chart"}.svg`;
}

function download(name, text) {
  const address = URL.createObjectURL(new Blob([text], { type: "image/svg+xml" }));
  html("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000); // some browsers read it only after asking where to save it
}
