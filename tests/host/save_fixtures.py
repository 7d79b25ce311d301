"""Runs a pair of a release, and saves what it stored in the *-release* files of this folder.

usage: python3 tests/host/save_fixtures.py e7fd02a|8934805|23cdf917|276b64d5|4e75b9d8"""

import contextlib
import io
import signal
import sys
import tarfile
import uuid

import consumers_test
from fresh_servers import FreshServers, wait_until
from jobs_test import RELEASED_BACKUPS, install_fence_agent
from smb_pair import CLIENT, SmbPair
from smb_test import OFFICE, RELEASED_POOLS
from upgrade_test import FIXTURES, NODES, SURVIVOR_FIXTURE, TARGET_FIXTURE, LocalPair, released_build, scripted

STORED = ("key", "mailbox", "*/hapair.json", "*/state/state", "*/state/records.jsonl", "*/state/fence-trust",
          "*/state/holds", "*/state/drills/*/report.json")


def is_since(release, first):
    return list(FIXTURES).index(release) >= list(FIXTURES).index(first)


def pack(pair, patterns, fixture):
    with tarfile.open(fixture, "w:gz") as archive:
        for path in (path for pattern in patterns for path in sorted(pair.folder.glob(pattern))):
            content = path.read_bytes().replace(bytes(pair.folder), b"@FOLDER@")
            member = tarfile.TarInfo(str(path.relative_to(pair.folder)))
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))


def exercise(pair, release):
    pair.use_network()
    reach = pair.folder / "reach"
    reach.write_text(f'shift; exec {pair.commands["hapair"][0]} --config {pair.config("alpha")} "$@"')

    def run_drill():
        drill = pair.hapair("beta", "drill", "run", "planned", "--yes", "local", "--probe", "command:/bin/true",
                            "--patience", "30s")
        print(drill.stdout, drill.stderr)

    for node in NODES:
        pair.change_config(node, lambda config: config.update(
            drills={"partner_command": ["/bin/sh", str(reach)], "allow": ["planned"]}))
        if release != "e7fd02a":
            pair.change_config(node, lambda config: config.update(
                fencing={"devices": [{"name": "power", "agent": "/bin/true"}]}))
    if is_since(release, "276b64d5"):
        # It drills only a healthy pair.
        for node in NODES:
            pair.change_config(node, lambda config: config.update(takeover={"automatic": True}))
        pair.start()
        pair.wait("the pair is healthy", lambda: pair.hapair("beta", "health").returncode == 0)
        run_drill()
        for node, program in reversed(pair.processes):
            pair.stop(node, program, signal.SIGUSR2 if program == "hapaird" else signal.SIGTERM)
    for node in NODES:
        def change(config):
            config["ccm"] |= {"rails": [{"name": "shm", "fabric": "shm", "dir": str(pair.folder / "shm")}],
                              "networks": [],
                              "watchdog": {"device": str(pair.folder / "no-watchdog"), "timeout_ms": 10000}}
            config |= {"arbiter": "mailbox", "takeover": {"automatic": False}}
        pair.change_config(node, change)
    pair.start()
    pair.wait_served("alpha")
    pair.wait("the disk carries heartbeats", lambda: all(
        pair.status(node)["ccm"]["networks"][0]["state"] == "beats" for node in NODES))
    if not is_since(release, "276b64d5"):
        run_drill()
    pair.hapair("beta", "takeover")
    pair.wait_served("beta")
    pair.hapair("beta", "disable", "giveback", "--reason", "fixture").check_returncode()
    if release != "e7fd02a":
        pair.hapair("beta", "pool", "move", "pool-a", "beta", "--wait").check_returncode()
        pair.wait("the device is trusted", lambda: (pair.folder / "beta/state/fence-trust").exists())
    if release in RELEASED_POOLS:
        # A setting that the partner has not seen needs state file 7.
        pair.hapair("beta", "pool", "clear", "pool-a", "--wait").check_returncode()
        pair.stop("alpha", "hapaird", signal.SIGUSR2)
        pair.wait_partner("beta", agent="left")
        pair.hapair("beta", "pool", "move", "pool-a", "beta", "--reason", "fixture of a hold").check_returncode()
        pair.wait("the hold is stored", lambda: (pair.folder / "beta/state/state").read_bytes()[8] == 7
                  and b"fixture of a hold" in (pair.folder / "beta/state/holds").read_bytes())
    for node, program in list(pair.processes):
        pair.stop(node, program, signal.SIGKILL)


