"""ZFS as it is used: child datasets, a snapshot, encryption, a full quota, and a shell that is left in a dataset."""

from driver import LONG_S, expect, wait
from vm.labs.stack_pair import Pool
from vm.stacks.stack_story import Story
from vm.stacks.stack_zfs_faults import check_zfs_faults
from vm.stacks.stack_zfs_volumes import check_old_volume_devices

TANK = Pool("tank", "alpha", "nfs", "zfs", "10.9.1.105")
MOUNTS = ("/mnt/tank-v3", "/mnt/tank-v4.2")


class ZfsStory(Story):
    def begin(self):
        super().begin()
        self.lab.on_servers(lambda server: server.must("echo 'a long passphrase' >/etc/tank.key; sync"))
        # ZFS unmounts a snapshot after 300 idle seconds, which one emulated boot may take.
        self.lab.on_servers(lambda server: server.must(
            "echo options zfs zfs_expire_snapshot=0 >/etc/modprobe.d/snapshots.conf && modprobe zfs && "
            "echo 0 >/sys/module/zfs/parameters/zfs_expire_snapshot && sync", LONG_S))
        self.alpha.must("zfs create tank/data/child && zfs create -o encryption=on -o keyformat=passphrase "
                        "-o pbkdf2iters=100000 -o keylocation=file:///etc/tank.key tank/data/secret && "
                        "chmod 777 /tank/data/* && echo old >/tank/data/child/file && "
                        "zfs snapshot tank/data/child@old && echo new >/tank/data/child/file", LONG_S)
        children = {"child": "/mnt/tank-v4.2/child", "secret": "/mnt/tank-v3/secret"}
        for name, folder in children.items():
            self.pair.writers[name] = (TANK, f"{folder}/{name}")
            self.pair.locked[name] = f"/tank/data/{name}/{name}"
        self.pair.start_writers(children)
        self.read_snapshot()

    def read_snapshot(self):
        for mount in MOUNTS:
            read = self.lab.client.run(f"cd {mount}/child && cat .zfs/snapshot/old/file file; cd /", LONG_S)[1]
            expect(read.split() == ["old", "new"], f"{mount} has a child dataset and its snapshot: {read.split()}")

    def move(self):
        self.alpha.must("systemd-run --unit shell -p WorkingDirectory=/tank/data/child --collect "
                        "sh -c 'trap \"\" TERM; while :; do sleep 1000; done'")
        super().move()
        expect(self.alpha.run("systemctl is-active shell")[0] != 0, "the shell in the dataset was ended")

    def wait_on(self, server, after):
        super().wait_on(server, after)
        self.read_snapshot()

    def check_events(self):
        """The writers have ended, so the dataset can be full now."""
        self.alpha.must("zfs snapshot tank/data@keeps-the-reserve && "
                        "zfs set quota=$(zfs get -Hpo value used tank/data) tank/data", LONG_S)
        self.beta.must("hapair pool move tank beta --wait", LONG_S)
        self.read_snapshot()
        wait("health says that the dataset is full",
             lambda: "was full at the start" in self.beta.run("hapair health")[1])
        super().check_events()

    def run(self):
        super().run()
        check_old_volume_devices(self.alpha)
        check_zfs_faults(self.alpha)
