#include "agent/types/nfs/nfs_exports.h"

#include <fmt/core.h>
#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/types/files/stable_hash.h"
#include "agent/types/nfs/nfs_options.h"
#include "ccm/base/escape.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

constexpr std::string_view kDefaultOptions = "rw,sync,no_subtree_check,fsid=1";
constexpr std::string_view kClientSeparators = " ,\t\r\n";
constexpr std::size_t kLongestPath = 1000;   // exportfs allows 1024 bytes
constexpr std::size_t kLongestClient = 450;  // with its options; exportfs allows 512 bytes
constexpr const char* kSpaceBeforeOptions =
    "options must directly follow their client, without a space, as in 192.0.2.0/24(ro)";

std::string normal_path(const std::string& path) {
  std::string normal = std::filesystem::path(path).lexically_normal();
  if (normal.ends_with('/')) normal.pop_back();
  return normal;
}

std::string_view take_front(std::string_view& text, std::size_t length) {
  const std::string_view front = text.substr(0, length);
  text.remove_prefix(front.size());
  return front;
}

// A client with its options, or options alone.
struct ClientWord {
  std::string host;
  std::string options;
  bool has_dash = false;
};

// An option that stands where a host should. Other options, such as "secure", could be the names of hosts.
std::string stray_option(const std::string& host) {
  const std::string word = in_lower_case(host);
  if (word == "readonly" || word == "read-only" || word == "read_only") return "ro";
  return word == "ro" || word == "rw" || (word.contains('_') && !option_problem(word)) ? word : "";
}

// "10.1.0.0/24" for "10.1.0.*", which 0.2.0 passed to exportfs. Empty for other text.
std::string network_of_pattern(const std::string& host) {
  std::vector<std::string> parts = split_trimmed(host, ".");
  const std::size_t all = parts.size();
  while (!parts.empty() && parts.back() == "*") parts.pop_back();
  const std::size_t fixed = parts.size();
  if (fixed == 0 || fixed == all || all > 4 || host.contains("..")) return {};
  parts.resize(4, "0");
  const std::string network = fmt::format("{}/{}", joined(parts, "."), 8 * fixed);
  return parse_client_host(network) ? network : "";
}

std::expected<std::vector<ClientWord>, std::string> client_words(std::string_view text) {
  std::vector<ClientWord> words;
  while (take_front(text, text.find_first_not_of(kClientSeparators)), !text.empty()) {
    if (text.starts_with('#')) {
      take_front(text, text.find('\n'));
      continue;
    }
    if (text.starts_with('-')) {
      words.push_back({"", std::string(take_front(text, text.find_first_of(" \t\r\n")).substr(1)), true});
      continue;
    }
    words.push_back({std::string(take_front(text, text.find_first_of(" ,\t\r\n("))), ""});
    if (!text.starts_with('(')) continue;
    const std::size_t close = text.find(')');
    if (close == std::string_view::npos) return std::unexpected("a \")\" is missing");
    const std::string_view options = take_front(text, close + 1);
    words.back().options = options.substr(1, options.size() - 2);
  }
  return words;
}

// Among networks, mountd takes the first that matches. So the smallest must come first.
void sort_by_precedence(std::vector<NfsClient>& clients) {
  const auto order = [](const NfsClient& client) {
    const std::string& text = client.host.text;
    const bool network = client.host.kind == ClientHost::Kind::network;
    return std::pair(client.host.rank(), network ? -parse_number<int>(text.substr(text.find('/') + 1)).value_or(0) : 0);
  };
  std::multimap<std::pair<int, int>, NfsClient> sorted;
  for (NfsClient& client : clients) sorted.emplace(order(client), std::move(client));
  clients.clear();
  for (auto& [place, client] : sorted) clients.push_back(std::move(client));
}

// As in "/srv/my files 192.0.2.5(rw)", which has a space in its path.
bool looks_like_rest_of_path(const std::vector<ClientWord>& words) {
  const auto is_bare = [](const ClientWord& word) { return word.options.empty() && letters_and(word.host, "_-"); };
  return is_bare(words.front()) && !std::ranges::all_of(words, is_bare);
}

class ExportParser {
 public:
  explicit ExportParser(const Settings& settings)
      : directory_(normal_path(settings("directory"))),
        options_(settings("options").empty() ? std::string(kDefaultOptions) : settings("options")) {}

  // In `clients`, options that stand alone apply to the client before them.
  void add_clients(const std::string& clients) {
    if (split_trimmed(clients, kClientSeparators).empty()) return;
    parameter_ = "options";
    if (!accepts(options_, true)) return;
    if (last_of(options_, "rw", "ro").empty())
      tolerate("these options replace the default, so the export would be read-only; add rw or ro");
    parameter_ = "clients";
    auto words = client_words(clients);
    if (!words) return refuse(words.error());
    apply_stray_options(*words);
    std::vector<ClientWord> merged;
    for (const ClientWord& word : *words) {
      if (!word.host.empty()) {
        merged.push_back({word.host, options_ + "," + word.options});
      } else if (merged.empty()) {
        return refuse(kSpaceBeforeOptions);
      } else {
        tolerate(kSpaceBeforeOptions);
        merged.back().options += "," + word.options;
      }
    }
    for (ClientWord& word : merged) {
      if (const std::string network = network_of_pattern(word.host); !network.empty())
        tolerate(shown(std::exchange(word.host, network)) + " is taken for " + network + "; write that");
      add_client(directory_, word, true);
    }
  }

