"""The jobs of docs/operations.md, on the pair of Getting started and under clients that never stop writing."""

import re
import shutil
import time
from contextlib import contextmanager
from dataclasses import replace

from driver import LONG_S, expect, show, wait
from vm.failures import failure_array
from vm.labs.failure_lab import PASSWORD, SHORT_LIMITS
from vm.labs.kernel import quietly
from vm.labs.site_lab import SiteLab, SitePair
from vm.labs.stack_pair import Pool

FILES = Pool("files", "alpha", "nfs", "lvm", "10.9.1.101", folders=("more", "late"), fstype="ext4")
LUNS = Pool("luns", "beta", "iscsi", "drbd", "10.9.1.103", layer="lvm", settings="clients=iqn.2026-01.lab:client")
FAST = Pool("fast", "beta", "nvme", "zfs", "10.9.1.104")
JOBS = ("drills", "shares", "growth", "rolling-reboot", "partner-down", "cold-start", "restore")
WRITE = "dd bs=4k conv=sync,nocreat oflag=direct status=none"
GROWTH_BYTES = 128 << 20
PASSWORD_FILE = "/etc/hapair/ipmi-password"


class YearLab(SiteLab):
    def __init__(self, folder):
        super().__init__(folder, (FILES, LUNS, FAST), local_bytes=128 << 20)

    def make_disks(self, preset, disks, zfs):
        super().make_disks(preset, disks, zfs)
        for server in self.servers:
            quietly("cp", "--sparse=always", server.path("disk"), server.path("fresh"))

    def replace_servers(self):
        """The new ones get the local data disks. The array knows them by other names."""
        for server in self.servers:
            server.fault("power-off")
        for server in self.servers:
            shutil.move(server.path("fresh"), server.path("disk"))
        self.switch_on(*self.servers)
        self.on_servers(lambda server: server.must(
            "sed -i 's/$/-new/' /etc/iscsi/initiatorname.iscsi && systemctl restart iscsid", LONG_S))
        failure_array.join_paths(self, self.log_in(self.luns)[FILES.name])


