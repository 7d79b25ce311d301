"""Each of hapair's agents on a real kernel, with the resources that `hapair init` writes: start, a stock client's
write, monitor, reload, stop, the release check, start and read-back. The client stays connected throughout."""

import json
import time

from driver import LONG_S, MachineError, expect, show, wait
from vm.labs.stack_pair import Pool, read_config
from vm.recipes.filesystem_errors import check_file_system_errors
from vm.recipes.recipe_grace import check_grace_times
from vm.recipes.recipe_grants import check_client_records, check_reservations
from vm.recipes.recipe_jobs import check_killed_backup
from vm.recipes.recipe_lab import AGENT_FOLDER, CLIENT_ADDRESS, IN_CLIENT, start_machine
from vm.recipes.recipe_pool import NOT_RUNNING, RUNNING, RecipePool

SECOND_LUN, SECOND_NAMESPACE = "/dev/disk/by-id/virtio-lun", "/dev/disk/by-id/virtio-namespace"
STORAGE_IN_USE = 4
DEGRADED = 190
PATIENCE_S = 90


class Recipe:
    pool = None
    kernel_state = {}  # by name, a command that succeeds only while the pool runs
    storage = ()  # items of the release check

    def __init__(self, machine, config, connect_command):
        self.machine = machine
        self.resources = RecipePool(machine, config, self.pool.name)
        self.connect_command = connect_command
        self.within = ""  # runs a command as the client
        self.written = []

    def write(self, path):
        """Each path gets its own data, so that two names for one disk are found."""
        self.machine.script(f"head -c 256K /dev/urandom >/root/data{len(self.written)}\n"
                            f"{self.within} dd if=/root/data{len(self.written)} of={path} bs=64K oflag=direct")
        self.written.append(path)

    def read_back(self):
        for number, path in enumerate(self.written):
            self.machine.must(f"{self.within} dd if={path} bs=64K count=4 iflag=direct | cmp - /root/data{number}",
                              LONG_S)
        show(f"the client has read back {', '.join(self.written)}")

    def wait_until(self, what, command):
        wait(what, lambda: self.machine.holds(command), PATIENCE_S)

    def expect_state(self, running):
        wrong = [what for what, command in self.kernel_state.items() if self.machine.holds(command) != running]
        expect(not wrong, f"the kernel {'has' if running else 'has none of'}: {', '.join(wrong or self.kernel_state)}")
        self.resources.monitor(RUNNING if running else NOT_RUNNING)
        status, said = self.machine.run(f"hapaird --check-storage {' '.join(self.storage)}", LONG_S)
        expect(status == STORAGE_IN_USE * running, f"the release check says: {said.strip() or 'free'}")

    def start(self):
        self.resources.start()

    def run(self, upgrade):
        self.start()
        self.connect()
        upgrade()
        self.expect_state(running=True)
        self.reload()
        self.resources.stop()
        self.expect_state(running=False)
        self.resources.start()
        self.read_back()
        self.disconnect()

    def check_grants(self):
        """For what only this release keeps."""


