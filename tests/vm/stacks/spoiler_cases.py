"""Ways to spoil a takeover. Those of one round are applied together, and do not hide each other's findings.

A comment names the public report on GitHub that a case comes from."""

from dataclasses import dataclass

DISK = "/dev/disk/by-id/virtio-"
DRIVER = "/sys/bus/virtio/drivers/virtio_blk"
AS_NOBODY = "setpriv --reuid=nobody --regid=nogroup --clear-groups"


@dataclass(frozen=True)
class Spoiler:
    name: str
    spoil: str
    undo: str = "true"  # for a reported one: the manual work that its next step describes, unless that is a command
    reported: str = ""  # what health must name as an obstacle; otherwise the pools must move despite it
    on_owner: bool = False


def hide_disk(name):
    return (f"basename $(readlink /sys/block/$(basename $(readlink {DISK}{name}))/device) >/run/{name}.slot; "
            f"cat /run/{name}.slot >{DRIVER}/unbind; udevadm settle")


def show_disk(name):
    return f"cat /run/{name}.slot >{DRIVER}/bind; udevadm settle"


def without_disk(name):
    return hide_disk(name), show_disk(name)


def without_file(path):
    return f"mv {path} {path}.away", f"mv {path}.away {path}"


def with_line(path, line):
    return f"cp {path} {path}.before; echo '{line}' >>{path}", f"mv {path}.before {path}"


def on_scratch_disk(number, commands, size="70M"):
    return (f"truncate -s {size} /root/scratch{number}; losetup /dev/loop{number} /root/scratch{number}; {commands}",
            f"losetup -d /dev/loop{number}; rm /root/scratch{number}")


def instead_of(name, number, commands="true", size="400M"):
    spoil, undo = on_scratch_disk(number, commands, size)
    return f"{hide_disk(name)}; {spoil}; ln -s /dev/loop{number} {DISK}{name}", \
        f"rm {DISK}{name}; {undo}; {show_disk(name)}"


def running(unit, command, survives=True):
    return (f"systemd-run --collect --unit {unit} {command}; sleep 3; systemctl is-active {unit}",
            f"systemctl is-active {unit}; systemctl stop {unit}" if survives else f"! systemctl is-active {unit}")


def listener(steps, port=3260):
    return f"python3 -c \"import socket, time; s = socket.socket(); s.bind(('', {port})); {steps}time.sleep(9000)\""


