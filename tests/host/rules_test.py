"""Every command and every edit meets the same rules.

usage: rules_test.py BUILD_FOLDER [TEST...]"""

import base64
import copy
import json
import random
import re
import signal
import sys
import unittest

import apply_test
from apply_test import FILE, Servers
from fresh_servers import NUMBERS, SOURCE, wait_until

sys.path[:0] = [str(SOURCE / "deploy/demo"), str(SOURCE / "tests")]
from harness.local_pair import LocalPair  # noqa: E402


def offered_file(request):
    """The member "text" of a request's CBOR, or None if it is empty."""
    data = base64.b64decode(request.split()[1])
    at = data.rindex(b"\x64text") + 5
    width = {0x79: 2, 0x7a: 4}.get(data[at])
    return width and data[at + 1 + width:][:int.from_bytes(data[at + 1:at + 1 + width], "big")].decode()


class WithoutDaemons(Servers):
    """This kernel has no nfsd, LIO or DRBD. So each command is a dry run, and the test installs its file."""

    def init(self, pools, *words):
        fence = f"{self.pair.folder}/fence_test ip=10.0.0.1"
        return self.pair.run("alpha", "hapair", "init", "--force", "--partner", "beta", "--link", "10.88.0.1=10.88.0.2",
                             "--without", "reservations", "--without", "client-heartbeats", "--fence", fence + "2",
                             "--partner-fence", fence + "1", *(f"--pool={pool}" for pool in pools), *words)

    def set_up(self, *pools):
        for node in NUMBERS:
            self.pair.shell(node, f"""mkdir -p /etc/hapair; rm -f {FILE}; echo {node} >/etc/hapair/node
                cd /usr/local/bin
                for name in drbdadm rpc.nfsd smbd lvm zpool; do command -v $name || cp /bin/true $name; done""")
        self.init(pools).check_returncode()
        self.pair.shell("beta", "umask 077; base64 -d >/etc/hapair/pair.key",
                        self.pair.shell("alpha", "base64 /etc/hapair/pair.key"))
        self.change("apply", status=0)

    def install(self, text):
        for node in NUMBERS:
            self.pair.shell(node, f"cat >{FILE}", text)

    def change(self, *words, status=None):
        offers, run_remote = [], self.pair.run_remote
        self.pair.run_remote = lambda sender, line, data: (offers.append(offered_file(data)),
                                                           run_remote(sender, line, data))[1]
        try:
            done = self.hapair("alpha", *words, "--dry-run", status=status)
        finally:
            self.pair.run_remote = run_remote
        if done.returncode == 0:
            self.install(offers[-1])
        return done


