"""Nothing but hapair starts or serves a pool's storage: the rules, and the repairs of hapair prepare.

usage: outside_test.py BUILD_FOLDER [TEST...]"""

import json
import sys

import apply_test
from apply_test import FILE, Servers
from fresh_servers import NUMBERS, SOURCE, wait_until
from rules_test import WithoutDaemons

DISK = "/run/disks/data"
FOLDER = "/var/lib/data"
FILES = f"name=p,home=alpha,device={DISK},directory={FOLDER},fstype=ext4"
OWN_LINE = "tmpfs /var/lib/other tmpfs defaults 0 0\n"
UNITS = "/etc/systemd/system"
CACHES = SOURCE / "tests/unit/agent/types/outside"


class OneNode(WithoutDaemons):
    """alpha has the configuration, and no daemon runs. Its /etc and /var/lib are private."""

    def configure(self, *pools):
        self.pair.disk("data")
        self.shell(f"""mkdir -p {FOLDER} /var/lib/nfs; : >/etc/fstab; : >/etc/exports; : >/var/lib/nfs/etab
            rm -rf /etc/exports.d /etc/samba/smb.conf; hostname alpha
            for name in zpool modprobe udevadm; do cp /bin/true /usr/local/bin/$name; done""")
        self.set_up(*pools)
        self.assertEqual(self.problems(), [])

    def shell(self, script):
        return self.pair.shell("alpha", script)

    def write(self, file, text):
        self.pair.shell("alpha", f"mkdir -p $(dirname {file}); cat >{file}", text)

    def write_unit(self, name, text):
        """This systemd loads units only from /run."""
        for folder in (UNITS, "/run/systemd/system"):
            self.write(f"{folder}/{name}", f"{text}[Install]\nWantedBy=basic.target\n")

    def read(self, file):
        return self.shell(f"cat {file}")

    def active_lines(self, file):
        return "".join(line for line in self.read(file).splitlines(True) if not line.startswith("#"))

    def is_mounted(self, folder):
        return f" {folder} " in self.read("/proc/mounts")

    def problems(self):
        return self.pair.ask("alpha", "check")["problems"]

    def assert_refused(self, *texts):
        problems = self.problems()
        self.assertEqual(len(problems), len(texts), problems)
        for problem, text in zip(problems, texts):
            self.assertIn(text, problem)

    def prepare(self, status=0):
        done = self.pair.run("alpha", "hapair", "prepare")
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def assert_repaired(self, *texts):
        self.assert_refused(*texts)
        self.prepare()
        self.assertEqual(self.problems(), [])


