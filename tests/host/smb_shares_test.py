"""An SMB pool serves the same files after a move, where its clients ask for them, or health says why not.

usage: smb_shares_test.py BUILD_FOLDER [TEST...]"""

import shlex
import sys

import smb_test
from fresh_servers import NUMBERS, wait_until
from smb_test import OFFICE

INCLUDE = "/etc/more.conf"


class Shares(smb_test.WithPair):
    def start(self, settings=""):
        self.set_up(self.pair.pool("office", "alpha", 10, settings))
        self.pair.set_password("alpha", "office")

    def include(self, *lines):
        for node in NUMBERS:
            self.pair.shell(node, f"printf '%s\\n' {shlex.join(lines)} >{INCLUDE}")

    def is_served(self, share):
        return "blocks available" in self.pair.smbclient(f"{OFFICE}/{share}", "ls")

    def test_a_missing_folder_is_reported_and_not_created_again(self):
        pair = self.pair
        self.start("share=docs,share=forms")
        pair.shell("alpha", "touch /var/lib/office/docs/letter; mv /var/lib/office/docs /var/lib/office/moved")
        pair.wait_health("alpha", "the share docs is not served")
        pair.set_parameters("office", shares=["docs", "forms", "new"]).check_returncode()
        pair.cut_power("alpha", "office")
        pair.wait_health("beta", "the share docs is not served")
        self.assertEqual(pair.shell("beta", "ls /var/lib/office").split(), ["forms", "lost+found", "moved", "new"])
        self.assertEqual([self.is_served(share) for share in ("docs", "forms", "new")], [False, True, True])
        pair.shell("beta", "mv /var/lib/office/moved /var/lib/office/docs")
        wait_until(lambda: "letter" in pair.smbclient(f"{OFFICE}/docs", "ls"), "the share is served again")

    def test_an_included_share_must_lie_on_the_pool(self):
        pair = self.pair
        self.start()
        for lines, text in ((("[local]", "directory = /var/tmp"), "share local lies in /var/tmp, outside"),
                            (("[homes]", "read only = no"), "share homes lies in a folder that depends on the user"),
                            (("[state]", "path = /var/lib/office/.hapair-smb"), "would show Samba's secrets")):
            self.include(*lines)
            refused = pair.set_parameters("office", include=INCLUDE)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(text, " ".join(refused.stderr.split()))

        self.include("[extra]", "path = /var/lib/office/extra")
        pair.set_parameters("office", include=INCLUDE).check_returncode()
        pair.wait_health("alpha", "the share extra is not served")
        pair.shell("alpha", "ln -s /var/tmp /var/lib/office/extra")
        pair.wait_health("alpha", "share extra lies in /var/tmp, outside")
        pair.shell("alpha", "rm /var/lib/office/extra; mkdir /var/lib/office/extra")
        pair.wait_health("alpha", "HEALTH OK")
        self.assertTrue(self.is_served("extra"))

    def test_bind_interfaces_only_is_refused_and_does_not_spoil_a_takeover(self):
        pair = self.pair
        self.start()
        restriction = ("interfaces = lo client0", "Bind Interfaces Only = yes")
        self.include(*restriction)
        self.assertIn("Bind Interfaces Only", " ".join(pair.set_parameters("office", include=INCLUDE).stderr.split()))
        self.include("")
        pair.set_parameters("office", include=INCLUDE).check_returncode()
        self.include(*restriction)
        pair.wait_health("alpha", '"Bind Interfaces Only = yes" cannot apply')
        pair.wait_health("alpha", "HEALTH CRITICAL")
        pair.cut_power("alpha", "office")
        self.assertTrue(self.is_served("office"))

    def test_a_server_that_listens_only_on_loopback_is_restarted(self):
        pair = self.pair
        pair.shell("alpha", "touch /etc/loopback-only; cat >/usr/local/bin/smbd; chmod +x /usr/local/bin/smbd",
                   '#!/bin/sh\n[ ! -e /etc/loopback-only ] || [ "$1" != --daemon ] || { rm /etc/loopback-only\n'
                   'set -- "$@" --option=interfaces=lo --option=bindinterfacesonly=yes; }\nexec /usr/sbin/smbd "$@"\n')
        pair.set_up(pair.pool("office", "alpha", 10))
        wait_until(lambda: pair.events("alpha", "resource-recovered"), "the server is restarted")
        self.assertIn("smbd does not listen on 10.88.2.10", pair.events("alpha", "resource-restarting")[0]["text"])
        pair.set_password("alpha", "office")
        self.assertTrue(self.is_served("office"))


if __name__ == "__main__":
    sys.exit(smb_test.main())
