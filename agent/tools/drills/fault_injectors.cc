#include "agent/tools/drills/fault_injectors.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "agent/base/os/run_to_end.h"
#include "agent/daemon/resources/resource_call.h"
#include "agent/tools/drills/network_filter.h"
#include "agent/tools/drills/partner_power.h"
#include "agent/tools/drills/power_button.h"
#include "agent/tools/drills/power_device_injector.h"
#include "agent/tools/drills/recovery.h"
#include "agent/tools/drills/scarcity.h"
#include "agent/tools/drills/setting.h"
#include "agent/tools/drills/watchdog_injector.h"
#include "ccm/base/fd.h"
#include "ccm/base/unix_socket.h"
#include "ccm/fabric/shm/port_file.h"

namespace hapair::drills {
namespace {

using agent::ProcessResult;
using agent::ProcessSpec;

constexpr std::string_view kFirstPidNamespace = "pid:[4026531836]";  // PROC_PID_INIT_INO (include/linux/proc_ns.h)
constexpr Duration kSwitchOffTimeout = std::chrono::seconds(45);
constexpr Duration kSwitchOnTimeout = std::chrono::seconds(45);
constexpr Duration kHomeTimeout = std::chrono::seconds(45);  // a pool may still be moving to this node
constexpr Duration kProgramTimeout = std::chrono::seconds(30);

Done run_argv(std::vector<std::string> words, std::string input = "") {
  const std::string program = words.front();
  const ProcessResult result = agent::run_to_end({.argv = std::move(words),
                                                  .environment = agent::usual_environment(),
                                                  .input = std::move(input),
                                                  .timeout = kProgramTimeout});
  if (result.succeeded()) return {};
  return std::unexpected(fmt::format("{}: {}", program, agent::objection_of(result, program)));
}

// The process that listens on a control socket, according to the kernel.
std::expected<pid_t, std::string> listener_of(const std::string& path, int type, std::string_view program) {
  const Fd fd = unix_socket(type | SOCK_NONBLOCK);
  ucred peer{};
  socklen_t size = sizeof peer;
  const bool connected = fd.valid() && connect_unix(fd, path);
  if (!connected || ::getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 || peer.pid <= 0) {
    return std::unexpected(fmt::format("{} is not running on this node: nothing listens on {}", program, path));
  }
  return peer.pid;
}

// Sends a signal to hapaird or ccmd. A stop is undone with SIGCONT.
class SignalInjector final : public FaultInjector {
 public:
  SignalInjector(Fd process, int signal) : process_(std::move(process)), signal_(signal) {}
  Done inject() override { return send(signal_); }
  Done undo() override { return signal_ == SIGSTOP ? send(SIGCONT) : Done{}; }

 private:
  Done send(int signal) {
    // If systemd has replaced the process, the fault has ended too.
    if (::syscall(SYS_pidfd_send_signal, process_.get(), signal, nullptr, 0) == 0 || errno == ESRCH) return {};
    return std::unexpected(errno_text("sending signal " + std::to_string(signal)));
  }
  Fd process_;
  int signal_;
};

std::expected<std::unique_ptr<FaultInjector>, std::string> signal_injector(const Fault& fault,
                                                                           const InjectorContext& place) {
  const bool agent = fault.name.starts_with("agent");
  const auto pid = agent ? listener_of(place.config.control_socket(), SOCK_STREAM, "hapaird")
                         : listener_of(place.config.pair.ccm_socket(), SOCK_SEQPACKET, "ccmd");
  if (!pid) return std::unexpected(pid.error());
  Fd process(static_cast<int>(::syscall(SYS_pidfd_open, *pid, 0)));
  if (!process.valid()) return std::unexpected(errno_text(fmt::format("process {}", *pid)));
  return std::make_unique<SignalInjector>(std::move(process), fault.name.ends_with("kill") ? SIGKILL : SIGSTOP);
}

// Runs the operator's program.
class ProgramInjector final : public FaultInjector {
 public:
  explicit ProgramInjector(agent::DrillProgram program) : program_(std::move(program)) {}
  Done inject() override {
    due_ = true;
    return run_argv(program_.inject);
  }
  Done undo() override { return std::exchange(due_, false) ? run_argv(program_.undo) : Done{}; }

