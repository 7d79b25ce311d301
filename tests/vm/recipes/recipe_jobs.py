"""What a killed backup leaves behind on LVM must not keep the pool from stopping."""

from driver import LONG_S, expect


def check_killed_backup(machine, resources):
    resources.act("start", resources.resources[:3])
    machine.script("""lvcreate --yes --snapshot --size 8m --name backup files/data
        lvcreate --yes --snapshot --size 4m --addtag hapair-temporary --name scratch files/data
        mkdir -p '/mnt/the snapshot' /run/hapair-jobs
        mount -o ro,nouuid,norecovery /dev/files/backup '/mnt/the snapshot'
        (cd '/mnt/the snapshot'; exec sleep 1000) >/dev/null 2>&1 &
        dmsetup suspend files-data
        ln -s backup.service /run/hapair-jobs/files.backup.running""")
    job = {"name": "backup", "type": "ocf:hapair:systemd-timer",
           "parameters": {"timer": "backup.timer", "groups": "files", "mounts": "/srv/files"}}
    resources.act("stop", [job])
    expect(not machine.holds("grep -q 1 /sys/block/dm-*/dm/suspended"), "the job's stop has resumed the volume")
    machine.must("touch /srv/files/after-backup", LONG_S)
    resources.stop()
    expect(not machine.holds("grep -q ^files- /sys/block/dm-*/dm/name"), "the group stops despite a mounted snapshot")
    resources.act("start", resources.resources[:3])
    expect(machine.must("lvs --noheadings -o lv_name files 2>/dev/null", LONG_S).split() == ["backup", "data"]
           and machine.holds("test -e /srv/files/after-backup"), "a start removes only the temporary snapshot")
    resources.stop()
