"""What `hapair check` says about the settings of the jobs for sanoid, syncoid and restic.

usage: backup_jobs_test.py BUILD_FOLDER"""

import json
import re
import sys
import unittest

import recipes_test

ON_ZFS = "zfs=tank/data,ip=192.0.2.10/24,service=nfs,clients=*"
ON_LVM = "lvm=vg0/data,directory=/srv/a,ip=192.0.2.10/24,service=nfs,clients=*"
JOBS = {"sanoid": (ON_ZFS, {"keep": "hourly=36,daily=30"}),
        "syncoid": (ON_ZFS, {"copy_to": "copies@192.0.2.9:tank/a"}),
        "restic": (ON_LVM, {"keep": "daily=30", "repository": "sftp://copies@192.0.2.9:2222//srv/restic",
                            "password_file": "/etc/hapair/restic.password", "schedule": "Sun 02:30"})}


class BackupJobs(recipes_test.WithAgents):
    def check(self, recipe, pools=(), edit=list, **changes):
        """Each pool gets the job. `edit` may then change the first pool's resources."""
        self.init(*pools or [JOBS[recipe][0]])
        config = json.loads(re.sub(r"(?m)^\s*//.*$", "", self.file.read_text()))
        for pool in config["pools"]:
            for name in ["sanoid"] * (recipe == "syncoid") + [recipe]:
                parameters = {"timer": f"hapair-{name}@{pool['name']}.timer", **JOBS[name][1]}
                pool["resources"].append({"name": name, "type": "ocf:hapair:systemd-timer", "parameters": parameters})
            parameters.update(changes)
        edit(config["pools"][0]["resources"])
        self.file.write_text(json.dumps(config))
        return self.files.run("check", self.file)

    def assert_refused(self, done, reason):
        self.assertEqual(done.returncode, recipes_test.EX_CONFIG, done.stdout + done.stderr)
        self.assertIn(reason, done.stderr)

    def test_valid_settings_lack_only_what_this_machine_lacks(self):
        for recipe in JOBS:
            with self.subTest(recipe):
                problems = self.check(recipe).stderr.splitlines()
                self.assertEqual([line for line in problems if not re.search("is missing|systemd", line)], [])

    def test_each_job_needs_its_kind_of_storage(self):
        self.assert_refused(self.check("sanoid", [ON_LVM]), "needs a pool on ZFS")
        self.assert_refused(self.check("restic", [ON_ZFS]), "no file system on a volume")

    def test_restic_leaves_out_no_file_system(self):
        def with_mount(**parameters):
            return self.check("restic", edit=lambda resources: resources.insert(2, {
                **resources[1], "name": "more", "parameters": {"directory": "/srv/a/more", **parameters}}))
        self.assert_refused(with_mount(device="LABEL=more", fstype="xfs"), "would not save /srv/a/more")
        self.assertNotIn("would not save", with_mount(device="/dev/vg0/more", fstype="xfs").stderr)
        self.assertNotIn("would not save", with_mount(device="tmpfs", fstype="tmpfs").stderr)

    def test_two_pools_cannot_share_a_repository(self):
        second = "lvm=vg1/data,directory=/srv/b,ip=192.0.2.11/24,service=nfs,clients=*"
        self.assert_refused(self.check("restic", [ON_LVM, second]), "Pool_0 uses it too")

    def test_a_copy_needs_the_job_that_takes_the_snapshots(self):
        self.assert_refused(self.check("syncoid", edit=lambda resources: resources.pop(-2)), "without sanoid's job")

    def test_a_count_that_could_delete_every_snapshot_is_refused(self):
        for keep in ("", "hourly", "hourly=0", "hourly=-1", "hourly=1,hourly=9", "hourly=1,days=3", "hourly=1,"):
            with self.subTest(keep):
                self.assert_refused(self.check("sanoid", keep=keep), "counts from 1 to 9999")
        self.assert_refused(self.check("sanoid", keep="daily=3"), "add a count such as hourly=36")

    def test_a_target_cannot_contain_options_or_commands(self):
        for target in ("tank/a", "host:tank", "-oProxyCommand=x:tank/a", "host:tank/a;reboot", "a@b@c:tank/a"):
            with self.subTest(target):
                self.assert_refused(self.check("syncoid", copy_to=target), "[USER@]HOST:DATASET")

    def test_a_password_in_the_repository_is_refused_and_not_shown(self):
        done = self.check("restic", repository="rest:https://alice:hidden-word@192.0.2.9/")
        self.assert_refused(done, "put it into the environment file")
        self.assertNotIn("hidden-word", done.stdout + done.stderr)

    def test_files_and_schedules_stay_one_value(self):
        self.assert_refused(self.check("restic", password_file="/root/password"), "a file below /etc")
        self.assert_refused(self.check("restic", schedule="daily%n"), "OnCalendar")


if __name__ == "__main__":
    recipes_test.BUILD_FOLDER = sys.argv.pop(1)
    unittest.main()
