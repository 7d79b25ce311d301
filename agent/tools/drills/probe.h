// `hapair drill probe`: a client that repeatedly uses one service and reports each attempt. It runs on the observer, or
// on a real client's host (--probe-at).
//
//   tcp:HOST:PORT                a connection
//   http://HOST[:PORT]/PATH      a GET that is answered with a status below 400
//   iscsi://HOST[:PORT]/IQN/LUN  a read of the LUN's first block, by a client that stays logged in
//   nfs://HOST/PATH              a request for the free space, by an NFSv3 client that stays mounted
//   smb://HOST[:PORT]            an SMB2 echo, by a client that stays connected
//   command:WORD WORD...         a program that exits with 0, such as a read of a mount
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "agent/tools/client/contact.h"

namespace hapair::drills {

struct ProbeTarget {
  enum class Kind : std::uint8_t { tcp, http, iscsi, nfs, smb, command };
  Kind kind = Kind::tcp;
  std::string host;  // an IPv6 address has no brackets here
  std::string port;
  std::string path;  // for iSCSI, the target's name
  int lun = 0;
  std::vector<std::string> words;
};

// Means that the target is on the first line of the input, where ssh's shell cannot split it.
inline constexpr std::string_view kTargetFollows = "-";

// The error says what was found and what is allowed.
std::expected<ProbeTarget, std::string> parse_probe(const std::string& text);

// Prints {"at_ns", "took_us", "ok"} for each attempt, with "why" after a failure, until its input ends. It answers
// "time" as a guardian does.
cli::Exit probe(const cli::Common& common, const std::string& target);

}  // namespace hapair::drills
