"""Users of the pair besides the writers: a client's SCSI reservations, and the client library's mirror example."""

import base64
import re

from driver import LONG_S, wait
from vm.chaos.chaos_checks import checking, require

MIRROR = "/usr/local/bin/mirror"
RECORDS = "--record-bytes 4096"
LOG, ACKNOWLEDGED = "/run/mirror.log", "/run/mirror.acknowledged"


class Reservation:
    """Only its holder, the writer's own initiator, may write. Each check changes the key, so that an older state
    cannot pass for the present one."""

    def __init__(self, client, disk):
        self.client, self.disk = client, disk
        self.key = 1
        self.persist("--out --register --param-sark=1")
        self.persist("--out --reserve --param-rk=1 --prout-type=1")

    def persist(self, words):
        return self.client.must(f"sg_turs --number=3 {self.disk} >/dev/null 2>&1; sg_persist -n {words} {self.disk}",
                                LONG_S)

    def check(self):
        said = self.persist("--in --read-keys") + self.persist("--in --read-reservation")
        keys = re.findall(r"(?m)^\s+(?:Key=)?0x([0-9a-f]+)$", said)
        require(keys == [f"{self.key:x}"] * 2, "no-lost-reservation", f"expected the key {self.key:#x}:\n{said}")
        self.persist(f"--out --register --param-rk={self.key:x} --param-sark={self.key + 1:x}")
        self.key += 1


class Mirror:
    """Runs through each round, in changing directions. It ends with its node's ccmd."""

    def __init__(self, servers):
        self.sender, self.receiver = servers
        self.acknowledged = b""
        self.ccmds = {}

    @staticmethod
    def ccmd_of(server):
        return server.service("ccmd", "InvocationID")

    def wait_records(self):
        def logged():
            return int(self.receiver.must(f"stat -c %s {LOG} 2>/dev/null || echo 0"))
        before = logged()
        with checking("mirror-works"):
            wait("records are mirrored", lambda: logged() > before + 4096, 120)

    def read_acknowledged(self):
        status, shown = self.sender.run(f"base64 {ACKNOWLEDGED}")
        if status == 0:
            self.acknowledged = base64.b64decode(shown)

    def start(self):
        self.sender, self.receiver = self.receiver, self.sender
        for server, words in ((self.receiver, f"receive --log {LOG}"),
                              (self.sender, f"send --acknowledged {ACKNOWLEDGED} --pause-ms 1000 --patience-s 9000")):
            self.ccmds[server] = self.ccmd_of(server)
            server.must("systemctl stop mirror; rm -f /run/mirror.*; systemd-run --collect --unit mirror "
                        f"-p KillSignal=INT {MIRROR} {words} {RECORDS} --slots 16", LONG_S)
        self.wait_records()
        self.read_acknowledged()

    def check(self):
        """After a boot of the sender, only the records from before the round are known to be acknowledged."""
        undisturbed = [server for server, before in self.ccmds.items() if self.ccmd_of(server) == before]
        for server in undisturbed:
            require(server.run("systemctl is-active mirror")[0] == 0, "mirror-works",
                    f"it has ended on {server.node}:\n{server.run('journalctl -b -u mirror -n 10 --no-pager')[1]}")
        if len(undisturbed) == 2:
            self.wait_records()
        for server in (self.sender, self.receiver):
            server.run("systemctl stop mirror", LONG_S)
        self.read_acknowledged()
        if self.receiver.run(f"test -e {LOG}")[0] == 0:
            self.receiver.put(ACKNOWLEDGED, self.acknowledged)
            status, said = self.receiver.run(f"{MIRROR} verify --log {LOG} --acknowledged {ACKNOWLEDGED} {RECORDS}")
            require(status == 0, "no-lost-record", said)
