"""hapair's ZFS agent on a node that has kept the device of a volume from an earlier import."""

from driver import LONG_S, expect, show, wait

AGENT = "OCF_RESKEY_pool=kept OCF_RESKEY_importargs='-d /root/kept' /usr/lib/ocf/resource.d/hapair/ZFS"
VOLUME = "/dev/zvol/kept/volume"
OLD_DEVICE = "ls /proc/spl/kstat/zfs/kept/objset-*"


class ScratchVolume:
    """A frozen pool writes only its intent log, so its export leaves the disk as a crash does."""

    def __init__(self, server):
        self.server = server
        self.must("mkdir /root/kept && truncate -s 128M /root/kept/disk && "
                  "zpool create -o cachefile=none -m none kept /root/kept/disk && "
                  "zfs create -V 8M -o sync=always kept/volume && udevadm settle")
        self.write("first")

    def must(self, command):
        return self.server.must(command, LONG_S)

    def write(self, text):
        self.must(f"echo {text} | timeout 60 dd of={VOLUME} bs=4096 conv=sync,notrunc oflag=direct && udevadm settle")

    def start(self):
        self.must(f"{AGENT} start && {AGENT} monitor && udevadm settle")

    def export_and_keep_device(self):
        """The volume is open when the export removes the devices, and closed when it checks for users."""
        def kept():
            self.must("zpool list kept >/dev/null || zpool import -N -d /root/kept -o cachefile=none kept")
            self.must("udevadm settle")
            self.server.run(f"exec 3<{VOLUME}; zpool export kept 3<&- & "
                            "until grep -qs txg_wait /proc/$!/stack || ! kill -0 $!; do :; done; exec 3<&-; wait",
                            LONG_S)
            return self.server.run(f"sleep 1; ! zpool list kept && {OLD_DEVICE}")[0] == 0
        wait("an export keeps the volume's device", kept)

    def write_and_crash(self, text):
        self.write("earlier")
        self.must("zpool sync kept && zpool freeze kept")
        self.write(text)
        self.must("zpool export kept")
        expect(self.server.run(f"sleep 1; {OLD_DEVICE}")[0] != 0, "this export has removed the device")

    def expect_content(self, text, what):
        self.start()
        found = self.must(f"dd if={VOLUME} bs=4096 count=1 iflag=direct 2>/dev/null | tr -d '\\0'").strip()
        expect(found == text, f"{what} keeps an acknowledged write: {found}")

    def check_crash_of_this_node(self):
        self.export_and_keep_device()
        self.start()
        self.write_and_crash("second")
        self.expect_content("second", "a crash of the node with the old device")

    def check_crash_of_the_partner(self):
        self.write_and_crash("third")
        self.must("cp /root/kept/disk /root/crashed")
        self.export_and_keep_device()
        self.must("mv /root/crashed /root/kept/disk")
        self.expect_content("third", "a takeover by the node with the old device")
        self.write("last")


def check_old_volume_devices(server):
    version = server.must("cat /sys/module/zfs/version").split(".")
    if (int(version[0]), int(version[1])) >= (2, 3):
        show("this ZFS keeps no device after an export")
        return
    volume = ScratchVolume(server)
    volume.check_crash_of_this_node()
    volume.check_crash_of_the_partner()
    volume.must(f"{AGENT} stop && rm -r /root/kept")
