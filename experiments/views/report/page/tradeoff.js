// The menus of the trade-off chart. The page has a drawing for each pair of metrics, and one of them is shown.

/** Choosing the metric of the other axis swaps the two. */
function showChosenPair(menu) {
  const figure = menu.closest(".tradeoff");
  const shown = figure.querySelector(".shown-pair");
  const [xMenu, yMenu] = figure.querySelectorAll("select");
  if (xMenu.value === yMenu.value) {
    const [oldX, oldY] = shown.dataset.pair.split(" ");
    xMenu.value = oldY;
    yMenu.value = oldX;
  }
  const template = figure.querySelector(`template[data-pair="${xMenu.value} ${yMenu.value}"]`);
  if (!template) return;
  // The template takes the drawing that was shown, so that the reader can return to it.
  const chosen = [...template.content.childNodes];
  template.content.replaceChildren(...shown.childNodes);
  shown.replaceChildren(...chosen);
  [shown.dataset.pair, template.dataset.pair] = [template.dataset.pair, shown.dataset.pair];
}

for (const menus of document.querySelectorAll(".tradeoff > figcaption")) menus.hidden = false;
document.addEventListener("change", ({ target }) => {
  if (target.matches(".tradeoff select")) showChosenPair(target);
});
