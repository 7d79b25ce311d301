// `hapair witness add`, `replace` and `remove`.
#include <fmt/core.h>

#include <algorithm>
#include <memory>

#include "agent/config/gate_cover.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/witness_edit.h"
#include "agent/tools/cli/apply/witness_host.h"
#include "agent/tools/cli/setup/check_command.h"
#include "agent/tools/render/answer.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/shell_quoted.h"
#include "ccm/wire/beat_datagram.h"

namespace hapair::cli {
namespace {

struct WitnessOptions {
  ApplyOptions apply;
  std::string host;
  std::string via;
};

// What each of the commands starts from.
struct WitnessedPair {
  PairContact contact;
  ApplyRequest request;
  ccm::Key storage_key;
  std::vector<std::string> mailbox_disks;

  [[nodiscard]] NodeNames nodes() const { return {contact.own.node, contact.partner.name()}; }
  [[nodiscard]] std::optional<WitnessDisk> witness() const {
    return mailbox_disks.empty() ? std::nullopt : witness_disk_at(mailbox_disks.front());
  }
};

std::unexpected<Failure> witness_refusal(const std::string& why) {
  return std::unexpected(Failure{Exit::failed, "nothing was changed: " + why});
}

std::expected<WitnessedPair, Failure> contact_for_witness(const Common& common, const ApplyOptions& options) {
  auto contact = contact_pair(common, options);
  if (!contact) return std::unexpected(contact.error());
  auto request = request_for(common, *contact, contact->text);
  if (!request) return std::unexpected(request.error());
  const auto keys = ccm::load_keys(contact->config.pair.key_file);
  if (!keys) return witness_refusal(keys.error());
  std::vector<std::string> disks;
  for (const ccm::NetworkConfig& network : contact->config.pair.networks) {
    if (!network.device.empty()) disks.push_back(network.device);
  }
  if (disks.size() > 1) return witness_refusal("the pair has several mailbox disks, and a witness is the only one");
  const agent::ArbiterKind arbiter = contact->config.arbiter;
  if (arbiter == agent::ArbiterKind::corosync || arbiter == agent::ArbiterKind::pacemaker)
    return witness_refusal(fmt::format("the pair's arbiter is {}, which uses no witness", agent::text_of(arbiter)));
  return WitnessedPair{std::move(*contact), std::move(*request), keys->storage, std::move(disks)};
}

// Empty if the pair can have leases.
std::string missing_watchdog(const WitnessedPair& pair, const std::array<NodeSurvey, 2>& surveys) {
  const agent::AgentConfig& config = pair.contact.config;
  const std::string bypass = agent::gate_bypass(config.pools);
  if (pair.witness() || config.pair.watchdog || bypass.empty()) return {};
  for (std::size_t i = 0; i < surveys.size(); ++i) {
    if (!surveys.at(i).watchdog.empty()) continue;
    return fmt::format(
        "{} has no hardware watchdog. With a witness, both nodes need one, because {}. Enable it in the "
        "firmware, and load its driver",
        pair.nodes().at(i), bypass);
  }
  return {};
}

// Keeps the pair's disk if the machine has it. Any other disk gets a new name, so that no node takes it for the old
// one.
std::expected<WitnessDisk, Failure> choose_disk(const WitnessedPair& pair, const WitnessOptions& options,
                                                const std::array<NodeSurvey, 2>& surveys, bool replaces) {
  std::vector<std::string> served;
  for (const agent::PoolConfig& pool : pair.contact.config.pools)
    std::ranges::copy(service_addresses(pool), std::back_inserter(served));
  const auto fresh = new_witness_disk(options.host, {surveys.begin(), surveys.end()}, served);
  if (!fresh) return witness_refusal(fresh.error());
  const std::optional<WitnessDisk> current = pair.witness();
  const bool same_machine = current && current->address == fresh->address;
  const auto present = WitnessHost(options.host, options.via).has(pair.storage_key, same_machine ? *current : *fresh);
  if (!present) return witness_refusal(present.error());
  if (same_machine && *present) return *current;
  if (replaces || pair.mailbox_disks.empty() || (current && !has_state_file(pair.contact.config))) return *fresh;
  return witness_refusal(fmt::format("{}. To use a new disk, run: hapair witness replace {}",
                                     same_machine ? options.host + " has lost the pair's disk"
                                     : current    ? "the pair has the witness " + current->address
                                                  : "the pair has the mailbox disk " + pair.mailbox_disks.front(),
                                     shell_quoted(options.host)));
}

// The pair no longer uses these disks, so a machine that is gone is no error.
void clean_former_witness(const WitnessedPair& pair, const std::string& host, const std::string& via,
                          const std::vector<WitnessDisk>& in_use) {
  if (const auto done = WitnessHost(host, via).keep_only(pair.storage_key, in_use); !done) {
    print(
        fmt::format("The former disk was not deleted: {}\nAn older configuration or backup would use it again. When "
                    "that machine is back, run: hapair witness remove {}\n",
                    done.error(), shell_quoted(host)));
  }
}

Exit set_witness(const Common& common, const WitnessOptions& options, bool replaces) {
  auto pair = contact_for_witness(common, options.apply);
  if (!pair) return complain(common, pair.error());
  const auto partner = pair->contact.partner.survey();
  if (!partner) return complain(common, {Exit::failed, pair->contact.partner.name() + ": " + partner.error()});
  const std::array surveys{survey_node(), *partner};
  if (const std::string why = missing_watchdog(*pair, surveys); !why.empty())
    return complain(common, witness_refusal(why).error());
  const auto disk = choose_disk(*pair, options, surveys, replaces);
  if (!disk) return complain(common, disk.error());
  const std::optional<WitnessDisk> former = pair->witness();
  pair->request.text = with_witness(pair->request.text, pair->nodes(), disk->device(), surveys, !former);
  if (const auto& networks = pair->contact.config.pair.networks;
      pair->mailbox_disks.empty() && networks.size() == ccm::kMaxNetworks)
    pair->request.notes.push_back("Its heartbeats replace those on the network " + networks.back().name.text() + ".");
  pair->request.notes.push_back(
      fmt::format("The witness {} offers a disk of 1 MiB to both nodes, over iSCSI with "
                  "CHAP. It gets the package targetcli-fb if it lacks that.",
                  options.host));
  pair->request.needs_witness = true;
  pair->request.first_step = [&] { return WitnessHost(options.host, options.via).offer(pair->storage_key, *disk); };
  const Exit applied = apply_request(common, pair->contact, pair->request, options.apply);
  if (applied != Exit::ok || options.apply.dry_run) return applied;
  clean_former_witness(*pair, options.host, options.via, {*disk});
  if (former && former->address != disk->address) clean_former_witness(*pair, former->address, "", {*disk});
  return Exit::ok;
}

Exit remove_witness(const Common& common, const WitnessOptions& options) {
  auto pair = contact_for_witness(common, options.apply);
  if (!pair) return complain(common, pair.error());
  const std::optional<WitnessDisk> current = pair->witness();
  if (!current && options.host.empty()) {
    if (!pair->mailbox_disks.empty())
      return complain(common, witness_refusal("hapair witness has not set up " + pair->mailbox_disks.front()).error());
    return apply_request(common, pair->contact, pair->request, options.apply);
  }
  const auto named = new_witness_disk(options.host.empty() ? current->address : options.host, {}, {});
  if (!named) return complain(common, witness_refusal(named.error()).error());
  const bool in_use = current && current->address == named->address;
  if (in_use && pair->contact.config.fencing.devices.empty() && !options.apply.force) {
    return complain(common, witness_refusal("the pair has no fence device, so no takeover would be automatic without "
                                            "its witness. To accept that, add --force")
                                .error());
  }
  if (in_use) {
    pair->request.text = without_witness(pair->request.text, pair->nodes());
    pair->request.notes.emplace_back("Without a witness, a loss of mains power needs an operator.");
  }
  if (current && !in_use) pair->request.notes.push_back("The witness " + current->address + " stays in use.");
  pair->request.notes.push_back(
      fmt::format("The disks on {} that the pair no longer uses will be deleted.", named->address));
  const Exit applied = apply_request(common, pair->contact, pair->request, options.apply);
  if (applied != Exit::ok || options.apply.dry_run) return applied;
  clean_former_witness(*pair, options.host.empty() ? named->address : options.host, options.via,
                       current && !in_use ? std::vector{*current} : std::vector<WitnessDisk>());
  return Exit::ok;
}

}  // namespace

void add_witness(CommandLine& line) {
  const auto options = std::make_shared<WitnessOptions>();
  const arguments::Command group = line.add_group(
      "witness",
      {.what = "set up, replace or remove the witness on a third machine", .example = "hapair witness add 192.0.2.9"});
  const auto add = [&](const std::string& name, const char* what, const char* notes, std::function<Exit()> run) {
    arguments::Command command = line.add(name,
                                          {.what = what,
                                           .example = "hapair witness " + name + " 192.0.2.9",
                                           .endings = apply_endings(),
                                           .json = false,
                                           .notes = notes},
                                          std::move(run), group);
    add_apply_options(command, options->apply);
    command.add_option("--witness-via", options->via, kWitnessViaHelp).type_name("COMMAND");
    return command.add_option("host", options->host, "the machine's name or IP address").type_name("HOST");
  };
  add("add", "make a Debian machine the witness, and log both nodes in",
      "The machine must accept ssh as root from this node. It needs no hapair, and can serve several pairs.",
      [&line, options] { return set_witness(line.common(), *options, false); })
      .required();
  add("replace", "move the witness to another machine, or to one that has lost its disk",
      "The former witness need not answer. Both nodes must run.",
      [&line, options] { return set_witness(line.common(), *options, true); })
      .required();
  add("remove", "stop using the witness, and delete its disk",
      "With the name of a former witness, it only deletes the disk that is left there.",
      [&line, options] { return remove_witness(line.common(), *options); });
}

}  // namespace hapair::cli
