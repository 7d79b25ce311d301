#include "agent/types/nfs/nfs_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/mount.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstring>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/hang_watch.h"
#include "agent/types/files/local_request.h"
#include "agent/types/files/mount_watch.h"
#include "agent/types/files/server_agent.h"
#include "agent/types/files/server_processes.h"
#include "agent/types/files/state_folder.h"
#include "agent/types/nfs/client_records.h"
#include "agent/types/nfs/export_table.h"
#include "agent/types/nfs/grace_period.h"
#include "agent/types/nfs/live_exports.h"
#include "agent/types/nfs/lock_holders.h"
#include "agent/types/nfs/nfs_versions.h"
#include "agent/types/nfs/unchecked_folders.h"
#include "ccm/base/replace_file.h"

namespace hapair::files {
namespace {

constexpr const char* kPipes = "/run/rpc_pipefs";
constexpr const char* kClientRecordPipe = "/run/rpc_pipefs/nfsd/cld";  // exists only while nfsd runs
constexpr const char* kNoStatdUser = "this node has no user statd; reinstall the package nfs-common";
constexpr const char* kNfsdThreads = "/proc/fs/nfsd/threads";
constexpr std::array kDaemons{"rpcbind", "rpc.statd", "rpc.mountd", "nfsdcld"};
// An NFSv4 client that is silent for so long has left. Until then it keeps the locks that nobody else wants.
constexpr std::chrono::minutes kLongestAbsence(15);

// A call without credentials, with its record mark (RFC 5531). `words` are the program, its version, the procedure,
// four zeros and the arguments.
std::string rpc_call(std::vector<std::uint32_t> words) {
  constexpr std::uint32_t kLastFragment = 0x80000000;
  words.insert(words.begin(), {0, 1, 0, 2});
  words.front() = kLastFragment | static_cast<std::uint32_t>(4 * (words.size() - 1));
  for (std::uint32_t& word : words) word = htonl(word);
  return {reinterpret_cast<const char*>(words.data()), 4 * words.size()};
}

bool mountd_hangs() {
  constexpr std::uint16_t kPortMapperPort = 111;
  constexpr std::uint32_t kPortMapper = 100000;
  constexpr std::uint32_t kGetPort = 3;
  constexpr std::uint32_t kMountd = 100005;
  constexpr int kTimeoutMs = 10'000;
  const auto found = ask_local_port(
      kPortMapperPort, rpc_call({kPortMapper, 2, kGetPort, 0, 0, 0, 0, kMountd, 3, IPPROTO_TCP, 0}), kTimeoutMs);
  if (!found) return true;
  std::uint16_t port = 0;
  if (found->size() >= sizeof port) std::memcpy(&port, &(*found)[found->size() - sizeof port], sizeof port);
  return port != 0 && !ask_local_port(ntohs(port), rpc_call({kMountd, 3, 0, 0, 0, 0, 0}), kTimeoutMs);
}

// Reading the number of threads would wait for any other pool's nfsd that starts or stops.
bool nfsd_runs() { return path_exists(kClientRecordPipe) || parse_number<int>(value_in(kNfsdThreads)) > 0; }

bool nfsdcld_listens() {
  const auto processes = server_processes();
  const auto daemon = processes.find("nfsdcld");
  return daemon != processes.end() &&
         std::ranges::any_of(paths_matching("/proc/" + std::to_string(daemon->second) + "/fdinfo/*"),
                             [](const std::string& path) { return content_of(path).contains("\ninotify"); });
}

// The nodes may number this user differently.
void give_to_statd(const std::string& folder, Changes& changes) {
  const passwd* user = ::getpwnam("statd");
  if (user == nullptr) return changes.fail(kNoStatdUser);
  std::vector<std::string> paths = paths_matching(folder + "/*");
  std::ranges::move(paths_matching(folder + "/*/*"), std::back_inserter(paths));
  paths.push_back(folder);
  for (const std::string& path : paths)
    changes.check(::lchown(path.c_str(), user->pw_uid, static_cast<gid_t>(-1)), "change the owner of " + path);
}

class NfsServer final : public PoolServer {
 public:
  explicit NfsServer(const ServerContext& context) : context_(context), places_(context.places) {}

  std::string parameter_problem() const override {
    const Settings& settings = context_.settings;
    const bool complete = !settings("ip").empty() && !(settings("clients") + settings("exports")).empty();
    if (const auto versions = parse_nfs_versions(settings("versions")); !versions)
      return "versions: " + versions.error();
    return complete ? "" : "ip, and clients or exports, are required";
  }

  std::string installation_problem() const override {
    const bool installed = is_installed("rpc.nfsd") && is_installed("nfsdcld") && is_installed("rpcbind");
    return installed ? "" : "install the package nfs-kernel-server";
  }

