// --- the address of a view: #/, #/timeline?last=3600&text=fence or #/pools/NAME ---
/* global make */
/* exported changeRoute, poolLink, route, routeWith */

function route() {
  const [path, query] = location.hash.slice(1).split("?");
  const [, first, pool] = path.split("/");
  const view = first === "timeline" ? "timeline" : first === "pools" && pool ? "pool" : "overview";
  return { view, pool, params: new URLSearchParams(query) };
}

// The timeline's address with these changes. An empty value removes a parameter.
function routeWith(changes) {
  const { params } = route();
  for (const [name, value] of Object.entries(changes)) {
    if (value) params.set(name, value);
    else params.delete(name);
  }
  return `#/timeline?${params}`;
}

// With `replace`, the browser's Back button skips this step.
function changeRoute(changes, replace = false) {
  location[replace ? "replace" : "assign"](routeWith(changes));
}

const poolLink = (name) => Object.assign(make("a", "", name), { href: `#/pools/${name}` });
