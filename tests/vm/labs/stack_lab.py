"""Two Debian storage servers with shared disks, and a Debian client that is also their switch."""

import os
import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from vm.labs.debian import Root
from vm.labs.debian_machine import DebianMachine, add_lab, installed, make_initramfs
from vm.labs.failure_logs import keep_logs
from vm.labs.kernel import ROOT, Kernel
from vm.labs.release import build_packages, dependencies_of

PACKAGES = ("systemd systemd-sysv udev dbus kmod iproute2 procps psmisc initramfs-tools busybox zstd "
            "libibverbs1 librdmacm1 e2fsprogs resource-agents "
            "lvm2 thin-provisioning-tools mdadm xfsprogs zfsutils-linux nfs-kernel-server targetcli-fb "
            "open-iscsi nvme-cli ipmitool sg3-utils python3 pacemaker pacemaker-cli-utils corosync "
            "samba samba-vfs-modules cifs-utils dnsmasq-base multipath-tools drbd-utils openssh-server").split()
MODULES = ("nfsv3 nfsv4 xfs crc32c_generic ipvlan veth bridge tcp_diag nvmet_tcp nvme_tcp nvmet_rdma nvme_rdma "
           "iscsi_tcp sd_mod "
           "iscsi_target_mod target_core_iblock target_core_file "
           "bonding drbd sch_ingress cls_bpf "
           "cifs cmac hmac gcm ccm sha256_generic sha512_generic md5 ecb ctr ghash_generic seqiv aes_generic nls_utf8 "
           "dm_mirror dm_raid dm_thin_pool dm_multipath dm_service_time dm_round_robin scsi_dh_alua "
           "raid1 scsi_debug loop i6300esb").split()
NAMES = ("alpha", "beta", "client")
DISK_BYTES = 400 << 20
# The only change to what hapair init writes. At the default 10 ms, heartbeats take most of an emulated processor.
SLOWER_HEARTBEATS = '"heartbeat": {"floor_ms": 300}, "ccm": {"pace_ms": 50,'
NETWORKS = "/etc/systemd/network"
PORTS_READY = "LAB PORTS READY"
PACKAGED = "packages"  # in place of a preset


def enable_network(root):
    """systemd-networkd sets the ports up some time after its start, when udev has finished with them. It may start
    before their driver is loaded."""
    root.write("/etc/systemd/system/lab-ports.service",
               "[Unit]\nDefaultDependencies=no\nAfter=systemd-networkd.service\n[Service]\n"
               "ExecStart=/bin/sh -c 'for _ in $$(seq 90); do "
               "grep -qs live /sys/module/virtio_net/initstate && ! grep -qs [02468ace]$$ /sys/class/net/e*/flags && "
               "break; sleep 1; done; "
               f"echo \"<2>{PORTS_READY}\" >/dev/kmsg'\n[Install]\nWantedBy=systemd-networkd.service\n")
    root.run("systemctl", "enable", "systemd-networkd", "lab-ports")


def trust_ssh(root):
    """Root may log in to every machine. The default key exchange and PAM take seconds under emulation."""
    root.write("/root/.ssh/config", "StrictHostKeyChecking no\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n")
    root.write("/etc/ssh/sshd_config.d/lab.conf", "UsePAM no\n")
    root.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/root/.ssh/id_ed25519")
    shutil.copy(root.path("/root/.ssh/id_ed25519.pub"), root.path("/root/.ssh/authorized_keys"))


def install_package(root, package):
    shutil.copy(package, root.path("/root/hapair.deb"))
    root.run("dpkg", "--install", "/root/hapair.deb")
    root.write("/etc/initramfs-tools/conf.d/private", "UMASK=0077\n")  # as hapair-initramfs would


class StackMachine(DebianMachine):
    names = NAMES
    # Both make emulation faster: no vector units to emulate, and translated code can be reused.
    processor = "qemu64"
    disks = ()
    starts_plugged_in = False

    def boot_words(self, fabric):
        return f"{super().boot_words(fabric)} norandmaps"

    def start(self, kernel_image, initramfs, fabric, owned):
        super().start(kernel_image, initramfs, fabric, owned)
        threading.Thread(target=self.plug_in_when_ready, daemon=True).start()

    def set_plugged(self, plugged, *rails):
        """A machine that is paused or has not set its ports up takes no frames, and a sender's QEMU then spins until
        that sender's monitors time out. Frames for an unplugged port are dropped, and no carrier changes."""
        for rail in rails or range(len(self.links())):
            names = self.path(f"unplugged{rail}"), self.path(f"net{rail}")
            with suppress(FileNotFoundError):
                os.rename(*(names if plugged else reversed(names)))

    def faults(self):
        return super().faults() | {"hang": lambda: (self.set_plugged(False), self.fault("freeze")),
                                   "resume": lambda: (self.set_plugged(True), self.fault("thaw"))}

    def plug_in_when_ready(self):
        while (pid := self.pid()) is None:
            time.sleep(0.1)
        while pid == self.pid() and PORTS_READY not in self.console():
            time.sleep(0.1)
        if pid == self.pid():
            self.set_plugged(True)

    def disk_file(self, disk):
        return f"{self.lab}/{disk}.img"

    def hardware_with_disks(self):
        words = super().more_hardware()
        words[1] = words[1].replace("if=virtio", "if=none,id=root")
        words += ["-device", "virtio-blk-pci,drive=root"]
        for disk in self.disks:
            words += ["-drive",
                      f"file={self.disk_file(disk)},format=raw,if=none,id={disk},file.locking=off,cache=unsafe",
                      "-device", f"virtio-blk-pci,drive={disk},serial={disk}"]
        return words

    def network_file(self, name, subnet):
        return f"[Match]\nName={name}\n[Network]\nAddress=10.9.{subnet}.{self.number}/24\nLinkLocalAddressing=no\n"


