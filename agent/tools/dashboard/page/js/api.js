// --- requests to this node's dashboard ---
/* global askForLogin */
/* exported NoAnswer, fetchJson, pairLoader, request */

const REQUEST_TIMEOUT_MS = 30000;
const PARTNER_PATIENCE_MS = 1000;

class NoAnswer extends Error {}

// Resolves to the status code and the JSON. It fails if there is no answer in time.
async function request(path, { body, timeoutMs = REQUEST_TIMEOUT_MS } = {}) {
  const posted = body === undefined ? {} : { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  try {
    const response = await fetch(`api/${path}`, { ...posted, signal: AbortSignal.timeout(timeoutMs) });
    if (response.status === 401 && path !== "login") askForLogin();
    return { code: response.status, data: await response.json() };
  } catch (cause) {
    throw new NoAnswer("the dashboard does not answer", { cause });
  }
}

async function fetchJson(path) {
  const { code, data } = await request(path);
  if (code !== 200) throw new Error(data.error);
  return data;
}

// Makes a function that loads a view of both nodes. If the partner is slow, this node's part is shown first.
// `show` gets the answer, or null and a reason. An answer to an older path is dropped.
function pairLoader(show) {
  let current = null;
  return async (path) => {
    if (current?.path === path && !current.done) return;
    const isNew = current?.path !== path;
    const load = (current = { path, done: false });
    const showOwnPart = () => fetchJson(`${path}&alone`).then((data) => current === load && !load.done && show(data), () => {});
    const timer = isNew && setTimeout(showOwnPart, PARTNER_PATIENCE_MS);
    const result = await fetchJson(path).then((data) => [data], (error) => [null, error.message]);
    load.done = true;
    clearTimeout(timer);
    if (current === load) show(...result);
  };
}
