#include "agent/types/smb/smb_server.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <optional>
#include <tuple>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/storage/mount_table.h"
#include "agent/types/files/hang_watch.h"
#include "agent/types/files/local_request.h"
#include "agent/types/files/mount_watch.h"
#include "agent/types/files/server_agent.h"
#include "agent/types/files/server_processes.h"
#include "agent/types/files/stable_hash.h"
#include "agent/types/files/state_folder.h"
#include "agent/types/smb/include_rules.h"
#include "agent/types/smb/included_shares.h"
#include "agent/types/smb/live_shares.h"
#include "agent/types/smb/samba_config.h"
#include "agent/types/smb/smb_include.h"
#include "agent/types/smb/smb_users.h"
#include "ccm/base/join.h"
#include "ccm/base/replace_file.h"

namespace hapair::files {
namespace {

constexpr const char* kSambaConfig = "/etc/samba/smb.conf";
constexpr const char* kNodeSettings = "/etc/samba/node.conf";
// The configuration that connected clients may still have. It exists only until they have been checked.
constexpr const char* kPreviousConfig = "/etc/samba/previous.conf";
constexpr const char* kStartedMark = "/run/hapair/started";

// Reading the table of sockets would take longer than the rest of a monitor.
bool smbd_listens() { return listens_locally(445); }

// Asks for a negotiation. If smbd is only slow, this waits until hapair ends the monitor.
bool smbd_hangs() {
  constexpr std::size_t kHeaderEnd = 4 + 64;
  constexpr std::size_t kRequestBytes = kHeaderEnd + 38;
  // The length, an SMB2 header, and a NEGOTIATE request with signing enabled and only the dialect 2.1 (MS-SMB2 2.2.3).
  std::string request(kRequestBytes, '\0');
  request.replace(3, 6, "\x66\xfeSMB\x40");
  request[kHeaderEnd] = '\x24';
  request[kHeaderEnd + 2] = request[kHeaderEnd + 4] = '\x01';
  request.replace(kRequestBytes - 2, 2, "\x10\x02");
  const HangWatch watch(parse_number<pid_t>(value_in("/run/samba/smbd.pid")).value_or(0));
  if (ask_local_port(445, request, static_cast<int>(kHangTime.count()))) return false;
  if (watch.hangs()) return true;
  ask_local_port(445, request, -1);
  return false;
}

// A domain controller that is down delays the start by a few seconds, and does not prevent it.
void start_winbind(Changes& changes) {
  constexpr int kTries = 10;
  changes.run({"winbindd", "--daemon"});
  for (int tries = 0; tries < kTries && changes.ok(); ++tries) {
    Child ping({"timeout", "5", "wbinfo", "--ping-dc"});
    if (ping.wait() || ping.exit_status() != 1) return;
    ::usleep(100'000);
  }
}

// A partial upgrade leaves smbd with libraries that do not fit. Loading them is slow, so the pools share a success,
// until a package changes.
std::string smbd_problem() {
  constexpr const char* kMark = "/run/hapair-smb.rehearsed";
  std::error_code missing;
  const auto tried = std::filesystem::last_write_time(kMark, missing);
  if (!missing && std::chrono::abs(std::chrono::file_clock::now() - tried) < std::chrono::seconds(45) &&
      std::filesystem::last_write_time("/var/lib/dpkg/status", missing) < tried)
    return {};
  if (const auto ran = Child({"smbd", "--version"}).wait(); !ran)
    return ran.error() + "; reinstall the packages samba and samba-libs";
  std::ignore = replace_entry(kMark, "\n", Durability::until_reboot);
  return {};
}

// Without /etc/mtab, Samba silently uses device numbers.
std::string persistent_handles_problem() {
  if (!Child({"testparm", "--suppress-prompt", "--parameter-name=persistent handles", "/dev/null"}).wait())
    return "this Samba has no persistent handles; install version 4.25 or later";
  return path_exists("/etc/mtab") ? "" : "persistent handles need /etc/mtab; link it to /proc/self/mounts";
}

// Samba keeps these in its lock folder, which is in memory. The other files there must not outlast the server.
void link_persistent_handles(const std::string& state, Changes& changes) {
  for (const std::string name : {"locking", "brlock", "smbXsrv_open_global"}) {
    const std::string file = "/" + name + "_persistent.tdb";
    changes.link(state + file, "/run/samba" + file);
  }
}

// Other file systems accept the option sync without flushing each write.
bool mounts_flush_writes(const std::string& directory) {
  bool found = false;
  for (const agent::MountEntry& mount : agent::read_mount_table()) {
    if (!lies_in(mount.point, directory) || mount.point.starts_with(directory + "/.hapair-smb")) continue;
    struct statvfs facts{};
    if ((mount.type != "xfs" && mount.type != "ext4") || ::statvfs(mount.point.c_str(), &facts) != 0 ||
        (facts.f_flag & ST_SYNCHRONOUS) == 0)
      return false;
    found = true;
  }
  return found;
}

class SambaServer final : public PoolServer {
 public:
  explicit SambaServer(const ServerContext& context)
      : context_(context), places_(context.places), realm_(context.settings("realm")) {}

  std::string parameter_problem() const override { return context_.settings("name").empty() ? "name is required" : ""; }

  std::string installation_problem() const override {
    if (!is_installed("smbd")) return "install the package samba";
    if (paths_matching("/usr/lib/*-linux-*/samba/vfs/syncops.so").empty())
      return "install the package samba-vfs-modules";
    if (realm_.empty()) return {};
    if (!is_installed("winbindd")) return "install the package winbind";
    const bool known = std::ranges::any_of(entries_of(content_of("/etc/nsswitch.conf")), [](const std::string& line) {
      return line.starts_with("passwd:") && line.contains("winbind");
    });
    return known ? "" : "install libnss-winbind, and add winbind to passwd and group in /etc/nsswitch.conf";
  }

  std::string start_problem() const override {
    if (std::string problem = smbd_problem(); !problem.empty()) return problem;
    if (std::string problem = has_persistent_handles() ? persistent_handles_problem() : ""; !problem.empty())
      return problem;
    const std::string path = context_.settings("include");
    const auto include = path.starts_with('/') ? read_include(path) : SmbInclude();
    return include ? "" : include.error();
  }

  DatasetSync dataset_sync() const override {
    return context_.settings("durable") == "false" ? DatasetSync::any : DatasetSync::always;
  }

  void publish() const override {
    const auto save = [](const std::string& file, const std::string& text) {
      if (content_of(file) != text) Changes().check(replace_file(file, text, Durability::until_reboot));
    };
    if (users_ && users_->complete) save(context_.namespaces.accounts_file(), users_->node_accounts);
    if (!is_applied_) return;
    save(included_shares_file(context_.settings("netns")), included_shares_text(included_shares_));
    save(refused_settings_file(context_.settings("netns")), joined(refused_settings_, "\n"));
  }

  // A domain member that has not joined yet starts without its daemons, so that it can be joined. The paths of Samba's
  // files and of the winbind socket are compiled in, so the node's are covered.
  OcfResult start() override {
    Changes changes;
    processes_.clear();
    const std::string name = in_lower_case(context_.settings("name"));
    changes.check(::sethostname(name.data(), name.size()), "set the host name");
    drop_foreign_mounts(places_, changes);
    mount_private_folders(places_, {}, changes);
    changes.make_folder("/run/samba");
    changes.make_folder(places_.memory + "/etc");
    changes.bind(places_.memory + "/etc", "/etc/samba");
    mount_state(places_, {"private"}, changes);
    if (changes.ok()) changes.check(::chmod((places_.state + "/private").c_str(), 0700), "protect Samba's secrets");
    if (has_persistent_handles()) link_persistent_handles(places_.state + "/private", changes);
    context_.names.use_relay(false, changes);
    if (!changes.ok()) return result_of(changes.problem());
    Changes accounts;  // the monitor reports its problem
    keep_accounts(accounts);
    write_node_settings(changes);
    const auto wanted = wanted_config();
    if (!wanted) return result_of(wanted.error());
    changes.check(replace_file(kSambaConfig, *wanted, Durability::until_reboot, 0644));
    if (changes.ok()) std::ignore = record_shares();  // the monitor tries again
    if (is_ready_to_serve()) start_daemons(changes);
    return result_of(changes.problem());
  }

  OcfResult update() override {
    if (!missing_daemon().empty()) return {OcfCode::not_running};
    Changes changes;
    context_.names.use_relay(processes_.contains(kRelayName), changes);
    const auto wanted = wanted_config();
    changes.check(wanted);
    if (changes.ok()) changes.fail(new_refusal(content_of(kSambaConfig), *wanted));
    if (changes.ok() && !has_applied(*wanted)) apply(*wanted, changes);
    if (changes.ok()) std::ignore = record_shares();
    return result_of(changes.problem());
  }

  OcfResult monitor() override {
    if (const std::string missing = missing_daemon(); !missing.empty()) return result_of(missing + " is not running");
    if (OcfResult renewed = follow_update(); !renewed.ok()) return renewed;
    if (const std::string address = path_exists(kStartedMark) ? address_without_listener(445) : ""; !address.empty())
      return result_of("smbd does not listen on " + address);
    // Before the steps that could wait for a lock of the hung server.
    if (path_exists(kStartedMark) && smbd_hangs()) return kill_hung("smbd");
    if (const auto winbind = processes_.find("winbindd"); winbind != processes_.end() && stays_stopped(winbind->second))
      return kill_hung("winbindd");
    Changes upkeep;
    confine_state(places_, upkeep);
    context_.names.use_relay(processes_.contains(kRelayName), upkeep);
    keep_accounts(upkeep);
    if (!record_users())
      upkeep.fail("the users cannot be checked, because pdbedit or smbstatus fails, or a user database is slow");
    Changes changes;
    const bool users_changed = write_node_settings(changes);
    if (users_changed) Changes().run({"net", "cache", "flush"});  // Samba remembers a user's old ID
    const auto wanted = wanted_config();
    if (!wanted) return {OcfCode::degraded, wanted.error()};
    if (users_changed || !has_applied(*wanted)) apply(*wanted, changes);
    if (!path_exists(kStartedMark)) {
      if (!is_ready_to_serve()) return {OcfCode::degraded, join_advice()};
      start_daemons(changes);
    }
    if (!changes.ok()) return result_of(changes.problem());
    upkeep.fail(include_problem_);
    upkeep.check(record_shares());
    for (const IncludedShare& share : included_shares_) {
      if (share.must_exist && !path_exists(share.folder))
        upkeep.fail("the share " + share.name + " is not served, because " + shown(share.folder) +
                    " is missing; restore or create that folder, or remove the share from the included file");
    }
    if (users_) upkeep.fail(users_->warning);
    return upkeep.ok() ? remarks_on(*wanted, places_,
                                    has_persistent_handles() ? "new passwords and open files will not survive a move"
                                                             : "new passwords will not survive a move")
                       : OcfResult{OcfCode::degraded, upkeep.problem()};
  }

  void stop(Changes& /*changes*/) override {
    if (path_exists(kStartedMark)) record_users();
  }

 private:
  [[nodiscard]] bool has_persistent_handles() const { return context_.settings("persistent_handles") == "true"; }

  void keep_accounts(Changes& changes) const {
    const auto restore = [](Changes& later) {
      serve_pool_accounts(NodeAccountFiles(), later);
      ServerNames::cover_resolv_conf(later);
    };
    if (!processes_.contains(kMountWatchName)) watch_mounts(restore, changes);
    serve_pool_accounts(node_files_, changes);
  }

  // A typo in the file must not fail a change of the other parameters, because that would restart a healthy server.
  // So the last text that Samba accepted stays in use, and the monitor reports the problem.
  [[nodiscard]] std::expected<SmbInclude, std::string> included() {
    const std::string path = context_.settings("include");
    if (!path.starts_with('/')) return SmbInclude();
    const std::string copy = "/etc/samba/accepted-" + stable_hash(path) + ".conf";
    auto include = read_include(path);
    if (include && content_of(copy) != include->text)
      std::ignore = replace_file(copy, include->text, Durability::until_reboot, 0600);
    if (include || !path_exists(copy)) return include;
    include_problem_ = include.error();
    return read_include(copy);
  }

  [[nodiscard]] std::string folder_file() const { return places_.state + "/folders"; }
  [[nodiscard]] KnownFolders known_folders() const { return split_trimmed(content_of(folder_file()), "\n"); }

  // Also finds the included shares and the refused settings.
  [[nodiscard]] std::expected<std::string, std::string> wanted_config() {
    const auto include = included();
    if (!include) return std::unexpected(include.error());
    const SmbServer server = parse_smb_server(context_.settings);
    refused_settings_ = refused_settings(server, places_.directory, include->text);
    std::ranges::copy(include->distrusted, std::back_inserter(refused_settings_));
    included_shares_ = included_shares(server, *include);
    for (IncludedShare& share : included_shares_) {
      std::error_code error;
      if (std::string real = std::filesystem::weakly_canonical(share.folder, error); !error && !share.folder.empty())
        share.folder = std::move(real);
    }
    return samba_config(
        [this, flushes = mounts_flush_writes(places_.directory)](std::string_view name) {
          if (name == kMountsFlush) return std::string(flushes ? "true" : "");
          return name == "directory" ? places_.directory : context_.settings(name);
        },
        *include, known_folders(), written_sections(content_of(kNodeSettings)).front().value("invalidusers"));
  }

  // Call once the server has wanted_config().
  [[nodiscard]] std::expected<void, std::string> record_shares() {
    is_applied_ = true;
    const std::string text =
        folder_record(places_.directory, parse_smb_server(context_.settings).shares, known_folders());
    if (text == content_of(folder_file())) return {};
    return replace_entry(folder_file(), text, Durability::on_disk);
  }

  [[nodiscard]] static bool has_applied(const std::string& wanted) {
    return wanted == content_of(kSambaConfig) && !path_exists(kPreviousConfig);
  }

  // If this is interrupted, the next monitor completes it.
  void apply(const std::string& wanted, Changes& changes) const {
    if (!path_exists(kPreviousConfig))
      changes.check(replace_file(kPreviousConfig, content_of(kSambaConfig), Durability::until_reboot, 0644));
    if (changes.ok()) changes.check(replace_file(kSambaConfig, wanted, Durability::until_reboot, 0644));
    if (path_exists(kStartedMark)) reload_samba(context_.settings, kPreviousConfig, kSambaConfig, changes);
    if (changes.ok()) ::unlink(kPreviousConfig);
  }

  // Returns whether they have changed. An empty list is written too, because a reload keeps a setting that is left out.
  bool write_node_settings(Changes& changes) {
    users_ = check_users();
    if (!users_->complete && path_exists(kNodeSettings)) return false;
    std::string text = "invalid users =";
    for (const std::string& name : users_->strangers) text += " \"" + name + "\"";
    // A new password that is only in memory would be lost, and the domain membership with it.
    text += is_state_in_memory() ? "\nmachine password timeout = 0\n" : "\n";
    if (text == content_of(kNodeSettings)) return false;
    changes.check(replace_file(kNodeSettings, text, Durability::until_reboot, 0644));
    return true;
  }

  [[nodiscard]] bool is_ready_to_serve() const {
    return realm_.empty() || content_of(places_.state + "/private/secrets.tdb").contains("SECRETS/MACHINE_PASSWORD");
  }

  [[nodiscard]] std::string join_advice() const {
    const std::string pool = context_.resource.substr(0, context_.resource.rfind('.'));
    return "nothing is served until it has joined " + realm_ + "; run: hapair pool exec " +
           (pool.empty() ? "POOL" : pool) + " -- net ads join -U Administrator";
  }

  void start_daemons(Changes& changes) const {
    if (!realm_.empty()) start_winbind(changes);
    changes.run({"smbd", "--daemon"});
    if (!changes.ok()) return;
    eventually([] { return smbd_listens() || !server_processes().contains("smbd"); });
    if (!smbd_listens()) changes.fail("smbd does not listen; see the journal");
    changes.write(kStartedMark, "");
  }

  std::string missing_daemon() {
    processes_ = server_processes();
    if (!path_exists(kSambaConfig) || !path_exists(std::string(kMarks) + "/resolv.conf")) return "smbd";
    if (!path_exists(kStartedMark)) return {};
    if (!smbd_listens()) return "smbd";
    return realm_.empty() || processes_.contains("winbindd") ? "" : "winbindd";
  }

  // After an update of Samba, the running smbd may be unable to load the modules for a new client. The new one starts
  // only once its libraries have been unpacked too.
  OcfResult follow_update() const {
    std::error_code ignored;
    const std::string process = "/proc/" + value_in("/run/samba/smbd.pid");
    if (!std::filesystem::read_symlink(process + "/exe", ignored).string().ends_with(" (deleted)")) return {};
    if (!installation_problem().empty() || !Child({"smbd", "--version"}).wait())
      return {OcfCode::degraded, "Samba is partly updated, so new clients may be refused; finish the update"};
    Changes changes;
    for (const char* program : {"bin/smbd", "bin/winbindd", "/libexec/samba/"}) {
      if (!end_processes_with_these_mounts(program)) changes.fail("the replaced smbd does not end");
    }
    for (const char* file : {"/run/samba/smbd.pid", "/run/samba/winbindd.pid"}) ::unlink(file);
    start_daemons(changes);
    if (!changes.ok()) return result_of(changes.problem());
    return {OcfCode::degraded, "Samba was updated, so the server has been restarted, and its clients reconnect"};
  }

  const ServerContext& context_;
  const ServerPlaces& places_;
  std::string realm_;
  NodeAccountFiles node_files_;
  std::multimap<std::string, pid_t> processes_;  // as missing_daemon() has found them
  std::optional<UserCheck> users_;
  std::vector<IncludedShare> included_shares_;
  std::vector<std::string> refused_settings_;
  std::string include_problem_;
  bool is_applied_ = false;  // the server has those shares
};

}  // namespace

OcfResult run_smb_action(const std::string& action, const Settings& settings, const std::string& resource) {
  const ServerContext context(settings, resource, {"smb", "", "/var/cache/samba", kSambaState});
  SambaServer server(context);
  return run_server_action(action, context, server);
}

}  // namespace hapair::files
