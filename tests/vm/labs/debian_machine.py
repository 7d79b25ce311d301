"""A machine of the lab with Debian on a disk: its initramfs is made by Debian's own tools with hapair's hook, its system has
hapair as `cmake --install` leaves it."""

import json
import os
import re
import shutil
import time
from contextlib import suppress

from driver import MachineError, wait
from vm.labs.debian import Root
from vm.labs.kernel import ROOT, quietly
from vm.labs.machine import Machine

BOOT_S = 600
ANSWER_S = 30
# Of the disk and of the shell's port: what any machine's initramfs has.
DISK_MODULES = "virtio_pci virtio_blk ext4".split()
SYSTEM_MODULES = ("autofs4 nfsd dm_mod configfs loop virtio_pci virtio_console virtio_rng virtio_net ib_uverbs rdma_ucm rdma_rxe "
                  "crc32_generic 8021q").split()
UNITS = "ccmd hapaird hapair-storage-stopping hapair-shutting-down".split()
# Dracut's modules for both of its kinds of init.
DRACUT_BASE = "base fs-lib rootfs-block udev-rules kernel-modules usrmount hapair"
DRACUT_SYSTEMD = "systemd systemd-initrd dracut-systemd"
INITRAMFS = {"initramfs-tools": [], "dracut": ["--omit", DRACUT_SYSTEMD, "--modules", DRACUT_BASE],
             "dracut-systemd": ["--modules", f"{DRACUT_SYSTEMD} {DRACUT_BASE} shutdown"]}

# The NUL byte blocks until the host connects, as in tests/vm/labs/init.
SHELL = """[Unit]
Description=the lab's shell
DefaultDependencies=no
After=systemd-udevd.service
[Service]
KillMode=process
ExecStart=/bin/sh -c 'modprobe virtio_console; until ls /dev/vport*p1 >/dev/null 2>&1; do sleep .1; done; \
exec 3<>$(ls /dev/vport*p1); while :; do head -c 1 /dev/zero >&3; cat <&3 | setsid sh >&3 2>&1; sleep .1; done'
[Install]
WantedBy=basic.target
"""

# An operator who has measured QEMU's i6300esb, as tested_watchdogs.py does, says so on each server that has one.
ACCEPT_WATCHDOG = """[Unit]
After=hapaird.service
ConditionPathExists=/dev/watchdog0
ConditionPathExists=!/etc/untested-devices
[Service]
ExecStart=/bin/sh -c 'for try in 1 2 3 4 5 6 7 8 9; do \
hapair watchdog accept --reset-ms $(cat /sys/class/watchdog/watchdog0/timeout)000 && break; sleep $try; done'
[Install]
WantedBy=hapaird.service
"""
# The same operator has wired the power devices. The labs of the guide test both instead.
ACCEPT_DEVICES = """[Service]
ExecStartPre=-/bin/sh -c '[ -e /etc/untested-devices -o -e /var/lib/hapair/fence-trust ] || hapair fence accept'
"""


class DebianMachine(Machine):
    memory_mb = 1024
    words = ""

    def boot_words(self, fabric):
        return f"root=/dev/vda rw systemd.show_status=0 {self.words}"

    def more_hardware(self):
        # Whoever restarts it gets a new QEMU: a reset inside one takes a minute under emulation.
        return ["-drive", f"file={self.path('disk')},format=raw,if=virtio,cache=unsafe", "-no-reboot"]

    def boot(self, kernel, initramfs="initramfs", words=""):
        """Power on. The moment of it, on the host's clock."""
        self.words = words
        began = time.monotonic()
        self.start(kernel.image, self.path(initramfs), "none", owned=True)
        return began

    def wait_ready(self):
        self.wait_for("the lab's shell answers", "true")

    def wait_for(self, what, command, patience_s=BOOT_S, pause_s=0.2):
        def holds():
            # What is said to a shell that is only just there may be lost: it is said again.
            with suppress(ConnectionError, MachineError):
                return os.path.exists(self.path("control")) and self.run(command, ANSWER_S)[0] == 0
        wait(f"{self.node}: {what}", holds, patience_s, pause_s, self.last_output)

    def last_output(self):
        return f"QEMU: {self.text('output')[-500:]!r}; the end of its console: {self.console()[-2500:]}"

    def wait_multi_user(self):
        """Each query takes time from the boot on the machine's only processor."""
        self.wait_for("multi-user.target is reached", "systemctl is-active --quiet multi-user.target", pause_s=2)

    def reached_s(self, unit):
        """When systemd reached it, on the machine's clock."""
        shown = self.must(f"systemctl show --property=ActiveEnterTimestampMonotonic --value {unit}")
        return int(shown) / 1e6

    def service(self, unit, name):
        return self.must(f"systemctl show --property={name} --value {unit}").strip()

    def kernel_log(self):
        """(seconds, text) of each line, on the clock that the machine's systemd and ccmd use."""
        self.must("read up rest </proc/uptime; echo \"lab clock $up\" >/dev/kmsg")
        lines = [(float(when), text) for when, text in re.findall(r"^\[ *([0-9.]+)\] (.*)$", self.must("dmesg"), re.MULTILINE)]
        printed, told = [(when, text) for when, text in lines if text.startswith("lab clock")][-1]
        drift = float(told.split()[2]) - printed
        return [(when + drift, text) for when, text in lines]

    def wait_off(self, patience_s=120):
        def is_off():
            with suppress(ChildProcessError):
                os.waitpid(-1, os.WNOHANG)
            return self.pid() is None
        wait(f"{self.node} goes down", is_off, patience_s, 0.02, self.last_output)
        self.control = None


