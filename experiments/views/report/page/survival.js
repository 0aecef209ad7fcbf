// The tables of designs under scenarios. The chosen cell shows its run's strips and picture, and the address names it.

const CELL_KEYS = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] };

function survivalTables(panels, scenes) {
  const buttons = [...document.querySelectorAll(".harms button")];
  const show = (chosen) => {
    for (const button of buttons) {
      button.setAttribute("aria-pressed", button.value === chosen.value);
      if (button.closest("table") === chosen.closest("table")) button.tabIndex = button === chosen ? 0 : -1;
    }
    const panel = document.getElementById(chosen.value);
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
    return panel;
  };
  const choose = (button) => {
    history.replaceState(null, "", `#${button.value}`);
    return show(button);
  };
  for (const button of buttons) {
    button.addEventListener("click", () => {
      const panel = choose(button);
      (panel.querySelector(".stage") ?? panel).scrollIntoView({ block: "nearest" });
    });
    button.addEventListener("keydown", (event) => {
      const next =
        event.key in CELL_KEYS &&
        !event.altKey &&
        nextCell(button.closest("table"), button.parentNode, CELL_KEYS[event.key]);
      if (!next) return;
      event.preventDefault();
      choose(next);
      next.focus();
    });
  }
  const named = (id) => buttons.find((button) => button.value === id);
  show(named(location.hash.slice(1)) ?? named(panels.dataset.first) ?? buttons[0]);
}

/** The nearest button from a cell in one direction, if there is one. */
function nextCell(table, cell, [down, right]) {
  const next = table.rows[cell.parentNode.rowIndex + down]?.cells[cell.cellIndex + right];
  return next && (next.querySelector("button") ?? nextCell(table, next, [down, right]));
}

survivalTables(document.getElementById("cells"), dataOf("cells"));
