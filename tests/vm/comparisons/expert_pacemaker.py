"""Pacemaker as its experts set it up, for an NFS pool and an iSCSI pool: portblock with tickles, BMCs, and fence_scsi
or SBD. Its timings are the defaults, and no fence has a delay."""

from xml.sax.saxutils import quoteattr

from driver import LONG_S, expect
from vm.comparisons.drbd_outage import RIVAL_SETTINGS
from vm.comparisons.pacemaker_cluster import form_cluster, load_cib
from vm.labs.failure_lab import HOST_ADDRESS, PASSWORD
from vm.labs.release import SUITE
from vm.labs.site_lab import MAILBOX
from vm.labs.stack_pair import read_config

PACKAGES = ("e2fsprogs", "sbd", "iptables", "fence-agents", *["fence-agents-sbd"] * (SUITE != "bookworm"))
MODULES = ("nf_tables", "nft_compat", "xt_multiport", "xt_tcpudp", "ipt_REJECT", "ip_tables", "iptable_filter")
MONITORS = {"ocf:linbit:drbd": ('interval="29s" role="Promoted"', 'interval="31s" role="Unpromoted"'),
            "stonith": ('interval="1h"',)}
TICKLES = "/var/lib/tickles"
# portblock calls this with its list of connections. A pool without a file system has no shared folder for that.
COPY_TICKLES = """#!/bin/sh
cmp -s $1 /run/${1##*/}.sent || { ssh %s "cat >$1; sync $1" <$1 && cp $1 /run/${1##*/}.sent; }
"""
# Debian 12's portblock does not recognize its own rules, because iptables lists protocols by number.
# nfsdcld must start after nfsserver has mounted its database, and with the init script the agent cannot stop it.
PREPARATION = """sed -i '/echo "^DROP/s/${1}/6/' /usr/lib/ocf/resource.d/heartbeat/portblock
    systemctl disable --now hapaird ccmd nfs-server; systemctl stop nfsdcld; rm /etc/init.d/nfs-kernel-server
    mkdir /var/lib/tickles /etc/systemd/system/pacemaker.service.d
    printf '[Unit]\\nAfter=open-iscsi.service\\n' >/etc/systemd/system/pacemaker.service.d/disks.conf"""


def pairs(tag, name, values):
    return f'<{tag} id="{name}-{tag}">' + "".join(
        f'<nvpair id="{name}-{key}" name="{key}" value={quoteattr(str(value))}/>' for key, value in values.items()
    ) + f"</{tag}>"


def primitive(name, agent, meta=None, **values):
    standard, provider, kind = (agent if ":" in agent else f"ocf:heartbeat:{agent}").split(":")
    monitors = MONITORS.get(agent) or MONITORS.get(standard, ('interval="10s"',))
    return (f'<primitive id="{name}" class="{standard}" type="{kind}"' + f' provider="{provider}"' * bool(provider) +
            f'>{pairs("instance_attributes", name, values)}{pairs("meta_attributes", name, meta or {})}<operations>' +
            "".join(f'<op id="{name}-monitor{number}" name="monitor" {each}/>' for number, each in enumerate(monitors))
            + "</operations></primitive>")


