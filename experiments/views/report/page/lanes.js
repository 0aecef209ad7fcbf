// Roles and terms: one lane per server.

const ROLES = { leader: "leads", candidate: "is candidate", follower: "follows", up: "is up", down: "is down" };
const LANE = 26; // px

function rolesChart(host, run) {
  const { lanes } = run.lanes;
  new Panel(host, run, {
    label: `Roles of ${lanes.length} servers over time`, axis: true,
    height: () => lanes.length * laneStep(lanes.length, LANE) + 4,
    draw(panel) {
      const step = laneStep(lanes.length, LANE), over = step > 16 ? 4 : 2, [from, to] = panel.view.domain;
      lanes.forEach((lane, index) => {
        const top = index * step + over, height = step - 2 * over;
        if (step >= 13 || index % 2 === 0) panel.inner.append(svg("text", { class: "strong", x: -10, y: top + height / 2 + 4, "text-anchor": "end", text: lane.name }));
        const group = svg("g", { class: "role-lane", "data-node": lane.name });
        panel.marks.append(group);
        for (const [start, end, role, term] of lane.spans) {
          if (end < from || start > to) continue;
          const left = Math.max(-2, panel.x(start)), width = Math.max(1, Math.min(panel.width + 2, panel.x(end)) - left);
          const thin = role === "follower" || role === "up";
          group.append(svg("rect", { class: `role ${role}`, x: left, y: thin ? top + height / 2 - height / 6 : top, width, height: thin ? height / 3 : height, rx: thin ? 1 : 3 }));
          if (role === "leader" && width > 48 && height > 13) group.append(svg("text", { class: "term", x: left + 7, y: top + height / 2 + 4, text: `term ${term}` }));
        }
        for (const [start, end] of lane.pauses) {
          if (end < from || start > to) continue;
          group.append(svg("rect", { class: "role paused", x: panel.x(start), y: top, width: Math.max(1, panel.x(end) - panel.x(start)), height }));
        }
      });
    },
    tip(ns) {
      return lanes.slice(0, 12).map((lane) => {
        const span = lane.spans.find(([start, end]) => start <= ns && ns < end);
        const paused = lane.pauses.some(([start, end]) => start <= ns && ns < end) ? ", paused" : "";
        if (!span) return [lane.name, "–"];
        return [lane.name, `${ROLES[span[2]] ?? span[2]}${span[3] === null ? "" : `, term ${span[3]}`}${paused}`];
      });
    },
  });
}

/** The leaders and the nodes that are down at a time, as text. */
function rolesAt(run, ns) {
  const at = (wanted) => run.lanes.lanes.filter((lane) => lane.spans.some(([from, to, what]) => what === wanted && from <= ns && ns < to));
  const leaders = at("leader").map((lane) => lane.name), down = at("down").map((lane) => lane.name);
  return [leaders.length ? `${leaders.join(", ")} lead${leaders.length > 1 ? "" : "s"}` : "", down.length ? `down: ${down.join(", ")}` : ""].filter(Boolean);
}