class Mounts(OneNode):
    def test_each_form_of_an_fstab_line_is_commented_out(self):
        self.configure(FILES)
        device = self.shell(f"readlink {DISK}").strip()
        self.shell(f"""mkdir /run/dev; mount --rbind /dev /run/dev; mount --make-rprivate /dev
            mount -t tmpfs none /dev; cp -a /run/dev/null /run/dev/urandom /run/dev/loop* /dev
            mkdir -p /dev/disk/by-uuid /dev/disk/by-label; ln -s {device} /dev/disk/by-uuid/1234
            ln -s {device} '/dev/disk/by-label/my\\x20data'""")
        for line in (f"{DISK} {FOLDER} ext4 defaults 0 2", f"{device} /var/lib/old ext4 noauto",
                     "UUID=1234 /var/lib/old ext4 defaults", 'LABEL="my\\040data" /var/lib/old ext4 nofail',
                     f"LABEL=gone {FOLDER}/ ext4 noauto,x-systemd.automount", f"{DISK} none swap sw",
                     f"{FOLDER}/homes /var/lib/export none bind", f"/srv:{FOLDER} /var/lib/all fuse.mergerfs defaults",
                     f"bindfs#{FOLDER} /var/lib/all fuse defaults"):
            with self.subTest(line):
                self.write("/etc/fstab", f"{OWN_LINE}{line}\n")
                self.assert_repaired("line 2 of /etc/fstab")
                self.assertEqual(self.active_lines("/etc/fstab"), OWN_LINE)
                self.assertEqual(self.read("/etc/fstab.before-hapair"), f"{OWN_LINE}{line}\n")
        self.assertEqual(len(self.shell("ls /etc/fstab.before-hapair*").split()), 9)

    def test_other_lines_are_accepted(self):
        self.configure(FILES)
        self.write("/etc/fstab", f"{OWN_LINE}# {DISK} {FOLDER} ext4\nLABEL=gone {FOLDER} ext4 noauto\n"
                                 f"{self.pair.disk('own')} {FOLDER}2 ext4 defaults\n")
        self.assertEqual(self.problems(), [])

    def test_a_mounted_file_system_is_unmounted_once_it_is_unused(self):
        self.configure(FILES)
        lines = f"{DISK} {FOLDER} ext4 defaults\n{FOLDER} /var/lib/export none bind\n"
        self.write("/etc/fstab", lines)
        self.shell(f"mkdir /var/lib/export; mount -a; echo kept >{FOLDER}/file; "
                   f"systemd-run --unit=user --service-type=exec --working-directory={FOLDER} sleep 600")
        self.assertIn(f"unmount {FOLDER}", self.shell("hapair prepare --dry-run"))
        self.assertTrue(self.is_mounted("/var/lib/export"))
        self.assertIn(f"cannot unmount {FOLDER}", self.prepare(status=1).stderr)
        self.assertEqual(self.read("/etc/fstab"), lines)
        self.shell("systemctl stop user")
        self.assert_repaired("line 1 of /etc/fstab", "line 2 of /etc/fstab")
        self.assertFalse(self.is_mounted(FOLDER) or self.is_mounted("/var/lib/export"))
        self.assertEqual(self.shell(f"mount {DISK} {FOLDER}; cat {FOLDER}/file"), "kept\n")

    def test_a_disk_or_folder_that_may_be_the_nodes_own_is_left_alone(self):
        self.configure(FILES)
        for disk, folder in ((DISK, "/var/lib/own"), (self.pair.disk("own"), FOLDER)):
            line = f"{disk} {folder} ext4 defaults\n"
            self.write("/etc/fstab", line)
            self.shell(f"mkdir -p {folder}; mount {folder}")
            self.assertIn(f"unmount {folder}", self.prepare(status=1).stderr)
            self.change("apply", "--repair", status=78)
            self.assertEqual((self.read("/etc/fstab"), self.is_mounted(folder)), (line, True))
            self.shell(f"umount {folder}")

    def test_a_mount_unit_is_disabled_and_renamed(self):
        self.configure(FILES)
        unit = f"[Mount]\nWhat=LABEL=gone\nWhere={FOLDER}\n"
        self.write(f"{UNITS}/var-lib-data.mount", unit)
        self.write_unit("var-lib-data.automount", f"[Automount]\nWhere={FOLDER}\n")
        self.assertEqual(self.problems(), [])
        self.shell("systemctl enable var-lib-data.automount")
        self.assert_repaired("var-lib-data.mount can mount")
        self.assertEqual(self.read(f"{UNITS}/var-lib-data.mount.before-hapair"), unit)
        self.assertEqual(self.shell(f"find {UNITS} -type l -name 'var-lib-data*'"), "")

    def test_a_mount_inside_the_pools_folder_is_refused(self):
        self.configure(FILES)
        line = f"{self.pair.disk('own')} {FOLDER}/archive ext4 defaults\n"
        self.write("/etc/fstab", line)
        self.assertIn("add that file system to the pool", self.prepare(status=1).stderr)
        self.assertEqual(self.read("/etc/fstab"), line)

    def test_an_overlay_on_the_pools_folder_is_commented_out(self):
        self.configure(FILES)
        self.write("/etc/fstab", f"overlay /var/lib/own overlay lowerdir=/usr,upperdir={FOLDER}/u,workdir={FOLDER}/w\n")
        self.assert_repaired("line 1 of /etc/fstab")

    def test_crypttab_may_not_open_the_pools_disk(self):
        self.configure(FILES)
        self.write("/etc/crypttab", f"secret {DISK} none luks\n")
        self.assert_repaired("line 1 of /etc/crypttab")


