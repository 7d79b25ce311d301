"""The access that `hapair check` prints is what the real mountd and smbd grant, for seeded random lists, and for the
shortest commands.

usage: granted_test.py BUILD_FOLDER [TEST...]"""

import fnmatch
import ipaddress
import json
import random
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import apply_test
import rules_test
from fresh_servers import NUMBERS, SOURCE
from harness import drawn_access
from harness.drawn_access import NONE, READ, WRITE
from smb_pair import SmbPair

NAMES = {"10.1.0.5": "desk.lab.test", "10.1.0.130": "guest.lab.test", "10.2.0.9": "far.other.test"}


def matches(host, address):
    """What an administrator would take an entry to mean."""
    if re.fullmatch(r"[\d./]+|.*:.*", host):
        return ipaddress.ip_address(address) in ipaddress.ip_network(host, strict=False)
    return host in ("*", "every host") or (address in NAMES and fnmatch.fnmatch(NAMES[address], host))


def ask_mountd(exports, hosts, questions):
    return json.loads(subprocess.run(
        ["unshare", "--mount", "--net", sys.executable, Path(__file__).with_name("mountd_probe.py")],
        input=json.dumps({"exports": exports, "hosts": hosts, "questions": questions}), text=True,
        stdout=subprocess.PIPE, check=True, timeout=120).stdout)


def smb_rights(pair, share, user):
    said = pair.smbclient(share, f"ls; mkdir {user}; rmdir {user}", f"{user}%secret")
    if "blocks available" in said:
        return READ if "NT_STATUS" in said else WRITE
    return NONE


class Nfs(unittest.TestCase):
    HOSTS = ("*", "10.0.0.0/8", "10.1.0.0/16", "10.1.0.0/24", "10.1.0.128/25", "10.1.0.128/30",
             "10.1.0.0/255.255.255.240", "10.1.0.5", "10.1.0.130", "desk.lab.test", "far.other.test", "*.lab.test",
             "g*.test", "fd00::/48", "fd00::/64")
    ADDRESSES = (*NAMES, "10.1.0.6", "10.1.0.200", "10.1.7.1", "10.9.0.1", "192.0.2.1", "fd00::1", "fd00:0:0:1::1")

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.pool = self.folder / "pool"
        for name in ("a", "b"):
            (self.pool / name).mkdir(parents=True)
        (self.folder / "ocf/resource.d").mkdir(parents=True)
        (self.folder / "ocf/resource.d/hapair").symlink_to(SOURCE / "resource-agents")
        self.hosts = "".join(f"{address} {name}\n" for address, name in NAMES.items())
        (self.folder / "hosts").write_text(self.hosts)

    def run_with_names(self, *words):
        return subprocess.run(["unshare", "--mount", "--net", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"',
                               self.folder / "hosts", "env", f"OCF_ROOT={self.folder}/ocf", *words],
                              capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL).stdout

    def printed(self, clients, exports):
        settings = ",".join([f"name=p,home=alpha,device=/dev/vg/data,directory={self.pool},ip=10.1.0.1/24,service=nfs",
                             f"clients={clients}", *(f"export={line}" for line in exports)])
        told = self.run_with_names(f"{apply_test.BUILD_FOLDER}/agent/cli/hapair", "init", "--force", "--json", "--dir",
                                   self.folder / "etc", "--node", "alpha", "--partner", "beta", "--link",
                                   "127.0.0.1=127.0.0.2", "--without", "reservations", "--without", "fencing",
                                   "--pool", settings)
        told = json.loads(told)
        return not told["problems"], {line.split()[1]: re.findall(r"(\S+) \((read[^)]*)\)", line.split("; also")[0])
                                      for line in told["access"]}

    def test_mountd_grants_what_is_printed(self):
        rights = {"read": "ro", "read and write": "rw", "read and write, as root": "rw as root"}
        order = ["none", *rights.values()]
        seen, outcomes = set(), set()
        for seed in range(25):
            chance = random.Random(seed)

            def draw(chance=chance):
                return " ".join(host + chance.choice(("(ro)", "(rw)", "(rw,no_root_squash)"))
                                for host in chance.sample(self.HOSTS, chance.randint(1, 7)))
            clients, exports = draw(), [f"{self.pool}/{name} {draw()}" for name in ("a", "b")]
            if seed % 2:
                others = [host for host in self.HOSTS if host + "(" not in clients and not re.search("5$|far", host)]
                exports = [f"{self.pool}/{name} {clients} {chance.choice(others)}{options}"
                           for name, options in (("a", "(ro)"), ("b", "(rw)"))]
            accepted, printed = self.printed(clients, exports)
            questions = [(address, path) for address in self.ADDRESSES for path in printed]
            written = self.run_with_names(f"{apply_test.BUILD_FOLDER}/tests/host/print_exports", self.pool,
                                          clients, "\n".join(exports))
            granted = ask_mountd(written, self.hosts, questions)
            for (address, path), answer in zip(questions, granted, strict=True):
                told = next((rights[text] for host, text in printed[path] if matches(host, address)), "none")
                self.assertEqual(answer, told, f"seed {seed}: {address} at {path}: {printed[path]}")
            answers = dict(zip(questions, map(order.index, granted)))
            bypassed = [each for each in questions if answers[each] < answers[each[0], str(self.pool)]]
            self.assertFalse(accepted and bypassed, f"seed {seed}: {bypassed}: {printed}")
            seen.update(granted)
            outcomes.add(accepted)
        self.assertEqual((seen, outcomes), (set(order), {True, False}))