ROUNDS = (
    (
        # MichaIng/DietPi#907
        Spoiler("no module for the file system", "rmmod xfs; echo install xfs false >/etc/modprobe.d/no.conf",
                "rm /etc/modprobe.d/no.conf", "cannot load the file system xfs"),
        # ClusterLabs/resource-agents#1909
        Spoiler("a volume_list", *with_line("/etc/lvm/lvmlocal.conf", 'activation { volume_list = ["system"] }'),
                "volume_list does not allow files"),
        # heketi/heketi#775
        Spoiler("no thin_check", *without_file("/usr/sbin/thin_check"), "thin_check is not installed"),
        # open-iscsi/rtslib-fb#37
        Spoiler("no configfs", "umount /sys/kernel/config", reported="configfs is not mounted"),
        # CachyOS/CachyOS-PKGBUILDS#1388
        Spoiler("a missing library of Samba", *without_file("/usr/lib/x86_64-linux-gnu/libsmbconf.so.0"), "libsmbconf"),
        # nix-community/disko#921
        Spoiler("no ZFS key", *without_file("/etc/tank.key"), "/etc/tank.key does not exist"),
        Spoiler("no user statd", "sed -i s/^statd/other/ /etc/passwd", "sed -i s/^other/statd/ /etc/passwd",
                "no user statd"),
        Spoiler("a rootless container", *running("rootless", f"{AS_NOBODY} unshare -Urm sleep 9000"), on_owner=True),
        Spoiler("a chroot", "mkdir -p /srv/files/dev; mount --rbind /dev /srv/files/dev", "mountpoint /dev/pts",
                on_owner=True),
        Spoiler("an account's server on the port", *running("port", f"{AS_NOBODY} {listener('s.listen(); ')}", False)),
    ), (
        # lvmteam/lvm2#93
        Spoiler("two groups of one name", *on_scratch_disk(1, "vgcreate --devices /dev/loop1 files /dev/loop1"),
                "several volume groups are called files"),
        # longhorn/longhorn#1210
        Spoiler("a multipath map", "dmsetup create claim --uuid mpath-1 --table "
                f"'0 819200 multipath 0 0 1 1 round-robin 0 1 1 {DISK}office 1'",
                "dmsetup remove claim", "/dev/mapper/claim has claimed"),
        # nginx/unit#357
        Spoiler("no more namespaces", "sysctl user.max_uts_namespaces=0", "sysctl user.max_uts_namespaces=999",
                "cannot create the server's namespaces"),
        Spoiler("a missing vdev", *without_disk("vdev"), "a whole vdev or log device"),
        Spoiler("a read-only LUN", f"blockdev --setro {DISK}luns", f"blockdev --setrw {DISK}luns", "luns is read-only"),
        Spoiler("a smaller LUN", *instead_of("last", 2, size="100M"), "last is smaller than on the partner"),
        Spoiler("a dangling link", "rmdir /srv/files; ln -s /srv/gone/files /srv/files"),
        # ClusterLabs/resource-agents#2106
        Spoiler("ever new users", *running("spawner", f"{AS_NOBODY} sh -c 'while :; do "
                                           "(trap \"\" TERM; cd /srv/office; sleep 5) & sleep 0.2; done'"),
                on_owner=True),
        Spoiler("a container of root", *running("private", "unshare --mount sleep 9000"), on_owner=True),
        Spoiler("a client's active volume", f"blockdev --rereadpt {DISK}guest; udevadm settle; vgchange -ay guest; "
                "test -e /dev/guest/root"),
    ), (
        Spoiler("a file as the mount point", "rmdir /srv/files; touch /srv/files", "rm /srv/files",
                "/srv/files is not a folder"),
        Spoiler("an occupied mount point", "mount -t tmpfs none /srv/office", "umount /srv/office",
                "another file system is mounted on /srv/office"),
        Spoiler("read-only volumes",
                *with_line("/etc/lvm/lvmlocal.conf", 'activation { read_only_volume_list = ["files"] }'),
                "read_only_volume_list has files"),
        Spoiler("no mountd", *without_file("/usr/sbin/rpc.mountd"), "rpc.mountd is missing"),
        Spoiler("no modules of Samba", *without_file("/usr/lib/x86_64-linux-gnu/samba/vfs"), "not fully installed"),
        Spoiler("root's server on the port", *running("port", listener("s.listen(); ")), "has the TCP port 3260"),
        Spoiler("another block size", *instead_of("last", 2, "losetup --sector-size 4096 /dev/loop2"),
                "last has another block size"),
        Spoiler("a stale ZFS pool", *on_scratch_disk(3, "zpool create -m none -t old tank /dev/loop3; "
                                                     "zpool export old; "
                                                     "until ls /var/lib/hapair-zfs/*.stale; do sleep 1; done")),
        Spoiler("a mounted clone", f"mkfs.xfs -qf -m uuid=$(blkid -p -o value -s UUID {DISK}office) {DISK}spare; "
                f"mount {DISK}spare /mnt", "umount /mnt"),
        Spoiler("a shell in a dataset's copy",
                *running("shell", f"{AS_NOBODY} unshare -Urm --wd /tank/data sleep 9000", False), on_owner=True),
    ), (
        Spoiler("another file system", *instead_of("office", 4, "mkfs.xfs -q /dev/loop4"),
                "has another file system than the one that the partner serves"),
        Spoiler("an LVM filter", *with_line("/etc/lvm/lvmlocal.conf", 'devices { global_filter = ["r|.*|"] }'),
                "the volume group files is not visible"),
        Spoiler("a read-only vdev", f"blockdev --setro {DISK}vdev", f"blockdev --setrw {DISK}vdev", "1 is read-only"),
        Spoiler("no address on the client network", "ip -4 address save dev eth1 >/run/eth1; ip -4 address flush eth1",
                "ip address restore </run/eth1 || :", "no interface has a subnet"),
        # systemd/systemd#1741
        Spoiler("a stale line in fstab", "echo LABEL=gone /srv/office xfs noauto 0 0 >>/etc/fstab; "
                "systemctl daemon-reload", "sed -i /LABEL=gone/d /etc/fstab; systemctl daemon-reload"),
        Spoiler("an account's bound socket", *running("port", f"{AS_NOBODY} {listener('')}", False)),
        Spoiler("a client's array", f"blockdev --rereadpt {DISK}guest; udevadm settle; "
                f"mdadm --assemble --readonly --run /dev/md9 {DISK}guest-part2"),
    ),
)
