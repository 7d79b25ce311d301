#include "agent/storage/storage_survey.h"

#include <utility>

#include "agent/base/os/process_table.h"
#include "agent/storage/layer.h"

namespace hapair::agent {

StorageSurvey::StorageSurvey(ProcessRunner& runner, std::function<void()> on_reports)
    : runner_(runner), on_reports_(std::move(on_reports)) {}

void StorageSurvey::ask(const std::vector<ToolQuery>& queries) {
  // While an earlier query hangs in the kernel, a new one would hang too.
  if (blocked_group_ != 0 && group_exists(blocked_group_)) return;
  waiting_.insert(waiting_.end(), queries.begin(), queries.end());
  if (idle() && !waiting_.empty()) run_next();
}

void StorageSurvey::ask_again(const Usages& usages) {
  for (const StorageLayer* layer : storage_layers()) {
    if (layer->traits.asked_while_active) reports_.forget_settings(std::string(layer->traits.prefix) + "/");
  }
  ask(repeated_queries(usages));
  if (!reports_.unanswered.empty()) ask(lasting_queries(usages));
}

void StorageSurvey::run_next() {
  const ToolQuery query = std::move(waiting_.front());
  waiting_.pop_front();
  process_ = runner_.run(query.call(), [this, query](const ProcessResult& result) {
    query.take(result, reports_);
    blocked_group_ = result.left_behind;
    if (blocked_group_ != 0) waiting_.clear();
    if (!waiting_.empty()) return run_next();
    process_.reset();
    on_reports_();
  });
}

}  // namespace hapair::agent
