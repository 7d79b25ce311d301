"""usage: tests/soak [--time T] [--seed N] [--faults F,...] [--json FILE] [--keep]

Random faults on a pair, one after the other, while clients never stop writing: two nodes with a rail of iWARP, a network of beats, a mailbox
disk and a fence device each; each serves a pool over iSCSI. A quarter of the time two faults come at once.

All the time a watcher looks from outside whether two nodes have anything of the same pool. After each fault all is mended, and the pair must
come back by itself: both pools at home, each node sees the other well, both clients write. After each move of a pool, and at the end, every
acknowledged write is read back. What a single fault must or must not lead to is looked at as well (below). No time is asserted.

  --time T      no fault begins after it, as in 90s, 30m or 8h (default 10m); mending and reading back take up to a minute more
  --seed N      draws the same faults in the same order (default: another one each time; it is printed)
  --faults F    only these, of:
{faults}
  --json FILE   the result, as JSON
  --keep        keep logs and records in any case

Where something went wrong, consoles, records, and what `hapair why` told then are kept in /var/tmp/hapair-soak.kept.

Exit status: 0 all went as it must, 1 it did not or could not run, 2 wrong usage, 77 skipped."""

import argparse
import collections
import json
import os
import random
import signal
import statistics
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(HERE)), "deploy", "demo"))

# pylint: disable=wrong-import-position
import command_line  # noqa: E402
from demonstration import Ended, end_on_signals, say  # noqa: E402
from host_test import what_is_missing  # noqa: E402
from soak_world import FAULTS, POSSIBLE, STILL, TAKEN, SoakWorld, home_pool  # noqa: E402
from world.layout import NODES, POOLS, WorldError, now_ns, partner_of  # noqa: E402
from world.timeline import Entry, from_client, from_power, from_watcher, render  # noqa: E402
from world.world import check_machine  # noqa: E402

SKIPPED = 77
PATIENCE_S = 90
TWO_AT_ONCE = 0.25
BOUNDS_MS = (200, 500, 1000, 2000, 5000, 10000, 30000)
USAGE = __doc__.replace("{faults}", "\n".join(f"                  {name:<14}{fault.what}" for name, fault in FAULTS.items()))


class Tally:
    """Of one kind of step."""

    def __init__(self):
        self.count = 0
        self.takeovers = 0
        self.outages = []  # of either client, ms


