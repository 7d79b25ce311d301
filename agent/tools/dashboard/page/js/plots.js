// --- plots ---

const histories = new Map();
function remember(name, value, now_ns = status.now_ns) {
  if (!histories.has(name)) histories.set(name, []);
  const history = histories.get(name);
  const now = now_ns / 1e9;
  if (history.length && history.at(-1)[0] > now) history.length = 0; // another boot's clock
  // A point a second, as the history that came with the page has them; the newest one moves until it is that old.
  if (history.length > 1 && now - history.at(-2)[0] < 1) history.pop();
  history.push([now, value]);
  while (history[0][0] < now - HISTORY_S - 1) history.shift();
  return history;
}

const colours = {};
function learnColours() {
  const style = getComputedStyle(document.documentElement);
  for (const name of ["line", "blue", "bad", "good", "dim"]) colours[name] = style.getPropertyValue(`--${name}`).trim();
}
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", learnColours);

// `top`: the value at the upper edge. A sample that is null is a gap. `limit`: a dashed line there.
function plot(canvas, history, top, colour, limit) {
  const width = canvas.clientWidth;
  const height = canvas.clientHeight;
  const ratio = devicePixelRatio || 1;
  if (!width || document.hidden) return;
  if (canvas.width !== Math.round(width * ratio)) canvas.width = Math.round(width * ratio);
  if (canvas.height !== Math.round(height * ratio)) canvas.height = Math.round(height * ratio);
  const pen = canvas.getContext("2d");
  pen.setTransform(ratio, 0, 0, ratio, 0, 0);
  pen.clearRect(0, 0, width, height);
  const now = history.at(-1)[0];
  const x = (t) => width - ((now - t) / HISTORY_S) * width;
  const y = (value) => height - 1.5 - (Math.min(value, top) / top) * (height - 5);
  pen.lineWidth = 1;
  pen.strokeStyle = colours.line;
  pen.beginPath();
  for (let t = 30; t < HISTORY_S; t += 30) {
    pen.moveTo(x(now - t), 0);
    pen.lineTo(x(now - t), height);
  }
  pen.moveTo(0, height - 0.5);
  pen.lineTo(width, height - 0.5);
  pen.stroke();
  if (limit) {
    pen.strokeStyle = colours.bad;
    pen.setLineDash([4, 4]);
    pen.beginPath();
    pen.moveTo(0, y(limit));
    pen.lineTo(width, y(limit));
    pen.stroke();
    pen.setLineDash([]);
  }
  pen.lineJoin = "round";
  pen.lineWidth = 1.75;
  pen.strokeStyle = pen.fillStyle = colour;
  let from = 0;
  while (from < history.length) {
    if (history[from][1] === null) {
      from += 1;
      continue;
    }
    let to = from;
    while (to < history.length && history[to][1] !== null) to += 1;
    const part = history.slice(from, to);
    pen.beginPath();
    part.forEach(([t, value], i) => (i ? pen.lineTo(x(t), y(value)) : pen.moveTo(x(t), y(value))));
    pen.stroke();
    pen.lineTo(x(part.at(-1)[0]), height);
    pen.lineTo(x(part[0][0]), height);
    pen.globalAlpha = 0.12;
    pen.fill();
    pen.globalAlpha = 1;
    from = to;
  }
}
