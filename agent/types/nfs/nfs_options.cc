#include "agent/types/nfs/nfs_options.h"

#include <algorithm>
#include <cctype>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "ccm/config/document.h"

namespace hapair::files {
namespace {

// The names are those that nfs-utils 2.6 and 2.8 accept.
constexpr std::string_view kFlags =
    "ro rw secure insecure sync async nohide hide crossmnt nocrossmnt wdelay no_wdelay root_squash no_root_squash "
    "all_squash no_all_squash subtree_check no_subtree_check auth_nlm no_auth_nlm secure_locks insecure_locks acl "
    "no_acl pnfs no_pnfs nordirplus security_label mountpoint mp ";
constexpr std::string_view kWithValue =
    "anonuid anongid squash_uids squash_gids fsid mountpoint mp refer replicas sec xprtsec reexport ";

bool is_listed(std::string_view names, const std::string& name) {
  return letters_and(name, "_") && (" " + std::string(names)).contains(" " + name + " ");
}

bool is_option_number(std::string_view text) {
  constexpr std::size_t kMostDigits = 10;
  return !text.empty() && text.size() <= kMostDigits && text.find_first_not_of("0123456789") == text.npos;
}

bool is_fsid(const std::string& value) {
  constexpr int kUuidDigits = 32;
  const auto digits = std::ranges::count_if(value, [](unsigned char c) { return std::isxdigit(c) != 0; });
  const bool hexadecimal = value.starts_with("0x") && value.size() > 2 && std::cmp_equal(digits + 1, value.size());
  return value == "root" || hexadecimal || is_option_number(value) || digits == kUuidDigits;
}

std::optional<OptionProblem> value_problem(const std::string& name, const std::string& value) {
  const std::string option = shown(name + "=" + value);
  if (!letters_and(value, "_./:@+-")) return OptionProblem{option + " needs a value, as in exports(5)"};
  if (name.starts_with("anon") && !is_option_number(value.substr(value.starts_with('-') ? 1 : 0)))
    return OptionProblem{option + " needs a number, such as 65534"};
  if (name == "fsid" && !is_fsid(value))
    return OptionProblem{option + " needs a number or a UUID; remove it, and hapair chooses one"};
  const auto is_plain = [](const std::string& flavor) { return flavor == "sys" || flavor == "none"; };
  if (name == "xprtsec" || name == "reexport" ||
      (name == "sec" && !std::ranges::all_of(split_trimmed(value, ":"), is_plain)))
    return OptionProblem{option + " cannot work, because a pool's server has no Kerberos, TLS or re-export; remove it",
                         name != "sec" || value.contains("krb5")};
  return std::nullopt;
}

std::optional<OptionProblem> single_option_problem(const std::string& option) {
  const std::size_t equals = option.find('=');
  const std::string name = option.substr(0, equals);
  if (equals == std::string::npos && is_listed(kFlags, name)) return std::nullopt;
  if (is_listed(kWithValue, name)) return value_problem(name, equals == option.npos ? "" : option.substr(equals + 1));
  if (is_listed(kFlags, name)) return OptionProblem{shown(name) + " takes no value"};
  const std::string nearest = ccm::nearest_word(name, split_trimmed(std::string(kFlags).append(kWithValue), " "));
  return OptionProblem{shown(name) + " is not an export option; " +
                       (nearest.empty() ? "see exports(5)" : "did you mean " + shown(nearest) + "?")};
}

}  // namespace

std::optional<OptionProblem> option_problem(std::string_view options) {
  std::optional<OptionProblem> found;
  bool in_id_list = false;  // as in squash_uids=0-15,20
  for (const std::string& option : split_trimmed(options, ",")) {
    if (in_id_list && option.find_first_not_of("0123456789-") == std::string::npos) continue;
    in_id_list = option.starts_with("squash_");
    if (auto problem = single_option_problem(option); problem && (!found || found->well_formed)) found = problem;
  }
  return found;
}

std::string last_of(std::string_view options, std::string_view one, std::string_view other) {
  std::string last;
  for (const std::string& option : split_trimmed(options, ",")) {
    if (option == one || option == other) last = option;
  }
  return last;
}

std::string value_of(std::string_view options, const std::string& name) {
  std::string value;
  for (const std::string& option : split_trimmed(options, ",")) {
    if (option.starts_with(name + "=")) value = option.substr(name.size() + 1);
  }
  return value;
}

}  // namespace hapair::files
