import json
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect, run_test, wait  # noqa: E402

CONFIG = "/etc/hapair/hapair.json"
POST = """
import json, sys, urllib.error, urllib.request as web
site, direct = "http://127.0.0.1:7499", web.build_opener(web.ProxyHandler({}))
headers = {"Origin": site, "Content-Type": "application/json"}
try:
    print(direct.open(web.Request(site + "/api/operation", b'{"action": "fence-test"}', headers)).status)
except urllib.error.HTTPError as error:
    print(error.code)
"""


def write(node, path, text, mode):
    node.must(f"cat >{path} <<'END'\n{text}\nEND\nchmod {mode} {path}")


def scripts(node):
    """The scripts become writable after hapaird has accepted them."""
    config = json.loads(node.must(f"cat {CONFIG}"))
    write(node, "/run/alert", "#!/bin/sh\ntouch /run/alert.ran", 755)
    write(node, "/run/veto", "#!/bin/sh\ntouch /run/veto.ran", 755)
    write(node, "/run/ipmitool", '#!/bin/sh\ntouch /run/ipmitool.ran\nexec ipmitool "$@"', 755)
    config["alerts"] = [{"path": "/run/alert"}]
    config["pools"][0]["vetoes"] = [{"name": "mine", "program": ["/run/veto"]}]
    config["fencing"]["devices"][0]["options"]["ipmitool_path"] = "/run/ipmitool"
    write(node, CONFIG, json.dumps(config), 600)
    node.hapair("reload")
    node.hapair("fence test")
    node.hapair("disable takeover --reason test")
    wait("the alert agent runs", lambda: node.run("test -e /run/alert.ran")[0] == 0, 30)

    node.must("chmod 757 /run/alert /run/veto /run/ipmitool; sleep 1; rm /run/*.ran")
    node.hapair("enable takeover")
    for command in ("fence test", "check", "pool move pool-a beta --wait"):
        status, said = node.run(f"hapair {command}")
        expect(status != 0, f"hapair {command} fails")
    wait("the alert is refused", lambda: any("other accounts can change /run/alert" in event["text"]
                                             for event in node.events("alert-agent-failed")), 30)
    expect(node.run("ls /run/*.ran")[0] != 0, "root ran none of them")
    node.must("chmod 755 /run/alert /run/veto /run/ipmitool")
    node.hapair("fence test")


def dashboard(node):
    config = json.loads(node.must(f"cat {CONFIG}")) | {"dashboard": {"actions": True, "port": 7499}}
    write(node, "/run/dashboard.json", json.dumps(config), 600)
    write(node, "/run/post.py", POST, 644)
    node.must("""cp /etc/group /run/group; sed -i '/^hapair:/d' /run/group; echo hapair:x:54321:daemon >>/run/group
                 mount --bind /run/group /etc/group""")
    pid = node.must("setsid hapair-dashboard --config /run/dashboard.json >/run/dashboard.log 2>&1 & echo $!").strip()
    wait("the dashboard listens", lambda: "7499" in node.must("ss -Hltn"), 30,
         details=lambda: node.must("cat /run/dashboard.log"))
    for user, status in (("nobody", "403"), ("daemon", "200"), ("root", "200")):
        answer = node.must(f"setpriv --reuid {user} --regid nogroup --clear-groups /usr/bin/python3 /run/post.py")
        expect(answer.strip() == status, f"the dashboard answers {user} with {status}")
    node.must(f"kill {pid}")


def drbd_secret(build):
    """env starts its program as drbdadm does."""
    argument, shown = subprocess.check_output(
        ["env", "sh", "-c", 'echo "$1"; cat /proc/$$/cmdline', "sh", "--shared-secret=a secret"], text=True,
        env={"LD_PRELOAD": f"{build}/agent/types/drbd/hide-secret.so"}).splitlines()
    expect(argument == "--shared-secret=a secret" and "a secret" not in shown, "only the program sees DRBD's secret")


def test(pair):
    """An ordinary account can neither have root run its code, nor act through the dashboard, nor see DRBD's secret."""
    build = Path(sys.argv[1]).absolute()
    drbd_secret(build)
    shutil.copy(build / "agent/dashboard/hapair-dashboard", pair.world.layout.programs)
    dashboard(pair.nodes[0])
    scripts(pair.nodes[0])


run_test(test)
