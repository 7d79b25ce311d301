"""hapair's LVM agent on a mirror that loses a disk. A change of the host name stands for a move to the other node."""

from driver import LONG_S, expect
from vm.stacks.late_disks import start_before_disks

SHORT_WAIT = "OCF_RESKEY_CRM_meta_timeout=6000"


def check_mirror(server):
    def must(command):
        return server.must(f"{command} && udevadm settle", LONG_S)

    def call(node, action, more=""):
        return (f"unshare --uts sh -c 'hostname {node}; exec env OCF_RESKEY_vgname=mirror {more} "
                "OCF_RESKEY_vg_access_mode=system_id OCF_RESKEY_CRM_meta_interval=10000 "
                f"/usr/lib/ocf/resource.d/hapair/LVM-activate {action}'")

    def act(node, action, more=""):
        return server.run(call(node, action, more), LONG_S)

    def connect(*legs):
        tables = [f"linear /dev/loop{leg} 0" if leg in legs else "error" for leg in (5, 6)]
        must(" && ".join(f"dmsetup load leg{leg} --table '0 49152 {table}' && dmsetup resume leg{leg}"
                         for leg, table in zip((5, 6), tables)))

    must("modprobe -a loop dm_raid raid1 && for n in 5 6; do truncate -s 24M /tmp/leg$n && "
         "losetup /dev/loop$n /tmp/leg$n && dmsetup create leg$n --table \"0 49152 linear /dev/loop$n 0\"; done && "
         "cp /etc/lvm/lvm.conf /root && sed -i 's/^devices {/&\\nglobal_filter = [\"r|loop|\"]/' /etc/lvm/lvm.conf && "
         "vgcreate --setautoactivation n mirror /dev/mapper/leg5 /dev/mapper/leg6 && "
         "lvcreate --yes --type raid1 --nosync -L 8M -n data mirror && vgchange --activate n mirror")
    must("vgchange --activate y mirror")
    connect(5)
    must("dd if=/dev/zero of=/dev/mirror/data bs=4096 count=1 conv=fsync oflag=direct")
    expect(act("one", "stop")[0] == 0 and "hapair" not in must("vgs -o tags mirror"),
           "the stop of a group that was activated by hand writes no metadata")
    connect(5, 6)
    must("lvremove --yes mirror && lvcreate --yes --type raid1 --nosync -L 8M -n data mirror && "
         "vgchange --activate n mirror")
    connect(6)
    status, said = act("one", "start", SHORT_WAIT)
    expect(status == 1 and "may have newer data" in said, f"half a mirror does not start without evidence: {said}")
    must("lvm lvs --foreign --nohints --all mirror")  # a missing disk alone does not make it fail
    must("""mkdir /root/broken && printf '#!/bin/sh\\n[ $1 != lvs ] && exec /sbin/lvm "$@"' >/root/broken/lvm && """
         "chmod +x /root/broken/lvm")
    status, said = act("one", "start", f"{SHORT_WAIT} PATH=/root/broken:$PATH")
    expect(status == 1 and "may have newer data" in said, f"nor does it start if lvs fails: {said}")
    connect()
    status, said = act("one", "start", SHORT_WAIT)
    expect(status == 1 and "is not visible" in said, f"a start without disks gives up: {said}")
    for legs in ((), (5,)):
        expect(act("one", "stop")[0] == 0, "the mirror is stopped")
        connect(*legs)
        start_before_disks(server, call("one", "start"), 49152)
    expect([act("one", action)[0] for action in ("start", "monitor")] == [0, 0], "the whole mirror starts")
    connect(5)
    must("echo newest | dd of=/dev/mirror/data bs=4096 conv=sync,fsync oflag=direct")
    status, said = act("one", "monitor")
    expect(status == 190 and "has failed" in said, f"the monitor reports the lost disk: {said}")
    expect(act("one", "stop")[0] == 0, "the degraded mirror stops")
    connect(6)
    expect(act("two", "start", SHORT_WAIT)[0] == 1, "the old half of the mirror does not start")
    connect(5)
    status, said = act("two", "start")
    expect(status == 0 and "newest" in must("head -c 6 /dev/mirror/data"), f"the current half starts elsewhere {said}")
    expect([act("two", action)[0] for action in ("monitor", "stop", "monitor")] == [190, 0, 7], "and stops there")
    must("dmsetup remove --retry leg5 leg6 && losetup --detach /dev/loop5 /dev/loop6 && cp /root/lvm.conf /etc/lvm")
