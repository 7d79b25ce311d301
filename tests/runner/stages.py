"""The stages of tests/run: what each one runs, needs and belongs to."""

import enum
from dataclasses import dataclass
from pathlib import Path


class Tier(enum.IntEnum):
    """Each tier includes the ones before it."""
    FAST = 1
    DEFAULT = 2
    FULL = 3


@dataclass(frozen=True)
class Stage:
    name: str
    tier: Tier
    description: str
    commands: list[list[str]]
    after: str | None = "build"  # the stage that must have passed
    packages: tuple[str, ...] = ("tests",)  # purposes of deploy/setup
    root: bool = False
    background: bool = False  # runs at idle priority while the following stages wait for their nodes


# A sanitizer makes the longest explorations ten times slower. The random schedules cover the same code.
TOO_SLOW_FOR_ASAN = (r"^(Interrupted|HandshakeExploration\..*StaleWrite"
                     r"|OwnershipExploration\..*(OnThreeDisks|OfWhich|WhileThePartner))")
# BeatGrid has one thread. ThreadSanitizer aborts a program that maps memory at the fixed address of a verbs rail's
# status page, and assumes one descriptor table per process.
UNFIT_FOR_TSAN = (r"^(BeatGrid\.|Ccmd\.ARailThatHasNoDevice|EarlyInterfaces\.HaveTheirSoftDevice"
                  r"|MailboxDisk\.HoldsNoDescriptor)")


