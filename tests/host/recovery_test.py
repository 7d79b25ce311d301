"""Everyday failures on real nodes, and how the pair recovers without an operator.

usage: recovery_test.py BUILD_FOLDER [TEST...]"""

import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import disturbances  # noqa: E402
import fencing_test  # noqa: E402
import troubles  # noqa: E402
from harness.local_pair import LocalPair, scripted  # noqa: E402
from world import disks  # noqa: E402
from world.layout import ADDRESSES, NODES, POOLS, RAIL_ADDRESSES, now_ns, partner_of  # noqa: E402

POOL_A, POOL_B = POOLS


def set_resources(name, **options):
    def change(_node, configuration):
        for pool in configuration["pools"]:
            next(resource for resource in pool["resources"] if resource["name"] == name).update(options)
    return change


class Local(unittest.TestCase):
    def make(self, resources, **pool_options):
        pair = LocalPair(fencing_test.BUILD_FOLDER, resources, **pool_options)
        self.addCleanup(pair.end)
        return pair


class Agents(Local):
    def test_one_slow_monitor_stops_nothing(self):
        pair = self.make([scripted("one", monitor_interval_ms=200, monitor_timeout_ms=2000)])
        pair.start()
        pair.wait_served("alpha")
        pair.set_hook("alpha", '[ "$1" != monitor ] || { rm "$node/hook"; sleep 60; }')
        pair.wait("the timeout is logged", lambda: pair.events("alpha", "resource-slow"))
        pair.wait("the next monitor succeeds", lambda: pair.pool("alpha")["resources"][0]["last_result"] == "succeeded")
        self.assertEqual(pair.events("alpha", "resource-stopped"), [])

    def test_monitors_that_always_exceed_their_timeout_stop_nothing(self):
        pair = self.make([scripted("one", monitor_interval_ms=200, monitor_timeout_ms=3000)])
        pair.start()
        pair.wait_served("alpha")
        pair.set_hook("alpha", '[ "$1" != monitor ] || sleep 4')
        pair.wait("two timeouts are logged", lambda: len(pair.events("alpha", "resource-slow")) >= 2)
        self.assertEqual(pair.events("alpha", "resource-stopped"), [])

    def test_a_node_without_the_software_is_only_passed_over(self):
        pair = self.make([scripted("one")])
        pair.set_hook("alpha", "echo 'ocf-exit-reason:no such program' >&2; exit 5")
        pair.start()
        pair.wait_served("beta")
        self.assertTrue(pair.pool("alpha")["resources"][0]["unusable"])
        self.assertIn("no such program", pair.status("alpha")["reason"])

    def test_why_shows_the_error_output_of_a_failed_start(self):
        pair = self.make([scripted("one")])
        pair.set_hook("alpha",
                      '[ "$1" != start ] || { printf "mount: bad superblock\\nocf-exit-reason:no\\n" >&2; exit 1; }')
        pair.start()
        pair.wait_served("beta")
        pair.wait("the failure is logged", lambda: pair.events("alpha", "resource-failed"))
        decision = pair.events("alpha", "resource-failed")[0]["decision"]
        self.assertIn("mount: bad superblock", " ".join(pair.hapair("alpha", "why", str(decision)).stdout.split()))

    def test_why_leaves_an_earlier_move_out_of_a_failed_giveback(self):
        pair = self.make([scripted("one")])
        pair.start()
        pair.wait_served("alpha")
        name = pair.pool("alpha")["name"]
        pair.wait("the pool is handed over", lambda: pair.hapair("alpha", "giveback", name).returncode == 0)
        pair.wait_served("beta")
        pair.set_hook("beta", '[ "$1" != stop ] || exit 1')
        time.sleep(1)  # why also shows what the partner did just before a decision
        pair.wait("the giveback begins", lambda: pair.hapair("beta", "giveback", name).returncode == 0)
        pair.wait("alpha sees the failed stop", lambda: pair.events("alpha", "partner-stop-failed"))
        decision = pair.events("beta", "resource-failed")[0]["decision"]
        story = pair.hapair("beta", "why", str(decision)).stdout
        self.assertIn("resource-failed", story)
        self.assertNotIn("resource-stopped", story)

    def test_daemons_that_were_both_stopped_and_emptied_serve_again(self):
        pair = self.make([scripted("one")])
        pair.start()
        pair.wait_served("alpha")
        for node in NODES:
            pair.processes[node, "hapaird"].terminate()
            pair.processes[node, "hapaird"].wait()
            shutil.rmtree(pair.folder / node / "state")
        pair.start("hapaird")
        # beta may still read the offer that alpha made when it stopped.
        pair.wait("one node serves",
                  lambda: {pair.pool(node).get("state") for node in NODES} == {"serving", "elsewhere"})

    def test_a_thousand_resources_move_with_bounded_parallelism(self):
        pair = self.make([scripted(f"r{i}", after=[], monitor_interval_ms=60000) for i in range(1000)],
                         parallel_actions=4)
        pair.start()
        pair.wait_served("alpha")
        self.assertEqual(pair.hapair("beta", "takeover").returncode, 0)
        busy = [0]

        def moved():
            pools = [pair.pool(node) for node in NODES]
            busy.extend(sum(resource["busy"] in ("start", "stop") for resource in pool["resources"]) for pool in pools)
            return pools[1]["state"] == "serving"
        pair.wait("beta serves the pool", moved)
        self.assertLessEqual(max(busy), 4)
        self.assertEqual([len(list((pair.folder / node / "running").iterdir())) for node in NODES], [0, 1000])