  std::string start_problem() const override {
    for (const std::string program : {"rpc.statd", "rpc.mountd", "sm-notify"}) {
      if (!is_installed(program))
        return program + " is missing; reinstall the packages nfs-common and nfs-kernel-server";
    }
    if (::getpwnam("statd") == nullptr) return kNoStatdUser;
    if (!path_exists("/sys/module/nfsd")) std::ignore = Child({"modprobe", "nfsd"}).wait();
    return path_exists("/sys/module/nfsd")
               ? ""
               : "this kernel has no NFS server (module nfsd); use Debian's kernel, and let it load that module";
  }

  // A folder or name that is missing now does not keep the other exports from starting. The monitor reports it.
  OcfResult start() override {
    if (OcfResult ready = result_of(start_problem(), OcfCode::not_installed); !ready.ok()) return ready;
    Changes changes;
    prepare_namespace(changes);
    const std::string statd = places_.state + "/statd";
    const bool has_lock_holders = changes.ok() && queue_lock_notices(statd, context_.settings("ip"), changes);
    if (changes.ok()) give_to_statd(statd, changes);
    if (!changes.ok()) return result_of(changes.problem());
    unchecked_folders(places_.state, context_.settings);
    set_short_lease(places_.state, changes);
    Child rpcbind({"rpcbind"});
    Child nfsdcld({"nfsdcld", "--pipefsdir", kPipes, "--storagedir", places_.state + "/nfsdcld"});
    export_at_start(changes);
    changes.wait(rpcbind);
    changes.wait(nfsdcld);
    // Before statd reads the list. sm-notify repeats its messages until the address is up.
    if (has_lock_holders) {
      changes.run({"sm-notify", "-f", "-P", statd});
      changes.check(::fsync(Fd(::open(statd.c_str(), O_RDONLY | O_CLOEXEC)).get()), "flush " + statd);
    }
    if (!changes.ok()) return result_of(changes.problem());
    Child monitor({"rpc.statd", "--no-notify", "--state-directory-path", statd});
    Child mountd({"rpc.mountd"});
    if (!eventually(nfsdcld_listens)) changes.fail("nfsdcld did not start; see the journal");
    changes.run(nfsd_command(context_.settings("versions")));
    changes.wait(monitor);
    changes.wait(mountd);
    if (changes.ok() && !has_lock_holders) Changes().write("/proc/fs/lockd/nlm_end_grace", "Y\n");
    return result_of(changes.problem());
  }

  // A server that an earlier release has started gets its relay and its list of exports here.
  OcfResult update() override {
    if (!missing_daemon().empty()) return {OcfCode::not_running};
    Changes changes;
    changes.make_folder(kMarks);
    changes.make_folder(places_.state + "/names");
    keep_up(changes);
    if (!changes.ok()) return result_of(changes.problem());
    const std::string wanted = wanted_exports();
    if (is_applied(wanted)) return {};
    const std::string refusal = new_refusal(applied_exports(), wanted);
    return result_of(refusal.empty() ? apply_exports(places_, wanted) : refusal);
  }

  OcfResult monitor() override {
    if (const std::string missing = missing_daemon(); !missing.empty()) return result_of(missing + " is not running");
    for (const char* name : kDaemons) {
      if (stays_stopped(processes_.find(name)->second)) return kill_hung(name);
    }
    follow_grace_period(places_.state);
    std::string wanted;
    if (!applied_exports().empty()) {
      Changes changes;
      keep_up(changes);
      changes.check(keep_client_records(kLongestAbsence));
      record_snapshots();
      wanted = wanted_exports();
      const bool refused_a_client = ::unlink((std::string(kMarks) + "/unanswered").c_str()) == 0;
      if (!is_applied(wanted) || refused_a_client || !live_export_difference(places_).empty())
        changes.fail(apply_exports(places_, wanted));
      if (!changes.ok()) return {OcfCode::degraded, changes.problem()};
    }
    // Only a warning, because mountd also waits for slow user databases.
    if (mountd_hangs())
      return {OcfCode::degraded,
              "rpc.mountd does not answer, so new clients hang; check the user databases, or restart this resource"};
    if (!path_exists(kClientRecordPipe))
      return {OcfCode::degraded,
              "nfsd does not record its clients, so NFSv4 locks will not survive a move; see nfsdcld in the journal"};
    return remarks_on(wanted, places_, "new locks will not survive a move");
  }

