// The time window that several charts share, zoomed and panned by pointer, buttons and keys.

class View {
  /** Times in ns. */
  constructor(from, to, least = 1000) {
    this.full = [from, Math.max(to, from + least)];
    this.least = least;
    this.domain = [...this.full];
    this.cursor = null;
    this.watchers = [];
  }

  watch(watcher) {
    this.watchers.push(watcher);
  }

  notify(change) {
    for (const watcher of this.watchers) watcher(change);
  }

  set(from, to) {
    const length = Math.min(Math.max(to - from, this.least), this.full[1] - this.full[0]);
    const start = Math.min(Math.max(from, this.full[0]), this.full[1] - length);
    this.domain = [start, start + length];
    this.notify("domain");
  }

  /** Zoom by a factor (below 1: zoom in) around a time. */
  zoom(factor, about = (this.domain[0] + this.domain[1]) / 2) {
    const [from, to] = this.domain;
    this.set(about - (about - from) * factor, about + (to - about) * factor);
  }

  pan(share) {
    const by = (this.domain[1] - this.domain[0]) * share;
    this.set(this.domain[0] + by, this.domain[1] + by);
  }

  reset() {
    this.set(...this.full);
  }

  point(ns) {
    this.cursor = ns;
    this.notify("cursor");
  }
}

const VIEW_KEYS = {
  ArrowLeft: (view) => view.pan(-0.2),
  ArrowRight: (view) => view.pan(0.2),
  ArrowUp: (view) => view.zoom(0.6),
  ArrowDown: (view) => view.zoom(1 / 0.6),
  "+": (view) => view.zoom(0.6),
  "=": (view) => view.zoom(0.6),
  "-": (view) => view.zoom(1 / 0.6),
  PageUp: (view) => view.pan(-0.9),
  PageDown: (view) => view.pan(0.9),
  Home: (view) => view.pan(-1e9),
  End: (view) => view.pan(1e9),
  0: (view) => view.reset(),
};

/** Let keys move the view while an element has the focus. Shift and an arrow move the cursor instead. */
function keys(element, view, signal = undefined) {
  element.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches("input, select, textarea")) return;
    if (event.shiftKey && (event.key === "ArrowLeft" || event.key === "ArrowRight")) {
      const [from, to] = view.domain, step = ((to - from) / 120) * (event.key === "ArrowLeft" ? -1 : 1);
      view.point(Math.min(to, Math.max(from, (view.cursor ?? from) + step)));
      if (view.read) view.read(view.cursor);
    } else if (event.key in VIEW_KEYS && (element === event.target || !event.target.matches("button, a, summary"))) {
      VIEW_KEYS[event.key](view);
    } else if (event.key === "Escape") {
      view.point(null);
    } else return;
    event.preventDefault();
  }, { signal });
}

/** Buttons that do what the keys do, for devices without a keyboard. */
function viewButtons(view) {
  const make = (text, label, act) => {
    const button = html("button", { type: "button", text, "aria-label": label, title: label });
    button.addEventListener("click", () => act(view));
    return button;
  };
  return [
    make("←", "Earlier", (target) => target.pan(-0.5)),
    make("→", "Later", (target) => target.pan(0.5)),
    make("+", "Zoom in", (target) => target.zoom(0.5)),
    make("−", "Zoom out", (target) => target.zoom(2)),
    make("All", "Show the whole run", (target) => target.reset()),
  ];
}

/**
 * Pointer: dragging zooms to the selected range, a double click resets, ctrl with the wheel zooms, and hovering moves
 * the cursor. Touch: dragging pans, and a tap moves the cursor.
 */
function pointing(surface, view, frame, { onMove = null, onLeave = null } = {}) {
  let began = null, brush = null, touched = false;
  const timeAt = (event) => {
    const box = surface.getBoundingClientRect();
    return frame().invert(((event.clientX - box.left) / Math.max(1, box.width)) * frame().width);
  };
  surface.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    touched = event.pointerType === "touch";
    began = { at: timeAt(event), x: event.clientX, domain: [...view.domain] };
    surface.setPointerCapture(event.pointerId);
    if (touched && onMove) onMove(began.at, event);
  });
  surface.addEventListener("pointermove", (event) => {
    const at = timeAt(event);
    if (began && Math.abs(event.clientX - began.x) > 4) {
      if (touched) {
        const by = began.at - (at + began.domain[0] - view.domain[0]);
        view.set(began.domain[0] + by, began.domain[1] + by);
        return;
      }
      const { scale, height } = frame();
      brush ??= surface.parentNode.insertBefore(svg("rect", { class: "brush", y: 0, height }), surface);
      const [low, high] = [scale(Math.min(began.at, at)), scale(Math.max(began.at, at))];
      brush.setAttribute("x", low);
      brush.setAttribute("width", Math.max(0, high - low));
    }
    if (onMove) onMove(at, event);
  });
  const end = (event) => {
    if (brush) {
      brush.remove();
      const at = timeAt(event);
      view.set(Math.min(began.at, at), Math.max(began.at, at));
    }
    began = brush = null;
  };
  surface.addEventListener("pointerup", end);
  surface.addEventListener("pointercancel", () => {
    if (brush) brush.remove();
    began = brush = null;
  });
  surface.addEventListener("pointerleave", () => { if (onLeave && !touched) onLeave(); });
  surface.addEventListener("dblclick", () => view.reset());
  surface.addEventListener("wheel", (event) => {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    view.zoom(event.deltaY > 0 ? 1.25 : 0.8, timeAt(event));
  }, { passive: false });
}

/** A field that jumps to a given time. */
function momentField(jumpTo) {
  const field = html("input", { type: "text", inputmode: "decimal", size: 7, placeholder: "12.3", "aria-label": "Go to a moment, in seconds" });
  field.addEventListener("change", () => {
    const [, number, unit] = field.value.trim().match(/^(.*?) *(ms|s|)$/);
    const ns = Number(number.replace(",", ".")) * (unit === "ms" ? 1e6 : 1e9);
    if (number && Number.isFinite(ns)) jumpTo(ns);
  });
  return html("label", {}, "go to", field, "s");
}
