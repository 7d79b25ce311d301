// Text helpers of `hapair init` and `hapair check`.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::cli {

// The parsed value of a question or flag. The error is "found ...; allowed: ...".
template <class T>
using Taken = std::expected<T, std::string>;
using Checked = Taken<void>;
Taken<std::string> take_path(std::string_view text);  // absolute
// A text that no other call returns, on any node.
std::string random_seed();
// Refuses text that is not UTF-8, which a configuration cannot hold. The error does not show the text.
Checked check_encoding(std::string_view text);
// Whether this can be the name of a volume, a group or a dataset. The resource agents use such names without quotes.
bool is_volume_name(std::string_view text);

Checked about_key(const std::string& key, const auto& taken) {
  return taken ? Checked() : std::unexpected(key + ": " + taken.error());
}

// An IPv6 address in brackets. Other text is returned as it is.
inline std::string in_brackets(const std::string& address) {
  return address.contains(':') ? "[" + address + "]" : address;
}
// Quoted and escaped.
std::string in_json(std::string_view text);
std::string not_allowed(std::string_view found, std::string_view allowed);
// Leaves out empty parts.
std::vector<std::string> parts_of(std::string_view text, char at);
std::string comma_lines(const std::vector<std::string>& lines);
// Returns a subnet such as "192.0.2.0/24".
std::string subnet_of(const std::string& address, int prefix_length);

// The last address of an IPv4 subnet.
std::string broadcast_of(const std::string& address, int prefix_length);
// The canonical form of an IP address, without its zone. Other text is returned as it is.
std::string normal_address(const std::string& address);

}  // namespace hapair::cli
