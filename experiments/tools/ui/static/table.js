// The table of runs: its filter, its columns, the chosen rows and the keys. All of their state is in the address.

const TYPING_MS = 200;
const filterField = document.getElementById("filter"), chosenBar = document.getElementById("chosen");
const columnsPopup = document.querySelector(".popup");
const rowBoxes = () => [...document.querySelectorAll("tbody .pick input")];
let typingTimer;

function showChosen() {
  const chosen = inAddress("pick"), boxes = rowBoxes(), all = document.getElementById("pick-all");
  for (const box of boxes) box.checked = chosen.includes(box.value);
  const visible = boxes.filter((box) => box.checked).length, others = chosen.length - visible;
  if (all) all.checked = visible === boxes.length;
  if (all) all.indeterminate = visible > 0 && !all.checked;
  chosenBar.hidden = !chosen.length;
  chosenBar.querySelector("b").textContent = `${chosen.length} chosen${others ? `, ${others} not shown` : ""}`;
  document.getElementById("compare").href = addressWith({ pick: chosen }, `${location.origin}/compare`);
}

function choose(names, isChosen) {
  const others = inAddress("pick").filter((name) => !names.includes(name));
  noteInAddress({ pick: isChosen ? [...others, ...names] : others });
  showChosen();
}

/** A row that has left the store has no box to untick. */
function forgetRemoved() {
  const removed = [...document.querySelectorAll("#removed data")].map((name) => name.value);
  if (removed.length) choose(removed, false);
  else showChosen();
}

/** What is typed in one go is one entry of the history. */
function applyFilter() {
  const changes = { q: filterField.value.trim(), page: "" };
  if (history.state !== "typing") return navigate(addressWith(changes), "typing");
  noteInAddress(changes);
  writeAddress();
  return showAddress();
}

function applyColumns(key) {
  const names = [...columnsPopup.querySelectorAll(`[name=${key}]:checked`)].map((box) => box.value);
  navigate(addressWith({ [key]: names.length ? names : [""] }));
}

async function changeTags(event) {
  event.preventDefault();
  try {
    const tag = chosenBar.elements.tag.value.trim();
    await postJson("/api/tags", { rows: inAddress("pick"), [event.submitter.value]: [tag] });
    toast.textContent = "";
  } catch (error) {
    toast.textContent = error.message;
  }
  refresh();
}

async function followViewLink(event) {
  const link = event.target.closest("a[data-view]");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  await navigate(addressWith({ pick: inAddress("pick") }, link.href));
  if (link.dataset.view === "top") rowBoxes()[0]?.focus();
  else if (document.activeElement === document.body) document.getElementById("menu-sort")?.focus(); // the link is gone
}

function focusRow(from, step) {
  const boxes = rowBoxes(), index = boxes.findIndex((box) => box.closest("tr").contains(from));
  (boxes[index + step] ?? (step < 0 ? filterField : from)).focus();
}

/** What a key does where the focus is, if anything. */
function actionOf({ key, target }) {
  if (key === "Escape" && columnsPopup.open) return closeColumns;
  if (key === "ArrowDown" && target.closest("#filter, #rows")) return () => focusRow(target, 1);
  if (key === "ArrowUp" && target.closest("#rows")) return () => focusRow(target, -1);
  if (key === "Enter" && target.matches("tbody .pick input")) return () => target.closest("tr").querySelector("a").click();
  if (target.matches("select, input:not([type=checkbox])")) return null;
  if (key === "/") return () => filterField.focus();
  if (key === "c" && !chosenBar.hidden) return () => document.getElementById("compare").click();
  if (key === "t" && !chosenBar.hidden) return () => chosenBar.elements.tag.focus();
  return null;
}

function closeColumns() {
  columnsPopup.open = false;
  columnsPopup.querySelector("summary").focus();
}

filterField.addEventListener("input", () => {
  clearTimeout(typingTimer);
  typingTimer = setTimeout(applyFilter, TYPING_MS);
});
filterField.addEventListener("change", () => history.replaceState(null, ""));
chosenBar.addEventListener("submit", changeTags);
chosenBar.addEventListener("reset", () => choose(inAddress("pick"), false));
chosenBar.addEventListener("input", () => { toast.textContent = ""; });
columnsPopup.addEventListener("change", ({ target }) => applyColumns(target.name));
document.addEventListener("change", ({ target }) => {
  if (!target.closest(".pick")) return;
  choose((target.id === "pick-all" ? rowBoxes() : [target]).map((box) => box.value), target.checked);
});
document.addEventListener("click", followViewLink);
document.addEventListener("pointerdown", ({ target }) => { columnsPopup.open &&= columnsPopup.contains(target); });
document.addEventListener("keydown", (event) => {
  const action = event.ctrlKey || event.metaKey || event.altKey ? null : actionOf(event);
  if (!action) return;
  event.preventDefault();
  action();
});
document.addEventListener("refreshed", forgetRemoved);
window.addEventListener("pageshow", forgetRemoved);
followAddress(filterField, () => {
  clearTimeout(typingTimer);
  filterField.value = inAddress("q")[0] ?? "";
  showChosen();
});
revealSortedColumn();
