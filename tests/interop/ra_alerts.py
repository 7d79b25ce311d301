"""Tests of what the cluster tells this node, and of what this node tells alert agents; ra_test.py runs them."""

import contextlib
import os
import shutil
import signal
import tempfile
import time

from ra_world import NODES, PROMOTED, SUCCESS, World


class Alerts(World):
    def tell_of_a_death(self, reference):
        """To beta: that alpha is lost and fenced, and its pool promoted."""
        now_us = time.time_ns() // 1000
        self.alert("beta", 0, kind="node", node="alpha", desc="lost", nodeid="1")
        self.alert("beta", 0, "recorded\n", kind="fencing", node="alpha", task="reboot", rc="0",
                   desc=f"Operation reboot of alpha by beta for pacemaker-controld.7@beta: OK (ref={reference})")
        self.alert("beta", 0, "recorded\n", kind="resource", node="beta", rsc="pool-a", task="promote", rc="0", target_rc="0", status="0",
                   interval="0", exec_time="812", desc="ok", timestamp_epoch=str(now_us // 10**6), timestamp_usec=f"{now_us % 10**6:06}")

    def test_what_pacemaker_tells_is_recorded_and_moves_nothing(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.tell_of_a_death("1")
        self.assertEqual([self.pair.told("beta", f"pacemaker-{kind}") for kind in ("node", "fencing", "resource")], [
            ["Pacemaker on beta: node alpha lost"], ["Pacemaker on beta: fenced alpha by beta (reboot, OK)"],
            ["Pacemaker on beta: promoted pool pool-a here: ok after 812 ms"]])
        self.assertEqual(self.pair.verdict("beta"), "alive")
        self.assertFalse(self.runs("beta"))
        self.expect("alpha", "monitor", PROMOTED)
        self.expect("beta", "monitor", SUCCESS)
        # Nor where the partner is silent: the cluster's own order is the proof, and no word about it.
        for program in ("hapaird", "ccmd"):
            self.pair.signal("alpha", program, signal.SIGKILL)
        for rail in self.pair.rails.values():
            rail.tell("both", "cut")
        self.pair.wait_verdict("beta", "unreachable")
        self.tell_of_a_death("2")
        time.sleep(1)  # longer than anything that was permitted would take to begin
        self.assertFalse(self.runs("beta"))
        self.assertEqual(self.pair.told("beta", "permit"), [])
        self.expect("beta", "monitor", SUCCESS)
        self.expect("beta", "promote", SUCCESS)
        self.assertEqual(len([text for text in self.pair.told("beta", "permit") if "(permit ordered)" in text]), 1)
        why = self.pair.hapair("beta", "why").stdout
        self.assertRegex(why, "(?s)Pacemaker on beta +fenced alpha by beta.*command +pool-a: promotion requested by .*")

    def test_what_is_no_alert_or_not_of_this_pair_is_said(self):
        self.alert("alpha", 2, "CRM_alert_kind: found nothing; allowed: node, fencing, resource, attribute")
        self.alert("alpha", 2, 'CRM_alert_rc: found "none"; allowed: a number', kind="fencing", node="beta", task="off", rc="none")
        self.alert("alpha", 0, "gamma is not a node of this pair", kind="node", node="gamma", desc="lost")
        self.alert("alpha", 0, "recorded\n", kind="node", node="beta", desc="lost")
        self.alert("alpha", 0, "duplicate alert", kind="node", node="beta", desc="lost")
        self.assertEqual(self.pair.told("alpha", "pacemaker-node"), ["Pacemaker on alpha: node beta lost"])

    def test_a_configuration_that_it_may_not_read_is_said(self):
        os.chmod(self.pair.path("alpha.json"), 0o600)
        self.alert("alpha", 3, f"the configuration {self.pair.path('alpha.json')} is not readable by this user, and hapaird does not answer at the default socket "
                   "/run/hapair/alerts.sock", kind="node", node="beta", desc="lost")
        self.alert("alpha", 3, "HAPAIR_CONFIG (an instance attribute of the cluster's alert) or pass --socket", kind="node", node="beta",
                   desc="lost")

    def test_without_an_agent_it_ends_at_once(self):
        self.pair.signal("alpha", "hapaird", signal.SIGKILL)
        self.pair.wait_until(lambda: self.pair.running["alpha", "hapaird"].poll() is not None, "hapaird of alpha is gone")
        self.alert("alpha", 3, "hapaird is not running on this node", kind="node", node="beta", desc="lost")


class OwnAlerts(World):
    """What hapair itself decides, told to a sample of Pacemaker's own alert agents."""

    def more(self):
        folder = tempfile.mkdtemp(prefix="hapair-alerts-")
        self.addCleanup(shutil.rmtree, folder)
        agent = os.path.join(folder, "alert_file.sh")
        shutil.copy("/usr/share/pacemaker/alerts/alert_file.sh.sample", agent)
        os.chmod(agent, 0o755)
        self.file = os.path.join(folder, "told")
        return {"alerts": [{"path": agent, "recipient": self.file, "options": {"debug_exec_order": "true"}}]}

    def wait_told(self, sentence):
        def told():
            with contextlib.suppress(FileNotFoundError), open(self.file, encoding="utf-8") as file:
                return sentence in file.read()
            return False
        self.pair.wait_until(told, f"the alert agent was told: {sentence}")

    def test_pacemakers_sample_writes_what_happened(self):
        for node in NODES:
            self.expect(node, "start", SUCCESS)
        self.expect("alpha", "promote", SUCCESS)
        self.wait_told("Resource operation 'start' for 'pool-a' on 'alpha': ok")
        self.expect("alpha", "demote", SUCCESS)
        self.wait_told("Resource operation 'stop' for 'pool-a' on 'alpha': ok")
        for program in ("hapaird", "ccmd"):
            self.pair.signal("alpha", program, signal.SIGKILL)
        for rail in self.pair.rails.values():
            rail.tell("both", "cut")
        self.wait_told("Node 'alpha' is now 'lost'")
        with open(self.file, encoding="utf-8") as file:
            self.assertRegex(file.read(), r"(?m)^0001\. +\d\d:\d\d:\d\d\.\d{6} ", "its number and time come first, as it asked for")
        self.assertEqual(self.pair.told("beta", "alert-agent-failed"), [])
