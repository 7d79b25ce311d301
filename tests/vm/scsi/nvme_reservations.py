"""hapair-reserve on two hosts of one NVMe namespace. alpha is also the array, with the kernel's target."""

from driver import expect, wait
from vm.labs.backports_kernel import BackportsKernel
from vm.labs.laboratory import Lab

NQN = "nqn.2026-01.lab:array"
DISK = "/dev/nvme0n1"
NOT_HELD = 7
IS_OFF = 2
ARRAY = f"""modprobe -a configfs nvmet nvmet-tcp && modprobe brd rd_nr=1 rd_size=8192 &&
mount -t configfs none /sys/kernel/config && cd /sys/kernel/config/nvmet && mkdir -p subsystems/{NQN}/namespaces/1 &&
echo 1 >subsystems/{NQN}/attr_allow_any_host && (cd subsystems/{NQN}/namespaces/1 && echo -n /dev/ram0 >device_path &&
echo 1 >resv_enable && echo 1 >enable) && for port in 1 2; do mkdir ports/$port && (cd ports/$port &&
echo tcp >addr_trtype && echo ipv4 >addr_adrfam && echo 10.9.$((port - 1)).1 >addr_traddr && echo 4420 >addr_trsvcid &&
ln -s /sys/kernel/config/nvmet/subsystems/{NQN} subsystems/); done; cd /"""


class NvmeLab(Lab):
    kernel_class = BackportsKernel
    more_modules = ("configfs", "nvmet", "nvmet-tcp", "nvme-tcp", "brd")


class Host:
    def __init__(self, machine):
        self.machine = machine
        self.partner = "beta" if machine.node == "alpha" else "alpha"
        machine.must("modprobe nvme-tcp; head -c 32 /dev/zero | tr '\\0' k >/tmp/key; chmod 600 /tmp/key")
        self.boot()

    def boot(self):
        self.machine.must("rm -rf /run/hapair; mkdir /run/hapair; cat /proc/sys/kernel/random/uuid >/tmp/boot-id")

    def connect(self, number):
        """Over both ports, as the host with this number."""
        self.machine.must("for each in /sys/class/nvme/*/delete_controller; do [ ! -e $each ] || echo 1 >$each; done")
        wait("the disk is gone", lambda: self.machine.run(f"test -b {DISK}")[0] != 0)
        host = f"hostnqn=nqn.2026-01.lab:{number},hostid=00000000-0000-4000-8000-00000000000{number}"
        for rail in (0, 1):
            self.machine.must(f"echo transport=tcp,traddr=10.9.{rail}.1,trsvcid=4420,nqn={NQN},{host} "
                              ">/dev/nvme-fabrics")
        wait("the disk appears", lambda: self.machine.run(f"test -b {DISK}")[0] == 0)

    def command(self, words):
        return (f"hapair-reserve {words} --pair lab --node {self.machine.node} --partner {self.partner} --key-file "
                f"/tmp/key --boot-id-file /tmp/boot-id --title pool/disks --follow pool/disks=device:{DISK} 2>&1")

    def reserve(self, words):
        return self.machine.run(self.command(words))

    def must(self, words):
        return self.machine.must(self.command(words)).strip()

    def fence(self, action):
        return self.machine.run(f"echo action={action} | {self.command('fence')}")[0]

    def can_write(self):
        return self.machine.run(f"dd if=/dev/zero of={DISK} bs=4096 count=1 oflag=direct")[0] == 0


def check_takeover(owner, other):
    owner.must("start")
    expect(owner.can_write() and not other.can_write(), f"only {owner.machine.node} can write")
    expect(owner.reserve("monitor --register-paths")[0] == 0, "its monitor passes")
    signs = other.must("listen")
    expect(signs.isdigit() and other.must("listen") == signs, "a silent owner shows no life")
    owner.must("pulse")
    expect(other.must("listen") != signs, "a sign of life reaches the partner")
    expect((other.fence("status"), other.fence("off"), other.fence("status")) == (0, 0, IS_OFF), "the fence works")
    expect(not owner.can_write(), "the preempted node cannot write")
    expect(owner.reserve("pulse")[0] != 0 and not owner.can_write(), "a sign of life does not register it again")
    expect(owner.reserve("monitor --register-paths")[0] == NOT_HELD and not owner.can_write(), "nor does its monitor")
    expect(owner.reserve("start --no-preempt")[0] != 0, "it cannot resume")
    owner.must("stop")
    other.must("start")
    other.machine.must("echo 1 >$(ls /sys/class/nvme/*/delete_controller | head -1)")
    expect(other.can_write() and other.reserve("monitor")[0] == 0, "the new owner writes over its other path")
    other.boot()
    other.connect(other.machine.number)
    other.must("start")
    expect(other.can_write() and not owner.can_write(), "it takes its disk again after a boot")
    other.must("stop")
    expect(owner.can_write(), "a stop frees the disk")


def scenario(lab, built, given):
    nvme_lab = NvmeLab(lab.folder, owned=True)
    lab.machines = nvme_lab.machines
    nvme_lab.up(("none", "none"), built(given.preset, "hapair-reserve"))
    nvme_lab.machines["alpha"].must(ARRAY)
    alpha, beta = map(Host, nvme_lab.machines.values())
    for host in (alpha, beta):
        host.connect(host.machine.number)
    expect("through a power loss" in alpha.machine.run(f"hapair-reserve probe device:{DISK} 2>&1")[1],
           "init does not choose an array that forgets its reservations")
    check_takeover(alpha, beta)
    check_takeover(beta, alpha)
    alpha.must("start")
    beta.connect(alpha.machine.number)
    for action in ("check", "start"):
        code, printed = beta.reserve(action)
        expect(code != 0 and "same NVMe host ID" in printed, f"{action} refuses a cloned host ID")
    expect(beta.fence("off") != 0 and alpha.reserve("monitor")[0] == 0, "so does the fence")
    return 0
