#include "agent/types/job/job_agent.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <tuple>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/storage/thaw.h"
#include "agent/types/job/job_record.h"
#include "agent/types/job/job_timer.h"
#include "agent/types/lvm/lvm_command.h"
#include "ccm/base/replace_file.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::job {
namespace {

using files::OcfCode;
using files::OcfResult;
using namespace std::chrono_literals;

// Keeps the record of a pool that has no file system.
constexpr const char* kLocalFolder = "/var/lib/hapair-jobs";

// Empty if there is no such link.
std::string link_text(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::read_symlink(path, ignored);
}

bool is_suspended(const std::string& group) {
  std::string prefix;
  for (const char c : group) prefix += c == '-' ? "--" : std::string(1, c);
  return std::ranges::any_of(paths_matching("/sys/block/dm-*/dm"), [&prefix](const std::string& device) {
    return value_in(device + "/name").starts_with(prefix + "-") && value_in(device + "/suspended") == "1";
  });
}

// A run that hapair has killed must not remain as a failed unit.
constexpr const char* kStopAndReset =
    R"(systemctl stop -- "$0" "$1"; status=$?; systemctl reset-failed -- "$1" & exit $status)";

// Waits for the command only until `limit`, but lets it go on, so that a slow systemd still gets the request.
bool tell_systemd(std::chrono::milliseconds limit, std::vector<std::string> words) {
  words.insert(words.begin(), {"setsid", "--fork", "--wait"});
  return TimedCalls(limit).run(std::move(words)).has_value();
}

class JobAgent {
 public:
  JobAgent(files::Settings settings, std::string instance)
      : settings_(std::move(settings)), instance_(std::move(instance)) {}

  // Leaves the timer to the first monitor, so that no job competes with a takeover.
  [[nodiscard]] OcfResult start() const {
    if (!link_text(files_.permit).empty()) return {};
    const std::string folder = settings_("directory").empty() ? kLocalFolder : settings_("directory");
    for (const char* own : {kLocalFolder, "/run/hapair-jobs"}) ::mkdir(own, 0700);
    ::unlink(files_.on_time.c_str());
    std::ignore = adopt_record(instance_, folder, std::time(nullptr));
    if (::symlink(folder.c_str(), files_.permit.c_str()) != 0) return files::result_of(errno_text(files_.permit));
    return {};
  }

  // begin_run() makes its link before it reads the permit, so each run is either seen here or skipped.
  [[nodiscard]] OcfResult stop() const {
    const bool was_started = ::unlink(files_.permit.c_str()) == 0;
    if (const std::string service = link_text(files_.running); !service.empty()) {
      end_service(service);
    } else if (was_started) {
      // With Restart=, the service may be waiting for its next attempt.
      std::vector<std::string> words{"systemctl", "stop", "--no-block", "--", timer_, link_text(files_.service)};
      std::erase(words, "");
      tell_systemd(1s, words);
    }
    return {};
  }

