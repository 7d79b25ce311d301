// Edits the jobs of one pool in the text of a configuration.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "agent/tools/cli/apply/config_text.h"
#include "agent/tools/cli/apply/pair_apply.h"

namespace hapair::cli {

class JobEntries {
 public:
  // Fails if there is no such pool.
  static std::expected<JobEntries, Failure> of(const PairContact& pair, const std::string& pool);

  [[nodiscard]] const agent::PoolConfig& pool() const { return *pool_; }
  [[nodiscard]] std::string text() const { return file_.text(); }
  // Whether the pool had this job before any edit.
  [[nodiscard]] bool has(const std::string& timer) const { return position_of(timer).has_value(); }

  // Adds the job, or changes the existing one. A parameter with an empty value stays as it is.
  void set(const std::string& timer, const agent::ParameterList& parameters = {});
  // This shifts the later resources, so it must be the last edit.
  void remove(const std::string& timer);
  // `value` is JSON.
  void set_parameter(std::size_t resource, const std::string& name, const std::string& value);

 private:
  JobEntries(const agent::PoolConfig& pool, std::size_t position, const std::string& text)
      : pool_(&pool), resources_{"pools", std::to_string(position), "resources"}, file_(text) {}
  [[nodiscard]] std::optional<std::size_t> position_of(const std::string& timer) const;

  const agent::PoolConfig* pool_;
  TextPath resources_;
  ConfigText file_;
};

}  // namespace hapair::cli
