// The drill probe for smb://: a client that stays connected and sends SMB2 echo requests, which need no login.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include "ccm/base/fd.h"

namespace hapair::drills {

class SmbEchoes {
 public:
  // `connect` returns an invalid descriptor if it fails.
  explicit SmbEchoes(std::function<Fd()> connect) : connect_(std::move(connect)) {}

  // Sends one request, after connecting if needed. Returns the error, or "".
  std::string once();

 private:
  std::string exchange(std::uint8_t command, std::string_view body, int wait_ms);

  std::function<Fd()> connect_;
  Fd socket_;
  std::uint64_t message_id_ = 0;
};

}  // namespace hapair::drills