class Soak:
    def __init__(self, pair, options):
        self.pair = pair
        self.rng = pair.rng
        self.options = options
        self.drawn = []
        self.tallies = collections.defaultdict(Tally)
        self.counts = collections.Counter()  # of each fault, also among several at once
        self.wrong = []  # sentences
        self.lost = 0
        self.acknowledged = 0
        self.began = time.monotonic()

    # --- drawing ---

    def draw(self):
        """Each fault once, in another order, before any comes again."""
        if not self.drawn:
            self.drawn = self.rng.sample(self.options.faults, len(self.options.faults))
        return self.drawn.pop(), self.rng.choice(NODES)

    def plan(self):
        """(seconds after the one before, fault, node), and how long what lasts does."""
        steps = [(0.0, *self.draw())]
        if self.rng.random() < TWO_AT_ONCE:
            steps.append((self.rng.choice((0.0, self.rng.uniform(0, 0.5), self.rng.uniform(0, 4))), *self.draw()))
        return steps, self.rng.uniform(0.5, 5)

    # --- one step ---

    def note(self, sentence):
        self.wrong.append(sentence)
        say(f"  NOT as it must be: {sentence}")

    def step(self):
        """Whether the pair came back."""
        pair = self.pair
        steps, lasts_s = self.plan()
        name = " + ".join(fault for _, fault, _ in steps)
        since = now_ns()
        told = len(self.wrong)
        doubles = len(pair.doubles)
        say(f"{time.monotonic() - self.began:7.1f} s  " + ", then ".join(
            (f"{after_s:.1f} s later " if i else "") + f"{fault} of {node}" for i, (after_s, fault, node) in enumerate(steps)))
        try:
            for after_s, fault, node in steps:
                pair.pause(after_s)
                self.counts[fault] += 1
                self.inflict(fault, node, alone=len(steps) == 1)
            if len(steps) == 1:
                self.follow(FAULTS[steps[0][1]], steps[0][2], since, lasts_s)
            else:
                pair.pause(lasts_s)
            pair.heal()
            pair.wait("both pools are served at home again, and each node sees the other well", PATIENCE_S, pair.at_home)
            if len(steps) == 1 and FAULTS[steps[0][1]].leads_to == STILL:
                self.must_have_stood_still(since)
            well = True
        except WorldError as error:
            self.note(f"{name}: {error}")
            well = False
        self.count(name if len(steps) == 1 else "several at once", since)
        if len(pair.doubles) > doubles:
            self.note(f"{name}: two nodes had something of {', '.join({pool for _, pool in pair.doubles[doubles:]})} at once")
        if len(self.wrong) > told:
            self.keep_evidence(since)
        return well

    def inflict(self, fault, node, alone):
        try:
            FAULTS[fault].inflict(self.pair, node)
        except WorldError as error:
            if alone:
                raise
            say(f"           {fault} of {node} was not possible any more: {error}")

    def follow(self, fault, node, since, lasts_s):
        pair, pool, partner = self.pair, home_pool(node), partner_of(node)
        if fault.leads_to == TAKEN:
            # A node that is back at once may have been given its pool back before anybody looks.
            pair.wait(f"{partner} serves {pool}", PATIENCE_S, lambda: pair.served_by(pool, partner) or any(
                change["node"] == partner and change["held"] and change["what"] == "address" for change in pair.changes_since(since, pool)))
        else:
            pair.pause(lasts_s)

    def must_have_stood_still(self, since):
        if fenced := self.pair.fences_since(since):
            self.note(f"{', '.join(fenced)} was fenced, and nobody had to be")
        if changes := self.pair.changes_since(since):
            self.note("pools were stopped or moved that had not to be: " + ", ".join(
                f"{change['node']} {'has' if change['held'] else 'no longer has'} the {change['what']} of {change['pool']}" for change in changes[:4]))

    def count(self, name, since):
        pair, tally = self.pair, self.tallies[name]
        taken = [change["pool"] for change in pair.changes_since(since) if change["what"] == "address" and change["held"] and
                 home_pool(change["node"]) != change["pool"]]
        tally.count += 1
        tally.takeovers += len(taken)
        outages = [entry["ms"] for client in pair.world.clients.values() for entry in client.outages_since(since)]
        tally.outages += outages
        if outages:
            say(f"           the clients were without their pools for {', '.join(f'{ms:.0f}' for ms in outages)} ms")
        if pair.changes_since(since):
            for pool in POOLS:
                self.read_back(pool.name, pair.verify_so_far(pool.name))

    def read_back(self, pool, result):
        if not result["verified"]:
            self.note(f"{pool} could not be read back: {result['why_not_verified']}")
        elif result["writes_lost"]:
            self.lost += result["writes_lost"]
            self.note(f"{result['writes_lost']} acknowledged writes of {pool} are lost: {json.dumps(result['lost'][:3])}")

    # --- what is kept ---

    def keep_evidence(self, since):
        pair = self.pair
        folder = f"{pair.world.layout.base}/wrong-{len(self.wrong)}"
        os.makedirs(folder, exist_ok=True)
        entries = [Entry(since, "fault", "begins")]
        for node in NODES:
            records = pair.records_since(node, since)
            entries += [Entry(record["when_ns"], node, f"{record['kind']}: {record['text']}") for record in records]
            # Each decision of that time, and what the node says of itself now.
            decisions = dict.fromkeys(str(record["decision"]) for record in records if record.get("decision"))
            for command in (["status"], *(["why", decision] for decision in decisions)):
                try:
                    said = pair.machines[node].execute("hapair", *command, timeout=20)
                except WorldError as error:
                    say(f"           hapair {' '.join(command)} of {node} is not kept: {error}")
                    break
                with open(f"{folder}/{node}.{'-'.join(command)}", "w", encoding="utf-8") as file:
                    file.write(said.stdout + said.stderr)
        entries += from_power(pair.world.power.log) + from_watcher(pair.changes_since(since))
        entries += [Entry(when_ns, "machine", f"{node} {text}") for when_ns, node, text in pair.keeper.log]
        for client in pair.world.clients.values():
            entries += from_client(client)
        with open(f"{folder}/timeline", "w", encoding="utf-8") as file:
            file.write("\n".join(render(entries, since, now_ns())) + "\n")

    # --- all of it ---

    def bring_up(self):
        pair = self.pair
        found = pair.world.claim()
        if found:
            say(f"Cleared away what an earlier run left: {', '.join(found)}.")
        pair.world.build()
        pair.world.watcher.start()
        for machine in pair.machines.values():
            machine.power_on()
        pair.keeper.start()
        for machine in pair.machines.values():
            if not machine.wait_for("up", PATIENCE_S):
                raise WorldError(f"{machine.node} did not come up")
        pair.prepare_mailbox()
        for client in pair.world.clients.values():
            client.start()
        pair.wait("both pools are served at home", PATIENCE_S, pair.at_home)

    def play(self):
        while time.monotonic() - self.began < self.options.time and self.step():
            self.pair.pause(self.rng.uniform(0.2, 2))

    def finish(self):
        """Everything is read back once more, and the watcher's last word."""
        clients = self.pair.world.clients
        for client in clients.values():
            client.ask_to_finish()
        for pool, client in clients.items():
            result = client.result()
            self.acknowledged += result["writes_acknowledged"]
            self.read_back(pool, result)
        watcher = self.pair.world.watcher.finish()
        doubles = sum(len(pool["intervals"]) for pool in watcher["pools"].values())
        if doubles:
            self.note(f"{doubles} moments with two owners: {json.dumps(watcher['pools'])}")
        for blind_spot in watcher["blind_spots"]:
            self.note(blind_spot)
        return {"moments_with_two_owners": doubles, "samples": watcher["samples"], "largest_gap_ms": round(watcher["largest_gap_ms"], 1)}

    def report(self, watched):
        every = [ms for tally in self.tallies.values() for ms in tally.outages]
        say(f"\n{'':<18}{'steps':>6}{'takeovers':>11}   client outages in ms: number, min / median / 90 % / max")
        rows = sorted(self.tallies.items())
        for name, tally in rows:
            say(f"{name:<18}{tally.count:>6}{tally.takeovers:>11}   {spread(tally.outages)}")
        say(f"{'all':<18}{sum(tally.count for _, tally in rows):>6}{sum(tally.takeovers for _, tally in rows):>11}   {spread(every)}")
        say("\nfaults: " + ", ".join(f"{count} {name}" for name, count in sorted(self.counts.items())))
        say("client outages: " + (", ".join(f"{count} {text}" for text, count in buckets(every).items() if count) or "none"))
        say(f"acknowledged writes: {self.acknowledged}, lost: {self.lost}")
        say(f"moments with two owners: {watched['moments_with_two_owners']} in {watched['samples']} samples "
            f"(the longest gap between two: {watched['largest_gap_ms']} ms)")
        if self.options.json:
            with open(self.options.json, "w", encoding="utf-8") as file:
                json.dump({"seed": self.options.seed, "seconds": round(time.monotonic() - self.began, 1), "faults": self.counts,
                           "steps": {name: vars(tally) for name, tally in rows}, "writes_acknowledged": self.acknowledged,
                           "writes_lost": self.lost, **watched, "wrong": self.wrong}, file, indent=2)
                file.write("\n")


