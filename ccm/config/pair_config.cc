#include "ccm/config/pair_config.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "ccm/base/core_dumps.h"
#include "ccm/base/fd.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::ccm {
namespace {

template <class NameType>
NameType read_name(ConfigObject& root, std::string_view key) {
  const std::string text = root.text(key, std::nullopt);
  const auto name = NameType::parse(text);
  if (!name && !text.empty()) {
    root.problems().add(root.path(key), described_name(text),
                        "1 to 31 letters, digits, '-', '_' or '.', beginning with a letter or digit");
  }
  return name.value_or(NameType{});
}

std::string in_quotes(const std::string& text) { return '"' + text + '"'; }

void require_absolute(ConfigObject& object, std::string_view key, const std::string& path) {
  if (!path.empty() && path.front() != '/') {
    object.problems().add(object.path(key), "\"" + path + "\"", "an absolute path");
  }
}

}  // namespace

namespace {

// Reads the local and partner addresses of a rail or network.
void read_addresses(ConfigObject& object, std::string& address, std::string& partner_address) {
  address = object.text("address", std::nullopt);
  partner_address = object.text("partner_address", std::nullopt);
  const int own = family_of(address);
  const int partner = family_of(partner_address);
  for (const auto& [key, text, family] :
       {std::tuple{"address", &address, own}, std::tuple{"partner_address", &partner_address, partner}}) {
    if (family == AF_UNSPEC && !text->empty()) {
      object.problems().add(object.path(key), in_quotes(*text), "a numeric IPv4 or IPv6 address");
    }
  }
  if (own != AF_UNSPEC && partner != AF_UNSPEC && own != partner) {
    object.problems().add_sentence(object.path("partner_address"),
                                   "the two addresses must both be IPv4 or both be IPv6");
  }
  if (own != AF_UNSPEC && without_zone(address) == without_zone(partner_address)) {
    object.problems().add(object.path("partner_address"), in_quotes(partner_address) + ", which is this node's own",
                          "the partner's address");
  }
}

void read_path(ConfigObject& rail, RailConfig& config, const Duration& operation_deadline) {
  read_addresses(rail, config.address, config.partner_address);
  config.service_port = rail.integer<std::uint16_t>("service_port");
  config.retry_timeout = rail.milliseconds("retry_timeout_ms");
  if (config.retry_timeout > operation_deadline) {
    rail.problems().add_sentence(rail.path("retry_timeout_ms"),
                                 "retry_timeout_ms is longer than operation_deadline_ms, so it would never be reached");
  }
}

void read_early_boot(ConfigObject& rail, RailConfig& config) {
  rail.leave("early_boot");  // mark it as known, so that a misspelling gets a suggestion
  if (!rail.has("early_boot")) return;
  if (config.address.contains('%') || config.partner_address.contains('%')) {
    rail.problems().add_sentence(rail.path("address"),
                                 "early_boot cannot use an address with a zone, because interface names differ in the "
                                 "initramfs; use a unique local address (fd00::/8)");
  }
  ConfigObject early = rail.object("early_boot", false);
  const bool ipv6 = family_of(config.address) == AF_INET6;
  config.early_boot = read_early_boot_config(early, ipv6, config.fabric == FabricKind::verbs);
}

void read_rail(ConfigObject& rail, RailConfig& config, const Duration& operation_deadline) {
  config.name = read_name<RailName>(rail, "name");
  const std::size_t problems = rail.problems().lines().size();
  config.fabric = rail.choice<FabricKind>("fabric", kFabrics);
  if (rail.problems().lines().size() != problems) return;  // the other keys depend on the fabric
  switch (config.fabric) {
    case FabricKind::shm:
      config.dir = rail.text("dir");
      require_absolute(rail, "dir", config.dir);
      break;
    case FabricKind::iwarp:
      read_path(rail, config, operation_deadline);
      config.crc = rail.boolean("crc");
      config.encrypt_ports = rail.boolean("encrypt_ports");
      read_early_boot(rail, config);
      break;
    case FabricKind::verbs:
      read_path(rail, config, operation_deadline);
      config.ack_timeout = rail.integer<std::uint8_t>("ack_timeout_exponent");
      config.retry_count = rail.integer<std::uint8_t>("retry_count");
      config.traffic_class = rail.integer<std::uint8_t>("traffic_class");
      read_early_boot(rail, config);
      break;
  }
  rail.finish();
}

// The rail's address or folder, which must be unique.
std::string place_of(const RailConfig& rail) {
  if (rail.fabric == FabricKind::shm) return rail.dir;
  return rail.address + " port " + std::to_string(rail.service_port);
}

void read_rails(ConfigObject& ccm, PairConfig& config) {
  std::vector<ConfigObject> rails = ccm.objects("rails", true);
  if (ccm.has("rails") && (rails.empty() || rails.size() > kMaxRails)) {
    ccm.problems().add(ccm.path("rails"), std::to_string(rails.size()) + " rails", "1 to " + std::to_string(kMaxRails));
  }
  for (ConfigObject& rail : rails) {
    RailConfig& read = config.rails.emplace_back();
    read_rail(rail, read, config.operation_deadline);
    for (const RailConfig& other : std::span(config.rails).first(config.rails.size() - 1)) {
      if (!read.name.empty() && other.name == read.name) {
        rail.problems().add(rail.path("name"), in_quotes(read.name.text()) + " twice", "a unique name");
      }
      if (!place_of(read).empty() && place_of(other) == place_of(read)) {
        rail.problems().add_sentence(rail.path("name"), "rails " + in_quotes(other.name.text()) + " and " +
                                                            in_quotes(read.name.text()) + " are both at " +
                                                            place_of(read) + "; each rail needs its own");
      }
    }
  }
}

void check_pace(ConfigObject& object, const NetworkConfig& network, Duration pace) {
  if (network.pace % pace == Duration{}) return;
  std::array<char, 128> text{};
  std::snprintf(text.data(), text.size(), "pace_ms (%g) must be a multiple of ccm.pace_ms (%g)", ms_of(network.pace),
                ms_of(pace));
  object.problems().add_sentence(object.path("pace_ms"), text.data());
}

void read_network(ConfigObject& object, NetworkConfig& network, Duration pace) {
  network.name = read_name<NetworkName>(object, "name");
  read_addresses(object, network.address, network.partner_address);
  network.port = object.integer<std::uint16_t>("port");
  network.pace = object.milliseconds("pace_ms", {.fallback = 2 * ms_of(pace), .min = ms_of(pace)});
  check_pace(object, network, pace);
  object.finish();
}

void read_mailbox_disk(ConfigObject& object, NetworkConfig& disk, Duration pace) {
  // Each node polls the disk once per interval, so a round trip takes several intervals. It must fit in one second.
  constexpr double kSlowestMs = 200;
  const double usual_ms = std::min(kSlowestMs, ms_of(pace) * std::ceil(100 / ms_of(pace)));
  disk.name = read_name<NetworkName>(object, "name");
  disk.device = object.text("device", std::nullopt);
  if (!disk.device.empty()) require_absolute(object, "device", disk.device);
  disk.pace = object.milliseconds(
      "pace_ms",
      {.fallback = std::max(usual_ms, ms_of(pace)), .min = ms_of(pace), .max = std::max(kSlowestMs, ms_of(pace))});
  check_pace(object, disk, pace);
  object.finish();
}

void check_alike(ConfigObject& object, const NetworkConfig& network, const NetworkConfig& other) {
  if (!network.name.empty() && other.name == network.name) {
    object.problems().add(object.path("name"), in_quotes(network.name.text()) + " twice", "a unique name");
  }
  const std::string both = in_quotes(other.name.text()) + " and " + in_quotes(network.name.text());
  if (network.device.empty() && other.address == network.address && other.port == network.port) {
    object.problems().add_sentence(object.path("port"), "networks " + both + " are both at " + network.address +
                                                            " port " + std::to_string(network.port));
  }
  if (!network.device.empty() && other.device == network.device) {
    object.problems().add_sentence(object.path("device"), "mailbox disks " + both + " are both " + network.device);
  }
}

void read_networks(ConfigObject& ccm, PairConfig& config) {
  std::vector<ConfigObject> networks = ccm.objects("networks", false);
  std::vector<ConfigObject> disks = ccm.objects("mailbox_disks", false);
  if (networks.size() + disks.size() > kMaxNetworks) {
    ccm.problems().add(
        ccm.path(disks.empty() ? "networks" : "mailbox_disks"),
        std::to_string(networks.size()) + " networks and " + std::to_string(disks.size()) + " mailbox disks",
        "at most " + std::to_string(kMaxNetworks) + " in total");
  }
  const auto add = [&config](ConfigObject& object, const NetworkConfig& network) {
    for (const NetworkConfig& other : config.networks) check_alike(object, network, other);
    config.networks.push_back(network);
  };
  for (ConfigObject& object : networks) {
    NetworkConfig network;
    read_network(object, network, config.pace);
    add(object, network);
  }
  for (ConfigObject& object : disks) {
    NetworkConfig disk;
    read_mailbox_disk(object, disk, config.pace);
    add(object, disk);
  }
}

void check_whole_seconds(ConfigObject& object, std::string_view key, Duration time) {
  if (time % std::chrono::seconds(1) == Duration{}) return;
  std::array<char, 128> text{};
  std::snprintf(text.data(), text.size(), "%s (%g) must be a whole number of seconds", std::string(key).c_str(),
                ms_of(time));
  object.problems().add_sentence(object.path(key), text.data());
}

void read_watchdog(ConfigObject& ccm, PairConfig& config) {
  ccm.leave("watchdog");  // mark it as known, so that a misspelling gets a suggestion
  if (!ccm.has("watchdog")) return;
  ConfigObject object = ccm.object("watchdog", false);
  WatchdogConfig& read = config.watchdog.emplace();
  read.device = object.text("device", std::nullopt);
  require_absolute(object, "device", read.device);
  if (read.device.size() > kMaxWatchdogPath) {
    object.problems().add(object.path("device"), "a path of " + std::to_string(read.device.size()) + " bytes",
                          "at most " + std::to_string(kMaxWatchdogPath));
  }
  read.container_covers_pools = object.boolean("container_covers_pools");
  if (read.container_covers_pools && !read.names_container()) {
    object.problems().add_sentence(object.path("container_covers_pools"),
                                   read.device +
                                       " resets the whole machine; this setting applies only to a container's watchdog "
                                       "(/run/hapair-watchdog), so remove it");
  }
  read.timeout = object.milliseconds("timeout_ms");
  check_whole_seconds(object, "timeout_ms", read.timeout);
  std::array<char, 224> text{};
  if (const Duration least = kPacesPerWatchdogTimeout * config.pace; read.timeout < least) {
    std::snprintf(
        text.data(), text.size(),
        "timeout_ms (%g) is shorter than %d x ccm.pace_ms (%d x %g = %g): a few late heartbeats would reset the node",
        ms_of(read.timeout), kPacesPerWatchdogTimeout, kPacesPerWatchdogTimeout, ms_of(config.pace), ms_of(least));
    object.problems().add_sentence(object.path("timeout_ms"), text.data());
  }
  object.leave("pretimeout_ms");
  if (object.has("pretimeout_ms")) {
    read.pretimeout = object.milliseconds("pretimeout_ms");
    check_whole_seconds(object, "pretimeout_ms", read.pretimeout);
    if (2 * read.pretimeout > read.timeout) {
      std::snprintf(
          text.data(), text.size(),
          "pretimeout_ms (%g) is longer than half of timeout_ms (%g / 2 = %g): a slightly late feed would trigger it",
          ms_of(read.pretimeout), ms_of(read.timeout), ms_of(read.timeout) / 2);
      object.problems().add_sentence(object.path("pretimeout_ms"), text.data());
    }
  }
  object.finish();
}

void read_poison(ConfigObject& ccm, PairConfig& config) {
  static constexpr std::array<std::string_view, 3> kResets{"none", "watchdog", "sysrq"};
  ConfigObject object = ccm.object("poison", false);
  const PoisonReset usual = config.watchdog ? PoisonReset::watchdog : PoisonReset::none;
  config.poison.bound = object.milliseconds("bound_ms");
  config.poison.reset = object.choice<PoisonReset>("reset", kResets, usual);
  if (config.poison.reset == PoisonReset::watchdog && !config.watchdog) {
    object.problems().add_sentence(
        object.path("reset"),
        "reset is \"watchdog\", but ccm.watchdog is not set; set ccm.watchdog.device, or choose another reset method");
  }
  object.finish();
}

}  // namespace

