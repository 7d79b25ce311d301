"""The installed write log example, from the initramfs on: power-offs, a failed rail and a rolling upgrade."""

import json
import os
import shutil
import subprocess
import time
from pathlib import Path

from driver import MachineError, expect, show
from vm.boot.boot_rules import RulesLab, RulesPair
from vm.labs.debian_machine import DebianMachine, make_initramfs, make_root
from vm.labs.machine import NODES
from vm.labs.pair import other

LONG_S = 300
DISK = "/dev/disk/by-id/virtio-log"
FOLDER = "/srv/log"
# The console outlives a loss of power.
WRITER = """#!/bin/sh
number=0
while [ ! -e /run/stop ]; do
  number=$((number + 1))
  if said=$(/usr/local/sbin/write_log append "$1-$number"); then echo "acknowledged $1-$number $said" >/dev/console; fi
  sleep 0.3
done
"""


class LogMachine(DebianMachine):
    def more_hardware(self):
        words = super().more_hardware()
        words[1] = words[1].replace("if=virtio", "if=none,id=root")
        return [*words, "-device", "virtio-blk-pci,drive=root", "-device", "virtio-blk-pci,drive=log,serial=log",
                "-drive", f"file={self.lab}/log.img,format=raw,if=none,id=log,file.locking=off,cache=unsafe"]


class LogPair(RulesPair):
    def configuration(self, node):
        config = super().configuration(node)
        first, own = config["ccm"]["rails"][0], NODES.index(node) + 1
        config["ccm"]["rails"].append(first | {
            "name": "two", "address": f"10.9.1.{own}", "partner_address": f"10.9.1.{3 - own}",
            "early_boot": first["early_boot"] | {"interface": f"mac:52:54:00:01:00:0{own}"}})
        config["takeover"]["hold_ms"] = 0
        config["giveback"]["automatic"] = False
        del config["heartbeat"]["phase_bounds_ms"]
        config["pools"] = [{"name": "log", "home": "alpha", "resources": [
            {"name": "fs", "type": "ocf:hapair:filesystem",
             "parameters": {"device": DISK, "directory": FOLDER, "fstype": "ext4"}},
            {"name": "log", "type": "ocf:local:write-log", "parameters": {"pool": "log", "directory": FOLDER}}]}]
        return config


def install_example(root):
    """It is compiled here, against the installed files alone."""
    source = shutil.copytree(root.path("/usr/share/doc/libhapair-ports-dev/examples/write-log"), root.path("/root/log"))
    settings = {"PKG_CONFIG_SYSROOT_DIR": root.folder,
                "PKG_CONFIG_LIBDIR": str(next(Path(root.path("/usr/lib")).glob("**/hapair-ports.pc")).parent)}
    subprocess.run(["make", "--silent", "-C", source, "install", f"DESTDIR={root.folder}"], check=True,
                   env=os.environ | settings)
    root.write("/root/writer", WRITER, 0o755)
    root.run("systemctl", "enable", "write-log")


