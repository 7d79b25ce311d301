"""Two servers with BMCs, an array and local disks, which an administrator sets up from one node over ssh."""

import os
import tempfile
from contextlib import contextmanager
from dataclasses import replace

from driver import LONG_S, wait
from vm.labs.failure_lab import FailureLab, ReplicatingServer
from vm.labs.stack_lab import DISK_BYTES, SLOWER_HEARTBEATS
from vm.labs.stack_pair import Pool, StackPair

MAILBOX = "/dev/disk/by-id/virtio-mailbox"
# A pool may be down for longer than the block clients wait by default.
PATIENT_CLIENTS = ("for f in /sys/class/iscsi_session/*/recovery_tmo /sys/class/nvme/*/ctrl_loss_tmo; do "
                   "[ ! -e $f ] || echo 3600 >$f; done")


class SiteLab(FailureLab):
    server_class = ReplicatingServer

    def __init__(self, folder, pools, mailbox=False, local_bytes=DISK_BYTES):
        super().__init__(folder, reservable=True)
        local = [pool.name for pool in pools if pool.storage == "drbd"]
        self.luns = [pool.name for pool in pools if pool.storage != "drbd"]
        self.has_zfs = any(pool.on_zfs for pool in pools)
        self.own_disks = (*local, *["mailbox"] * mailbox)
        for server in self.servers:
            server.has_watchdog = mailbox
            server.new_disks(dict.fromkeys(local, local_bytes) | {"mailbox": 1 << 20})

    def set_up(self, preset):
        """Returns the path of each LUN on the servers."""
        return self.start(preset, self.luns, self.has_zfs)

    def partner_of(self, server):
        return self.beta if server is self.alpha else self.alpha

    def fence_options(self):
        return f"--fence '{self.power[self.beta].device}' --partner-fence '{self.power[self.alpha].device}'"

    def switch_on(self, *servers):
        for server in servers:
            server.fault("power-on")
        for server in servers:
            server.wait_multi_user()

    def shut_down(self, *servers):
        for server in servers:
            self.power[server].stays_off = True
            server.send("systemctl poweroff")
        wait("the shutdown ends", lambda: not any(self.power[server].on for server in servers))

    def reboot(self, server):
        """Returns when the next boot begins."""
        boots = self.power[server].boots
        server.send("systemctl reboot")
        wait(f"{server.node} boots", lambda: self.power[server].boots > boots)

    def enlarge(self, disk, more_bytes):
        for machine in (self.client,) if disk in self.luns else self.servers:
            machine.qmp("block_resize", device=disk, size=os.path.getsize(machine.disk_file(disk)) + more_bytes)


class SitePair(StackPair):
    def __init__(self, lab):
        super().__init__(lab, [], ("4.2",))
        self.nodes = lab.servers

    def init(self, pools, options, edits=""):
        """`edits` are arguments of sed."""
        alpha = self.lab.alpha
        for pool in pools:
            alpha.must(pool.creation(), LONG_S)
        alpha.hapair(f"init --pair lab --node alpha --partner beta --link 10.9.0.1=10.9.0.2 {options} "
                     + " ".join(pool.option() for pool in pools))
        alpha.must(f"""sed -i -e 's/"ccm": *{{/{SLOWER_HEARTBEATS}/' {edits} /etc/hapair/hapair*.json""")
        alpha.hapair("apply")
        for pool in pools:
            self.load(pool)

    def add(self, pool):
        home = self.lab.machines[pool.home]
        home.must(pool.creation(), LONG_S)
        home.hapair(f"pool add {pool.option().removeprefix('--pool ')}")
        self.load(pool)

    def load(self, pool):
        home = self.lab.machines[pool.home]
        if pool.storage == "drbd":
            self.lab.on_servers(lambda server: server.hapair(f"drbd create {pool.name} --yes"))
            home.hapair(f"drbd first {pool.name} --yes" + " --mkfs" * bool(pool.has_files or pool.layer))
        self.wait_served(home, [pool])
        if pool.has_files:
            home.must(f"chmod 777 {pool.directory}")
        self.pools.append(pool)
        known = set(self.writers)
        self.connect_pool(pool, " && ".join(home.hapair(f"pool connect {pool.name}").splitlines()))
        self.lab.client.must(PATIENT_CLIENTS)
        self.start_writers(set(self.writers) - known)

    def wait_healthy(self, patience_s=LONG_S):
        def is_healthy(server):
            at_home = {pool.name for pool in self.pools if pool.home == server.node}
            return server.serves() == at_home and server.run("hapair health", LONG_S)[0] == 0
        wait("each pool is at home, and health is ok", lambda: all(map(is_healthy, self.lab.servers)), patience_s)
        self.wait_writes(patience_s)

    def wait_all_on(self, server):
        self.wait_served(server, self.pools)
        self.wait_writes()

    def wait_all_locks(self, patience_s=150):
        for server in self.lab.servers:
            self.wait_locks(server, [pool for pool in self.pools if pool.home == server.node], patience_s)


@contextmanager
def default_pair(build_folder):
    pools = [Pool("pool-a", "alpha", "nfs", "lvm", "10.9.1.101"), Pool("pool-b", "beta", "iscsi", "disk", "10.9.1.102")]
    with tempfile.TemporaryDirectory(prefix="hapair-vm-") as folder, SiteLab(folder, pools) as lab:
        disks = lab.set_up(build_folder.name)
        pair = SitePair(lab)
        pair.init([replace(pool, disk=disks[pool.name]) for pool in pools], lab.fence_options())
        pair.wait_healthy()
        yield pair