class Server(StackMachine):
    def links(self):
        return [(NAMES[2 - self.number], 0), ("client", self.number - 1)]

    def more_hardware(self):
        return self.hardware_with_disks()

    def own_files(self):
        return {f"{NETWORKS}/{port}.network": self.network_file(f"eth{port}", port) for port in range(2)}


class Client(StackMachine):
    def links(self):
        return [("alpha", 1), ("beta", 1)]

    def own_files(self):
        return {f"{NETWORKS}/switch.netdev": "[NetDev]\nName=switch\nKind=bridge\n",
                f"{NETWORKS}/0.network": self.network_file("switch", 1),
                f"{NETWORKS}/1.network": "[Match]\nName=eth*\n[Network]\nBridge=switch\n"}


class StackLab:
    server_class = Server
    client_class = Client
    more_packages = ()

    def __init__(self, folder):
        self.folder = Path(folder)
        self.kernel = Kernel()
        self.alpha, self.beta = self.server_class(folder, "alpha"), self.server_class(folder, "beta")
        self.client = self.client_class(folder, "client")
        self.servers = (self.alpha, self.beta)
        self.machines = dict(zip(NAMES, (*self.servers, self.client)))

    def __enter__(self):
        return self

    def __exit__(self, _kind, error, _traceback):
        try:
            if isinstance(error, Exception):
                self.logs = keep_logs(self)
        finally:
            self.down()

    def down(self):
        for machine in self.machines.values():
            machine.power_off()

    def on_servers(self, work, servers=()):
        with ThreadPoolExecutor() as pool:
            return list(pool.map(work, servers or self.servers))

    def make_disks(self, preset, disks, zfs):
        """The storage packages keep their default settings and services."""
        if zfs:
            self.kernel.build_zfs()
        for disk in disks:
            with open(self.folder / f"{disk}.img", "wb") as file:
                file.truncate(DISK_BYTES)
        if preset == PACKAGED:
            package, = (path for path in build_packages() if path.name.startswith("hapair_"))
            root = Root(str(self.folder / "root"), self.kernel,
                        [*PACKAGES, *self.more_packages, *dependencies_of([package])])
            install_package(root, package)
        else:
            root = Root(str(self.folder / "root"), self.kernel, [*PACKAGES, *self.more_packages])
            root.add_programs(installed(preset, str(self.folder / "installed")))
        root.run("sh", "-ec", "ccmd --version; hapaird --version; hapair --version")
        add_lab(root, self.alpha)
        root.install_modules(*MODULES, *["zfs"] * zfs)
        shutil.move(root.path("/usr/bin/fence_lab"), root.path("/usr/sbin/fence_lab"))
        for name in ("fsync_load", "share_disks"):
            shutil.copy(Path(ROOT, "tests/vm/guest", name), root.path("/root"))
        root.write("/etc/hosts", "127.0.0.1 localhost\n10.9.1.1 alpha\n10.9.1.2 beta\n10.9.1.3 client\n")
        root.write("/etc/resolv.conf", "")
        enable_network(root)
        trust_ssh(root)
        root.run("systemctl", "disable", "corosync", "pacemaker", "multipathd", "multipathd.socket", "nmbd",
                 "samba-ad-dc", "smbd")
        # multipath-tools stays inactive until a test removes these masks.
        for line in root.run("dpkg", "--listfiles", "multipath-tools", "kpartx").splitlines():
            if line.endswith(".rules"):
                root.write(f"/etc/udev/rules.d/{Path(line).name}", "")
        make_initramfs(root, str(self.folder / "initramfs"), "initramfs-tools")
        self.add_files(root)
        for machine in self.machines.values():
            machine.disks = disks
            root.write("/etc/hostname", f"{machine.node}\n")
            for name, text in machine.own_files().items():
                root.write(name, text)
            root.make_disk(machine.path("disk"))
            for name in machine.own_files():
                root.unlink(name)
        shutil.rmtree(root.folder)

    def add_files(self, root):
        """For further labs."""

    def partition_sizes(self, count):
        """Only the first and the last partition have room for a client's writes."""
        return ["40M" if number in (0, count - 1) else "1M" for number in range(count)]

    def partition(self, disk, count):
        sizes = self.partition_sizes(count)
        subprocess.run(["sfdisk", "--quiet", "--label", "gpt", self.folder / f"{disk}.img"], check=True, text=True,
                       input="".join(f",{size}\n" for size in sizes))

    def boot(self, *machines):
        for machine in machines:
            machine.boot(self.kernel, "../initramfs")
        for machine in machines:
            machine.wait_multi_user()
