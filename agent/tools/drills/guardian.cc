#include "agent/tools/drills/guardian.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <memory>
#include <thread>
#include <utility>

#include "agent/tools/drills/fault_injectors.h"
#include "agent/tools/drills/recovery.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {
namespace {

using cli::Exit;
using cli::Json;
using std::chrono::milliseconds;

constexpr Duration kOrderTimeout = std::chrono::seconds(120);  // from ready to go
constexpr Duration kAliveEvery = milliseconds(5);
constexpr Duration kAnnounceTimeout = std::chrono::seconds(15);
constexpr Duration kRecoveryTimeout = std::chrono::minutes(10);  // a server boots for minutes

// Never blocks: an observer that does not read must not keep a fault in place.
void say(const Json& json) {
  const std::string line = json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
  static_cast<void>(!::write(STDOUT_FILENO, line.data(), line.size()));
}

Exit refuse(const std::string& sentence) {
  say({{"refused", sentence}});
  return Exit::failed;
}

class Guardian {
 public:
  Guardian(const cli::Common& common, InjectOptions options, const Fault& fault,
           std::unique_ptr<FaultInjector> injector, Duration longest, const agent::AgentConfig& config)
      : common_(common),
        options_(std::move(options)),
        fault_(&fault),
        injector_(std::move(injector)),
        longest_(longest),
        config_(&config) {}

  Exit run() {
    until_ = clock_.now() + kOrderTimeout;
    while (!ended_) {
      const bool ticks = going_ && fault_->pools != Pools::stay && !options_.observer;
      const Duration left = std::max(until_ - clock_.now(), Duration{});
      pollfd wait{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
      const auto wait_limit = std::chrono::ceil<milliseconds>(ticks ? std::min(left, kAliveEvery) : left);
      const int ready = ::poll(&wait, 1, static_cast<int>(wait_limit.count()));
      if (ready > 0) read_orders();
      if (ended_) break;
      if (clock_.now() >= until_) end("time");
      if (ticks && !ended_) say({{"alive_ns", ns_of(clock_.now())}});
    }
    if (options_.observer && going_) watch_over();
    return problem_.empty() ? Exit::ok : Exit::failed;
  }

 private:
  // Normally the drill command restores the pair and then sends "well". If it exits first, the guardian restores it.
  void watch_over() {
    bool well = false;
    std::array<char, 256> bytes{};
    while (!gone_ && !well) {
      pollfd wait{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
      ::poll(&wait, 1, -1);
      const ssize_t n = ::read(STDIN_FILENO, bytes.data(), bytes.size());
      if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      gone_ = n <= 0;
      if (n > 0) heard_.append(bytes.data(), static_cast<std::size_t>(n));
      well = heard_.find("well\n") != std::string::npos;
      heard_.erase(0, heard_.rfind('\n') + 1);
    }
    if (well) return;
    Recovery(common_, *config_, began_, !undone_, [this](const std::string& what) {
      tell(fmt::format("drill {}: {}", options_.drill, what), kAnnounceTimeout);
    }).until_well(kRecoveryTimeout);
  }

  void read_orders() {
    std::array<char, 256> bytes{};
    const ssize_t n = ::read(STDIN_FILENO, bytes.data(), bytes.size());
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (n <= 0) return end("gone");
    heard_.append(bytes.data(), static_cast<std::size_t>(n));
    for (std::size_t line = heard_.find('\n'); line != std::string::npos && !ended_; line = heard_.find('\n')) {
      const std::string order = heard_.substr(0, line);
      heard_.erase(0, line + 1);
      if (order == "time") {
        say({{"now_ns", ns_of(clock_.now())}, {"wall_us", clock_.wall_us()}});
      } else if (order == "go" && !going_) {
        go();
      } else if (order == "undo") {
        end("asked");
      }
    }
    if (heard_.size() > bytes.size()) end("gone");  // not a hapair observer
  }

  void go() {
    going_ = true;
    began_ = clock_.now();
    until_ = began_ + longest_;
    if (!options_.observer) {
      tell(fmt::format("drill {} started: {}, for at most {:.0f} s; run from {}", options_.drill, fault_->name,
                       ms_of(longest_) / 1000, options_.from),
           Duration{});
    }
    say({{"injecting_ns", ns_of(clock_.now())}});
    const Done done = injector_->inject();
    if (!done) {
      problem_ = done.error();
      say({{"failed", problem_}});
      return end("failed");
    }
    // Injecting can be slow, for example filling a large memory, so restart the time limit now. For a fault that moves
    // pools, the limit still counts from the start of the injection, unless that only prepares the fault.
    if (fault_->pools == Pools::stay || fault_->name == "power-device") until_ = clock_.now() + longest_;
    Json answer{{"done_ns", ns_of(clock_.now())}};
    if (const auto fed = injector_->last_feed()) answer["last_feed_ns"] = ns_of(*fed);
    say(answer);
  }

  void end(const std::string& why) {
    ended_ = true;
    gone_ = why == "gone";
    if (!going_) return;
    const Done undone = injector_->undo();
    undone_ = undone.has_value();
    if (!undone) problem_ = undone.error();
    say({{"undone_ns", ns_of(clock_.now())}, {"why", why}, {"problem", problem_}});
    const std::string because = why == "time"     ? " because its time is up"
                                : why == "gone"   ? " because the controlling node disconnected"
                                : why == "failed" ? " because it could not be injected"
                                                  : "";
    if (options_.observer && why != "gone") return;  // the drill command logs it on this node
    tell(fmt::format("drill {}: {} undone{}{}{}", options_.drill, fault_->name, because,
                     problem_.empty() ? "" : "; error: ", problem_),
         kAnnounceTimeout);
  }

  void tell(const std::string& text, Duration wait_limit) const {
    announce(common_, options_.drill, std::string(fault_->name), text, wait_limit);
  }

  cli::Common common_;
  InjectOptions options_;
  const Fault* fault_;
  std::unique_ptr<FaultInjector> injector_;
  Duration longest_;
  const agent::AgentConfig* config_;
  SystemClock clock_;
  Instant began_;
  Instant until_;
  std::string heard_;
  std::string problem_;
  bool going_ = false;
  bool ended_ = false;
  bool undone_ = false;
  bool gone_ = false;  // the drill command has exited
};

// Detaches from the command and its terminal, and becomes the OOM killer's last choice.
void stand_alone() {
  ::setsid();
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE}) std::signal(signal, SIG_IGN);
  const Fd score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  if (score.valid()) static_cast<void>(!::write(score.get(), "-1000", 5));
  ::fcntl(STDOUT_FILENO, F_SETFL, ::fcntl(STDOUT_FILENO, F_GETFL) | O_NONBLOCK);
}

}  // namespace

