"""ocf:hapair:storage-pair and fence_hapair by their actions, on two real nodes in network namespaces (tests/host/iwarp_pair.py) whose arbiter is pacemaker,
without a cluster around them: exit codes to the letter, what it says, and Debian's own checks of an agent."""

import concurrent.futures
import contextlib
import glob
import json
import os
import re
import resource
import shutil
import signal
import socketserver
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from ra_alerts import Alerts, OwnAlerts  # noqa: F401
from ra_fence import FenceAgent, FenceMetadata  # noqa: F401
from ra_world import (
    AGENT, ARGS, CONFIGURED, DEGRADED, DEGRADED_PROMOTED, FAILED_PROMOTED, GENERIC, INSTALLED, NODES, NOT_RUNNING, PROMOTED, SUCCESS,
    UNIMPLEMENTED, World, call, hapair_program, use_build,
)

from iwarp_pair import AGENTS_RUN, run_tests  # pylint: disable=wrong-import-order  # ra_world knows its folder

SCHEMAS = {  # of callers of which minor version
    0: ("/usr/share/pcs/data/ocf-1.0.rng", "/usr/share/resource-agents/metadata.rng"),
    1: ("/usr/share/pcs/data/ocf-1.1.rng",),
}
USUAL = "/etc/hapair/hapair.json"


class Metadata(unittest.TestCase):
    def test_it_is_valid_under_the_schemas_of_the_version_that_the_caller_speaks(self):
        for minor, schemas in SCHEMAS.items():
            status, _, text = call("meta-data", {"OCF_RA_VERSION_MAJOR": "1", "OCF_RA_VERSION_MINOR": str(minor)})
            self.assertEqual(status, SUCCESS)
            for schema in schemas:
                done = subprocess.run(["xmllint", "--noout", "--nonet", "--relaxng", schema, "-"], input=text, capture_output=True, text=True,
                                      check=False)
                self.assertEqual(done.returncode, 0, f"{schema}: {done.stderr}")
            self.assertEqual("reloadable" in text, minor == 1)
            self.assertEqual("unique-group" in text, minor == 1)

    def test_every_action_that_it_names_is_one_that_it_has(self):
        for minor, reload in ((0, "reload"), (1, "reload-agent")):  # of 1.1 the former is for what the service has of its own
            _, _, text = call("meta-data", {"OCF_RA_VERSION_MINOR": str(minor)})
            named = set(re.findall('<action name="([^"]+)"', text))
            self.assertEqual(named, {"start", "stop", "monitor", "promote", "demote", "notify", reload, "validate-all", "meta-data"})
            for action in named:
                status, _, _ = call(action, {"OCF_RESOURCE_INSTANCE": "none", "OCF_RESKEY_pool": "tank", "OCF_RESKEY_hapair": "/nowhere/hapair"})
                self.assertNotEqual(status, UNIMPLEMENTED, action)
        status, reason, _ = call("migrate_to", {"OCF_RESOURCE_INSTANCE": "none", "OCF_RESKEY_pool": "tank"})
        self.assertEqual(status, UNIMPLEMENTED)
        self.assertIn("migrate_to", reason)


class Parameters(unittest.TestCase):
    """Level 0 of validate-all looks at nothing but the parameters: there is no hapair here at all."""

    def refused(self, sentence, status=CONFIGURED, **parameters):
        environment = {f"OCF_RESKEY_{name}": value for name, value in parameters.items()}
        got, reason, _ = call("validate-all", environment, path="/nowhere:/bin:/usr/bin")
        self.assertEqual(got, status, reason)
        self.assertIn(sentence, reason)

    def test_what_is_wrong_is_said_in_a_sentence(self):
        self.refused("pool is missing")
        self.refused("is not a valid pool name", pool="tank; reboot")
        self.refused("three numbers", pool="tank", promotion_scores="100 10")
        self.refused('"high" is not a number', pool="tank", promotion_scores="high 100 10")
        self.refused("true or false", pool="tank", fencing_required="perhaps")
        self.refused("one owner", pool="tank", CRM_meta_promoted_max="2")
        self.refused("globally-unique must be false", pool="tank", CRM_meta_globally_unique="true")
        self.refused("globally-unique must be false", pool="tank", CRM_meta_clone_node_max="2")

    def test_what_is_right_is_accepted_without_a_look_at_the_node(self):
        status, reason, _ = call("validate-all", {"OCF_RESKEY_pool": "tank"}, path="/nowhere:/bin:/usr/bin")
        self.assertEqual((status, reason), (SUCCESS, ""))

    def test_level_10_looks_at_the_node(self):
        status, reason, _ = call("validate-all", {"OCF_RESKEY_pool": "tank", "OCF_CHECK_LEVEL": "10", "OCF_RESKEY_hapair": "/nowhere/hapair"})
        self.assertEqual(status, INSTALLED)
        self.assertIn("/nowhere/hapair", reason)


