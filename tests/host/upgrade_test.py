"""Restarts, key rotations, other versions and installations, on real daemons.

usage: upgrade_test.py BUILD_FOLDER [TEST...]"""

import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import fencing_test  # noqa: E402
from harness.local_pair import LocalPair, commands_in, scripted  # noqa: E402
from json_answers import Schemas  # noqa: E402
from world.layout import NODES, partner_of  # noqa: E402

FIXTURES = {release: ROOT / f"tests/host/{name}-release.tar.gz"
            for release, name in (("e7fd02a", "first"), ("8934805", "second"), ("23cdf917", "third"),
                                  ("276b64d5", "fourth"), ("4e75b9d8", "fifth"))}
SURVIVOR_FIXTURE = ROOT / "tests/host/fifth-release-survivor.tar.gz"
TARGET_FIXTURE = ROOT / "tests/host/fifth-release-target.tar.gz"


def released_build(*release):
    """By default the last release."""
    return Path(subprocess.check_output([ROOT / "tests/released-build", *release], text=True).strip())


def unpack(fixture, pair):
    with tarfile.open(fixture) as archive:
        for member in archive:
            path = pair.folder / member.name
            path.parent.mkdir(parents=True, exist_ok=True)
            content = archive.extractfile(member).read()
            if member.name.endswith("hapair.json"):
                content = content.replace(b"@FOLDER@", bytes(pair.folder))
            path.write_bytes(content)
            path.chmod(0o600)


class Local(unittest.TestCase):
    def setUp(self):
        self.pair = LocalPair(fencing_test.BUILD_FOLDER, [scripted("one")])
        self.addCleanup(self.pair.end)

    def start(self):
        self.pair.start()
        self.wait_healthy()

    def wait_healthy(self):
        self.pair.wait_served("alpha")
        for node in NODES:
            self.pair.wait_partner(node, verdict="alive")

    def assert_never_stopped(self):
        self.assertEqual(len(self.pair.events("alpha", "resource-started")), 1)
        self.assertEqual(self.pair.events("alpha", "resource-stopped") + self.pair.events("beta", "permit"), [])

    def move_there_and_back(self):
        for node in ("beta", "alpha"):
            self.pair.wait("the takeover is accepted", lambda: self.pair.hapair(node, "takeover").returncode == 0)
            self.pair.wait_served(node)


class Restarts(Local):
    def test_both_daemons_restart_under_a_running_pool_and_status_shows_both_versions(self):
        self.start()
        self.assertEqual(self.pair.stop("alpha", "hapaird", signal.SIGUSR2), 0)
        self.pair.wait_partner("beta", agent="left")
        self.pair.stop("alpha", "ccmd", signal.SIGTERM)
        self.pair.start(nodes=["alpha"])
        self.wait_healthy()
        self.assert_never_stopped()
        version = "{version}+{build}".format(**json.loads(self.pair.hapair("alpha", "version", "--json").stdout))
        self.pair.wait_partner("beta", version=version)
        self.assertIn(f"alpha {version}, beta {version}", self.pair.hapair("alpha", "status", "-v").stdout)

    def test_a_restart_with_a_refused_file_uses_the_previous_configuration(self):
        self.start()
        file = self.pair.config("alpha")
        good = file.read_text()
        for program, bad in (("ccmd", good[:-1]), ("hapaird", good.replace("{", '{"from_the_future": 1, ', 1))):
            self.pair.stop("alpha", program)
            file.write_text(bad)
            self.pair.start(program, nodes=["alpha"])
            self.pair.wait("beta reports it", lambda: any(
                f"{program} refused" in event["text"] for event in self.pair.events("beta", "partner-problem")))
        self.wait_healthy()
        status = self.pair.status("alpha")
        self.assertTrue(status["ccm"]["refused_config"])
        self.assertIn("from_the_future", status["configuration"]["refused"])
        file.write_text(good)
        self.pair.wait("the reload is accepted", lambda: self.pair.hapair("alpha", "reload").returncode == 0)
        self.pair.stop("alpha", "ccmd")
        self.pair.start("ccmd", nodes=["alpha"])
        self.pair.wait_partner("beta", verdict="alive", problem="")
        self.assert_never_stopped()

    def test_a_hapaird_that_cannot_start_is_reported_as_stopped_and_not_as_hung(self):
        self.start()
        self.pair.stop("alpha", "hapaird")
        self.pair.wait_partner("beta", agent="gone")
        (self.pair.folder / "key").chmod(0o644)
        self.pair.start("hapaird", nodes=["alpha"])
        self.assertEqual(self.pair.processes["alpha", "hapaird"].wait(), 78)
        self.pair.wait_partner("beta", agent="left")
        self.assertIn("hapaird refused", self.pair.status("beta")["partner_status"]["problem"])