 private:
  agent::DrillProgram program_;
  bool due_ = false;
};

// A command that needs no undoing.
class CommandInjector final : public FaultInjector {
 public:
  explicit CommandInjector(std::vector<std::string> words) : words_(std::move(words)) {}
  Done inject() override { return run_argv(words_); }
  Done undo() override { return {}; }

 private:
  std::vector<std::string> words_;
};

// Calls a resource agent, with the resource's timeout.
class CallInjector final : public FaultInjector {
 public:
  explicit CallInjector(ProcessSpec spec) : spec_(std::move(spec)) {}
  Done inject() override {
    const ProcessResult result = agent::run_to_end(spec_);
    if (result.succeeded()) return {};
    return std::unexpected(agent::objection_of(result, spec_.argv.front()));
  }
  Done undo() override { return {}; }

 private:
  ProcessSpec spec_;
};

std::expected<std::unique_ptr<FaultInjector>, std::string> resource_injector(const agent::AgentConfig& config) {
  for (const agent::PoolConfig& pool : config.pools) {
    if (pool.home.view() != config.pair.node.view()) continue;
    const agent::ResourceConfig& resource = pool.resources.back();
    const std::string title = agent::title_of(pool, resource);
    if (resource.kind == agent::ResourceKind::reservation) {
      return std::unexpected(title + " is a reservation, and losing it would look like preemption by the partner");
    }
    if (resource.on_failure != agent::OnFailure::restart || resource.monitor_interval == Duration{}) {
      return std::unexpected(title + " would not be restarted; it needs on_failure restart and a monitor");
    }
    agent::ResourcePlaces places;
    places.ocf_root = config.places.ocf_root;
    places.daemon_program = config.places.daemon_program;
    places.run_dir = config.pair.run_dir;
    return std::make_unique<CallInjector>(
        agent::call_of(pool, resource, agent::ResourceAction::stop, Duration{}, places));
  }
  return std::unexpected(std::string("this node is not the home of any pool"));
}

std::expected<std::unique_ptr<FaultInjector>, std::string> reboot_injector() {
  if (std::filesystem::exists("/run/systemd/system")) {
    return std::make_unique<CommandInjector>(
        std::vector<std::string>{"/usr/bin/systemctl", "--no-ask-password", "reboot"});
  }
  const std::string reboot = agent::program_named("reboot");
  if (reboot.empty()) return std::unexpected(std::string("this node has neither systemd nor a reboot command"));
  return std::make_unique<CommandInjector>(std::vector<std::string>{reboot});
}

class PanicInjector final : public FaultInjector {
 public:
  Done inject() override {
    const Fd trigger(::open("/proc/sysrq-trigger", O_WRONLY | O_CLOEXEC));
    if (trigger.valid() && ::write(trigger.get(), "c", 1) == 1) return {};
    return std::unexpected(errno_text("/proc/sysrq-trigger"));
  }
  Done undo() override { return {}; }
};

// Adds nftables rules, and cuts shared-memory rails through their port files.
class FilterInjector final : public FaultInjector {
 public:
  FilterInjector(std::string nft, std::string rules, std::vector<ccm::PortFile> ports)
      : nft_(std::move(nft)), rules_(std::move(rules)), ports_(std::move(ports)) {}
  Done inject() override {
    due_ = true;
    for (ccm::PortFile& port : ports_) port.set_link(false);
    return rules_.empty() ? Done{} : run_argv({nft_, "-f", "-"}, rules_);
  }
  Done undo() override {
    if (!std::exchange(due_, false)) return {};
    for (ccm::PortFile& port : ports_) port.set_link(true);
    return rules_.empty() ? Done{} : run_argv({nft_, "-f", "-"}, fmt::format("delete table {}\n", kFilterTable));
  }

