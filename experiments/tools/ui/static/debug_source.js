// The debugger's source of steps in the UI: the server, with a cache.

const PROGRESS_EVERY_MS = 500;

function debugPost(path, body = {}) {
  return postJson(`/api/debug${path}?${new URLSearchParams(dataOf("debug"))}`, body);
}

let lastDebugRequest = Promise.resolve();

/** Send a request after the earlier ones. Those that wait would take the server's threads, which Stop needs. */
function debugRequest(body) {
  const answer = lastDebugRequest.then(() => withProgress(debugPost("", body)));
  lastDebugRequest = answer.catch(() => {});
  return answer;
}

/** Show what the server is doing while an answer takes long. */
function withProgress(answer) {
  const text = html("span", { text: "Working" }), stop = actionButton("Stop", () => debugPost("/stop"));
  const progress = html("p", { class: "working" }, html("progress"), text, stop);
  const timer = setInterval(async () => {
    if (!progress.isConnected) document.querySelector(".debug-status").append(progress);
    text.textContent = (await debugPost("/progress").catch(() => ({}))).text || "Working";
  }, PROGRESS_EVERY_MS);
  return answer.finally(() => {
    clearInterval(timer);
    progress.remove();
  });
}

class ServedSource {
  static MOST_CACHED = 500; // of each kind

  constructor(outline) {
    this.outline = new StepOutline(outline);
    this.play = outline.play && { origin: outline.play.origin, moves: outline.play.moves };
    this.cache = { rows: new Map(), details: new Map(), states: new Map() };
  }

  async load(wanted) {
    const kinds = Object.keys(wanted), byKind = (make) => Object.fromEntries(kinds.map((kind) => [kind, make(kind)]));
    for (const kind of kinds) if (this.cache[kind].size > ServedSource.MOST_CACHED) this.cache[kind].clear();
    const missing = byKind((kind) => wanted[kind].filter((step) => !this.cache[kind].has(step)));
    if (kinds.some((kind) => missing[kind].length)) this.request(missing);
    const lists = await Promise.all(kinds.map((kind) => Promise.all(wanted[kind].map((n) => this.cache[kind].get(n)))));
    return byKind((kind) => lists[kinds.indexOf(kind)]);
  }

  /** Put promises into the cache, so that nothing is requested twice. */
  request(missing) {
    const { first, last } = this.outline;
    const answer = debugRequest({ what: "steps", play: this.play, window: [first, last], ...missing });
    for (const [kind, steps] of Object.entries(missing)) {
      steps.forEach((step, index) => this.cache[kind].set(step, answer.then((lists) => lists[kind][index])));
      answer.catch(() => this.cache[kind].clear());
    }
  }
}