class Units(OneNode):
    def test_a_unit_of_the_pool_and_its_socket_are_disabled(self):
        self.configure(FILES)
        self.write_unit("thing.service", "[Service]\nExecStart=sleep 600\n")
        self.write_unit("thing.socket", "[Socket]\nListenStream=/run/thing\n")
        self.edit("alpha", '"resources": [', '"resources": [{"name": "thing", "type": "systemd:thing.service"},')
        self.assertEqual(self.problems(), [])
        self.shell("systemctl enable thing.service thing.socket")
        self.assert_repaired("thing.service is enabled", "thing.socket is enabled")

    def test_a_unit_of_the_pool_that_an_enabled_unit_needs_is_refused(self):
        self.configure(FILES)
        for name, needs in (("thing", ""), ("middle", "Requires=thing.service"), ("front", "")):
            self.write_unit(f"{name}.service", f"[Unit]\n{needs}\n[Service]\nExecStart=sleep 600\n")
        self.write(f"{UNITS}/front.service.d/more.conf", "[Unit]\nWants=other.service middle.service\n")
        self.edit("alpha", '"resources": [', '"resources": [{"name": "thing", "type": "systemd:thing.service"},')
        self.assertEqual(self.problems(), [])
        self.shell("systemctl enable front.service")
        self.assert_refused("front.service is enabled and needs thing.service")
        self.edit("alpha", '"resources": [', '"resources": [{"name": "front", "type": "systemd:front.service"},')
        self.assert_repaired("front.service is enabled, so")

    def test_a_timer_that_starts_a_unit_of_the_pool_is_refused(self):
        self.configure(FILES)
        self.write_unit("thing.service", "[Service]\nExecStart=sleep 600\n")
        self.write_unit("dump.service", "[Unit]\nRequires=thing.service\n[Service]\nExecStart=true\n")
        self.edit("alpha", '"resources": [', '"resources": [{"name": "thing", "type": "systemd:thing.service"},')
        for timer, setting in (("dump.timer", ""), ("nightly.timer", "Unit=thing.service")):
            self.write_unit(timer, f"[Timer]\nOnCalendar=daily\n{setting}\n")
            self.assertEqual(self.problems(), [])
            self.shell(f"systemctl enable {timer}")
            self.assert_refused(f"{timer} is enabled and needs thing.service")
            self.shell(f"systemctl disable {timer}")

    def test_a_boot_imports_no_zfs_pool(self):
        self.configure("name=p,home=alpha,zfs=tank/data")
        self.shell(f"mkdir -p /etc/zfs; cp {CACHES}/tank2-tank.cache /etc/zfs/zpool.cache")
        self.change("apply", status=0)  # zpool create writes this file
        self.write_unit("zfs-import-scan.service", "[Service]\nExecStart=true\n")
        self.shell("systemctl enable zfs-import-scan.service")
        self.assert_repaired("zpool.cache lists tank", "zfs-import-scan.service is enabled")
        self.shell(f"cd /etc/zfs; cmp zpool.cache {CACHES}/tank2.cache; "
                   f"cmp zpool.cache.before-hapair {CACHES}/tank2-tank.cache")


