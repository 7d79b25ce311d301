// ccmd: the cluster connection manager of one node. See ccm/daemon/ccm.h for what it does; this file starts and ends
// it.
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "ccm/base/lock_file.h"
#include "ccm/base/notify.h"
#include "ccm/base/say.h"
#include "ccm/boot/adoption.h"
#include "ccm/boot/boot_plan.h"
#include "ccm/boot/confinement.h"
#include "ccm/boot/early_boot.h"
#include "ccm/boot/interconnect.h"
#include "ccm/config/pair_config.h"
#include "ccm/daemon/ccm.h"
#include "ccm/daemon/options.h"
#include "ccm/daemon/startup.h"
#include "ccm/daemon/watchdog_keeper.h"
#include "ccm/link/fabrics.h"
#include "ccm/link/rail_probe.h"
#include "ccm/ports/port_thread.h"
#include "ccm/version/version.h"
#include "ccm/watchdog/configured_watchdog.h"
#include "ccm/watchdog/fed_until_record.h"
#include "ccm/watchdog/sysrq.h"

namespace hapair::ccm {
namespace {

// No other file names this path, because a write to it resets the whole machine.
constexpr const char* kSysrqTrigger = "/proc/sysrq-trigger";

// The lock is held until the process ends. The error is an exit status.
std::expected<Fd, int> take_lock(const PairConfig& config) {
  if (::mkdir(config.run_dir.c_str(), 0755) != 0 && errno != EEXIST) {
    std::fprintf(stderr, "<3>ccmd: cannot create run_dir %s: %s\n", config.run_dir.c_str(), std::strerror(errno));
    return std::unexpected(1);
  }
  const std::string path = config.run_dir + "/ccmd.lock";
  Fd lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock.valid()) {
    std::fprintf(stderr, "<3>ccmd: %s: %s\n", path.c_str(), std::strerror(errno));
    return std::unexpected(1);
  }
  std::array<char, 32> text{};
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    (void)!::pread(lock.get(), text.data(), text.size() - 1, 0);
    std::fprintf(stderr,
                 "<3>ccmd: ccmd for node %s is already running as process %d and holds %s. To replace it, run: "
                 "systemctl restart ccmd\n",
                 config.node.text().c_str(), std::atoi(text.data()), path.c_str());
    return std::unexpected(kExitRunning);
  }
  const int n = std::snprintf(text.data(), text.size(), "%d\n", static_cast<int>(::getpid()));
  if (::ftruncate(lock.get(), 0) != 0 || ::pwrite(lock.get(), text.data(), static_cast<std::size_t>(n), 0) != n) {
    std::fprintf(stderr, "<4>ccmd: cannot write the process ID to %s: %s\n", path.c_str(), std::strerror(errno));
  }
  return lock;
}

// CPU or memory pressure must not make this node look dead to its partner.
void become_real_time() {
  if (::mlockall(MCL_CURRENT | MCL_FUTURE) != 0) {
    std::fprintf(stderr, "<5>ccmd: cannot lock its memory (%s); heartbeats may be late under memory pressure\n",
                 std::strerror(errno));
  }
  sched_param priority{};
  priority.sched_priority = 10;
  if (::sched_setscheduler(0, SCHED_FIFO, &priority) != 0) {
    std::fprintf(stderr, "<5>ccmd: no real-time priority (%s); heartbeats may be late under load\n",
                 std::strerror(errno));
  }
}

struct Loop {
  Fd epoll;
  Fd signals;

  static std::expected<Loop, std::string> make() {
    Loop loop;
    sigset_t set;
    ::sigemptyset(&set);
    ::sigaddset(&set, SIGTERM);
    ::sigaddset(&set, SIGINT);
    ::sigaddset(&set, SIGUSR1);  // sent by the adopting service
    ::sigprocmask(SIG_BLOCK, &set, nullptr);
    ::signal(SIGPIPE, SIG_IGN);
    loop.epoll = Fd(::epoll_create1(EPOLL_CLOEXEC));
    loop.signals = Fd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
    if (!loop.epoll.valid() || !loop.signals.valid()) {
      return std::unexpected(errno_text("epoll or signalfd"));
    }
    loop.watch(loop.signals.get());
    return loop;
  }
  void watch(int fd) const {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    (void)::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, fd, &event);
  }
  // Waits for an event, for at most `until`. The timeout pauses during a suspend, which delays the loop by less than
  // one heartbeat. A timerfd would avoid that, but needs three system calls instead of one, 100 times a second.
  int wait(std::span<epoll_event> events, Duration until) const {
    const std::int64_t ns = std::max<std::int64_t>(until.count(), 0);
    const timespec left{ns / 1'000'000'000, ns % 1'000'000'000};
    return ::epoll_pwait2(epoll.get(), events.data(), static_cast<int>(events.size()), &left, nullptr);
  }
};

