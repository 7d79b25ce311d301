#!/usr/bin/python3 -B
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect, run_test, show, wait  # noqa: E402


def outages(node, pool="pool-a"):
    return node.ask(f"history --since 1h --pool {pool}")["pools"][0]["outages"]


def compare_with_client(pair, outage, pool="pool-a"):
    """The client has paused during the outage. The differences are only printed."""
    to_boottime_ns = time.clock_gettime_ns(time.CLOCK_BOOTTIME) - time.time_ns()
    began, ended = (outage[name] * 1000 + to_boottime_ns for name in ("from_wall_us", "to_wall_us"))
    pause = max((each for each in pair.world.clients[pool].outages_since(began) if each["from_ns"] < ended),
                key=lambda each: each["ms"], default=None)
    expect(pause is not None, f"the client has noticed the {outage['kind']} outage")
    show(f"the record has {(ended - began) / 1e6:.0f} ms and the client {pause['ms']:.0f} ms; the record begins "
         f"{(began - pause['from_ns']) / 1e6:.0f} ms later, and ends {(pause['to_ns'] - ended) / 1e6:.0f} ms earlier")


def planned_move(pair, alpha, beta):
    beta.hapair("pool move pool-a beta --reason 'new <disk>' --wait")
    pair.wait_served("pool-a", "beta")
    move, = outages(alpha)
    expect((move["kind"], move["reason"], move["node"]) == ("planned", "new <disk>", "beta") and "root" in move["by"],
           "the other node shows the move with its person and reason")
    compare_with_client(pair, move)
    beta.hapair("pool clear pool-a")
    pair.wait_healthy()
    beta.must("sync")
    expect("move of pool-a from the partner completed" in beta.hapair(f"why {move['decision']}"), "it is called a move")
    return move


def failure(pair, victim, survivor, pool, fault):
    before = len(outages(survivor, pool))
    victim.fault(fault)
    pair.wait_all_on(survivor)
    outage, = outages(survivor, pool)[before:]
    expect((outage["kind"], outage["cause"]) == ("unplanned", f"{victim.node} stopped responding"),
           f"a {fault} is unplanned")
    compare_with_client(pair, outage, pool)
    expect("partner's history is missing" in survivor.hapair("history"), "the report says what it lacks")
    victim.fault("power-on")
    pair.wait_healthy()
    expect(any(abs(each["to_wall_us"] - outage["to_wall_us"]) < 1e6 for each in outages(victim, pool)),
           "the failed node shows its own outage after the reboot")


def without_takeover(pair, alpha, beta):
    before = len(outages(beta))
    beta.hapair("disable takeover --reason test")
    alpha.fault("power-off")
    wait("the outage is listed while it lasts", lambda: any(each["ongoing"] for each in outages(beta)), 30)
    alpha.fault("power-on")
    pair.wait_home()
    beta.hapair("enable takeover")
    pair.wait_healthy()
    expect([each["kind"] for each in outages(beta)[before:]] == ["unplanned"], "it is one unplanned outage")


def shutdown(pair, alpha, beta):
    before = len(outages(beta))
    alpha.must("kill $(cut -d' ' -f1 /var/lib/hapair/lock)")
    pair.wait_all_on(beta)
    alpha.must("sleep 1; sync")
    alpha.fault("power-off")
    alpha.fault("power-on")
    pair.wait_healthy()
    expect([each["kind"] for each in outages(beta)[before:]] == ["planned"] * 2,
           "a stop of hapaird and the giveback are one planned outage each")


def test(pair):
    """Outages are recorded as the client sees them, and outlast reboots and the event log."""
    alpha, beta = pair.nodes
    move = planned_move(pair, alpha, beta)
    failure(pair, alpha, beta, "pool-a", "power-off")
    failure(pair, beta, alpha, "pool-b", "hang")
    expect(all(int(each["fields"]["length_ms"]) < 4000 for each in alpha.events("near-miss")),
           "a reboot of the partner is no near miss")
    without_takeover(pair, alpha, beta)
    shutdown(pair, alpha, beta)

    alpha.fault("split")
    time.sleep(1.5)
    alpha.fault("rejoin")
    wait("a short split is a near miss",
         lambda: any("was silent for" in each["text"] for each in beta.events("near-miss")), 30)
    pair.wait_healthy()

    beta.must("rm /var/lib/hapair/records.jsonl*; kill -9 $(cut -d' ' -f1 /var/lib/hapair/lock)")
    pair.wait_healthy()
    expect("new <disk>" in beta.hapair(f"why {move['decision']}"),
           "the history explains a decision that the log has lost")
    expect(beta.run("hapair history --since tomorrow")[0] == 2, "a wrong time is a usage error")


run_test(test)