class Exports(OneNode):
    def test_the_pools_exports_are_removed_and_the_others_stay(self):
        self.configure(FILES)
        own = f"{FOLDER}2 10.88.1.0/24(rw,no_subtree_check)\n"
        self.write("/etc/exports", f'{own}"{FOLDER}" *(rw,no_subtree_check) \\\n  10.88.1.7(ro,no_subtree_check)\n')
        self.write("/etc/exports.d/more.exports", f"{FOLDER}/my\\040files 2001:db8::/64(rw,no_subtree_check)\n")
        self.shell(f"mkdir '{FOLDER}/my files' {FOLDER}2")
        self.assert_refused("line 2 of /etc/exports ", "line 1 of /etc/exports.d/more.exports")
        self.pair.run("alpha", "exportfs", "-a")
        self.assert_repaired("/etc/exports ", "more.exports", *["the running NFS server"] * 3)
        self.assertEqual((self.active_lines("/etc/exports"), self.active_lines("/etc/exports.d/more.exports")),
                         (own, ""))
        self.assertEqual([line.split()[0] for line in self.read("/var/lib/nfs/etab").splitlines()], [f"{FOLDER}2"])

    def test_an_export_above_the_pool_counts_only_if_it_crosses_mounts(self):
        self.configure(FILES)
        self.write("/etc/exports", "/var/lib *(ro)\n")
        self.assertEqual(self.problems(), [])
        self.write("/etc/exports", "/var/lib *(ro,crossmnt)\n")
        self.assertIn("remove crossmnt", self.prepare(status=1).stderr)
        self.assert_refused("and the pool below it")

    def test_a_backslash_in_a_comment_continues_no_line(self):
        self.configure(FILES)
        own = "/var/lib/own *(ro) # was D:\\\n"
        self.write("/etc/exports", f"{own}{FOLDER} *(rw) # was E:\\\n{own}")
        self.shell("chown 5:6 /etc/exports")
        self.assert_repaired("line 2 of /etc/exports")
        self.assertEqual(self.active_lines("/etc/exports"), own + own)
        self.assertEqual(self.shell("stat -c %u:%g /etc/exports"), "5:6\n")

    def test_an_export_through_a_bind_mount_is_found(self):
        self.configure(FILES)
        root = "/var/lib/export *(ro,fsid=0)\n"
        self.write("/etc/fstab", f"{FOLDER}/homes /var/lib/export/homes none bind\n")
        self.write("/etc/exports", f"{root}/var/lib/export/homes *(rw,nohide)\n")
        self.assert_repaired("line 1 of /etc/fstab", "line 2 of /etc/exports")
        self.assertEqual(self.active_lines("/etc/exports"), root)
        self.write("/etc/exports", "/var/lib/export *(ro,crossmnt)\n")
        self.assertEqual(self.problems(), [])
        self.shell(f"mkdir -p /var/lib/export/homes; mount {DISK} {FOLDER}; "
                   f"mount --bind {FOLDER} /var/lib/export/homes")
        self.assertIn("/var/lib/export and the pool below it", " ".join(self.problems()))