// Moves an early ccmd to the real root when it is adopted, or is given a phase after `early`. `config` is its
// configuration file in the initramfs, which is deleted at the switch of roots. When that file disappears, the phase
// becomes `root` even without adoption, because the partner takes `early` as proof that nothing else runs here.
class RootSwitch {
 public:
  RootSwitch(std::string run_dir, std::string config) : run_dir_(std::move(run_dir)), config_(std::move(config)) {}

  void follow() {
    if (std::exchange(followed_, true)) return;
    if (auto there = root_.follow(); !there) {
      say(4, "ccmd cannot leave the initramfs root (" + there.error() +
                 "), so it will not find new devices; restart ccmd when the system is up");
    }
  }
  void look(Ccm& ccm, Instant now) {
    if (followed_) return;
    const BootPhase phase = ccm.phase();
    if (phase == BootPhase::early && now >= next_poll_) {
      next_poll_ = now + kPollInterval;
      left_ = ::access(config_.c_str(), F_OK) != 0;
      if (left_) (void)ccm.set_phase(BootPhase::root);
      return;
    }
    const bool here = phase == BootPhase::early || phase == BootPhase::unknown || phase == BootPhase::panicked;
    if (!here && !(left_ && phase == BootPhase::root)) follow();
  }
  // Carries out the request of the adopting service.
  void be_adopted(Ccm& ccm, ServiceNotifier& notifier) {
    follow();
    const auto adoption = read_adoption(run_dir_);
    if (!adoption) return;
    take_standard_error(adoption->adopter);
    if (const auto confined = confine_like(adoption->adopter); !confined) {
      say(4, "ccmd cannot apply the restrictions of its service (" + confined.error() + "); run: hapair restart");
    }
    notifier = ServiceNotifier::at(adoption->notify_socket, adoption->watchdog_us);
    notifier.watchdog();
    if (ccm.phase() != adoption->phase) (void)ccm.set_phase(adoption->phase);
    remove_adoption(run_dir_);
  }

 private:
  static constexpr Duration kPollInterval = std::chrono::milliseconds(200);

  std::string run_dir_;
  std::string config_;
  RealRoot root_;
  Instant next_poll_;
  bool followed_ = false;
  bool left_ = false;  // the initramfs is gone, without an adoption or a new phase
};

enum class Signal : std::uint8_t { end, adopt };

Signal read_signal(const Fd& signals) {
  signalfd_siginfo info{};
  const bool whole = ::read(signals.get(), &info, sizeof info) == static_cast<ssize_t>(sizeof info);
  return whole && info.ssi_signo == SIGUSR1 ? Signal::adopt : Signal::end;
}

struct Around {
  std::span<Fabric* const> fabrics;
  const PortThread* ports = nullptr;
  const Clock* clock = nullptr;
  std::optional<RootSwitch>* way = nullptr;
};

void run(const Loop& loop, Ccm& ccm, const Around& around, ServiceNotifier& notifier) {
  loop.watch(around.ports->update_fd());
  for (const Fabric* fabric : around.fabrics) {
    if (fabric->poll_fd() >= 0) loop.watch(fabric->poll_fd());
  }
  std::optional<RootSwitch>& way = *around.way;
  Instant next_watchdog = around.clock->now();
  std::array<epoll_event, 16> events{};
  while (true) {
    const Instant now = around.clock->now();
    const Instant next = ccm.turn(now);
    if (const auto interval = notifier.watchdog_interval(); interval && now >= next_watchdog) {
      notifier.watchdog();
      next_watchdog = now + *interval;
    }
    if (way) way->look(ccm, now);
    const int count = loop.wait(events, next - around.clock->now());
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = events[static_cast<std::size_t>(i)];
      const int fd = event.data.fd;
      if (fd == loop.signals.get()) {
        if (read_signal(loop.signals) == Signal::end) return;
        if (way) way->be_adopted(ccm, notifier);
        continue;
      }
      if (fd == around.ports->update_fd()) around.ports->acknowledge_updates();  // before the next turn reads the queue
      ccm.woken_by(fd, around.clock->now());
      ccm.clients().handle(fd, event.events);
    }
  }
}

int failed(const std::string& what) {
  say(3, "ccmd: " + what);
  return 1;
}

