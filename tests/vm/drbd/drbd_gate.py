"""Pools on DRBD with a witness, on servers without a watchdog."""

from driver import LONG_S, expect, show, wait
from vm.drbd.drbd_cases import DISK_BYTES, DrbdLab
from vm.drbd.drbd_witness import WitnessCases

NO_RESTART = ("for unit in ccmd hapaird; do mkdir -p /run/systemd/system/$unit.service.d; printf '[Service]\\n"
              "Restart=no\\n' >/run/systemd/system/$unit.service.d/no-restart.conf; done; systemctl daemon-reload")
# Logs the time of each answer to a new connection. A refusal is an answer too.
KNOCK = b"""import socket, sys, time
while True:
    try:
        socket.create_connection((sys.argv[1], int(sys.argv[2])), 0.5).close()
    except ConnectionRefusedError:
        pass
    except OSError:
        time.sleep(0.05)
        continue
    print(time.monotonic(), flush=True)
    time.sleep(0.05)
"""
PORTS = {"nfs": 2049, "iscsi": 3260}


class GateLab(DrbdLab):
    def set_up(self, preset):
        self.start(preset, [*DISK_BYTES, "mailbox"], False)


class OneSidedClient:
    """Sends everything for the pool's address to one server."""

    def __init__(self, client, server, pool):
        self.client, self.name = client, f"near-{server.node}"
        port = server.must(f"ip -o address show to 10.9.1.{server.number}/32").split()[1]
        link_address = server.must(f"cat /sys/class/net/{port}/address").strip()
        client.put(f"/root/{self.name}.py", KNOCK)
        client.must(f"ip netns add {self.name} && ip link add {self.name} master switch up type veth peer name eth0 "
                    f"netns {self.name} && ip -n {self.name} link set eth0 up && "
                    f"ip -n {self.name} address add 10.9.1.{50 + server.number}/24 dev eth0 && "
                    f"ip -n {self.name} neighbor add {pool.address} lladdr {link_address} dev eth0 && "
                    f"systemd-run --unit {self.name} -p StandardOutput=truncate:/root/{self.name} "
                    f"ip netns exec {self.name} python3 /root/{self.name}.py {pool.address} {PORTS[pool.service]}",
                    LONG_S)

    def answers(self):
        return [float(line) for line in self.client.run(f"cat /root/{self.name} 2>/dev/null")[1].split()]

    def end(self):
        self.client.must(f"systemctl stop {self.name}; ip link delete {self.name}; ip netns delete {self.name}", LONG_S)


class GateCases(WitnessCases):
    lab_class = GateLab
    faults = ("silenced", "pause", "witness-lost", "cut-off", "mains", "ended")

    def set_up(self):
        super().set_up()
        expect(all(server.ask("status")["gated"] for server in self.lab.servers), "both leases rest on the gate")

    def ended(self, victim):
        """Once hapaird has ended in order, something else may use a pool's address there."""
        address, port = self.pool_of(victim).address, "eth1"
        self.lab.alpha.must("hapair pair stop", LONG_S)
        self.lab.on_servers(lambda server: server.must("systemctl stop hapaird", LONG_S))
        victim.must(f"sleep 5; ip address add {address}/24 dev {port}")
        wait("the address answers", lambda: self.lab.client.run(f"busybox ping -c 1 -W 2 {address}")[0] == 0)
        victim.must(f"ip address delete {address}/24 dev {port}")
        self.lab.on_servers(lambda server: server.must("systemctl start hapaird", LONG_S))
        wait("the pair starts", lambda: self.lab.alpha.run("hapair pair start", LONG_S)[0] == 0)

    def silenced(self, victim):
        """Its daemons die and its first link is cut, while its kernel goes on serving the client network."""
        power, survivor, pool = self.lab.power[victim], self.partner_of(victim), self.pool_of(victim)
        old, new = (OneSidedClient(self.lab.client, server, pool) for server in (victim, survivor))
        victim.must(NO_RESTART, LONG_S)
        wait("the owner answers", old.answers)
        power.stop_bmc()

        def fail():
            victim.must("systemctl kill --kill-whom=main --signal=KILL hapaird ccmd", LONG_S)
            victim.set_ports(False, "rail0")
        boots = power.boots
        self.measure("loss of the daemons", victim, fail)
        wait("the new owner answers", new.answers)
        addresses = victim.must("ip -o address; ip -all netns exec ip -o address", LONG_S)
        expect(pool.address in addresses and "ro:Primary" in victim.must("cat /proc/drbd"),
               f"{victim.node} still has the address and the pool")
        gap_s = new.answers()[0] - old.answers()[-1]
        show(f"{gap_s:.2f} s between the old owner's last answer and the new owner's first")
        expect(gap_s > 0, "the old owner has not answered since the new one has")
        for client in (old, new):
            client.end()
        victim.set_ports(True, "rail0")
        victim.must("systemctl start --no-block ccmd hapaird", LONG_S)
        wait(f"{victim.node} resets itself, because held writes block the stop", lambda: power.boots > boots)
        power.start_bmc()
        victim.wait_multi_user()
        self.expect_no_fence()
