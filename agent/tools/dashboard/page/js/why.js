// --- one decision with both nodes' steps, as hapair why shows it ---
/* global NS_PER_MS, dateTime, fetchJson, make, severityTone, table, tone, zoneName */
/* exported loadWhy */

// Each step gets its time in nanoseconds on the deciding node's clock. The other node's are placed by the wall clock.
function stepsOf(why, other) {
  const last = why.records.at(-1);
  return [
    ...why.records.map((record) => ({ record, node: why.node, ns: record.when_ns })),
    ...why.partner_records.map((record) => ({ record, node: other, ns: last.when_ns + (record.wall_us - last.wall_us) * 1000 })),
  ].sort((a, b) => a.ns - b.ns);
}

function whyTable(why, other) {
  const steps = stepsOf(why, other);
  const first = steps[0].ns;
  const last = why.records.at(-1);
  const began = dateTime(last.wall_us / 1000 - (last.when_ns - first) / NS_PER_MS);
  const rows = steps.map(({ record, node, ns }) => {
    const channel = record.fields.channel || "";
    const text = channel && record.text.startsWith(`${channel}: `) ? record.text.slice(channel.length + 2) : record.text;
    const row = make("tr", "", ...[`+${((ns - first) / NS_PER_MS).toFixed(1)}`, node, channel || record.kind, text].map((cell) => make("td", "", cell)));
    tone(row, severityTone(record.severity));
    return row;
  });
  return table(["ms", "node", "link or step", "event"], rows, `Decision ${why.decision} of ${why.node}, from ${began} ${zoneName()}`);
}

function preconditions({ pool, state, ways }) {
  const lead = pool ? `${pool} was in state ${state}. Serving it needed one of these events:` : "No pool was taken over. A takeover needs one of these events:";
  return make("div", "ways", make("p", "", lead), make("ul", "", ...ways.map((way) => make("li", "", way.sentence))));
}

async function loadWhy(place, node, other, decision) {
  try {
    const why = await fetchJson(`why/${encodeURIComponent(decision)}?node=${encodeURIComponent(node)}`);
    place.replaceChildren(whyTable(why, other), ...why.otherwise.map(preconditions));
  } catch (error) {
    place.replaceChildren(make("p", "dim", `The steps of decision ${decision} on ${node} are unknown: ${error.message}`));
  }
}
