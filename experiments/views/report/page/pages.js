// Starts the page. A group's file also holds the pages of its runs, as templates; the address says which one is shown.

function drawPage() {
  const run = dataOf("run");
  copyButtons();
  drawScene();
  if (run) return runPage(run);
  drawCurves(dataOf("curves")?.map((curve, index) => ({ ...curve, stroke: strokeOf(index) })));
  if (document.getElementById("overlay")) overlayCharts(dataOf("overlay"));
}

/** Show the page that the address names, now and whenever it changes. Only one is in the document at a time. */
function followAddress(theme) {
  const templates = new Map([...document.querySelectorAll("template[data-page]")].map((template) => [template.dataset.page, template]));
  const group = { root: document.getElementById("page"), title: document.title, scroll: null };
  let shown;
  const show = () => {
    const anchor = location.hash.slice(1), template = templates.get(anchor.split("/")[0]);
    if (template === shown) return;
    if (!shown) group.scroll = window.scrollY;
    shown = template;
    hideTip();
    const root = template ? document.importNode(template.content, true).firstElementChild : group.root;
    root.querySelector("#theme")?.remove();
    root.querySelector(".bar > div").append(theme);
    document.getElementById("page").replaceWith(root);
    document.title = template ? template.dataset.title : group.title;
    if (template) drawPage();
    window.scrollTo({ top: template ? 0 : group.scroll, behavior: "instant" });
    if (template) document.getElementById(anchor)?.scrollIntoView({ behavior: "instant" });
  };
  window.addEventListener("hashchange", show);
  show();
}

document.body.append(tip);
const theme = themeButton();
drawPage();
followAddress(theme);
saveButtons();
document.documentElement.dataset.drawn = "yes";
