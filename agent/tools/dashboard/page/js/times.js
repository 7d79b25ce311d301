// --- dates and times, in UTC like the commands, or in the browser's zone ---
/* global say */
/* exported dateTime, preciseLength, secondsOfInput, setLocalTime, showTime, timeTicks, zoneName */

let localTime = localStorage.getItem("zone") === "local";
const usesLocalTime = () => localTime;
function setLocalTime(local) {
  localTime = local;
  localStorage.setItem("zone", local ? "local" : "utc");
}
const zoneName = () => (usesLocalTime() ? Intl.DateTimeFormat().resolvedOptions().timeZone : "UTC");
const zoneOffsetMs = (ms) => (usesLocalTime() ? -60000 * new Date(ms).getTimezoneOffset() : 0);

// "2027-01-31 14:30:05"
const dateTime = (ms) => new Date(ms + zoneOffsetMs(ms)).toISOString().slice(0, 19).replace("T", " ");
const secondsOfInput = (text) => Math.round(new Date(usesLocalTime() ? text : `${text}Z`) / 1000);

function showTime(element, wallUs) {
  say(element, dateTime(wallUs / 1000));
  element.dateTime = new Date(wallUs / 1000).toISOString();
}

function preciseLength(us) {
  const s = Math.round(us / 1e6);
  if (us < 1e6) return `${Math.round(us / 1000)} ms`;
  if (s < 60) return `${(us / 1e6).toFixed(1)} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min ${s % 60} s`;
  if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor((s % 86400) / 3600)} h`;
}

const TICK_STEPS_S = [1, 5, 10, 15, 30, 60, 300, 600, 900, 1800, 3600, 10800, 21600, 43200, 86400, 172800, 604800, 1209600, 2592000];

// The marks of a time axis, as the plotting library takes them.
function timeTicks(fromMs, toMs, pixels) {
  const wanted = (toMs - fromMs) / Math.max(2, pixels / 90);
  const step = 1000 * (TICK_STEPS_S.find((s) => s * 1000 >= wanted) ?? wanted / 1000);
  const offset = zoneOffsetMs(fromMs);
  const ticks = [];
  for (let ms = Math.ceil((fromMs + offset) / step) * step - offset; ms <= toMs; ms += step) {
    const text = dateTime(ms);
    const isDay = step >= 86400000 || text.endsWith("00:00:00");
    ticks.push({ v: ms, label: isDay ? text.slice(5, 10) : text.slice(11, step < 60000 ? 19 : 16) });
  }
  return ticks;
}
