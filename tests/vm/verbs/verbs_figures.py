"""Figures of the early channel over soft-RoCE, each beside a tool of rdma-core or perftest in the same two machines."""

import statistics
import time

from driver import MachineError
from vm.labs.pair import PROGRAMS, Pair

PAGE = 4096
WANTED_RATIO = 1.2


def figures_of(values):
    return f"min {min(values):.1f}  median {statistics.median(values):.1f}  max {max(values):.1f}"


def until_it_listens(machine, client):
    """What the client printed. Its server does not say when it listens, and a refused client does not try again."""
    for _ in range(20):
        status, shown = machine.run(client, 120)
        if status == 0:
            return shown
        time.sleep(0.5)
    raise MachineError(f"{client} ended with {status}:\n{shown}")


def ib_read_lat(lab, count):
    """Minimum, median and maximum in microseconds: its own words for them are t_min, t_typical and t_max."""
    alpha, beta = lab.machines.values()
    options = f"-d rxe0 -R -F -s {PAGE} -n {count}"
    beta.must(f"ib_read_lat {options} > /tmp/ib_read_lat 2>&1 &")
    shown = until_it_listens(alpha, f"ib_read_lat {options} 10.9.0.2")
    row = next((line.split() for line in shown.splitlines() if line.split()[:1] == [str(PAGE)]), None)
    if row is None:
        raise MachineError(f"ib_read_lat printed no row for {PAGE} bytes:\n{shown}")
    return float(row[2]), float(row[4]), float(row[3])


def own_read(lab, count):
    least, median, most = lab.machines["alpha"].must(f"verbs_read read 10.9.0.1 10.9.0.2 {count}", 120).split()
    return float(least), float(median), float(most)


def reads(lab, rounds, count):
    """True where the ratio is as wanted. By turns, so that a busy host disturbs both alike."""
    lab.machines["beta"].must("verbs_read serve 10.9.0.2 10.9.0.1 > /tmp/serve 2>&1 & "
                              "until grep -q serves /tmp/serve; do sleep 0.1; done", 20)
    own, peers = [], []
    for _ in range(rounds):
        own.append(own_read(lab, count))
        peers.append(ib_read_lat(lab, count))
    lab.machines["beta"].must("kill $(pidof verbs_read)")
    for name, rows in (("one-sided read of the status page", own), (f"ib_read_lat, {PAGE} bytes", peers)):
        print(f"{name:<36}min {min(r[0] for r in rows):.1f}  median {statistics.median(r[1] for r in rows):.1f}  "
              f"max {max(r[2] for r in rows):.1f} us  n={rounds} x {count}")
    ratio = statistics.median(one[1] / peer[1] for one, peer in zip(own, peers))
    print(f"{'ratio of the medians':<36}{ratio:.2f} (wanted: at most {WANTED_RATIO})", flush=True)
    return ratio <= WANTED_RATIO


def handshakes(lab, rounds):
    alpha, beta = lab.machines.values()
    pair = Pair(lab)
    for node in lab.machines:
        pair.configure(node)
    pair.start_ccmd("alpha")
    own, peers = [], []
    for number in range(1, rounds + 1):
        pair.start_ccmd("beta")
        rail = pair.wait(lambda n=number: next((r for r in [pair.rail("alpha")]
                                                if r["handshake"] == "connected" and r["sessions"] == n), None), "connected")
        own.append(rail["connected_in_us"] / 1000)
        beta.must("kill -KILL $(pidof ccmd); rm -f /run/hapair/ccm.sock")
        pair.wait(lambda: pair.rail("alpha")["handshake"] != "connected", "alpha has lost its partner")
        beta.must("rping -s -a 10.9.0.2 -C 1 > /tmp/rping 2>&1 &")
        stamps = until_it_listens(alpha, "/usr/bin/date +%s%N; rping -c -a 10.9.0.2 -C 1 > /tmp/rping 2>&1 || "
                                         "grep -q DISCONNECT /tmp/rping && /usr/bin/date +%s%N").split()
        peers.append((int(stamps[1]) - int(stamps[0])) / 1e6)
    print(f"{'handshake, both pages readable to connected':<46}{figures_of(own)} ms  n={rounds}")
    print(f"{'rping, one round: program, connection, ping':<46}{figures_of(peers)} ms  n={rounds}", flush=True)


def port_times(lab, path, mode, count):
    """Both ccmds must run."""
    command = "SPAN_BYTES=4096 port_times /run/hapair/ccm.sock"
    alpha, beta = lab.machines.values()
    beta.must(f"{command} ring answer 0 >/tmp/answer 2>&1 &")
    shown = alpha.must(f"{command} {path} {mode} {count}", 120)
    beta.must("while pidof port_times; do sleep 0.1; done", 60)
    return [float(word) for word in shown.split()]


def count_calls(lab, count):
    """Soft-RoCE's provider makes one system call to post a request. An adapter's makes none."""
    pair = Pair(lab)
    for node, machine in lab.machines.items():
        pair.configure(node)
        machine.must("kill $(pidof ccmd); while pidof ccmd; do sleep 0.1; done; rm -f /run/hapair/ccm.sock; "
                     "setsid ccmd >>/tmp/ccmd.log 2>&1 </dev/null & until [ -S /run/hapair/ccm.sock ]; do sleep 0.1; done", 60)
    lab.machines["alpha"].must("mount -t tracefs none /sys/kernel/tracing")
    calls, = port_times(lab, "polled", "calls", count)
    print(f"{count} direct writes have made {calls:.0f} system calls, including the provider's", flush=True)
    if calls != count:
        raise MachineError("the library makes system calls of its own")


def writes(lab, rounds, count):
    rows = [(port_times(lab, "polled", "write", count), port_times(lab, "ring", "write", count), ib_read_lat(lab, count))
            for _ in range(rounds)]
    for name, column in zip(("direct write, polled", "write through ccmd", f"ib_read_lat, {PAGE} bytes"), zip(*rows)):
        print(f"{name:<36}{figures_of([each[1] for each in column])} us  n={rounds} medians of {count}")
    print(f"{'ratio of the medians':<36}{statistics.median(row[0][1] / row[2][1] for row in rows):.2f}", flush=True)


def measure(lab, built, preset, rounds, count):
    """Exit status: 0 where the ratio of the reads is as wanted."""
    lab.up(("rxe", "rxe"), built(preset, "verbs_read", "port_times", *PROGRAMS))
    if rounds == 0:
        count_calls(lab, count)
        return 0
    good = reads(lab, rounds, count)
    handshakes(lab, rounds)
    count_calls(lab, count)
    writes(lab, rounds, count)
    return 0 if good else 1