std::string without_zone(const std::string& address) { return address.substr(0, address.find('%')); }

int family_of(const std::string& address) {
  const std::string host = without_zone(address);
  const bool has_zone = host.size() < address.size();
  const std::string zone = has_zone ? address.substr(host.size() + 1) : "";
  if (address.contains('\0') || (has_zone && (zone.size() >= IF_NAMESIZE || !is_word(zone, "._-")))) return AF_UNSPEC;
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  if (::inet_pton(AF_INET6, host.c_str(), bytes.data()) == 1) return AF_INET6;
  return !has_zone && ::inet_pton(AF_INET, host.c_str(), bytes.data()) == 1 ? AF_INET : AF_UNSPEC;
}

std::string described_name(const std::string& text) {
  constexpr std::size_t kLongest = 31;
  if (text.size() <= kLongest) return in_quotes(text);
  return in_quotes(text.substr(0, 2 * kLongest)) + ", which is too long (" + std::to_string(text.size()) +
         " bytes), so choose a shorter name";
}

PairConfig read_pair_config(ConfigObject& root) {
  PairConfig config;
  root.leave("$schema");  // for editors: hapair.schema.json
  root.leave("nodes");    // resolved by load_document()
  config.pair = read_name<PairName>(root, "pair");
  config.node = read_name<NodeName>(root, "node");
  config.partner = read_name<NodeName>(root, "partner");
  if (!config.node.empty() && config.node == config.partner) {
    root.problems().add(root.path("partner"), "\"" + config.partner.text() + "\", which is this node's own name",
                        "the partner's name");
  }
  config.key_file = root.text("key_file");
  config.run_dir = root.text("run_dir");
  config.boot_id_file = root.text("boot_id_file");
  require_absolute(root, "key_file", config.key_file);
  require_absolute(root, "run_dir", config.run_dir);
  require_absolute(root, "boot_id_file", config.boot_id_file);

  ConfigObject ccm = root.object("ccm", true);
  config.pace = ccm.milliseconds("pace_ms");
  config.operation_deadline = ccm.milliseconds("operation_deadline_ms");
  if (config.operation_deadline < 2 * config.pace) {
    std::array<char, 160> text{};
    std::snprintf(
        text.data(), text.size(),
        "operation_deadline_ms (%g) is shorter than 2 x pace_ms (2 x %g = %g): a slow read would drop the connection",
        ms_of(config.operation_deadline), ms_of(config.pace), 2 * ms_of(config.pace));
    ccm.problems().add_sentence(ccm.path("operation_deadline_ms"), text.data());
  }
  config.port_memory_bytes = ccm.integer<std::uint64_t>("port_memory_mib") << 20U;
  read_rails(ccm, config);
  read_networks(ccm, config);
  read_watchdog(ccm, config);
  read_poison(ccm, config);
  ccm.finish();
  return config;
}

