"""Several NFS exports, for clients behind a router and clients that are named in DNS. Also the SMB pool."""

import json

from driver import LONG_S, expect, wait
from vm.labs.stack_lab import NETWORKS, Client, Server, StackLab
from vm.labs.stack_pair import Pool
from vm.stacks.stack_mirror import check_mirror
from vm.stacks.stack_story import Story

# By folder: the client in the export, and the last byte of its address behind the router.
FAR_CLIENTS = {"routed": ("10.9.7.0/30", 2), "named": ("named.lab.test", 6), "wild": ("*.wild.lab.test", 10),
               "grouped": ("@lab", 14)}
EXPORTS = Pool("exports", "alpha", "nfs", "lvm", "10.9.1.107", folders=("rw", "ro", "new", *FAR_CLIENTS),
               settings="export=/srv/exports/rw 10.9.1.0/24(rw,no_subtree_check),export=/srv/exports/ro *(ro)"
               + "".join(f",export=/srv/exports/{name} {client}(rw)" for name, (client, _) in FAR_CLIENTS.items()))
OFFICE = Pool("office", "alpha", "smb", "disk", "10.9.1.108", settings="share=Team Files:team(user=alice)")
NAME_SERVER = ("systemd-run --unit names dnsmasq --keep-in-foreground --no-resolv --no-hosts --local=/test/ "
               "--local=/in-addr.arpa/ --host-record=named.lab.test,10.9.7.6 --host-record=a.wild.lab.test,10.9.7.10 "
               "--host-record=member.lab.test,10.9.7.14")


def vlan_files(machine, below, more=""):
    return {f"{NETWORKS}/clients.netdev": "[NetDev]\nName=clients\nKind=vlan\n[VLAN]\nId=7\n",
            f"{NETWORKS}/0-below.network": f"[Match]\nName={below}\n[Network]\nVLAN=clients\nLinkLocalAddressing=no\n",
            f"{NETWORKS}/0-clients.network": machine.network_file("clients", 1) + more}


class RoutedServer(Server):
    """The client network is a VLAN on a bond. The default route is on another network, and only source routing leads
    to the clients' router."""

    def own_files(self):
        routes = (f"[Route]\nGateway=10.9.1.3\nTable=100\n[RoutingPolicyRule]\nFrom=10.9.1.{self.number}\n"
                  "To=10.9.7.0/24\nTable=100\n")
        return {**vlan_files(self, "bond", routes),
                f"{NETWORKS}/0.network": self.network_file("eth0", 0) + "Gateway=10.9.0.254\n",
                f"{NETWORKS}/1.network": "[Match]\nName=eth1\n[Network]\nBond=bond\n",
                f"{NETWORKS}/bond.netdev": f"[NetDev]\nName=bond\nKind=bond\nMACAddress=52:54:00:01:00:0{self.number}\n"
                                           "[Bond]\nMode=active-backup\n",
                "/etc/resolv.conf": "nameserver 10.9.1.3\n", "/etc/netgroup": "lab (member.lab.test,,)\n"}


class VlanClient(Client):
    def own_files(self):
        return {**super().own_files(), **vlan_files(self, "switch")}


class RoutedLab(StackLab):
    server_class = RoutedServer
    client_class = VlanClient


class ExportsStory(Story):
    lab_class = RoutedLab

    def mount_from_afar(self, name, number):
        """NFSv4 tells clients apart by their host names."""
        inside = f"ip -n {name}"
        self.lab.client.must(
            f"ip netns add {name} && ip link add {name} up type veth peer name eth0 netns {name} && "
            f"ip address add 10.9.7.{number - 1}/30 dev {name} && {inside} address add 10.9.7.{number}/30 dev eth0 && "
            f"{inside} link set eth0 up && {inside} route add default via 10.9.7.{number - 1} && "
            f"touch /run/{name}.uts && unshare --uts=/run/{name}.uts hostname {name}", LONG_S)
        self.pair.mount_export(EXPORTS, name, f"/srv/exports/{name}",
                               within=f"nsenter --net=/run/netns/{name} --uts=/run/{name}.uts")

    def begin(self):
        client = self.lab.client
        client.must(f"sysctl -q net.ipv4.ip_forward=1 && {NAME_SERVER}")
        self.lab.on_servers(lambda server: server.must("sed -i 's/^netgroup:.*/netgroup: files/' /etc/nsswitch.conf"))
        super().begin()
        for name, (_, number) in FAR_CLIENTS.items():
            self.mount_from_afar(name, number)
        for version in ("3", "4.2"):
            self.pair.mount_export(EXPORTS, f"ro-v{version}", "/srv/exports/ro", version, writes=False)
        self.pair.start_writers(FAR_CLIENTS)
        self.expect_refused("named")
        self.change_exports()
        self.remove_stray_export()
        check_mirror(self.beta)

    def expect_refused(self, folder):
        said = self.lab.client.run(f"mount -t nfs -o vers=3 {EXPORTS.address}:/srv/exports/{folder} /media", LONG_S)[1]
        expect("access denied" in said, f"a client that is not listed cannot mount {folder}")

    def change_exports(self):
        def connections():
            return self.lab.client.must(f"ss -Htn dst {EXPORTS.address}:2049 | awk '{{print $4}}' | sort")

        def add(folder):
            return f's|"/srv/exports/ro |"/srv/exports/{folder} 10.9.1.3(rw)", &|'
        before = connections()
        refusal = self.alpha.run(f"cp /etc/hapair/hapair.json /root; sed -i '{add('typo')}' /etc/hapair/hapair.json; "
                                 "hapair reload; cp /root/hapair.json /etc/hapair", LONG_S)[1]
        expect("previous configuration is still active" in refusal and "not a folder" in refusal,
               f"an export of a missing folder is refused: {refusal.strip()}")
        wait("the old exports are back", lambda: "recovering" not in self.alpha.run("hapair pool list")[1])
        expect("without a restart" in self.pair.edit(add("new")), "an export is added without a restart")
        expect(before and connections() == before, "the clients kept their connections")
        self.pair.mount_export(EXPORTS, "new", "/srv/exports/new")
        self.pair.start_writers(["new"])
        shown = json.loads(self.beta.must("hapair pool status exports --json"))["pool"]
        expect("/srv/exports/new 10.9.1.3(rw)" in shown["exports"] and "10.9.7.6" in shown["client_addresses"],
               "the other node shows the exports and their clients")

    def remove_stray_export(self):
        exportfs = "hapair pool exec exports -- exportfs"
        self.alpha.must(f"{exportfs} -i -o rw,fsid=7 10.9.1.3:/srv/exports/named", LONG_S)
        wait("a monitor removes an export that is not configured",
             lambda: "fsid=7" not in self.alpha.must(f"{exportfs} -v", LONG_S))
        self.expect_refused("named")

    def wait_on(self, server, after):
        super().wait_on(server, after)
        for version in ("3", "4.2"):
            said = self.lab.client.run(f"ls /mnt/ro-v{version} && touch /mnt/ro-v{version}/file", LONG_S)[1]
            expect("Read-only file system" in said,
                   f"{server.node} refuses NFSv{version} writes to the read-only export")

    def power_off(self):
        """Named clients keep their access, although neither node can look them up."""
        self.lab.client.must("systemctl stop names")
        super().power_off()

    def events_of(self, server):
        """The refused reload has failed a start."""
        return [event for event in server.events() if "exports/typo" not in event["text"]]