def save_smb_pool(build, release):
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
        if release != "23cdf917":
            pair.hapair("alpha", "pool", "add-user", "office", "carol", "--group", "sales", data="secret\nsecret\n")
        pair.shell("alpha", f"tar --create --gzip --xattrs --numeric-owner --file {RELEASED_POOLS[release]} "
                            "--exclude reserve --exclude msg.sock --directory /var/lib/office .hapair-smb office")


def save_target(build):
    target = {"name": "target", "type": "ocf:hapair:iscsi-target", "parameters": {
        "iqn": "iqn.2026-01.org.example:t", "portals": "192.0.2.10", "initiators": "iqn.2026-01.org.example:c",
        "luns": ["0 /dev/disk/by-id/first", "1 /dev/disk/by-id/second"]}}
    with contextlib.ExitStack() as cleanup:
        pair = LocalPair(build, [target])
        cleanup.callback(pair.end)
        pair.script_agent("iscsi-target")
        pair.start()
        pair.wait("the disks are recorded", (pair.folder / "alpha/state/offered-disks").exists)
        pack(pair, ("key", "alpha/hapair.json", "alpha/state/offered-disks"), TARGET_FIXTURE)


def save_survivor(build):
    """State file 8 needs a lease, and so a watchdog."""
    with contextlib.ExitStack() as cleanup:
        pair = LocalPair(build, [scripted("one")])
        cleanup.callback(pair.end)
        pair.use_network()
        for node in NODES:
            folder = pair.folder / node
            (folder / "boot-id").write_text(f"{uuid.uuid4()}\n")

            def use_leases(config):
                config["ccm"]["watchdog"] = {"device": str(folder / "watchdog"), "timeout_ms": 30000,
                                             "container_covers_pools": True}
                config |= {"arbiter": "mailbox", "boot_id_file": str(folder / "boot-id"),
                           "takeover": {"automatic": True}}
            pair.change_config(node, use_leases)
            pair.start_in_container(node)
        pair.wait("beta relies on alpha's lease", lambda: pair.pool("beta").get("armed"))
        pair.stop("alpha", "container")
        # The loopback interface still answers at alpha's address.
        pair.wait("alpha is confirmed down",
                  lambda: pair.hapair("beta", "confirm-down", "alpha", "--force").returncode == 0)
        pair.wait_served("beta")
        pair.stop("beta", "container")
        pack(pair, (*STORED, "*/boot-id", "run-beta/proof"), SURVIVOR_FIXTURE)


def save_port_file(build):
    consumers_test.use_build(build)
    files = consumers_test.Files()
    try:
        files.setUp()
        files.on_disk()
        keeper, _ = files.reopen(files.consumer("beta"))
        files.writer.write_to(keeper, b"fixture")
        keeper.close()
        consumers_test.RELEASED_FILE.write_bytes(files.file.read_bytes())
    finally:
        files.doCleanups()


def save_backup(build, release):
    """Of a pair with a password file and an alert script. 0.4.0 leaves the script out."""
    with contextlib.ExitStack() as cleanup:
        pair = FreshServers(build, cleanup.callback)
        install_fence_agent(pair)
        for node in NODES:
            pair.shell(node, f"""mkdir /etc/hapair; cd /etc/hapair; echo '#!/bin/sh' >alert; chmod 755 alert
                                 umask 077; echo password-of-{node} >bmc""")
        fence = "/usr/local/bin/fence_test password_file=/etc/hapair/bmc ip=10.0.0.1"
        pool = f"name=pool-a,home=alpha,device={pair.disk('pool-a')},directory=/var/lib/pool-a,fstype=ext4"
        pair.run("alpha", "hapair", "init", "--apply", "--partner", "beta", "--fence", fence + "2", "--partner-fence",
                 fence + "1", "--pool", pool, "--without", "reservations", *pair.via).check_returncode()
        pair.shell("alpha",
                   """sed -i 's|"pools":|"alerts": [{"path": "/etc/hapair/alert"}], &|' /etc/hapair/hapair.json""")
        for words in (["apply"], ["backup", str(RELEASED_BACKUPS[release])]):
            pair.run("alpha", "hapair", *words, *pair.via).check_returncode()


def main():
    release, = sys.argv[1:]
    pair = LocalPair(released_build(release), [scripted("one")])
    try:
        exercise(pair, release)
        pack(pair, STORED, FIXTURES[release])
    finally:
        pair.end()
    if release in RELEASED_POOLS:
        save_smb_pool(released_build(release), release)
    if release in RELEASED_BACKUPS:
        save_backup(released_build(release), release)
    if release == "4e75b9d8":
        for save in (save_target, save_survivor, save_port_file):
            save(released_build(release))


if __name__ == "__main__":
    main()
