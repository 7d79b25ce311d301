// The drill probe for iscsi://: a client that stays logged in and repeatedly reads the first block of a LUN.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/tools/iscsi/session.h"

namespace hapair::drills {

class IscsiReads {
 public:
  explicit IscsiReads(iscsi::Target target);

  // One read, after a login if needed. Returns the error, or an empty string. After an error, the next call logs in
  // again.
  std::string once();

 private:
  iscsi::Target target_;
  iscsi::Timeouts timeouts_;
  std::unique_ptr<iscsi::Session> session_;
  std::vector<std::byte> block_;
  bool answered_ = false;
};

// This host's initiator name from open-iscsi's `file`, or else hapair's default.
std::string initiator_name(const std::string& file = "/etc/iscsi/initiatorname.iscsi");

}  // namespace hapair::drills
