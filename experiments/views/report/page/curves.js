// How long operations took: the share that took longer than a time, both axes logarithmic.

const CURVES = [["var(--ink)", null], ["var(--kind-0)", null], ["var(--kind-1)", "7 3"], ["var(--kind-2)", "2 3"], ["var(--kind-3)", "9 3 2 3"], ["var(--kind-4)", "4 2"]];

function percentileName(share) {
  const text = (100 * (1 - share)).toFixed(Math.max(0, Math.ceil(-Math.log10(share)) - 2));
  return `p${text}`;
}

function curvesChart(host, curves) {
  const root = svg("svg", { role: "img", "aria-label": "Distribution of latencies by operation" });
  host.append(root);
  const render = () => {
    const hostWidth = host.clientWidth, narrow = hostWidth < NARROW;
    if (!hostWidth) return;
    const left = narrow ? 50 : 112, right = narrow ? 12 : 70, top = 10, height = 250, width = hostWidth - left - right;
    const all = curves.flatMap((curve) => curve.points);
    const scale = waitScale(all.map(([wait]) => asWait(wait)), { gap: 84 / width });
    const least = Math.min(...all.map((point) => point[1]), 0.1);
    const x = (wait) => scale.share(asWait(wait)) * width;
    const y = (share) => (Math.log(1 / share) / Math.log(1 / least)) * height;
    const inner = svg("g", { transform: `translate(${left},${top})` }), grid = svg("g", { class: "grid" }), axis = svg("g", { class: "axis" });
    for (const share of [0.5, 0.1, 0.01, 0.001, 1e-4, 1e-5, 1e-6]) {
      if (share < least) break;
      grid.append(svg("line", { x1: 0, x2: width, y1: y(share), y2: y(share) }));
      axis.append(svg("text", { x: -8, y: y(share) + 4, "text-anchor": "end", text: percentileName(share) }));
    }
    let lastLabelX = -40;
    for (const tick of scale.ticks) {
      grid.append(svg("line", { x1: x(tick), x2: x(tick), y1: 0, y2: height }));
      if (x(tick) - lastLabelX < 46) continue;
      lastLabelX = x(tick);
      axis.append(svg("text", { x: x(tick), y: height + 18, "text-anchor": tick === Infinity ? "end" : "middle", text: ms(tick) }));
    }
    axis.append(svg("line", { x1: 0, x2: width, y1: height, y2: height }));
    inner.append(grid, axis);
    curves.forEach((curve, index) => {
      const [stroke, dash] = curve.stroke ?? CURVES[index % CURVES.length];
      const path = curve.points.map(([took, share], at) => `${at ? "L" : "M"}${x(took).toFixed(1)} ${y(share).toFixed(1)}`).join("");
      inner.append(svg("path", { class: "line", "data-curve": curve.name, d: path, style: `stroke:${stroke}`, "stroke-dasharray": dash }));
    });
    const cross = svg("line", { class: "cross", x1: 0, x2: width, visibility: "hidden" });
    const surface = svg("rect", { class: "surface", width, height });
    const read = (share, clientX, clientY) => {
      const at = Math.max(least, Math.min(1, share));
      cross.setAttribute("visibility", "visible");
      cross.setAttribute("y1", y(at));
      cross.setAttribute("y2", y(at));
      const rows = curves.map((curve) => {
        const point = [...curve.points].reverse().find((candidate) => candidate[1] >= at * 0.999);
        return [curve.name, point && at >= 1 / curve.count * 0.999 ? ms(asWait(point[0])) : "–"];
      });
      showTip(clientX, clientY, `${percentileName(at)}: ${formatNumber(at * 100, 3)}% took as long or longer`, rows);
    };
    surface.addEventListener("pointermove", (event) => {
      const box = surface.getBoundingClientRect();
      read(least ** ((event.clientY - box.top) / Math.max(1, box.height)), event.clientX, event.clientY);
    });
    surface.addEventListener("pointerleave", () => { hideTip(); cross.setAttribute("visibility", "hidden"); });
    inner.append(cross, surface);
    root.setAttribute("viewBox", `0 0 ${hostWidth} ${top + height + 26}`);
    root.setAttribute("height", top + height + 26);
    root.replaceChildren(inner);
  };
  render();
  let drawn = host.clientWidth;
  new ResizeObserver(() => { if (host.clientWidth !== drawn) { drawn = host.clientWidth; render(); } }).observe(host);
}

function curveKeys(caption, curves) {
  curves.forEach((curve, index) => {
    const [stroke, dash] = curve.stroke ?? CURVES[index % CURVES.length];
    const sign = svg("svg", { width: 22, height: 12, "aria-hidden": "true" }, svg("path", { d: "M0 6h22", style: `stroke:${stroke};stroke-width:2`, "stroke-dasharray": dash }));
    const key = html("span", { class: "key" }, sign, `${curve.name} (${formatNumber(curve.count, 9)})`);
    const line = () => caption.parentNode.querySelectorAll("[data-curve]")[index];
    key.addEventListener("pointerenter", () => line().classList.add("marked"));
    key.addEventListener("pointerleave", () => line().classList.remove("marked"));
    caption.append(key);
  });
}
