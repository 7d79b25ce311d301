"""What a server has granted survives a move: outside tools use the pools of `hapair init` through moves and
power losses."""

import random
import statistics
import time

from driver import LONG_S, MachineError, expect, show, wait
from vm.clients import client_suites
from vm.clients.client_lab import ClientLab, ClientPair, Loads, StatePool, parameters
from vm.clients.hung_servers import check_hung_servers
from vm.clients.smb_caching import check_caching
from vm.labs.stack_pair import SLOWEST_HEARTBEATS, Pool
from vm.stacks.stack_story import run_in_lab

VERSIONS = ("3", "4.0", "4.1", "4.2")
LUNS = StatePool("luns", "alpha", "iscsi", "disk", "10.9.1.101", partitions=5)
FENCED_LUN, FIO_LUN, QEMU_LUN, SUITE_LUN = range(4)
FILES = Pool("files", "alpha", "nfs", "disk", "10.9.1.102")
IMAGES = Pool("images", "alpha", "nfs", "disk", "10.9.1.103")
LOCKS = Pool("locks", "alpha", "nfs", "disk", "10.9.1.104", settings="versions=" + ",".join(VERSIONS))
OFFICE = Pool("office", "alpha", "smb", "disk", "10.9.1.105")
CACHING = Pool("caching", "beta", "smb", "disk", "10.9.1.106")
# By the number of LUNs: a pool that refuses reservations, and one that keeps them.
TIMED = {count: (Pool(f"old{count}", "alpha", "iscsi", "disk", f"10.9.1.{110 + count}", partitions=count),
                 StatePool(f"new{count}", "alpha", "iscsi", "disk", f"10.9.1.{111 + count}", partitions=count + 1))
         for count in (1, 64)}


def log_in(pair, initiator):
    """Returns the path of its LUNs, without the number. It waits as long as `hapair pool connect` advises."""
    client = pair.lab.client
    node = f"iscsiadm -m node -T {pair.target_of(LUNS)} -p {LUNS.address} -I {initiator}"
    client.must(f"""(set -e; iscsiadm -m iface -I {initiator} -o new
        iscsiadm -m iface -I {initiator} -o update -n iface.initiatorname -v iqn.2026-01.org.example:{initiator}
        {node} -o new; {node} -o update -n node.session.iscsi.DefaultTime2Wait -v 0
        {node} -o update -n node.session.timeo.replacement_timeout -v 400; {node} --login; udevadm settle)""", LONG_S)
    session = client.must(f"dirname $(grep -lx {initiator} /sys/class/iscsi_session/*/ifacename)").strip()
    return lambda lun: "/dev/" + client.must(f"ls {session}/device/target*/*:{lun}/block").strip()


def preempt_under_load(pair, holder, rival):
    """LIO also aborts the rival's own reads, which then time out and are repeated. A slow disk keeps some waiting."""
    client, owner = pair.lab.client, pair.owner(LUNS)

    def limit_reads(per_s):
        owner.qmp("block_set_io_throttle", device=LUNS.name, iops_rd=per_s, iops_wr=0, iops=0, bps=0, bps_rd=0,
                  bps_wr=0)

    def persist(words):
        client.must(f"sg_turs --number=3 {words.split()[-1]}; timeout 70 sg_persist -o {words}", LONG_S)
    for words in (f"--register -S 1 {holder}", f"--reserve -K 1 -T 5 {holder}", f"--register -S 2 {rival}"):
        persist(words)
    limit_reads(10)
    client.must(f"systemd-run --collect --unit reads fio --name=reads --filename={rival} --rw=randread --direct=1 "
                "--ioengine=libaio --iodepth=32 --loops=100000 && sleep 12", LONG_S)
    persist(f"--preempt-abort -K 2 -S 1 -T 5 {rival}")
    limit_reads(0)
    persist(f"--clear -K 2 {rival}")
    client.must("systemctl is-active reads && systemctl stop reads", LONG_S)
    show("a client with reads in progress has preempted another")


def fencing(pair, given):
    """The owner loses power in every eleventh round. The odd number makes the nodes take turns."""
    choose = random.Random(given.seed)
    loads = Loads(pair.lab.client)
    disks = [log_in(pair, name)(FENCED_LUN) for name in ("one", "two")]
    preempt_under_load(pair, *disks)
    loads.start("fencing", f"/root/fence_each_other {' '.join(disks)}")
    loads.wait_turns()
    for number in range(1, given.rounds + 1):
        time.sleep(choose.uniform(0, 2))
        if number % 11 == 0:
            owner = pair.owner(LUNS)
            pair.cut_power(owner, loads.wait_turns)
            show(f"round {number}: {owner.node} has lost power")
        else:
            show(f"round {number}: the pool has moved in {pair.move(LUNS):.0f} s")
            loads.wait_turns(1)
    loads.finish()