class Nfs(Recipe):
    pool = Pool("files", "alpha", "nfs", "lvm", "10.9.2.101", "/dev/disk/by-id/scsi-array", folders=("old", "new"),
                settings=f"serial=1,clients={CLIENT_ADDRESS},export=/srv/files/old {CLIENT_ADDRESS}(rw)")
    kernel_state = {
        "a reservation": "grep -q 'Write Exclusive' /sys/kernel/config/target/core/fileio_0/array/pr/res_pr_type",
        "a logical volume": "grep -qx files-data /sys/block/dm-*/dm/name",
        "a mounted file system": "ls /sys/fs/xfs | grep -q ^dm-",
        "nfsd": "grep -qx nfsd /proc/[0-9]*/comm",
        "the address": f"ip -n nfs-files address | grep -q {pool.address}/",
    }
    storage = ("volumes:files", "device:/dev/sda")
    # By mount point: the folder below the pool's directory, and the NFS version.
    mounts = {"/mnt": ("", "4.2"), "/media": ("/old", "3")}
    # The export IDs in the file handles of 0.3.0.
    released_ids = {"fsid=1", "fsid=6749330977757277-b806e8cd1c739eab"}

    def mount(self, point, folder, version):
        self.machine.must(f"{IN_CLIENT} mount -t nfs -o vers={version} {self.pool.address}:/srv/files{folder} {point}",
                          LONG_S)
        self.write(f"{point}/file")

    def connect(self):
        self.within = IN_CLIENT
        for point, (folder, version) in self.mounts.items():
            self.mount(point, folder, version)
            # A reader would get a delegation, and then keep its lock to itself.
            self.machine.must(f"{IN_CLIENT} sh -c 'exec 9>>{point}/file; flock 9; exec sleep infinity' >/dev/null "
                              "2>&1 & echo $! >>/root/lockers")
        self.wait_locks()
        ids = self.machine.must(f"{self.pool.inside} grep -o 'fsid=[^,]*' /var/lib/nfs/etab").split()
        expect(set(ids) == self.released_ids, f"the exports have the IDs of 0.3.0: {ids}")

    def wait_locks(self):
        """The client locks only once, so a lock after a restart has been reclaimed."""
        for folder, version in self.mounts.values():
            inode = f'$(printf %02x:%02x:%d $(stat -c "%Hd %Ld %i" /srv/files{folder}/file))'
            self.wait_until(f"the server has the NFSv{version} lock", f'grep -q "WRITE .* {inode} " /proc/locks')

    def reload(self):
        self.resources.parameters_of("nfs")["exports"].append(f"/srv/files/new {CLIENT_ADDRESS}(rw,no_root_squash)")
        self.resources.reload("nfs")
        self.mount("/opt", "/new", "3")
        expect(self.machine.must("stat -c %U /srv/files/file /srv/files/new/file").split() == ["nobody", "root"],
               "the new export has its own options")
        self.wait_locks()
        self.hide_state()

    def hide_state(self):
        """Root on the client becomes root on the whole pool."""
        self.machine.must("echo kept >/etc/victim; ln -sf /etc/victim /srv/files/.hapair-nfs/state/snapshots")
        self.machine.must("ln -s /etc/created /srv/files/.hapair-nfs/state/statd/state.new")
        self.resources.parameters_of("nfs")["clients"] = f"{CLIENT_ADDRESS}(no_root_squash)"
        self.resources.reload("nfs")
        self.machine.must(f"{IN_CLIENT} mount -t nfs -o vers=3 {self.pool.address}:/srv/files /srv", LONG_S)
        for point in ("/mnt", "/srv"):
            self.machine.must(f"{IN_CLIENT} sh -c 'mkdir {point}/a && ls -l {point} && rmdir {point}/a'", LONG_S)
            for attempt in ("ls .hapair-nfs/state", "touch .hapair-nfs/new", "mv .hapair-nfs moved"):
                expect(not self.machine.holds(f"{IN_CLIENT} sh -c 'cd {point}; {attempt}'"),
                       f"the client cannot run in {point}: {attempt}")

    def read_back(self):
        self.machine.must(f"{IN_CLIENT} stat --file-system /mnt", LONG_S)  # an idle client reconnects late
        self.wait_locks()
        super().read_back()
        expect(self.machine.holds("test -s /etc/victim -a ! -e /etc/created")
               and not self.machine.holds(f"{IN_CLIENT} ls /mnt/.hapair-nfs/state"),
               "links in the state have led nowhere, and it is still hidden")

    def disconnect(self):
        self.machine.script(f"kill $(cat /root/lockers)\n{IN_CLIENT} umount --lazy /mnt /media /opt /srv")

    def check_grants(self):
        check_grace_times(self.machine, self.resources, self.pool)
        check_client_records(self.machine, self.resources, self.pool)
        check_killed_backup(self.machine, self.resources)


class Block(Recipe):
    """The client finds each disk by the identity that 0.3.0 gave it."""
    identities = ()

    def write_disk(self, number):
        files = "/sys/block/nvme?n?/wwid /sys/block/sd?/device/wwid"
        found = f"grep -lsx {self.identities[number]} {files} | cut -d/ -f4"
        try:
            self.wait_until(f"the client has {self.identities[number]}", f'test -b "/dev/$({found})"')
        except MachineError:
            show(self.machine.run(f"grep -s . {files}")[1])
            raise
        self.write("/dev/" + self.machine.must(found).strip())

    def connect(self):
        self.machine.must(self.connect_command, LONG_S)
        self.write_disk(0)


