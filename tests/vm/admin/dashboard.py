"""The dashboard's own unit, set up with one command, in a browser, while the node that serves the page loses power."""

import re
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

from driver import LONG_S, expect
from vm.labs.kernel import ROOT, quietly
from vm.labs.release import build_packages, dependencies_of
from vm.labs.site_lab import SiteLab, SitePair
from vm.labs.stack_lab import PACKAGED
from vm.labs.stack_pair import Pool

PASSWORD = "a long password"
BMC_PASSWORD = "/etc/hapair/ipmi-password"
PLOTS = "/usr/share/javascript/dygraphs/dygraph.min.js"


class DashboardLab(SiteLab):
    package = None
    more_packages = ("openssl",)

    def add_files(self, root):
        if self.package:
            shutil.copy(self.package, root.path("/root/dashboard.deb"))
            root.run("dpkg", "--install", "/root/dashboard.deb")
        else:
            root.write(PLOTS, Path(PLOTS).read_bytes())
            root.run("systemd-sysusers")


def fence_options(lab):
    """The BMCs' password is in a file, as in the guide."""
    inline = re.search(r"password=([^ ']+)", lab.fence_options())
    for server in lab.servers:
        server.must(f"mkdir -p /etc/hapair; (umask 077; echo {inline[1]} >{BMC_PASSWORD})")
    return lab.fence_options().replace(inline[0], f"password_file={BMC_PASSWORD}")


def forward(server, port=0):
    """Forwards a port of the host's loopback to the server's dashboard, until it is switched off. Returns the port."""
    def monitor(line):
        return server.qmp("human-monitor-command", **{"command-line": line})
    monitor(f"hostfwd_add bmc tcp:127.0.0.1:{port}-10.0.2.15:7443")
    return int(re.search(r"HOST_FORWARD.*?127.0.0.1 +([0-9]+)", monitor("info usernet"))[1])


def watch_in_browser(lab, pair):
    screenshots = Path(ROOT, "build/browser/vm-screenshots")
    screenshots.mkdir(parents=True, exist_ok=True)
    ports = [forward(server) for server in lab.servers]
    command = ["setpriv", "--pdeathsig", "TERM", "node", f"{ROOT}/tests/browser/cord.mjs", ROOT, screenshots,
               *(f"https://127.0.0.1:{port}/" for port in ports), PASSWORD]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as browser:
        for fault in map(str.strip, browser.stdout):
            if fault == "mains-return":
                pair.wait_all_on(lab.beta)
            lab.alpha.fault(fault)
            if fault == "mains-return":
                lab.alpha.wait_multi_user()
                forward(lab.alpha, ports[0])
            print("done", file=browser.stdin, flush=True)
    expect(browser.returncode == 0, "both pages tell the truth through a pulled cord, and show the outage afterwards")


def scenario(folder, built, preset):
    built(preset, "ccm/all", "agent/all")
    quietly(f"{ROOT}/tests/npm-install", "browser")
    pool = Pool("pool-a", "alpha", "nfs", "disk", "10.9.1.101", fstype="ext4")
    with DashboardLab(folder, [pool]) as lab:
        if preset == PACKAGED:
            lab.package, = (path for path in build_packages() if path.name.startswith("hapair-dashboard_"))
            lab.more_packages = dependencies_of([lab.package])
        disks = lab.set_up(preset)
        pair = SitePair(lab)
        pair.init([replace(pool, disk=disks[pool.name])], fence_options(lab) + " --without power-on")
        said = lab.alpha.must(f"echo '{PASSWORD}' | hapair dashboard add-user admin", 2 * LONG_S)
        expect("https://beta:7443/" in said and "Fingerprint" in said, "one command sets up both dashboards")
        for server in lab.servers:
            account = server.must("stat -c %U /proc/$(systemctl show -P MainPID hapair-dashboard)").strip()
            expect(account == "hapair-dashboard", f"{server.node}'s dashboard runs under its own account")
        watch_in_browser(lab, pair)
        lab.alpha.hapair("history")
        lab.alpha.must("echo other | hapair dashboard add-user helpdesk --view-only", 2 * LONG_S)
        lab.beta.must("systemctl disable --now hapair-dashboard", LONG_S)
        lab.alpha.hapair("dashboard remove-user helpdesk")
        expect(lab.beta.run("systemctl is-active hapair-dashboard")[0] != 0, "removing a user starts no dashboard")
        pair.verify()
    return 0
