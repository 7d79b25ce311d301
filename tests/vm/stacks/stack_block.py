"""iSCSI and NVMe pools: two networks, many disks, host lists, CHAP, soft-RoCE, and the switch from Debian's agents."""

import json
import time

from driver import LONG_S, expect, show, wait
from vm.comparisons.debian_agents import with_debian_agents
from vm.comparisons.stack_outage import longest_pauses, spread, write_times
from vm.labs.stack_lab import NETWORKS, Client, Server, StackLab
from vm.labs.stack_pair import CHAP_SECRET, Pool
from vm.stacks.stack_story import Story

INITIATOR, HOST = "iqn.2026-01.test.lab:client", "nqn.2026-01.test.lab:client"
LUNS = Pool("luns", "alpha", "iscsi", "lvm", "10.9.1.103",
            settings=f"ip=10.9.2.103/24,clients={INITIATOR},chap_file=/etc/chap,target=iqn.2026-01.test.lab:luns")
FAST = Pool("fast", "alpha", "nvme", "disk", "10.9.1.104", partitions=3,
            settings=f"ip=10.9.2.104/24,clients={HOST},target=nqn.2026-01.test.lab:fast")
ISCSI = [LUNS, Pool("many", "alpha", "iscsi", "disk", "10.9.1.109", partitions=64),
         Pool("old-luns", "alpha", "iscsi", "disk", "10.9.1.110")]
NVME = [FAST, Pool("roce", "alpha", "nvme", "disk", "10.9.1.111", settings="transport=rdma"),
        Pool("old-fast", "alpha", "nvme", "disk", "10.9.1.112")]


def soft_roce(interface):
    """Not in a udev rule: the device would inherit udev's filter, which drops all IP packets."""
    device = f"sys-subsystem-net-devices-{interface}.device"
    return {"/etc/systemd/system/rxe.service":
            f"[Unit]\nWants={device}\nAfter={device}\nBefore=hapaird.service\n[Service]\nType=oneshot\n"
            f"RemainAfterExit=yes\nExecStart=modprobe rdma_rxe\n"
            f"ExecStart=rdma link add rxe0 type rxe netdev {interface}\n",
            "/etc/systemd/system/multi-user.target.d/rxe.conf": "[Unit]\nWants=rxe.service\nAfter=rxe.service\n"}


class TwoNetworkServer(Server):
    def links(self):
        return [*super().links(), ("client", self.number + 1)]

    def own_files(self):
        return {**super().own_files(), f"{NETWORKS}/2.network": self.network_file("eth2", 2), **soft_roce("eth1")}


class TwoNetworkClient(Client):
    def links(self):
        return [*super().links(), ("alpha", 2), ("beta", 2)]

    def own_files(self):
        return {**super().own_files(), **soft_roce("switch"),
                f"{NETWORKS}/second.netdev": "[NetDev]\nName=second\nKind=bridge\n",
                f"{NETWORKS}/2.network": self.network_file("second", 2),
                f"{NETWORKS}/0-ports.network": "[Match]\nName=eth2 eth3\n[Network]\nBridge=second\n",
                "/etc/iscsi/initiatorname.iscsi": f"InitiatorName={INITIATOR}\n", "/etc/nvme/hostnqn": f"{HOST}\n"}


class TwoNetworkLab(StackLab):
    server_class = TwoNetworkServer
    client_class = TwoNetworkClient


