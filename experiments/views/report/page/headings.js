// Keeps the headings of a long table in view. CSS can't: `sticky` would refer to the frame that scrolls sideways.

function keepHeadingsInView() {
  const topPx = Math.max(0, document.querySelector(".bar")?.getBoundingClientRect().bottom ?? 0);
  for (const head of document.querySelectorAll(":is(.designs, .block, .harms, .runs) > thead")) {
    const table = head.parentElement.getBoundingClientRect();
    const shiftPx = Math.min(topPx - table.top, table.height - 2 * head.offsetHeight);
    head.classList.toggle("following", shiftPx > 0);
    head.style.setProperty("--shift", `${shiftPx / (head.currentCSSZoom ?? 1)}px`);
  }
}

for (const type of ["scroll", "refreshed"]) document.addEventListener(type, keepHeadingsInView);
window.addEventListener("resize", keepHeadingsInView);