class Disks(Local):
    def mount(self, kind, megabytes):
        """In a mount namespace that ends with the test. Returns the command prefix and the path from outside."""
        folder = Path(tempfile.mkdtemp(prefix="hapair-disk-"))
        self.addCleanup(shutil.rmtree, folder)
        with open(folder / "image", "wb") as image:
            image.truncate(megabytes << 20)
        (folder / "mnt").mkdir()
        options = ["-m0", "-eremount-ro"] if kind == "ext4" else []
        subprocess.run([f"mkfs.{kind}", "-q", *options, folder / "image"], check=True)
        hold = f"mount -o loop {folder}/image {folder}/mnt; echo; cat"
        holder = subprocess.Popen(["unshare", "--mount", "sh", "-ec", hold],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(holder.communicate)
        self.assertEqual(holder.stdout.readline(), b"\n")
        self.inside, self.mounted = ["nsenter", "--mount", f"--target={holder.pid}"], f"{folder}/mnt"
        return Path(f"/proc/{holder.pid}/root{self.mounted}")

    def sh(self, line):
        return subprocess.run([*self.inside, "sh", "-c", line, self.mounted],
                              capture_output=True, text=True, check=False)

    def check_io(self):
        return self.sh(f'{fencing_test.BUILD_FOLDER}/agent/daemon/hapaird --check-io "$0"').returncode

    def test_the_io_check_passes_a_full_or_read_only_file_system_and_fails_a_dead_one(self):
        for kind, megabytes in (("ext4", 16), ("xfs", 300)):
            with self.subTest(kind):
                path = self.mount(kind, megabytes)
                self.sh('fallocate -l 200M "$0/large"; cat /dev/zero >"$0/rest"')
                self.assertEqual(self.check_io(), 0)
                self.assertEqual(self.sh('mount -o remount,ro "$0"').returncode, 0)
                self.assertEqual(self.check_io(), 0)
                self.sh('mount -o remount,rw "$0"')
                disks.shut_down_file_system(str(path))
                self.assertEqual(self.check_io(), 4)

    def test_the_io_check_fails_a_file_system_that_an_error_made_read_only(self):
        self.mount("ext4", 16)
        device = Path(self.sh('findmnt -no SOURCE "$0"').stdout.strip()).name
        Path(f"/sys/fs/ext4/{device}/trigger_fs_error").write_text("test")
        self.assertEqual(self.check_io(), 4)

    def test_the_io_check_fails_an_idle_file_system_whose_disk_is_gone(self):
        self.mount("ext4", 16)
        disks.set_reachable(self.sh('findmnt -no SOURCE "$0"').stdout.strip(), False)
        self.assertEqual(self.check_io(), 4)

    def test_a_full_state_disk_blocks_neither_a_restart_nor_a_takeover(self):
        pair = self.make([scripted("one")])
        (pair.folder / "beta/state").symlink_to(self.mount("ext4", 16))
        pair.start()
        pair.wait_served("alpha")
        pair.wait("the space is set aside", lambda: (pair.folder / "beta/state/state.new").exists() and
                  (pair.folder / "beta/state/state").exists())
        # Even the reserve is gone, and the disk is filled again as soon as space appears.
        self.sh('cat /dev/zero >"$0/fill"; rm "$0/state.reserve"; cat /dev/zero >>"$0/fill"')
        pair.wait("beta warns", lambda: pair.status("beta")["state_disk"] == "full")
        for node in NODES:
            pair.processes[node, "hapaird"].kill()
            pair.processes[node, "hapaird"].wait()
        pair.start("hapaird")
        for node in ("beta", "alpha", "beta"):
            self.sh('cat /dev/zero >>"$0/fill"')
            pair.wait("the takeover is accepted", lambda: pair.hapair(node, "takeover").returncode == 0)
            pair.wait_served(node)


class Nodes(fencing_test.Pair):
    def test_a_dead_file_system_is_restarted_and_a_lost_link_moves_the_pool(self):
        def change(node, configuration):
            # Only the file system's own monitor may notice, and the rail must survive the cut.
            set_resources("lun", monitor_interval_ms=0)(node, configuration)
            # The LUN's agent takes a file on a dead XFS for a stopped LUN, so the unmount has to kill tgtd. Without
            # fast_stop it first counts 30 attempts, which a busy machine does not finish within the stop timeout.
            for pool in configuration["pools"]:
                pool["resources"][0]["parameters"]["fast_stop"] = "yes"
            configuration["ccm"] = {"rails": [{"name": "rail", "fabric": "iwarp", "address": RAIL_ADDRESSES[node],
                                               "partner_address": RAIL_ADDRESSES[partner_of(node)]}]}
        self.start(change=change, rail=True)
        since = now_ns()
        for pool in POOLS:
            troubles.shut_down_file_system(self.nodes[pool.home], pool)
        for pool in POOLS:
            self.assertIn("Input/output error", self.wait_event(pool.home, "resource-restarting", since)["text"])
            self.wait_event(pool.home, "resource-recovered", since)
        self.wait_home()
        self.world.network.cut("alpha")
        self.wait_served("pool-a", "beta")
        self.assertEqual(self.status("alpha")["pools"][0]["network_problem"], "eth0 has no link")
        self.assertNotEqual(self.hapair("beta", "giveback").returncode, 0)
        self.assertEqual(disturbances.fenced(self.world, since), [])
        self.assert_safe()


class SlowNodes(fencing_test.Pair):
    def test_a_busy_mount_rolls_a_move_back_and_fences_after_a_failure(self):
        self.start(change=set_resources("fs", stop_timeout_ms=10000))
        since = now_ns()
        troubles.hold_mount(self.nodes["alpha"], POOL_A)
        takeover = self.nodes["beta"].execute("hapair", "takeover", "pool-a", "--wait", timeout=120)
        self.assertNotEqual(takeover.returncode, 0)
        self.wait_event("beta", "partner-stop-failed", since)
        self.wait_event("alpha", "pool-serving", since)
        self.wait_home()
        self.assertEqual(disturbances.fenced(self.world, since), [])
        self.assertEqual(self.hapair("alpha", "takeover", "pool-b", "--wait").returncode, 0)
        troubles.shut_down_file_system(self.nodes["alpha"], POOL_A)
        self.wait("alpha is fenced", lambda: disturbances.fenced(self.world, since) == ["alpha"])
        for pool in POOLS:
            self.wait_served(pool.name, "beta")
        permits = {event["pool"]: event["fields"]["permit"] for event in self.events("beta", "permit", since)}
        self.assertEqual(permits, {"pool-a": "fenced", "pool-b": "released"})
        self.assert_safe()

    def test_a_pool_whose_disk_was_away_on_both_nodes_starts_when_it_returns(self):
        self.start()
        since = now_ns()
        for node in NODES:
            troubles.hide_disk(self.nodes[node], POOL_A)
        troubles.shut_down_file_system(self.nodes["alpha"], POOL_A)
        self.wait_event("beta", "resource-failed", since)
        self.wait("beta has given the start up", lambda: self.status("beta")["pools"][0]["state"] != "stopping")
        troubles.repair(self.nodes["beta"])
        self.wait_served("pool-a", "beta")
        self.assertEqual(disturbances.fenced(self.world, since), [])
        self.assert_safe()

    def test_a_giveback_to_a_hung_daemon_ends_in_a_fence(self):
        # The hang must go unnoticed until the pool is released. Otherwise it is simply started again.
        self.start(change=lambda node, configuration: configuration.update(
            giveback={"automatic": False}, heartbeat={"agent_floor_ms": 10000, "ceiling_ms": 10000}))
        self.assertEqual(self.hapair("beta", "takeover", "pool-a", "--wait").returncode, 0)
        since = now_ns()
        # PID 1 would replace a hung hapaird.
        for program in ("hapair-demo-init", "hapaird"):
            self.nodes["alpha"].signal_program(program, signal.SIGSTOP)
        self.assertEqual(self.hapair("beta", "giveback", "pool-a").returncode, 0)
        self.wait("alpha is fenced", lambda: disturbances.fenced(self.world, since) == ["alpha"])
        self.wait_served("pool-a", "beta")
        self.assert_safe()

    def test_lost_pings_move_a_pool_and_the_standby_reports_its_troubles(self):
        self.start(change=lambda node, configuration: configuration["pools"][0].update(
            ping_targets=[ADDRESSES["client"]]))
        since = now_ns()
        troubles.run(self.nodes["alpha"], "ip", "route", "add", "blackhole", ADDRESSES["client"])
        self.wait_served("pool-a", "beta")
        troubles.make_state_read_only(self.nodes["alpha"])
        self.wait("alpha warns", lambda: self.status("alpha")["state_disk"] == "unwritable")
        troubles.repair(self.nodes["alpha"])
        troubles.run(self.nodes["alpha"], "tgtadm", "--lld", "iscsi", "--op", "new", "--mode", "target",
                     "--tid", str(POOL_B.tid), "--targetname", POOL_B.iqn)
        self.assertEqual(self.wait_event("alpha", "resource-stray", since)["fields"]["resource"], "target")
        self.assertIn("hapair did not start it", self.status("alpha")["reason"])
        troubles.run(self.nodes["alpha"], "tgtadm", "--lld", "iscsi", "--op", "delete", "--mode", "target",
                     "--tid", str(POOL_B.tid))
        troubles.run(self.nodes["alpha"], "ip", "route", "del", "blackhole", ADDRESSES["client"])
        self.wait_home()
        self.assert_safe()


if __name__ == "__main__":
    sys.exit(fencing_test.main())
