// Messages about a pool's state and its resources.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/resource_plan.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/time.h"

namespace hapair::agent::msg {

enum class Waiting : std::uint8_t { probe, record_repair, configuration_repair, maintenance, lease, retry };

std::string resource_failure(std::string_view resource, ResourceAction action, const ActionResult& result);

struct PoolWaits {
  Waiting cause{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct HeldBack {
  [[nodiscard]] Message render(const Names& names) const;
};

struct StateChanged {
  const Transition& row;
  Epoch epoch{};
  std::string_view failure{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ReportedOverDisk {
  std::string_view channel{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ClaimWritten {
  Epoch epoch{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct EpochWritten {
  Epoch epoch{};
  bool released = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct PermitIssued {
  std::string_view permit{};
  Epoch epoch{};
  std::string_view proof{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct PoolServing {
  std::string_view permit{};
  Epoch epoch{};
  Duration took{};
  bool resumed = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct ResourceChanged {
  const ResourcePlan& resource;
  const ResourceNote& note;
  int restarts_used = 0;
  [[nodiscard]] Message render(const Names& names) const;
};

struct StorageNotFreed {
  std::string_view holder{};
  [[nodiscard]] std::string render(const Names& names) const;
};

// Storage use by a pool that is not served here. `holder` is empty when the use has ended.
struct StorageUse {
  std::string_view holder{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct MayOverlap {
  std::string_view other_pool{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct FailureExpired {
  [[nodiscard]] Message render(const Names& names) const;
};

struct ReleaseNotTaken {
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