def load(pair, _):
    """QEMU's NFS driver does not repeat the writes that a server has lost before a commit, so it needs sync."""
    client = pair.lab.client
    pair.change(IMAGES.name, lambda resources: parameters(resources, "fs").update(options="sync"))
    pair.wait_served(pair.lab.alpha, [IMAGES])
    pair.lab.alpha.must(f"truncate -s 8M {IMAGES.directory}/image; chmod 666 {IMAGES.directory}/image; sync")
    loads = Loads(client)
    loads.start("fio-iscsi", f"/root/fio_load {log_in(pair, 'fio')(FIO_LUN)}")
    for version in ("3", "4.2"):
        pair.mount_export(FILES, f"fio{version}", FILES.directory, version, writes=False)
        loads.start(f"fio-nfs{version}", f"/root/fio_load /mnt/fio{version}/file{version}")
    loads.start("qemu-iscsi", f"/root/qemu_load iscsi://{LUNS.address}/{pair.target_of(LUNS)}/{QEMU_LUN}")
    loads.start("qemu-nfs", f"/root/qemu_load nfs://{IMAGES.address}{IMAGES.directory}/image")
    expect(client.run(f"mount -t nfs -o vers=4.0 {FILES.address}:{FILES.directory} /media", LONG_S)[0] != 0,
           "a new pool does not offer NFS 4.0")
    loads.wait_turns()
    for _ in range(2):
        for pool in (LUNS, FILES, IMAGES):
            pair.move(pool)
        loads.wait_turns()
    pair.cut_power(pair.owner(FILES), loads.wait_turns)
    loads.finish()


def locks(pair, _):
    """The rival has its own address and name. It gets an answer only once the grace period has ended."""
    client, source = pair.lab.client, f"{LOCKS.address}:{LOCKS.directory}"
    loads = Loads(client)
    for version in VERSIONS:
        client.must(f"mkdir /mnt/lock{version} && mount -t nfs -o vers={version} {source} /mnt/lock{version}", LONG_S)
    for version in VERSIONS:
        loads.start(version, f"/root/lock_files hold /mnt/lock{version}/{version}")
    loads.wait_turns()
    client.must("""(set -e; ip netns add rival; ip link add rival up master switch type veth peer name eth0 netns rival
        ip -n rival address add 10.9.1.50/24 dev eth0; ip -n rival link set eth0 up)""")
    loads.start("rival", f"ip netns exec rival unshare --uts sh -ec 'hostname rival; mount -t nfs {source} /media; "
                f"cd /media; exec /root/lock_files take {' '.join(VERSIONS)}'")
    loads.wait_turns()
    for number in range(1, 6):
        pair.move(LOCKS)
        # The third move falls into the grace period of the second.
        if number == 2:
            wait("the NFSv3 client has been notified", lambda: not pair.owner(LOCKS).must(
                f"ls {LOCKS.directory}/.hapair-nfs/state/statd/sm.bak"))
            continue
        loads.wait_turns()
        owner = pair.owner(LOCKS)
        inodes = owner.must(f"(cd {LOCKS.directory}; stat -c %i {' '.join(VERSIONS)})").split()
        table = owner.must("grep POSIX /proc/locks")
        expect(all(f":{inode} " in table for inode in inodes), f"after move {number}, {owner.node} has all four locks")
    loads.finish()


def with_user(pair, *pools):
    pair.lab.on_servers(lambda server: server.must("id alice || useradd --uid 2001 alice; sync", LONG_S))
    for pool in pools:
        pair.owner(pool).must(f"printf 'secret\\nsecret\\n' | hapair pool exec {pool.name} -- smbpasswd -sa alice",
                              LONG_S)
    return pair, *pools


def move_times(pair, given):
    print(f"seconds of hapair pool move --wait, min / median / max, n = {2 * given.trials}\n"
          "| LUNs | Without reservations | With reservations |")
    for count, pools in TIMED.items():
        pair.wait_served(pair.lab.alpha, pools)
        trials = [[pair.move(pool) for pool in pools] for _ in range(2 * given.trials)]
        cells = (f"{min(times):.2f} / {statistics.median(times):.2f} / {max(times):.2f}" for times in zip(*trials))
        print(f"| {count} | {' | '.join(cells)} |", flush=True)


# By name: its pools, and what it does.
CASES = {
    "libiscsi": ([LUNS], lambda pair, _: client_suites.check_iscsi(pair, LUNS, SUITE_LUN)),
    "smbtorture": ([OFFICE, CACHING], lambda pair, _: client_suites.check_smb(*with_user(pair, OFFICE, CACHING))),
    "smb-caching": ([OFFICE], lambda pair, _: check_caching(*with_user(pair, OFFICE))),
    "locks": ([LOCKS], locks),
    "load": ([LUNS, FILES, IMAGES], load),
    "fencing": ([LUNS], fencing),
    "hung-servers": ([FILES, OFFICE], lambda pair, given: check_hung_servers(pair, (FILES, OFFICE), given.trials)),
}
BENCHMARKS = {
    "smb-times": ([OFFICE], lambda pair, given: client_suites.measure_smb(*with_user(pair, OFFICE), given.trials)),
    "move-times": ([pool for pools in TIMED.values() for pool in pools], move_times),
}


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    cases = {name: (CASES | BENCHMARKS)[name] for name in given.case or CASES}
    pools = list(dict.fromkeys(pool for needed, _ in cases.values() for pool in needed))

    def run(client_lab):
        pair = ClientPair(client_lab, pools)
        pair.set_up(edits=SLOWEST_HEARTBEATS)
        pair.lab.on_servers(lambda server: server.must("hapair disable giveback --reason test; sync", LONG_S))
        failed = []
        for name, (_, work) in cases.items():
            try:
                work(pair, given)
                show(f"{name} has passed")
            except MachineError as error:
                failed.append(name)
                show(f"{name} has FAILED: {error}")
        pair.check_kernels()
        expect(not failed, f"every case passes {failed or ''}".strip())
    run_in_lab(lab, given.preset, pools, run, ClientLab)
    return 0
