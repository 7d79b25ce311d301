// Every finding of `hapair health`. docs/findings.md is generated from this table. A released code is never renamed.
//
// A check only names the code (finding.h). Commands, drills, the dashboard, alerts and metrics read the rest from here.
// The engine enforces what its own findings prevent. A finding among the `extras` of own_report() prevents planned
// moves by its entry alone, and every finding prevents a change that way.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "agent/health/finding_kind.h"

namespace hapair::agent {

// The next step if the nodes' files differ. Neither node can tell which one is outdated.
inline constexpr const char* kApplyRightFile = "go to the node that has the right file, then run: hapair apply";
// The next step while `hapair apply` has disabled takeover. The partner may be silent and still serve, so a takeover
// could fence it.
inline constexpr const char* kFinishApply =
    "wait for hapair apply, or run it again; only if the other node is off, use hapair enable takeover";

namespace finding_table {

using enum HealthLevel;
using enum Scope;
using enum Effect;
using enum Ending;

inline constexpr Prevents kNothing{false, false, false};
inline constexpr Prevents kMove{true, false, false};
inline constexpr Prevents kStart{false, true, false};
inline constexpr Prevents kChange{false, false, true};

// clang-format off
inline constexpr auto kRows = std::to_array<FindingKind>({
    // The partner and the links
    {"ccmd-down", "links", critical, pair, blocks, kNothing, repair,
     "ccmd is not running on {node}", "run on {node}: systemctl start ccmd"},
    {"partner-problem", "partner", warning, node, none, kNothing, repair,
     "{node}: {detail}", "run on {node}: hapair check"},
    {"partner-too-old", "partner", critical, pair, blocks, kMove, repair,
     "{node} runs a hapair that is too old to pair with this one", "upgrade {node} to hapair {detail}"},
    {"partner-links-changing", "partner", critical, pair, endangers, kMove, passes,
     "{node} is out of reach while the links change", kFinishApply},
    {"partner-unknown", "partner", critical, pair, endangers, kMove, passes,
     "{node} is in an unknown state", "wait; if this lasts, then run on {other}: hapair rails test"},
    {"partner-starting", "partner", critical, pair, endangers, kMove, passes,
     "{node} is still starting", "wait; if this lasts, then run on {node}: systemctl status hapaird"},
    {"partner-unproven", "key", critical, pair, endangers, kMove, passes,
     "{node} is not authenticated",
     "wait; if this lasts, give both nodes the same key and run hapair restart where it changed; to compare, then "
     "run on {other}: hapair key status"},
    {"partner-stalled", "partner", critical, pair, endangers, kMove, repair,
     "{node} is up, but its storage is stalled", "run on {other}: hapair clients"},
    {"partner-hapaird-hung", "partner", critical, node, blocks, kMove, passes,
     "{node} is up, but its hapaird does not respond",
     "wait, because it may be starting; if this lasts, then run on {node}: systemctl restart hapaird"},
    {"partner-ccmd-down", "partner", critical, node, blocks, kMove, passes,
     "{node} is up, but its ccmd is not running",
     "wait, because it may be starting; if this lasts, then run on {node}: systemctl restart ccmd"},
    {"partner-ccmd-restarted", "partner", critical, pair, endangers, kMove, passes,
     "{node} has restarted its ccmd", "wait; if this lasts, then run on {node}: systemctl restart hapaird"},
    {"partner-hung", "partner", critical, node, blocks, kMove, repair,
     "{node} is hung", "run on {other}: hapair why"},
    {"partner-panicked", "partner", critical, node, blocks, kMove, passes,
     "{node} had a kernel panic", "wait for its reboot; for the details, then run on {other}: hapair why"},
    {"partner-booting", "partner", critical, node, blocks, kMove, passes,
     "{node} is booting", "wait; if this lasts, then run on {node}: systemctl start hapaird"},
    {"partner-leaving", "partner", critical, node, blocks, kMove, repair,
     "{node} is shutting down, or its hapaird is stopped",
     "if it stays up, then run on {node}: systemctl start hapaird"},
    {"partner-no-rail", "partner", critical, pair, endangers, kNothing, repair,
     "{node} is up, but no rail works", "repair the rail, then run on {other}: hapair rails test"},
    {"partner-unreachable", "partner", critical, node, blocks, kMove, repair,
     "{node} is unreachable", "check its power and its links, then run on {other}: hapair why"},
    {"partner-cut-off", "partner", critical, node, blocks, kMove, repair,
     "{node} is unreachable, but {detail}", "repair the links, then run on {other}: hapair rails test"},
    {"partner-unconfirmed", "partner", critical, node, blocks, kMove, repair,
     "{node} is unreachable",
     "check its power and its links. The pools here depend on their leases; if it is off and will stay off, then "
     "run on {other}: hapair confirm-down {node}"},
    {"partner-off", "partner", critical, node, blocks, kMove, repair,
     "{node} is unreachable{detail}, and its power is off", "switch {node} on"},
    {"rail-down", "links", warning, pair, none, kNothing, repair,
     "rail {subject} is not connected", "check its cable, switch and firewall, then run: hapair rails test"},
    {"rail-one-way", "links", warning, pair, none, kNothing, repair,
     "rail {subject} is one-way", "check its cable, switch and firewall, then run: hapair rails test"},
    {"network-down", "links", warning, pair, none, kNothing, repair,
     "network {subject} {detail}", "check its cable, switch and firewall, then run: hapair rails"},
    {"network-one-way", "links", warning, pair, none, kNothing, repair,
     "network {subject} is one-way: {other} does not hear {node}",
     "check its cable, switch and firewall, then run: hapair rails"},
    {"mailbox-silent", "links", warning, pair, none, kNothing, repair,
     "mailbox disk {subject} {detail}", "run: hapair mailbox check"},
    {"mailbox-not-shared", "links", critical, pair, endangers, kNothing, repair,
     "mailbox disk {subject} has never shown the heartbeats of {other}, so it may not be shared",
     "make sure that both nodes reach this disk, then run on {other}: hapair mailbox check"},
    {"link-unsteady", "links", warning, node, none, kNothing, repair,
     "{subject} was silent or very slow {detail} times within an hour, as {node} saw it",
     "check that link and both nodes' load; this warning ends after 15 quiet minutes. For the times, then run on "
     "{node}: hapair events --since 1h"},
    {"link-drops-frames", "frames", warning, pair, none, kNothing, repair,
     "{subject} {detail}", "{advice}"},
    {"rails-drop-frames", "frames", critical, pair, endangers, kNothing, repair,
     "{subject} {detail}", "{advice}"},

    // Holds and policy
    {"node-offline", "policy", critical, node, blocks, kMove | kStart, repair,
     "{node} does not take over: it is offline{because}", "{advice}"},
    {"node-evacuating", "policy", critical, node, blocks, kMove, repair,
     "{node} does not take over: it is about to be reset", "run on {node}: hapair why"},
    {"node-standby", "policy", critical, node, blocks, kMove | kStart, release,
     "{node} does not take over: it is in standby", "run: hapair standby off {node}"},
    {"node-maintenance", "policy", critical, pair, blocks, kMove, release,
     "{node} is in maintenance", "run on {node}: hapair maintenance off"},
    {"takeover-disabled", "policy", critical, node, blocks, kNothing, release,
     "{node} does not take over: automatic takeover is disabled", "{advice}"},
    {"pool-maintenance", "policy", critical, pair, blocks, kMove, release,
     "{pool} is in maintenance", "run: hapair pool maintenance {pool} off"},
    {"giveback-limit", "giveback", warning, node, none, kNothing, repair,
     "{pool} stays on {node}: giveback.limit is used up",
     "repair what fails on {other}, then run on {node}: hapair giveback {pool}"},

    // Fencing and leases
    {"fence-device", "fencing", warning, node, none, kNothing, repair,
     "a fence device of {node} needs attention{because}", "{advice}"},
    {"cannot-fence", "fencing", critical, node, blocks, kNothing, repair,
     "{node} cannot take over: {detail}", "{advice}"},
    {"fence-unconfirmed", "fencing", warning, node, none, kNothing, repair,
     "{node} does not use a fence device, because it may control another machine than {other}",
     "run: hapair drill run acceptance"},
    {"no-confirmed-fence", "fencing", critical, node, blocks, kNothing, repair,
     "{node} cannot take over until its fence device has been tested", "run: hapair drill run acceptance"},
    {"no-lease", "leases", warning, node, none, kNothing, passes,
     "{pool} has no lease, so {node} can take it over only by fencing",
     "wait a moment; if this lasts, then run on {other}: {advice}"},
    {"no-lease-no-fence", "leases", critical, node, blocks, kNothing, passes,
     "{node} cannot take {pool} over: the pool has no lease, and {detail}",
     "wait a moment; if this lasts, then run on {other}: {advice}"},
    {"watchdog-unarmed", "leases", warning, node, none, kNothing, repair,
     "the watchdog of {node} is not armed", "run on {node}: hapair status --verbose"},
    {"watchdog-untested", "leases", critical, node, endangers, kNothing, repair,
     "{node} has no lease, because no test has let its watchdog reset it", "run: hapair drill run acceptance"},
    {"gate-unavailable", "leases", warning, node, none, kNothing, repair,
     "the lease of {node} cannot rest on the packet gate: {detail}", "repair that on {node}; if the kernel lacked BPF, then run there: hapair reload"},
    {"mailbox-trouble", "leases", warning, node, none, kNothing, repair,
     "{detail}", "run on {node}: hapair mailbox check"},
    {"too-few-mailbox-disks", "leases", critical, node, blocks, kNothing, repair,
     "{node} cannot take over: too few of its mailbox disks work, and {detail}",
     "run on {node}: hapair mailbox check"},
    {"quorum-trouble", "leases", warning, node, endangers, kNothing, repair,
     "{detail}", "run on {node}: corosync-quorumtool"},

    // A node's files
    {"state-disk-full", "state-disk", warning, node, none, kNothing, repair,
     "the state disk of {node} is full", "free some space in state_dir on {node}"},
    {"state-disk-unwritable", "state-disk", critical, node, blocks, kMove | kStart | kChange, repair,
     "{node} cannot take over: its state disk is unwritable", "repair the disk that holds state_dir on {node}"},
    {"key-rotation", "key", warning, node, none, kNothing, repair,
     "a key rotation is unfinished on {node}", "run on {node}: hapair key rotate"},
    {"key-replaced", "configuration", warning, node, none, kNothing, repair,
     "on {node}, {detail} differs from the key in use",
     "make sure that both nodes have this key, then run on {node}: hapair restart"},
    {"file-invalid", "configuration", warning, node, none, kNothing, repair,
     "{node} would not rejoin after a reboot, because its configuration or key file is invalid{because}",
     "correct the file, then run on {node}: hapair check"},
    {"file-not-loaded", "configuration", warning, node, none, kNothing, repair,
     "the configuration file on {node} differs from the active one{because}", "{advice}"},
    {"reloading", "configuration", warning, node, none, kNothing, passes,
     "a reload is in progress on {node}", "wait until no pool is starting, stopping or being taken over"},
    {"reload-failed", "configuration", warning, node, none, kNothing, repair,
     "the last reload on {node} failed; {detail}", "repair the cause, then run on {node}: hapair reload"},
    {"rule-broken", "configuration", critical, pair, none, kNothing, repair,
     "the active configuration has a problem: {detail}", "run on {node}: hapair check"},
    {"pool-differs", "configuration", warning, pair, none, kMove, repair,
     "{pool} is configured differently on the two nodes, so planned moves are blocked", kApplyRightFile},
    {"configurations-differ", "configuration", warning, pair, endangers, kNothing, repair,
     "the two nodes' configurations differ, for example in their lists of pools", kApplyRightFile},
    {"exposed-secret", "security", critical, node, none, kNothing, repair,
     "on {node}, {detail}", "{advice}"},

    // Readiness
    {"unchecked", "readiness", warning, node, endangers, kMove, passes,
     "{node} is still checking its disks, programs and fence devices", "wait a moment"},
    {"cannot-serve", "pool", critical, node, blocks, kMove, repair,
     "{node} cannot serve {pool}: {detail}", "{advice}"},
    {"wrong-storage", "pool", critical, node, blocks, kMove | kStart, repair,
     "{node} cannot serve {pool}: {detail}", "{advice}"},
    {"serves-other-storage", "pool", critical, node, blocks, kMove | kStart, repair,
     "{node} serves {pool} from other storage than the recorded one: {detail}", "stop the pool; {advice}"},
    {"cannot-start-again", "pool", warning, node, none, kMove, repair,
     "{node} could not start {pool} again: {detail}", "{advice}"},
    {"readiness-gap", "readiness", warning, node, endangers, kNothing, repair,
     "{pool} on {node}: {detail}", "{advice}"},
    {"failed-there", "pool", critical, node, endangers, kMove, repair,
     "{node} may be unable to serve {pool}: {detail}", "{advice}"},
    {"client-network", "pool", critical, node, endangers, kMove, repair,
     "clients may not reach {pool} on {node}: {detail}", "repair the client network of {node}"},
    {"probe-fails", "probe", warning, node, endangers, kNothing, repair,
     "the probe of {pool}/{subject} fails on {node}: {detail}", "{advice}"},

    // Storage
    {"conflict", "conflict", critical, pair, blocks, kMove, repair,
     "{detail}", "run on {node}: hapair check"},
    {"outside-storage", "storage", critical, pair, endangers, kNothing, repair,
     "{pool}: {detail}", "run on {node}: hapair check"},
    {"write-cache", "write-cache", warning, node, none, kNothing, repair,
     "{detail}", "run on {node}: hapair check"},
    {"in-use", "stray", critical, node, blocks, kChange, repair,
     "{pool} is in use on {node} without hapair{because}", "end that use on {node}"},
    {"stopped-in-use", "stray", warning, node, none, kNothing, repair,
     "{pool} is in use on {node} without hapair{because}", "end that use on {node}"},
    {"stray-resource", "stray", critical, node, endangers, kChange, repair,
     "{subject} runs on {node} without hapair", "stop it on {node}"},
    {"partner-stray", "stray", critical, node, endangers, kChange, repair,
     "{node} runs a resource without hapair", "run on {node}: hapair health"},
    {"low-space", "space", warning, node, none, kNothing, repair,
     "{pool} is at least {detail} % full", "delete data, or enlarge its disk, then run: hapair pool grow {pool}"},

    // Service
    {"pool-moving", "pool", warning, pair, none, kNothing, passes,
     "{pool} is {detail}", "wait a moment"},
    {"pool-probing", "pool", warning, pair, none, kNothing, passes,
     "{pool} is being probed", "wait a moment"},
    {"pool-stopped", "pool", warning, pair, none, kMove | kStart, release,
     "{pool} was stopped by an operator", "run: hapair pool start {pool}"},
    {"pool-not-running", "pool", warning, pair, none, kNothing, repair,
     "{pool} is not fully running, and is not started during maintenance", "{advice}"},
    {"pool-not-served", "pool", critical, pair, none, kNothing, repair,
     "{pool} is not served: {detail}", "{advice}"},
    {"pool-awaits-lease", "pool", critical, pair, none, kStart, repair,
     "{pool} waits for the renewal of its lease", "{advice}"},
    {"pool-unknown", "pool", critical, pair, none, kNothing, repair,
     "it is unknown whether {other} serves {pool}", "{advice}"},
    {"pool-may-run", "pool", critical, pair, none, kNothing, repair,
     "{pool} is stopped here, but {other} may still serve it",
     "if it is up, then run on {other}: hapair pool stop {pool}"},
    {"stop-failed", "pool", critical, node, none, kChange, repair,
     "{pool} failed to stop{because}", "{advice}"},
    {"release-failed", "pool", critical, node, none, kChange, repair,
     "{pool} has stopped, but is not released, because the state disk is unwritable", "{advice}"},
    {"resource-failed", "recovery", critical, node, none, kNothing, passes,
     "{pool} is recovering on {node}: {subject} failed, and is being restarted",
     "wait for the restart; if this lasts, then run on {node}: hapair why"},
    {"resource-restarting", "recovery", warning, node, none, kNothing, passes,
     "{pool} is recovering on {node}: {subject} is {detail}",
     "wait for the restart; if this lasts, then run on {node}: hapair why"},
    {"resource-degraded", "resource", warning, node, none, kNothing, repair,
     "{pool}/{subject} on {node}: {detail}", "repair that; the next monitor clears this warning"},
    {"slow-monitor", "monitor", warning, node, none, kNothing, passes,
     "the monitor of {pool}/{subject} on {node} gets no answer: {detail}",
     "wait for the next monitor; if this lasts, check the pool's disks"},
    {"address-taken", "address", critical, node, none, kNothing, repair,
     "the address {subject} of {pool} is also used by the host {detail}",
     "remove the address from that host; hapair then announces it again"},

    // Replication
    {"writes-held", "replication", critical, node, none, kChange, repair,
     "writes to {pool} are held", "{advice}"},
    {"split-brain", "replication", critical, pair, blocks, kMove, repair,
     "both copies of {pool} were written separately (split brain)",
     "go to the node whose changes you can give up, then run: hapair drbd discard {pool}"},
    {"replication-link", "replication", warning, pair, endangers, kNothing, repair,
     "the replication link of {pool} is down", "{advice}"},
    {"copy-not-replicated", "replication", critical, node, blocks, kMove, repair,
     "the copy of {pool} on {node} is not replicated by its hapaird", kApplyRightFile},
    {"copy-unsupported", "replication", critical, node, blocks, kMove | kStart, repair,
     "the copy of {pool} on {node} cannot be used{because}",
     "remove the package drbd-dkms from {node}, and reboot it"},
    {"copy-not-created", "replication", critical, node, blocks, kMove | kStart, repair,
     "the copy of {pool} on {node} has not been created", "run on {node}: hapair drbd create {pool}"},
    {"copy-without-disk", "replication", critical, node, blocks, kMove | kStart, passes,
     "the copy of {pool} on {node} has no working disk{because}",
     "wait 20 s for hapaird to attach it; otherwise replace the disk if it has failed, then run on {node}: hapair "
     "drbd create {pool}"},
    {"copy-resyncing", "replication", critical, node, blocks, kMove | kStart, passes,
     "the copy of {pool} on {node} is being resynchronized", "wait; hapair pool list shows the progress"},
    {"copy-stale", "replication", critical, node, blocks, kMove | kStart, repair,
     "the copy of {pool} on {node} is out of date", "{advice}"},
    {"copy-unknown", "replication", critical, node, blocks, kMove, repair,
     "the copy of {pool} on {node} may have missed writes", "{advice}"},
    {"copy-unconfirmed", "replication", critical, node, blocks, kMove | kStart, repair,
     "{other} has not confirmed that the copy of {pool} on {node} is current",
     "if it is up, then run on {other}: hapair status"},

    // The partner has a finding, but its report has not come or has no code for it. So the effect is unknown.
    {"other-problem", "partner", critical, node, endangers, kNothing, repair,
     "{node} reports a problem", "run on {node}: hapair health"},
    {"other-warning", "partner", warning, node, endangers, kNothing, repair,
     "{node} reports a warning", "run on {node}: hapair health"},

    // Notices
    {"ccmd-problem", "links", ok, node, none, kNothing, repair,
     "the connection to ccmd on {node} fails: {detail}", "run on {node}: systemctl status ccmd"},
    {"early-boot", "links", ok, node, none, kNothing, repair,
     "early boot of {node}: {detail}", "run on {node}: journalctl -b -u ccmd"},
    {"fence-device-note", "fencing", ok, node, none, kNothing, repair,
     "the fence device {subject} of {node} is {detail}", "run on {node}: hapair fence test"},
    {"last-fence-failed", "fencing", ok, node, none, kNothing, repair,
     "the last fence of {other} was not confirmed: {detail}", "run on {node}: hapair why"},
    {"watchdog-problem", "leases", ok, node, none, kNothing, repair,
     "the watchdog of {node}: {detail}", "run on {node}: hapair status --verbose"},
    {"overloaded", "load", ok, node, none, kNothing, passes,
     "{node} is overloaded: {detail}", "run on {node}: hapair status --verbose"},
});
// clang-format on

}  // namespace finding_table

// Null for a code of another release.
constexpr const FindingKind* find_kind(std::string_view code) {
  const auto* found = std::ranges::find(finding_table::kRows, code, &FindingKind::code);
  return found == finding_table::kRows.end() ? nullptr : found;
}

// A code as a literal. One that the table lacks does not compile.
class FindingCode {
 public:
  consteval FindingCode(const char* code) : kind_(*find_kind(code)) {}
  [[nodiscard]] constexpr const FindingKind& kind() const { return kind_; }

 private:
  FindingKind kind_;
};

}  // namespace hapair::agent