  void stop(Changes& changes) override {
    record_snapshots();
    // First, or lockd would make statd forget the clients that the next owner must notify.
    if (!end_processes({"rpc.statd", "sm-notify"})) return changes.fail("rpc.statd does not end");
    // Without these mounts, /proc/fs/nfsd is that of the node's own NFS server.
    const bool has_own_nfsd = path_exists(std::string(kPipes) + "/nfsd") && path_exists(places_.state);
    // While nfsd is down, unlock_filesystem can crash Linux 6.9 to 6.12.65.
    if (has_own_nfsd && nfsd_runs()) {
      follow_grace_period(places_.state);
      if (server_processes().contains("nfsdcld"))
        std::ignore = keep_client_records(has_short_lease() ? kLongestAbsence : std::chrono::minutes(0));
      // Before nfsd stops: Linux 6.1 keeps a client that still has NFSv3 locks, and would not monitor it again.
      for (const std::string& point : pool_mounts(places_))
        Changes().write("/proc/fs/nfsd/unlock_filesystem", point + "\n");
    }
    if (has_own_nfsd) changes.write(kNfsdThreads, "0\n");
    if (!changes.ok()) return;
    if (!end_processes({"rpc.mountd", "nfsdcld", "rpcbind"})) return changes.fail("an NFS daemon does not end");
    flush_export_caches();
    const std::string cover = places_.directory + "/" + places_.state_name();
    eventually([&cover] { return !is_mount_point(cover) || ::umount2(cover.c_str(), UMOUNT_NOFOLLOW) == 0; });
  }

 private:
  void prepare_namespace(Changes& changes) const {
    // NFSv4 clients reclaim locks only from a server of the same name.
    const std::string ip = context_.settings("ip");
    changes.check(::sethostname(ip.data(), ip.size()), "set the host name");
    drop_foreign_mounts(places_, changes);
    mount_private_folders(places_, {"samba"}, changes);
    for (const char* folder : {"/run/rpcbind", kPipes}) changes.make_folder(folder);
    for (const char* table : {"/etab", "/rmtab"}) changes.write(places_.memory + table, "");
    changes.mount("nfsd", "/proc/fs/nfsd");
    changes.mount("rpc_pipefs", kPipes);
    mount_state(places_, {"nfsdcld", "statd/sm", "statd/sm.bak"}, changes);
    context_.names.use_relay(false, changes);
    watch_mounts(ServerNames::cover_resolv_conf, changes);
  }

  void export_at_start(Changes& changes) const {
    const std::string wanted = wanted_exports();
    if (!("\n" + wanted).contains("\n/")) changes.fail(remark_in(wanted, "refused"));
    if (!changes.ok()) return;
    const std::string problem = apply_exports(places_, wanted);
    if (content_of(places_.memory + "/etab").empty()) changes.fail(problem);
    mount_snapshots();
  }

  void keep_up(Changes& changes) const {
    confine_state(places_, changes);
    context_.names.use_relay(processes_.contains(kRelayName), changes);
    if (!processes_.contains(kMountWatchName)) watch_mounts(ServerNames::cover_resolv_conf, changes);
  }

  [[nodiscard]] std::string wanted_exports() const {
    return exports_file(resolve_exports(context_.settings, unchecked_folders(places_.state, context_.settings)));
  }
  static bool is_applied(const std::string& wanted) {
    const std::string applied = applied_exports();
    return !applied.empty() && trimmed(applied) == trimmed(wanted);
  }

  [[nodiscard]] std::expected<void, std::string> keep_client_records(std::chrono::seconds longest_absence) const {
    forget_pending_holders(places_.state + "/statd");
    forget_expired_clients(read_nfs_clients(), longest_absence);
    return record_4_0_clients(read_nfs_clients(), places_.state + "/nfsdcld/main.sqlite");
  }

  std::string missing_daemon() {
    processes_ = server_processes();
    for (const char* name : kDaemons) {
      if (!processes_.contains(name)) return name;
    }
    return nfsd_runs() ? "" : "nfsd";
  }

  [[nodiscard]] bool is_snapshot(const std::string& point) const {
    return lies_in(point, places_.directory) && point.contains("/.zfs/snapshot/") && !point.contains("/../");
  }

  // File handles in a ZFS snapshot are valid only while it is mounted, so the next owner mounts the same ones.
  void record_snapshots() const {
    if (!path_exists("/proc/spl")) return;
    std::string points;
    for (const std::string& point : pool_mounts(places_)) points += is_snapshot(point) ? point + "\n" : "";
    const std::string file = places_.state + "/snapshots";
    if (points == content_of(file) || !is_mount_point(places_.state)) return;
    Changes().check(replace_entry(file, points, Durability::on_disk));
  }

  void mount_snapshots() const {
    constexpr std::size_t kMostSnapshots = 20;
    const std::vector<std::string> points = split_trimmed(content_of(places_.state + "/snapshots"), "\n");
    for (std::size_t i = 0; i < std::min(points.size(), kMostSnapshots); ++i) {
      if (is_snapshot(points[i])) path_exists(points[i] + "/.");
    }
  }

  const ServerContext& context_;
  const ServerPlaces& places_;
  std::multimap<std::string, pid_t> processes_;  // as missing_daemon() has found them
};

}  // namespace

OcfResult run_nfs_action(const std::string& action, const Settings& settings, const std::string& resource) {
  const ServerContext context(settings, resource, {"nfs", "", "/var/lib/nfs", "/var/lib/nfs/pool"});
  NfsServer server(context);
  return run_server_action(action, context, server);
}

}  // namespace hapair::files