std::expected<Fd, std::string> open_lock(const std::string& run_dir) {
  const std::string path = run_dir + "/drill.lock";
  Fd fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!fd.valid()) return std::unexpected(errno_text(path));
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) == 0) return fd;
  const auto other = read_file(path, 256);
  return std::unexpected(fmt::format("drill {} is still running or being cleaned up; only one drill can run at a time",
                                     other && !other->empty() ? *other : std::string("(unknown)")));
}

std::expected<Fd, std::string> take_lock(const std::string& run_dir, const std::string& drill) {
  auto fd = open_lock(run_dir);
  if (!fd) return fd;
  if (::ftruncate(fd->get(), 0) != 0 || ::pwrite(fd->get(), drill.data(), drill.size(), 0) < 0) {
    return std::unexpected(errno_text(run_dir + "/drill.lock"));
  }
  return fd;
}

void announce(const cli::Common& common, const std::string& drill, const std::string& fault, const std::string& text,
              Duration wait_limit) {
  const SystemClock clock;
  const Instant until = clock.now() + wait_limit;
  control::v1::Request request;
  request.mutable_drill()->set_drill(drill);
  request.mutable_drill()->set_fault(fault);
  request.mutable_drill()->set_text(text);
  while (!cli::ask(common, request) && clock.now() < until) std::this_thread::sleep_for(milliseconds(200));
}

Exit inject(const cli::Common& common, const InjectOptions& options) {
  const Fault* fault = fault_named(options.fault);
  if (fault == nullptr) return refuse(fmt::format("unknown fault \"{}\"", options.fault));
  const auto config = agent::load_agent_config(common.config);
  const auto drills = agent::load_drill_config(common.config);
  if (!config) return refuse(config.error().lines().front());
  if (!drills) return refuse(drills.error().lines().front());
  const std::string node = config->pair.node.text();
  if (!options.observer && options.from != config->pair.partner.view()) {
    return refuse(fmt::format("this node is {}, whose partner is {} and not {}; correct drills.partner_command", node,
                              config->pair.partner.view(), options.from));
  }
  if (!options.observer && std::ranges::find(drills->allow, options.fault) == drills->allow.end()) {
    return refuse(fmt::format("{} does not allow {}; add it to drills.allow on that node", node, options.fault));
  }
  const InjectorContext place{.common = common, .config = *config, .drills = *drills};
  auto injector = options.observer ? injector_on_observer(*fault, place) : injector_on_partner(*fault, place);
  if (!injector) return refuse(fmt::format("{} cannot be injected on {}: {}", options.fault, node, injector.error()));
  Fd lock(options.lock_fd);
  if (options.lock_fd < 0) {
    auto taken = take_lock(config->pair.run_dir, options.drill);
    if (!taken) return refuse(fmt::format("{}: {}", node, taken.error()));
    lock = std::move(*taken);
  }
  const auto boot_id = ccm::load_boot_id(config->pair.boot_id_file);
  const Duration longest = std::min<Duration>(milliseconds(options.for_ms), drills->longest);
  const pid_t child = ::fork();
  if (child < 0) return refuse(errno_text("fork"));
  if (child == 0) {
    stand_alone();
    say({{"ready", true}, {"node", node}, {"boot_id", boot_id ? boot_id->text() : std::string()}});
    Guardian guardian(common, options, *fault, std::move(*injector), longest, *config);
    const Exit exit = guardian.run();
    ::_exit(static_cast<int>(exit));
  }
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? static_cast<Exit>(WEXITSTATUS(status)) : Exit::failed;
}

}  // namespace hapair::drills