std::vector<Network> networks_of(const CcmIdentity& identity) {
  const PairConfig& config = identity.config;
  std::vector<Network> networks;
  for (std::size_t i = 0; i < config.networks.size(); ++i) {
    const BeatIdentity own{.pair = config.pair,
                           .node = config.node,
                           .partner = config.partner,
                           .incarnation = identity.incarnation,
                           .boot_id = identity.boot_id,
                           .network = static_cast<std::uint8_t>(i),
                           .pace = config.networks[i].pace};
    networks.emplace_back(config.networks[i], own, identity.keys, config.pace);
  }
  return networks;
}

Incarnation draw_incarnation(Random& random) {
  std::uint64_t incarnation = 0;
  while (incarnation == 0) {
    random.fill(std::as_writable_bytes(std::span(&incarnation, 1)));
    incarnation >>= 1;  // 63 bits, so that it fits other tools' signed integers
  }
  return Incarnation(incarnation);
}

PhaseRecord phase_record(const Options& options, const CcmIdentity& identity, Instant now) {
  PhaseRecord phase(identity.config.run_dir + "/phase", identity.boot_id, options.phase, now);
  const bool goes_on = options.adopt && options.phase != BootPhase::unknown && phase.allows(options.phase);
  if (auto kept = phase.set(goes_on ? options.phase : phase.phase(), now); !kept) {
    say(4, "ccmd: cannot save the boot phase for a restart: " + kept.error());
  }
  return phase;
}

// Owns the watchdog keeper, its record and the device.
class NodeWatchdog {
 public:
  NodeWatchdog(const CcmIdentity& identity, const Clock& clock) {
    const std::optional<WatchdogConfig>& configured = identity.config.watchdog;
    auto record = FedUntilRecord::open(identity.config.run_dir + "/fed-until", identity.boot_id);
    if (!record && configured) {
      say(4, "ccmd: cannot save the watchdog deadlines for a restart: " + record.error());
    }
    const bool kept = record.has_value();
    if (kept) record_.emplace(std::move(*record));
    RunningWatchdog& running = kept ? record_->running() : own_running_;
    const auto held = watchdog_to_hold(configured, running);
    if (held && held != configured) {
      say(4, "ccmd: ccm.watchdog changed while " + held->device +
                 " is running, so the previous settings stay active. The change applies at the next boot, or after a "
                 "restart of ccmd while no lease is in use and the driver allows a stop");
    }
    device_.emplace(held ? held->device : std::string());
    // Compare the values, because another path can hold a copy or a mount of the kernel's boot ID.
    const auto kernels = load_boot_id(kKernelsBootId);
    const WatchdogPreconditions ground{.kept = kept, .kernels_boot_id = kernels && *kernels == identity.boot_id};
    keeper_.emplace(held, identity.config.pace, *device_, kept ? record_->table() : FedUntilTable(own_table_), running,
                    ground, clock);
  }
  NodeWatchdog(const NodeWatchdog&) = delete;
  NodeWatchdog& operator=(const NodeWatchdog&) = delete;
  WatchdogKeeper& keeper() { return *keeper_; }

 private:
  std::optional<ConfiguredWatchdog> device_;
  std::array<FedUntilEntry, kMaxClients> own_table_{};
  RunningWatchdog own_running_{};
  std::optional<FedUntilRecord> record_;
  std::optional<WatchdogKeeper> keeper_;
};

