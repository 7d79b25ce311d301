"""Runs a pair of a release, and saves what it stored in first-release.tar.gz or second-release.tar.gz.

usage: python3 tests/host/save_fixtures.py e7fd02a|8934805"""

import io
import signal
import sys
import tarfile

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
    for node, program in list(pair.processes):
        pair.stop(node, program, signal.SIGKILL)


def main():
    release, = sys.argv[1:]
    pair = LocalPair(released_build(release), [scripted("one")])
    try:
        exercise(pair, release)
        patterns = ("key", "mailbox", "*/hapair.json", "*/state/state", "*/state/records.jsonl",
                    "*/state/fence-trust", "*/state/drills/*/report.json")
        with tarfile.open(FIXTURES[release], "w:gz") as archive:
            for path in (path for pattern in patterns for path in sorted(pair.folder.glob(pattern))):
                content = path.read_bytes().replace(bytes(pair.folder), b"@FOLDER@")
                member = tarfile.TarInfo(str(path.relative_to(pair.folder)))
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))
    finally:
        pair.end()


if __name__ == "__main__":
    main()
