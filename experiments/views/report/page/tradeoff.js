// The menus of the trade-off chart. The page has a drawing for each pair of metrics, and one of them is shown.

function tradeOffMenus() {
  const caption = document.querySelector(".tradeoff > figcaption");
  if (!caption) return;
  const figure = caption.parentElement;
  const [xMenu, yMenu] = caption.querySelectorAll("select");
  const titles = [...xMenu.options].map((option) => option.text);
  const shownPair = () => figure.querySelector(".shown-pair").dataset.pair.split(" ").map(Number);
  const firstPair = shownPair();
  caption.hidden = false;
  caption.addEventListener("change", () => {
    const isSame = xMenu.value === yMenu.value; // choosing the metric of the other axis swaps the two
    const pair = isSame ? shownPair().reverse() : [xMenu.selectedIndex, yMenu.selectedIndex];
    pushAddress(addressWith({ axes: pair.map((index) => titles[index]) }));
    drawFollower(figure);
  });
  followAddress(figure, () => {
    const [x = -1, y = -1] = inAddress("axes").map((title) => titles.indexOf(title));
    const pair = x >= 0 && y >= 0 && x !== y ? [x, y] : firstPair;
    [xMenu.selectedIndex, yMenu.selectedIndex] = pair;
    showPair(figure, pair);
  });
}

function showPair(figure, [x, y]) {
  const shown = figure.querySelector(".shown-pair");
  const template = figure.querySelector(`template[data-pair="${x} ${y}"]`);
  if (!template) return;
  // The template takes the drawing that was shown, so that the reader can return to it.
  const chosen = [...template.content.childNodes];
  template.content.replaceChildren(...shown.childNodes);
  shown.replaceChildren(...chosen);
  [shown.dataset.pair, template.dataset.pair] = [template.dataset.pair, shown.dataset.pair];
}
