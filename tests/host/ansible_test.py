"""The Ansible role and the Debian package, on two servers under systemd. Run deploy/package first.

usage: ansible_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import re
import shlex
import subprocess
import sys

import apply_test
from fresh_servers import NUMBERS, PASSWORD, SOURCE, UNITS, FreshServers
from vm.admin.install import as_next_build

PACKAGES = SOURCE / "build/packages"
SECRET = "another secret"


class BareServers(FreshServers):
    """hapair is not installed. Each server has its own /usr and package database."""

    def add_units(self, server):
        for unit in UNITS:
            os.symlink(f"/lib/systemd/system/{unit}", f"{server.units}/{unit}")

    def add_programs(self, node):
        subprocess.run(["cp", "-a", "/var/lib/dpkg", f"/proc/{self.servers[node].leader}/root/var/lib"], check=True)
        self.shell(node, """mount -t tmpfs tmpfs /var/cache; mount -t tmpfs tmpfs /var/log
            mkdir -p /run/usr/upper /run/usr/work /var/lib/apt/lists/partial /var/cache/apt/archives/partial
            mount -t overlay -o lowerdir=/usr,upperdir=/run/usr/upper,workdir=/run/usr/work usr /usr""")


class Role(apply_test.Servers):
    def setUp(self):
        self.pair = BareServers("/nonexistent", self.addCleanup)
        self.output = ""
        self.addCleanup(self.assert_harmless)
        self.package, = PACKAGES.glob("hapair_*.deb")
        self.wanted = [self.wanted_pool("office", "alpha", 100, ",service=smb,clients=10.88.1.3")]

    def wanted_pool(self, name, home, number, more=""):
        return {"name": name, "settings": self.pool(name, home, number).partition(",")[2] + more}

    def host(self, node):
        python = self.pair.folder / f"python-{node}"
        python.write_text(f'#!/bin/sh\nexec {shlex.join(self.pair.command(node, "/usr/bin/python3"))} "$@"\n')
        python.chmod(0o755)
        return {"ansible_python_interpreter": str(python),
                "hapair_fence": f'{self.pair.folder}/fence_test password="{PASSWORD}" ip=10.0.0.1{NUMBERS[node]}'}

    def play(self, *options, fails=False):
        """Returns the number of changes."""
        inventory = self.pair.folder / "inventory.json"
        inventory.write_text(json.dumps({"hapair": {"hosts": {node: self.host(node) for node in NUMBERS}, "vars": {
            "ansible_connection": "local", "ansible_become": False, "ansible_remote_tmp": str(self.pair.folder),
            "hapair_debs": [str(self.package)], "hapair_packages": ["samba"], "hapair_secrets": {"chap": SECRET},
            "hapair_via": self.pair.via[1], "hapair_pools": self.wanted}}}))
        done = subprocess.run(["ansible-playbook", "-vvv", "--diff", "-i", inventory, "site.yml", *options], input="",
                              cwd=SOURCE / "deploy/ansible", capture_output=True, text=True, check=False,
                              env=os.environ | {"ANSIBLE_HOME": str(self.pair.folder), "LC_ALL": "C.UTF-8"})
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode != 0, fails, self.output[-5000:])
        self.assertEqual([secret for secret in (PASSWORD, SECRET) if secret in self.output], [])
        return sum(map(int, re.findall(r" changed=(\d+)", done.stdout)))

    def expect_one_change(self):
        def state():
            return [self.pair.run(node, "sh", "-c", "cksum /etc/hapair/* /usr/bin/hapair").stdout for node in NUMBERS]
        before = state()
        self.assertGreater(self.play("--check"), 0)
        self.assertEqual(state(), before)
        self.assertGreater(self.play(), 0)
        self.wait_ok()
        self.assertEqual(self.play(), 0)

    def test_a_pair_is_set_up_changed_and_repaired(self):
        self.expect_one_change()
        self.assertEqual(self.play("--check"), 0)
        self.assertEqual(self.pair.shell("beta", "cd /etc/hapair; stat -c %a chap; cat chap"), f"600\n{SECRET}\n")

        self.wanted.append(self.wanted_pool("second", "beta", 101))
        self.wanted[0]["shares"] = ["share=docs", "share=forms"]
        self.expect_one_change()
        self.assertEqual(self.pools("beta"), {"office": ("alpha", "serving"), "second": ("beta", "serving")})

        self.wanted[1] = {"name": "second", "state": "absent"}
        self.wanted[0] |= {"shares": ["share=docs(ro)"], "removed_shares": ["share=forms"]}
        self.expect_one_change()
        self.assertEqual(self.pair.shell("beta", "hapair share list office").split(),
                         ["share=office", "share=docs(ro)", "clients=10.88.1.3"])
        self.assertEqual((list(self.pools("beta")), self.stops("alpha", "office")), (["office"], []))

        self.pair.replace("alpha", self.pair.destroy("alpha"), "10.0.0.11")
        self.play()
        self.wait_ok()

        self.wanted[0]["settings"] += ",clients=10.88.1.7"
        self.play(fails=True)
        self.assertIn("exists with other settings", self.output)

    def test_an_upgrade_needs_a_healthy_pair_and_stops_no_pool(self):
        def builds():
            return [self.pair.ask(node, "status")["build"] for node in NUMBERS]
        self.play()
        before = builds()
        as_next_build(self.package, self.pair.folder, before[0])
        self.package = self.pair.folder / self.package.name
        self.pair.shell("alpha", "hapair disable takeover --reason test")
        self.play(fails=True)
        self.assertEqual(builds(), before)
        self.pair.shell("alpha", "hapair enable takeover")
        self.expect_one_change()
        self.assertEqual([build[-4:] for build in builds()], ["next", "next"])
        self.assertEqual(self.stops("alpha", "office"), [])


if __name__ == "__main__":
    sys.exit(apply_test.main())
