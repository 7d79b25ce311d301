"""The Debian packages on two fresh servers, from installation to purge, under client load."""

import re
import shlex
import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from driver import MachineError, expect, show, wait
from vm.labs import stack_lab
from vm.labs.debian import Root
from vm.labs.debian_machine import add_lab, make_initramfs
from vm.labs.kernel import ROOT, Kernel, quietly
from vm.labs.release import CHROOT, build_packages, dependencies_of, run_in_chroot

# The machines have no network, so the root also gets what the packages depend on, and nothing more.
BASE = ("systemd systemd-sysv udev dbus initramfs-tools busybox zstd openssh-server nfs-kernel-server xfsprogs "
        "python3").split()
POOLS = {"files": ("alpha", "10.9.1.100"), "homes": ("beta", "10.9.1.101")}
# The lab's values for those of Getting started.
EXAMPLE_VALUES = {"scsi-pool-a": "virtio-files", "pool-a": "files", r"10\.11\.0\.": "10.9.0.",
                  r"192\.0\.2\.10": POOLS["files"][1], r"192\.0\.2\.3": "10.9.1.3",
                  "'ipmi [^']*'": "fence_lab"}
LONG_S = 600
C_PROGRAM = '#include <hapair/hapair_ports.h>\nint main(void) { hapair_client_close(0); return 0; }\n'
CMAKE_PROJECT = """cmake_minimum_required(VERSION 3.25)
project(user C)
find_package(hapair 0.2 REQUIRED)
add_executable(user user.c)
target_link_libraries(user hapair::ports)
"""


class Server(stack_lab.Server):
    disks = tuple(POOLS)

    def own_files(self):
        return {f"{stack_lab.NETWORKS}/{port}.network": self.network_file("*", port).replace(
            "[Network]", f"PermanentMACAddress=52:54:00:0{port}:00:0{self.number}\n[Network]") for port in range(2)}

    def apt(self, words):
        return self.must(f"DEBIAN_FRONTEND=noninteractive apt-get --yes --no-install-recommends {words}", LONG_S)


def manual_step(words):
    """The only block of commands in Getting started that has these words."""
    blocks = re.findall(r"```sh\n(.*?)\n```", Path(ROOT, "docs/getting-started.md").read_text(), re.DOTALL)
    commands, = (block for block in blocks if words in block)
    for example, value in EXAMPLE_VALUES.items():
        commands = re.sub(example, value, commands)
    return commands


def as_next_build(package, folder, build):
    """The same package with a higher version and another build ID, which takes no second compilation."""
    with tempfile.TemporaryDirectory() as unpacked:
        quietly("dpkg-deb", "--raw-extract", str(package), unpacked)
        control = Path(unpacked, "DEBIAN/control")
        version = re.search(r"^Version: (.*)$", control.read_text(), re.MULTILINE)[1]
        control.write_text(control.read_text().replace(version, f"{version}.1"))
        Path(unpacked, "DEBIAN/md5sums").unlink()
        for program in Path(unpacked).glob("usr/*bin/*"):
            program.write_bytes(program.read_bytes().replace(build[-4:].encode() + b"\0", b"next\0"))
        Path(unpacked).chmod(0o755)
        quietly("dpkg-deb", "-Znone", "--build", unpacked, str(folder / package.name))


def check_development_package(packages):
    place = "/tmp/development"
    folder = CHROOT / place.lstrip("/")
    shutil.rmtree(folder, ignore_errors=True)
    for package in packages:
        if package.name.startswith("libhapair"):
            quietly("dpkg-deb", "--extract", str(package), str(folder))
    (folder / "user.c").write_text(C_PROGRAM)
    (folder / "CMakeLists.txt").write_text(CMAKE_PROJECT)
    libraries = "/" / next(folder.glob("usr/lib/*/pkgconfig")).parent.relative_to(CHROOT)
    run_in_chroot(f"""cd {place}; export PKG_CONFIG_PATH={libraries}/pkgconfig PKG_CONFIG_SYSROOT_DIR={place}
        cc -std=c11 -Wall -Werror user.c $(pkg-config --cflags --libs hapair-ports) -o user
        LD_LIBRARY_PATH={libraries} ./user
        cmake -B build -DCMAKE_PREFIX_PATH={place}/usr; cmake --build build; build/user""")
    show("a C program builds against the -dev package with pkg-config and with CMake, and runs")