  void add_line(const std::string& line) {
    parameter_ = "exports";
    context_ = shown(line) + ": ";
    std::string_view rest = line;
    const std::string path = normal_path(take_export_path(rest));
    if (!lies_in(path, directory_) || path.size() > kLongestPath || escaped(path) != path)
      return refuse("an export must begin with " + shown(directory_) + " or a folder below it");
    if (path.substr(directory_.size()).starts_with("/.hapair-")) return refuse("this folder belongs to hapair");
    auto words = client_words(rest);
    if (!words) return refuse(words.error());
    apply_stray_options(*words);
    std::string defaults;
    if (!words->empty() && words->front().has_dash) {
      defaults = words->front().options;
      words->erase(words->begin());
    }
    if (words->empty()) return refuse("name its clients after the path, as in 192.0.2.0/24(rw), or * for anyone");
    if (std::ranges::count(*words, "", &ClientWord::host) > 0) return refuse(kSpaceBeforeOptions);
    const bool only_id = defaults.empty() || (defaults.starts_with("fsid=") && !defaults.contains(','));
    if (only_id && looks_like_rest_of_path(*words))
      tolerate(fmt::format("{0} is taken for a client; if it is one, write {1}(ro), or else put the path in quotes",
                           shown(words->front().host), words->front().host));
    for (const ClientWord& word : *words) add_client(path, {word.host, defaults + "," + word.options}, false);
  }

  NfsExports take() {
    if (result_.exports.empty() && result_.problems.empty())
      result_.problems.push_back({"clients", "nothing is exported; set clients or exports"});
    for (NfsExport& entry : result_.exports) sort_by_precedence(entry.clients);
    return std::move(result_);
  }

 private:
  void refuse(const std::string& text) { result_.problems.push_back({parameter_, context_ + text}); }
  void tolerate(const std::string& text) { result_.problems.push_back({parameter_, context_ + text, true}); }

  // Earlier releases took such a word for a host. It now restricts the clients since the previous one, or if it comes
  // first, all of them. It never grants anything.
  void apply_stray_options(std::vector<ClientWord>& words) {
    std::vector<ClientWord> kept;
    std::string for_all;
    std::size_t first = 0;
    bool after_option = false;
    for (ClientWord& word : words) {
      if (in_lower_case(word.host) == "except") tolerate(kNoExceptions);
      const std::string option = word.options.empty() ? stray_option(word.host) : "";
      if (option.empty()) {
        if (std::exchange(after_option, false)) first = kept.size();
        kept.push_back(std::move(word));
        continue;
      }
      tolerate(fmt::format("{} is an option, not a client; write it as in 192.0.2.0/24({})", shown(word.host), option));
      after_option = true;
      if (option != "ro" && option != "all_squash" && option != "root_squash") continue;
      if (std::ranges::all_of(kept, &ClientWord::has_dash)) for_all += "," + option;
      for (std::size_t i = first; i < kept.size(); ++i) kept[i].options += "," + option;
    }
    for (ClientWord& word : kept) word.options += for_all;
    words = std::move(kept);
  }

  bool accepts(const std::string& options, bool lenient) {
    const auto problem = option_problem(options);
    if (!problem) return true;
    const bool tolerated = lenient && problem->well_formed;
    if (std::ranges::count(result_.problems, context_ + problem->text, &SettingProblem::text) == 0)
      tolerated ? tolerate(problem->text) : refuse(problem->text);
    return tolerated;
  }

  NfsExport& export_at(const std::string& path) {
    const auto [known, is_new] = indexes_.try_emplace(path, result_.exports.size());
    if (is_new) {
      const std::string folder = path.substr(directory_.size());
      result_.exports.push_back({path, folder, folder.empty() ? value_of(options_, "fsid") : fsid_of(folder), {}});
    }
    return result_.exports[known->second];
  }

