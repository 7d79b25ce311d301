"""A single NFS server becomes a pair by the commands of docs/from-one-server.md. Its client keeps its files."""

from driver import LONG_S, expect, wait
from harness.guide import blocks_of
from vm.admin.guide_commands import SLOW_DOWN, Reader
from vm.labs.failure_lab import ReplicatingServer
from vm.labs.site_lab import SiteLab
from vm.labs.stack_pair import Pool

POOL = "pool-a"
FOLDER = "/srv/pool-a"
OLD_ADDRESS = "10.9.1.1"
OLD_FILES = ("/etc/fstab", "/etc/exports")
# The answers must come from the server, not from the client's cache.
LIST_FILES = ("sync; echo 3 >/proc/sys/vm/drop_caches; "
              "find /mnt/home -type f -exec sha256sum {} + -exec stat -c '%n %i %u %g %a %Y' {} + | sort")


class ServerWithNfs(ReplicatingServer):
    def boot_words(self, fabric):
        return super().boot_words(fabric).replace(" systemd.mask=nfs-server.service", "")


class ConversionLab(SiteLab):
    server_class = ServerWithNfs


class Conversion:
    def __init__(self, lab, disks):
        self.lab, self.disk = lab, disks[POOL]
        self.alpha, self.beta, self.client = lab.alpha, lab.beta, lab.client
        self.reader = Reader(lab, disks)
        self.files = ""

    def uuid(self):
        return self.alpha.must(f"blkid -p -s UUID -o value {self.disk}", LONG_S).strip()

    def set_up_single_server(self):
        self.alpha.must(f"mkfs.xfs -q {self.disk} && udevadm trigger --settle {self.disk}", LONG_S)
        self.alpha.must(f"mkdir -p /etc/hapair {FOLDER} && "
                        f"echo 'UUID={self.uuid()} {FOLDER} xfs _netdev 0 0' >>/etc/fstab && "
                        f"echo '{FOLDER} *(rw,sync,no_subtree_check)' >>/etc/exports && systemctl daemon-reload && "
                        f"mount {FOLDER} && install -d -m 777 {FOLDER}/home && systemctl restart nfs-server", LONG_S)
        self.client.must(f"mount -t nfs {OLD_ADDRESS}:{FOLDER} /mnt", LONG_S)
        self.write_files("single")

    def write_files(self, name):
        self.client.must(f"mkdir /mnt/home/{name} && for n in 1 2 3; do "
                         f"head -c ${{n}}00000 /dev/urandom >/mnt/home/{name}/$n || break; done", LONG_S)
        self.files = self.client.must(LIST_FILES, LONG_S)
        expect(self.files.count(f"/mnt/home/{name}/") == 6, f"the client has written the folder {name}")

    def expect_files(self, when):
        expect(self.client.must(LIST_FILES, LONG_S) == self.files, f"the client has the same files {when}")

    def expect_refusals(self):
        for command in ("hapair check", "hapair apply"):
            status, said = self.alpha.run(command, LONG_S)
            expect(status != 0 and all(file in said for file in OLD_FILES), f"{command} refuses the old lines:\n{said}")

    def follow_guide(self):
        for line in "\n".join(blocks_of("from-one-server")).splitlines():
            self.reader.type(line)
            if line.startswith("hapair init"):
                self.alpha.must(SLOW_DOWN)
                self.expect_refusals()
            elif line == "hapair prepare --dry-run":
                self.expect_files("before the old server stops")
            elif line == "hapair apply":
                self.reader.wait_healthy()
        self.expect_files("after a move")
        self.reader.wait_healthy()

    def expect_old_export_gone(self):
        expect(FOLDER not in self.alpha.must("exportfs -v"), "alpha's own NFS server does not export the pool")
        status, _ = self.client.run(f"mkdir -p /old && mount -t nfs -o retry=0 {OLD_ADDRESS}:{FOLDER} /old", LONG_S)
        expect(status != 0, "the client cannot mount the old address")

    def boot_old_server_beside_owner(self):
        self.beta.hapair("disable giveback --reason test")
        self.alpha.must("sync")
        self.alpha.fault("power-off")
        wait("beta serves the pool", lambda: POOL in self.beta.serves())
        self.expect_files("after alpha has lost power")
        self.lab.switch_on(self.alpha)
        wait("alpha is back", lambda: self.beta.ask("status").get("partner_status", {}).get("verdict") == "alive")
        expect(FOLDER not in self.alpha.must("cat /proc/mounts"), "alpha's boot has not mounted the pool")
        self.beta.hapair("enable giveback")
        self.reader.wait_healthy()

    def run(self):
        self.set_up_single_server()
        uuid = self.uuid()
        old = {file: self.alpha.must(f"cat {file}") for file in OLD_FILES}
        self.follow_guide()
        for file, text in old.items():
            expect(self.alpha.must(f"cat {file}.before-hapair") == text, f"{file} has a backup")
        self.expect_old_export_gone()
        self.write_files("pair")
        self.boot_old_server_beside_owner()
        self.expect_files("after the giveback")
        expect(self.uuid() == uuid, "the file system is the old one")


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    with ConversionLab(lab.folder, [Pool(POOL, "alpha", "nfs", "disk", "")]) as site:
        Conversion(site, site.set_up(given.preset)).run()
    return 0