class Iscsi(Block):
    pool = Pool("luns", "alpha", "iscsi", "drbd", "10.9.2.103", "/dev/disk/by-id/virtio-replica",
                settings="serial=75ed0530-b139-8264-a84f-8c10d5336edd")
    kernel_state = {
        "a DRBD primary": "grep -q ro:Primary /proc/drbd",
        "a target": "ls /sys/kernel/config/target/iscsi | grep -q luns",
        "a backstore": "ls /sys/kernel/config/target/core/iblock_*/*/enable",
        "a portal": f"ss -Hltn | grep -q {pool.address}:3260",
    }
    storage = ("device:/dev/drbd101", f"device:{SECOND_LUN}")
    identities = ("naa.600140575ed0530b1398264a84f8c10d", "naa.6001405022e195b7e5787a1a2f6bd0e9")

    def check_grants(self):
        check_reservations(self.machine, self.resources, self.pool, SECOND_LUN)

    def start(self):
        del self.resources.parameters_of("target")["reservations"]  # as in a pool of an earlier release
        self.machine.script("hapair drbd create luns --yes\nhapair drbd first luns --yes")
        largest_kib = int(self.machine.must("cat /sys/block/drbd101/queue/max_hw_sectors_kb"))
        expect(largest_kib > 4, "a new device takes large writes")
        super().start()

    def reload(self):
        self.resources.parameters_of("target")["luns"].append(f"1 {SECOND_LUN}")
        self.resources.reload("target")
        self.machine.must("iscsiadm -m session --rescan", LONG_S)
        self.write_disk(1)
        self.authenticate_link()
        self.expect_disk_features()
        self.break_drbdadm()

    def break_drbdadm(self):
        """With a typo in another resource's file, the kernel must still reach the fence-peer handler."""
        drbd = self.resources.resources[:1]
        self.machine.must("echo 'resource other { typo; }' >/etc/drbd.d/other.res")
        self.resources.act("monitor", drbd, DEGRADED)
        self.machine.script(f"""hostname renamed
            {AGENT_FOLDER}/drbd connect luns 101
            grep -q cs:WFConnection /proc/drbd
            {AGENT_FOLDER}/drbd disconnect luns 101
            helper=$(cat /sys/module/drbd/parameters/usermode_helper)
            $helper before-resync-target minor-101
            ($helper fence-peer luns || echo $? >/root/answer) >/dev/null 2>&1 &""")
        self.wait_until("the handler waits", "test -p /run/hapair-drbd/luns.call.*")
        self.machine.must("echo 7 | tee /run/hapair-drbd/luns.call.*; hostname alpha; rm /etc/drbd.d/other.res")
        self.wait_until("the handler returns the answer", "grep -qx 7 /root/answer")
        self.resources.act("monitor", drbd)

    def expect_disk_features(self):
        disk = self.written[1]
        expect(self.machine.holds(f"grep -qvx 0 /sys/block/{disk[5:]}/queue/discard_max_bytes"), "a client can discard")
        rtpi = self.machine.run("cat /sys/kernel/config/target/iscsi/*luns*/tpgt_1/rtpi 2>/dev/null")[1]
        expect(not rtpi or int(rtpi, 0) >= 1024, f"the relative target port does not depend on the order: {rtpi}")
        monitor = [each for each in self.resources.resources if each["name"] == "target"]
        self.machine.script(f"sg_persist -o --register -S 1 {disk}\nsg_persist -o --reserve -K 1 -T 1 {disk}")
        self.resources.act("monitor", monitor, DEGRADED)
        self.machine.must(f"sg_persist -o --clear -K 1 {disk}")
        self.resources.act("monitor", monitor)

    def authenticate_link(self):
        secret = self.machine.must("grep -o 'shared-secret \"[0-9a-f]*\"' /etc/drbd.d/luns.res").split()[1]
        self.machine.must(f"{AGENT_FOLDER}/drbd connect luns 101", LONG_S)
        expect(secret in self.machine.must("drbdsetup show luns") and len(secret) > 32, "the kernel has DRBD's secret")
        expect(self.machine.must("stat -c %a /etc/drbd.d/luns.res").strip() == "600", "only root can read it")
        self.machine.script("""drbdadm disconnect luns
            sed -i 's/, "verify_partner": true//' /etc/hapair/hapair.json
            hapair prepare""")
        expect(secret in self.machine.must("cat /etc/drbd.d/luns.res"), "prepare keeps a secret that it did not choose")

    def disconnect(self):
        node = f"iscsiadm -m node -p {self.pool.address}"
        self.machine.must(f"{node} --logout", LONG_S)
        self.resources.parameters_of("target")["initiators"] = "none"
        self.resources.stop()
        self.resources.start()
        status, said = self.machine.run(f"{node} --login", LONG_S)
        expect(status != 0 and "authorization" in said, "a closed target refuses the client")
        self.resources.parameters_of("target")["initiators"] = "iqn.2026-01.lab:ALPHA"
        self.resources.reload("target")
        expect(self.machine.holds(f"{node} --login && {node} --logout"), "the case of an initiator's name is ignored")
        self.resources.stop()
        self.machine.script(f"{AGENT_FOLDER}/drbd remove luns 101")
        expect(self.machine.holds("test ! -e /etc/drbd.d/luns.res -a ! -e /sys/block/drbd101 && "
                                  "grep -qx /sbin/drbdadm /sys/module/drbd/parameters/usermode_helper"),
               "a removed resource leaves nothing behind")