 private:
  std::string nft_;
  std::string rules_;
  std::vector<ccm::PortFile> ports_;
  bool due_ = false;
};

std::expected<std::unique_ptr<FaultInjector>, std::string> filter_injector(const Fault& fault,
                                                                           const ccm::PairConfig& pair) {
  const Cut cut = fault.name == "rail-cut"      ? Cut::first_rail
                  : fault.name == "rails-cut"   ? Cut::all_rails
                  : fault.name == "one-way-cut" ? Cut::first_network_in
                  : fault.name == "links-cut"   ? Cut::everything
                                                : Cut::some;
  const auto rules = filter_rules(pair, cut);
  if (!rules) return std::unexpected(rules.error());
  const std::string nft = agent::program_named("nft");
  if (nft.empty() && !rules->empty()) {
    return std::unexpected(std::string("nft is not installed (Debian package nftables)"));
  }
  std::vector<ccm::PortFile> ports;
  for (const ccm::RailConfig& rail : pair.rails) {
    if (cut == Cut::first_network_in || cut == Cut::some) break;
    if (rail.fabric == ccm::FabricKind::shm) {
      auto port = ccm::PortFile::open(rail.dir + "/" + pair.node.text() + ".port", false);
      if (!port) return std::unexpected(port.error());
      ports.push_back(std::move(*port));
    }
    if (cut == Cut::first_rail) break;
  }
  return std::make_unique<FilterInjector>(nft, *rules, std::move(ports));
}

// Switches the partner's power, and makes sure that it is on at the end.
class PowerInjector final : public FaultInjector {
 public:
  enum class Loss : std::uint8_t { none, off, off_and_on };
  PowerInjector(const InjectorContext& place, PartnerPower power, Loss loss)
      : common_(place.common), power_(std::move(power)), loss_(loss), off_time_(place.config.fencing.off_time) {}
  Done inject() override {
    due_ = true;
    if (loss_ == Loss::none) return {};
    control::v1::Request request;
    request.mutable_fence_test()->set_power_off_follows(true);
    std::ignore = cli::ask(common_, request);  // if this fails, hapaird only misses a timing of the device
    const Instant sent = SystemClock().now();
    if (Done done = power_.all("off"); !done) return done;
    wait_until_off(sent);
    if (loss_ == Loss::off) return {};
    std::this_thread::sleep_for(off_time_);  // a power supply would ride out a shorter cut
    return switch_on();
  }
  Done undo() override { return std::exchange(due_, false) ? switch_on() : Done{}; }