class OtherVersions(Local):
    def replace_beta_by(self, speak):
        self.pair.use_network()
        self.start()
        for program in ("ccmd", "hapaird"):
            self.pair.stop("beta", program)
        self.pair.wait_partner("alpha", verdict="ccm-gone")
        done = threading.Event()

        def repeat():
            while not done.wait(0.05):
                with contextlib.suppress(OSError):
                    speak()
        speaker = threading.Thread(target=repeat)
        speaker.start()
        self.addCleanup(speaker.join)
        self.addCleanup(done.set)
        self.pair.wait_partner("alpha", verdict="unproven")
        self.assertIn("incompatible version", self.pair.status("alpha")["partner_status"]["problem"])
        done.set()
        self.pair.wait_partner("alpha", verdict="ccm-gone", problem="")

    def test_connect_data(self):
        def connect():
            data = b"HAPC" + struct.pack("<H", 2) + bytes(42)
            with socket.create_connection((self.pair.addresses["alpha"], 7480), 1,
                                          (self.pair.addresses["beta"], 0)) as connection:
                connection.sendall(b"MPA ID Req Frame" + struct.pack(">BBH", 0, 1, len(data)) + data)
                connection.recv(100)
        self.replace_beta_by(connect)

    def test_heartbeats(self):
        key = hashlib.blake2b(b"hapair pair key 1\0" + (self.pair.folder / "key").read_bytes(), digest_size=32).digest()
        context = b"hapair beat datagram 1"
        key = hashlib.blake2b(struct.pack("<Q", len(context)) + context, key=key, digest_size=32).digest()
        beat = b"HAPBEAT1" + struct.pack("<H", 2) + bytes(150)

        def send():
            with socket.socket(type=socket.SOCK_DGRAM) as sender:
                sender.bind((self.pair.addresses["beta"], 7490))
                sender.sendto(beat + hashlib.blake2b(beat, key=key, digest_size=16).digest(),
                              (self.pair.addresses["alpha"], 7490))
        self.replace_beta_by(send)


