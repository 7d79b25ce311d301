// `hapair drill probe`: a client that asks for one service again and again and tells how each try went. It is run by
// whoever drills, or at the host of a real client (--probe-at).
//
//   tcp:HOST:PORT                a connection
//   http://HOST[:PORT]/PATH      a GET that is answered with a status below 400
//   iscsi://HOST[:PORT]/IQN/LUN  a read of the LUN's first block, by a client that stays logged in
//   nfs://HOST/PATH              a request for the free space, by an NFSv3 client that stays mounted
//   command:WORD WORD...         a program that ends with 0, such as a read of a mount
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "agent/client/contact.h"

namespace hapair::drills {

struct ProbeTarget {
  enum class Kind : std::uint8_t { tcp, http, iscsi, nfs, command };
  Kind kind = Kind::tcp;
  std::string host;  // of an IPv6 address without its brackets
  std::string port;
  std::string path;  // of iscsi the name of the target
  int lun = 0;
  std::vector<std::string> words;
};

// Instead of a target: it is the first line of the input. A shell on the way, such as ssh's, would take it apart.
inline constexpr std::string_view kTargetFollows = "-";

// The error says what was found and what is allowed.
std::expected<ProbeTarget, std::string> parse_probe(const std::string& text);

// A line for each try: {"at_ns", "took_us", "ok"}, and "why" where it failed; and it answers "time" as a guardian does.
// Until its input ends.
cli::Exit probe(const cli::Common& common, const std::string& target);

}  // namespace hapair::drills
