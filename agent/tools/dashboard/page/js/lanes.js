// --- a lane for each pool: where it was served, and its outages ---
/* global byId, changeRoute, dateTime, make, nodeIndex, openOutage, outageSentence, percentText, poolLink, timeTicks, zoneName */
/* exported showLanes */

const MARK_PIXELS = 26; // closer outages share one mark
const BAR_PIXELS = 12; // a shorter period is only a stripe of the background, which is much quicker to draw

const periodColor = (period) => ({ outage: "bad", unknown: "raised" })[period.state] ?? `node-${nodeIndex(period.node)}`;

function placed(element, left, width) {
  element.style.left = `${100 * left}%`;
  if (width !== undefined) element.style.width = `${100 * width}%`;
  return element;
}

function periodBar(period, share, pixels) {
  const width = share(period.to_wall_us) - share(period.from_wall_us);
  const word = period.node || period.state;
  const bar = make("span", `period ${period.state === "served" ? `node-${nodeIndex(period.node)}` : period.state}`, width * pixels > 9 * word.length + 16 ? word : "");
  bar.onpointerenter = () => {
    bar.title = `${word}, ${dateTime(period.from_wall_us / 1000)} to ${dateTime(period.to_wall_us / 1000)} ${zoneName()}`;
  };
  return placed(bar, share(period.from_wall_us), width);
}

// The table of outages offers the same to the keyboard, with fewer stops.
function outageMark(pool, outages) {
  const planned = outages.every((outage) => outage.kind === "planned");
  const mark = make("button", `mark ${planned ? "planned" : "unplanned"}`, outages.length > 1 ? String(outages.length) : planned ? "P" : "!");
  mark.type = "button";
  mark.tabIndex = -1;
  mark.title = outages.length > 1 ? `${outages.length} outages of ${pool}; zoom in` : outageSentence(pool, outages[0]);
  mark.setAttribute("aria-label", mark.title);
  mark.addEventListener("click", () => {
    const [from, to] = [outages[0].from_wall_us / 1e6, outages.at(-1).to_wall_us / 1e6];
    const margin = Math.max(1, (to - from) / 5);
    if (outages.length === 1 || to - from < 2) openOutage(pool, outages[0]);
    else changeRoute({ last: "", from: Math.floor(from - margin), to: Math.ceil(to + margin) });
  });
  return mark;
}

function lane(pool, share, pixels) {
  const groups = [];
  for (const outage of pool.outages) {
    const left = Math.max(0, share(outage.from_wall_us));
    if (groups.length && (left - groups.at(-1).left) * pixels < MARK_PIXELS) groups.at(-1).outages.push(outage);
    else groups.push({ left, outages: [outage] });
  }
  const visible = pool.periods.filter((period) => (share(period.to_wall_us) - share(period.from_wall_us)) * pixels >= BAR_PIXELS);
  const bars = make("div", "bars", ...visible.map((period) => periodBar(period, share, pixels)));
  bars.style.background = `linear-gradient(to right, ${pool.periods.map((period) =>
    `var(--${periodColor(period)}) 0 ${100 * share(period.to_wall_us)}%`).join()})`;
  const track = make("div", "lane-track", bars, ...groups.map(({ left, outages }) => placed(outageMark(pool.name, outages), left)));
  const row = make("li", "", make("p", "", poolLink(pool.name), " ", make("span", "dim", percentText(pool))), track);
  row.dataset.key = pool.name;
  return row;
}

function showLanes(pools, { fromMs, toMs }) {
  const share = (us) => (us / 1000 - fromMs) / (toMs - fromMs);
  const pixels = byId("time-axis").clientWidth;
  byId("time-axis").replaceChildren(...timeTicks(fromMs, toMs, pixels).map(({ v, label }) => placed(make("span", "", label), share(v * 1000))));
  byId("lanes").replaceChildren(...pools.map((pool) => lane(pool, share, pixels)));
}
