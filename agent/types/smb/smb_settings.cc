#include "agent/types/smb/smb_settings.h"

#include <algorithm>
#include <cctype>
#include <clocale>
#include <cstdio>
#include <cwctype>
#include <filesystem>
#include <set>
#include <utility>
#include "agent/base/os/text.h"
#include "ccm/base/escape.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

constexpr std::size_t kLongestServerName = 15;
constexpr std::size_t kLongestShareName = 80;

std::string in_capitals(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  return text;
}

// Samba expands % in every value, continues a line after a backslash, and reads several blanks as one.
bool is_plain_for_samba(const std::string& text, std::string_view forbidden) {
  return !text.empty() && escaped(text) == text && text.find_first_of("%\"") == std::string::npos &&
         text.find_first_of(forbidden) == std::string::npos && !text.ends_with('\\') && !text.contains("  ") &&
         !text.starts_with(' ') && !text.ends_with(' ');
}

std::string apply_share_option(const std::string& option, SmbShare& share) {
  if (option == "ro" || option == "rw") {
    share.read_only = option == "ro";
  } else if (option == "hidden") {
    share.hidden = true;
  } else if (option.starts_with("user=") || option.starts_with("writer=")) {
    const std::string name(trimmed(option.substr(option.find('=') + 1)));
    if (!is_plain_for_samba(name, "()=;/*") || name == "@") return shown(name) + " is not a user or @group";
    (option.starts_with("user=") ? share.users : share.writers).push_back(name);
  } else {
    return shown(option) + " is not a share option; use ro, rw, hidden, user=NAME or writer=NAME, once for each name";
  }
  return {};
}

bool is_share_folder(const std::string& folder) {
  const auto is_visible = [](const std::string& part) { return !part.starts_with('.'); };
  return is_plain_for_samba(folder, "\\") && !folder.starts_with('/') && !folder.contains("//") &&
         std::ranges::all_of(split_trimmed(folder, "/"), is_visible);
}

std::expected<SmbShare, std::string> parse_share(const std::string& entry) {
  const std::size_t open = std::min(entry.find('('), entry.size());
  const std::size_t colon = std::min(entry.find(':'), open);
  SmbShare share{.name = std::string(trimmed(entry.substr(0, colon))), .folder = ""};
  share.folder = colon == open ? share.name : trimmed(entry.substr(colon + 1, open - colon - 1));
  if (share.folder.ends_with('/')) share.folder.pop_back();
  if (!is_plain_for_samba(share.name, "\\/[]:|<>+=;,*?)") || share.name.size() > kLongestShareName)
    return std::unexpected(
        R"(a share name has 1 to 80 characters, and none of % " \ / [ ] : | < > + = ; , * ? ( ); choose another)");
  if (std::set<std::string>{"GLOBAL", "GLOBALS", "HOMES", "PRINTERS", "PRINT$", "IPC$"}.contains(
          in_capitals(share.name)))
    return std::unexpected("Samba reserves this name; choose another");
  if (!is_share_folder(share.folder))
    return std::unexpected(
        "its folder must be below the pool's directory, as in docs:office/docs, and must not begin with a dot");
  if (open == entry.size()) return share;
  if (!entry.ends_with(')')) return std::unexpected("a share must end with the \")\" of its options");
  for (const std::string& option : split_trimmed(entry.substr(open + 1, entry.size() - open - 2), ",")) {
    if (std::string problem = apply_share_option(option, share); !problem.empty()) return std::unexpected(problem);
  }
  return share;
}

// Earlier releases took "docs ro" for a name. It stays one, and the share also gets the restriction.
void apply_stray_options(const std::string& entry, SmbShare& share, SmbServer& server) {
  const std::string name = entry.substr(0, entry.find('('));
  const std::vector<std::string> options = split_trimmed(entry.substr(name.size()), "(),");
  if (std::ranges::count(options, "ro") + std::ranges::count(options, "rw") > 0) return;
  const std::vector<std::string> words = split_trimmed(in_lower_case(name), " \t,:[]{}");
  const auto has = [&words](std::initializer_list<std::string_view> strays) {
    return std::ranges::find_first_of(words.begin() + 1, words.end(), strays.begin(), strays.end()) != words.end();
  };
  const bool read_only = has({"ro", "-ro", "readonly", "read-only", "read_only"}) || (has({"read"}) && has({"only"}));
  if (!read_only && !share.writers.empty())
    server.problems.push_back(
        {"shares", shown(entry) + ": writer= alone lets every user write; add ro, as in docs(ro,writer=bob)", true});
  if (!read_only && !has({"rw", "hidden", "#"}) && !name.contains('=')) return;
  share.read_only = read_only;
  share.hidden |= has({"hidden"});
  server.problems.push_back(
      {"shares",
       shown(entry) + ": options belong in parentheses, as in docs(ro); if this is its name, add (rw) or (ro)", true});
}

// Only the accounts of a domain have spaces in their names, as in "@Domain Users".
void check_account_names(const std::string& entry, const SmbShare& share, SmbServer& server) {
  for (const auto* names : {&share.users, &share.writers}) {
    for (const std::string& name : *names) {
      if (server.realm.empty() ? name.contains(' ') : name.contains(" @"))
        server.problems.push_back(
            {"shares", shown(entry) + ": " + shown(name) + " is taken for one name; write user=alice,user=bob", true});
    }
  }
}