// Runs the daemon, once it is certain that this process is the node's ccmd.
int serve(const Options& options, Startup& startup, Random& random, EarlyDaemon* daemon) {
  CcmIdentity& identity = startup.identity;
  const PairConfig& config = identity.config;
  auto lock = take_lock(config);
  if (!lock) return lock.error();
  save_accepted_config(options, startup);
  std::optional<RootSwitch> way;
  if (options.early) {
    way.emplace(config.run_dir, options.config);
    startup.note.pid = ::getpid();
    if (auto kept = write_early_boot_note(config.run_dir, startup.note); !kept) {
      say(4, "ccmd: ccmd.service will not be able to adopt this process: " + kept.error());
    }
  }
  const SystemClock clock;
  identity.incarnation = draw_incarnation(random);
  auto fabrics = open_fabrics(config, options.trace);
  if (!fabrics) return failed("the interconnect cannot be used: " + fabrics.error());
  auto port_fabrics = open_port_fabrics(config);
  if (!port_fabrics) return failed("cannot set up ports: " + port_fabrics.error());
  std::vector<Fabric*> rails;
  for (const auto& fabric : *fabrics) rails.push_back(fabric.get());
  auto loop = Loop::make();
  if (!loop) return failed(loop.error());
  // Start the port thread now, so that it does not inherit the real-time priority that this thread takes below.
  PortThread ports(std::move(*port_fabrics), clock);
  if (auto started = ports.start(); !started) return failed("cannot set up ports: " + started.error());
  NodeWatchdog watchdog(identity, clock);
  const SysrqTrigger sysrq(kSysrqTrigger, "/proc/self/ns/pid");
  auto ccm = std::make_unique<Ccm>(identity, rails, networks_of(identity), ports, watchdog.keeper(), sysrq, random,
                                   phase_record(options, identity, clock.now()), clock);
  if (auto opened = ccm->open(loop->epoll.get()); !opened)
    return failed("cannot accept local consumers: " + opened.error());
  become_real_time();
  ServiceNotifier notifier = ServiceNotifier::from_environment();
  std::string named;
  for (const RailConfig& rail : config.rails) named += " " + rail.name.text();
  for (const NetworkConfig& network : config.networks) named += ", " + network.title();
  say(5, "ccmd " + full_version() + " on node " + config.node.text() + ", pair " + config.pair.text() +
             ": incarnation " + std::to_string(identity.incarnation.value()) + ", boot ID " + identity.boot_id.text() +
             ", rails" + named);
  notifier.ready("listening on " + config.ccm_socket());
  if (daemon != nullptr) daemon->started();
  run(*loop, *ccm, {rails, &ports, &clock, &way}, notifier);
  notifier.stopping();
  ccm->end_watchdog();
  ccm->withdraw();
  ports.stop();  // consumers reuse their buffers once their sockets close
  say(5, "ccmd stopped on request");
  return 0;
}

// Records why the early ccmd cannot run, so that the booted system can report it.
void leave_note_without_config(const EarlyBootNote& note) {
  const std::string run_dir = "/run/hapair";
  (void)::mkdir(run_dir.c_str(), 0755);
  (void)write_early_boot_note(run_dir, note);
}

// Brings up the existing interfaces before the daemon starts. The parent process then waits for the missing interfaces,
// and updates the problems in the EarlyBootNote.
EarlyDaemon begin_early(const Options& options, Startup& startup) {
  const PairConfig& config = startup.identity.config;
  Interconnect interconnect(config.rails);
  interconnect.bring_up();
  const std::vector<std::string> before = startup.note.problems;
  const auto with_interconnect = [&] {
    std::vector<std::string> all = before;
    for (std::string& problem : interconnect.problems()) all.push_back(std::move(problem));
    return all;
  };
  startup.note.problems = with_interconnect();
  return EarlyDaemon::become([&] {
    // The configuration file is deleted at the switch of roots.
    const auto in_initramfs = [&] { return ::access(options.config.c_str(), F_OK) == 0; };
    interconnect.wait_for_rest(in_initramfs);
    auto note = read_early_boot_note(config.run_dir);
    if (!note || !in_initramfs()) return;
    note->problems = with_interconnect();
    (void)write_early_boot_note(config.run_dir, *note);
  });
}

int start(const Options& options, char** argv) {
  if (!start_crypto()) {
    std::fputs("<3>ccmd: cannot get random data; exiting\n", stderr);
    return 1;
  }
  SystemRandom random;
  Startup startup = load_startup(options, random);
  for (const std::string& line : startup.note.problems) say(3, "ccmd: " + line);
  if (!startup.usable) {
    if (options.early) leave_note_without_config(startup.note);
    return kExitConfig;
  }
  if (options.check) {
    std::printf("%s: ccmd's settings are ok\n", options.config.c_str());
    return 0;
  }
  if (options.boot_plan) {
    std::fputs(boot_plan(options.config, startup.identity.config).c_str(), stdout);
    if (startup.shared_file) std::printf("node %s\n", startup.identity.config.node.text().c_str());
    return 0;
  }
  if (options.probe_rails) {
    std::fputs(probe_rails(startup.identity.config).c_str(), stdout);
    return 0;
  }
  if (options.adopt && adopt(startup.identity.config, startup.note, options.phase) == Adopted::yes) {
    save_accepted_config(options, startup);
    return 0;
  }
  std::optional<EarlyDaemon> daemon;
  if (options.early) daemon = begin_early(options, startup);
  if (options.early || options.adopt) mark_as_storage_daemon(argv);
  return serve(options, startup, random, daemon ? &*daemon : nullptr);
}

}  // namespace
}  // namespace hapair::ccm

int main(int argc, char** argv) {
  hapair::ccm::Options options;
  if (const auto status = hapair::ccm::parse_arguments(argc, argv, options)) return *status;
  return hapair::ccm::start(options, argv);
}
