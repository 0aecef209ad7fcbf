// Starts the page. A group's file also holds the pages of its runs, as templates; the address says which one is shown.

function drawPage() {
  const run = dataOf("run");
  copyButtons();
  drawScene();
  fitTables();
  if (run) return runPage(run);
  drawCurves(dataOf("curves")?.map((curve, index) => ({ ...curve, stroke: strokeOf(index) })));
  if (document.getElementById("overlay")) overlayCharts(dataOf("overlay"));
  sortableDesigns();
  tradeOffMenus();
}

/** The pages of a file. Only one is in the document at a time. */
class FilePages {
  constructor(theme) {
    this.theme = theme;
    this.templates = [...document.querySelectorAll("template[data-page]")];
    this.group = { root: document.getElementById("page"), title: document.title, scroll: 0, focused: null };
    this.shown = undefined; // the template of a run, or none for the group
    this.hasTurned = false; // whether the last change of the address brought another page
  }

  /** Show the page that the address names. */
  show() {
    const [name] = location.hash.slice(1).split("/");
    const template = this.templates.find(({ dataset }) => dataset.page === name);
    this.hasTurned = template !== this.shown;
    if (!this.hasTurned) return;
    if (!this.shown) Object.assign(this.group, { scroll: window.scrollY, focused: document.activeElement });
    this.shown = template;
    hideTip();
    writeAddress();
    keyPrefix = template ? `${name}.` : "";
    const root = template ? document.importNode(template.content, true).firstElementChild : this.group.root;
    root.querySelector("#theme")?.remove();
    root.querySelector(".bar > div").append(this.theme);
    document.getElementById("page").replaceWith(root);
    document.title = template ? template.dataset.title : this.group.title;
    if (template) drawPage();
  }

  /** Focus a new page, and scroll it if a link has brought it. After Back or a reload, the browser scrolls. */
  arrive() {
    const focused = this.shown ? document.querySelector(".back") : this.group.focused;
    if (this.hasTurned) focused.focus({ preventScroll: true });
    if (!this.templates.length || history.state === "visited") return;
    history.replaceState("visited", "");
    if (!this.hasTurned) return;
    window.scrollTo({ top: this.shown ? 0 : this.group.scroll, behavior: "instant" });
    if (this.shown) document.getElementById(location.hash.slice(1))?.scrollIntoView({ behavior: "instant" });
  }
}

document.body.append(tip);
const filePages = new FilePages(themeButton());
drawPage();
filePages.show();
filePages.arrive();
// The page must be there when the browser restores its scrolling, which is between these two events.
window.addEventListener("popstate", () => {
  filePages.show();
  drawFollowers();
});
window.addEventListener("hashchange", () => filePages.arrive());
saveButtons();
document.documentElement.dataset.drawn = "yes";
