#include "agent/tools/cli/apply/witness_host.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "agent/base/os/run_to_end.h"
#include "agent/config/drill_config.h"
#include "agent/tools/cli/setup/protection_plan.h"
#include "agent/types/setup/plan_text.h"

__asm__(".pushsection .rodata\nhapair_witness_script:\n.incbin \"" HAPAIR_WITNESS_SCRIPT "\"\n.byte 0\n.popsection\n");
extern "C" const char hapair_witness_script[];  // NOLINT(modernize-avoid-c-arrays, readability-identifier-naming)

namespace hapair::cli {
namespace {

constexpr const char* kInstallTarget = R"(
python3 -c 'import rtslib_fb' 2>/dev/null && exit
export DEBIAN_FRONTEND=noninteractive
{ apt-get update && apt-get install --yes --no-install-recommends targetcli-fb; } </dev/null >/dev/null
)";

// The request has only strings and lists, which are the same in Python. An error is shown without its traceback.
std::string witness_call(const char* function, const nlohmann::json& request) {
  return fmt::format("{}\ntry:\n    {}({})\nexcept Exception as error:\n    raise SystemExit(str(error))\n",
                     static_cast<const char*>(hapair_witness_script), function, request.dump());
}

}  // namespace

std::expected<WitnessDisk, std::string> new_witness_disk(const std::string& host, const std::vector<NodeSurvey>& nodes,
                                                         const std::vector<std::string>& service_addresses) {
  const std::vector<std::string> found =
      host.starts_with('-') ? std::vector<std::string>() : system_probes().addresses_of(host);
  if (found.empty()) return std::unexpected(not_allowed(host, "the name or IP address of a third machine"));
  const auto ipv4 = std::ranges::find_if(found, [](const std::string& each) { return !each.contains(':'); });
  const std::string& address = ipv4 == found.end() ? found.front() : *ipv4;
  if (address.contains('%')) return std::unexpected(host + " has a link-local address; give the witness another one");
  const bool of_pair =
      address.starts_with("127.") || address == "::1" || address == "0.0.0.0" || address == "::" ||
      std::ranges::count(service_addresses, address, normal_address) > 0 ||
      std::ranges::any_of(nodes, [&address](const NodeSurvey& node) { return node.addresses.contains(address); });
  if (of_pair)
    return std::unexpected(address + " is an address of the pair. A witness must work while either node is off");
  std::array<std::byte, 8> random{};
  ccm::SystemRandom().fill(random);
  std::string id;
  for (const std::byte byte : random) id += fmt::format("{:02x}", std::to_integer<unsigned>(byte));
  return WitnessDisk{address, id};
}

WitnessHost::WitnessHost(std::string host, const std::string& via)
    : host_(std::move(host)), words_(parts_of(via, ' ')) {
  if (words_.empty()) words_ = agent::ssh_command(host_);
  if (const std::string found = agent::program_named(words_.front()); !found.empty()) words_.front() = found;
}

// Scripts and secrets go to standard input, which no process list shows.
std::expected<std::string, std::string> WitnessHost::run(const char* interpreter, std::string script) const {
  agent::ProcessSpec spec{.argv = words_,
                          .environment = agent::inherited_environment(),
                          .input = std::move(script),
                          .timeout = std::chrono::minutes(15)};
  spec.argv.emplace_back(interpreter);
  const agent::ProcessResult result = agent::run_to_end(std::move(spec));
  if (result.succeeded()) return result.out;
  constexpr int kSshFailed = 255;
  return std::unexpected(
      fmt::format("the witness {}: {}{}", host_, agent::objection_of(result, words_.front()),
                  result.code == kSshFailed ? ". It must accept ssh as root from this node, without a password" : ""));
}

std::expected<bool, std::string> WitnessHost::has(const ccm::Key& storage_key, const WitnessDisk& disk) const {
  const auto said = run("sh", fmt::format("[ \"$(id -u)\" = 0 ] || {{ echo 'the login is not root' >&2; exit 1; }}\n"
                                          "[ ! -s /var/lib/hapair-witness/{0}/{1}.img ] || echo {1}\n",
                                          witness_owner(storage_key), disk.id));
  if (!said) return std::unexpected(said.error());
  return said->contains(disk.id);
}

std::expected<void, std::string> WitnessHost::offer(const ccm::Key& storage_key, const WitnessDisk& disk) const {
  const WitnessSecrets secrets = witness_secrets(storage_key, disk);
  auto done = run("sh", kInstallTarget);
  if (done) {
    done = run("python3", witness_call("offer", {{"owner", witness_owner(storage_key)},
                                                 {"id", disk.id},
                                                 {"address", disk.address},
                                                 {"target", disk.target()},
                                                 {"initiators", kWitnessInitiators},
                                                 {"initiator_secret", secrets.initiator},
                                                 {"target_secret", secrets.target}}));
  }
  if (!done) return std::unexpected(done.error());
  return {};
}

std::expected<void, std::string> WitnessHost::keep_only(const ccm::Key& storage_key,
                                                        const std::vector<WitnessDisk>& disks) const {
  nlohmann::json keep = nlohmann::json::array();
  for (const WitnessDisk& disk : disks) keep.push_back(disk.id);
  const auto done = run("python3", witness_call("withdraw", {{"owner", witness_owner(storage_key)}, {"keep", keep}}));
  if (!done) return std::unexpected(done.error());
  return {};
}

}  // namespace hapair::cli
