// Keeps in the address what the charts over time show: their menus and their window of time.

const SETTLE_MS = 200; // browsers limit how often the address may change
let zoomTimer;

document.addEventListener("view", ({ detail: view }) => {
  const [from, to] = inAddress("ns").map(Number);
  if (from < to) view.set(from, to);
  view.watch((change) => {
    if (change !== "domain") return;
    const isWhole = view.domain.every((end, index) => end === view.full[index]);
    clearTimeout(zoomTimer);
    zoomTimer = setTimeout(() => noteInAddress({ ns: isWhole ? [] : view.domain.map(Math.round) }), SETTLE_MS);
  });
});

const CHART_MENUS = { lines: "[data-choice=Setting] select", seed: "[data-choice=Runs] select", region: "[data-choice=Region] select", op: "[data-choice=Operation] select" };

document.addEventListener("change", ({ target }) => {
  if (!target.closest("[data-choice]")) return;
  const values = Object.entries(CHART_MENUS).map(([key, selector]) => [key, document.querySelector(selector)?.value]);
  noteInAddress(Object.fromEntries(values));
});

document.addEventListener("DOMContentLoaded", () => {
  for (const [key, selector] of Object.entries(CHART_MENUS)) {
    const menu = document.querySelector(selector), [wanted] = inAddress(key);
    if (!menu || ![...menu.options].some((option) => option.value === wanted)) continue;
    menu.value = wanted;
    menu.dispatchEvent(new Event("change"));
  }
});