  void add_client(const std::string& path, const ClientWord& word, bool lenient) {
    const auto host = parse_client_host(word.host);
    if (!host) return refuse(host.error());
    if (!accepts(word.options, lenient)) return;
    const std::string options = joined(split_trimmed(word.options, ","), ",");
    if (host->text.size() + options.size() > kLongestClient) return refuse("the options are too long");
    const std::string given = value_of(options, "fsid");
    const std::string fsid = given.empty() && path == directory_ ? value_of(options_, "fsid") : given;
    if (const std::string& first = fsids_.try_emplace(fsid, path).first->second; !fsid.empty() && first != path)
      return refuse(fmt::format("{} has fsid={} too; remove the option, and hapair chooses one", shown(first), fsid));
    std::vector<NfsClient>& clients = export_at(path).clients;
    const auto [place, is_new] = places_.try_emplace({path, host->text}, clients.size());
    if (is_new && host->kind == ClientHost::Kind::network) {
      const auto& first = networks_.try_emplace({path, overlap_key(*host)}, NfsClient{*host, options}).first->second;
      if (first.options != options)
        tolerate(fmt::format("{} is the same network as {}, with different options; keep one", shown(host->text),
                             shown(first.host.text)));
    }
    if (is_new) return clients.push_back({*host, options});
    NfsClient* same = &clients[place->second];
    if (same->options == options) return;
    const std::string text = shown(host->text) + " is listed twice for this folder, with different options; keep one";
    lenient ? tolerate(text) : refuse(text);
    if (lenient) same->options = options;
  }

  std::string directory_;
  std::string options_;
  std::string parameter_;
  std::string context_;
  NfsExports result_;
  std::map<std::string, std::size_t> indexes_;                         // by path
  std::map<std::pair<std::string, std::string>, std::size_t> places_;  // of the clients, by path and host
  std::map<std::pair<std::string, std::string>, NfsClient> networks_;  // by path and overlap key
  std::map<std::string, std::string> fsids_;                           // the path that has each
};

}  // namespace

std::string take_export_path(std::string_view& line) {
  std::string path;
  bool in_quotes = false;
  for (; !line.empty() && (in_quotes || (line.front() != ' ' && line.front() != '\t')); line.remove_prefix(1)) {
    in_quotes ^= line.front() == '"';
    if (line.front() != '"') path += line.front();
  }
  return in_quotes ? "" : unescaped_path(path);
}

bool NfsClient::may_write() const { return last_of(options, "rw", "ro") == "rw"; }
bool NfsClient::may_be_root() const {
  const bool unsquashed = last_of(options, "root_squash", "no_root_squash") == "no_root_squash" &&
                          last_of(options, "all_squash", "no_all_squash") != "all_squash";
  return unsquashed || parse_number<int>(value_of(options, "anonuid")) == 0;
}
bool NfsClient::keeps_ids() const { return last_of(options, "all_squash", "no_all_squash") != "all_squash"; }

bool NfsClient::is_async() const { return last_of(options, "sync", "async") == "async"; }

bool NfsExport::must_be_mount_point() const {
  return std::ranges::none_of(
      clients, [](const NfsClient& client) { return last_of(client.options, "mountpoint", "mp").empty(); });
}

// The dash keeps exportfs from reading it as a number.
std::string fsid_of(const std::string& folder) { return stable_hash(folder).insert(16, "-"); }

NfsExports parse_exports(const Settings& settings) {
  ExportParser parser(settings);
  parser.add_clients(settings("clients"));
  for (const std::string& line : entries_of(settings("exports"))) parser.add_line(line);
  return parser.take();
}

std::vector<std::string> export_warnings(const std::vector<NfsExport>& exports) {
  std::vector<std::string> warnings;
  for (const NfsExport& entry : exports) {
    const auto network = std::ranges::find_if(entry.clients, [](const NfsClient& client) {
      return client.host.kind == ClientHost::Kind::network && client.may_write();
    });
    const auto hidden = std::find_if(network, entry.clients.end(), [](const NfsClient& client) {
      return !client.host.is_numeric() && client.host.kind != ClientHost::Kind::anyone && !client.may_write();
    });
    if (hidden != entry.clients.end())
      warnings.push_back(fmt::format(
          "{} is read-only for {}, but those of its hosts that are in {} can write; list them by name or address",
          shown(entry.path), hidden->host.text, network->host.text));
  }
  return warnings;
}

std::string export_text(const NfsExport& entry) {
  std::string text = escaped_path(entry.path);
  for (const NfsClient& client : entry.clients)
    text += fmt::format(" {}({})", client.host.text, client.options.empty() ? "ro" : client.options);
  return text;
}

std::string escaped_path(const std::string& path) {
  std::string text;
  for (const char c : path) {
    const auto byte = static_cast<unsigned char>(c);
    text +=
        byte <= ' ' || std::string_view("\"#\\\x7f").contains(c) ? fmt::format("\\{:03o}", byte) : std::string(1, c);
  }
  return text;
}

std::string unescaped_path(std::string_view text) {
  std::string path;
  while (!text.empty()) {
    const bool octal = text.size() >= 4 && text[0] == '\\' && text[1] <= '3' &&
                       text.substr(1, 3).find_first_not_of("01234567") == std::string_view::npos;
    path += octal ? static_cast<char>(std::stoi(std::string(text.substr(1, 3)), nullptr, 8)) : text[0];
    text.remove_prefix(octal ? 4 : 1);
  }
  return path;
}

std::vector<ClientHost> client_hosts(const std::vector<NfsExport>& exports) {
  std::vector<ClientHost> hosts;
  for (const NfsExport& entry : exports) {
    for (const NfsClient& client : entry.clients) hosts.push_back(client.host);
  }
  return hosts;
}

}  // namespace hapair::files
