// What the types find wrong with the resources of one configuration.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include "agent/types/pool_config.h"
#include "agent/types/setup/check_findings.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {

enum class ReviewDepth : std::uint8_t {
  file,     // waits for no program and no name server, so hapaird can do it
  planned,  // also looks up the clients' names
  node,     // also asks this node's programs and kernel
};

struct Review {
  const ccm::PairConfig& pair;
  const ccm::ConfigSource& source;
  std::vector<std::string> own_files;  // those that hapair needs on this node
  ReviewDepth depth;
  const agent::PoolConfig* pool = nullptr;  // of the current resource
  std::string key{};                        // the configuration key of its parameters
  CheckFindings found{};
  std::map<std::string, std::string> first_users{};

  [[nodiscard]] bool on_node() const { return depth == ReviewDepth::node; }
  // An empty `text` is ignored. An empty `parameter` means the whole resource.
  void problem(const std::string& parameter, const std::string& text) { add(found.problems, parameter, text); }
  void warn(const std::string& parameter, const std::string& text) { add(found.warnings, parameter, text); }
  void grant(const std::string& text) { found.access.push_back(pool->name.text() + ": " + text); }
  // The `user` of the first call with this `thing`.
  const std::string& first_user(const std::string& thing, const std::string& user) {
    return first_users.try_emplace(thing, user).first->second;
  }
  void require_single_pool(const agent::ResourceConfig& resource, const std::string& parameter) {
    const std::string& first = first_user(resource.agent + " " + resource.parameter(parameter), pool->name.text());
    if (first != pool->name.view())
      problem(parameter, first + " uses this too, so moving one pool would disturb the other; give each its own");
  }

 private:
  void add(std::vector<std::string>& list, const std::string& parameter, const std::string& text) const {
    if (!text.empty()) list.push_back(source.remark(parameter.empty() ? key : key + "." + parameter, text));
  }
};

}  // namespace hapair::cli
