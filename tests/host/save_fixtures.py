"""Runs a pair of a release, and saves what it stored in the *-release.tar.gz files of this folder.

usage: python3 tests/host/save_fixtures.py e7fd02a|8934805|23cdf917"""

import contextlib
import io
import signal
import sys
import tarfile

from fresh_servers import wait_until
from smb_pair import CLIENT, SmbPair
from smb_test import OFFICE, RELEASED_POOL
from upgrade_test import FIXTURES, NODES, LocalPair, released_build, scripted


def exercise(pair, release):
    pair.use_network()
    reach = pair.folder / "reach"
    reach.write_text(f'shift; exec {pair.commands["hapair"][0]} --config {pair.config("alpha")} "$@"')
    for node in NODES:
        def change(config):
            config["ccm"] |= {"rails": [{"name": "shm", "fabric": "shm", "dir": str(pair.folder / "shm")}],
                              "networks": [],
                              "watchdog": {"device": str(pair.folder / "no-watchdog"), "timeout_ms": 10000}}
            config |= {"arbiter": "mailbox",
                       "drills": {"partner_command": ["/bin/sh", str(reach)], "allow": ["planned"]}}
            if release != "e7fd02a":
                config["fencing"] = {"devices": [{"name": "power", "agent": "/bin/true"}]}
        pair.change_config(node, change)
    pair.start()
    pair.wait_served("alpha")
    pair.wait("the disk carries heartbeats", lambda: all(
        pair.status(node)["ccm"]["networks"][0]["state"] == "beats" for node in NODES))
    drill = pair.hapair("beta", "drill", "run", "planned", "--yes", "local", "--probe", "command:/bin/true",
                        "--patience", "30s")
    print(drill.stdout, drill.stderr)
    pair.hapair("beta", "takeover")
    pair.wait_served("beta")
    pair.hapair("beta", "disable", "giveback", "--reason", "fixture").check_returncode()
    if release != "e7fd02a":
        pair.hapair("beta", "pool", "move", "pool-a", "beta", "--wait").check_returncode()
        pair.wait("the device is trusted", lambda: (pair.folder / "beta/state/fence-trust").exists())
    if release == "23cdf917":
        # A setting that the partner has not seen needs state file 7.
        pair.hapair("beta", "pool", "clear", "pool-a", "--wait").check_returncode()
        pair.stop("alpha", "hapaird", signal.SIGUSR2)
        pair.wait_partner("beta", agent="left")
        pair.hapair("beta", "pool", "move", "pool-a", "beta", "--reason", "fixture of a hold").check_returncode()
        pair.wait("the hold is stored", lambda: (pair.folder / "beta/state/state").read_bytes()[8] == 7
                  and b"fixture of a hold" in (pair.folder / "beta/state/holds").read_bytes())
    for node, program in list(pair.processes):
        pair.stop(node, program, signal.SIGKILL)


def save_smb_pool(build):
    """A pool with a user, a file, and the saved address of a named client."""
    with contextlib.ExitStack() as cleanup:
        pair = SmbPair(build, cleanup.callback, build.parent / "source/resource-agents")
        pair.set_up(pair.pool("office", "alpha", 10)).check_returncode()
        pair.set_password("alpha", "office")
        pair.start_name_server("alpha", CLIENT)
        pair.set_parameters("office", clients="desk").check_returncode()
        pair.wait_health("alpha", "HEALTH OK")
        pair.client.run("sh", "-c", f"echo fixture >{pair.folder}/file")
        wait_until(lambda: "putting file" in pair.smbclient(f"{OFFICE}/office", f"put {pair.folder}/file file"),
                   "alice writes")
        wait_until(lambda: "alice" in pair.run("alpha", "cat", "/var/lib/office/.hapair-smb/state/users").stdout,
                   "her ID is recorded")
        pair.shell("alpha", f"tar --create --gzip --xattrs --numeric-owner --file {RELEASED_POOL} --exclude reserve "
                            "--exclude msg.sock --directory /var/lib/office .hapair-smb office")


def main():
    release, = sys.argv[1:]
    pair = LocalPair(released_build(release), [scripted("one")])
    try:
        exercise(pair, release)
        patterns = ("key", "mailbox", "*/hapair.json", "*/state/state", "*/state/records.jsonl",
                    "*/state/fence-trust", "*/state/holds", "*/state/drills/*/report.json")
        with tarfile.open(FIXTURES[release], "w:gz") as archive:
            for path in (path for pattern in patterns for path in sorted(pair.folder.glob(pattern))):
                content = path.read_bytes().replace(bytes(pair.folder), b"@FOLDER@")
                member = tarfile.TarInfo(str(path.relative_to(pair.folder)))
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))
    finally:
        pair.end()
    if release == "23cdf917":
        save_smb_pool(released_build(release))


if __name__ == "__main__":
    main()
