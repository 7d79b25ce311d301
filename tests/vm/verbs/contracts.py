"""The contracts of fabrics and ports over real verbs: the test's program in alpha, the partner's in beta."""

SUITES = {"fabric": ("verbs_contract_test", "verbs_partner"),
          "ports": ("verbs_port_contract_test", "verbs_port_partner")}

# By test: whether it applies to a soft device and the adapter that it imitates. Any other skip fails a full run.
APPLIES = {
    "ABondThatFailsOverIsBoundAgain": lambda fabric, adapter: adapter == "bond",
    "CannotUseTheKeysOfAnotherConnection": lambda fabric, adapter: fabric != "siw" and adapter != "no-windows",
    # Soft-iWARP does not check the right to read.
    "CannotReadTheMailbox": lambda fabric, adapter: fabric != "siw",
    "AReadWithoutTheRightShowsNothing": lambda fabric, adapter: fabric != "siw",
}


def filter_of(tests, fabric, adapter):
    left_out = ":".join(f"*.{test}*" for test, applies in APPLIES.items() if not applies(fabric, adapter))
    return f"{tests}{':' if '-' in tests else '-'}{left_out}"


def run_suite(lab, fabric, suite, tests, environments=("", "")):
    tests = filter_of(tests, fabric, environments[0].partition("ADAPTER=")[2])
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
    return status or int("Running 0 tests" in shown)  # the pattern matches nothing


def scenario(lab, built, given):
    wanted = [given.suite] if given.suite else list(SUITES)
    programs = built(given.preset, *(program for suite in wanted for program in SUITES[suite]))
    _, booted = lab.up((given.fabric, given.fabric), programs)
    print(f"two machines with {given.fabric}, up in {booted:.1f} s", flush=True)
    return max(run_suite(lab, given.fabric, suite, given.test) for suite in wanted)
