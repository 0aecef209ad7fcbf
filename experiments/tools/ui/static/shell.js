// What all pages of the UI add to the script of reports.

const NO_SERVER = "The server does not respond. Start splitbrain ui again.";

/** Send a change to the server, and return its answer. Throws an error whose message is for the user. */
async function postJson(path, body) {
  const options = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(path, options).catch(() => Promise.reject(new Error(NO_SERVER)));
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error);
  return answer;
}
