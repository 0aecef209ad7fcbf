// The address holds what the reader has chosen, so that Back, a reload and a bookmark return to it.
//
// Choices are in the query, which links to sections leave alone. A part of a page draws itself from the address with
// `followAddress`, and its controls write there. Anyone can edit an address, so a part ignores what it does not offer.

const SETTLE_MS = 300; // browsers limit how often the address may change
const HAS_ADDRESS = ["http:", "https:", "file:"].includes(location.protocol); // the frame in a notebook has none

const followers = new WeakMap(); // an element -> the function that draws it from the address
let isFollowing = false;
let keyPrefix = ""; // tells the choices on a run's page from those of the group in whose file it is
let unwrittenAddress = null;
let settleTimer = null;

const currentAddress = () => new URL(unwrittenAddress ?? location.href);

/** All values of a key. */
const inAddress = (key) => currentAddress().searchParams.getAll(keyPrefix + key);

/** The values of a key that are finite numbers. */
const numbersInAddress = (key) => inAddress(key).filter(Boolean).map(Number).filter(Number.isFinite);

/** An address with some values replaced, and without the UI's token. A list repeats its key. */
function addressWith(changes, base = currentAddress()) {
  const url = new URL(base);
  url.searchParams.delete("token");
  for (const [key, values] of Object.entries(changes)) {
    url.searchParams.delete(keyPrefix + key);
    for (const value of values ? [values].flat() : []) url.searchParams.append(keyPrefix + key, value);
  }
  return url;
}

/** Go to an address of this page as a step of the history, which Back undoes. */
function pushAddress(url, state = history.state) {
  writeAddress();
  if (HAS_ADDRESS) history.pushState(state, "", url);
  else unwrittenAddress = url;
}

/** Change the address without adding to the history. This may be called for each frame. */
function replaceAddress(url) {
  unwrittenAddress = url;
  settleTimer ??= setTimeout(writeAddress, SETTLE_MS);
}

/** Note what the page shows already, unless it has just taken that from the address. */
function noteInAddress(changes) {
  if (!isFollowing) replaceAddress(addressWith(changes));
}

function writeAddress() {
  clearTimeout(settleTimer);
  settleTimer = null;
  if (!unwrittenAddress || !HAS_ADDRESS) return;
  history.replaceState(history.state, "", unwrittenAddress);
  unwrittenAddress = null;
}

/** Call `draw` now, and after each step through the history while the element is in the document. */
function followAddress(element, draw) {
  followers.set(element, draw);
  element.dataset.followsAddress = "";
  drawFollower(element);
}

function drawFollower(element) {
  const wasFollowing = isFollowing; // a part may make other parts while it draws
  isFollowing = true;
  try {
    followers.get(element)();
  } finally {
    isFollowing = wasFollowing;
  }
}

function drawFollowers() {
  for (const element of document.querySelectorAll("[data-follows-address]")) {
    if (element.isConnected) drawFollower(element);
  }
}

// These reach the window after the control has made its note, and before a link leaves the page.
for (const type of ["click", "change", "keyup"]) window.addEventListener(type, writeAddress);
window.addEventListener("popstate", () => {
  if (HAS_ADDRESS) unwrittenAddress = null; // it was meant for the entry that was left
});