class BlockStory(Story):
    lab_class = TwoNetworkLab

    def begin(self):
        self.lab.on_servers(lambda server: server.put("/etc/chap", f"client {CHAP_SECRET}\n".encode()))
        super().begin()
        self.change_pools()

    def change_pools(self):
        # targetcli reads every LUN of its node, and would time out.
        if LUNS in self.pair.pools:
            self.beta.must("hapair pool move many beta --wait", LONG_S)
        for pool in self.pair.pools:
            if pool.name.startswith("old-"):
                self.switch_agents(pool)
        if LUNS in self.pair.pools:
            self.beta.must("hapair pool move many alpha --wait && hapair pool clear many", LONG_S)
            self.refuse_initiators()
            self.change_luns()
            self.alpha.must("systemctl restart rtslib-fb-targetctl", LONG_S)
            self.pair.wait_writes()
            self.compare_moves()
        if FAST in self.pair.pools:
            self.change_namespaces()
        self.cut_one_network()

    def compare_moves(self):
        """Prints the client's pause for a pool of 64 LUNs, and for a pool of one."""
        pauses = {"many": [], "old-luns": []}
        for node in ("beta", "alpha") * 2:
            for name, values in pauses.items():
                since = write_times(self.pair)
                self.beta.must(f"hapair pool move {name} {node} --wait", LONG_S)
                self.pair.wait_writes()
                values.append(longest_pauses(self.pair, since)[f"{name}-0"])
        for name, values in pauses.items():
            self.beta.must(f"hapair pool clear {name}", LONG_S)
            show(f"a move of {name} pauses its client for {spread(values)} s (min / median / max, n = {len(values)})")

    def before_connecting(self):
        """Sets multipath up as `hapair pool connect` says."""
        if LUNS in self.pair.pools:
            lines = self.alpha.must("hapair pool connect luns").splitlines()
            advice = "".join(f"{line[1:]}\n" for line in lines if line.startswith("#  "))
            self.lab.client.put("/etc/multipath/conf.d/hapair.conf", advice.encode())
            self.lab.client.must("find /etc/udev/rules.d -type f -empty -delete && udevadm control --reload && "
                                 "systemctl start multipathd", LONG_S)

    def connections(self, pool):
        return self.lab.client.must(f"ss -Htn | grep '[.]{pool.address.split('.')[-1]}:' | awk '{{print $4}}' | sort")

    def switch_agents(self, pool):
        """To Debian's agents and back, under load."""
        own = []

        def identity():
            disk = self.pair.writers[f"{pool.name}-0"][1]
            return self.lab.client.must(f"sg_inq {disk} | grep -E 'Product|serial' && sg_vpd -p di_lu {disk} | grep 0x"
                                        if pool.service == "iscsi" else
                                        f"nvme id-ctrl {disk} | grep -E '^(sn|mn) ' && nvme ns-descs {disk}", LONG_S)

        def to_debian(resources):
            own[:], resources[:] = resources, with_debian_agents(resources)

        def to_own(resources):
            resources[:] = own
        # Under emulation, Debian's iSCSI agents can take longer than open-iscsi waits.
        self.lab.client.must(f"for s in $(grep -l :{pool.name}[.] /sys/class/iscsi_session/*/targetname); do "
                             "echo 3600 >${s%/*}/recovery_tmo; done")
        identities = []
        for work in (to_debian, to_own):
            self.pair.change(pool.name, work)
            self.pair.wait_writes()
            identities.append(identity())
        expect(identities[0] == identities[1],
               f"{pool.name} is the same disk with both agents: {identities[1].split()}")

    def refuse_initiators(self):
        for name, initiator, secret in (("stranger", "iqn.2026-01.test.lab:stranger", CHAP_SECRET),
                                        ("guesser", INITIATOR, "a-wrong-secret-here")):
            node = f"iscsiadm -m node -T iqn.2026-01.test.lab:luns -p {LUNS.address} -I {name}"
            settings = " ".join(f"-n node.session.auth.{key} -v {value}"
                                for key, value in (("authmethod", "CHAP"), ("username", "client"), ("password",
                                                                                                    secret)))
            said = self.lab.client.run(
                f"iscsiadm -m iface -I {name} -o new && iscsiadm -m iface -I {name} -o update -n iface.initiatorname "
                f"-v {initiator} && {node} -o new && {node} -o update {settings} && {node} --login; {node} -o delete",
                LONG_S)[1]
            expect("authorization failure" in said, f"the {name} is refused")

    def change_luns(self):
        client, before = self.lab.client, self.connections(LUNS)

        def sizes():
            return sorted(client.must("iscsiadm -m node -T iqn.2026-01.test.lab:luns --rescan >/dev/null; "
                                      "udevadm settle; "
                                      f"lsblk -dno SIZE /dev/disk/by-path/ip-{LUNS.address}*lun-?", LONG_S).split())

        def add(resources):
            resources[1]["parameters"]["luns"].append("1 /dev/luns/more")
            resources[1]["parameters"]["initiators"] += " iqn.2026-01.test.lab:second"

        def remove(resources):
            resources[1]["parameters"]["luns"].pop()
            resources[1]["parameters"]["initiators"] = INITIATOR
        self.alpha.must("lvcreate --yes -L 8M -n more luns && lvextend -L 348M luns/data", LONG_S)
        expect("without a restart" in self.pair.change("luns", add), "a LUN and an initiator are added in place")
        expect(sizes() == ["348M", "8M"], "the client sees the new LUN and the new size")
        client.must("udevadm settle && "
                    "multipath -R 10 -f $(lsblk -rno NAME,TYPE,SIZE | awk '/mpath 8M/ {print $1; exit}') && "
                    "for disk in /dev/disk/by-path/*lab:luns-lun-1; do "
                    "echo 1 >/sys/block/$(basename $(readlink $disk))/device/delete; done", LONG_S)
        self.pair.change("luns", remove)
        self.alpha.must("lvremove --yes luns/more", LONG_S)
        expect(before and self.connections(LUNS) == before, "the LUN is free again, and no client was disconnected")

    def change_namespaces(self):
        client, before, lines = self.lab.client, self.connections(FAST), []
        middle = self.pair.client_disks(FAST)[1]

        def remove(resources):
            lines[:] = [resources[0]["parameters"]["namespaces"].pop(1)]
        self.pair.change("fast", remove)
        wait("the client loses the namespace", lambda: client.run(f"test -e {middle}")[0] != 0)
        self.pair.change("fast", lambda resources: resources[0]["parameters"]["namespaces"].insert(1, *lines))
        wait("the client has it again", lambda: client.run(f"test -e {middle}")[0] == 0)
        expect(before and self.connections(FAST) == before, "a namespace has left and returned, without a reconnect")
        # nvme-cli refuses a second connection to an address, even under another name.
        status, _ = client.run(f"echo transport=tcp,traddr={FAST.address},trsvcid=4420,nqn=nqn.2026-01.test.lab:fast,"
                               "hostnqn=nqn.2026-01.test.lab:stranger >/dev/nvme-fabrics", LONG_S)
        expect(status != 0 and "not allowed" in self.alpha.must("dmesg | grep nvmet"), "an unlisted host is refused")

    def cut_one_network(self):
        self.alpha.qmp("set_link", name="rail2", up=False)
        wait("health names the link", lambda: "eth2 has no link" in self.beta.run("hapair health")[1])
        time.sleep(20)  # a move would begin after 5 s
        self.pair.wait_writes()
        shown = json.loads(self.beta.must("hapair pool list --json"))["pools"]
        expect(all(pool["node"] == pool["home"] for pool in shown),
               "I/O goes on over the other network, without a move")
        self.alpha.qmp("set_link", name="rail2", up=True)
        wait("the link is back", lambda: "no link" not in self.beta.run("hapair health")[1])
