"""Two servers with SMB pools, and a client that is also their switch."""

import json
import subprocess
import sys
from pathlib import Path

from fresh_servers import NUMBERS, SOURCE, FreshServers, other, wait_until

sys.path[:0] = [str(SOURCE / "deploy/demo"), str(SOURCE / "tests")]
from harness.network import NewNamespace, dying_with_us  # noqa: E402

FILE = "/etc/hapair/hapair.json"
CLIENT = "10.88.2.3"
# EXT4_IOC_SHUTDOWN without a flush of the journal: what is only in memory is lost, as in a power failure.
LOSE_CACHE = "import fcntl, os, struct, sys; fcntl.ioctl(os.open(sys.argv[1], 0), 0x8004587d, struct.pack('I', 2))"


class Writer:
    def __init__(self, pair, url):
        self.log = pair.folder / f"writer-{url.split('/')[2]}"
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                dying_with_us(*pair.client.within, "/usr/bin/python3", "-B", Path(__file__).with_name("smb_writer.py"),
                              url), stdin=subprocess.PIPE, stdout=log)
        pair.add_cleanup(lambda: (self.process.kill(), self.process.communicate()))

    def lines(self, kind):
        return [line for line in self.log.read_text().splitlines() if line.startswith(kind)]

    def wait_writes(self):
        before = len(self.lines("ok"))
        wait_until(lambda: len(self.lines("ok")) > before + 20, "the client writes", lambda: self.lines("error")[-3:])

    def finish(self):
        """Returns how many acknowledged writes are lost."""
        self.process.stdin.write(b"\n")
        self.process.stdin.flush()
        self.process.wait(120)
        return int(self.lines("lost")[0].split()[1])


class SmbPair(FreshServers):
    def __init__(self, build_folder, add_cleanup, agents=SOURCE / "resource-agents"):
        self.agents = agents
        self.client = NewNamespace(mounts=True)
        add_cleanup(self.client.end)
        self.client.add_bridge("switch")
        self.client.ip("address", "add", f"{CLIENT}/24", "dev", "switch")
        super().__init__(build_folder, add_cleanup)
        for node in NUMBERS:
            self.client.connect(node, Server(self, node), "client0", f"10.88.2.{NUMBERS[node]}/24", "master", "switch")

    def boot(self, node, bmc):
        """Samba's cache folder is missing, as after a cleanup."""
        super().boot(node, bmc)
        self.shell(node, f"""mkdir /var/lib/samba; mount -t tmpfs tmpfs /var/log
            mount -t tmpfs tmpfs /var/cache
            echo nameserver {CLIENT} >/etc/resolv.conf; useradd --no-log-init --uid 2001 alice""")

    def hapair(self, node, *words, data=""):
        done = self.run(node, "hapair", *words, input=data)
        if done.returncode != 0:
            raise AssertionError(f"{node}: hapair {words}: {done.stdout}{done.stderr}{self.health(node)}")
        return done.stdout

    def health(self, node):
        return self.run(node, "hapair", "health").stdout

    def wait_health(self, node, text):
        wait_until(lambda: text in " ".join(self.health(node).split()), f"health says {text}",
                   lambda: self.health(node))

    def start_name_server(self, node, address):
        """It listens only on the node's own loopback interface, as systemd-resolved does."""
        self.shell(node, "echo 'nameserver 127.0.0.53\nsearch lab.test' >/etc/new; mv /etc/new /etc/resolv.conf; "
                   "systemd-run --unit names dnsmasq --keep-in-foreground --no-resolv --no-hosts --local=/test/ "
                   f"--listen-address=127.0.0.53 --bind-interfaces --host-record=desk.lab.test,{address}")

    def pool(self, name, home, number, settings=""):
        settings += "" if "clients=" in settings else ",clients=*"
        return ["--pool", f"name={name},home={home},device={self.disk(name, '64M')},directory=/var/lib/{name},"
                f"fstype=ext4,ip=10.88.2.{number}/24,service=smb,{settings}"]

    def set_up(self, *pools):
        fence = f"{self.folder}/fence_test ip=10.0.0.1"
        return self.run("alpha", "hapair", "init", "--apply", "--partner", "beta", "--link", "10.88.0.1=10.88.0.2",
                        "--fence", f"{fence}2", "--partner-fence", f"{fence}1", *sum(pools, []), *self.via)

    def set_password(self, node, pool, user="alice"):
        self.hapair(node, "pool", "exec", pool, "--", "smbpasswd", "-s", "-a", user, data="secret\nsecret\n")

    def wait_served(self, node, pool):
        def serves():
            return any((each["name"], each["state"]) == (pool, "serving")
                       for each in self.ask(node, "status").get("pools", []))
        wait_until(serves, f"{node} serves {pool}", lambda: self.health(node))

    def move(self, pool, node):
        self.hapair(node, "pool", "move", pool, node, "--wait")

    def cut_power(self, node, *pools):
        self.client.ip("link", "del", node)
        for pool in pools:
            self.shell(node, f'/usr/bin/python3 -c "{LOSE_CACHE}" /var/lib/{pool}')
        self.destroy(node)
        for pool in pools:
            self.wait_served(other(node), pool)

    def set_parameters(self, pool, **values):
        """On both nodes. Returns alpha's reload."""
        results = []
        for node in NUMBERS:
            lines = self.shell(node, f"cat {FILE}").splitlines()
            config = json.loads("\n".join(line for line in lines if not line.lstrip().startswith("//")))
            resources = next(each for each in config["pools"] if each["name"] == pool)["resources"]
            next(each for each in resources if each["name"] == "smb")["parameters"].update(values)
            self.shell(node, f"cat >{FILE}", json.dumps(config))
            results.append(self.run(node, "hapair", "reload"))
        return results[0]

    def smbclient(self, share, commands, user="alice%secret"):
        done = subprocess.run([*self.client.within, "smbclient", "-s", "/dev/null", share, "-U", user, "-c", commands],
                              capture_output=True, text=True, check=False, timeout=120)
        return done.stdout + done.stderr


class Server:
    """What Namespace.connect() needs of a server."""

    def __init__(self, pair, node):
        self.pid = pair.servers[node].leader
        self.ip = lambda *words: pair.shell(node, " ".join(("ip", *words)))