class Shares(OneNode):
    def enable_samba(self):
        self.shell(f"mkdir -p {UNITS}/multi-user.target.wants; "
                   f"ln -sf /lib/systemd/system/smbd.service {UNITS}/multi-user.target.wants")

    def test_a_share_of_an_enabled_samba_is_commented_out(self):
        self.configure(FILES)
        self.shell(f"rm -f {UNITS}/*.wants/smbd.service")
        self.write("/etc/samba/smb.conf", f"[global]\ninclude = /etc/samba/more.conf\n[old]\nPath = {FOLDER}\n"
                                          "read only = no\n[own]\npath = /srv\n"
                                          "[printers]\npath = /var\nprintable = yes\n")
        self.write("/etc/samba/more.conf", f"[users]\npath = {FOLDER}/%U\n")
        self.assertEqual(self.problems(), [])
        self.enable_samba()
        self.assert_repaired("[users] in /etc/samba/more.conf", "[old] in /etc/samba/smb.conf")
        shown = self.shell("mkdir -p /var/lib/samba; testparm -s")
        self.assertEqual([line for line in shown.split() if line.startswith("[")], ["[global]", "[own]", "[printers]"])
        self.assertNotIn("read only", shown)

    def test_each_way_to_give_a_share_its_path_is_found(self):
        self.configure(FILES)
        self.enable_samba()
        self.write("/etc/samba/path.conf", f"path = {FOLDER}\n")
        for text in ("[data]\ninclude = /etc/samba/path.conf\n", "[data]\npath = /var/lib/%S\n",
                     f"[model]\npath = {FOLDER}\navailable = no\n[data]\navailable = yes\ncopy = model\n",
                     f"[global]\npath = {FOLDER}\n[data]\nread only = no\n", "[data]\npath = /var/lib/da\\\nta\n",
                     f"[data]\npath = {FOLDER}\n[global]\navailable = no\n",
                     f"[data]\npath = /srv\n[own]\npath = /srv\n[DATA]\npath = {FOLDER}\n"):
            with self.subTest(text):
                self.write("/etc/samba/smb.conf", text)
                path = self.shell("mkdir -p /var/lib/samba; testparm -s --section-name=data --parameter-name=path")
                self.assertIn(path, (f"{FOLDER}\n", "/var/lib/%S\n"))
                self.assert_refused(f"[data] in /etc/samba/smb.conf serves {FOLDER} ")

    def test_an_include_with_a_variable_is_read(self):
        self.configure(FILES)
        self.enable_samba()
        for variable, name in (("%h", "alpha"), ("%U", "member")):
            self.write("/etc/samba/smb.conf", f"[global]\ninclude = /etc/samba/smb.conf.{variable}\n")
            self.write(f"/etc/samba/smb.conf.{name}", f"[data]\npath = {FOLDER}\n[off]\npath = {FOLDER}\n-valid = no\n")
            self.assert_repaired(f"[data] in /etc/samba/smb.conf.{name}")

    def test_the_home_folder_of_a_user_counts(self):
        self.configure(FILES)
        self.enable_samba()
        self.write("/etc/samba/smb.conf", "[homes]\nread only = no\n")
        self.shell(f"echo database:x:471:471::{FOLDER}:/bin/sh >>/etc/passwd")
        self.assertEqual(self.problems(), [])
        self.shell(f"echo member:x:4711:4711::{FOLDER}/member:/bin/sh >>/etc/passwd")
        self.assert_refused("[homes] in /etc/samba/smb.conf serves home folders on the pool")

    def test_a_share_that_another_copies_stays(self):
        self.configure(FILES)
        self.enable_samba()
        text = f"[data]\npath = {FOLDER}\nhosts allow = 10.0.0.0/8\n[own]\ncopy = data\npath = /srv\n"
        self.write("/etc/samba/smb.conf", text)
        self.assertIn("give [own] its own settings", self.prepare(status=1).stderr)
        self.assertEqual(self.read("/etc/samba/smb.conf"), text)

    def test_a_user_share_is_refused(self):
        self.configure(FILES)
        self.enable_samba()
        self.write("/var/lib/samba/usershares/data", f"#VERSION 2\npath={FOLDER}\nsharename=data\n")
        self.assert_refused("net usershare delete")


class SavedTargets(OneNode):
    def test_only_the_pools_disk_is_removed(self):
        def lio(*names):
            return {"storage_objects": [{"plugin": "block", "name": name, "dev": f"/run/disks/{name}"}
                                        for name in names],
                    "targets": [{"wwn": f"iqn.2026-01.org.example:{name}",
                                 "tpgs": [{"luns": [{"index": 0, "storage_object": f"/backstores/block/{name}"}]}]}
                                for name in names]}

        def nvmet(*names):
            return {"ports": [{"subsystems": list(names)}],
                    "subsystems": [{"nqn": name, "namespaces": [{"device": {"path": f"/run/disks/{name}"}}]}
                                   for name in names]}
        self.configure(FILES)
        for file, saved in (("/etc/rtslib-fb-target/saveconfig.json", lio), ("/etc/nvmet/config.json", nvmet)):
            self.write(file, json.dumps(saved("data", "own")))
            self.shell(f"chmod 600 {file}")
            self.assert_repaired(f"{file} has {DISK}")
            self.assertEqual(json.loads(self.read(file)), saved("own"))
            self.assertEqual(json.loads(self.read(f"{file}.before-hapair")), saved("data", "own"))
            self.assertEqual(self.shell(f"stat -c %a {file}*").split(), ["600", "600"])


