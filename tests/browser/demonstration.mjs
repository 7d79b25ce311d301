// deploy/demo/run as a child that ends with this process, however that ends.
import { execFile, spawn } from "node:child_process";
import { createInterface } from "node:readline";

const PATIENCE_MS = 60000;
// A browser beside two nodes on two virtual processors: the host stops one for 100 ms at times, and what is looked at is the screen.
const CALM = ["--hold-ms", "300"];

export async function startDemonstration(root, build) {
  const child = spawn("setpriv", ["--pdeathsig", "TERM", `${root}/deploy/demo/run`, ...CALM, "--build-dir", build], { stdio: ["ignore", "pipe", "inherit"] });
  const ended = new Promise((done) => child.on("exit", done));
  const said = [];
  const pages = {};
  await new Promise((ready, failed) => {
    const limit = setTimeout(() => failed(new Error(`the demonstration names no page:\n${said.join("\n")}`)), 15 * PATIENCE_MS); // it builds first
    child.on("exit", () => failed(new Error(`the demonstration ended:\n${said.join("\n")}`)));
    createInterface({ input: child.stdout }).on("line", (line) => {
      said.push(line);
      if (!line.startsWith("Dashboards:")) return;
      for (const [, address, node] of line.matchAll(/(http:\S+) \((\w+)\)/g)) pages[node] = address;
      clearTimeout(limit);
      ready();
    });
  });
  const run = (node, command, input = "") =>
    new Promise((done, failed) => {
      const process = execFile(`${root}/deploy/demo/node`, [node, ...command], { maxBuffer: 1 << 26 }, (error, out, err) => {
        if (error) failed(new Error(`${command.join(" ")}: ${err || error.message}`));
        else done(out);
      });
      process.stdin.end(input);
    });
  return {
    pages,
    run,
    file: (node, name) => `/var/tmp/hapair-demo/${node}/${name}`,
    status: async (node) => JSON.parse(await run(node, ["hapair", "status", "--json"])),
    // By the power controller, as a fence does it; `from`: the node that asks for it.
    cutPower: (node, from) => run(from, ["fence_demo"], `action=off\nplug=${node}\n`),
    // Every acknowledged write is read back: its exit status says so.
    end: () => {
      child.kill("SIGINT");
      return ended;
    },
  };
}
