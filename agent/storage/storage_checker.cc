#include "agent/storage/storage_checker.h"

#include <chrono>
#include <utility>

#include "agent/base/os/printable.h"
#include "agent/base/os/process_table.h"
#include "agent/storage/holders.h"

namespace hapair::agent {
namespace {

constexpr Duration kCheckTimeout = std::chrono::seconds(20);
constexpr const char* kCheckHangs = "the kernel does not say whether it is free, because a disk does not respond";

std::string holder_in(const ProcessResult& result) {
  if (result.end == ProcessResult::End::timed_out) return kCheckHangs;
  const bool exited = result.end == ProcessResult::End::exited;
  if (exited && result.code == 0) return {};
  if (exited && result.code == kStorageInUse && !result.err.empty()) return printable_line(last_line(result.err));
  return "the check failed: " + objection_of(result, "hapaird --check-storage");
}

}  // namespace

StorageChecker::StorageChecker(sd_event* loop, ProcessRunner& runner, std::string daemon_program)
    : loop_(loop), runner_(runner), daemon_program_(std::move(daemon_program)) {}

void StorageChecker::check(const PoolName& pool, const std::vector<std::string>& items, Done done) {
  cancel(pool);
  Check& check = checks_[pool.text()] = {this, pool.text(), std::move(done)};
  // While an earlier check hangs in the kernel, a new one would hang too.
  if (const int group = blocked_[check.pool]; group != 0 && group_exists(group)) check.holder = kCheckHangs;
  if (items.empty() || !check.holder.empty()) {
    check.answer = call_soon(
        loop_,
        [](sd_event_source*, void* context) {
          const auto* self = static_cast<Check*>(context);
          self->owner->finish(std::string(self->pool), self->holder);
          return 0;
        },
        &check);
    return;
  }
  ProcessSpec spec{.argv = {daemon_program_, "--check-storage"},
                   .environment = {"LC_ALL=C"},
                   .input = "",
                   .timeout = kCheckTimeout,
                   .what = "storage check of " + check.pool,
                   .patient = true};
  spec.argv.insert(spec.argv.end(), items.begin(), items.end());
  check.process = runner_.run(std::move(spec), [this, name = check.pool](const ProcessResult& result) {
    blocked_[name] = result.left_behind;
    finish(std::string(name), holder_in(result));
  });
}

void StorageChecker::finish(const std::string& pool, std::string holder) {
  const Done done = std::move(checks_.extract(pool).mapped().done);
  done(std::move(holder));
}

}  // namespace hapair::agent