class Smb(unittest.TestCase):
    GROUPS = {"carol": ["sales"], "dave": ["sales", "audit"], "erin": []}
    HOSTS = ("10.88.2.3", "10.88.2.0/30", "10.88.2.128/25", "10.88.2.77/24", "10.88.2.0/255.255.255.240",
             "10.99.0.0/16", "0.0.0.0/0", "fd00::/64")
    ADDRESSES = ("10.88.2.3", "10.88.2.9", "10.88.2.200")

    def told(self, lines, share, user, address):
        found = re.fullmatch(r"office: (.*) may (read|read and write) the share \w+(?:, and (.*) may write)?, "
                             r"from (.*)", next(line for line in lines if f"the share {share}" in line))
        users, rights, writers, hosts = found.groups("")
        names = {user, "every user with a password", *(f"@{group}" for group in self.GROUPS[user])}
        if not any(matches(host, address) for host in hosts.split(", ")):
            return "none"
        if names & set(writers.split(", ")):
            return "read and write"
        return rights if names & set(users.split(", ")) else "none"

    def test_smbd_grants_what_is_printed(self):
        pair = SmbPair(apply_test.BUILD_FOLDER, self.addCleanup)
        pair.set_up(pair.pool("office", "alpha", 10)).check_returncode()
        for user, groups in self.GROUPS.items():
            pair.hapair("alpha", "pool", "add-user", "office", user, *(f"--group={group}" for group in groups),
                        data="secret\r\nsecret\r\n")
        for address in self.ADDRESSES[1:]:
            pair.client.ip("address", "add", f"{address}/24", "dev", "switch")
        accounts, seen = [*self.GROUPS, "@sales", "@audit"], set()
        for seed in range(12):
            chance = random.Random(seed)
            shares = {name: ",".join([chance.choice(("ro", "ro", "rw")),
                                      *(f"user={each}" for each in chance.sample(accounts, chance.randint(0, 2))),
                                      *(f"writer={each}" for each in chance.sample(accounts, chance.randint(0, 2)))])
                      for name in ("one", "two")}
            done = pair.set_parameters("office", shares=[f"{name}({options})" for name, options in shares.items()],
                                       clients=" ".join(chance.sample(self.HOSTS, chance.randint(1, 3))))
            self.assertEqual(done.returncode, 0, done.stderr)
            lines = pair.ask(chance.choice(sorted(NUMBERS)), "check")["access"]
            for address in self.ADDRESSES:
                pair.client.ip("route", "replace", "10.88.2.10", "dev", "switch", "src", address)
                for share, user in ((share, user) for share in shares for user in self.GROUPS):
                    answer = smb_rights(pair, f"//10.88.2.10/{share}", user)
                    self.assertEqual(answer, self.told(lines, share, user, address),
                                     f"seed {seed}: {user} from {address} at {share}: {lines}")
                    seen.add(answer)
        self.assertEqual(len(seen), 3)
        done = pair.run("alpha", "setpriv", "--reuid=2001", "hapair", "pool", "exec", "office", "--", "true")
        self.assertIn("only root", done.stderr)


