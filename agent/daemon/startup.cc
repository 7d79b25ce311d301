#include "agent/daemon/startup.h"

#include <nlohmann/json.hpp>

#include <chrono>
#include <utility>

#include "agent/config/config_hash.h"
#include "ccm/client/client.h"
#include "ccm/config/accepted_config.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {

std::expected<AgentConfig, std::vector<std::string>> load_usable_config(const std::string& file) {
  auto config = load_agent_config(file);
  if (!config) return std::unexpected(config.error().lines());
  if (const auto keys = ccm::load_keys(config->pair.key_file); !keys) {
    return std::unexpected(std::vector{config->source.place("key_file") + ": " + keys.error()});
  }
  if (const auto boot_id = ccm::load_boot_id(config->pair.boot_id_file); !boot_id) {
    return std::unexpected(std::vector{config->source.place("boot_id_file") + ": " + boot_id.error()});
  }
  return std::move(*config);
}

std::optional<AgentConfig> load_previous_config(const std::string& file) {
  auto config = load_usable_config(ccm::AcceptedConfig("hapaird", file, ccm::run_dir_named_in(file)).path());
  if (!config) return std::nullopt;
  config->source = ccm::ConfigSource(file);
  return std::move(*config);
}

void announce_refusal(const std::string& file) {
  ccm::PairConfig pair;
  pair.run_dir = ccm::run_dir_named_in(file);
  // Announce nothing if hapaird was only tried out with a file that is not this node's configuration.
  if (!ccm::AcceptedConfig("ccmd", file, pair.run_dir).exists() && file != kDefaultConfigFile) return;
  const auto announce_as = [&pair](std::string_view name) {
    auto client = ccm::Client::connect(pair.ccm_socket(), name, Duration{}, std::chrono::seconds(1));
    if (!client) return ccm::BootPhase::unknown;
    const auto self = client->self();
    client->set_refused_config(true);
    client->leave();
    return self ? static_cast<ccm::BootPhase>(self->phase) : ccm::BootPhase::unknown;
  };
  // The partner does not take pools from a hapaird that exited on purpose. So exit under hapaird's real name only if
  // pools may be running here; otherwise the partner should take them.
  if (!ccm::before_storage(announce_as("hapaird-refused"))) announce_as(ccm::kAgentClientName);
}

std::optional<AgentConfig> with_previous_pools(const AgentConfig& config) {
  const auto previous =
      ccm::load_document(ccm::AcceptedConfig("hapaird", config.source.file(), config.pair.run_dir).path());
  if (!previous || !previous->root->contains("pools")) return std::nullopt;
  const auto merged = std::make_shared<nlohmann::json>(*config.document);
  (*merged)["pools"] = (*previous->root)["pools"];
  auto old = read_agent_config({merged, ccm::ConfigProblems(config.source)}, config.places);
  if (!old || shared_config_hash(*old) == shared_config_hash(config)) return std::nullopt;
  return std::move(*old);
}

ccm::AcceptedConfig reload_marker(const AgentConfig& config) {
  return {"hapaird-reloading", config.source.file(), config.pair.run_dir};
}

}  // namespace hapair::agent
