// The tables of designs under scenarios. The chosen cell shows its run's strips and picture, and the address names it.

const CELL_KEYS = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] };

function survivalTables(panels, scenes) {
  const buttons = [...document.querySelectorAll(".harms button")];
  let shown;
  const show = (chosen) => {
    for (const button of buttons) {
      button.setAttribute("aria-pressed", button.value === chosen.value);
      if (button.closest("table") === chosen.closest("table")) button.tabIndex = button === chosen ? 0 : -1;
    }
    const panel = document.getElementById(chosen.value);
    if (panel === shown) return;
    shown = panel;
    for (const other of panels.querySelectorAll(".cell")) other.hidden = other !== panel;
    const variants = panel.dataset.runs
      .split(" ")
      .map((run) => scenes[run])
      .filter(Boolean);
    document.querySelector(".scene")?.remove();
    if (variants.length) {
      const root = document.importNode(document.getElementById("scene-frame").content, true).firstElementChild;
      panel.firstElementChild.after(root);
      new Scene(root, variants);
    }
  };
  for (const button of buttons) {
    button.addEventListener("click", () => {
      if (button.value !== shown.id) pushAddress(addressOfCell(button));
      show(button);
      (shown.querySelector(".stage") ?? shown).scrollIntoView({ block: "nearest" });
    });
    button.addEventListener("keydown", (event) => {
      const next =
        event.key in CELL_KEYS &&
        !event.altKey &&
        nextCell(button.closest("table"), button.parentNode, CELL_KEYS[event.key]);
      if (!next) return;
      event.preventDefault();
      replaceAddress(addressOfCell(next));
      show(next);
      next.focus();
    });
  }
  const named = (id) => buttons.find((button) => button.value === id);
  followAddress(panels, () => {
    const noted = named(inAddress("cell")[0]) ?? named(panels.dataset.first) ?? buttons[0];
    const chosen = named(location.hash.slice(1)) ?? noted;
    // A link may name a cell by its anchor, which the next link replaces.
    if (chosen.value !== noted.value) replaceAddress(addressWith({ ...NO_MOMENT, cell: chosen.value }));
    if (chosen.value !== shown?.id) show(chosen);
  });
}

/** Another cell has other runs, so it opens at a moment of its own. */
function addressOfCell(button) {
  const url = addressWith({ ...NO_MOMENT, cell: button.value });
  url.hash = "";
  return url;
}

/** The nearest button from a cell in one direction, if there is one. */
function nextCell(table, cell, [down, right]) {
  const next = table.rows[cell.parentNode.rowIndex + down]?.cells[cell.cellIndex + right];
  return next && (next.querySelector("button") ?? nextCell(table, next, [down, right]));
}

survivalTables(document.getElementById("cells"), dataOf("cells"));
