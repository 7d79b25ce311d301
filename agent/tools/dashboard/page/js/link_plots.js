// --- two plots for each link: its round trip, and its longest silence with its losses ---
/* global Dygraph, byId, changeRoute, dateTime, make, nodeIndex, preciseLength, reconcile, say, shortTime, timeTicks */
/* exported showLinkPlots */

// The library's legend needs inline styles, which the page's policy forbids.
if (globalThis.Dygraph) Dygraph.PLUGINS = [Dygraph.Plugins.Axes, Dygraph.Plugins.Grid];

const graphs = new Map(); // by their element

const PLOTS = [
  {
    title: "Round trip in ms: the mean, and dotted the longest",
    series: [
      { name: "mean", value: (link, i) => (link.mean_ns[i] ? link.mean_ns[i] / 1e6 : NaN), unit: " ms", style: {} },
      { name: "longest", value: (link, i) => (link.max_ns[i] ? link.max_ns[i] / 1e6 : NaN), unit: " ms", style: { strokePattern: [2, 3], strokeWidth: 1 } },
    ],
  },
  {
    title: "Longest silence in ms, and as dots the losses (right axis)",
    series: [
      { name: "silence", value: (link, i) => link.silence_ms[i], unit: " ms", style: {} },
      { name: "lost", value: (link, i) => link.lost[i] || NaN, unit: "", style: { axis: "y2", strokeWidth: 0, drawPoints: true, pointSize: 2.5 } },
    ],
  },
];

const cssColor = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
const shortNumber = (value) => String(Number(value.toPrecision(3)));

// A row for each time that either node has. The library bridges null, and leaves a gap at NaN.
function rowsOf(views, series) {
  const rows = new Map();
  const set = (s, column, value) => {
    if (!rows.has(s)) rows.set(s, [s * 1000, ...Array(views.length * series.length).fill(null)]);
    rows.get(s)[1 + column] = value;
  };
  for (const [v, { link }] of views.entries()) {
    for (const [i, s] of link.time_s.entries()) {
      const gapFollows = link.time_s[i + 1] - s > Math.max(link.step_s, 2);
      for (const [k, each] of series.entries()) {
        set(s, v * series.length + k, each.value(link, i));
        if (gapFollows) set(s + link.step_s, v * series.length + k, NaN);
      }
    }
  }
  return [...rows.values()].sort((a, b) => a[0] - b[0]);
}

function drawPlot(figure, plot, views, { fromMs, toMs }) {
  const [caption, area] = figure.children;
  const columns = views.flatMap(({ node }) => plot.series.map((each, k) => ({ ...each, node, label: `${nodeIndex(node)}.${k}` })));
  const readOut = (event, ms, points) => say(caption, `${dateTime(ms)}: ${points.filter((point) => Number.isFinite(point.yval)).map((point) => {
    const column = columns.find((each) => each.label === point.name);
    return `${column.node} ${column.name} ${shortNumber(point.yval)}${column.unit}`;
  }).join(", ")}`);
  const axis = { axisLabelWidth: 44, includeZero: true, pixelsPerLabel: 24, axisLabelFormatter: shortNumber };
  const options = {
    file: rowsOf(views, plot.series), labels: ["time", ...columns.map((each) => each.label)], dateWindow: [fromMs, toMs],
    series: Object.fromEntries(columns.map((each) => [each.label, { color: cssColor(`node-${nodeIndex(each.node)}`), ...each.style }])),
    axes: { x: { ticker: timeTicks }, y: axis, y2: { ...axis, independentTicks: true, axisLabelFormatter: (n) => (Number.isInteger(n) ? n : "") } },
    rightGap: plot.series.some((each) => each.style.axis) ? 0 : 50, gridLineColor: cssColor("line"), axisLineColor: cssColor("dim"),
    strokeWidth: 1.5, connectSeparatedPoints: true,
    // Touch gestures stay with the page, so that a phone can scroll past the plots.
    interactionModel: { mousedown: Dygraph.defaultInteractionModel.mousedown, willDestroyContextMyself: true },
    zoomCallback: (from, to) => changeRoute({ last: "", from: Math.floor(from / 1000), to: Math.ceil(to / 1000) }),
    highlightCallback: readOut, unhighlightCallback: () => say(caption, plot.title),
  };
  if (graphs.has(area)) graphs.get(area).updateOptions(options);
  else graphs.set(area, new Dygraph(area, options.file, options));
  graphs.get(area).resize();
}

function linkFacts({ node, link }) {
  const means = link.mean_ns.filter(Boolean).sort((a, b) => a - b);
  const trip = means.length ? `usually ${shortTime(means[means.length >> 1])}, longest ${shortTime(Math.max(...link.max_ns))}` : "unknown";
  const lost = link.lost.reduce((sum, each) => sum + each, 0);
  return make("li", "", make("span", `swatch node-${nodeIndex(node)}`),
    `As ${node} heard it: round trip ${trip}; longest silence ${preciseLength(1000 * Math.max(...link.silence_ms))}; ${lost} lost`);
}

function createLinkPlots([name]) {
  const figures = PLOTS.map(({ title }) => {
    const area = make("div", "graph");
    area.setAttribute("role", "img");
    area.setAttribute("aria-label", `${name}. ${title}`);
    return make("figure", "", make("figcaption", "", title), area);
  });
  return make("li", "", make("h3", "", name), make("ul", "link-facts"), ...figures);
}

function showLinkPlots(nodes, period) {
  const links = new Map();
  for (const { node, links: own } of [...nodes].sort((a, b) => nodeIndex(a.node) - nodeIndex(b.node))) {
    for (const link of own) links.set(link.name, [...(links.get(link.name) ?? []), { node, link }]);
  }
  byId("no-links").hidden = links.size > 0;
  reconcile(byId("link-plots"), [...links], ([name]) => name, createLinkPlots, (li, [, views]) => {
    li.querySelector("ul").replaceChildren(...views.map(linkFacts));
    li.querySelectorAll("figure").forEach((figure, i) => drawPlot(figure, PLOTS[i], views, period));
  });
  for (const [area, graph] of graphs) {
    if (area.isConnected) continue;
    graph.destroy();
    graphs.delete(area);
  }
}
