// The moments at which checks failed, as marks in lanes: one for each check of a run, or for each variant of a group.

const NEAR = 8; // px from a mark within which the pointer means it

function breakTrack(host, run) {
  const checks = [...new Set(run.breaks.map((mark) => mark.check))];
  breakLanes(host, run, checks.map((name) => ({ name, marks: run.breaks.filter((mark) => mark.check === name) })));
}

/** lanes: [{name, marks, empty}]. A mark may have `run`, its run in words. */
function breakLanes(host, run, lanes) {
  const near = (ns, panel) => lanes.flatMap((lane) => lane.marks)
    .map((mark) => ({ mark, px: Math.abs(panel.x(mark.at) - panel.x(ns)) }))
    .filter(({ px }) => px <= NEAR).sort((a, b) => b.mark.first - a.mark.first || a.px - b.px).map(({ mark }) => mark);
  new Panel(host, run, {
    label: "The times at which checks failed", bare: true, top: 2,
    height: (panel) => lanes.length * laneHeight(panel, lanes),
    draw(panel) {
      panel.drawBands();
      lanes.forEach((lane, index) => {
        const y = namedLane(panel, lanes, index) + 11;
        const firsts = lane.marks.filter((mark) => mark.first);
        for (const mark of lane.marks) if (!mark.first) panel.marks.append(svg("circle", { class: "break-later", cx: panel.x(mark.at), cy: y, r: 2.5 }));
        for (const mark of firsts) panel.marks.append(svg("path", { class: "break-first", "data-at": mark.at, d: `M${panel.x(mark.at) - 5} ${y - 5}l10 10m0-10l-10 10` }));
        if (!lane.marks.length) panel.marks.append(svg("text", { x: 8, y: y + 4, text: lane.empty }));
        if (firsts.length === 1 && panel.x(firsts[0].at) > 70) {
          panel.marks.append(svg("text", { class: "break-time", x: panel.x(firsts[0].at) - 10, y: y + 4, text: `${formatTime(firsts[0].at, 1e6)} s` }));
        }
      });
    },
    notes: (ns, panel) => near(ns, panel).slice(0, 2).map((mark) => `${mark.run ? `${mark.run}: ` : ""}${mark.check} failed: ${mark.text}`),
  });
}

/** Whether the names stand above their lanes, because there is no room for them at the left. */
const namesAbove = (panel, lanes) => lanes.some(({ name }) => name.length > (panel.narrow ? 0 : 15));
const laneHeight = (panel, lanes) => (namesAbove(panel, lanes) ? 40 : 24);

/** Write a lane's name, and return the y at which its 22 px begin. */
function namedLane(panel, lanes, index) {
  const top = index * laneHeight(panel, lanes), { name } = lanes[index];
  if (!namesAbove(panel, lanes)) {
    laneName(panel, name, top + 15);
    return top;
  }
  panel.inner.append(svg("text", { class: "strong", x: 4, y: top + 13, text: shortened(name, Math.floor(panel.width / 7)) }));
  return top + 17;
}