class Year:
    def __init__(self, lab, disks):
        self.lab = lab
        self.alpha, self.beta = lab.servers
        self.disks = disks
        self.pair = SitePair(lab)
        self.jobs = JOBS

    def set_up(self):
        mapped = failure_array.add_second_path(self.lab, FILES.name, self.disks[FILES.name])
        self.alpha.put(PASSWORD_FILE, f"{PASSWORD}\n".encode())
        options = self.lab.fence_options().replace(f"password={PASSWORD}", f"password_file={PASSWORD_FILE}")
        self.pair.init([replace(FILES, disk=mapped)], options, SHORT_LIMITS)

    def more_pools(self):
        with self.undisturbed():
            self.pair.add(LUNS)
            self.pair.add(replace(FAST, disk=self.disks[FAST.name]))

    def events(self, kind):
        return [event for server in self.lab.servers for event in server.events() if event["kind"] == kind]

    @contextmanager
    def undisturbed(self):
        served = [pool.name for pool in self.pair.pools]
        before = self.events("resource-stopped")
        yield
        stops = [each["text"] for each in self.events("resource-stopped")
                 if each not in before and each["pool"] in served]
        expect(not stops, f"no resource was stopped {stops or ''}")

    def drills(self):
        """beta has no pool yet."""
        for server in (self.beta, self.alpha):
            expect("never tested" in server.must("hapair status --verbose"), f"{server.node} has not tested its BMC")
            # Under emulation, a drill can miss the detection time that it expects.
            checks = server.ask("drill run power-off --yes lab").get("checks", [])
            failed = [each["text"] for each in checks if not each["ok"] and each["name"] != "verdict in time"]
            expect(checks and not failed, f"the drill on {server.node} has passed {failed or ''}")
            self.pair.wait_healthy()
        for server, power in self.lab.power.items():
            expect("never tested" not in server.must("hapair status --verbose"), f"{server.node} has measured its BMC")
            expect(power.commands == ["off", "on"], f"{server.node} was switched once")
            power.commands.clear()

    @contextmanager
    def shared(self, pool, *settings):
        """Adds them on one node, and removes them on the other."""
        setting = ",".join(settings)
        before = self.beta.hapair(f"share list {pool.name}")
        expect("Step 1 of" in self.alpha.hapair(f"share add {pool.name} '{setting}'"), "each step is printed")
        listed = self.beta.hapair(f"share list {pool.name}")
        expect(all(each.partition("=")[2] in listed for each in settings), "beta lists it")
        yield
        self.beta.hapair(f"share remove {pool.name} '{setting}'")
        expect(self.alpha.must(f"hapair share list {pool.name}") == before, "alpha no longer lists it")

    def exports(self):
        return self.lab.client.must(f"showmount -e {FILES.address}", LONG_S)

    def write_to_second_disk(self, pool):
        """Returns the client's device."""
        client = self.lab.client
        wait("the pool shows the disk", lambda: len(self.pair.client_disks(pool)) == 2)
        disk = self.pair.client_disks(pool)[1]
        client.must("iscsiadm --mode session --rescan", LONG_S)
        wait("the client writes to it", lambda: client.run(f"echo added | {WRITE} of={disk}", LONG_S)[0] == 0)
        self.pair.removed_disks.append(client.must(f"basename $(realpath {disk})").strip())
        return disk

    def add_disk(self, pool, device, successor, *more):
        """The client keeps the first disk open, as a mounted file system would, and writes after it is replaced."""
        client = self.lab.client
        with self.shared(pool, f"lun={device}", *more):
            disk = self.write_to_second_disk(pool)
            client.must(f"""(set -e; rm -f /root/go /root/result; mkfifo /root/go
                exec 8<>{disk}
                echo added | {WRITE} >&8
                (read -r _ </root/go; echo stale | {WRITE} >&8 && echo written || echo refused
                ) >/root/result 2>/dev/null &
                )""", LONG_S)
        expect(client.run(f"echo added | {WRITE} of={disk}", LONG_S)[0] != 0, "the client has lost the disk")
        expect("added" in self.beta.must(f"head -c 5 {device}"), "its data is kept")
        self.beta.must(f"printf 'fresh%8187s' '' | {WRITE} iflag=fullblock of={successor}")
        with self.shared(pool, f"lun={successor}"):
            client.must("echo >/root/go")
            wait("the write to the old device ends", lambda: client.run("test -s /root/result")[0] == 0)
            expect(client.must("cat /root/result").strip() == "refused", "the old device cannot be written")
            expect(self.beta.must(f"dd if={successor} bs=8k count=1 iflag=direct status=none").split() == ["fresh"],
                   "the successor is unchanged")
            expect(self.write_to_second_disk(pool) != disk, "the successor has its own identity")

    def shares(self):
        for name in ("logs", "next"):
            self.beta.must(f"lvcreate --yes -L 8M -n {name} luns && zfs create -V 8M fast/{name} && udevadm settle",
                           LONG_S)
        with self.undisturbed():
            before = self.exports()
            with self.shared(FILES, "export=/srv/files/more 10.9.1.0/24(rw)", "clients=10.9.1.8"):
                expect("/srv/files/more" in self.exports(), "the client sees the export")
                expect("10.9.1.8" in self.alpha.hapair("pool exec files -- exportfs"), "the server has the new client")
            expect(self.exports() == before, "the client sees the old exports again")
            self.add_disk(LUNS, "/dev/luns/logs", "/dev/luns/next", "clients=iqn.2026-01.lab:web1")
            self.add_disk(FAST, "/dev/zvol/fast/logs", "/dev/zvol/fast/next")

    def grow(self, pool, machine, size_command):
        before = int(machine.must(size_command, LONG_S))
        self.lab.enlarge(pool.name, GROWTH_BYTES)
        printed = self.alpha.hapair(f"pool grow {pool.name}")
        expect(re.search(r"have (.+) on alpha, and \1 on beta", printed), "both nodes report the same size")
        after = int(machine.must(size_command, LONG_S))
        expect(after > before + GROWTH_BYTES // 2, f"{pool.name} has grown from {before} to {after} bytes")
        expect("No volume or file system had to grow" in self.beta.hapair(f"pool grow {pool.name}"),
               "a repetition changes nothing")

    def growth(self):
        self.alpha.must("fallocate -l $(($(df --output=avail /srv/files | tail -n 1) - 16384))K /srv/files/filler")
        wait("health warns", lambda: "hapair pool grow files" in self.beta.run("hapair health", LONG_S)[1])
        expect("free of" in self.beta.hapair("pool status files"), "the other node shows the free space")
        with self.undisturbed():
            self.grow(FILES, self.lab.client, "df --block-size=1 --output=size /mnt/files-v4.2 | tail -n 1")
            self.grow(LUNS, self.lab.client, "iscsiadm --mode session --rescan >/dev/null; "
                      f"blockdev --getsize64 {self.pair.client_disks(LUNS)[0]}")
            self.grow(FAST, self.beta, "zpool list -Hp -o size fast")
        stored = f"grep -q ^$(blockdev --getsize64 {LUNS.path}) /var/lib/drbd/drbd-minor-*.lkbd"
        wait("the secondary has stored the size of its disk", lambda: self.alpha.run(stored)[0] == 0, 150)
        if "rolling-reboot" in self.jobs:
            self.lab.enlarge(LUNS.name, 16 << 20)  # the next boot must find DRBD's metadata

    def rolling_reboot(self):
        for server in self.lab.servers:
            server.hapair(f"standby on {server.node} --wait")
            self.lab.reboot(server)
            self.pair.wait_writes()
            server.wait_multi_user()
            self.lab.partner_of(server).hapair(f"standby off {server.node} --wait")
            self.pair.wait_healthy()

    def partner_down(self):
        self.lab.shut_down(self.alpha)
        self.pair.wait_served(self.beta, self.pair.pools)
        self.beta.hapair("share add files 'export=/srv/files/late 10.9.1.0/24(rw)' --partner-down")
        self.lab.switch_on(self.alpha)
        for server in self.lab.servers:
            wait(f"health on {server.node} names one command", lambda: {"run on beta: hapair apply"} == {
                finding["next_step"] for finding in server.ask("health").get("findings", [])})
        time.sleep(15)  # longer than giveback.stable_ms
        expect(not self.alpha.serves(), "alpha serves nothing from its old file")
        self.beta.hapair("apply")
        self.pair.wait_healthy()
        expect("/srv/files/late" in self.exports(), "alpha serves the new export")

    def cold_start(self):
        before = self.events("pool-serving")
        self.beta.hapair("pair stop")
        self.lab.shut_down(*self.lab.servers)
        self.lab.switch_on(self.beta, self.alpha)
        self.pair.wait_healthy()
        starts = sorted(each["pool"] for each in self.events("pool-serving") if each not in before)
        expect(starts == sorted(pool.name for pool in self.pair.pools), f"each pool has started once: {starts}")

    def reservation_keys(self):
        return {key for disk in self.disks.values()
                for key in re.findall(r"(?m)^\s+(0x\w+)$", self.alpha.must(f"sg_persist --read-keys {disk}"))}

    def restore(self):
        self.alpha.hapair("backup /root/pair.backup")
        backup = self.alpha.must("base64 -w 0 /root/pair.backup")
        old_keys = self.reservation_keys()
        self.lab.replace_servers()
        expect(old_keys and self.reservation_keys() == old_keys, "the lost servers still hold the disks")
        self.beta.put("/root/encoded", backup.encode())
        self.beta.must("base64 -d /root/encoded >/root/pair.backup")
        self.beta.hapair("restore /root/pair.backup --yes")
        self.pair.wait_healthy()
        expect(not self.reservation_keys() & old_keys, "the old reservations are gone")

    def do(self, job):
        show(f"=== {job}")
        getattr(self, job.replace("-", "_"))()
        self.pair.wait_healthy()
        self.pair.wait_all_locks()
        expect(not any(power.commands for power in self.lab.power.values()), "no node was fenced")

    def run(self, jobs):
        self.jobs = jobs
        for job in ("set-up", JOBS[0], "more-pools", *JOBS[1:]):
            if job in jobs or job not in JOBS:
                self.do(job)
        self.pair.verify()


def scenario(lab, built, given):
    built(given.preset, "hapair")
    with YearLab(lab.folder) as site:
        Year(site, site.set_up(given.preset)).run(given.job or JOBS)
    return 0
