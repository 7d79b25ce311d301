"""The new hapair command beside the daemons of the last release, as between an installation and hapair restart.

usage: unfinished_upgrade_test.py BUILD_FOLDER [TEST...]"""

import sys
from pathlib import Path

import apply_test
from fresh_servers import FreshServers
from upgrade_test import released_build


class OldDaemons(apply_test.Servers):
    def setUp(self):
        self.pair = FreshServers(str(released_build()), self.addCleanup)
        self.output = ""

    def test_apply_asks_for_a_restart_and_changes_nothing(self):
        self.set_up_pair()
        before = self.text("beta")
        self.edit("alpha", '"pools":', '"giveback": {"automatic": false}, "pools":')
        done = self.pair.run("alpha", str(Path(apply_test.BUILD_FOLDER, "agent/cli/hapair").absolute()), "apply",
                             *self.pair.via)
        self.assertEqual(done.returncode, 78, done.stdout + done.stderr)
        self.assertIn("hapaird still runs hapair 0.5.0; run: hapair restart", done.stderr)
        self.assertEqual(self.text("beta"), before)


if __name__ == "__main__":
    sys.exit(apply_test.main())
