// Starts the debugger of a report, on the steps that `debugger/page.py` has put into the page.

function embeddedSource({ outline, steps, states, pool }) {
  const unpack = (index) => {
    const value = pool[index];
    if (Array.isArray(value)) return value.map(unpack);
    if (value === null || typeof value !== "object") return value;
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, unpack(item)]));
  };
  return {
    outline: new StepOutline(outline, (step) => step in steps),
    load: async (wanted) => ({
      rows: wanted.rows?.map((step) => unpack(steps[step][0])),
      details: wanted.details?.map((step) => unpack(steps[step][1])),
      states: wanted.states?.map((step) => unpack(states[step])),
    }),
  };
}

{
  const root = document.getElementById("debugger"), source = embeddedSource(dataOf("steps")), { outline } = source;
  const remedy = "splitbrain ui shows all.";
  const view = new StepDebugger(root, {
    onMove: () => noteInAddress({ step: view.step, show: view.filter === "all" ? "" : view.filter }),
    onMissing: (step) => view.warn(`This report lacks step ${step}; ${remedy}`),
  });
  if (outline.all.length < outline.total) {
    outline.notes.push(`This report holds ${outline.all.length} of ${outline.total} steps; ${remedy}`);
  }
  root.addEventListener("keydown", (event) => view.onKey(event));
  followAddress(root, () => {
    const [step] = numbersInAddress("step"), [filter = "all"] = inAddress("show");
    view.show(source, outline.all.includes(step) ? step : outline.step, filter);
  });
}