class Story:
    def __init__(self, lab):
        self.folder = Path(lab.folder)
        self.kernel = Kernel()
        self.alpha, self.beta = Server(lab.folder, "alpha"), Server(lab.folder, "beta")
        self.both = (self.alpha, self.beta)
        self.client = stack_lab.Client(lab.folder, "client")
        self.loaded = []  # the pools that the client writes to
        lab.machines = dict(zip(stack_lab.NAMES, (*self.both, self.client)))

    def on_both(self, work):
        with ThreadPoolExecutor() as pool:
            return list(pool.map(work, self.both))

    def last_result(self, pool):
        """The words of "ok COUNT SECONDS", "verified COUNT LOST" or "error TEXT"."""
        words = self.client.run(f"tail -n 1 /root/load/{pool} 2>/dev/null")[1].split() or ["ok", "0"]
        if words[0] == "error":
            raise MachineError(f"the client of {pool} failed: {words}")
        return words

    def wait_served(self, server=None):
        """Each pool by `server`, or else at home."""
        for pool in self.loaded:
            owner = server or getattr(self, POOLS[pool][0])
            wait(f"{owner.node} serves {pool}", lambda: pool in owner.serves())
            before = int(self.last_result(pool)[1])
            wait(f"the client writes to {pool}", lambda: int(self.last_result(pool)[1]) > before + 3)

    def prepare(self, packages):
        changelog = (CHROOT / "src/build/packages/source/debian/changelog").read_text()
        self.build = re.search(r"Build (\w+)\.", changelog)[1]
        (self.folder / "next").mkdir()
        for package in packages:
            as_next_build(package, self.folder / "next", self.build)
        quietly("truncate", "--size=320M", str(self.folder / "files.img"))
        quietly("mke2fs", "-q", "-t", "ext4", str(self.folder / "homes.img"), "64M")
        root = Root(str(self.folder / "root"), self.kernel, BASE + dependencies_of(packages))
        add_lab(root, self.alpha)
        root.install_modules(*"ext4 xfs crc32c_generic virtio_blk nfsv4 ipvlan veth bridge tcp_diag".split())
        for package in packages:
            root.write(f"/root/first/{package.name}", package.read_bytes())
        shutil.copytree(self.folder / "next", root.path("/root/next"))
        shutil.move(root.path("/usr/bin/fence_lab"), root.path("/usr/sbin/fence_lab"))
        shutil.copy(Path(ROOT, "tests/vm/guest/fsync_load"), root.path("/root"))
        root.write("/etc/hosts", "127.0.0.1 localhost\n10.9.0.1 alpha\n10.9.0.2 beta\n")
        root.write("/etc/resolv.conf", "")
        stack_lab.trust_ssh(root)
        stack_lab.enable_network(root)
        root.write("/etc/initramfs-tools/conf.d/private", "UMASK=0077\n")
        make_initramfs(root, str(self.folder / "initramfs"), "initramfs-tools")
        for machine in (*self.both, self.client):
            root.write("/etc/hostname", f"{machine.node}\n")
            for name, text in machine.own_files().items():
                root.write(name, text)
            root.make_disk(machine.path("disk"))
        shutil.rmtree(root.folder)
        quietly("cp", "--sparse=always", self.beta.path("disk"), self.beta.path("fresh"))

    def boot(self, *servers):
        # Not in a worker thread: a machine ends with the thread that started it.
        for server in servers:
            server.boot(self.kernel, "../initramfs")
        for server in servers:
            server.wait_multi_user()

    def daemons(self, server):
        return server.run("systemctl is-active ccmd hapaird hapair-dashboard")[1].split()

    def follow(self, machine, words):
        commands = manual_step(words)
        said = machine.must(f"sh -ec {shlex.quote(commands)}", LONG_S)
        show(f"{machine.node}# {commands}\n{said}")
        return said

    def load(self, pool, mount_point):
        self.client.must(f"systemd-run /root/fsync_load {pool}={mount_point}/test/blocks", LONG_S)
        self.loaded.append(pool)
        self.wait_served()

    def install(self):
        self.boot(*self.both, self.client)
        self.on_both(lambda server: server.apt("install /root/first/*.deb"))
        self.alpha.must("systemctl start ccmd hapaird")
        expect(self.on_both(self.daemons) == [["inactive"] * 3] * 2, "nothing runs on a node without a configuration")
        self.follow(self.alpha, "mkfs.xfs")
        expect("HEALTH OK" in self.follow(self.alpha, "hapair init --apply"), "one command has set up both nodes")
        self.follow(self.alpha, "install -d")
        self.follow(self.client, "mount -t nfs")
        self.client.must(f"systemd-run --unit manual sh -c {shlex.quote(manual_step('while date'))}")
        self.expect_manual_writes()
        expect(not self.alpha.ask("apply")["changed"], "a second apply changes nothing")
        self.alpha.must(f"""sed -i 's/"ccm": *{{/{stack_lab.SLOWER_HEARTBEATS}/' /etc/hapair/hapair.json""")
        show(self.alpha.must("hapair apply", LONG_S))
        self.load("files", "/mnt")

    def expect_manual_writes(self):
        def lines():
            self.client.must("systemctl is-active manual")
            return int(self.client.must("cat /mnt/test/log 2>/dev/null | wc -l", LONG_S))
        before = lines()
        wait("the loop of Getting started writes", lambda: lines() > before + 1)
        show("the loop of Getting started writes, and has seen no error")

    def add_pool(self):
        before = self.stops()
        home, address = POOLS["homes"]
        said = self.beta.must(f"hapair pool add name=homes,home={home},device=/dev/disk/by-id/virtio-homes,"
                              f"directory=/srv/homes,fstype=ext4,ip={address}/24,service=nfs,clients=10.9.1.3", LONG_S)
        show(said)
        wait("beta serves the new pool", lambda: "homes" in self.beta.serves())
        self.beta.must("install -d -o nobody /srv/homes/test")
        self.client.must(f"mount -t nfs {address}:/srv/homes /media", LONG_S)
        self.load("homes", "/media")
        expect("initramfs" not in said and self.stops() == before,
               "the new pool stopped nothing, and needed no new initramfs")

    def fail(self, victim, survivor):
        wait("the pair is ready", lambda: survivor.ask("health").get("level") == "ok")
        victim.fault("power-off")
        survivor.must("echo off >/tmp/partner-power")
        self.wait_served(survivor)
        expect(survivor.events("permit")[-1]["fields"]["permit"] == "fenced", f"{survivor.node} took over on proof")

    def fail_and_return(self, victim, survivor):
        self.fail(victim, survivor)
        survivor.must("echo on >/tmp/partner-power")
        self.boot(victim)
        self.wait_served()

    def replace_beta(self):
        self.fail(self.beta, self.alpha)
        shutil.move(self.beta.path("fresh"), self.beta.path("disk"))
        self.beta.naming = "net.ifnames=1"
        self.alpha.must("echo on >/tmp/partner-power")
        self.boot(self.beta)
        self.beta.apt("install /root/first/*.deb")
        before = [event for event in self.alpha.events("resource-stopped") if event["pool"] == "files"]
        show(self.alpha.must("hapair join", LONG_S))
        self.wait_served()
        expect(self.stops("files") == before, "a fresh server joined with one command, and got its pool back")

    def stops(self, pool=None):
        return [
            event for server in self.both for event in server.events("resource-stopped")
            if pool in (None, event["pool"])
        ]

    def disturbances(self):
        kinds = ("fence-started", "resource-stopped", "resource-started", "permit")
        return [server.events(kind) for server in self.both for kind in kinds]

    def upgrade(self):
        for server, partner in (self.both, reversed(self.both)):
            said = server.apt("install /root/next/*.deb")
            expect("no pool was stopped" in said, f"the upgrade restarted {server.node}'s daemons")
            status = server.ask("status")
            seen = partner.ask("status")["partner_status"]
            versions = {status["build"], status["ccm"]["version"], seen["version"]}
            expect(all(version.endswith("next") for version in versions),
                   f"{server.node} runs the new build: {versions}")
            self.wait_served()

    def rotate_key(self):
        before = self.alpha.ask("key status")["fingerprint"]
        self.alpha.must("hapair key rotate", LONG_S)
        after = {server.ask("key status")["fingerprint"] for server in self.both}
        expect(len(after) == 1 and before not in after, "both nodes have the same new key")
        for server in self.both:
            wait("the nodes are connected",
                 lambda: server.ask("status")["partner_status"]["verdict"] == "alive")
        self.wait_served()

    def purge(self):
        self.beta.apt("purge 'hapair*' 'libhapair*'")
        self.wait_served(self.alpha)
        expect(self.alpha.events("permit")[-1]["fields"]["permit"] == "released", "beta handed its pool over")
        self.expect_manual_writes()
        self.client.must("systemctl stop manual; touch /root/stop")
        for pool in POOLS:
            wait("the client has read everything back", lambda: self.last_result(pool)[0] == "verified")
            _, count, lost = self.last_result(pool)
            expect(lost == "0", f"{pool}: {count} writes were acknowledged, and {lost} are lost")
        expect(not self.alpha.events("fence-started"), "alpha never had to switch beta off")
        self.alpha.apt("purge 'hapair*' 'libhapair*'")
        for server in self.both:
            server.must("test -s /etc/hapair/pair.key -a -s /var/lib/hapair/state -a ! -e /usr/sbin/hapaird")
            expect("active" not in self.daemons(server) and server.run("mountpoint /srv/files")[0] != 0,
                   f"the purge stopped everything on {server.node}, and kept the key and the state")


def scenario(lab):
    packages = build_packages()
    check_development_package(packages)
    story = Story(lab)
    story.prepare(packages)
    try:
        story.install()
        story.add_pool()
        story.replace_beta()
        story.fail_and_return(story.alpha, story.beta)
        story.fail_and_return(story.beta, story.alpha)
        before = story.disturbances()
        story.upgrade()
        story.rotate_key()
        expect(story.disturbances() == before, "the upgrade and the rotation fenced and stopped nothing")
        expect(not story.beta.events("fence-started"), "beta never fenced alpha")
        story.purge()
    except MachineError:
        for server in filter(Server.pid, story.both):
            show(server.run("hapair status; journalctl -b --no-pager -n 50 -u ccmd -u hapaird")[1])
        raise
    return 0
