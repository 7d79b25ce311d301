"""The test suites of libiscsi and Samba, against a pool and against the plain server on the same node."""

import re
import statistics
from contextlib import contextmanager

from driver import LONG_S, expect, show, wait
from vm.clients.client_lab import DISK, parameters

SUITE_S = 3600
PLAIN_TARGET = "iqn.2026-01.org.example:plain"
SMB_SUITES = ("smb2.lease", "smb2.lock", "smb2.rename")
# The manual names these for every pool, so the plain server has them too.
STATED_CHOICES = "server multi channel support = no\ndurable handles = no"
WORKLOADS = {"512 writes of 4 KiB": "dd if=/dev/zero of={} bs=4k count=512 conv=fsync",
             "8 writes of 1 MiB": "dd if=/dev/zero of={} bs=1M count=8 conv=fsync",
             "512 reads of 4 KiB": "dd if={} of=/dev/null bs=4k count=512"}


def compare(what, own, plain, excused=()):
    """Both have the result of each test by its name."""
    failed = {name for name, passed in own.items() if not passed}
    show(f"{what}: {len(own) - len(failed)} of {len(own)} pass or are skipped; the plain server fails "
         f"{sorted(name for name, passed in plain.items() if not passed)}")
    expect(len(own) > 20 and own.keys() == plain.keys(), f"{what}: both servers have run the same tests")
    unshared = sorted(name for name in failed if plain[name] and name not in excused)
    expect(not unshared, f"{what}: the pool has no failure of its own {unshared or ''}".strip())


def side_by_side(client, commands):
    """The suites mostly wait. Each runs in a folder of its own. Returns their outputs."""
    jobs = " ".join(f"(mkdir /tmp/suites/{number}; cd /tmp/suites/{number}; ({command}) >output 2>&1) &"
                    for number, command in enumerate(commands))
    client.must(f"rm -rf /tmp/suites; mkdir /tmp/suites; ({jobs} wait; touch /tmp/suites/ended) & true")
    wait("the suites have ended", lambda: client.run("test -e /tmp/suites/ended", LONG_S)[0] == 0, SUITE_S)
    return [client.must(f"cat /tmp/suites/{number}/output", LONG_S) for number in range(len(commands))]


def libiscsi_results(report):
    results = {}
    for suite in report.split("<SUITE_NAME>")[1:]:
        for outcome, name in re.findall(r"<CUNIT_RUN_TEST_(SUCCESS|FAILURE)>\s*<TEST_NAME> (\S+)", suite):
            name = f"{suite.split()[0]}.{name}"
            results[name] = results.get(name, True) and outcome == "SUCCESS"
    return results


def check_iscsi(pair, pool, lun):
    owner, client = pair.owner(pool), pair.lab.client
    address, group = f"10.9.1.{owner.number}", f"/iscsi/{PLAIN_TARGET}/tpg1"
    owner.must(f"""(set -e; mkdir -p /etc/rtslib-fb-target/pr /var/target/pr
        printf '%s\\n' 'set global auto_add_default_portal=false auto_save_on_exit=false' \\
          '/backstores/block create plain {DISK}plain' '/iscsi create {PLAIN_TARGET}' \\
          '{group}/luns create /backstores/block/plain' '{group}/portals create {address}' \\
          '{group} set attribute generate_node_acls=1 demo_mode_write_protect=0' | targetcli)""", LONG_S)
    owner.run("echo 1 >$(echo /sys/kernel/config/target/core/*/plain/attrib/emulate_tpu)")
    # LIO logs thousands of refused commands, and an emulated console is slow.
    owner.must("dmesg --console-level 1")
    urls = (f"iscsi://{pool.address}/{pair.target_of(pool)}/{lun}", f"iscsi://{address}/{PLAIN_TARGET}/0")
    own, plain = map(libiscsi_results, side_by_side(client, [
        f"iscsi-test-cu --dataloss --silent --xml --test=SCSI,iSCSI {url} >/dev/null; "
        "grep -E '<(SUITE_NAME|TEST_NAME|CUNIT_RUN_TEST_[SF])' CUnitAutomated-Results.xml" for url in urls]))
    owner.must(f"targetcli /iscsi delete {PLAIN_TARGET}; targetcli /backstores/block delete plain", LONG_S)
    reservations = [passed for name, passed in own.items() if name.startswith(("Prin", "Prout"))]
    expect(reservations and all(reservations), f"all {len(reservations)} tests of reservations pass")
    compare("iscsi-test-cu", own, plain)


@contextmanager
def plain_samba(pair, pool, settings="", **shares):
    """Debian's own server, with folders on the pool's file system and these settings. Yields its name."""
    owner = pair.owner(pool)
    sections = "".join(f"[{name}]\npath = {pool.directory}/{name}\nread only = no\n{setting}\n"
                       for name, setting in shares.items())
    owner.put("/etc/samba/smb.conf", f"[global]\n{settings}\n{sections}".encode())
    owner.must(f"(cd {pool.directory}; mkdir -p -m 777 {' '.join(shares)}); "
               "printf 'secret\\nsecret\\n' | smbpasswd -sa alice; systemctl start smbd", LONG_S)
    yield f"//10.9.1.{owner.number}"
    owner.must("systemctl stop smbd", LONG_S)


def torture_results(output):
    return {name: outcome in ("success", "skip") for outcome, name in re.findall(r"(?m)^(\w+): ([^\s\[]+)", output)}


def check_smb(pair, pool, caching_pool):
    """A durable pool grants no lease or oplock. A test may fail for that only if it also fails on a plain server
    without them. The pool without durable has no such excuse."""
    pair.change(caching_pool.name, lambda resources: parameters(resources, "smb").update(durable=False))
    with plain_samba(pair, pool, STATED_CHOICES, plain="", uncached="oplocks = no") as peer:
        shares = [f"{peer}/plain", f"{peer}/uncached"]
        shares += [f"//{each.address}/{each.name}" for each in (pool, caching_pool)]
        plain, uncached, durable, caching = map(torture_results, side_by_side(pair.lab.client, [
            f"smbtorture {share} -U alice%secret --format=subunit --fullname {' '.join(SMB_SUITES)} 2>&1 | "
            "grep -aE '^(success|failure|error|skip): '" for share in shares]))
    chosen = {name for name, passed in uncached.items() if plain.get(name) and not passed}
    show(f"smbtorture: {len(chosen)} tests need leases: {sorted(chosen)}")
    compare("smbtorture", durable, plain, chosen)
    compare("smbtorture without durable", caching, plain)


def measure_smb(pair, pool, trials):
    """The peer flushes as the pool does, and differs only in granting leases."""
    client = pair.lab.client
    with plain_samba(pair, pool, plain="sync always = yes") as peer:
        for server, share in ((peer, "plain"), (f"//{pool.address}", pool.name)):
            client.must(f"mkdir /mnt/{share}; PASSWD=secret mount -t cifs {server}/{share} /mnt/{share} -o user=alice",
                        LONG_S)
        print(f"ms, min / median / max, n = {trials}\n| | Without leases | With leases |")
        for name, command in WORKLOADS.items():
            cells = []
            for folder in (pool.name, "plain"):
                said = client.must("; ".join([command.format(f"/mnt/{folder}/file")] * trials), LONG_S)
                times = [float(seconds) * 1000 for seconds in re.findall(r"copied, (\S+) s", said)]
                cells.append(f"{min(times):.0f} / {statistics.median(times):.0f} / {max(times):.0f}")
            print(f"| {name} | {' | '.join(cells)} |", flush=True)
        client.must(f"umount /mnt/plain /mnt/{pool.name}", LONG_S)