def all_stages(jobs: int, logs: Path) -> list[Stage]:
    # Ninja is called directly, because cmake --build does not pass SIGTERM on.
    def build(name: str, tier: Tier, preset: str) -> Stage:
        return Stage(name, tier, f"build the {preset} preset",
                     [["cmake", "--preset", preset], ["ninja", "-C", f"build/{preset}", f"-j{jobs}"]], after=None)

    def ctest(name: str, preset: str, *selection: str, parallel: int = jobs) -> list[str]:
        return ["ctest", "--preset", preset, f"-j{parallel}", "--output-junit", f"{logs}/{name}.xml", *selection]

    def demo(fault: str) -> list[str]:
        return ["deploy/demo/run", "--once", "--fault", fault, "--json", f"{logs}/demo-{fault}.json"]

    def vm(name: str, description: str, *suites: str, tier: Tier = Tier.FULL) -> Stage:
        return Stage(name, tier, f"VMs: {description}", [["tests/vm/run", *suite.split()] for suite in suites],
                     packages=("tests", "vm"), root=True)

    def interop(suite: str, description: str, *options: str) -> Stage:
        return Stage(f"interop-{suite}", Tier.FULL, description, [["tests/interop/run", suite, *options]],
                     packages=("tests", "demo", "cluster"), root=True)

    def fencing(name: str, description: str, group: str) -> Stage:
        return Stage(name, Tier.FULL, description,
                     [["/usr/bin/python3", "-B", "tests/host/fencing_test.py", "build/dev", group]],
                     packages=("tests", "demo"), root=True)

    sim = ["build/dev/tests/sim", "--jobs", str(jobs)]
    return [
        Stage("lint", Tier.FAST, "clang-format, shellcheck, flake8, mypy and ESLint",
              [["cmake", "--preset", "dev"], ["ninja", "-C", "build/dev", f"-j{jobs}", "check"]],
              after=None),
        build("build", Tier.FAST, "dev"),
        Stage("tidy", Tier.DEFAULT, "clang-tidy on recently changed files", [["tests/lint/tidy", "--recent"]],
              after=None, background=True),
        Stage("unit", Tier.FAST, "unit and configuration tests",
              [ctest("unit", "dev", "-LE", "host|scenario", parallel=2 * jobs)],
              packages=("tests", "demo", "cluster"), root=True),
        Stage("scenarios", Tier.FAST, "scenario files, interrupted takeovers and 800 random schedules",
              [ctest("scenarios", "dev", "-L", "scenario")], background=True),
        Stage("sim", Tier.DEFAULT, "simulator, 600 seeds with quiet hours", [[*sim, "--runs", "600"]],
              background=True),
        # These tests mostly wait, so two share a core.
        Stage("host", Tier.FAST, "real nodes in namespaces, with short Pacemaker checks",
              [ctest("host", "dev", "-L", "^host$", parallel=min(2 * jobs, 8))],
              packages=("tests", "demo", "cluster"), root=True),
        Stage("demo", Tier.FAST, "the demo with a crash", [demo("crash")], packages=("demo",), root=True),
        Stage("browser", Tier.DEFAULT, "the dashboard in Chromium", [["tests/browser/run"]],
              packages=("demo", "browser"), root=True),
        vm("soft-roce", "fabric and port contracts over soft-RoCE", "contract rxe", tier=Tier.DEFAULT),

        Stage("product", Tier.FULL, "build and install without test libraries", [["tests/product-build"]], after=None),
        build("build-asan", Tier.FULL, "asan"),
        Stage("asan", Tier.FULL, "tests under AddressSanitizer and UndefinedBehaviorSanitizer",
              [["env", "HAPAIR_SCHEDULES=100", *ctest("asan", "asan", "-LE", "host|fuzz", "-E", TOO_SLOW_FOR_ASAN)]],
              after="build-asan", packages=("tests", "demo", "cluster"), root=True),
        Stage("fuzz", Tier.FULL, "each fuzz target for a fixed number of inputs", [ctest("fuzz", "asan", "-L", "fuzz")],
              after="build-asan"),
        build("build-tsan", Tier.FULL, "tsan"),
        Stage("tsan", Tier.FULL, "tests under ThreadSanitizer",
              [ctest("tsan", "tsan", "-LE", "host", "-E", UNFIT_FOR_TSAN)],
              after="build-tsan", packages=("tests", "demo"), root=True),
        Stage("mutants", Tier.FULL, "the simulator finds every seeded bug", [[*sim, "--mutants"]]),
        Stage("sim-copies", Tier.FULL, "simulator, 20,000 seeds with replicated pools",
              [[*sim, "--first", "1000000000000", "--runs", "20000"]]),
        Stage("models", Tier.FULL, "Promela models and their mutants", [["tests/model/run"]], after=None),
        Stage("demo-faults", Tier.FULL, "the demo with each other fault",
              [demo(fault) for fault in ("hang", "reset", "reboot", "planned", "agent-kill", "agent-hang", "ccm-kill")],
              packages=("demo",), root=True),
        Stage("host-long", Tier.FULL, "every drill, and the Pacemaker recipes, migration, fencing and quorum",
              [ctest("host-long", "dev", "-L", "long-host", parallel=min(2 * jobs, 8))],
              packages=("tests", "demo", "cluster"), root=True),
        Stage("smb", Tier.FULL, "SMB pools with local users, named clients and a domain",
              [["/usr/bin/python3", "-B", "tests/host/smb_test.py", "build/dev"]],
              packages=("tests", "demo", "samba"), root=True),
        Stage("split", Tier.FULL, "every split-brain case", [["tests/host/run", "split"]],
              packages=("tests", "demo"), root=True),
        fencing("fence-devices", "fence_ipmilan with an unreachable BMC, fence_sbd, and action reboot", "Slow"),
        Stage("fence-rules", Tier.FULL, "a slow BMC, one BMC in both files, a deaf node, and one that boots alone",
              [["/usr/bin/python3", "-B", "tests/host/fence_rules_test.py", "build/dev", "Nodes"]],
              packages=("tests", "demo"), root=True),
        Stage("fence-agents", Tier.FULL, "fence_redfish, fence_pve and fence_virsh against mocks, and a witness",
              [["/usr/bin/python3", "-B", "tests/host/fence_agents_test.py", "build/dev"]],
              packages=("tests", "demo"), root=True),
        Stage("upgrade", Tier.FULL, "mixed pairs and a rolling upgrade from each release",
              [["/usr/bin/python3", "-B", "tests/host/fencing_test.py", "build/dev",
                "Released", "ReleasedCcmd", "ReleasedHapaird", "SecondRelease"],
               ["/usr/bin/python3", "-B", "tests/host/upgrade_test.py", "build/dev", "FirstRelease", "SecondRelease"]],
              packages=("tests", "demo"), root=True),
        Stage("debian-13", Tier.FULL, "build, unit tests and a takeover in a Debian 13 chroot",
              [["tests/distribution", "trixie"]], after=None, packages=("vm",), root=True),
        Stage("recovery", Tier.FULL, "failed stops, late disks, a hung giveback, lost pings and stray resources",
              [["/usr/bin/python3", "-B", "tests/host/recovery_test.py", "build/dev", "SlowNodes"]],
              packages=("tests", "demo"), root=True),
        Stage("disks", Tier.FULL, "Debian 13's Filesystem agent, and 1,000 planned moves beside readers like udev",
              [["/usr/bin/python3", "-B", "tests/host/disks_test.py", "build/dev", "Debian13", "ManyMoves"]],
              packages=("tests", "demo"), root=True),
        interop("pacemaker", "every Pacemaker case"),
        interop("fencing", "fence_hapair in a fencing topology"),
        interop("quorum", "leases with a Corosync quorum device"),
        interop("fleet", "four pairs in one Corosync cluster"),
        interop("acceleration", "Pacemaker failover with and without hapair's detection", "--trials", "1"),
        vm("vm-install", "the Debian packages, from installation to purge", "install"),
        vm("vm-stacks", "NFS, SMB, LIO, nvmet and ZFS pools at a stock client", "stacks"),
        vm("vm-failures", "mains loss, hangs and switch reboots on the setup of hapair init", "failures"),
        vm("vm-drbd", "pools on DRBD under failures of nodes, links and disks", "drbd"),
        vm("vm-verbs", "a pair over soft-RoCE under each fault", "verbs"),
        vm("vm-adapters", "the contracts on devices that imitate real adapters", "adapters"),
        vm("vm-iwarp", "the kernel's soft-iWARP", "contract siw", "iwarp-interop"),
        vm("vm-watchdog", "watchdog resets", "watchdog"),
        vm("vm-scsi", "SCSI reservations", "scsi"),
        vm("vm-leases", "takeover without a fence device", "leases"),
        vm("vm-poison", "self-fencing", "poison"),
        vm("vm-drills", "drills that need a whole machine", "drills"),
        vm("vm-early-boot", "ccmd in an initramfs-tools image", "early-boot", "early-boot --vlan 100 --unnamed"),
        vm("vm-dracut", "ccmd in dracut images", "early-boot --fabric iwarp --initramfs dracut",
           "early-boot --initramfs dracut-systemd"),
        vm("vm-boot-faults", "bad input in the initramfs, and a panic", "early-boot --bad-input", "early-boot --panic"),
        vm("vm-boot-rules", "ownership after power failures", "boot-rules"),
    ]
