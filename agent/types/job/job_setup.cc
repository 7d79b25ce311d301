// Checks jobs, and writes the drop-in that binds a job's service to its pool.
#include <fmt/core.h>

#include <filesystem>
#include <ranges>

#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/types/job/job_recipe.h"
#include "agent/types/job/job_record.h"
#include "agent/types/job/job_timer.h"
#include "agent/types/job/job_type.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

constexpr auto kSystemdPatience = std::chrono::minutes(2);

bool is_job(const ResourceConfig& resource) { return resource.type == agent::kJobType; }

bool is_timer_name(const std::string& name) {
  return letters_and(name, ":-_.\\@") && name.ends_with(".timer") && !name.ends_with("@.timer");
}

std::string job_drop_in_path(const std::string& unit) {
  return fmt::format("/etc/systemd/system/{}.d/{}", unit, job::kDropInName);
}

// The second line lets clean_up() recognize the file without systemd.
std::string job_drop_in(const PoolConfig& pool, const ResourceConfig& job) {
  const std::string instance = job::instance_of(pool.name.text(), job.name);
  std::string settings;
  for (const std::string& line : recipe_settings(pool, job)) settings += line + "\n";
  return fmt::format(
      "{0}# For {1}\n[Unit]\nConditionPathIsSymbolicLink={2}\n[Service]\n"
      "ExecCondition=+hapair-files begin-job {3} %n\nExecStopPost=-+hapair-files end-job {3}\n{4}",
      kWrittenByPrepare, job.parameter("timer"), job::JobFiles(instance).permit, instance, settings);
}

bool is_schedule(const std::string& text) { return letters_and(text, " *,./:~_+-") && !text.starts_with('-'); }

// Empty if the timer keeps its own schedule.
std::string timer_drop_in(const ResourceConfig& job) {
  const std::string schedule = job.parameter("schedule");
  if (!is_schedule(schedule)) return {};
  return fmt::format("{}# For {}\n[Timer]\nOnCalendar=\nOnCalendar={}\n", kWrittenByPrepare, job.parameter("timer"),
                     schedule);
}

void check_schedule(const std::string& schedule, Review& review) {
  if (schedule.empty()) return;
  if (!is_schedule(schedule) ||
      (review.on_node() && !job::TimedCalls(kSystemdPatience).run({"systemd-analyze", "calendar", "--", schedule})))
    review.problem("schedule", not_allowed(schedule, "a value of systemd's OnCalendar, such as 02:30 or Sun 04:00"));
}

PreparationStep unit_reload() { return {"let systemd read the jobs' units", {"systemctl", "daemon-reload"}}; }

// A job that started first would find an empty mount point, and one that stopped last would keep the storage busy.
void check_job_order(const ResourceConfig& job, Review& review) {
  for (const ResourceConfig& other : review.pool->resources) {
    if (agent::precedes_jobs(other) && !agent::type_of(other).provided_storage(other).empty() &&
        !agent::starts_after(*review.pool, job, other))
      review.problem("", fmt::format("the job does not start after {}; add that to its \"after\"", other.name));
  }
}

void check_job_units(const std::string& name, Review& review) {
  const job::TimedCalls calls(kSystemdPatience);
  const auto timer = job::ask_timer(calls, name);
  if (!timer) return review.problem("timer", "a job needs systemd, which does not answer");
  const std::string remedy = " on this node; install or repair it, and run: systemctl daemon-reload";
  if (!timer->loaded) return review.problem("timer", "systemd cannot load " + name + remedy);
  if (!timer->service.ends_with(".service"))
    return review.problem("timer", name + " starts " + timer->service + ", but a job's timer must start a service");
  if (calls.run({"systemctl", "show", "--value", "--property=LoadState", "--", timer->service}) != "loaded\n")
    return review.problem("timer", "systemd cannot load " + timer->service + remedy);
  if (calls.run({"systemctl", "show", "--value", "--property=RemainAfterExit", "--", timer->service}) == "yes\n")
    review.problem("timer", timer->service + " would run only once; remove its setting RemainAfterExit");
  if (const std::string& first = review.first_user("job " + timer->service, name); first != name)
    review.problem("timer", first + " also starts " + timer->service + "; give each job its own service");
}

// The agent does not wait for a slow systemd, and without the drop-in nothing would keep the job from running here.
void plan_job_stop(const std::string& drop_in, Steps& steps) {
  const std::vector<std::string> lines = parts_of(settings_in(drop_in), '\n');
  const std::string name = lines.size() > 1 ? lines[1].substr(lines[1].rfind(' ') + 1) : "";
  const auto timer = is_timer_name(name) ? job::ask_timer(job::TimedCalls(kSystemdPatience), name) : std::nullopt;
  if (timer && timer->loaded && timer->active && job_drop_in_path(timer->service) == drop_in)
    steps.push_back({"stop " + name, {"systemctl", "stop", "--", name}});
}

class JobSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (!is_job(resource)) return;
    const std::string timer = resource.parameter("timer");
    if (!is_timer_name(timer))
      return review.problem("timer", not_allowed(timer, "the name of a systemd timer, such as backup.timer"));
    if (resource.monitor_interval == Duration::zero())
      review.problem("", "the monitor of a job starts its timer, so monitor_interval_ms cannot be 0");
    check_job_order(resource, review);
    check_schedule(resource.parameter("schedule"), review);
    check_recipe(resource, review);
    if (review.on_node()) check_job_units(timer, review);
  }

  void prepare(const ccm::PairConfig&, const agent::PoolList& pools, Steps& steps) const override {
    bool reloads = false;
    for (const PoolConfig& pool : pools) {
      for (const ResourceConfig& job : pool.resources | std::views::filter(is_job)) {
        const job::TimedCalls calls(kSystemdPatience);
        const std::string name = job.parameter("timer");
        const auto timer = is_timer_name(name) ? job::ask_timer(calls, name) : std::nullopt;
        if (!timer || !timer->loaded || !timer->service.ends_with(".service")) continue;
        reloads |= plan_file(fmt::format("let {} run only with {}", timer->service, pool.name.view()),
                             job_drop_in_path(timer->service), job_drop_in(pool, job), steps) ||
                   job::has_drop_in(calls, timer->service) == false;
        if (const std::string schedule = timer_drop_in(job); !schedule.empty())
          reloads |= plan_file("set the schedule of " + name, job_drop_in_path(name), schedule, steps);
        // The drop-in would skip the service, but not the units that it wants.
        if (timer->enabled)
          steps.push_back({"stop and disable " + name, {"systemctl", "disable", "--now", "--", name}});
      }
    }
    if (reloads) steps.push_back(unit_reload());
  }

  void clean_up(const agent::PoolList& pools, Steps& steps) const override {
    std::set<std::string> wanted;
    for (const PoolConfig& pool : pools) {
      for (const ResourceConfig& job : pool.resources | std::views::filter(is_job))
        wanted.insert({job_drop_in(pool, job), timer_drop_in(job)});
    }
    const std::size_t before = steps.size();
    for (const std::string& file : paths_matching(job_drop_in_path("*"))) {
      if (wanted.contains(settings_in(file))) continue;
      plan_job_stop(file, steps);
      plan_recipe_end(std::filesystem::path(file).parent_path().stem(), steps);
      steps.push_back({"remove " + file, {"rm", "--", file}});
    }
    if (steps.size() > before) steps.push_back(unit_reload());
  }
};

}  // namespace

const TypeSetup& job_setup() {
  static const JobSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
