"""The stages of tests/run: what each one runs, needs and belongs to."""

from pathlib import Path

from bench_stages import bench_stages
from stage import Stage, Tier
from vm_stages import full_vm_stages, release_vm_stages, vm

LONG_EXPLORATIONS = (r"HandshakeExploration\..*StaleWrite"
                     r"|OwnershipExploration\..*(OnThreeDisks|OfWhich|WhileThePartner)")
# A sanitizer makes the longest explorations ten times slower. The random schedules cover the same code.
TOO_SLOW_FOR_ASAN = f"^(Interrupted|{LONG_EXPLORATIONS})"
# BeatGrid has one thread. ThreadSanitizer aborts a program that maps memory at the fixed address of a verbs rail's
# status page.
UNFIT_FOR_TSAN = r"^(BeatGrid\.|Ccmd\.ARailThatHasNoDevice|EarlyInterfaces\.HaveTheirSoftDevice)"
SHORT_CONTRACT = ":".join(f"*.{test}*" for test in ("ReadsThePartnersStatusPage", "WritesIntoThePartnersMailbox",
                                                    "AKilledPartnerEnds", "WritesAndReads", "CannotReadTheMailbox"))


def all_stages(jobs: int, logs: Path) -> list[Stage]:
    # Ninja is called directly, because cmake --build does not pass SIGTERM on.
    def build(name: str, tier: Tier, what: str, preset: str, *targets: str, after: str | None = None,
              background: bool = False) -> Stage:
        configure = [] if after else [["cmake", "--preset", preset]]
        ninja = ["ninja", "-C", f"build/{preset}", f"-j{jobs}", *targets]
        return Stage(name, tier, f"build {what}", [*configure, ninja], after=after, background=background)

    # The end of a test's output says whether it has skipped a case.
    def ctest(name: str, preset: str, *selection: str, parallel: int = jobs) -> list[str]:
        return ["ctest", "--preset", preset, f"-j{parallel}", "--output-junit", f"{logs}/{name}.xml",
                "--test-output-truncation", "head", *selection]

    def demo(fault: str) -> list[str]:
        return ["deploy/demo/run", "--once", "--fault", fault, "--json", f"{logs}/demo-{fault}.json"]

    def interop(suite: str, description: str, *options: str) -> Stage:
        return Stage(f"interop-{suite}", Tier.FULL, description, [["tests/interop/run", suite, *options]],
                     packages=("tests", "demo", "cluster"), root=True)

    def fencing(name: str, description: str, group: str) -> Stage:
        return Stage(name, Tier.FULL, description,
                     [["/usr/bin/python3", "-B", "tests/host/fencing_test.py", "build/dev", group]],
                     packages=("tests", "demo"), root=True)

    sim = ["build/dev/tests/sim", "--jobs", str(jobs)]
    return [
        build("build-logic", Tier.FAST, "the decision logic and its simulator", "dev", "tests/scenario/all",
              "tests/simulator/all"),
        Stage("scenarios", Tier.FAST, "scenario files, interrupted takeovers and 300 random schedules",
              [ctest("scenarios", "dev", "-L", "scenario")], after="build-logic"),
        build("build-programs", Tier.FAST, "the product, the demo and the host tests' tools", "dev", "ccm/all",
              "agent/all", "deploy/all", "tests/host/all", after="build-logic"),
        Stage("lint", Tier.FAST, "clang-format, shellcheck, flake8, mypy and ESLint",
              [["cmake", "--preset", "tidy"], ["ninja", "-C", "build/tidy", f"-j{jobs}", "check"]], after=None,
              background=True),
        Stage("sim", Tier.DEFAULT, "simulator, 600 seeds with quiet hours", [[*sim, "--runs", "600"]],
              after="build-logic", background=True),
        # These tests mostly wait, so two share a core.
        Stage("host", Tier.FAST, "real nodes in namespaces: takeovers, a split, stored data, access and Pacemaker",
              [ctest("host", "dev", "-L", "^host$", parallel=min(2 * jobs, 8))], after="build-programs",
              packages=("tests", "demo", "cluster", "samba"), root=True),
        # Not beside the host tests, whose disks it would stall. Until it ends, no other stage may run Ninja there.
        build("build", Tier.FAST, "the rest of the dev preset", "dev", after="build-programs", background=True),
        Stage("tidy", Tier.DEFAULT, "clang-tidy on recently changed files", [["tests/lint/tidy", "--recent"]],
              after=None, background=True),
        vm("recipes", "each agent of the NFS, iSCSI and NVMe recipes, with LVM, reservations and DRBD",
           "recipes --no-build", tier=Tier.DEFAULT, after="build-programs"),
        Stage("unit", Tier.FAST, "unit and configuration tests",
              [ctest("unit", "dev", "-LE", "host|scenario", "-E", LONG_EXPLORATIONS, parallel=2 * jobs)],
              packages=("tests", "demo", "cluster"), root=True),
        Stage("demo", Tier.FAST, "the demo with a crash", [demo("crash")], packages=("demo",), root=True),
        Stage("browser", Tier.DEFAULT, "a failure and a giveback on the dashboard, in Chromium",
              [["tests/browser/run", "--short"]], packages=("demo", "browser"), root=True),
        vm("soft-roce", "connections, reads and writes over soft-RoCE", f"contract rxe --test {SHORT_CONTRACT}",
           tier=Tier.DEFAULT),

        Stage("explorations", Tier.FULL, "the longest searches of the handshake and of Disk Paxos",
              [ctest("explorations", "dev", "-R", LONG_EXPLORATIONS)]),
        Stage("browser-long", Tier.FULL, "every operation and view of the dashboard", [["tests/browser/run"]],
              packages=("demo", "browser"), root=True),
        Stage("product", Tier.FULL, "build and install without test libraries", [["tests/product-build"]], after=None),
        build("build-asan", Tier.RELEASE, "the asan preset", "asan"),
        Stage("asan", Tier.RELEASE, "tests under AddressSanitizer and UndefinedBehaviorSanitizer",
              [["env", "HAPAIR_SCHEDULES=100", *ctest("asan", "asan", "-LE", "host|fuzz", "-E", TOO_SLOW_FOR_ASAN)]],
              after="build-asan", packages=("tests", "demo", "cluster"), root=True),
        Stage("fuzz", Tier.FULL, "each fuzz target for a fixed number of inputs", [ctest("fuzz", "asan", "-L", "fuzz")],
              after="build-asan"),
        build("build-tsan", Tier.RELEASE, "the tsan preset", "tsan"),
        Stage("tsan", Tier.RELEASE, "tests under ThreadSanitizer",
              [ctest("tsan", "tsan", "-LE", "host", "-E", UNFIT_FOR_TSAN)],
              after="build-tsan", packages=("tests", "demo"), root=True),
        Stage("mutants", Tier.FULL, "the simulator finds every seeded bug", [[*sim, "--mutants"]]),
        Stage("sim-combined", Tier.RELEASE, "simulator, 30,000 seeds that combine all features",
              [[*sim, "--first", "1000000000000", "--runs", "30000"]]),
        Stage("forecast", Tier.FULL, "the forecast of 200 configurations, checked by the simulator",
              [["env", "HAPAIR_CONFIGURATIONS=200", "build/dev/tests/scenario/forecast_test"]]),
        Stage("models", Tier.FULL, "Promela models and their mutants", [["tests/model/run"]], after=None),
        Stage("demo-faults", Tier.FULL, "the demo with each other fault",
              [demo(fault) for fault in ("hang", "reset", "reboot", "planned", "agent-kill", "agent-hang", "ccm-kill")],
              packages=("demo",), root=True),
        Stage("host-features", Tier.RELEASE, "real nodes in namespaces: commands, fence devices, health, SMB and jobs",
              [ctest("host-features", "dev", "-L", "host-features", parallel=min(2 * jobs, 8))],
              after="build-programs", packages=("tests", "demo", "cluster", "samba"), root=True),
        Stage("host-long", Tier.FULL, "all drills and health faults, apply, the demo's parts, and Pacemaker's agents",
              [ctest("host-long", "dev", "-L", "long-host", parallel=min(2 * jobs, 8))],
              packages=("tests", "demo", "cluster", "samba"), root=True),
        Stage("smb", Tier.FULL, "SMB pools with local users, named clients and a domain",
              [["/usr/bin/python3", "-B", "tests/host/smb_test.py", "build/dev"]],
              packages=("tests", "demo", "samba"), root=True),
        Stage("smb-handles", Tier.FULL, "persistent handles, with Samba from Debian 13's backports",
              [["/usr/bin/python3", "-B", "tests/host/persistent_handles_test.py", "build/dev"]],
              packages=("tests", "vm"), root=True),
        Stage("ansible", Tier.FULL, "the Ansible role installs, changes and upgrades a pair",
              [["deploy/package"], ["/usr/bin/python3", "-B", "tests/host/ansible_test.py", "build/dev"]],
              packages=("tests", "demo", "samba"), root=True),
        Stage("slow-node", Tier.FULL, "a restart and a new pool with a twentieth of one CPU, and a grown disk",
              [["/usr/bin/python3", "-B", "tests/host/slow_test.py", "build/dev"]],
              packages=("tests", "demo", "samba"), root=True),
        Stage("split", Tier.FULL, "every split-brain case", [["tests/host/run", "split"]],
              packages=("tests", "demo"), root=True),
        fencing("fence-devices", "fence_ipmilan with an unreachable BMC, fence_sbd, and action reboot", "Slow"),
        Stage("history", Tier.FULL, "the record of moves, failures and near misses, beside a client's pauses",
              [["tests/system/history_test.py", "build/dev"]],
              packages=("tests", "demo"), root=True),
        Stage("wrong-devices", Tier.FULL, "the acceptance with a power button, a reload, and a stranger in a level",
              [["/usr/bin/python3", "-B", "tests/system/acceptance_test.py", "build/dev", "--more"]],
              packages=("tests", "demo"), root=True),
        Stage("fence-rules", Tier.FULL, "a slow BMC, slow signs, one BMC in both files, a deaf node, a boot alone",
              [["/usr/bin/python3", "-B", "tests/host/fence_rules_test.py", "build/dev", "Nodes"]],
              packages=("tests", "demo"), root=True),
        Stage("fence-agents", Tier.FULL, "fence_redfish, fence_pve and fence_virsh against mocks, and a witness",
              [["/usr/bin/python3", "-B", "tests/host/fence_agents_test.py", "build/dev"]],
              packages=("tests", "demo"), root=True),
        Stage("upgrade", Tier.RELEASE, "mixed pairs and a rolling upgrade from the last release",
              [["/usr/bin/python3", "-B", "tests/system/mixed_releases_test.py", "build/dev"],
               ["/usr/bin/python3", "-B", "tests/host/upgrade_test.py", "build/dev", "LastRelease", "TooOldRelease"],
               ["/usr/bin/python3", "-B", "tests/host/port_protection_test.py", "build/dev", "LastRelease"],
               ["/usr/bin/python3", "-B", "tests/host/unfinished_upgrade_test.py", "build/dev"]],
              packages=("tests", "demo"), root=True),
        Stage("debian-13", Tier.FULL, "build, unit tests and a takeover in a Debian 13 chroot",
              [["tests/distribution", "trixie"]], after=None, packages=("vm",), root=True),
        Stage("interop-debian-13", Tier.FULL, "the migration and the cases of Pacemaker in a Debian 13 chroot",
              [["tests/distribution", "trixie", f"tests/interop/run {suite}"]
               for suite in ("migration", "migration --shell pcs", "ra", "pacemaker")],
              after=None, packages=("vm",), root=True),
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
        *bench_stages(logs),
        *release_vm_stages(),
        *full_vm_stages(),
    ]
