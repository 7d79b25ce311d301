// One node as `hapair apply` reaches it: directly, or through the partner's shell.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <utility>
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/tools/cli/apply/partner_shell.h"

namespace hapair::cli {

class PairNode {
 public:
  PairNode(Common common, std::string name, std::optional<PartnerShell> shell = {})
      : common_(std::move(common)), name_(std::move(name)), shell_(std::move(shell)) {}

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::expected<NodeIdentity, std::string> identify() const;
  [[nodiscard]] std::expected<NodeSurvey, std::string> survey() const;
  [[nodiscard]] std::expected<NodePlan, std::string> plan(const Delivery& delivery) const;
  [[nodiscard]] std::expected<void, std::string> change(ApplyStep step, const Delivery& delivery) const;
  [[nodiscard]] std::expected<CollectedFiles, std::string> collect(const Delivery& delivery) const;
  [[nodiscard]] std::expected<RestorePlan, std::string> plan_restore(const Delivery& delivery) const;
  // Returns `path` if the node has no such name, or does not answer.
  [[nodiscard]] std::string lasting_path(const std::string& path) const;
  [[nodiscard]] std::expected<nlohmann::json, std::string> call(ApplyStep step, const Delivery& delivery) const;

 private:
  Common common_;
  std::string name_;
  std::optional<PartnerShell> shell_;
};

}  // namespace hapair::cli