void parse_shares(const Settings& settings, SmbServer& server) {
  std::set<std::u32string> names;
  for (const std::string& entry : entries_of(settings("shares"))) {
    auto share = parse_share(entry);
    if (share && !names.insert(case_folded(share->name)).second)
      share = std::unexpected("another share has this name, and SMB ignores case; rename one");
    if (share) {
      apply_stray_options(entry, *share, server);
      check_account_names(entry, *share, server);
      server.shares.push_back(std::move(*share));
    } else {
      server.problems.push_back({"shares", shown(entry) + ": " + share.error()});
    }
  }
  if (entries_of(settings("shares")).empty() && server.include.empty())
    server.problems.push_back({"shares", "nothing is shared; add a share, such as \"docs\""});
}

void parse_smb_clients(const Settings& settings, SmbServer& server) {
  for (const std::string& word : split_trimmed(settings("clients"), " ,\t\r\n")) {
    const auto host = parse_client_host(word);
    const char* const no_options = "SMB clients take no options; give them to a share, as in docs(ro)";
    const std::string lower = in_lower_case(word);
    if (lower == "ro" || lower == "rw") server.problems.push_back({"clients", no_options, true});
    if (lower == "except") server.problems.push_back({"clients", kNoExceptions, true});
    if (word.contains('(')) {
      server.problems.push_back({"clients", no_options});
    } else if (!host) {
      server.problems.push_back({"clients", host.error()});
    } else if (host->kind == ClientHost::Kind::netgroup ||
               (host->kind == ClientHost::Kind::wildcard &&
                !(word.starts_with("*.") && letters_and(word.substr(2), "._-")))) {
      server.problems.push_back(
          {"clients", "Samba cannot match " + shown(word) + "; use addresses, networks, names or *.example.org"});
    } else {
      server.clients.push_back(*host);
    }
  }
}

bool is_id_range(const std::string& range) {
  constexpr unsigned long kLowest = 10000;  // IDs from 3000 to 7999 go to Samba's built-in groups
  constexpr std::size_t kMostDigits = 9;
  const std::vector<std::string> ends = split_trimmed(range, "-");
  const auto is_number = [](const std::string& end) {
    return end.size() <= kMostDigits && end.find_first_not_of("0123456789") == std::string::npos;
  };
  return ends.size() == 2 && range == joined(ends, "-") && std::ranges::all_of(ends, is_number) &&
         std::stoul(ends[0]) >= kLowest && std::stoul(ends[0]) < std::stoul(ends[1]);
}

}  // namespace

std::u32string case_folded(const std::string& text) {
  static const locale_t kUnicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  std::u32string folded = std::filesystem::path(in_capitals(text)).u32string();
  for (char32_t& c : folded) c = kUnicode == nullptr ? c : ::towupper_l(c, kUnicode);
  return folded;
}

SmbServer parse_smb_server(const Settings& settings) {
  const auto setting = [&settings](const char* name, const std::string& usual) {
    return settings(name).empty() ? usual : settings(name);
  };
  SmbServer server;
  server.name = in_capitals(settings("name"));
  server.realm = in_capitals(settings("realm"));
  server.workgroup = in_capitals(
      setting("workgroup", server.realm.empty() ? "WORKGROUP" : server.realm.substr(0, server.realm.find('.'))));
  server.idmap = setting("idmap", "rid");
  server.id_range = setting("id_range", "1000000-1999999");
  server.include = settings("include");
  const std::string durable = setting("durable", "true");
  server.durable = durable != "false";
  server.macs = settings("macs") == "true";
  server.persistent_handles = settings("persistent_handles") == "true";
  server.previous_versions = settings("previous_versions") == "true";
  server.mounts_flush = settings(kMountsFlush) == "true";
  const auto require = [&](const char* parameter, bool valid, const char* allowed) {
    if (!valid) server.problems.push_back({parameter, "found " + shown(settings(parameter)) + "; allowed: " + allowed});
  };
  require("directory", is_plain_for_samba(settings("directory"), "\\"), "a path without %, quotes or backslashes");
  require("name", letters_and(server.name, "-") && server.name.size() <= kLongestServerName && server.name[0] != '-',
          "1 to 15 letters, digits or '-'");
  require("realm", server.realm.empty() || (letters_and(server.realm, ".-") && server.realm.contains('.')),
          "the domain's DNS name, such as ad.example.org");
  require("workgroup",
          letters_and(server.workgroup, "-_") && server.workgroup.size() <= kLongestServerName &&
              server.workgroup != server.name,
          "the domain's short name, of at most 15 characters, which must differ from the server's name");
  require("idmap", server.idmap == "rid" || server.idmap == "ad", "rid or ad");
  require("id_range", is_id_range(server.id_range), "a range from 10000 upward, such as 1000000-1999999");
  require("durable", durable == "true" || durable == "false", "true or false");
  require("macs", server.macs || setting("macs", "false") == "false", "true or false");
  require("previous_versions", server.previous_versions || setting("previous_versions", "false") == "false",
          "true or false");
  require("persistent_handles",
          server.persistent_handles ? server.durable : setting("persistent_handles", "false") == "false",
          "false, or true while durable is on");
  require("include",
          server.include.empty() || (server.include.starts_with('/') && is_plain_for_samba(server.include, "\\") &&
                                     !lies_in(server.include, "/etc/samba")),
          "an absolute path outside /etc/samba, such as /etc/hapair/shares.conf");
  parse_smb_clients(settings, server);
  parse_shares(settings, server);
  return server;
}

std::string share_text(const SmbShare& share, const std::string& directory) {
  std::string options = share.read_only ? "ro" : "rw";
  if (share.hidden) options += ",hidden";
  for (const std::string& user : share.users) options += ",user=" + user;
  for (const std::string& writer : share.writers) options += ",writer=" + writer;
  return share.name + ":" + directory + "/" + share.folder + "(" + options + ")";
}

}  // namespace hapair::files