class Sequences(WithoutDaemons):
    seeds, steps = (1,), 30
    STORAGE = ("device=/dev/disk/by-id/d{0}", "lvm=vg{0}/data", "drbd=/dev/disk/by-id/d{0}",
               "drbd=/dev/disk/by-id/d{0},lvm=vg{0}/data", "zfs=tank{0}/data", "lvm=vg1/more")
    DISKS = ("lun=/dev/vg{0}/v{1}", "lun=/dev/vg{0}/v{1}", "lun=/dev/vg9/v{1}", "lun=/dev/disk/by-id/x{0}-{1}",
             "lun=/dev/zvol/tank{0}/v{1}", "lun=/dev/disk/by-id/d1", "lun=relative", "clients=10.1.0.{1}")
    SETTINGS = {
        "iscsi": (*DISKS, "clients=iqn.2026-01.org.example:c{1}"),
        "nvme": (*DISKS, "clients=nqn.2026-01.org.example:c{1}"),
        "nfs": ("clients=10.1.{1}.0/24", "clients=10.1.{1}.5(ro)", "clients=10.1.{1}.0/33", "export=/srv/q *(rw)",
                "export=/srv/p{0}/e{1} 10.1.0.0/16(rw)", "export=/srv/p{0}/e{1} 10.0.0.0/8(rw)",
                "export=/srv/p{0}/my files *(rw)",
                "export=/srv/p{0}/e{1} *(sec=krb5)", "export=/srv/p{0}/.hapair-nfs *"),
        "smb": ("share=s{1}", "share=r{1}(ro,writer=bob)", "share=w{1}(writer=bob)", "share=s{1}:../up", "share=homes",
                "share=u{1}(user=a b)", "clients=@group", "clients=10.1.{1}.0/24"),
    }

    def draw(self, chance, pools, step):
        """Returns a command, and the pools that it asks for. A pool is its number, service, settings and lists."""
        after = copy.deepcopy(pools)
        kind = chance.choices(("add", "remove", "share", "unshare"), (3, 1, 6, 3))[0]
        if kind == "add" or not pools:
            number = next(n for n in range(1, 99) if n not in pools)
            service, storage = chance.choice(sorted(self.SETTINGS)), chance.choice(self.STORAGE).format(number)
            folder = chance.choice((f"/srv/p{number}",) * 6 + ("/etc/lvm", "/srv/p1"))
            settings = (f"name=p{number},home=alpha,{storage},ip=10.88.1.{100 + number}/24,service={service}" +
                        (f",directory={folder}" if service in ("nfs", "smb") else ""))
            lists = {"nfs": ["clients=10.2.0.0/24"], "smb": ["share=first,clients=10.2.0.0/24"]}.get(
                service, [f"clients={service[0]}qn.2026-01.org.example:first"])
            after[number] = (service, settings, lists)
            return ["pool", "add", ",".join([settings, *lists])], after
        number = chance.choice(sorted(pools))
        service, _, lists = after[number]
        if kind == "remove":
            del after[number]
            return ["pool", "remove", f"p{number}"], after
        if kind == "unshare" and len(lists) > 1:
            return ["share", "remove", f"p{number}", lists.pop()], after
        lists.append(chance.choice(self.SETTINGS[service]).format(number, step))
        return ["share", "add", f"p{number}", lists[-1], "--replace"], after

    def test_commands_accept_only_what_check_and_init_accept(self):
        def words_of(pools):
            return [",".join([settings, *lists]) for _, settings, lists in pools.values()]

        outcomes = []
        for seed in self.seeds:
            chance = random.Random(seed)
            pools = {1: ("iscsi", "name=p1,home=alpha,drbd=/dev/disk/by-id/d1,lvm=vg1/data,ip=10.88.1.101/24,"
                                  "service=iscsi", ["clients=iqn.2026-01.org.example:first"])}
            self.set_up(*words_of(pools))
            for step in range(self.steps):
                words, wanted = self.draw(chance, pools, step)
                accepted = self.change(*words).returncode == 0
                outcomes.append(accepted)
                if not accepted:
                    continue
                pools = wanted
                for done in (self.pair.run("alpha", "hapair", "check"),
                             self.init(words_of(pools), "--dir", "/run/trial")):
                    self.assertEqual(done.returncode, 0, f"seed {seed}: {words}: {done.stdout}{done.stderr}")
        self.assertGreater(min(outcomes.count(True), outcomes.count(False)), len(outcomes) // 5)


class ManySequences(Sequences):
    seeds, steps = range(2, 10), 60


class Shares(WithoutDaemons):
    def test_an_unreplicated_lun_is_refused_by_every_command(self):
        pool = "name=luns,home=alpha,drbd=/dev/disk/by-id/x,ip=10.88.1.100/24,service=iscsi,clients=*"
        spare = self.pair.disk("spare")
        self.set_up(pool)
        refusals = [self.init([f"{pool},lun={spare}"], "--dir", "/run/trial"),
                    self.change("pool", "add", f"{pool.replace('luns', 'more')},lun={spare}", status=2),
                    self.change("share", "add", "luns", f"lun={spare}", status=78)]
        self.edit("alpha", '"luns": [', f'"luns": ["1 {spare}",')
        for done in (*refusals, self.change("apply", status=78), self.pair.run("alpha", "hapair", "check")):
            self.assertIn(f"{spare} is not replicated", done.stderr)

    def test_a_lun_must_be_one_disk_on_both_nodes(self):
        self.set_up(f"name=luns,home=alpha,device={self.pair.disk('luns')},ip=10.88.1.100/24,service=iscsi,clients=*")
        self.change("share", "add", "luns", f"lun={self.pair.disk('shared')}", status=0)
        for node in NUMBERS:
            self.pair.shell(node, f"mv {self.pair.disk(node)} /run/disks/local")
        self.assertIn("is another disk on alpha than on beta",
                      self.change("share", "add", "luns", "lun=/run/disks/local", status=78).stderr)

    def test_a_wider_access_is_announced_and_never_follows_from_a_removal(self):
        self.set_up("name=files,home=alpha,device=/dev/disk/by-id/x,directory=/srv/files,ip=10.88.1.100/24,service=nfs,"
                    "clients=10.88.1.0/24")
        self.assertNotIn("widens", self.change("share", "add", "files", "clients=10.88.1.128/25(ro)", status=0).stdout)
        self.assertIn("could write /srv/files through the entry for 10.88.1.0/24",
                      self.change("share", "remove", "files", "clients=10.88.1.128/25", status=78).stderr)
        self.assertIn("Access widens in files: 10.88.1.128/25 may now write /srv/files",
                      self.change("share", "add", "files", "clients=10.88.1.128/25", "--replace", status=0).stdout)
        self.change("share", "remove", "files", "clients=10.88.1.128/25", status=0)

    def test_a_pool_without_a_list_of_clients_stays_but_gets_nothing_new(self):
        self.set_up("name=luns,home=alpha,lvm=vg/data,ip=10.88.1.100/24,service=iscsi,clients=*")
        self.install(self.text("alpha").replace('"initiators": "*",', ""))
        self.change("apply", status=78)
        for node in NUMBERS:  # the pair has run before
            self.pair.shell(node, "mkdir -p /var/lib/hapair; touch /var/lib/hapair/state")
            self.addCleanup(self.pair.shell, node, "rm /var/lib/hapair/state")
        self.change("apply", status=0)
        self.assertIn("first name the clients in initiators",
                      self.change("share", "add", "luns", "lun=/dev/vg/more", status=78).stderr)
        self.change("share", "add", "luns", "clients=iqn.2026-01.org.example:c", "--replace", status=0)
        self.change("share", "add", "luns", "lun=/dev/vg/more", status=0)

    def test_a_new_client_of_the_whole_pool_must_be_in_each_folder_s_list(self):
        self.set_up("name=files,home=alpha,device=/dev/disk/by-id/x,directory=/srv/p,ip=10.88.1.100/24,service=nfs,"
                    "clients=10.88.1.5,10.88.1.6,export=/srv/p/hr 10.88.1.0/24(rw)")
        self.change("share", "add", "files", "clients=10.88.2.5", status=78)
        self.change("share", "add", "files", "clients=10.88.2.5,export=/srv/p/hr 10.88.2.5(rw)", status=0)
        self.change("share", "remove", "files", "export=/srv/p/hr 10.88.2.5(rw)", status=78)
        self.change("share", "remove", "files", "clients=10.88.2.5", status=0)

    def test_a_name_that_is_not_there_is_not_removed_while_other_steps_are_pending(self):
        self.set_up("name=office,home=alpha,device=/dev/disk/by-id/x,directory=/srv/p,ip=10.88.1.100/24,service=smb,"
                    "clients=*,share=a,share=b")
        self.assertIn("has no share=c", self.change("share", "remove", "office", "share=c", status=1).stderr)
        self.edit("alpha", '"a",', "")
        self.change("share", "remove", "office", "share=a", status=0)  # beta still has it

    def test_a_pool_gets_its_old_identity_only_on_request(self):
        self.set_up("name=first,home=alpha,device=/dev/disk/by-id/w,directory=/srv/first")
        for service in ("iscsi,clients=*", "nvme,clients=*", "nfs,directory=/srv/p,export=/srv/p/x *(rw)"):
            pool = f"name=p,home=alpha,device=/dev/disk/by-id/x,ip=10.88.1.100/24,service={service}"
            self.change("pool", "add", pool, status=0)
            first = self.text("alpha")
            self.change("pool", "add", pool, status=0)
            self.assertEqual(self.text("alpha"), first)
            settings = re.search(r"add it with (\S+)", self.change("pool", "remove", "p", status=0).stdout)[1]
            for more, same in (("", False), ("," + settings, True)):
                self.change("pool", "add", pool + more, status=0)
                old, new = (set(re.findall(r"(?:serial|uuid|fsid)=[\w-]+", text))
                            for text in (first, self.text("alpha")))
                self.assertEqual(old & new, old if same else set())
                self.change("pool", "remove", "p", status=0)


class RunningPair(Servers):
    def findings(self, node):
        return [(each["level"], each["text"]) for each in self.pair.ask(node, "health").get("findings", [])]

    def wait_finding(self, level, text):
        for node in NUMBERS:
            wait_until(lambda n=node: any(each[0] == level and text in each[1] for each in self.findings(n)),
                       f"{node} reports: {text}", self.details)

    def test_a_reload_refuses_what_check_refuses(self):
        self.set_up_pair()
        good = self.text("alpha")
        for old, new, text in (("/var/lib/pool-a", "/etc/lvm", "the system needs"),
                               ("10.88.1.100", "10.88.1.255", "broadcast"),
                               ('"10.0.0.12"', '"10.0.0.12:623"', "ipport="),
                               ('"fstype"', '"fstipe"', "fstipe")):
            self.edit("alpha", old, new)
            for words in (["check"], ["reload", "--dry-run"], ["reload"]):
                done = self.pair.run("alpha", "hapair", *words)
                self.assertNotEqual(done.returncode, 0, words)
                self.assertIn(text, done.stderr)
            self.pair.shell("alpha", f"cat >{FILE}", good)
        self.assertEqual(self.stops("alpha"), [])

    def test_a_standby_with_another_disk_is_critical_and_gets_no_pool(self):
        self.set_up_pair()
        self.pair.shell("beta", f"mv {self.pair.disk('local')} /run/disks/pool-a")
        self.wait_finding("critical", "is another disk")
        self.assertEqual(self.pair.run("beta", "hapair", "takeover").returncode, 1)

    def test_a_share_outside_the_pool_is_critical_and_blocks_no_repair(self):
        self.set_up_pair()
        self.hapair("alpha", "pool", "add", self.pool("office", "alpha", 101) + ",service=smb,clients=*")
        self.pair.shell("alpha", "mount -t tmpfs none /var/lib/office/office")
        self.wait_finding("critical", "/var/lib/office/office is not on a file system of this pool")
        self.assertIn("is not on a file system", self.hapair("alpha", "pool", "grow", "office", status=1).stderr)
        self.edit("alpha", '"pair":', '"giveback": {"stable_ms": 5000}, "pair":')
        self.pair.shell("alpha", "hapair reload; umount /var/lib/office/office")
        self.hapair("alpha", "apply")
        self.wait_ok()

    def test_a_mount_on_a_served_share_can_be_removed(self):
        self.set_up_pair()
        self.hapair("alpha", "pool", "add", self.pool("office", "alpha", 101) + ",service=smb,clients=*")
        before = self.text("alpha")
        mount = {"name": "more", "type": "ocf:hapair:filesystem", "parameters": {
            "device": self.pair.disk("more"), "directory": "/var/lib/office/office", "fstype": "ext4"}}
        self.edit("alpha", '{"name": "smb"', json.dumps(mount) + ', {"name": "smb"')
        self.hapair("alpha", "apply")
        self.pair.shell("alpha", f"cat >{FILE}", before)
        self.hapair("alpha", "apply")
        self.assertNotIn("/var/lib/office/office", self.pair.shell("alpha", "cat /proc/mounts"))
        self.wait_ok()

    def test_a_problem_of_the_active_configuration_blocks_no_removal_and_no_join(self):
        self.set_up_pair()
        self.hapair("alpha", "pool", "add", self.pool("office", "alpha", 101)
                    + ",service=smb,clients=*,share=docs,share=old")
        for node in NUMBERS:
            self.edit(node, '"docs"', '"docs(writer=alice)"')
            self.pair.shell(node, f"systemctl stop hapaird; rm {FILE}.applied; systemctl start hapaird")
        self.wait_finding("warning", "writer= alone")
        self.hapair("alpha", "share", "add", "office", "share=new", status=78)
        self.hapair("alpha", "share", "remove", "office", "share=old")
        self.pair.replace("beta", self.pair.destroy("beta"), "10.0.0.12")
        done = self.hapair("alpha", "join")
        self.assertIn("writer= alone", done.stdout + done.stderr)
        self.assertEqual(self.text("beta"), self.text("alpha"))


class Edits(unittest.TestCase):
    """A script stands in for the agents, because only hapaird's rules are tested here."""

    def start(self, luns, *layers):
        resources = [*layers, {"name": "target", "type": "ocf:hapair:iscsi-target",
                               "parameters": {"iqn": "iqn.2026-01.org.example:t", "portals": "192.0.2.10",
                                              "initiators": "*", "reservations": "none", "luns": luns}}]
        self.pair = LocalPair(apply_test.BUILD_FOLDER, resources)
        self.addCleanup(self.pair.end)
        for name in ("iscsi-target", "LVM-activate"):
            self.pair.script_agent(name)
        self.pair.start()
        self.pair.wait_served("alpha")

    def reload(self, luns):
        """By a signal, so that only hapaird checks. Returns why it refuses."""
        self.pair.change_config("alpha",
                                lambda config: config["pools"][0]["resources"][-1]["parameters"].update(luns=luns))

        def outcomes():
            return sorted(self.pair.events("alpha", "reloaded") + self.pair.events("alpha", "reload-refused"),
                          key=lambda event: event["wall_us"])
        before = len(outcomes())
        self.pair.processes["alpha", "hapaird"].send_signal(signal.SIGHUP)
        self.pair.wait("the reload ends", lambda: len(outcomes()) > before)
        return "" if outcomes()[-1]["kind"] == "reloaded" else outcomes()[-1]["text"]

    def test_a_number_is_not_given_to_another_disk_even_after_a_restart(self):
        self.start(["0 /dev/disk/by-id/x", "1 /dev/disk/by-id/y"])
        self.assertIn("number 1 of", self.reload(["0 /dev/disk/by-id/x", "1 /dev/disk/by-id/z serial=new"]))
        self.assertEqual(self.reload(["0 /dev/disk/by-id/x"]), "")
        record = self.pair.folder / "alpha/state/offered-disks"
        self.assertRegex(record.read_text(), r"^# hapair offered disks 1\n"
                                             r"iqn.2026-01.org.example:t 0 [-\w]{36} /dev/disk/by-id/x\n"
                                             r"iqn.2026-01.org.example:t 1 [-\w]{36} /dev/disk/by-id/y\n$")
        self.pair.stop("alpha", "hapaird", signal.SIGUSR2)
        self.pair.start("hapaird", nodes=["alpha"])
        self.pair.wait_served("alpha")
        self.assertIn("was /dev/disk/by-id/y", self.reload(["0 /dev/disk/by-id/x", "1 /dev/disk/by-id/z"]))
        self.assertEqual(self.reload(["0 /dev/disk/by-id/x", "1 /dev/disk/by-id/y", "2 /dev/disk/by-id/z"]), "")
        self.pair.wait("the new number is recorded", lambda: " 2 " in record.read_text())

    def test_a_file_with_a_lun_outside_its_pool_starts_and_is_critical(self):
        luns = ["0 /dev/vg1/data", "1 /dev/vg9/logs"]
        self.start(luns, {"name": "lvm", "type": "ocf:hapair:LVM-activate", "parameters": {"vgname": "vg1"}})

        def findings():
            health = json.loads(self.pair.hapair("beta", "health", "--json").stdout)
            return [each["level"] for each in health["findings"] if each["check"] == "storage"]
        self.pair.wait("health reports it", lambda: findings() == ["critical"])
        self.assertIn("/dev/vg9/more is a volume that this pool does not activate",
                      self.reload([*luns, "2 /dev/vg9/more"]))
        self.assertEqual(self.reload(luns[:1]), "")


if __name__ == "__main__":
    sys.exit(apply_test.main())