std::expected<PairKeys, std::string> load_keys(const std::string& file) {
  forbid_core_dumps();
  struct stat st{};
  if (::stat(file.c_str(), &st) != 0) {
    return std::unexpected(
        errno_text("key_file " + file) +
        "; allowed: the pair's key, which is the same on both nodes. Copy it from the partner with scp -p, "
        "then run: hapair restart. Only for a new pair, hapair init creates one");
  }
  if (!S_ISREG(st.st_mode)) return std::unexpected("key_file " + file + ": found something that is not a regular file");
  if ((st.st_mode & 077) != 0) {
    std::array<char, 8> mode{};
    std::snprintf(mode.data(), mode.size(), "%04o", static_cast<unsigned>(st.st_mode & 07777));
    return std::unexpected("key_file " + file + ": found mode " + mode.data() +
                           ", which others can read or write; allowed: 0600 or 0400 (chmod 600 " + shell_quoted(file) +
                           "; also replace the key, because it may have been exposed)");
  }
  if (st.st_uid != 0 && st.st_uid != ::geteuid()) {
    return std::unexpected("key_file " + file + ": found owner uid " + std::to_string(st.st_uid) +
                           ", which is neither root nor this program's user; allowed: root (chown root " + file +
                           "; also replace the key, because it may have been exposed)");
  }
  auto content = read_file(file, kKeyFileBytes);
  if (!content) return std::unexpected("key_file " + content.error());
  auto keys = parse_key_file(*content);
  if (!keys) return std::unexpected("key_file " + file + ": " + keys.error());
  return keys;
}

std::expected<BootId, std::string> load_boot_id(const std::string& file) {
  const auto content = read_file(file, 256);
  if (!content) return std::unexpected("boot_id_file " + content.error());
  const auto id = BootId::parse(*content);
  if (!id || !id->known())
    return std::unexpected("boot_id_file " + file + ": does not contain a boot ID (8-4-4-4-12 hexadecimal digits)");
  return *id;
}

}  // namespace hapair::ccm
