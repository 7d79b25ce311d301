"""One Debian machine that is server, disk array and client. It has no systemd or udev, which are slow to emulate."""

import shutil
from pathlib import Path

from driver import LONG_S, wait
from vm.labs import image
from vm.labs.debian import Root
from vm.labs.debian_machine import installed
from vm.labs.kernel import ROOT, Kernel, output, quietly
from vm.labs.machine import Machine

PACKAGES = ("kmod iproute2 procps psmisc busybox libibverbs1 librdmacm1 "
            "lvm2 e2fsprogs xfsprogs nfs-kernel-server open-iscsi nvme-cli drbd-utils sg3-utils").split()
MODULES = ("nfsd nfsv3 nfsv4 xfs crc32c_generic ipvlan veth tcp_diag nvmet_tcp nvme_tcp iscsi_tcp sd_mod dm_mod drbd "
           "iscsi_target_mod target_core_iblock target_core_file configfs dm_snapshot").split()
DISKS = {"array": "400M", "replica": "16M", "volume": "16M", "lun": "16M", "namespace": "16M", "faulty": "320M"}
AGENT_FOLDER = "/usr/lib/ocf/resource.d/hapair"
# The programs that the agents run, with their folders in a build.
HELPERS = {"hapair-block": "block", "hapair-files": "files", "hapair-reserve": "reservation"}
CLIENT_ADDRESS = "10.9.2.3"
# The NFS client has its own network, name, mounts and lock records, as another host would.
IN_CLIENT = "nsenter --net=/run/netns/client --mount=/run/client/mnt --uts=/run/client/uts"
SET_UP = f"""modprobe configfs
mount -t configfs configfs /sys/kernel/config
mkdir -p /dev/disk/by-id /run/client /run/hapair /run/lock /run/resource-agents
for disk in /sys/block/vd[b-z]; do ln -s /dev/${{disk##*/}} /dev/disk/by-id/virtio-$(cat $disk/serial); done
ln -s /proc/self/fd /dev/fd
mount --make-rshared /
mount --bind --make-private /run/client /run/client
touch /run/client/mnt /run/client/uts
ip netns add client
ip link add clients up type veth peer name eth0 netns client
ip address add 10.9.2.1/24 dev clients
unshare --mount=/run/client/mnt --uts=/run/client/uts hostname client
{IN_CLIENT} sh -ec 'ip link set lo up; ip link set eth0 up; ip address add {CLIENT_ADDRESS}/24 dev eth0
  mount -t tmpfs run /run; mount -t tmpfs nfs /var/lib/nfs; mkdir /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak
  rpcbind; rpc.statd --no-notify'
modprobe -a iscsi_tcp sd_mod
iscsid
/root/share_disks 127.0.0.1 array
iscsiadm -m node -T iqn.2026-01.lab:disks -p 127.0.0.1 -o new
iscsiadm -m node -T iqn.2026-01.lab:disks -p 127.0.0.1 --login"""


class RecipeMachine(Machine):
    memory_mb = 1024
    processor = "qemu64"  # see StackMachine

    def boot_words(self, fabric):
        return f"{super().boot_words(fabric)} root=/dev/vda norandmaps cryptomgr.notests 8250.nr_uarts=1"

    def more_hardware(self):
        return [word for disk in ("root", *DISKS) for word in (
            "-drive", f"file={self.path(disk)}.img,format=raw,if=none,id={disk},cache=unsafe",
            "-device", f"virtio-blk-pci,drive={disk},serial={disk}")]

    def script(self, text):
        return self.must(f"(set -e\n{text}\n)", LONG_S)

    def holds(self, command):
        return self.run(command, LONG_S)[0] == 0

    def use_agents(self, version):
        """`version` is "current" or "released"."""
        self.must(f"cp -a --remove-destination /root/{version}/usr /", LONG_S)


def add_agents(root, version, agents, helpers):
    folder = Path(root.path(f"/root/{version}"))
    shutil.copytree(agents, folder / AGENT_FOLDER.lstrip("/"))
    (folder / "usr/sbin").mkdir()
    for helper in helpers:
        shutil.copy(helper, folder / "usr/sbin")
        root.add_libraries_of(helper)


def make_root_disk(machine, kernel, preset, release, more_packages):
    root = Root(machine.path("root"), kernel, [*PACKAGES, *more_packages])
    # Debian's agents are shell scripts, and their package would bring a cluster stack.
    shutil.copytree("/usr/lib/ocf", root.path("/usr/lib/ocf"), symlinks=True, dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("hapair", "linbit"))
    root.add_programs(installed(preset, machine.path("installed"), build=False))
    root.install_modules(*MODULES)
    for name in ("share_disks", "fence_lab"):
        root.write(f"/root/{name}", Path(ROOT, "tests/vm/guest", name).read_bytes(), 0o755)
    root.write("/usr/local/sbin/systemctl", "#!/bin/sh\n", 0o755)  # hapair prepare enables a unit for the next boot
    root.write("/etc/hosts", f"127.0.0.1 localhost\n10.9.2.1 alpha\n{CLIENT_ADDRESS} client\n")
    root.write("/etc/resolv.conf", "")
    # LVM would see each volume twice, because the array's own disk is in this machine too.
    root.write("/etc/lvm/lvm.conf", 'devices { global_filter = ["a|^/dev/sda$|", "r|.*|"] }\n'
                                    "activation { udev_sync = 0 udev_rules = 0 }\n")
    root.write("/etc/iscsi/initiatorname.iscsi", "InitiatorName=iqn.2026-01.lab:alpha\n")
    if release:
        build = Path(output(f"{ROOT}/tests/released-build", release).strip())
        add_agents(root, "current", root.path(AGENT_FOLDER), [root.path(f"/usr/sbin/{name}") for name in HELPERS])
        add_agents(root, "released", build.parent / "source/resource-agents",
                   [build / "agent" / folder / name for name, folder in HELPERS.items()])
    root.make_disk(machine.path("root.img"))
    shutil.rmtree(root.folder)


def start_machine(lab, preset, release, more_packages=()):
    """The array's LUN is /dev/disk/by-id/scsi-array, and each other disk /dev/disk/by-id/virtio-NAME."""
    kernel, machine = Kernel(), RecipeMachine(lab.folder, "alpha")
    lab.machines = {machine.node: machine}
    make_root_disk(machine, kernel, preset, release, more_packages)
    for disk, size in DISKS.items():
        quietly("truncate", f"--size={size}", machine.path(f"{disk}.img"))
    machine.start(kernel.image, image.base(kernel, "none", ("virtio_blk", "ext4")), "none", owned=True)
    machine.wait_ready()
    machine.script(SET_UP)
    wait("the array's LUN appears", lambda: machine.holds("test -b /dev/sda"), 60)
    machine.must("ln -s /dev/sda /dev/disk/by-id/scsi-array")
    return machine