class OtherRelease(unittest.TestCase):
    """A hapaird that was upgraded without this hapair, or the other way: all that it says is which protocol it speaks."""

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="hapair-release-")
        self.addCleanup(shutil.rmtree, self.folder)
        with open(f"{self.folder}/hapair.json", "w", encoding="utf-8") as file:
            json.dump({"run_dir": self.folder}, file)
        text = b"this hapaird uses version 2 of the control protocol"
        error = bytes([0x08, 2, 0x12, len(text)]) + text  # Error: code PROTOCOL, text
        reply = bytes([0x08, 2, 0x12, len(error)]) + error  # Reply: protocol 2, error

        class Answer(socketserver.BaseRequestHandler):
            def handle(self):
                self.request.recv(65536)
                self.request.sendall(len(reply).to_bytes(4, "little") + reply)

        server = self.enterContext(socketserver.UnixStreamServer(f"{self.folder}/hapair.sock", Answer))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)

    def expect(self, action, status, sentence, interval=10000, **more):
        got, reason, _ = call(action, {
            "OCF_RESOURCE_INSTANCE": "pool-a:0", "HA_RSCTMP": self.folder, "OCF_RESKEY_pool": "pool-a", "OCF_RESKEY_config": f"{self.folder}/hapair.json",
            "OCF_RESKEY_hapair": f"{hapair_program()}", "OCF_RESKEY_CRM_meta_timeout": "1000", "OCF_RESKEY_CRM_meta_interval": str(interval), **more})
        self.assertEqual(got, status, reason)
        self.assertIn(sentence, reason)

    def started(self, role):
        for name, text in (("storage-pair-pool-a", ""), ("pool-pool-a", f"pool-a {role}\n")):
            with open(f"{self.folder}/hapair-{name}", "w", encoding="utf-8") as file:
                file.write(text)

    def test_it_is_told_to_be_restarted_and_its_node_is_fenced_only_where_the_pool_may_run(self):
        what_to_do = "uses version 2 of the control protocol; after an upgrade, run systemctl restart hapaird"
        for action in ("start", "monitor"):
            self.expect(action, INSTALLED, what_to_do)
        self.expect("validate-all", INSTALLED, what_to_do, OCF_CHECK_LEVEL="10")
        self.started("standby")
        self.expect("monitor", INSTALLED, what_to_do, interval=0)
        self.expect("stop", SUCCESS, "")
        self.started("served")
        self.expect("monitor", GENERIC, what_to_do, interval=0)  # of a probe, INSTALLED would say that it does not run
        self.expect("stop", GENERIC, "pool pool-a may still be running here")