class OfferedDisks(OneNode):
    def test_a_disk_that_the_node_has_mounted_is_no_lun_or_namespace(self):
        self.configure(FILES)
        own = self.pair.disk("own")
        for service in ("iscsi", "nvme"):
            words = ("pool", "add",
                     f"name={service},home=alpha,device={own},ip=10.88.1.100/24,service={service},clients=*")
            self.pair.shell("beta", f"mkdir -p /var/lib/own; mount {own} /var/lib/own")
            self.assertIn("is mounted at /var/lib/own", self.change(*words, "--repair", status=78).stderr)
            self.pair.shell("beta", "umount /var/lib/own")
            self.change(*words, status=0)
            self.change("pool", "remove", service, status=0)


class RunningPair(Servers):
    def add_line(self, node, pool):
        self.pair.shell(node, f"echo /run/disks/{pool} /var/lib/{pool} ext4 defaults >>/etc/fstab")

    def has_line(self, node, pool):
        return f"\n/run/disks/{pool}" in "\n" + self.pair.shell(node, "cat /etc/fstab")

    def test_a_new_pool_is_refused_until_its_repair_is_requested(self):
        self.set_up_pair()
        words = ("pool", "add", self.pool("more", "alpha", 101))
        for node in NUMBERS:
            self.add_line(node, "more")
        self.pair.shell("alpha", "mkdir /var/lib/more; mount /var/lib/more; echo kept >/var/lib/more/file")
        self.assertIn("--repair", self.hapair("alpha", *words, status=78).stderr)
        self.assertTrue(all(self.has_line(node, "more") for node in NUMBERS))
        self.hapair("alpha", *words, "--repair")
        self.assertFalse(any(self.has_line(node, "more") for node in NUMBERS))
        self.wait_ok()
        self.assertEqual(self.pair.shell("alpha", "cat /var/lib/more/file"), "kept\n")

    def test_a_move_does_not_begin_while_the_node_exports_the_pool(self):
        def refused(node, *words):
            return "own NFS server on alpha" in self.pair.shell(node, f"hapair {' '.join(words)} 2>&1 || true")
        self.pair.shell("alpha", "mkdir -p /var/lib/nfs; : >/var/lib/nfs/etab")
        self.set_up_pair()
        self.wait_ok()
        stops = self.stops("alpha")
        self.pair.shell("alpha", "exportfs -o rw,no_subtree_check '*:/var/lib/pool-a' || true")
        wait_until(lambda: "running NFS server" in json.dumps(self.pair.ask("beta", "health")), "beta has heard of it",
                   self.details)
        self.assertTrue(refused("alpha", "giveback", "pool-a"))
        self.assertTrue(refused("beta", "takeover", "pool-a"))
        self.assertEqual(self.stops("alpha"), stops)

    def test_a_pair_with_old_lines_starts_and_serves_and_is_critical_until_prepared(self):
        def wait_served(node):
            wait_until(lambda: self.pools(node).get("pool-a") == (node, "serving"), f"{node} serves", self.details)

        def findings():
            return [each["level"] for each in self.pair.ask("alpha", "health").get("findings", [])
                    if "/etc/fstab" in each["text"]]
        self.set_up_pair()
        for node in NUMBERS:
            self.pair.shell(node, f"systemctl stop hapaird; rm {FILE}.applied")
            self.add_line(node, "pool-a")
        for node in NUMBERS:
            self.pair.shell(node, "systemctl start hapaird")
        wait_until(lambda: set(findings()) == {"critical"}, "health is critical", self.details)
        self.hapair("alpha", "apply", status=78)
        wait_served("alpha")
        self.pair.shell("beta", "hapair takeover pool-a --wait")
        wait_served("alpha")
        stops = self.stops("alpha")
        for node in NUMBERS:
            self.pair.shell(node, "hapair prepare")
        self.wait_ok()
        self.assertEqual(self.stops("alpha"), stops)
        self.pair.shell("alpha", "mountpoint /var/lib/pool-a")


if __name__ == "__main__":
    sys.exit(apply_test.main())