class Nvme(Block):
    pool = Pool("fast", "alpha", "nvme", "disk", "10.9.2.104", "/dev/disk/by-id/virtio-volume",
                settings="serial=abab1508-0b5b-81bc-a5ac-651ba8a33f73")
    kernel_state = {
        "a subsystem": "ls /sys/kernel/config/nvmet/subsystems | grep -q .",
        "a port": f"ss -Hltn | grep -q {pool.address}:4420",
    }
    storage = (f"device:{pool.path}", f"device:{SECOND_NAMESPACE}")
    identities = ("uuid.abab1508-0b5b-81bc-a5ac-651ba8a33f73", "uuid.a129510c-b234-89e6-a211-e1bc4fb10606")

    def start(self):
        """Pools that use Debian's target agents have this one."""
        self.resources.resources.insert(
            0, {"name": "device", "type": "ocf:hapair:block-device", "parameters": {"device": self.pool.path}})
        super().start()

    def reload(self):
        self.resources.parameters_of("subsystem")["namespaces"].append(f"2 {SECOND_NAMESPACE}")
        self.resources.reload("subsystem")
        self.write_disk(1)

    def disconnect(self):
        self.machine.must("nvme disconnect-all", LONG_S)
        self.resources.parameters_of("subsystem")["hosts"] = "none"
        self.resources.reload("subsystem")
        expect(not self.machine.holds(self.connect_command), "a closed subsystem refuses the client")


CASES = {"nfs": Nfs, "iscsi": Iscsi, "nvme": Nvme}


def set_up(machine):
    """Returns the configuration, and by case the command for its client."""
    pools = [recipe.pool for recipe in CASES.values()]
    for pool in pools:
        machine.must(pool.creation(), LONG_S)
    told = json.loads(machine.must(
        "hapair init --json --pair lab --node alpha --partner beta --link 10.9.0.1=10.9.0.2 --fence /root/fence_lab "
        "--partner-fence /root/fence_lab " + " ".join(pool.option() for pool in pools), LONG_S))
    machine.must("hapair prepare", LONG_S)
    return read_config(machine), dict(zip(CASES, told["connect"]))


def scenario(lab, built, given):
    if not given.no_build:
        built(given.preset, "ccm/all", "agent/all")
    began = time.monotonic()
    machine = start_machine(lab, given.preset, given.release)
    show(f"the machine is up: {time.monotonic() - began:.0f} s")
    if not given.case and not given.release:
        check_file_system_errors(machine)
    config, connect_commands = set_up(machine)
    show(f"the pools are configured: {time.monotonic() - began:.0f} s")
    failed = []
    for case in given.case or CASES:
        try:
            if given.release:
                machine.use_agents("released")
            recipe = CASES[case](machine, config, connect_commands[case])
            recipe.run(upgrade=lambda: given.release and machine.use_agents("current"))
            if not given.release:
                recipe.check_grants()
            recipe.resources.show_times()
            show(f"{case} has passed: {time.monotonic() - began:.0f} s")
        except MachineError as error:
            failed.append(case)
            show(f"{case} has FAILED: {error}\n{machine.console()[-1500:]}")
    complaints = machine.run("dmesg | grep -A 12 -E 'WARNING: CPU|BUG:|protection fault'")[1]
    expect(not complaints, f"the kernel has logged no fault {complaints}".strip())
    expect(not failed, f"every recipe works {failed or ''}".strip())
    return 0
