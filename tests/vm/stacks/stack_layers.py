"""The kernel check and `hapair check` on multipath, md and LVM, over a disk with two paths."""

import json
import uuid

from driver import LONG_S, expect


def check_layers(server):
    def must(command):
        return server.must(f"{command} && udevadm settle", LONG_S)

    def holder(item, words, what):
        status, said = server.run(f"hapaird --check-storage {item} 2>&1", LONG_S)
        expect(status == (4 if words else 0) and words in said, f"{what} {said}".strip())

    def check(*resources):
        config = {"pair": "layers", "node": "alpha", "partner": "beta", "takeover": {"automatic": False},
                  "ccm": {"rails": [{"name": "shm", "fabric": "shm"}]},
                  "pools": [{"name": f"p{number}", "home": "alpha", "resources": [
                      {"name": "r", "type": f"ocf:heartbeat:{agent}", "parameters": parameters}]}
                      for number, (agent, parameters) in enumerate(resources)]}
        server.must(f"echo '{json.dumps(config)}' >/tmp/layers.json")
        return server.run("hapair --config /tmp/layers.json check --json 2>/dev/null", LONG_S)[1]

    def namespace(path):
        return "nvmet-namespace", {"nqn": "nqn.2026-01.org.example:a", "backing_path": path, "uuid": str(uuid.uuid4())}

    must("modprobe -a dm_multipath dm_service_time raid1 dm_thin_pool && "
         "modprobe scsi_debug add_host=2 vpd_use_hostno=0 dev_size_mb=64 && sleep 3")
    must("mkfs.ext4 -q /dev/sda && mount /dev/sdb /mnt")
    holder("device:/dev/sda", "/dev/sdb is mounted at /mnt", "a mount over another path is found:")
    must("umount /mnt && wipefs -aq /dev/sda && dmsetup create both --uuid mpath-both "
         "--table '0 131072 multipath 0 0 1 1 service-time 0 2 0 /dev/sda /dev/sdb'")
    holder("device:/dev/sda", "", "an unused multipath map holds nothing")
    must("mkfs.ext4 -qF /dev/mapper/both && mount /dev/mapper/both /mnt")
    holder("device:/dev/sda", "/dev/mapper/both is mounted", "a mounted map is found:")
    expect("give each its own" in check(namespace("/dev/sdb"), namespace("/dev/mapper/both")),
           "a path conflicts with its map")
    must("umount /mnt && wipefs -aq /dev/mapper/both && dmsetup remove --retry both && "
         "echo 1 >/sys/block/sdb/device/delete && "
         "mdadm --create /dev/md9 --run --level 1 --raid-devices 2 /dev/sda missing")
    holder("md:/dev/md9", "is assembled", "an assembled array is found:")
    must("mdadm --stop /dev/md9 && wipefs -aq /dev/sda")
    holder("md:/dev/md9", "", "a stopped array is free")
    must("vgcreate lay-ers /dev/sda && lvcreate --yes -L 16M -T lay-ers/pool -V 8M -n thin")
    holder("volumes:lay-ers", "is active", "an active volume is found:")
    holder("device:/dev/sda", "is active on one of its disks", "a thin pool on a disk is found:")
    must("vgchange --activate n lay-ers")
    holder("volumes:lay-ers", "", "an inactive group is free")
    expect("is a thin or VDO volume" in check(namespace("/dev/lay-ers/thin")), "check flags a thin volume")
    group = "LVM-activate", {"vgname": "lay-ers", "vg_access_mode": "system_id"}
    expect("give each its own" in check(group, namespace("/dev/sda")), "an inactive group conflicts with its disk")
    must("vgremove -ff --yes lay-ers && echo 1 >/sys/block/sda/device/delete")
