// Leads from a cell's details back to the cell. Unlike its link, it leaves the address as it is, which names the cell.

let lastCell = null; // a table may have the same cell twice, as a design's worst failure and in the failure's row

document.addEventListener("focusin", ({ target }) => {
  if (target.matches(".harms button")) lastCell = target;
});

document.addEventListener("click", (event) => {
  if (!event.target.closest(".way-back")) return;
  event.preventDefault();
  const chosen = [...document.querySelectorAll(".harms button[aria-pressed=true]")];
  const cell = chosen.includes(lastCell) ? lastCell : chosen[0];
  cell.closest("details")?.setAttribute("open", "");
  cell.focus({ preventScroll: true });
  cell.scrollIntoView({ block: "center", inline: "nearest" });
});
