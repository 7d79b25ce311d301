"""deploy/config/pacemaker-crm and pacemaker-pcs: the same pair under Pacemaker, made by either. crmsh and pcs work on a file in place of a cluster."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, os.path.join(ROOT, "tests", "host"))

# pylint: disable=wrong-import-position
from iwarp_pair import run_tests  # noqa: E402


class Recipes(unittest.TestCase):
    # What they name is in /usr there, by an overlay that nothing is left of; fence_ipmilan is there by its metadata alone.
    INSTALLED = """set -e
mount -t tmpfs none /run
mkdir -p /run/work /run/upper/sbin /run/upper/lib/ocf/resource.d/hapair
cp "$0/storage-pair" /run/upper/lib/ocf/resource.d/hapair
cat >/run/upper/sbin/fence_ipmilan <<'AGENT'
#!/bin/sh
# Pacemaker writes the action to standard input, and dies of SIGPIPE if the agent has exited by then.
[ $# -gt 0 ] || cat >/dev/null
echo '<resource-agent name="fence_ipmilan" shortdesc="IPMI"><longdesc>IPMI</longdesc><parameters>'
for name in ip username password_script lanplus; do echo "<parameter name='$name'><content type='string'/></parameter>"; done
echo '</parameters><actions><action name="monitor"/><action name="off"/><action name="reboot"/></actions></resource-agent>'
AGENT
chmod 755 /run/upper/sbin/fence_ipmilan
mount -t overlay -o lowerdir=/usr,upperdir=/run/upper,workdir=/run/work none /usr
exec "$@"
"""
    EMPTY = """<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes>
<node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes><resources/><constraints/></configuration><status/></cib>"""

    def begin(self, folder, shell):
        """With its first lines changed, as a user changes them."""
        with open(os.path.join(ROOT, "deploy", "config", f"pacemaker-{shell}"), encoding="utf-8") as recipe:
            text = recipe.read()
        self.assertIn('APPS=("app systemd:app pool-a")', text)
        with open(f"{folder}/{shell}", "w", encoding="utf-8") as changed, open(f"{folder}/{shell}.xml", "w", encoding="utf-8") as cib:
            changed.write(text.replace("systemd:app", "ocf:heartbeat:Dummy"))
            cib.write(self.EMPTY)
        return subprocess.Popen(["unshare", "--mount", "sh", "-c", self.INSTALLED, os.path.join(ROOT, "resource-agents"), "bash", f"{folder}/{shell}"],
                                env={**os.environ, "CIB_file": f"{folder}/{shell}.xml"}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    @staticmethod
    def essence(cib):
        """What the cluster does by it: without ids that nobody refers to, and without what pcs writes out of the agents' defaults."""
        def pairs(element, kind):
            return {pair.get("name"): pair.get("value") for pair in element.findall(f"{kind}/nvpair")}
        configuration = cib.find("configuration")
        found = {("properties",): pairs(configuration, "crm_config/cluster_property_set")}
        for clone in configuration.iter("clone"):
            found["clone", clone.get("id")] = clone.find("primitive").get("id"), pairs(clone, "meta_attributes")
        for primitive in configuration.iter("primitive"):
            actions = {(action.get("name"), action.get("interval"), action.get("role"), action.get("timeout"))
                       for action in primitive.iter("op") if action.get("name") == "monitor" or action.get("timeout") == "120s"}
            found["primitive", primitive.get("id")] = (
                [primitive.get(key) for key in ("class", "provider", "type")], pairs(primitive, "instance_attributes"),
                {(name, "0" if interval == "0s" else interval, role, timeout) for name, interval, role, timeout in actions})
        for place in configuration.iter("rsc_location"):
            rule = place.find("rule")
            found["location", place.get("rsc"), rule.get("score")] = (rule.get("role"), place.get("resource-discovery"), rule.get("boolean-op", "and"), {
                tuple(expression.get(key) for key in ("attribute", "operation", "value")) for expression in rule.findall("expression")})
        for together in configuration.iter("rsc_colocation"):
            found["colocation", together.get("rsc")] = [together.get(key) for key in ("with-rsc", "with-rsc-role", "score")]
        for order in configuration.iter("rsc_order"):
            found["order", order.get("then")] = order.get("first"), order.get("first-action"), order.get("then-action"), order.get("kind", "Mandatory")
        for alert in configuration.iter("alert"):
            found["alert", alert.get("id")] = alert.get("path"), pairs(alert, "meta_attributes")
        return found

    def test_both_make_the_same_cluster_in_one_step(self):
        folder = tempfile.mkdtemp(prefix="hapair-recipes-")
        self.addCleanup(shutil.rmtree, folder)
        made = {}
        for shell, running in [(shell, self.begin(folder, shell)) for shell in ("crm", "pcs")]:
            said, _ = running.communicate(timeout=300)
            self.assertEqual(running.returncode, 0, said)
            cib = xml.etree.ElementTree.parse(f"{folder}/{shell}.xml").getroot()
            self.assertEqual(cib.get("epoch"), "2", f"{shell}: one change of the configuration")
            made[shell] = self.essence(cib)
        self.maxDiff = None
        self.assertEqual(made["crm"], made["pcs"])
        self.assertEqual(made["crm"]["location", "pool-b-clone", "50"], ("Promoted", None, "and", {("#uname", "eq", "beta")}))
        self.assertEqual(made["crm"]["location", "pool-b-clone", "-INFINITY"],
                         (None, "never", "and", {("#uname", "ne", "alpha"), ("#uname", "ne", "beta")}))
        self.assertEqual(made["crm"]["colocation", "app"], ["pool-a-clone", "Promoted", "INFINITY"])
        self.assertEqual(made["crm"]["order", "app"], ("pool-a-clone", "promote", "start", "Mandatory"))


if __name__ == "__main__":
    sys.exit(run_tests(lambda build: None))
