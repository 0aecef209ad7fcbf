// Sorts the table of designs. Each heading brings its two orders as data, so a click gives what --sort gives.

const OPPOSITE_DIRECTION = { ascending: "descending", descending: "ascending" };

/** The first click puts the best values first, and the next reverses that. */
function sortDesigns(button) {
  const table = button.closest("table");
  const [body] = table.tBodies;
  const direction = OPPOSITE_DIRECTION[button.dataset.direction] ?? button.dataset.best;
  const { places, note } = JSON.parse(button.dataset.orders)[direction];
  const rows = new Map([...body.rows].map((row) => [Number(row.dataset.place), row]));
  body.append(...places.map((place) => rows.get(place)));
  for (const other of table.querySelectorAll(".sorts")) {
    delete other.dataset.direction;
    other.closest("th").removeAttribute("aria-sort");
  }
  button.dataset.direction = direction;
  button.closest("th").setAttribute("aria-sort", direction);
  document.getElementById("order").textContent = note;
}

document.addEventListener("click", ({ target }) => {
  const button = target.closest("button[data-orders]");
  if (button) sortDesigns(button);
});
