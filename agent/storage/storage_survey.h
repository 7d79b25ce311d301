// Keeps the reports of the storage layers up to date in the background, one program at a time.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/storage/tool_reports.h"

namespace hapair::agent {

class StorageSurvey {
 public:
  // `runner` outlives this. `on_reports` is called from the loop when all queries have ended.
  StorageSurvey(ProcessRunner& runner, std::function<void()> on_reports);

  void ask(const std::vector<ToolQuery>& queries);
  // Renews the answers that can change. The other queries read every disk, so they are repeated only if they failed.
  void ask_again(const Usages& usages);
  [[nodiscard]] bool idle() const { return !process_; }
  [[nodiscard]] const ToolReports& reports() const { return reports_; }

 private:
  void run_next();

  ProcessRunner& runner_;
  std::function<void()> on_reports_;
  ToolReports reports_;
  std::deque<ToolQuery> waiting_;
  std::unique_ptr<RunningProcess> process_;
  int blocked_group_ = 0;  // the process group of a query that hangs in the kernel
};

}  // namespace hapair::agent