  [[nodiscard]] OcfResult monitor() const {
    if (link_text(files_.permit).empty()) return {OcfCode::not_running};
    if (parse_number<int>(settings_("CRM_meta_interval")) == 0) return {};  // a probe changes nothing
    const int timeout_ms = parse_number<int>(settings_("CRM_meta_timeout")).value_or(20'000);
    return files::result_of(keep_running(TimedCalls(std::chrono::milliseconds(timeout_ms / 2))), OcfCode::degraded);
  }

 private:
  // The service gets a second for SIGTERM, and its ExecStopPost= half of one more. The stop of the pool's storage finds
  // a process that outlasts this.
  void end_service(const std::string& service) const {
    for (const auto limit : {1000ms, 500ms}) {
      if (tell_systemd(limit, {"sh", "-c", kStopAndReset, timer_, service})) break;
      tell_systemd(1s, {"systemctl", "kill", "--signal=KILL", "--", service});
      release_storage();
    }
    release_storage();
    ::unlink(files_.running.c_str());
  }

  // An lvcreate that is killed can leave the volume suspended.
  void release_storage() const {
    for (const std::string& group : files::entries_of(settings_("groups"))) {
      if (is_suspended(group))
        std::ignore = TimedCalls(10s).run(agent::lvm_command({"vgchange", "--refresh", "--", group}));
    }
    for (const std::string& folder : files::entries_of(settings_("mounts"))) agent::thaw(folder);
  }

  // The following return a warning, or an empty text.
  [[nodiscard]] std::string keep_running(const TimedCalls& calls) const {
    const auto timer = ask_timer(calls, timer_);
    if (!timer) return no_answer_;
    if (!timer->loaded) return "systemd cannot load " + timer_ + "; install or repair it on both nodes";
    notice_unrecorded_end(calls, timer->service);
    const auto record = current_record(instance_);
    if (!record) return files_.record + " cannot be read; free some space there, and restart this resource";
    const auto on_time_s = parse_number<std::int64_t>(value_in(files_.on_time));
    if (!timer->active || !on_time_s) {
      if (std::string problem = start_timer(calls, *timer); !problem.empty()) return problem;
    }
    const std::string journal = "; see journalctl -u " + shell_quoted(timer->service);
    const std::int64_t now_s = std::time(nullptr);
    if (now_s >= on_time_s.value_or(0)) {
      const auto schedule =
          schedule_after(calls, *timer, record->succeeded_s != 0 ? record->succeeded_s : record->created_s);
      if (!schedule) return no_answer_;
      // systemd counts a period from the last run on this node, and would never begin without one.
      const bool lacks_run = record->unfinished || record->failed || record->succeeded_s == 0 ||
                             schedule->next_s <= now_s || !timer->periods.empty();
      if (!on_time_s && lacks_run && !calls.run({"systemctl", "start", "--no-block", "--", timer->service}))
        return "systemd has not confirmed the start of the job" + journal;
      std::ignore = replace_entry(files_.on_time, std::to_string(schedule->overdue_s), Durability::until_reboot);
      if (now_s >= schedule->overdue_s && !record->failed)
        return "the job is overdue: it has been due twice without a success" + journal;
    }
    return record->failed ? "the job's last run has failed" + journal : "";
  }

  // systemd skips end_run() if an earlier ExecStopPost= fails. The pool's own record then says "unfinished".
  void notice_unrecorded_end(const TimedCalls& calls, const std::string& service) const {
    if (link_text(files_.running).empty()) return;
    const auto state = calls.run({"systemctl", "show", "--value", "--property=SubState", "--", service});
    const bool ended = state == "failed\n" || state == "dead\n" || state == "auto-restart\n";
    auto record = current_record(instance_);
    if (!ended || !record || ::unlink(files_.running.c_str()) != 0) return;
    record->failed = true;
    store_record(instance_, "", *record);
  }

  [[nodiscard]] std::string start_timer(const TimedCalls& calls, const TimerFacts& timer) const {
    const auto guarded = has_drop_in(calls, timer.service);
    if (!guarded) return no_answer_;
    if (!*guarded) return "the job does not run, because this node is not prepared for it; run: hapair prepare";
    // With Persistent=, systemd would repeat a run that the other node has made.
    ::unlink(("/var/lib/systemd/timers/stamp-" + timer_).c_str());
    if (calls.run({"systemctl", "start", "--", timer_})) return {};
    return "the timer does not start; see systemctl status " + shell_quoted(timer_);
  }

  files::Settings settings_;
  std::string instance_;
  std::string timer_ = settings_("timer");
  std::string no_answer_ = "systemd has not answered, so the state of " + timer_ + " is unknown";
  JobFiles files_{instance_};
};

}  // namespace

OcfResult run_job_action(const std::string& action, const files::Settings& settings, const std::string& instance) {
  const JobAgent agent(settings, instance);
  if (action == "start") return agent.start();
  if (action == "stop") return agent.stop();
  if (action == "monitor") return agent.monitor();
  if (action == "validate-all") return {};
  return {OcfCode::unimplemented, "usage: systemd-timer start|stop|monitor|validate-all|meta-data"};
}

bool begin_run(const std::string& instance, const std::string& service) {
  const JobFiles files(instance);
  for (const std::string& link : {files.service, files.running}) {
    ::unlink(link.c_str());
    if (::symlink(service.c_str(), link.c_str()) != 0) return false;
  }
  const std::string folder = link_text(files.permit);
  if (auto record = folder.empty() ? std::nullopt : current_record(instance)) {
    record->unfinished = true;
    store_record(instance, folder, *record);
  }
  return !folder.empty();
}

// A run that someone has stopped stays unfinished, whatever its exit status. So does one that a condition has skipped.
void end_run(const std::string& instance, const RunEnd& end) {
  const JobFiles files(instance);
  if (link_text(files.running).empty()) return;  // the pool's stop has ended this run; the pool may have started again
  const std::string folder = link_text(files.permit);
  const bool asked_to_end = (end.exit_status == "TERM" || end.exit_status == "INT") && end.service_result != "timeout";
  // `systemctl reset-failed` during an earlier ExecStopPost= turns the result of a killed run into "success".
  const bool terminated = end.exit_code == "killed" && (asked_to_end || end.service_result == "success");
  auto record = current_record(instance);
  if (record && !folder.empty() && !terminated && end.service_result != "exec-condition") {
    record->unfinished = false;
    record->failed = end.service_result != "success";
    if (!record->failed) record->succeeded_s = std::time(nullptr);
    store_record(instance, folder, *record);
  }
  ::unlink(files.running.c_str());
}

}  // namespace hapair::job
