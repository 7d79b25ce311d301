"""`hapair init` with flags, and with somebody at a terminal who mistypes; what it writes passes `hapair check A B`.

usage: init_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import pty
import re
import select
import stat
import sys
import time
import unittest

from node_files import NO_NAME_LOOKUP, NodeFiles

BUILD_FOLDER = ""
PATIENCE_S = 30


class Start(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        self.to = os.path.join(self.files.folder, "etc")
        self.flags = ["--dir", self.to, "--node", "alpha", "--partner", "beta", "--link", "10.11.0.1=10.11.0.2", "--fence",
                      "/bin/true ip=10.0.0.12 lanplus=1", "--partner-fence", "/bin/true ip=10.0.0.11 lanplus=1",
                      "--pool", "name=pool-a,home=alpha,device=/dev/disk/by-id/wwn-1,directory=/srv/a,ip=192.0.2.10/24",
                      "--pool", "name=pool-b,home=beta,device=/dev/disk/by-id/wwn-2,directory=/srv/b,fstype=ext4"]

    def init(self, *more, without=()):
        words = [word for i, word in enumerate(self.flags) if word not in without and self.flags[max(i - 1, 0)] not in without]
        return self.files.run("init", *words, *more, stdin=-3)  # /dev/null: nobody answers

    def assert_belong_together(self):
        done = self.files.run("check", os.path.join(self.to, "hapair.json"), os.path.join(self.to, "hapair.beta.json"))
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout

    def read(self, name):
        with open(os.path.join(self.to, name), encoding="utf-8") as file:
            return file.read()


class AsTyped(Start):
    POOL = "name=p,home=alpha,device=/dev/disk/by-id/wwn-1,"

    def setUp(self):
        super().setUp()
        for agent in ("hapair/nfs-server", "hapair/iscsi-target"):
            os.chmod(self.files.write(f"ocf/resource.d/{agent}", "#!/bin/sh\n"), 0o755)

    def written(self, pool="directory=/srv/p", fence="ip=10.0.0.12", link="10.11.0.1=10.11.0.2"):
        done = self.init("--force", "--pool", self.POOL + pool, "--fence", f"/bin/true {fence}", "--link", link,
                         without=("--pool", "--fence", "--link"))
        return done, self.read("hapair.json") if done.returncode == 0 else ""

    def test_what_was_meant_is_written(self):
        nfs = "directory=/srv/p,service=nfs,ip=192.0.2.10/24,"
        for given, expected in (
                ({"pool": " directory = /srv/p , fstype='ext4',"}, '"directory": "/srv/p", "fstype": "ext4"'),
                ({"pool": 'directory="/srv/a,b"'}, '"/srv/a,b"'),
                ({"pool": nfs + "clients=10.1.0.5,clients=10.1.0.6"}, '"10.1.0.5 10.1.0.6"'),
                ({"pool": nfs + "clients=10.1.0.5, 10.1.0.6(ro,all_squash)"}, '"10.1.0.5,10.1.0.6(ro,all_squash)"'),
                ({"fence": 'username=u password="two words"'}, '"password": "two words"'),
                ({"fence": "password=it's\"x"}, '"password": "it\'s\\"x"'),
                ({"fence": "ip=10.0.0.12, password=x, username=u"}, '{"ip": "10.0.0.12", "password": "x", "username": "u"}'),
                ({"link": "fe80::1%eth1=fe80::2%eth2"}, '"address": "fe80::1%eth1", "partner_address": "fe80::2%eth1"')):
            with self.subTest(given):
                done, text = self.written(**given)
                self.assertIn(expected, text, done.stdout + done.stderr)
        self.assertIn('"address": "fe80::2%eth2", "partner_address": "fe80::1%eth2"', self.read("hapair.beta.json"))

    def test_what_cannot_work_is_refused_with_its_cause(self):
        nfs = "directory=/srv/p,service=nfs,ip=192.0.2.10/24,clients="
        for given, cause in (
                ({"pool": "directory=/srv/p,fstype=xfs,fstype=ext4"}, "fstype= is given twice"),
                ({"pool": "directory=/srv/p,fstype=etx4"}, 'no file system "etx4"'),
                ({"pool": "directory=/"}, "the system needs"),
                ({"pool": "directory=/srv/p,ip=192.0.2.0/24"}, "is the network address"),
                ({"pool": "directory=/srv/p,ip=192.0.2.255/24"}, "is the broadcast address"),
                ({"pool": "directory=/srv/p,ip=10.11.0.2/24"}, "is the link address of beta"),
                ({"pool": "service=iscsi,ip=192.0.2.10/24,clients=10.1.0.0/24"}, "cannot select clients by address"),
                ({"pool": nfs + "10.1.0.0/24 (ro)"}, "without a space"),
                ({"pool": nfs + "10.1.0.0/24 -ro"}, "without a space"),
                ({"pool": nfs + "10.1.0.5(no_root_sqash)"}, 'did you mean "no_root_squash"'),
                ({"pool": nfs + "10.1.0.*"}, "10.1.0.0/24; write that"),
                ({"fence": "password_file=/nonexistent"}, "/nonexistent does not exist"),
                ({"fence": "password=hunter2 hunter2"}, "in quotes"),
                ({"fence": "ip=10.0.0.12 password=hunter2, username=u"}, "ends with a comma"),
                ({"fence": "ip=10.0.0.12,password=hunter2"}, "separate the options by spaces"),
                ({"fence": "ip=10.0.0.12 ip=10.0.0.13"}, "ip= is given twice")):
            with self.subTest(given):
                done, _ = self.written(**given)
                self.assertIn(done.returncode, (2, 78))
                self.assertIn(cause, done.stdout + done.stderr)
                self.assertNotIn("hunter2", done.stdout + done.stderr)

    def test_nfs_options_must_say_whether_clients_may_write(self):
        _, text = self.written(pool="directory=/srv/p,service=nfs,ip=192.0.2.10/24,clients=10.1.0.5")
        file = self.files.write("edited.json", re.sub(r'"options": "rw[^"]*"', '"options": "no_root_squash"', text))
        self.assertIn("add rw or ro", self.files.run("check", file).stderr)

    def test_an_empty_time_limit_is_not_taken_for_none(self):
        done = self.files.run("maintenance", "on", "--reason", "x", "--for", "")
        self.assertEqual(done.returncode, 2, done.stderr)


class Replicated(Start):
    def setUp(self):
        super().setUp()
        os.chmod(self.files.write("ocf/resource.d/hapair/drbd", "#!/bin/sh\n"), 0o755)

    def with_pool(self, storage, *more, without=()):
        return self.init("--force", "--pool", f"name=p,home=alpha,directory=/srv/p,{storage}", *more,
                         without=("--pool", *without))

    def test_both_nodes_get_the_same_resource_and_the_commands_for_the_first_copy(self):
        answer = json.loads(self.with_pool("drbd=alpha=/dev/disk/by-id/b,drbd=beta=/dev/disk/by-id/c", "--json").stdout)
        self.assertEqual([command.split("  ")[0] for command in answer["drbd"]],
                         ["hapair drbd create p", "hapair drbd first p --mkfs"])
        for name in ("hapair.json", "hapair.beta.json"):
            for text in ('"disk": "alpha=/dev/disk/by-id/b beta=/dev/disk/by-id/c"',
                         '"addresses": "alpha=10.11.0.1 beta=10.11.0.2"',
                         '"device": "/dev/drbd100"'):
                self.assertIn(text, self.read(name))
        self.assert_belong_together()

    def test_volumes_on_top_use_only_the_replicated_device(self):
        for agent in ("LVM-activate", "ZFS"):
            os.chmod(self.files.write(f"ocf/resource.d/hapair/{agent}", "#!/bin/sh\n"), 0o755)
        for layer, text in (("lvm=vg/data", '"device": "/dev/vg/data"'),
                            ("zfs=tank/data", '"importargs": "-d /dev/drbd100"')):
            answer = json.loads(self.with_pool(f"drbd=/dev/disk/by-id/b,{layer}", "--json").stdout)
            self.assertIn("first p --mkfs", answer["drbd"][1])
            self.assertIn(text, self.read("hapair.json"))

    def test_a_witness_covers_a_loss_of_mains_power_even_without_a_fence_device(self):
        answer = json.loads(self.with_pool("drbd=/dev/disk/by-id/b", "--mailbox", "/dev/disk/by-id/w", "--json",
                                           without=("--fence", "--partner-fence")).stdout)
        self.assertIn('"arbiter": "mailbox"', self.read("hapair.json"))
        self.assertFalse({"standby-copy-lost", "replication-lost"} & {each["kind"] for each in answer["uncovered"]})

    def test_an_existing_resource_is_adopted_without_new_metadata(self):
        self.assertEqual(json.loads(self.with_pool("drbd=r0,device=/dev/drbd0", "--json").stdout)["drbd"], [])
        self.assertIn('{"resource": "r0", "minor": 0}', self.read("hapair.json"))

    def test_it_says_what_would_hold_the_writes(self):
        def uncovered(*more):
            answer = json.loads(self.with_pool("drbd=/dev/disk/by-id/b", "--json", *more).stdout)
            return {each["kind"] for each in answer["uncovered"]} - {"storage-stalled"}
        self.assertEqual(uncovered(), {"replication-lost", "standby-copy-lost", "returns-alone"})
        self.assertEqual(uncovered("--link", "10.12.0.1=10.12.0.2"), {"standby-copy-lost", "returns-alone"})
        shared = "name=q,home=beta,device=/dev/disk/by-id/c,directory=/srv/q,ip=192.0.2.77/24"
        self.assertIn("mains-lost", uncovered("--pool", shared))

    def test_what_cannot_work_is_refused_with_its_cause(self):
        for storage, without, cause in (
                ("drbd=/dev/disk/by-id/b", ("--fence", "--partner-fence"), "need a fence device that switches power"),
                ("drbd=r0", (), "also give its device"),
                ("drbd=/dev/disk/by-id/b,device=/dev/disk/by-id/c", (), "remove device="),
                ("drbd=/dev/disk/by-id/b,lvm=vg/lv,lun=/dev/disk/by-id/c", (), "is not replicated"),
                ("drbd=alpha=/dev/disk/by-id/b", (), "NODE=PATH for both nodes"),
                ("drbd=/dev/sd;b", (), "a path below /dev")):
            with self.subTest(storage):
                done = self.with_pool(storage, "--without", "fencing", without=without)
                self.assertIn(done.returncode, (2, 78))
                self.assertIn(cause, done.stdout + done.stderr)


class Flags(Start):
    def test_flags_alone(self):
        done = self.init()
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn(f"\nCopy to beta:\n  ssh beta mkdir -p {self.to}\n  scp -p {self.to}/pair.key beta:{self.to}/pair.key\n"
                      f"  scp -p {self.to}/hapair.beta.json beta:{self.to}/hapair.json\n", done.stdout)
        self.assertIn("\nThen:\n  hapair check ", done.stdout)
        self.assertEqual(stat.S_IMODE(os.stat(os.path.join(self.to, "pair.key")).st_mode), 0o600)
        self.assertEqual(os.path.getsize(os.path.join(self.to, "pair.key")), 32)
        self.assertNotIn("delay_ms", self.assert_belong_together() + self.read("hapair.beta.json"), "the tie-break needs none")
        self.assertIn('"networks"', self.read("hapair.json"), "a rail gets UDP heartbeats")
        self.assertIn('"fstype": "ext4"', self.read("hapair.json"))

    def test_only_a_password_itself_hides_a_file_from_the_dashboard(self):
        self.files.run("init", "--dir", self.to, "--node", "alpha", "--partner", "beta", "--link", "10.11.0.1=10.11.0.2",
                       "--fence", "ipmi ip=10.0.0.12 password_file=/etc/hapair/bmc", "--partner-fence", "ipmi ip=10.0.0.11 password=secret",
                       "--pool", "name=pool-a,home=alpha,device=/dev/null,directory=/srv/a")
        modes = [stat.S_IMODE(os.stat(os.path.join(self.to, name)).st_mode) for name in ("hapair.json", "hapair.beta.json")]
        self.assertEqual(modes, [0o644, 0o600])

    def test_snmp_secrets_hide_a_file_too(self):
        self.files.run("init", "--dir", self.to, "--node", "alpha", "--partner", "beta", "--link", "10.11.0.1=10.11.0.2",
                       "--fence", "fence_apc_snmp ip=10.0.0.12 community=c",
                       "--partner-fence", "fence_apc_snmp ip=10.0.0.11 snmp_priv_passwd=p",
                       "--pool", "name=pool-a,home=alpha,device=/dev/null,directory=/srv/a")
        for name in ("hapair.json", "hapair.beta.json"):
            self.assertEqual(stat.S_IMODE(os.stat(os.path.join(self.to, name)).st_mode), 0o600)

    def test_without_a_fence_a_mailbox_disk_decides(self):
        done = self.init("--mailbox", "/dev/disk/by-id/wwn-3-part1", without=("--fence", "--partner-fence"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("  hapair mailbox init /dev/disk/by-id/wwn-3-part1 ", done.stdout)
        self.assertIn('"arbiter": "mailbox"', self.read("hapair.json"))
        self.assert_belong_together()

    def test_with_neither_an_operator_decides(self):
        self.assertEqual(self.init("--without", "fencing", without=("--fence", "--partner-fence")).returncode, 0)
        self.assertIn('"takeover": {"automatic": false}', self.read("hapair.beta.json"))
        self.assert_belong_together()

    def test_it_overwrites_nothing_unless_told_to(self):
        self.assertEqual(self.init().returncode, 0)
        before = {name: os.stat(os.path.join(self.to, name)).st_ino for name in os.listdir(self.to)}
        done = self.init("--pair", "other")
        self.assertEqual(done.returncode, 1)
        self.assertIn("already exists; nothing was written. Use --force to replace it", done.stderr)
        self.assertEqual({name: os.stat(os.path.join(self.to, name)).st_ino for name in os.listdir(self.to)}, before)
        old = self.read("hapair.json")
        self.assertEqual(self.init("--pair", "other", "--force").returncode, 0)
        self.assertIn('"pair": "other"', self.read("hapair.json"))
        self.assertEqual(self.read("hapair.json~"), old)
        self.assert_belong_together()

    def test_flags_that_cannot_be(self):
        for flag, given, said in (
                ("--link", "10.11.0.300=10.11.0.2", '--link: found "10.11.0.300=10.11.0.2"; allowed: OWN_ADDRESS=PARTNER_ADDRESS, both numeric'),
                ("--partner", "be ta", '--partner: found "be ta"; allowed: 1 to 31 letters, '),
                ("--partner", "alpha", "--partner: found this node's name; allowed: the partner's name"),
                ("--fence", "fence_nobody ip=1", '--fence: found "fence_nobody", and /usr/sbin/fence_nobody does not exist on this node; allowed: '),
                ("--fence", "/bin/true lanplus", '--fence: found "lanplus"; allowed: options as NAME=VALUE'),
                ("--pool", "name=p,home=gamma", '--pool: home: found "gamma"; allowed: "alpha" or "beta"'),
                ("--pool", "name=p,home=beta,device=sda", '--pool: device: found "sda"; allowed: an absolute path'),
                ("--pool", "name=p,home=beta,device=/dev/a,directory=/a,ip=192.0.2.10/64", '--pool: ip: found "192.0.2.10/64"; allowed: ')):
            with self.subTest(given):
                done = self.init(flag, given, without=(flag,))
                self.assertEqual(done.returncode, 2)
                self.assertTrue(done.stderr.startswith(f"hapair: {said}"), done.stderr)
                self.assertFalse(os.path.exists(self.to))
        self.assertIn("--partner: found nothing; allowed: ", self.init(without=("--partner",)).stderr)

    def test_the_mailbox_is_no_pool_disk_under_any_name(self):
        done = self.init("--mailbox", "/dev/disk/by-id/wwn-1")
        self.assertEqual((done.returncode, os.path.exists(self.to)), (2, False))
        self.assertIn("found the mailbox disk", done.stderr)
        done = self.init("--mailbox", "/dev/disk/by-id/../by-id/wwn-1")
        self.assertEqual(done.returncode, 78)
        self.assertIn("(disk mailbox) and /dev/disk/by-id/wwn-1 (pool-a/fs) are the same", done.stdout)

    def test_an_unusable_fence_agent_covers_nothing(self):
        agent = os.path.join(self.files.folder, "fence_scsi")
        os.symlink("/bin/true", agent)
        done = self.init("--json", "--fence", f"{agent} plug=beta", "--without", "fencing", without=("--fence",))
        kinds = [each["kind"] for each in json.loads(done.stdout)["uncovered"]]
        self.assertLessEqual({"partner-down", "mains-lost"}, set(kinds))

    def test_it_says_what_would_need_an_operator(self):
        answer = json.loads(self.init("--json").stdout)
        self.assertIn("mains-lost", [each["kind"] for each in answer["uncovered"]])
        self.assertIn("The disks of pool-a are not reserved", answer["protection"][0])
        self.assertIn('"action": "cycle"', self.read("hapair.beta.json"))
        self.assertNotIn("stays-off", [each["kind"] for each in answer["uncovered"]])
        said = self.init("--force", "--without", "power-on").stdout
        self.assertIn("loses mains power", said)
        self.assertIn('is switched off\n    remedy: set "action": "cycle"', said)
        self.assertIn('"action": "off"', self.read("hapair.json"))
        self.assertEqual(self.init("--force", "--without", "everything").returncode, 2)

    def test_what_a_script_reads(self):
        answer = json.loads(self.init("--json").stdout)
        self.assertEqual((answer["written"][0], answer["problems"]), (f"{self.to}/pair.key", []))


class AtATerminal(Start):
    """Real answers: each is given to the question that it is for."""

    def converse(self, answers, *flags):
        """`answers`: a pattern of the question, and what is typed. The patterns come in this order. Returns all that was on the screen."""
        pid, terminal = pty.fork()
        if pid == 0:
            os.environ["OCF_ROOT"] = os.path.join(self.files.folder, "ocf")
            os.execv(self.files.program, [self.files.program, "init", "--dir", self.to, *NO_NAME_LOOKUP, *flags])
        screen, seen, end = "", 0, time.monotonic() + PATIENCE_S
        answers = list(answers)
        while time.monotonic() < end:
            if not select.select([terminal], [], [], 0.1)[0]:
                continue
            try:
                screen += os.read(terminal, 65536).decode()
            except OSError:  # it ended
                break
            while answers and (found := re.search(answers[0][0], screen[seen:])):
                seen += found.end()
                os.write(terminal, answers.pop(0)[1].encode() + b"\n")
        self.assertEqual(answers, [], screen)
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), screen.replace("\r\n", "\n")

    def test_answers_and_typing_mistakes(self):
        """Questions for everything but the interfaces, of which each machine has others."""
        code, screen = self.converse([
            (r"Pair name \[pair\]: ", ""),
            (r"This node's name \[.*\]: ", "al pha"),
            (r'found "al pha"; allowed: .*\n.*This node\'s name \[.*\]: ', "alpha"),
            (r"Partner's name: ", ""),
            (r"found nothing; allowed: .*\n.*Partner's name: ", "alpha"),
            (r"found this node's name; allowed: the partner's name\s+Partner's name: ", "beta"),
            (r"beta is powered off by \[none\]: ", "fence_impilan ip=10.0.0.12"),
            (r'found "fence_impilan", and /usr/sbin/fence_impilan does not exist.*\n.*beta is powered off by \[none\]: ', "/bin/true ip=10.0.0.12"),
            (r"alpha is powered off by: ", ""),
            (r"found nothing; allowed: a fence device, .*\n.*alpha is powered off by: ", "/bin/true ip=10.0.0.11"),
            (r"160 KiB, .* \[none\]: ", "777"),
            (r"found \"?777\"?; allowed: .* path\s+Mailbox disk: .* \[none\]: ", "/dev/disk/by-id/wwn-9"),
            (r"Disk that alpha normally serves: ", "/dev/disk/by-id/wwn-1"),
            (r"Pool name \[pool-a\]: ", ""), (r"Service \(.*\) \[none\]: ", ""),
            (r"Mount point \[/srv/pool-a\]: ", ""), (r"File system type \[xfs\]: ", ""),
            (r"Service address .* \[none\]: ", "192.0.2.300/24"),
            (r'found "192.0.2.300/24"; allowed: .*\n.* \[none\]: ', "192.0.2.10/24"),
            (r"Disk that beta normally serves \[none\]: ", "/dev/disk/by-id/wwn-1"),
            (r"found the disk of pool-a; allowed: a different disk\s+Disk that beta normally serves \[none\]: ", "")],
            "--link", "10.11.0.1=10.11.0.2")
        self.assertEqual(code, 0, screen)
        self.assertIn("\nCopy to beta:\n", screen)
        self.assertIn('"ip": "192.0.2.10", "cidr_netmask": 24', self.read("hapair.json"))
        self.assert_belong_together()

    def test_answers_for_services(self):
        for agent in ("hapair/ZFS", "hapair/LVM-activate", "hapair/nfs-server", "hapair/iscsi-target"):
            os.chmod(self.files.write(f"ocf/resource.d/{agent}", "#!/bin/sh\n"), 0o755)
        code, screen = self.converse([
            (r"Disk that alpha normally serves: ", "zfs=tank"), (r"Pool name .*: ", ""),
            (r"Service \(.*: ", "nvme"), (r"needs a ZFS volume.*\n.*Service \(.*: ", "nfs"),
            (r"Mount point \[/tank\]: ", ""),
            (r"Service address .*: ", ""), (r"found nothing; .*\n.*Service address .*: ", "192.0.2.10/24"),
            (r"Clients, such as 192.*: ", ""), (r"found nothing; .*\n.*Clients, .*: ", "192.0.2.5, 192.0.2.6(ro)"),
            (r"Disk that beta normally serves .*: ", "lvm=vg"), (r"GROUP/VOLUME, .*\n.*serves .*: ", "lvm=vg/data"),
            (r"Pool name .*: ", ""), (r"Service \(.*: ", "iscsi"), (r"Service address .*: ", "192.0.2.11/24"),
            (r"Clients, such as iqn.*: ", "iqn.2026-01.org.example:c")],
            "--pair", "lab", "--node", "alpha", "--partner", "beta", "--link", "10.11.0.1=10.11.0.2", "--fence", "none",
            "--mailbox", "/dev/disk/by-id/wwn-9")
        self.assertEqual(code, 0, screen)
        self.assertIn("On a client:\n  mount -t nfs -o X-mount.mkdir 192.0.2.10:/tank /mnt/pool-a\n  iscsiadm ", screen)
        self.assertIn("/tank is exported to 192.0.2.5 (read and write), 192.0.2.6 (read)", screen)
        self.assertIn("pool-b: iqn.2026-01.org.example:c may read and write", screen)
        self.assertIn('"0 /dev/vg/data serial=', self.read("hapair.json"))
        self.assert_belong_together()

    def test_the_answers_end(self):
        code, screen = self.converse([(r"Pair name \[pair\]: ", "\x04")])
        self.assertEqual(code, 2)
        self.assertIn("input ended before the last question; nothing was written", screen)
        self.assertFalse(os.path.exists(self.to))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    BUILD_FOLDER = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
