"""The contracts of fabrics and ports over real verbs: the test's program in alpha, the partner's in beta."""

SUITES = {"fabric": ("verbs_contract_test", "verbs_partner"),
          "ports": ("verbs_port_contract_test", "verbs_port_partner")}


def run_suite(lab, fabric, suite, tests, environments=("", "")):
    alpha, beta = lab.machines.values()
    test, partner = SUITES[suite]
    first = fabric if suite == "fabric" else ""
    # Soft-iWARP counts even what root registers against the limit.
    beta.must(f"ulimit -l unlimited; {environments[1]} {partner} {first} 10.9.0.2 10.9.0.1 10.9.1.2 "
              f"> /tmp/{partner} 2>&1 &")
    beta.must(f"until grep -q listening /tmp/{partner}; do sleep 0.1; done", 20)
    status, shown = alpha.run(f"ulimit -l unlimited; {environments[0]} FABRIC={fabric} OWN_ADDRESS=10.9.0.1 "
                              f"PARTNER_ADDRESS=10.9.0.2 CONTROL_ADDRESS=10.9.1.2 {test} --gtest_filter='{tests}'", 400)
    print(shown.rstrip(), flush=True)
    return status


def scenario(lab, built, given):
    wanted = [given.suite] if given.suite else list(SUITES)
    programs = built(given.preset, *(program for suite in wanted for program in SUITES[suite]))
    _, booted = lab.up((given.fabric, given.fabric), programs)
    print(f"two machines with {given.fabric}, up in {booted:.1f} s", flush=True)
    return max(run_suite(lab, given.fabric, suite, given.test) for suite in wanted)