class Story:
    def __init__(self, lab, given):
        self.lab, self.given, self.machines = lab, given, lab.machines
        self.pair = LogPair(lab, given.fabric)
        self.acknowledged = {}  # the answer, by the record's text
        self.writers = 0
        self.owner = "alpha"

    def set_up(self):
        subprocess.run(["mkfs.ext4", "-q", f"{self.lab.folder}/log.img", "64M"], check=True, stdout=subprocess.DEVNULL)
        for node, how in zip(NODES, ("initramfs-tools", self.given.initramfs)):
            machine = self.machines[node]
            root = make_root(machine, self.lab.kernel, self.given.preset, self.pair.configuration(node), self.pair.key)
            install_example(root)
            expect("hapair:" not in (said := make_initramfs(root, machine.path("initramfs"), how)), f"{how} {said}")
            root.make_disk(machine.path("disk"))
            shutil.rmtree(root.folder)
        self.boot(*NODES)

    def boot(self, *nodes):
        for node in nodes:
            self.machines[node].boot(self.lab.kernel, words="rootdelay=8")
        for node in nodes:
            self.machines[node].wait_multi_user()
            self.check_early_start(node)
            self.writers += 1
            self.machines[node].must(f"setsid /root/writer {self.writers} >/dev/null 2>&1 </dev/null &")

    def check_early_start(self, node):
        machine = self.machines[node]
        log = machine.must("dmesg").splitlines()
        connected = [number for number, line in enumerate(log) if "write_log: connected" in line]
        mounted = next(number for number, line in enumerate(log) if "EXT4-fs (vda): mounted" in line)
        expect(len(connected) == 1 and connected[0] < mounted, f"{node}: the consumer has connected in the initramfs")
        machine.wait_for("that consumer has the real root, and still its first port",
                         "test /proc/$(grep -la '^@.*write_log' /proc/[0-9]*/cmdline | cut -d/ -f3 | head -n 1)/root"
                         " -ef / && hapair rails | grep -q write-log", LONG_S, 1)

    def read_console(self, node):
        for line in self.machines[node].console().split("\n")[:-1]:
            if line.startswith("acknowledged ") and " ok, " in line:
                self.acknowledged[line.split()[1]] = line.partition(" ok, ")[2].strip()

    def wait_records(self, how, count=8):
        self.read_console(self.owner)
        before = len(self.acknowledged)

        def arrived():
            self.read_console(self.owner)
            new = list(self.acknowledged.values())[before:]
            return len(new) >= count and set(new[-count:]) == {how}
        self.pair.wait(arrived, f"{self.owner} acknowledges records as {how}")

    def journal(self):
        return self.machines[self.owner].must(f"/usr/local/sbin/write_log dump {FOLDER}", LONG_S).split()

    def check_journal(self, wanted):
        journal = self.journal()
        expect(len(journal) == len(set(journal)) and [text for text in journal if text in wanted] == list(wanted),
               f"the journal on {self.owner} has each of {len(wanted)} acknowledged records once, in order")

    def power_off(self):
        victim, survivor = self.owner, other(self.owner)
        self.wait_records("mirrored")
        only_in_memory = set(self.acknowledged) - set(self.journal())
        self.machines[victim].power_off()
        self.read_console(victim)
        wanted = dict(self.acknowledged)
        expect(only_in_memory, f"{victim} loses power with {len(only_in_memory)} or more records only in memory")
        self.pair.power(survivor, "off")
        self.owner = survivor
        self.wait_records("on the disk")
        self.check_journal(wanted)
        self.pair.power(survivor, "on")
        self.boot(victim)

    def fail_rail(self):
        self.wait_records("mirrored")
        ports = json.loads(self.pair.hapair(self.owner, "rails"))["ports"]
        rail = ("one", "two").index(next(port["rail"] for port in ports if "write-log" in port.values()))
        for machine in self.machines.values():
            os.rename(machine.path(f"net{rail}"), machine.path("cut"))
        self.wait_records("mirrored", 20)
        show(f"records are mirrored again after the failure of rail {rail}")
        for machine in self.machines.values():
            os.rename(machine.path("cut"), machine.path(f"net{rail}"))

    def upgrade(self, node):
        """The programs and the library are replaced by copies, as a package does. The pool stays where it is."""
        self.machines[node].must("""(set -e; for file in /usr/sbin/ccmd /usr/sbin/hapaird /usr/local/sbin/write_log \
            $(find /usr/lib -type f -name 'libhapair_ports.so.*'); do cp $file $file.new; mv $file.new $file; done
            hapair restart; systemctl restart write-log; sync)""", LONG_S)
        self.wait_records("mirrored")
        show(f"records are mirrored again after the upgrade of {node}")

    def run(self):
        self.power_off()
        self.power_off()
        self.fail_rail()
        for node in (other(self.owner), self.owner):
            self.upgrade(node)
        self.machines[self.owner].must("touch /run/stop; while pgrep -x writer; do sleep 1; done", LONG_S)
        self.read_console(self.owner)
        self.machines[self.owner].must(f"hapair pool move log {other(self.owner)} --wait", LONG_S)
        self.owner = other(self.owner)
        self.check_journal(self.acknowledged)


def scenario(lab, built, given):
    began = time.monotonic()
    built(given.preset, "ccm/all")
    debians = RulesLab(lab.folder)
    lab.machines = debians.machines = {node: LogMachine(lab.folder, node) for node in NODES}
    story = Story(debians, given)
    try:
        story.set_up()
        story.run()
    except MachineError:
        for node, machine in lab.machines.items():
            show(f"{node}: {machine.console()[-3000:]}")
        raise
    show(f"{time.monotonic() - began:.0f} s")
    return 0
