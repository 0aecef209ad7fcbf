// Keeps in the address what the charts over time show: their windows of time, their menus and their cursor.

// The label of the menu for each key. A setting brings its own menu of runs, so it comes first.
const CHART_MENUS = { lines: "Setting", seed: "Runs", region: "Region", op: "Operation" };

/** The window of time under a key, if the address has one. */
function windowInAddress(key) {
  const [from, to] = numbersInAddress(key);
  return from < to ? [from, to] : null;
}

/** The window that the charts in an element share. */
function keepViewInAddress(element, view) {
  view.watch((change) => {
    if (change !== "domain") return;
    const isWhole = view.domain.every((end, index) => end === view.full[index]);
    noteInAddress({ ns: isWhole ? [] : view.domain.map(Math.round) });
  });
  followAddress(element, () => view.set(...(windowInAddress("ns") ?? view.full)));
  if (view.read) keepReadingInAddress(view);
}

/** The moment whose values are read out beside the charts. */
function keepReadingInAddress(view) {
  const reading = document.querySelector("[data-part=reading]");
  const { read } = view;
  view.read = (ns) => {
    read(ns);
    noteInAddress({ cursor: [Math.round(ns)] });
  };
  followAddress(reading, () => {
    const [ns] = numbersInAddress("cursor");
    const isInRun = view.full[0] <= ns && ns <= view.full[1];
    view.point(isInRun ? ns : null);
    if (isInRun) read(ns);
    else reading.replaceChildren();
  });
}

/** The window of the diagram of messages, and the fault or anomaly that its menu names. */
function keepDiagramInAddress(diagram) {
  const { view } = diagram;
  const first = { stop: diagram.stop, domain: view.domain };
  view.watch((change) => {
    if (change === "domain") noteInAddress({ messages: view.domain.map(Math.round), stop: [diagram.stop] });
  });
  followAddress(diagram.root, () => {
    const domain = windowInAddress("messages");
    const [stop] = domain ? numbersInAddress("stop") : [first.stop];
    if (diagram.stops[stop]) diagram.go(stop);
    else if (domain) diagram.around(domain[0]);
    view.set(...(domain ?? first.domain));
    diagram.choose();
  });
}

/** The menus that choose the lines of a comparison's charts. */
function keepChartMenusInAddress(choices) {
  const menuOf = (label) => choices.querySelector(`[data-choice=${label}] select`);
  choices.addEventListener("change", () => {
    const values = Object.entries(CHART_MENUS).map(([key, label]) => [key, menuOf(label)?.value]);
    pushAddress(addressWith(Object.fromEntries(values)));
  });
  followAddress(choices, () => {
    for (const [key, label] of Object.entries(CHART_MENUS)) {
      const menu = menuOf(label);
      if (!menu) continue;
      const [wanted] = inAddress(key);
      const options = [...menu.options];
      const option = options.find(({ value }) => value === wanted) ?? options.find((other) => other.defaultSelected);
      if (!option || option.selected) continue;
      option.selected = true;
      menu.dispatchEvent(new Event("change"));
    }
  });
}
