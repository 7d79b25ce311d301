"""The Debian packages on two fresh machines, from installation to purge, under client load."""

import json
import re
import shutil
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from debian import Root
from debian_machine import DebianMachine, add_lab, make_initramfs
from early_boot import show
from kernel import ROOT, Kernel, output, quietly
from machine import NODES, MachineError

# The machines have no network, so the root also gets what the packages depend on, and nothing more.
BASE = "systemd systemd-sysv udev dbus initramfs-tools busybox zstd openssh-server".split()
SERVICE_ADDRESS = "10.9.1.100"
LOG = "/srv/pool/data/log"
LONG_S = 600
# The only change to what hapair init writes. At the default 10 ms, heartbeats take all of an emulated processor.
SLOWER_HEARTBEATS = '"heartbeat": {"floor_ms": 300}, "ccm": {"pace_ms": 50,'
C_PROGRAM = '#include <hapair/hapair_ports.h>\nint main(void) { hapair_client_close(0); return 0; }\n'
CMAKE_PROJECT = """cmake_minimum_required(VERSION 3.25)
project(user C)
find_package(hapair 0.2 REQUIRED)
add_executable(user user.c)
target_link_libraries(user hapair::ports)
"""


class Server(DebianMachine):
    def more_hardware(self):
        return [*super().more_hardware(), "-drive", f"file={self.lab}/pool.img,format=raw,if=virtio,file.locking=off"]

    def hapair(self, words):
        status, shown = self.run(f"hapair {words} --json 2>/dev/null")
        return [json.loads(line) for line in shown.splitlines()] if status == 0 else [{}]

    def status(self):
        return self.hapair("status")[0]

    def events(self, kind):
        return [event for event in self.hapair("events --last 1000") if event.get("kind") == kind]

    def apt(self, words):
        return self.must(f"DEBIAN_FRONTEND=noninteractive apt-get --yes --no-install-recommends {words}", LONG_S)


def expect(holds, sentence):
    if not holds:
        raise MachineError(f"not as expected: {sentence}")
    show(f"as expected: {sentence}")


def dependencies_of(packages):
    fields = ",".join(output("dpkg-deb", "--field", package, "Depends") for package in packages)
    return sorted({name for part in fields.split(",") if "hapair" not in (name := part.split()[0])})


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


def check_development_package(packages, folder):
    for package in packages:
        if package.name.startswith("libhapair"):
            quietly("dpkg-deb", "--extract", str(package), str(folder))
    (folder / "user.c").write_text(C_PROGRAM)
    (folder / "CMakeLists.txt").write_text(CMAKE_PROJECT)
    libraries = next(folder.glob("usr/lib/*/pkgconfig")).parent
    quietly("sh", "-ec", f"""export PKG_CONFIG_PATH={libraries}/pkgconfig PKG_CONFIG_SYSROOT_DIR={folder}
        cc -std=c11 -Wall -Werror user.c $(pkg-config --cflags --libs hapair-ports) -o user
        LD_LIBRARY_PATH={libraries} ./user
        cmake -B build -DCMAKE_PREFIX_PATH={folder}/usr; cmake --build build; build/user""", cwd=folder)
    show("a C program builds against the -dev package with pkg-config and with CMake, and runs")