class ExpertPacemaker:
    def __init__(self, lab, files, luns, has_sbd):
        self.lab, self.files, self.luns, self.has_sbd = lab, files, luns, has_sbd
        self.replicated = [pool.name for pool in (files, luns) if pool.storage == "drbd"]

    def group(self, pool, port, *service):
        """The address comes up behind a blocked port, so that no client is refused."""
        rule = {"ip": pool.address, "portno": port, "protocol": "tcp"}
        return "".join((
            f'<group id="{pool.name}">', primitive(f"{pool.name}-block", "portblock", action="block", **rule),
            primitive(f"{pool.name}-ip", "IPaddr2", ip=pool.address, cidr_netmask=24), *service,
            primitive(f"{pool.name}-unblock", "portblock", action="unblock", tickle_dir=TICKLES,
                      sync_script="/root/copy_tickles", **rule), "</group>"))

    def services(self):
        """The target has hapair's agent, because Debian's call targetcli, which is very slow under emulation."""
        own = {each["name"]: each.get("parameters") for pool in read_config(self.lab.alpha)["pools"]
               for each in pool["resources"]}
        directory, address = self.files.directory, self.files.address
        return self.group(
            self.files, 2049, primitive("fs", "Filesystem", **own["fs"], force_unmount="safe"),
            primitive("nfs", "nfsserver", nfs_shared_infodir=f"{directory}/info", nfs_ip=address,
                      nfs_server_scope=address),
            primitive("export", "exportfs", directory=directory, clientspec="10.9.1.0/24", fsid=1,
                      options="rw,sync,no_subtree_check")
        ) + self.group(self.luns, 3260, primitive("target", "ocf:hapair:iscsi-target",
                                                  **own["target"] | {"luns": own["target"]["luns"][0]}))

    def fence_devices(self):
        if not self.has_sbd:
            return primitive("disks", "stonith::fence_scsi", {"provides": "unfencing"}, pcmk_host_list="alpha beta",
                             devices=f"{self.files.disk},{self.luns.disk}")
        return primitive("disks", "stonith::fence_sbd", pcmk_host_list="alpha beta", devices=MAILBOX) + "".join(
            primitive(f"bmc-{server.node}", "stonith::fence_ipmilan", pcmk_host_list=server.node, ip=HOST_ADDRESS,
                      ipport=power.port, username="hapair", password=PASSWORD, lanplus=1, cipher=3)
            for server, power in self.lab.power.items())

    def cib(self):
        resources = self.fence_devices() + self.services()
        together = 'rsc="{}" with-rsc="{}"'
        if self.replicated:
            together = 'rsc="{}-copies" rsc-role="Promoted" with-rsc="{}-copies" with-rsc-role="Promoted"'
        rules = f'<rsc_colocation id="together" score="INFINITY" {together.format(self.luns.name, self.files.name)}/>'
        # A BMC's device that ran on the failed node would be started again first, and wait for the dead BMC.
        for node in ("alpha", "beta") * self.has_sbd:
            rules += f'<rsc_location id="bmc-{node}-away" rsc="bmc-{node}" node="{node}" score="-INFINITY"/>'
        for name in self.replicated:
            clone = f"{name}-copies"
            resources += (f'<clone id="{clone}">{pairs("meta_attributes", clone, {"promotable": 1, "notify": "true"})}'
                          f'{primitive(f"{name}-drbd", "ocf:linbit:drbd", drbd_resource=name)}</clone>')
            rules += (f'<rsc_colocation id="{name}-with" score="INFINITY" rsc="{name}" with-rsc="{clone}" '
                      f'with-rsc-role="Promoted"/><rsc_order id="{name}-after" first="{clone}" '
                      f'first-action="promote" then="{name}" then-action="start"/>')
        # An emulated processor is always busy, and Pacemaker would then run only one action at a time.
        options = {"stonith-action": "off", "load-threshold": "10000%", "node-action-limit": 8}
        return (f'<configuration><crm_config>{pairs("cluster_property_set", "options", options)}</crm_config><nodes/>'
                f'<resources>{resources}</resources><constraints>{rules}</constraints>'
                f'<rsc_defaults>{pairs("meta_attributes", "stay", {"resource-stickiness": 100})}</rsc_defaults>'
                f'<op_defaults>{pairs("meta_attributes", "wait", {"timeout": "300s"})}</op_defaults></configuration>')

    def start(self):
        lab = self.lab
        lab.alpha.must("hapair pair stop", LONG_S)
        for server in lab.servers:
            server.put("/root/copy_tickles", (COPY_TICKLES % lab.partner_of(server).node).encode(), "755")
        lab.on_servers(lambda server: server.must(PREPARATION, LONG_S))
        for name in self.replicated:
            lab.on_servers(lambda server: server.must(RIVAL_SETTINGS.replace("luns", name), LONG_S))
        if self.has_sbd:
            lab.alpha.must(f"sbd -d {MAILBOX} create", LONG_S)
            lab.on_servers(lambda server: server.must(
                f"echo SBD_DEVICE={MAILBOX} >>/etc/default/sbd && echo i6300esb >/etc/modules-load.d/watchdog.conf && "
                "systemctl enable sbd", LONG_S))
        form_cluster(lab)
        load_cib(lab, self.cib())

    def choose_fence(self, victim, bmc_answers):
        """Pacemaker gets the faster device for each fault, so that it never waits for a dead BMC."""
        running = victim.must("crm_resource --resource disks --locate", LONG_S)
        expect("is running on" in running, f"Pacemaker has started the fence device: {running.strip()}")
        if self.has_sbd:
            device = f"bmc-{victim.node}" if bmc_answers else "disks"
            victim.must("cibadmin --modify --allow-create --scope configuration --xml-text '<fencing-topology>"
                        f'<fencing-level id="level-{victim.node}" index="1" target="{victim.node}" devices="{device}"/>'
                        "</fencing-topology>'", LONG_S)
