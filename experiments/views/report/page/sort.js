// Sorts the table of designs. Each heading brings its two orders as data, so a click gives what --sort gives.

const OPPOSITE_DIRECTION = { ascending: "descending", descending: "ascending" };

/** The value of `sort` in the address, which is that of --sort. */
const sortKeyOf = (button, direction) => (direction === "descending" ? "-" : "") + button.dataset.sort;

/** The first click on a heading puts the best values first, and the next reverses that. */
function sortableDesigns() {
  const buttons = [...document.querySelectorAll("button[data-orders]")];
  if (!buttons.length) return;
  const table = buttons[0].closest("table");
  const asWritten = shownOrder(table);
  const orders = new Map();
  for (const button of buttons) {
    for (const [direction, order] of Object.entries(JSON.parse(button.dataset.orders))) {
      orders.set(sortKeyOf(button, direction), { ...order, button, direction });
    }
    button.addEventListener("click", () => {
      const direction = OPPOSITE_DIRECTION[button.dataset.direction] ?? button.dataset.best;
      pushAddress(addressWith({ sort: sortKeyOf(button, direction) }));
      drawFollower(table);
    });
  }
  followAddress(table, () => showOrder(table, orders.get(inAddress("sort")[0]) ?? asWritten));
}

function shownOrder(table) {
  const button = table.querySelector(".sorts[data-direction]");
  return {
    places: [...table.tBodies[0].rows].map((row) => Number(row.dataset.place)),
    note: document.getElementById("order").textContent,
    button,
    direction: button?.dataset.direction,
  };
}

function showOrder(table, { places, note, button, direction }) {
  const shown = shownOrder(table);
  if (shown.button !== button || shown.note !== note || shown.direction !== direction) {
    const [body] = table.tBodies;
    const rows = new Map([...body.rows].map((row) => [Number(row.dataset.place), row]));
    body.append(...places.map((place) => rows.get(place)));
    document.getElementById("order").textContent = note;
  }
  for (const other of table.querySelectorAll(".sorts")) {
    delete other.dataset.direction;
    other.closest("th").removeAttribute("aria-sort");
  }
  if (!button) return;
  button.dataset.direction = direction;
  button.closest("th").setAttribute("aria-sort", direction);
  revealSortedColumn();
}

/** Scroll a wide table sideways to the column that it is sorted by. The page stays where it is. */
function revealSortedColumn() {
  const heading = document.querySelector("th[aria-sort]");
  if (!heading || getComputedStyle(heading).position === "sticky") return;
  const row = heading.parentElement;
  const frame = getComputedStyle(row).overflowX === "auto" ? row : row.closest(".frame, .scroll");
  if (!frame) return;
  const free = uncoveredPart(frame, heading);
  const { left, right } = heading.getBoundingClientRect();
  if (right > free.right) frame.scrollLeft += Math.ceil(right - free.right);
  else if (left < free.left) frame.scrollLeft -= Math.ceil(free.left - left);
}

/** The edges of a frame, without the columns that stay in place on either side of a heading. */
function uncoveredPart(frame, heading) {
  let { left, right } = frame.getBoundingClientRect();
  for (const cell of heading.parentElement.cells) {
    if (getComputedStyle(cell).position !== "sticky") continue;
    const box = cell.getBoundingClientRect();
    if (cell.cellIndex < heading.cellIndex) left = Math.max(left, box.right);
    else right = Math.min(right, box.left);
  }
  return { left, right };
}
