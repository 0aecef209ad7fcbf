// Keeps a page in step with its address and with the store. The server draws; this swaps in the parts that changed.

const POLL_MS = 1000, LONGEST_POLL_MS = 10000;
const REST_PER_POLL = 20; // a large store is polled less often, since experiments need the processor
const OPEN_MENU = CSS.supports("selector(:open)") ? "select:open" : "select";
const liveParts = (root) => [...root.querySelectorAll("[data-live]")];
const lastMarkup = new Map(liveParts(document).map((part) => [part.id, part.innerHTML]));
const isReport = document.querySelector(".parts") !== null;
const toast = document.body.appendChild(html("div", { class: "toast", role: "status" }));
let latestRefresh = 0, shownQuery = servedQuery();

/** The part of the address that the live parts depend on. On a report, its script draws all other choices. */
function servedQuery() {
  if (!isReport) return currentAddress().search;
  return [...document.querySelectorAll("select[data-key]")].map((menu) => inAddress(menu.dataset.key)).join("&");
}

function navigate(url, state = null) {
  history.replaceState({ scrollY }, ""); // after Back, the browser would scroll before the rows are there
  pushAddress(url, state);
  return showAddress();
}

/** Refresh the page for an address that has changed. */
function showAddress() {
  document.body.ariaBusy = "true";
  return refresh();
}

async function refresh() {
  const turn = ++latestRefresh;
  shownQuery = servedQuery();
  const text = await fetch(currentAddress()).then((response) => response.text()).catch(() => null);
  if (turn !== latestRefresh) return;
  const isNewAddress = document.body.ariaBusy !== null;
  document.body.ariaBusy = null;
  const fresh = new DOMParser().parseFromString(text ?? "", "text/html"), parts = liveParts(fresh);
  const wasStale = document.body.classList.contains("stale");
  document.body.classList.toggle("stale", !parts.length);
  if (!parts.length) toast.textContent = fresh.querySelector(".notice p")?.textContent ?? NO_SERVER;
  else if (wasStale) toast.textContent = "";
  if (parts.some((part) => !lastMarkup.has(part.id))) return location.reload();
  parts.filter((part) => part.innerHTML !== lastMarkup.get(part.id)).forEach(swapPart);
  resetControls(isNewAddress ? null : document.activeElement);
  if (isNewAddress) revealSortedColumn();
  document.dispatchEvent(new Event("refreshed"));
}

/** Give the menus and boxes the values that the server drew the page for, except one that is in use. */
function resetControls(inUse = null) {
  for (const menu of document.querySelectorAll("select[data-key]")) {
    if (menu !== inUse) menu.value = menu.querySelector("[selected]").value;
  }
  for (const box of document.querySelectorAll("[data-live] [type=checkbox][name]")) {
    if (box !== inUse) box.checked = box.defaultChecked;
  }
}

/** Replace the content of a part, and keep the focus and the table's scrolling. */
function swapPart(fresh) {
  const part = document.getElementById(fresh.id);
  const focused = document.activeElement.id, left = part.querySelector(".frame, .scroll")?.scrollLeft;
  lastMarkup.set(fresh.id, fresh.innerHTML);
  part.replaceChildren(...fresh.childNodes);
  part.querySelector(".frame, .scroll")?.scrollTo({ left });
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

async function poll() {
  const began = performance.now();
  const isChoosing = document.activeElement.matches(OPEN_MENU); // a swap would close the open menu
  if (!document.hidden && !isChoosing) await refresh();
  pollLater(performance.now() - began);
}

function pollLater(tookMs) {
  setTimeout(poll, Math.min(LONGEST_POLL_MS, POLL_MS + REST_PER_POLL * tookMs));
}

document.addEventListener("change", ({ target }) => {
  if (!target.matches("select[data-key]")) return;
  const url = addressWith({ [target.dataset.key]: target.value, page: "" });
  if (target.closest("[data-live]")) return navigate(url);
  url.hash = target.id; // so that the menu has the focus again
  writeAddress();
  location.assign(url);
});
window.addEventListener("popstate", async ({ state }) => {
  if (servedQuery() === shownQuery || !lastMarkup.size) return;
  await showAddress();
  if (state?.scrollY) window.scrollTo({ top: state.scrollY, behavior: "instant" });
});
window.addEventListener("pageshow", () => resetControls()); // a page that the browser has kept shows the abandoned choice
const [loading] = performance.getEntriesByType("navigation");
// A report is too costly to poll.
if (!isReport) pollLater(loading.responseStart - loading.requestStart);
