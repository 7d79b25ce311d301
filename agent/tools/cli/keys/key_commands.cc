// `hapair key`: shows and changes the pair's key.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <thread>

#include "agent/base/os/printable.h"
#include "agent/tools/cli/apply/pair_lock.h"
#include "agent/tools/cli/apply/partner_shell.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/keys/local_keys.h"
#include "agent/tools/render/answer.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::cli {
namespace {

using Words = std::vector<std::string>;

constexpr Duration kPartnerKeyTimeout = std::chrono::seconds(60);

// Runs "hapair key ..." on the partner. A key goes to its standard input, so that no process list shows it.
std::expected<Json, Failure> ask_partner(const PartnerShell& shell, Words arguments, const std::string& input = "") {
  arguments.insert(arguments.begin(), "key");
  arguments.emplace_back("--json");
  const agent::ProcessResult ran = shell.run(arguments, input, kPartnerKeyTimeout);
  // The remote shell may print a greeting first.
  const std::size_t line = ran.out.rfind("\n{");
  Json answer = Json::parse(ran.out.substr(line == std::string::npos ? 0 : line), nullptr, false);
  if (answer.is_object() && answer.contains("fingerprint")) return answer;
  const std::string why = answer.is_object() && answer["error"].is_string()
                              ? answer["error"].get<std::string>()
                              : fmt::format("{} failed: {}{}. The partner needs hapair 0.2 or later; see also --via",
                                            shell.program(), ran.reason, ran.err);
  return std::unexpected(Failure{Exit::failed, "on the partner: " + agent::printable_line(why)});
}

// Returns the key of an interrupted rotation, or else a new random key.
std::expected<ccm::Key, Failure> next_key(const LocalKeys& local, Json partner) {
  const Json own = local.describe();
  if (partner["pair"] != own["pair"] || partner["node"] != local.pair().partner.text()) {
    return std::unexpected(Failure{Exit::failed, "the command does not reach " + local.pair().partner.text()});
  }
  const bool accepts_partner =
      partner["fingerprint"] == own["fingerprint"] || partner["fingerprint"] == own["also_accepted"];
  if (!accepts_partner || partner["storage_fingerprint"] != own["storage_fingerprint"]) {
    return std::unexpected(Failure{Exit::failed, "the nodes have different keys; compare hapair key status on both"});
  }
  const ccm::PairKeys& keys = local.keys();
  if (keys.stage == ccm::RotationStage::accepting) return *keys.other;
  if (keys.stage == ccm::RotationStage::switched || partner["rotation"] == "switched") return keys.current;
  std::array<std::byte, ccm::kKeyBytes> secret{};
  ccm::SystemRandom().fill(secret);
  return ccm::Key::from_secret(secret);
}

Exit print_keys(const Common& common, const LocalKeys& local) {
  const Json keys = local.describe();
  if (common.json) {
    print_json(keys);
    return Exit::ok;
  }
  print(fmt::format("Key fingerprint: {}\n", keys["fingerprint"].get<std::string>()));
  if (local.keys().other) {
    print(fmt::format("Also accepted: {}. A rotation is unfinished; run: hapair key rotate\n",
                      keys["also_accepted"].get<std::string>()));
  }
  return Exit::ok;
}

// A heartbeat signed with the old key may still be in transit or on a mailbox disk, and would fail authentication.
void wait_for_old_heartbeats(const ccm::PairConfig& pair) {
  Duration longest = pair.pace;
  for (const auto& network : pair.networks) longest = std::max(longest, network.pace);
  std::this_thread::sleep_for(4 * longest);
}

Exit rotate_key(const Common& common, const std::string& via) {
  auto local = LocalKeys::open(common);
  if (!local) return complain(common, local.error());
  const PartnerShell shell(common, via, local->pair().partner.text());
  const PairNode other(common, local->pair().partner.text(), shell);
  const auto lock = PairLock::take(common, local->pair().node.text(), &other);
  if (!lock) return complain(common, {Exit::failed, lock.error()});
  local = LocalKeys::open(common);  // another rotation may have ended meanwhile
  if (!local) return complain(common, local.error());
  const auto partner = ask_partner(shell, {"status"});
  if (!partner) return complain(common, partner.error());
  const auto next = next_key(*local, *partner);
  if (!next) return complain(common, next.error());
  const auto interrupted = [&common](Failure failure) {
    failure.text += ". The pair keeps working; run hapair key rotate again to finish";
    return complain(common, failure);
  };
  const std::string input(next->bytes().begin(), next->bytes().end());
  for (const RotationStep step : kRotationSteps) {
    if (step == RotationStep::finish) wait_for_old_heartbeats(local->pair());
    if (const auto done = local->take(step, *next); !done) return interrupted(done.error());
    if (const auto done = ask_partner(shell, {"step", std::string(text_of(step))}, input); !done) {
      return interrupted(done.error());
    }
  }
  if (!common.json) print("Both nodes use the new key. Update any backups of the key file.\n");
  if (!common.json && ccm::read_early_boot_note(local->pair().run_dir)) {
    print("To rebuild the initramfs on both nodes, run: hapair apply\n");
  }
  return print_keys(common, *local);
}

Exit take_key_step(const Common& common, const std::string& name) {
  auto local = LocalKeys::open(common);
  if (!local) return complain(common, local.error());
  const auto* const step = std::ranges::find(kRotationSteps, name, [](RotationStep each) { return text_of(each); });
  std::array<std::uint8_t, ccm::kKeyBytes> bytes{};
  if (std::fread(bytes.data(), 1, bytes.size(), stdin) != bytes.size() || std::fgetc(stdin) != EOF) {
    return complain(common, {Exit::usage, "standard input must have exactly the 32 bytes of the new key"});
  }
  if (const auto done = local->take(*step, ccm::Key::from_bytes(bytes)); !done) return complain(common, done.error());
  return print_keys(common, *local);
}

}  // namespace

void add_key(CommandLine& line) {
  arguments::Command key =
      line.add_group("key", {.what = "show or change the pair's key", .example = "hapair key rotate"});
  const std::vector<Ending> endings{
      {0, "success"}, {1, "failed"}, {2, "usage error"}, {3, "ccmd is not running"}, {78, "configuration error"}};
  line.add(
      "status",
      {.what = "show the key's fingerprint and any unfinished rotation",
       .example = "hapair key status",
       .endings = endings},
      [&line] {
        const auto local = LocalKeys::open(line.common());
        return local ? print_keys(line.common(), *local) : complain(line.common(), local.error());
      },
      key);
  const auto via = std::make_shared<std::string>();
  line.add(
          "rotate",
          {.what = "change the key on both nodes while the pools keep running",
           .example = "hapair key rotate",
           .endings = endings,
           .notes = "Both keys are accepted during the change. If it is interrupted, run it again on either node."},
          [&line, via] { return rotate_key(line.common(), *via); }, key)
      .add_option("--via", *via, kViaHelp)
      .type_name("COMMAND");
  const auto step = std::make_shared<std::string>();
  line.add(
          "step",
          {.what = "take one step of a rotation on this node (used by key rotate)",
           .example = "hapair key step accept",
           .endings = endings,
           .notes = "It reads the 32 bytes of the new key from standard input. Take each step on both nodes before the "
                    "next."},
          [&line, step] { return take_key_step(line.common(), *step); }, key)
      .add_option("step", *step, "accept the new key, use it, or finish by dropping the old one")
      .required()
      .one_of({"accept", "use", "finish"});
}

}  // namespace hapair::cli
