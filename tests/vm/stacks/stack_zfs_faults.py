"""hapair's ZFS agent on a mirror that is being backed up, loses a disk, and then loses both. Also ZFS under SMB."""

import json

from driver import LONG_S, expect, wait
from vm.stacks.late_disks import start_before_disks

FAILED, NOT_RUNNING, DEGRADED = 1, 7, 190
AGENT = "OCF_RESKEY_pool=extra OCF_RESKEY_importargs='-d /dev/mapper' /usr/lib/ocf/resource.d/hapair/ZFS"


class ScratchMirror:
    def __init__(self, server):
        self.server = server
        self.must("modprobe -a loop dm_mod && for n in 5 6; do truncate -s 80M /root/leg$n && losetup /dev/loop$n "
                  "/root/leg$n && dmsetup create leg$n --table \"0 163840 linear /dev/loop$n 0\"; done && "
                  "udevadm settle && zpool create -o cachefile=none extra mirror /dev/mapper/leg5 /dev/mapper/leg6 && "
                  "head -c 4M /dev/urandom >/extra/file && zfs snapshot extra@backup")

    def must(self, command):
        return self.server.must(command, LONG_S)

    def act(self, action):
        return self.server.run(f"{AGENT} {action}", LONG_S)

    def codes(self, *actions):
        return [self.act(action)[0] for action in actions]

    def connect(self, *legs):
        for leg in (5, 6):
            table = f"linear /dev/loop{leg} 0" if leg in legs else "error"
            self.must(f"dmsetup load leg{leg} --table '0 163840 {table}' && dmsetup resume --nolockfs leg{leg}")

    def wait_state(self, state):
        self.must("(head -c 1M /dev/urandom >/extra/new; zpool sync extra) >/dev/null 2>&1 & true")
        wait(f"the pool is {state}", lambda: state in self.must("cat /proc/spl/kstat/zfs/extra/state"), 120)

    def check_smb(self):
        resources = [{"name": "zfs", "type": "ocf:hapair:ZFS", "parameters": {"pool": "extra"}},
                     {"name": "smb", "type": "ocf:hapair:smb-server",
                      "parameters": {"directory": "/extra", "name": "a", "netns": "a", "shares": "a"}}]
        config = {"pair": "extra", "node": "alpha", "partner": "beta", "takeover": {"automatic": False},
                  "ccm": {"rails": [{"name": "shm", "fabric": "shm"}]},
                  "pools": [{"name": "extra", "home": "alpha", "resources": resources}]}
        self.must(f"echo '{json.dumps(config)}' >/tmp/extra.json && hapair --config /tmp/extra.json prepare")
        found = self.must("zfs get -H -o value sync,acltype extra").split()
        expect(found == ["always", "posix"], f"prepare makes an SMB dataset durable, and lets it store ACLs: {found}")

    def check_backup(self):
        self.must("systemd-run --unit backup sh -c 'zfs send extra@backup | sleep 1000'")
        wait("the send waits for its reader", lambda: self.server.run(
            "grep -qs pipe /proc/$(pgrep -f '^zfs send')/task/*/stack")[0] == 0, 60)
        expect(self.codes("stop", "monitor", "start") == [0, NOT_RUNNING, 0], "a stop ends a running send")

    def check_leftover_statistics(self):
        """An export that races with udev leaves a volume's statistics behind. This imitates that result."""
        check = "hapaird --check-storage zfs-pool:extra"
        expect("is imported" in self.server.run(check)[1], "an imported pool is in use")
        self.must("unshare --mount sh -ec 'mount -t tmpfs none /proc/spl/kstat/zfs; mkdir /proc/spl/kstat/zfs/extra; "
                  f"touch /proc/spl/kstat/zfs/extra/objset-0x101; {check}'")

    def check_export_during_check(self):
        """The pool is exported just before the readiness check asks zpool for its disks."""
        self.must("blockdev --flushbufs /dev/loop5 /dev/loop6")  # device-mapper writes past their cache
        wrapper = "/usr/local/sbin/zpool"
        self.must(f"""printf '#!/bin/sh\\n/sbin/zpool export extra; exec /sbin/zpool "$@"' >{wrapper}""")
        said = self.must(f"chmod +x {wrapper} && hapaird --check-readiness zfs:extra: && rm {wrapper}")
        expect({line.split()[0] for line in said.splitlines()} == {"reading"}, f"its disks are found: {said}")
        expect(self.codes("monitor", "start") == [NOT_RUNNING, 0], "the pool was exported")

    def check_late_disks(self):
        self.must(f"{AGENT} stop")
        self.connect()
        status, said = self.server.run(f"OCF_RESKEY_CRM_meta_timeout=6000 {AGENT} start", LONG_S)
        expect(status == FAILED and "no such pool" in said, f"a start without disks gives up: {said}")
        start_before_disks(self.server, f"{AGENT} start", 163840)
        expect(self.codes("monitor") == [0], "the pool has both of its disks")

    def check_lost_disks(self):
        self.connect(5)
        self.wait_state("DEGRADED")
        expect(self.codes("monitor", "stop", "start", "monitor") == [DEGRADED, 0, 0, DEGRADED],
               "a degraded pool warns, stops and starts")
        self.connect()
        self.wait_state("SUSPENDED")
        for action in ("monitor", "stop"):
            status, said = self.act(action)
            expect(status == FAILED and "suspended" in said.lower(), f"the {action} of a suspended pool fails: {said}")


def check_zfs_faults(server):
    """Leaves a suspended pool behind."""
    mirror = ScratchMirror(server)
    mirror.check_smb()
    mirror.check_backup()
    mirror.check_leftover_statistics()
    mirror.check_export_during_check()
    mirror.check_late_disks()
    mirror.check_lost_disks()