class Story:
    def __init__(self, lab):
        self.folder = Path(lab.folder)
        self.kernel = Kernel()
        self.alpha, self.beta = Server(lab.folder, "alpha"), Server(lab.folder, "beta")
        self.both = (self.alpha, self.beta)
        lab.machines = dict(zip(NODES, self.both))

    def on_both(self, work):
        with ThreadPoolExecutor() as pool:
            return list(pool.map(work, self.both))

    def wait(self, what, condition):
        until = time.monotonic() + LONG_S / 2
        while not condition():
            if time.monotonic() > until:
                raise MachineError(f"timed out waiting until {what}")
            time.sleep(1)

    def acknowledged(self):
        return self.alpha.run("cat /root/acknowledged 2>/dev/null")[1].split()

    def wait_served(self, server, client=True):
        self.wait(f"{server.node} serves", lambda: server.status().get("pools", [{}])[0].get("state") == "serving")
        if client:
            before = len(self.acknowledged())
            self.wait("the client writes", lambda: len(self.acknowledged()) > before + 3)

    def prepare(self, packages):
        changelog = Path(ROOT, "build/packages/source/debian/changelog").read_text()
        self.build = re.search(r"Build (\w+)\.", changelog)[1]
        (self.folder / "next").mkdir()
        for package in packages:
            as_next_build(package, self.folder / "next", self.build)
        (self.folder / "content/data").mkdir(parents=True)
        quietly("mke2fs", "-q", "-t", "ext4", "-d", str(self.folder / "content"), str(self.folder / "pool.img"), "32M")
        quietly("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(self.folder / "ssh"))
        for server in self.both:
            root = Root(server.path("root"), self.kernel, BASE + dependencies_of(packages))
            add_lab(root, server)
            root.install_modules("ext4", "virtio_blk")
            for package in packages:
                root.write(f"/root/first/{package.name}", package.read_bytes())
            shutil.copytree(self.folder / "next", root.path("/root/next"))
            shutil.move(root.path("/usr/bin/fence_lab"), root.path("/usr/sbin/fence_lab"))
            shutil.copy(Path(ROOT, "tests/vm/guest/write_log"), root.path("/root"))
            for link in range(2):
                root.write(f"/etc/systemd/network/{link}.network",
                           f"[Match]\nName=eth{link}\n[Network]\nAddress=10.9.{link}.{server.number}/24\n"
                           "LinkLocalAddressing=no\n")
            root.write("/etc/hosts", "127.0.0.1 localhost\n10.9.1.1 alpha\n10.9.1.2 beta\n")
            root.write("/root/.ssh/id_ed25519", (self.folder / "ssh").read_bytes(), 0o600)
            root.write("/root/.ssh/authorized_keys", (self.folder / "ssh.pub").read_bytes(), 0o600)
            root.write("/root/.ssh/config", "StrictHostKeyChecking no\nLogLevel ERROR\n")
            root.run("systemctl", "enable", "systemd-networkd")
            root.write("/etc/initramfs-tools/conf.d/private", "UMASK=0077\n")
            make_initramfs(root, server.path("initramfs"), "initramfs-tools")
            root.make_disk(server.path("disk"))
            shutil.rmtree(root.folder)

    def boot(self, *servers):
        # Not in a worker thread: a machine ends with the thread that started it.
        for server in servers:
            server.boot(self.kernel)
        for server in servers:
            server.wait_multi_user()

    def daemons(self, server):
        return server.run("systemctl is-active ccmd hapaird hapair-dashboard")[1].split()

    def install(self):
        self.boot(*self.both)
        self.on_both(lambda server: server.apt("install /root/first/*.deb"))
        self.alpha.must("systemctl start ccmd hapaird")
        expect(self.on_both(self.daemons) == [["inactive"] * 3] * 2, "nothing runs on a node without a configuration")
        self.on_both(lambda server: server.must("mkdir /srv/pool"))
        self.alpha.must(
            "hapair init --node alpha --partner beta --link 10.9.0.1=10.9.0.2 "
            "--fence fence_lab --partner-fence fence_lab "
            f"--pool name=pool,home=beta,device=/dev/vdb,directory=/srv/pool,fstype=ext4,ip={SERVICE_ADDRESS}/24 && "
            f"""sed -i 's/"ccm": *{{/{SLOWER_HEARTBEATS}/' /etc/hapair/hapair*.json && """
            "grep -q floor_ms /etc/hapair/hapair.json && "
            "scp -p /etc/hapair/pair.key beta:/etc/hapair && "
            "scp -p /etc/hapair/hapair.beta.json beta:/etc/hapair/hapair.json")
        for server in self.both:
            server.send("systemctl reboot")
        for server in self.both:
            server.wait_off()
        self.boot(*self.both)
        self.alpha.must(f"systemd-run /root/write_log {SERVICE_ADDRESS} {LOG}")
        self.wait_served(self.beta)
        show("after hapair init and a reboot, beta serves the pool")

    def take_over(self):
        self.wait("the fence device is verified", lambda: self.alpha.status()["fence_health"][0]["health"] == "ok")
        self.beta.power_off()
        self.alpha.must("echo off >/tmp/partner-power")
        self.wait_served(self.alpha)
        expect([event["fields"]["permit"] for event in self.alpha.events("permit")] == ["fenced"],
               "alpha took over on proof that beta is off")
        self.alpha.must("echo on >/tmp/partner-power")
        self.boot(self.beta)
        self.wait_served(self.beta)

    def disturbances(self):
        kinds = ("fence-started", "resource-stopped", "resource-started", "permit")
        connections = self.alpha.must("wc -l /root/connections")
        return [server.events(kind) for server in self.both for kind in kinds], connections

    def upgrade(self):
        for server, partner in (self.both, reversed(self.both)):
            said = server.apt("install /root/next/*.deb")
            expect("no pool was stopped" in said, f"the upgrade restarted {server.node}'s daemons")
            status = server.status()
            versions = {status["build"], status["ccm"]["version"], partner.status()["partner_status"]["version"]}
            expect(all(version.endswith("next") for version in versions),
                   f"{server.node} runs the new build: {versions}")
            self.wait_served(self.beta)

    def rotate_key(self):
        before = self.alpha.hapair("key status")[0]["fingerprint"]
        self.alpha.must("hapair key rotate", LONG_S)
        after = {server.hapair("key status")[0]["fingerprint"] for server in self.both}
        expect(len(after) == 1 and before not in after, "both nodes have the same new key")
        for server in self.both:
            self.wait("the nodes are connected", lambda: server.status()["partner_status"]["verdict"] == "alive")
        self.wait_served(self.beta)

    def purge(self):
        self.beta.apt("purge 'hapair*' 'libhapair*'")
        self.wait_served(self.alpha)
        expect(self.alpha.events("permit")[-1]["fields"]["permit"] == "released", "beta handed its pool over")
        self.alpha.must("touch /root/stop; sleep 2")
        acknowledged = set(self.acknowledged())
        lost = acknowledged - set(self.alpha.must(f"cat {LOG}").split())
        expect(not lost, f"{len(acknowledged)} writes were acknowledged, and {len(lost)} are lost")
        expect(not self.alpha.events("fence-started"), "alpha never had to switch beta off")
        self.alpha.apt("purge 'hapair*' 'libhapair*'")
        for server in self.both:
            server.must("test -s /etc/hapair/pair.key -a -s /var/lib/hapair/state -a ! -e /usr/sbin/hapaird")
            expect("active" not in self.daemons(server) and server.run("mountpoint /srv/pool")[0] != 0,
                   f"the purge stopped everything on {server.node}, and kept the key and the state")


def scenario(lab):
    quietly(f"{ROOT}/deploy/package")
    packages = [path for path in Path(ROOT, "build/packages").glob("*.deb") if "dbgsym" not in path.name]
    check_development_package(packages, Path(lab.folder, "development"))
    story = Story(lab)
    story.prepare(packages)
    try:
        story.install()
        story.take_over()
        before = story.disturbances()
        story.upgrade()
        story.rotate_key()
        expect(story.disturbances() == before, "the upgrade and the rotation fenced, stopped and disconnected nothing")
        expect(not story.beta.events("fence-started"), "beta never fenced alpha")
        story.purge()
    except MachineError:
        for server in filter(Server.pid, story.both):
            show(server.run("hapair status; journalctl -b --no-pager -n 50 -u ccmd -u hapaird")[1])
        raise
    return 0
