#include "agent/tools/cli/keys/local_keys.h"

#include <utility>

#include "agent/config/agent_config.h"
#include "agent/tools/cli/setup/pair_check.h"
#include "ccm/base/fd.h"
#include "ccm/base/lock_file.h"
#include "ccm/base/replace_file.h"

namespace hapair::cli {

LocalKeys::LocalKeys(Common common, ccm::PairConfig pair, ccm::PairKeys keys)
    : common_(std::move(common)), pair_(std::move(pair)), keys_(std::move(keys)) {}

std::expected<LocalKeys, Failure> LocalKeys::open(const Common& common) {
  if (!ccm::start_crypto()) return std::unexpected(Failure{Exit::failed, "cannot get random data"});
  const auto config = agent::load_agent_config(common.config);
  if (!config) return std::unexpected(Failure{Exit::configuration, config.error().lines().front()});
  const auto keys = ccm::load_keys(config->pair.key_file);
  if (!keys) return std::unexpected(Failure{Exit::configuration, keys.error()});
  return LocalKeys(common, config->pair, *keys);
}

Json LocalKeys::describe() const {
  return {{"pair", pair_.pair.text()},
          {"node", pair_.node.text()},
          {"fingerprint", key_fingerprint(keys_.current)},
          {"also_accepted", keys_.other ? key_fingerprint(*keys_.other) : ""},
          {"storage_fingerprint", key_fingerprint(keys_.storage)},
          {"rotation", ccm::text_of(keys_.stage)}};
}

std::expected<void, Failure> LocalKeys::reload_ccmd() const {
  auto client = ccm_client(common_, "hapair-key");
  if (!client) return std::unexpected(client.error());
  const bool supported = !client->ccm_version().empty();
  const auto reloaded = supported ? client->reload_keys(kWaitLimit) : std::expected<void, ccm::ClientError>();
  client->leave();
  if (!supported) return std::unexpected(Failure{Exit::failed, "the running ccmd is too old; run: hapair restart"});
  if (!reloaded) return std::unexpected(Failure{Exit::failed, reloaded.error().text});
  return {};
}

std::expected<void, Failure> LocalKeys::take(RotationStep step, const ccm::Key& next) {
  if (auto ready = reload_ccmd(); !ready) return ready;
  const auto lock =
      lock_file(pair_.run_dir + "/key.lock", std::chrono::seconds(30), "another key rotation is running on this node");
  if (!lock) return std::unexpected(Failure{Exit::failed, lock.error()});
  auto keys = ccm::load_keys(pair_.key_file);
  if (keys) keys = after_step(*keys, step, next);
  if (!keys) return std::unexpected(Failure{Exit::failed, keys.error()});
  const auto written = replace_file(pair_.key_file, ccm::encode_key_file(*keys), Durability::on_disk);
  if (!written) return std::unexpected(Failure{Exit::failed, written.error()});
  keys_ = *keys;
  return reload_ccmd();
}

}  // namespace hapair::cli