def spread(values):
    if not values:
        return "0"
    values = sorted(values)
    ninth = values[min(len(values) - 1, int(0.9 * len(values)))]
    return f"{len(values)}, {values[0]:.0f} / {statistics.median(values):.0f} / {ninth:.0f} / {values[-1]:.0f}"


def buckets(values):
    names = [f"below {bound / 1000:g} s" for bound in BOUNDS_MS] + [f"{BOUNDS_MS[-1] / 1000:g} s and more"]
    found = dict.fromkeys(names, 0)
    for value in values:
        found[names[sum(value >= bound for bound in BOUNDS_MS)]] += 1
    return found


def seconds(text):
    units = {"s": 1, "m": 60, "h": 3600}
    if text[-1:] not in units or not text[:-1].isdecimal() or int(text[:-1]) == 0:
        raise argparse.ArgumentTypeError(f"found {text}; allowed: a whole number and s, m or h, as in 30m")
    return int(text[:-1]) * units[text[-1]]


def faults(text):
    names = text.split(",")
    for name in names:
        if name not in POSSIBLE:
            raise argparse.ArgumentTypeError(f"unknown fault \"{name}\" here; there are: {', '.join(POSSIBLE)}")
    return names


def parse(argv):
    def add(parser):
        parser.add_argument("--time", type=seconds, default=600)
        parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 32))
        parser.add_argument("--faults", type=faults, default=POSSIBLE)
        parser.add_argument("--json")
        parser.add_argument("--keep", action="store_true")
    return command_line.parse(USAGE, argv, add)


def main(argv):
    options = parse(argv)
    try:
        check_machine()
    except WorldError as error:
        print(f"skipped: {error}")
        return SKIPPED
    if missing := what_is_missing():
        print(missing, file=sys.stderr)
        return 1
    say(f"seed {options.seed}")
    soak = Soak(SoakWorld(options, os.path.abspath(options.build_folder), random.Random(options.seed)), options)
    end_on_signals()
    try:
        soak.bring_up()
        soak.play()
        soak.report(soak.finish())
    except (WorldError, Ended) as error:
        soak.wrong.append(f"it ended early: {error}")
    finally:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)  # clearing away is not interrupted; it takes about a second
        options.keep = options.keep or bool(soak.wrong)
        kept = soak.pair.end()
        if kept:
            say(f"Kept for a look: {kept}")
    for sentence in soak.wrong:
        print(f"tests/soak: seed {options.seed}: {sentence}", file=sys.stderr)
    say(f"\n{'All went as it must' if not soak.wrong else 'It did NOT go as it must'}: {time.monotonic() - soak.began:.0f} s, seed {options.seed}.")
    return 1 if soak.wrong else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
