// --- small helpers ---

// Writes only what changed: a screen reader hears of nothing else, and a selection stays.
function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}
function tone(element, value) {
  if (element.dataset.tone !== value) element.dataset.tone = value;
}
function make(tag, classes, ...children) {
  const element = document.createElement(tag);
  if (classes) element.className = classes;
  element.append(...children);
  return element;
}
function table(headings, rows, caption) {
  const head = make("tr", "", ...headings.map((text) => Object.assign(make("th", "", text), { scope: "col" })));
  return make("table", "", caption ? make("caption", "", caption) : "", make("thead", "", head), make("tbody", "", ...rows));
}
function dot() {
  const element = make("span", "dot");
  element.setAttribute("aria-hidden", "true");
  return element;
}
// One element a key in `parent`, in this order; elements stay the same for as long as their key is there.
function reconcile(parent, items, keyOf, create, update) {
  const old = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  let place = parent.firstElementChild;
  for (const [i, item] of items.entries()) {
    const key = String(keyOf(item, i));
    let element = old.get(key);
    old.delete(key);
    if (!element) {
      element = create(item);
      element.dataset.key = key;
    }
    if (element === place) place = place.nextElementSibling;
    else parent.insertBefore(element, place);
    update(element, item);
  }
  for (const gone of old.values()) gone.remove();
}

function duration(ns) {
  const s = Math.max(0, ns) / 1e9;
  if (s < 60) return `${Math.floor(s)} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min`;
  if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor((s % 86400) / 3600)} h`;
}
function shortTime(ns) {
  if (ns < 1e3) return `${ns.toFixed(0)} ns`;
  if (ns < 1e6) return `${(ns / 1e3).toFixed(ns < 1e5 ? 1 : 0)} µs`;
  return ns < 1e9 ? `${(ns / 1e6).toFixed(ns < 1e7 ? 1 : 0)} ms` : `${(ns / 1e9).toFixed(1)} s`;
}
const listed = (words) => (words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`);
