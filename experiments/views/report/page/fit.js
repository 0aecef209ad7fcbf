// Fits wide tables into their frames: first with tighter lines, and then by shrinking them. CSS can't tell what fits.

const PAPER_PX = 700; // between the margins of A4, which is narrower than Letter
const LEAST_ZOOM = 0.75; // on a screen, where a smaller table would be harder to read than one that scrolls
const LEAST_SHRINKING_PX = 900; // the type of a narrower screen is small already
const PRINT_MEDIA = window.matchMedia("print");

/** Each step measures all frames before it changes any, so that the browser lays the page out only once for it. */
function fitTables(isForPaper = PRINT_MEDIA.matches) {
  const frames = [...document.querySelectorAll(".scroll:not(:has(> .runs), details:not([open]) *)")];
  for (const frame of frames) {
    frame.classList.remove("tight");
    frame.style.removeProperty("--zoom");
    frame.style.maxWidth = isForPaper ? `${PAPER_PX}px` : "";
  }
  const wide = frames.filter((frame) => frame.scrollWidth > frame.clientWidth);
  for (const frame of wide) {
    frame.classList.add("tight");
    frame.querySelectorAll("th").forEach(letNameWrap);
  }
  const zooms = new Map(wide.map((frame) => [frame, zoomToFit(frame)]));
  for (const [frame, zoom] of zooms) {
    const isLegible = zoom >= LEAST_ZOOM && window.innerWidth >= LEAST_SHRINKING_PX;
    if (zoom < 1 && (isForPaper || isLegible)) frame.style.setProperty("--zoom", zoom);
  }
}

/** It leaves some room, since borders and letters don't shrink in exact proportion. */
function zoomToFit({ clientWidth, scrollWidth }) {
  return scrollWidth > clientWidth ? (0.97 * clientWidth) / scrollWidth : 1;
}

/** A name such as `election_timeout=1s..2s` has no space, and should rather wrap between its parts than within one. */
function letNameWrap(heading) {
  for (const text of [...heading.childNodes].filter((node) => node instanceof Text)) {
    const [first, ...others] = text.data.split(/(?<=[=/])/);
    if (others.length) text.replaceWith(first, ...others.flatMap((part) => [html("wbr"), part]));
  }
}

// `toggle` does not bubble, so it is captured.
for (const type of ["toggle", "refreshed"]) document.addEventListener(type, () => fitTables(), { capture: true });
for (const type of ["resize", "afterprint"]) window.addEventListener(type, () => fitTables());
// Only some browsers report the change of the media, which lets the tables be measured in their printed type.
window.addEventListener("beforeprint", () => fitTables(true));
PRINT_MEDIA.addEventListener("change", () => fitTables());
