"""A short run of each benchmark that the manual names. It shows that the benchmark works, and judges no time."""

from pathlib import Path

from stage import Stage, Tier
from vm_stages import vm


def bench_stages(logs: Path) -> list[Stage]:
    def bench(name: str, words: str, tier: Tier = Tier.RELEASE, suffix: str = "", plots: bool = False) -> Stage:
        stage = f"bench-{name}{suffix}".replace("_", "-")
        files = ["--csv", f"{logs}/{stage}.csv", "--svg", f"{logs}/{stage}.svg"] if plots else []
        return Stage(stage, tier, f"a short run of tests/bench/{name}",
                     [[f"tests/bench/{name}", *words.split(), *files]],
                     packages=("tests", "demo", "cluster", "bench", "samba"), root=True)

    def vm_bench(name: str, *suites: str) -> Stage:
        return vm(f"vm-bench-{name}", f"a short run of the benchmark {name}", *suites)

    dev = "--build-dir build/dev"
    takeover = f"{dev} --loads idle --trials 1 --nodes beta --faults power-off"
    return [
        bench("failover", f"{takeover} --systems hapair", Tier.DEFAULT, plots=True),
        bench("failover", f"{takeover},hang,planned,mains-loss --systems hapair-mailbox", suffix="-leases", plots=True),
        bench("failover", f"{takeover} --systems hapair-measured,pacemaker", suffix="-peers", plots=True),
        bench("detection", f"{dev} --loads idle --faults kill --trials 1 --corosync-tokens 500", plots=True),
        bench("disturbance", f"{dev} --short --trials 1 --splits 1"),
        bench("idle", "--trials 1 --pools 2 --window-s 3 build/dev"),
        bench("mirror", f"{dev} --runs 1 --megabytes 16"),
        bench("smb_changes", f"{dev} --trials 1"),
        Stage("bench-quorum", Tier.FULL, "a hang with Corosync's default timeouts",
              [["tests/interop/run", "quorum", "--defaults", "--case", "pause"]],
              packages=("tests", "demo", "cluster"), root=True),
        vm_bench("setups", "setups --fault power-off --trials 1"),
        vm_bench("outages", "stacks --outage smb --trials 1", "stacks --outage nvme --trials 1"),
        vm_bench("drbd", "drbd --outage 1", "drbd --setup witness --outage 1"),
        vm_bench("clients", "clients --case move-times --case smb-times --trials 1"),
        vm_bench("figures", "figures --rounds 1 --reads 100"),
    ]