class Actions(World):
    def test_the_life_of_a_clone(self):
        for node in NODES:
            self.expect(node, "monitor", NOT_RUNNING)
            self.expect(node, "start", SUCCESS)
            self.expect(node, "start", SUCCESS)  # each action may come twice
            self.expect(node, "monitor", SUCCESS)
            self.assertFalse(self.runs(node), "nothing is served before it is promoted")
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "monitor", PROMOTED)
        self.expect("beta", "monitor", SUCCESS)
        self.assertTrue(self.runs("alpha"))
        self.expect("alpha", "demote", SUCCESS)
        self.expect("alpha", "demote", SUCCESS)
        self.expect("alpha", "monitor", SUCCESS)
        self.assertFalse(self.runs("alpha"))
        self.expect("beta", "promote", SUCCESS)
        self.expect("beta", "monitor", PROMOTED)
        self.expect("beta", "stop", SUCCESS)  # of one that is promoted
        self.assertFalse(self.runs("beta"))
        self.expect("beta", "monitor", NOT_RUNNING)
        self.expect("beta", "stop", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "monitor", PROMOTED)

    def test_a_second_promotion_yields_to_the_first(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("beta", "promote", GENERIC, "alpha still holds it (serving)", timeout_ms=1000)
        self.expect("alpha", "monitor", PROMOTED)
        self.expect("beta", "monitor", SUCCESS)
        self.assertFalse(self.runs("beta"))
        self.expect("alpha", "demote", SUCCESS)
        time.sleep(1)
        self.assertFalse(self.runs("beta"), "an order that was not fulfilled is withdrawn")

    def test_what_was_started_here_is_not_said_to_be_stopped_where_nobody_can_be_asked(self):
        self.expect("alpha", "stop", SUCCESS, hapair="/nowhere/hapair")  # never started
        self.expect("alpha", "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "stop", GENERIC, "must be fenced", hapair="/nowhere/hapair")
        self.expect("alpha", "stop", GENERIC, "must be fenced", pool="tank", timeout_ms=1000)
        broken = self.pair.path("broken.json")
        with open(broken, "w", encoding="utf-8") as file:
            file.write("{")
        self.expect("alpha", "stop", GENERIC, "must be fenced", config=broken, timeout_ms=1000)
        self.assertTrue(self.runs("alpha"))
        # A probe that finds it promoted, as after the marks were lost, says so to a later stop.
        os.unlink(os.path.join(self.pair.path("marks-alpha"), "hapair-storage-pair-pool-a-alpha"))
        self.expect("alpha", "monitor", PROMOTED, CRM_meta_interval="0")
        self.expect("alpha", "stop", GENERIC, "must be fenced", hapair="/nowhere/hapair")

    def test_a_slip_in_the_configuration_is_no_failure_of_a_pool_that_is_served(self):
        run_dir = self.pair.path("run-alpha")
        self.expect("alpha", "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "monitor", PROMOTED, "Correct the file before hapaird restarts", config=USUAL, run_dir=run_dir)
        # Of another file it is another agent.
        self.expect("alpha", "monitor", INSTALLED, "/nowhere/hapair.json", config="/nowhere/hapair.json", run_dir=run_dir)
        # One that serves what this script never started here is not said to be stopped either.
        os.unlink(os.path.join(self.pair.path("marks-alpha"), "hapair-storage-pair-pool-a-alpha"))
        self.expect("alpha", "stop", GENERIC, "may still be running here", hapair="/nowhere/hapair", run_dir=run_dir)
        self.assertTrue(self.runs("alpha"))
        self.expect("alpha", "stop", SUCCESS, config=USUAL, run_dir=run_dir)
        self.assertFalse(self.runs("alpha"))
        self.expect("alpha", "stop", SUCCESS, config="/nowhere/hapair.json", run_dir=run_dir)  # never started by that

    def test_start_waits_for_a_hapaird_that_is_being_restarted(self):
        self.pair.signal("alpha", "hapaird", signal.SIGKILL)
        # hapaird is started by this thread: a process that dies with us dies with the thread that started it (prctl(2), PR_SET_PDEATHSIG).
        with concurrent.futures.ThreadPoolExecutor(max_workers=1) as cluster:
            started = cluster.submit(self.act, "alpha", "start")
            time.sleep(3)
            self.assertFalse(started.done(), "it did not wait")
            self.pair.start("alpha", "hapaird")
            self.assertEqual(started.result(), SUCCESS, self.reason)

    def test_a_served_pool_has_not_failed_while_its_hapaird_is_being_restarted(self):
        self.expect("alpha", "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        for action, status in (("monitor", PROMOTED), ("demote", SUCCESS)):
            self.pair.signal("alpha", "hapaird", signal.SIGKILL)
            with concurrent.futures.ThreadPoolExecutor(max_workers=1) as cluster:  # as above
                asked = cluster.submit(self.act, "alpha", action)
                time.sleep(1)
                self.assertFalse(asked.done(), "it did not wait")
                self.pair.start("alpha", "hapaird")
                self.assertEqual(asked.result(), status, self.reason)
        self.assertFalse(self.runs("alpha"))

    def test_an_offline_node_says_that_it_cannot_tell(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.pair.signal("alpha", "hapaird", signal.SIGKILL)
        with open(os.path.join(self.pair.path("state-alpha"), "state"), "r+b") as file:
            file.seek(40)
            file.write(b"garbage")
        self.pair.start("alpha", "hapaird")
        self.pair.wait_until(lambda: "offline" in self.pair.hapair("alpha", "status", "-v").stdout, "alpha is offline")
        self.expect("alpha", "monitor", GENERIC, "offline")
        self.expect("alpha", "stop", GENERIC, "must be fenced")
        self.pair.signal("alpha", "hapaird", signal.SIGKILL)
        self.pair.wait_verdict("beta", "agent-hung")
        self.expect("beta", "promote", GENERIC, "may still be running it", timeout_ms=2000)
        self.assertFalse(self.runs("beta"))

    def test_a_lost_rail_is_degraded(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.pair.rails["two"].tell("both", "cut")
        self.pair.wait_until(lambda: all(self.pair.connected(node) == {"one"} for node in NODES), "rail two is gone")
        self.expect("alpha", "monitor", DEGRADED_PROMOTED, "rail two")
        self.expect("beta", "monitor", DEGRADED, "rail two")

    def test_an_agent_that_dies_is_a_failure_and_its_pool_cannot_be_stopped(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.pair.signal("alpha", "hapaird", signal.SIGKILL)
        self.expect("alpha", "monitor", GENERIC, "hapaird is not running")
        self.expect("alpha", "stop", GENERIC, "must be fenced")
        # beta's order is no proof against a kernel that is seen to run.
        self.expect("beta", "promote", GENERIC, "may still be running it", timeout_ms=1000)
        self.pair.start("alpha", "hapaird")
        self.pair.wait_until(lambda: self.act("alpha", "monitor") == PROMOTED, "the agent goes on with what runs")
        self.expect("alpha", "stop", SUCCESS)

    def test_a_stop_succeeds_if_hapaird_returns_after_its_demotion_has_failed(self):
        self.expect("beta", "start", SUCCESS)
        self.pair.signal("beta", "hapaird", signal.SIGKILL)
        program = self.pair.path("paused-hapair")
        with open(program, "w", encoding="utf-8") as file:
            file.write('#!/bin/sh\n[ "$4" != monitor ] || { touch "$0.waits"; until [ -e "$0.go" ]; do sleep 0.1; done; }\n'
                       f'exec {hapair_program()} "$@"\n')
        os.chmod(program, 0o755)
        with ThreadPoolExecutor() as pool:
            stop = pool.submit(self.act, "beta", "stop", hapair=program, timeout_ms=120000)
            self.pair.wait_until(lambda: os.path.exists(f"{program}.waits"), "the demotion has failed")
            self.pair.start("beta", "hapaird")
            self.pair.wait_verdict("beta", "alive")
            os.mknod(f"{program}.go")
        self.assertEqual(stop.result(), SUCCESS, self.reason)

    def test_an_agent_that_never_served_leaves_nothing(self):
        self.expect("beta", "start", SUCCESS)
        self.pair.signal("beta", "hapaird", signal.SIGKILL)
        self.expect("beta", "monitor", NOT_RUNNING)
        self.expect("beta", "stop", SUCCESS)
        self.expect("beta", "start", GENERIC, "it must start before the cluster")

    def test_a_partner_that_is_gone_is_taken_by_the_clusters_word(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        for program in ("hapaird", "ccmd"):
            self.pair.signal("alpha", program, signal.SIGKILL)
        for rail in self.pair.rails.values():
            rail.tell("both", "cut")
        self.pair.wait_verdict("beta", "unreachable")
        self.assertFalse(self.runs("beta"))
        self.expect("beta", "promote", SUCCESS)
        self.expect("beta", "monitor", PROMOTED)
        self.assertEqual(len([text for text in self.pair.told("beta", "permit") if "(permit ordered)" in text]), 1)

    def test_a_resource_that_does_not_start_ends_the_promotion(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.in_node("alpha", "mount", "-o", "remount,ro", AGENTS_RUN)
        self.expect("alpha", "promote", GENERIC, "dummy: start failed")
        self.expect("alpha", "monitor", SUCCESS, "failed here")
        self.expect("beta", "promote", SUCCESS)
        self.in_node("alpha", "mount", "-o", "remount,rw", AGENTS_RUN)
        self.expect("beta", "demote", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)

    def test_what_is_wrong_on_one_node_is_not_fatal_for_the_clone(self):
        self.expect("alpha", "start", GENERIC, "cannot read whether fencing is enabled", fencing_required="true")
        self.expect("alpha", "monitor", ARGS, "has no pool tank; its pools are: pool-a", pool="tank")
        self.expect("alpha", "start", ARGS, "has no pool tank", pool="tank")
        self.expect("alpha", "stop", SUCCESS, pool="tank")
        self.expect("alpha", "start", ARGS, 'this node is "beta" in the cluster but "alpha" in hapair\'s configuration', CRM_meta_on_node="beta")
        self.expect("alpha", "start", SUCCESS, CRM_meta_on_node="ALPHA")
        self.expect("beta", "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        # Their files lose the pool: the standby leaves the cluster in peace, and what runs is not said to be stopped.
        for node, probe, stop in (("beta", ARGS, SUCCESS), ("alpha", GENERIC, GENERIC)):
            self.pair.signal(node, "hapaird", signal.SIGKILL)
            with open(self.pair.path(f"{node}.json"), "r+", encoding="utf-8") as file:
                config = json.load(file)
                config["pools"][0]["name"] = "tank"
                file.seek(0)
                json.dump(config, file)
                file.truncate()
            self.pair.start(node, "hapaird")
            if node == "alpha":
                # hapaird keeps a pool that it serves, unless it has lost its previous configuration too.
                self.pair.wait_until(lambda: self.act("alpha", "monitor") == PROMOTED, "the pool is served on")
                self.pair.signal(node, "hapaird", signal.SIGKILL)
                for accepted in glob.glob(f"{config['run_dir']}/hapaird-*.accepted"):
                    os.remove(accepted)
                self.pair.start(node, "hapaird")
            self.pair.wait_until(lambda node=node: self.act(node, "monitor") == ARGS, "the agent knows its pools")
            self.expect(node, "monitor", probe, "has no pool pool-a", CRM_meta_interval="0")
            self.expect(node, "stop", stop, "" if stop == SUCCESS else "must be fenced", timeout_ms=1000)
        self.assertTrue(self.runs("alpha"))

    def test_a_second_resource_for_a_pool_is_refused_and_takes_nothing_from_the_first(self):
        self.expect("alpha", "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "monitor", PROMOTED, instance="pool-a-alpha:0")  # the same
        for instance, refused in (("second", CONFIGURED), ("earlier", ARGS)):  # only one of two may be refused for the whole cluster
            self.expect("alpha", "monitor", NOT_RUNNING, instance=instance, CRM_meta_interval="0")
            for action in ("start", "promote"):
                self.expect("alpha", action, refused, "resource pool-a-alpha already manages pool pool-a on this node", instance=instance)
            for action in ("demote", "stop"):
                self.expect("alpha", action, SUCCESS, instance=instance)
        self.expect("alpha", "monitor", PROMOTED)
        self.assertTrue(self.runs("alpha"))
        # The cluster has lost the first without stopping it.
        cib = self.pair.path("cib.xml")
        with open(cib, "w", encoding="utf-8") as file:
            subprocess.run(["cibadmin", "--empty"], stdout=file, check=True)
        status, reason, _ = call("monitor", {**self.environment("alpha", instance="second", CRM_meta_interval="0"), "CIB_file": cib})
        self.assertEqual(status, PROMOTED, reason)
        self.expect("alpha", "stop", SUCCESS, instance="second")
        self.assertFalse(self.runs("alpha"))


class KeptEpoch(World):
    """The epoch that the cluster keeps only rises, whatever is broken around it: a crm_attribute that answers as it is told stands for the cluster,
    which fences. The real one is asked in `tests/interop/run pacemaker`."""

    def setUp(self):
        super().setUp()
        self.write("crm_attribute", f"""case "$*" in
  *--promotion*) ;;
  *-enabled*) echo true ;;
  *--query*) . {self.pair.path("bin/answer")} ;;
  *) printf '%s\\n' "$*" >>{self.pair.path("kept")} ;;
esac""")
        self.expect("alpha", "start", SUCCESS)

    def test_start_refuses_if_fencing_is_off_under_either_name(self):
        for name in ("fencing-enabled", "stonith-enabled"):
            self.write("crm_attribute", f'case "$*" in *{name}*) echo false ;; *-enabled*) echo true ;; esac')
            self.expect("alpha", "start", 6)

    def write(self, name, text):
        place = self.pair.path(f"bin/{name}")
        os.makedirs(os.path.dirname(place), exist_ok=True)
        with open(place, "w", encoding="utf-8") as file:
            file.write(f"#!/bin/sh\n{text}\n")
        os.chmod(place, 0o755)
        return place

    def environment(self, node, timeout_ms=30000, **parameters):
        return {**super().environment(node, timeout_ms, **{"fencing_required": "true", **parameters}),
                "PATH": f"{self.pair.path('bin')}:/usr/sbin:/usr/bin:/sbin:/bin"}

    def kept(self):
        """What the cluster was told to keep, in order."""
        with contextlib.suppress(FileNotFoundError), open(self.pair.path("kept"), encoding="utf-8") as file:
            told = [line.split() for line in file]
            self.assertTrue(all(words[:-1] == ["--type", "crm_config", "--name", "hapair-epoch-pool-a", "--update"] for words in told), told)
            return [words[-1] for words in told]
        return []

    def refused(self, answer, sentence, **parameters):
        self.write("answer", answer)
        self.expect("alpha", "promote", GENERIC, sentence, **parameters)
        self.assertNotIn("\n", self.reason)
        self.assertEqual(self.kept(), [], answer)
        self.assertFalse(self.runs("alpha"))

    def test_what_is_no_number_is_not_taken_for_a_pool_that_was_never_served(self):
        self.refused("echo seven", 'has "seven" as the epoch of pool pool-a, which is not a number: pool pool-a is not promoted')
        self.refused("echo 041", 'has "041"')
        self.refused("echo -3", 'has "-3"')
        self.refused("echo", 'has ""')
        self.refused("true", "set it to the highest that hapair status -v shows on either node")
        self.refused("echo 97; echo 41", "has several epochs for pool pool-a (97 41)")
        self.refused("echo 97; echo 41", "--name hapair-epoch-pool-a --delete --id ID")
        self.refused("echo 41; echo 'not connected' >&2; exit 102", "cannot read the epoch of pool pool-a from the cluster (not connected)")
        self.refused("exit 102", "crm_attribute exited with 102")

    def test_a_warning_beside_a_number_is_no_part_of_it(self):
        self.write("answer", "echo 'warning: the schema is old' >&2; echo 41")
        hapair = self.write("hapair", f"echo 'hapair: the clock was set' >&2\nexec {hapair_program()} \"$@\"")
        self.expect("alpha", "promote", SUCCESS, hapair=hapair)
        self.assertEqual(len(self.kept()), 1)
        self.assertGreater(int(self.kept()[0]), 41)
        self.assertTrue(self.runs("alpha"))

    def test_no_epoch_and_none_that_does_not_rise_is_kept(self):
        for answer in ("", "echo 41", "echo 7", "echo 7 8"):
            hapair = self.write("hapair", f"case \"$*\" in *epoch*) {answer or ':'}; exit 0 ;; esac\nexec {hapair_program()} \"$@\"")
            self.refused("echo 41", "as the next epoch of pool pool-a, which must be above 41", hapair=hapair)
        self.refused("echo 41", "install hapair", hapair="/nowhere/hapair")

    def test_without_fencing_a_cluster_that_cannot_be_asked_holds_nothing_up(self):
        self.write("answer", "echo seven")
        self.expect("alpha", "promote", SUCCESS, fencing_required="false")
        self.assertEqual(self.kept(), [])

    def test_a_pool_that_was_never_served_has_the_default(self):
        self.write("answer", "while [ $# -gt 1 ] && [ \"$1\" != --default ]; do shift; done; echo \"$2\"")
        self.expect("alpha", "promote", SUCCESS)
        self.assertEqual(len(self.kept()), 1)


class Busy(World):
    """A file system that is in use does not stop."""
    PLACE = f"{AGENTS_RUN}/busy"
    POOLS = [{"name": "pool-a", "home": "alpha", "resources": [
        {"name": "fs", "type": "ocf:heartbeat:Filesystem", "stop_timeout_ms": 4000,
         "parameters": {"device": "busy", "directory": PLACE, "fstype": "tmpfs", "force_unmount": "no"}}]}]

    def test_what_does_not_stop_is_failed_and_its_node_must_be_fenced(self):
        for node in NODES:
            self.in_node(node, "mkdir", self.PLACE)
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        user = subprocess.Popen([*self.pair.within("alpha"), "sh", "-c", f"cd {self.PLACE}; exec setpriv --pdeathsig KILL sleep 60"])
        self.addCleanup(user.wait)
        self.addCleanup(user.kill)
        self.pair.wait_until(lambda: os.readlink(f"/proc/{user.pid}/cwd") == self.PLACE, "the file system is in use")
        self.expect("alpha", "demote", GENERIC, "the pool cannot be released")
        self.expect("alpha", "monitor", FAILED_PROMOTED, "fs: stop")
        self.expect("beta", "promote", GENERIC, "alpha still holds it (failed)", timeout_ms=1000)
        self.expect("alpha", "promote", GENERIC, "failed to stop here")
        user.kill()
        user.wait()
        self.expect("alpha", "stop", SUCCESS)
        self.expect("beta", "promote", SUCCESS)


class OtherArbiter(World):
    ARBITER = "none"

    def test_an_agent_that_decides_itself_is_not_for_a_cluster(self):
        self.pair.wait_until(lambda: self.runs("alpha"), "alpha serves its own pool by itself")
        self.expect("beta", "monitor", INSTALLED, 'set "arbiter": "pacemaker"')
        self.expect("beta", "start", INSTALLED, 'set "arbiter": "pacemaker"')
        self.expect("beta", "promote", GENERIC, "not managed by Pacemaker")
        self.expect("alpha", "monitor", GENERIC, "the cluster does not control it")
        self.expect("alpha", "stop", GENERIC, "must be fenced")


    def test_it_takes_no_alerts_of_a_cluster(self):
        self.alert("alpha", 1, 'this node\'s arbiter is "none"', kind="node", node="beta", desc="lost")
        self.assertEqual(self.pair.told("alpha", "pacemaker-node"), [])

    def test_its_node_is_not_fenced_for_a_cluster_either(self):
        self.fence("alpha", "monitor", GENERIC, 'fence_hapair needs "pacemaker"')
        self.fence("alpha", "reboot", GENERIC, "reset orders are available only under Pacemaker")


class Tester(World):
    def test_ocf_tester(self):
        environment = self.environment("alpha")
        parameters = [f"{name.removeprefix('OCF_RESKEY_')}={value}" for name, value in environment.items() if name.startswith("OCF_RESKEY_")]
        options = [word for parameter in parameters if not parameter.startswith("CRM") for word in ("-o", parameter)]
        place = os.path.join(self.pair.folder, "storage-pair")  # it is run as nobody too
        shutil.copy2(AGENT, place)
        os.chmod(self.pair.folder, 0o755)
        done = subprocess.run(["ocf-tester", "-n", "pool-a", *options, place], capture_output=True, text=True, check=False, timeout=180,
                              env={"PATH": os.environ["PATH"], "HA_RSCTMP": environment["HA_RSCTMP"], "LC_ALL": "C"})
        print(done.stdout + done.stderr)
        self.assertEqual(done.returncode, 0)
        self.assertIn("passed all tests", done.stdout)

    def test_what_a_monitor_costs(self):
        """Printed, not asserted. The cluster knows the score, as it does after the first monitor where there is one."""
        self.expect("alpha", "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.expect("alpha", "monitor", PROMOTED)
        with open(os.path.join(self.environment("alpha")["HA_RSCTMP"], "hapair-storage-pair-pool-a-alpha"), "r+", encoding="utf-8") as mark:
            mark.write("1000\n")
        costs = []
        for _ in range(21):
            before = resource.getrusage(resource.RUSAGE_CHILDREN)
            self.expect("alpha", "monitor", PROMOTED)
            after = resource.getrusage(resource.RUSAGE_CHILDREN)
            costs.append(1000 * (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime))
        print(f"monitor: {min(costs):.1f} / {statistics.median(costs):.1f} / {max(costs):.1f} ms of processor, n {len(costs)}")


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
