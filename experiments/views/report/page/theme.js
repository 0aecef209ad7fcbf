// The theme button (light, dark or the system's preference), and the buttons that copy commands.

/** Make the button work, and return it; the pages of one file pass it on. */
function themeButton() {
  const button = document.getElementById("theme"), order = ["auto", "light", "dark"];
  let chosen = "auto";
  try {
    chosen = localStorage.getItem("splitbrain-theme") ?? "auto";
  } catch { /* a page from disk may have no storage */ }
  const apply = () => {
    if (chosen === "auto") delete document.documentElement.dataset.theme;
    else document.documentElement.dataset.theme = chosen;
    button.replaceChildren(html("span", { class: "wide", text: "Theme: " }), chosen);
    button.setAttribute("aria-label", `Theme: ${chosen}`);
  };
  button.addEventListener("click", () => {
    chosen = order[(order.indexOf(chosen) + 1) % order.length];
    try {
      localStorage.setItem("splitbrain-theme", chosen);
    } catch { /* then it lasts as long as the page */ }
    apply();
  });
  button.hidden = false;
  if (!order.includes(chosen)) chosen = "auto";
  apply();
  return button;
}

function copyButtons() {
  for (const button of document.querySelectorAll("[data-copy]")) {
    button.addEventListener("click", async () => {
      const code = button.parentNode.querySelector("code");
      try {
        await navigator.clipboard.writeText(button.dataset.copy);
        button.textContent = "Copied";
      } catch {
        getSelection().selectAllChildren(code);
        button.textContent = "Selected";
      }
      setTimeout(() => { button.textContent = "Copy"; }, 1600);
    });
  }
}
