// Asks several disks at once, so that one that does not answer delays only its own thread.
#pragma once

#include <future>
#include <memory>
#include <vector>

#include "agent/types/reservation/reservable_disk.h"

namespace hapair::agent {

using Disks = std::vector<std::unique_ptr<ReservableDisk>>;

template <class Ask>
auto on_each(Disks& disks, const Ask& ask) {
  using Result = decltype(ask(*disks.front()));
  std::vector<std::future<Result>> under_way;
  under_way.reserve(disks.size());
  for (const auto& disk : disks)
    under_way.push_back(std::async(std::launch::async, [&ask, &disk] { return ask(*disk); }));
  std::vector<Result> results;
  results.reserve(disks.size());
  for (auto& one : under_way) results.push_back(one.get());
  return results;
}

}  // namespace hapair::agent