class ShortestCommands(rules_test.WithoutDaemons):
    """mountd answers for NFS. `tests/vm/run access` gives the same draws to the kernel's servers."""

    def granted_by_mountd(self, name, drawn, directory):
        config = json.loads(re.sub(r"(?m)^\s*//.*$", "", self.text("alpha")))
        resources = next(pool for pool in config["pools"] if pool["name"] == name)["resources"]
        server = next(each for each in resources if each["name"] == "nfs")["parameters"]
        with tempfile.TemporaryDirectory(dir="/var/tmp") as top:
            for folder in drawn_access.FOLDERS:
                Path(top, folder).mkdir()
            written = subprocess.check_output(
                [f"{apply_test.BUILD_FOLDER}/tests/host/print_exports", top, server.get("clients", ""),
                 "\n".join(server.get("exports", [])).replace(directory, top)], text=True)
            questions = [(role, path) for role in drawn.hosts for path in drawn.paths(directory)]
            answers = ask_mountd(written, "", [(drawn.hosts[role], path.replace(directory, top))
                                               for role, path in questions])
        return dict(zip(questions, map({"none": NONE, "ro": READ, "rw": WRITE}.get, answers)))

    def expect_access(self, name, drawn, with_guest):
        directory = f"/srv/{name}"
        wanted = {(role, path): drawn.rights(role, path, with_guest)
                  for role in drawn.hosts for path in drawn.paths(directory)}
        lines = self.pair.ask("alpha", "check")["access"]
        self.assertEqual({each: drawn.printed_rights(lines, name, *each) for each in wanted}, wanted, drawn)
        if drawn.service == "nfs":
            self.assertEqual(self.granted_by_mountd(name, drawn, directory), wanted, drawn)

    def test_only_the_named_clients_have_access(self):
        for seed in range(2):
            pools = {}
            for number, service in enumerate(drawn_access.SERVICES, 100):
                drawn = drawn_access.draw(seed, service, "10.88.1", f"/srv/{service}")
                pools[service] = drawn, [
                    f"name={service}", "home=alpha", f"device=/dev/disk/by-id/{service}", f"ip=10.88.1.{number}/24",
                    f"service={service}", drawn.first, *[f"directory=/srv/{service}"] * (service in ("nfs", "smb"))]
            by_init = drawn_access.SERVICES[seed::2]
            self.set_up(*(",".join(pools[service][1]) for service in by_init))
            for name, (drawn, settings) in pools.items():
                for left_out in settings:
                    shorter = ",".join(each for each in settings if each != left_out)
                    done = self.init([shorter], "--dir", "/run/trial") if name in by_init else \
                        self.change("pool", "add", shorter)
                    self.assertEqual(done.returncode, 2, shorter)
                if name not in by_init:
                    self.change("pool", "add", ",".join(settings), status=0)
                self.expect_access(name, drawn, False)
                self.change("share", "add", name, drawn.added, status=0)
                self.expect_access(name, drawn, True)
            self.change("share", "add", "nfs", "export=/srv/nfs/third", status=78)


class ShortestSmbCommands(unittest.TestCase):
    def expect_access(self, pair, name, address, drawn, with_guest):
        lines = pair.ask("alpha", "check")["access"]
        for role, host in drawn.hosts.items():
            pair.client.ip("route", "replace", address, "dev", "switch", "src", host)
            wanted = drawn.rights(role, "", with_guest)
            self.assertEqual((smb_rights(pair, f"//{address}/{name}", "alice"),
                              drawn.printed_rights(lines, name, role, "")), (wanted, wanted), (role, drawn))

    def test_only_the_named_clients_have_access(self):
        pair = SmbPair(apply_test.BUILD_FOLDER, self.addCleanup)
        for seed in range(2):
            name, address, drawn = f"p{seed}", f"10.88.2.{10 + seed}", drawn_access.draw(seed, "smb", "10.88.2", "")
            pool = pair.pool(name, "alpha", 10 + seed, drawn.first)
            if seed == 0:
                pair.set_up(pool).check_returncode()
            else:
                pair.hapair("alpha", "pool", "add", pool[1], *pair.via)
            pair.set_password("alpha", name)
            for host in drawn.hosts.values():
                pair.client.ip("address", "replace", f"{host}/24", "dev", "switch")
            self.expect_access(pair, name, address, drawn, False)
            for verb in ("add", "remove"):
                pair.hapair("alpha", "share", verb, name, drawn.added, *pair.via)
                self.expect_access(pair, name, address, drawn, verb == "add")


if __name__ == "__main__":
    sys.exit(apply_test.main())