class KeyRotation(Local):
    def setUp(self):
        super().setUp()
        self.pair.use_network()
        for node in NODES:
            shutil.copy(self.pair.folder / "key", self.key_file(node))
            self.pair.change_config(node, lambda config: config.update(key_file=str(self.key_file(node))))

    def key_file(self, node):
        return self.pair.folder / node / "pair.key"

    def keys(self, node):
        return json.loads(self.pair.hapair(node, "key", "status", "--json").stdout)

    def rotate(self, node, fails_at="never"):
        """The connection to the partner is lost before ("-STEP") or after ("STEP-") that step."""
        partner = partner_of(node)
        script = self.pair.folder / "reach"
        script.write_text(f"""shift; [ "-$3" != {fails_at} ] || exit 255
            answer=$({self.pair.commands["hapair"][0]} --config {self.pair.config(partner)} "$@")
            [ "$3-" != {fails_at} ] || exit 255; echo "$answer" """)
        return self.pair.hapair(node, "key", "rotate", "--json", "--via", f"sh {script}")

    def assert_every_link_works(self):
        self.wait_healthy()
        for node in NODES:
            def heard():
                return [int(network["heard"]) for network in self.pair.status(node)["ccm"]["networks"]]
            before = heard()
            self.pair.wait("heartbeats arrive", lambda: all(now > then + 1 for now, then in zip(heard(), before)))

    def test_it_can_be_interrupted_anywhere_and_resumed_on_either_node(self):
        self.start()
        first = self.keys("alpha")
        used = {first["fingerprint"]}
        for number, point in enumerate(("-accept", "accept-", "-use", "-use", "use-", "-finish", "finish-")):
            node = NODES[number % 2]
            self.assertEqual(self.rotate(node, point).returncode, 1)
            self.assert_every_link_works()
            self.pair.stop(node, "ccmd")
            self.pair.start("ccmd", nodes=[node])
            self.assert_every_link_works()
            done = self.rotate(NODES[number // 2 % 2])
            self.assertEqual(done.returncode, 0, done.stdout)
            keys = json.loads(done.stdout)
            self.assertNotIn(keys["fingerprint"], used)
            used.add(keys["fingerprint"])
            self.assertEqual(self.key_file("alpha").read_bytes(), self.key_file("beta").read_bytes())
            self.assertEqual((keys["rotation"], keys["storage_fingerprint"]), ("none", first["storage_fingerprint"]))
        schemas = Schemas(os.path.join(fencing_test.BUILD_FOLDER, "agent/cli/words/schema"))
        self.assertEqual(schemas.complaint(["key", "rotate"], keys), "")
        self.assert_every_link_works()
        for node in NODES:
            ccm = self.pair.status(node)["ccm"]
            self.assertEqual(int(ccm["refused_key"]), 0)
            self.assertNotIn("forged", json.dumps(ccm["networks"]))
            self.assertEqual(self.pair.hapair(node, "mailbox", "check").returncode, 0)
        self.assert_never_stopped()
        self.move_there_and_back()

    def test_the_old_key_is_rejected_afterwards(self):
        self.start()
        self.assertEqual(self.rotate("alpha").returncode, 0)
        shutil.copy(self.pair.folder / "key", self.key_file("beta"))
        self.pair.stop("beta", "ccmd")
        self.pair.start("ccmd", nodes=["beta"])
        self.pair.wait_partner("alpha", verdict="unproven")
        before = self.key_file("alpha").read_bytes()
        self.assertIn("different keys", self.rotate("alpha").stdout)
        self.assertEqual(self.key_file("alpha").read_bytes(), before)


class StoredData(Local):
    """The fixtures are written by tests/host/save_fixtures.py."""

    release = "e7fd02a"
    owner_on_disk = "beta"

    def setUp(self):
        super().setUp()
        unpack(FIXTURES[self.release], self.pair)

    def json_of(self, node, *words):
        done = self.pair.hapair(node, *words, "--json")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def test_all_that_the_release_stored_is_read(self):
        stored = [json.loads(line) for line in (self.pair.folder / "beta/state/records.jsonl").read_text().splitlines()]
        report, = (self.pair.folder / "beta/state/drills").glob("*/report.json")
        self.assertEqual(self.json_of("beta", "drill", "report"), [json.loads(report.read_text())])
        self.assertIn(report.parent.name, self.pair.hapair("beta", "drill", "report", "--format", "html").stdout)
        owned, = self.json_of("alpha", "mailbox", "show")
        self.assertEqual(owned["disks"][0]["pools"][0].get("owner"), self.owner_on_disk)
        self.pair.start()
        self.pair.wait_served("beta")
        self.pair.wait("the disk passes", lambda: self.pair.hapair("alpha", "mailbox", "check").returncode == 0)
        self.assertEqual([inhibition["reason"] for inhibition in self.pair.status("beta")["inhibitions"]], ["fixture"])
        epochs = [int(event["fields"]["epoch"]) for event in stored if event["kind"] == "permit"]
        self.assertGreaterEqual(int(self.pair.pool("beta")["epoch"]), max(epochs))
        shown = self.json_of("beta", "events", "--last", "1000")
        self.assertEqual([event["text"] for event in shown[:len(stored)]], [event["text"] for event in stored])

    def test_data_of_a_newer_release_is_refused_and_left_unchanged(self):
        def patch(path, at, data):
            content = path.read_bytes()
            path.write_bytes(content[:at] + data + content[at + len(data):])
            return path
        report, = (self.pair.folder / "beta/state/drills").glob("*/report.json")
        report.write_text(json.dumps(json.loads(report.read_text()) | {"format": 2}))
        mailbox = patch(self.pair.folder / "mailbox", 8, b"\x63")
        state = patch(self.pair.folder / "beta/state/state", 8, b"\x63")
        files = {path: path.read_bytes() for path in (report, mailbox, state)}
        self.assertIn("a newer hapair", self.pair.hapair("beta", "drill", "report").stderr)
        for words in (["check"], ["init", mailbox]):
            done = self.pair.hapair("alpha", "mailbox", *words)
            self.assertEqual(done.returncode, 1)
            self.assertIn("version", done.stderr)
        self.pair.start()
        self.pair.wait("beta refuses its state", lambda: "version 99" in self.pair.status("beta").get("reason", ""))
        self.assertEqual({path: path.read_bytes() for path in files}, files)


class SecondStoredData(StoredData):
    release = "8934805"

    def test_its_directives_and_its_trust_are_kept(self):
        self.pair.start(nodes=["beta"])
        self.pair.wait("the device is read", lambda: any(
            device.get("reading") for device in self.pair.status("beta").get("fence_health", [])))
        self.assertEqual(self.pair.status("beta")["fence_health"][0]["health"], "ok")
        self.assertEqual(self.pair.pool("beta")["pinned_to"], "beta")


class ThirdStoredData(SecondStoredData):
    release = "23cdf917"

    def test_a_hold_that_the_partner_has_not_seen_keeps_its_reason_and_reaches_it(self):
        self.assertEqual((self.pair.folder / "beta/state/state").read_bytes()[8], 7)
        self.pair.start()

        def holds(node):
            shown = json.loads(self.pair.hapair(node, "pool", "status", "pool-a", "--json").stdout or "{}")
            return {(hold["kind"], hold["reason"]) for hold in shown.get("holds", [])}
        for node in NODES:
            self.pair.wait(f"{node} shows the hold", lambda: ("pinned", "fixture of a hold") in holds(node))


class FourthStoredData(ThirdStoredData):
    release = "276b64d5"


class FifthStoredData(ThirdStoredData):
    release = "4e75b9d8"
    owner_on_disk = None  # it keeps a lease for each node there, and no owner for each pool


class StoredRecords(Local):
    @unittest.skipIf(os.geteuid() != 0, "a container needs root")
    def test_a_survivor_with_a_lease_serves_again_and_keeps_its_proof(self):
        """An operator has confirmed that alpha is down."""
        unpack(SURVIVOR_FIXTURE, self.pair)
        self.assertEqual((self.pair.folder / "beta/state/state").read_bytes()[8], 8)
        epoch = self.pair.events("beta", "permit")[-1]["fields"]["epoch"]
        self.pair.start_in_container("beta")
        self.pair.wait_served("beta")
        self.pair.wait_partner("beta", known_down=True)
        self.assertEqual((str(self.pair.pool("beta")["epoch"]), self.pair.pool("beta")["leased"]), (epoch, True))

    def test_the_number_of_an_offered_disk_stays_taken(self):
        unpack(TARGET_FIXTURE, self.pair)
        self.pair.script_agent("iscsi-target")
        self.pair.change_config("alpha", lambda config: config["pools"][0]["resources"][0]["parameters"].update(
            luns=["1 /dev/disk/by-id/other"]))
        self.assertIn("was /dev/disk/by-id/second", self.pair.hapair("alpha", "check").stderr)


class SourceInstallation(Local):
    def test_it_follows_the_prefix_and_needs_no_checkout(self):
        prefix = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", "--install", fencing_test.BUILD_FOLDER, "--prefix", prefix], check=True,
                       stdout=subprocess.DEVNULL)
        texts = [path for folder in ("lib/systemd/system", "lib/dracut", "lib/ocf", "share/initramfs-tools")
                 for path in (prefix / folder).rglob("*") if path.is_file()] + [prefix / "lib/hapair/hapair-early-boot"]
        named = {name for path in texts for name in re.findall(r"/(?:usr|tmp)/[\w/.-]*\w", path.read_text())}
        self.assertEqual([name for name in named if re.search("hapair|ccmd", name) and name.startswith("/usr")], [])
        self.assertIn(f"{prefix}/sbin/ccmd", named)
        self.assertEqual([name for name in named if name.startswith(str(prefix)) and not os.path.exists(name)], [])
        hidden = ["unshare", "--mount", "sh", "-c", f'cd /; mount -t tmpfs none {ROOT} && exec "$@"', "sh"]
        self.pair.commands = {name: [*hidden, next(prefix.glob(f"*bin/{name}"))] for name in self.pair.commands}
        self.start()
        self.move_there_and_back()


class LastRelease(Local):
    def test_a_c_program_built_against_its_library_still_runs(self):
        self.start()
        program = released_build() / "ccm/client/examples/ping_pong"
        library = os.environ | {"LD_LIBRARY_PATH": str(Path(fencing_test.BUILD_FOLDER, "ccm/client").absolute())}
        self.assertIn(library["LD_LIBRARY_PATH"], subprocess.check_output(["ldd", program], env=library, text=True))
        players = [subprocess.Popen([program, self.pair.folder / f"run-{node}/ccm.sock", role, "100"], env=env)
                   for node, role, env in (("beta", "pong", None), ("alpha", "ping", library))]
        self.assertEqual([player.wait(60) for player in players], [0, 0])

    def test_a_rolling_upgrade_and_a_downgrade_stop_no_pool(self):
        new, old = self.pair.commands, commands_in(released_build())
        self.pair.use_network()
        self.pair.commands = old
        self.start()
        self.assertEqual(self.pair.hapair("alpha", "pool", "move", "pool-a", "alpha", "--wait").returncode, 0)
        for node, commands in (("beta", new), ("alpha", new), ("beta", old)):
            self.pair.commands = commands
            for program in ("hapaird", "ccmd"):
                self.pair.stop(node, program, signal.SIGUSR2 if program == "hapaird" else signal.SIGTERM)
                self.pair.start(program, nodes=[node])
                for cli in (old, new):
                    self.pair.commands = commands | {"hapair": cli["hapair"]}
                    self.wait_healthy()
            self.assertEqual(self.pair.pool(node)["pinned_to"], "alpha")
        self.assert_never_stopped()
        self.assertEqual(self.pair.hapair("alpha", "pool", "clear", "pool-a", "--wait").returncode, 0)
        self.move_there_and_back()


class TooOldRelease(Local):
    def test_a_partner_with_0_4_0_is_refused_and_keeps_its_pool(self):
        def codes():
            return [each["code"] for each in self.pair.status("beta").get("health", {}).get("findings", [])]
        new, old = self.pair.commands, commands_in(released_build("276b64d5"))
        self.pair.commands = old
        self.start()
        self.pair.commands = new
        for program in ("hapaird", "ccmd"):
            self.pair.stop("beta", program, signal.SIGUSR2 if program == "hapaird" else signal.SIGTERM)
            self.pair.start(program, nodes=["beta"])
        self.pair.wait("beta refuses its partner", lambda: "partner-too-old" in codes())
        self.pair.wait_partner("beta", verdict="alive")
        self.assertIn("upgrade it first", self.pair.hapair("beta", "takeover").stderr)
        self.pair.commands = old
        self.assertNotEqual(self.pair.hapair("alpha", "giveback", "pool-a").returncode, 0)
        self.wait_healthy()
        self.assert_never_stopped()


if __name__ == "__main__":
    sys.exit(fencing_test.main())