def installed(preset, folder, build=True):
    """hapair as its users get it, under `folder`."""
    shutil.rmtree(folder, ignore_errors=True)
    if build:
        quietly("cmake", "--build", "--preset", preset, "--target", "ccmd", "hapaird", "hapair", "hapair-reserve", "hapair-node-init",
                "hapair-dashboard", "hapair-block", "hapair-files", "hapair-hide-secret", "hapair_ports", cwd=ROOT)
    quietly("cmake", "--install", os.path.join(ROOT, "build", preset), "--prefix", "/usr", "--strip",
            env={**os.environ, "DESTDIR": folder})
    return folder


def make_root(machine, kernel, preset, configuration, key):
    """Debian's root with hapair, the pair's configuration and the lab's shell."""
    root = Root(machine.path("root"), kernel)
    root.add_programs(installed(preset, machine.path("installed")))
    # Report a missing library now, not as a timeout after the boot.
    root.run("sh", "-ec", "ccmd --version; hapaird --version; hapair --version")
    root.write("/etc/hapair/hapair.json", json.dumps(configuration), 0o600)
    root.write("/etc/hapair/pair.key", key, 0o600)
    root.run("systemctl", "enable", *UNITS)
    add_lab(root, machine)
    return root


def add_lab(root, machine):
    """The lab's shell, agents and kernel modules."""
    for name, into in (("note", "/usr/lib/ocf/resource.d/heartbeat/note"), ("fence_lab", "/usr/bin/fence_lab")):
        with open(os.path.join(ROOT, "tests/vm/guest", name), "rb") as file:
            root.write(into, file.read(), 0o755)
    root.write("/etc/fstab", "/dev/vda / ext4 defaults 0 1\n")
    root.write("/etc/hostname", f"{machine.node}\n")
    # See tests/vm/labs/init.
    root.write("/etc/modprobe.d/lab.conf", "options virtio_net napi_tx=0\n")
    root.write("/etc/systemd/system/lab-shell.service", SHELL)
    root.write("/etc/systemd/system/lab-watchdog.service", ACCEPT_WATCHDOG)
    root.write("/etc/systemd/system/hapaird.service.d/lab.conf", ACCEPT_DEVICES)
    root.write("/etc/tmpfiles.d/lab.conf", "f /tmp/partner-power 0644 - - - on\n")
    root.write("/etc/initramfs-tools/modules", "\n".join(DISK_MODULES) + "\n")
    root.write("/etc/initramfs-tools/conf.d/lab", "MODULES=list\nCOMPRESS=zstd\n")
    root.install_modules(*DISK_MODULES, *SYSTEM_MODULES)
    root.run("systemctl", "enable", "lab-shell", "lab-watchdog")
    root.run("systemctl", "set-default", "multi-user.target")
    root.run("ldconfig")
    # They would fetch packages, at an hour that they choose.
    root.run("systemctl", "mask", "apt-daily.timer", "apt-daily-upgrade.timer")


def make_initramfs(root, into, how):
    """By Debian's own tool (`how`: of INITRAMFS). What that said."""
    version = root.kernel.version
    if how == "initramfs-tools":
        said = root.run("mkinitramfs", "-o", "/tmp/initramfs", version)
    else:
        said = root.run("dracut", "--force", "--quiet", "--no-hostonly", "--zstd", "--no-early-microcode", "--kver", version,
                        *INITRAMFS[how], "--drivers", " ".join(DISK_MODULES), "/tmp/initramfs", version)
    if (mode := os.stat(root.path("/tmp/initramfs")).st_mode & 0o077) != 0:
        raise MachineError(f"{how} made an initramfs with the pair's key that others may read (mode {mode:o})")
    shutil.move(root.path("/tmp/initramfs"), into)
    return said


def holds(root, archive):
    """Names in an initramfs."""
    shutil.copy(archive, root.path("/tmp/listed"))
    return root.run("sh", "-ec", "lsinitramfs /tmp/listed; rm /tmp/listed").split()
