"""The long stages that run in virtual machines. Each boots its own, so it takes a few cases, not one."""

from stage import Stage, Tier

# By setup, and then by the end of the stage's name.
FAILURES = {
    "reserved": {"links": "manual-mount split switch", "power": "mains alone", "hangs": "hang resume",
                 "resets": "panic reset", "stopped": "resume-stopped"},
    "leased": {"power": "mains alone switch", "hangs": "hang panic reset",
               "limits": "tolerance slow-stop", "moves": "target-dies"},
    "array": {"paths": "array-pause new-login", "growth": "grow"},
    "layers": {"zfs": "layers replace resume"},
}
DRBD = {"disks": "hung-disk disk", "power": "mains power-off", "hangs": "hang pause freeze", "moves": "move reboot",
        "stale": "stale resync only-copy", "splits": "split split-brain new-pool adoption"}
DRBD_WITNESS = {"power": "mains hang", "links": "witness-lost split cut-off taken-down", "join": "busy join"}
DRBD_LAYERS = {"moves": "grow move power-off", "mains": "mains lvm-filter held-scans held-shutdown"}
STACKS = {"nfs": "nfs", "zfs": "zfs", "files": "exports smb", "block": "iscsi nvme", "volumes": "volumes"}
CLIENTS = {"suites": "libiscsi smbtorture", "moves": "locks load smb-caching", "fencing": "fencing",
           "hangs": "hung-servers"}
CHAOS_SEEDS = {"12": (11,), "13": (12, 13, 14, 15, 16)}  # by Debian release
BOOT_RULES = {"cycles": "power-reset both-power-cycled", "alone": "one-alone stalled"}


def vm(name: str, description: str, *suites: str, tier: Tier = Tier.FULL, after: str = "build",
       debian: str = "") -> Stage:
    environment = ["env", f"HAPAIR_VM_DEBIAN={debian}"] if debian else []
    return Stage(name, tier, f"VMs: {description}",
                 [[*environment, "tests/vm/run", *suite.split()] for suite in suites], after=after,
                 packages=("tests", "vm"), root=True)


def in_parts(name: str, description: str, suite: str, option: str, parts: dict[str, str]) -> list[Stage]:
    return [vm(f"{name}-{part}", f"{description}: {', '.join(cases.split())}",
               " ".join([suite, *(f"{option} {case}" for case in cases.split())])) for part, cases in parts.items()]


def replay(schedule: str) -> str:
    return f"chaos --replay tests/vm/chaos/{schedule}.schedule"


def release_vm_stages() -> list[Stage]:
    return [
        vm("vm-install", "Getting started and the Debian packages, from installation to purge", "install",
           tier=Tier.RELEASE),
        *(vm(f"vm-{setup}", "NFS, SMB, iSCSI and NVMe through a move, a hang and a long repair", replay(setup),
             tier=Tier.RELEASE) for setup in ("reserved-disks", "mailbox-disk", "drbd-witness")),
        vm("vm-upgrade", "a rolling upgrade from 0.5.0 under stock clients", "stacks --release=4e75b9d8",
           tier=Tier.RELEASE),
        vm("vm-early-boot", "ccmd in images of initramfs-tools and dracut", "early-boot",
           "early-boot --initramfs dracut-systemd", tier=Tier.RELEASE),
    ]