 private:
  // A BMC accepts the command some seconds before the power drops. Until then, switch_on() would find nothing to do.
  void wait_until_off(Instant sent) const {
    const auto is_pending = [this](const control::v1::FenceDeviceStatus& device) {
      return power_.in_first_level(device.name()) && device.reading() != "off";
    };
    control::v1::Request request;
    request.mutable_status();
    while (SystemClock().now() < sent + kSwitchOffTimeout) {
      const auto reply = cli::ask(common_, request);
      if (reply && (reply->status().last_fence().when_ns() > ns_of(sent) ||
                    std::ranges::none_of(reply->status().fence_health(), is_pending)))
        return;
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }

  Done switch_on() {
    const SystemClock clock;
    const Instant until = clock.now() + kSwitchOnTimeout;
    std::string silence;
    while (true) {
      const std::optional<Status> status = status_here(common_, silence);
      if (status && !may_be_fencing(*status)) break;
      // Switch the partner on even if hapaird does not answer.
      if (!status && clock.now() >= until - kSwitchOnTimeout + kSilenceTimeout) break;
      if (clock.now() >= until) return std::unexpected(std::string("fencing of the partner is still in progress"));
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    const auto done = power_.on_again(until - clock.now());
    return done ? Done{} : std::unexpected(done.error());
  }

  cli::Common common_;
  PartnerPower power_;
  Loss loss_;
  Duration off_time_;
  bool due_ = false;
};

// An operator's takeover and giveback.
class MoveInjector final : public FaultInjector {
 public:
  explicit MoveInjector(const InjectorContext& place)
      : common_(place.common), partner_(place.config.pair.partner.text()) {
    for (const agent::PoolConfig& pool : place.config.pools) {
      if (pool.home.view() == place.config.pair.partner.view()) pools_.push_back(pool.name.text());
    }
  }
  Done inject() override {
    due_ = true;
    control::v1::Request request;
    for (const std::string& pool : pools_) request.mutable_takeover()->add_pools(pool);
    return ask(request);
  }
  Done undo() override {
    return std::exchange(due_, false) ? send_pools_home(common_, partner_, kHomeTimeout) : Done{};
  }

 private:
  Done ask(const control::v1::Request& request) {
    const auto reply = cli::ask(common_, request);
    if (!reply) return std::unexpected(reply.error().text);
    if (!reply->command().accepted()) return std::unexpected("refused: " + reply->command().reason());
    return {};
  }
  cli::Common common_;
  std::string partner_;
  std::vector<std::string> pools_;
  bool due_ = false;
};

// Does nothing, for the node that does not inject the fault itself.
class NullInjector final : public FaultInjector {
 public:
  Done inject() override { return {}; }
  Done undo() override { return {}; }
};

}  // namespace

std::expected<std::unique_ptr<FaultInjector>, std::string> injector_on_partner(const Fault& fault,
                                                                               const InjectorContext& place) {
  if (fault.place == Place::nowhere) return std::unexpected(std::string("the node that runs the drill would fail too"));
  const auto program = std::ranges::find(place.drills.programs, fault.name, &agent::DrillProgram::fault);
  if (program != place.drills.programs.end()) return std::make_unique<ProgramInjector>(*program);
  if (!fault.built_in) {
    return std::unexpected(
        fmt::format("hapair cannot inject this fault itself; add a program to drills.programs: {{\"fault\": \"{}\", "
                    "\"inject\": [...], \"undo\": [...]}}",
                    fault.name));
  }
  // hapaird must not start again while a slow device may still cut the power.
  if (fault.name == "power-device" && place.drills.longest < std::chrono::minutes(2))
    return std::unexpected(std::string("it needs drills.longest_ms of at least 120000"));
  if (fault.name == "power-device") return hand_over_injector(place);
  if (fault.place == Place::observer && fault.pools == Pools::taken) return power_button_blocker();
  if (fault.place == Place::observer) return std::make_unique<NullInjector>();
  if (fault.name == "watchdog") return watchdog_injector(place);
  if (fault.name.starts_with("agent-") || fault.name.starts_with("ccmd-")) return signal_injector(fault, place);
  if (fault.name == "resource-fail") return resource_injector(place.config);
  if (fault.name == "reboot") return reboot_injector();
  const bool to_all = fault.name == "panic" || fault.name == "clock-jump" || fault.name == "memory-load";
  std::error_code ignored;
  if (to_all && std::filesystem::read_symlink("/proc/self/ns/pid", ignored) != kFirstPidNamespace) {
    return std::unexpected(std::string("this node is a container, so the fault would affect the whole host"));
  }
  if (fault.name == "panic") return std::make_unique<PanicInjector>();
  if (fault.name == "clock-jump") return clock_injector();
  if (fault.name == "cpu-load") return processor_injector();
  if (fault.name == "memory-load") return memory_injector();
  if (fault.name == "disk-full") return disk_injector(place.config.state_dir);
  if (fault.name == "storage-stall") return stall_injector(place.config.pair.ccm_socket());
  return filter_injector(fault, place.config.pair);
}

std::expected<std::unique_ptr<FaultInjector>, std::string> injector_on_observer(const Fault& fault,
                                                                                const InjectorContext& place) {
  if (fault.name == "planned") return std::make_unique<MoveInjector>(place);
  if (fault.name == "power-device") return power_device_injector(place);
  if (fault.pools != Pools::taken) return std::make_unique<NullInjector>();
  PartnerPower power(place.config.fencing);
  if (!power.reachable()) {
    return std::unexpected(std::string("fencing.devices has no device that can power the partner on again"));
  }
  // Find a dead device now, not when the partner must be switched on again.
  if (const auto answers = power.all("status"); !answers) {
    return std::unexpected("the fence device does not report the partner as on: " + answers.error());
  }
  using Loss = PowerInjector::Loss;
  const Loss loss = fault.name == "power-off" ? Loss::off : fault.name == "reset" ? Loss::off_and_on : Loss::none;
  return std::make_unique<PowerInjector>(place, std::move(power), loss);
}

}  // namespace hapair::drills