def full_vm_stages() -> list[Stage]:
    failures = [stage for setup, parts in FAILURES.items()
                for stage in in_parts(f"vm-failures-{setup}", "a pair under NFS load", f"failures --setup {setup}",
                                      "--case", parts)]
    return [
        Stage("vm-driver", Tier.FULL, "VMs: the example of a system test",
              [["/usr/bin/python3", "-B", "tests/system/power_off_test.py", "build/dev", "--vms"]],
              packages=("tests", "vm"), root=True),
        *(vm(f"vm-guide-{part}", "the commands of the guide, up to an accepted pair", f"guide --part {part}")
          for part in ("reserved-disks", "mailbox-disk", "drbd-witness", "pages")),
        Stage("vm-dashboard", Tier.FULL, "VMs: the packaged dashboard in Chromium, through a pulled cord",
              [["tests/vm/run", "dashboard", "--preset", "packages"]], packages=("tests", "vm", "browser"), root=True),
        *(vm(f"vm-backup-{recipe}", f"{recipe} through five moves and a power-off", f"backup-jobs {recipe}")
          for recipe in ("sanoid", "restic")),
        vm("vm-conversion", "a single NFS server becomes a pair", "conversion"),
        *in_parts("vm-wrong-storage", "the check of a pool's storage", "wrong-storage", "--case",
                  {"disks": "wrong changed", "servers": "join restore"}),
        vm("vm-debian-12", "the recipes on Debian 12", "recipes", debian="12"),
        vm("vm-upgrade-agents", "every recipe that 0.5.0 has started", "recipes --release 4e75b9d8"),
        vm("vm-upgrade-leases", "an upgrade from 0.5.0 under leases", "stacks --leased-release=4e75b9d8"),
        *(vm(f"vm-upgrade-{setup}", "an upgrade from 0.5.0 with mains losses", f"upgrade {setup} --release 4e75b9d8")
          for setup in ("reserved-disks", "drbd-witness")),
        vm("vm-access", "unnamed and removed clients of NFS, iSCSI and NVMe", "access"),
        vm("vm-nfs-users", "NFS users from LDAP through SSSD", "nfs-users"),
        *in_parts("vm-stacks", "moves and failures at a stock client", "stacks", "--stack", STACKS),
        vm("vm-spoilers", "what health says about a spoiled standby or owner", "spoilers"),
        *in_parts("vm-clients", "outside tools", "clients", "--case", CLIENTS),
        vm("vm-write-log", "the client library's example, from the initramfs on", "write-log",
           "write-log --fabric iwarp --initramfs dracut"),
        vm("vm-direct-writes", "a direct write makes no system call in the library", "figures --calls"),
        *failures,
        *in_parts("vm-drbd", "pools on DRBD", "drbd --setup plain", "--case", DRBD),
        *in_parts("vm-witness", "pools on DRBD with a witness", "drbd --setup witness", "--case", DRBD_WITNESS),
        *in_parts("vm-gate", "pools on DRBD without a watchdog", "drbd --setup gate", "--case",
                  {"daemons": "silenced pause ended", "links": "witness-lost cut-off", "power": "mains"}),
        *in_parts("vm-witness-machine", "a witness that hapair sets up", "drbd --setup third-machine", "--case",
                  {"commands": "strangers lost-disk other-machine no-witness",
                   "failures": "mains witness-boots-late join"}),
        *in_parts("vm-drbd-layers", "LVM and ZFS on DRBD, beside a reserved pool", "drbd --setup layers", "--case",
                  DRBD_LAYERS),
        vm("vm-year", "an administrator's jobs, from the first drill to a restore", "year --preset packages"),
        vm("vm-chaos-checks", "each check of the chaos runs finds a seeded fault", "chaos --prove"),
        vm("vm-chaos-regressions", "rounds that have found faults", replay("regressions"), replay("held-writes")),
        *(vm(f"vm-chaos-{seed}", "random faults and commands", f"chaos --seed {seed} --time 45m", debian=debian)
          for debian, seeds in CHAOS_SEEDS.items() for seed in seeds),
        vm("vm-soft-roce", "the whole fabric and port contracts over soft-RoCE", "contract rxe"),
        vm("vm-verbs", "a pair over soft-RoCE under each fault", "verbs"),
        vm("vm-adapters", "the contracts on devices that imitate real adapters", "adapters"),
        vm("vm-iwarp", "the kernel's soft-iWARP", "contract siw", "iwarp-interop"),
        vm("vm-watchdog", "watchdog resets", "watchdog"),
        vm("vm-watchdog-drill", "the test of i6300esb and of Intel's watchdog", "watchdog-drill"),
        vm("vm-consumers", "1,000 consumers come and go on each soft RDMA device", "consumers siw", "consumers rxe"),
        vm("vm-scsi", "SCSI reservations", "scsi"),
        vm("vm-nvme", "NVMe reservations", "nvme"),
        vm("vm-leases", "takeover without a fence device", "leases"),
        vm("vm-poison", "self-fencing", "poison"),
        vm("vm-drills", "drills that need a whole machine", "drills"),
        vm("vm-early-variants", "early boot on a VLAN, and dracut without systemd", "early-boot --vlan 100 --unnamed",
           "early-boot --fabric iwarp --initramfs dracut"),
        vm("vm-boot-faults", "bad input in the initramfs, and a panic", "early-boot --bad-input", "early-boot --panic"),
        *in_parts("vm-boot-rules", "ownership after power failures", "boot-rules", "--case", BOOT_RULES),
    ]
