// The actions of an `address` resource. They run in a child process, because a driver can block netlink for seconds.
#pragma once

#include <string>

namespace hapair::agent {

struct AddressOrder {
  std::string action;  // start, stop or monitor
  std::string ip;
  std::string prefix_length;  // empty: use the prefix length of the interface's subnet
  std::string interface;      // empty: use the interface whose subnet contains the address
  std::string netns;          // empty: the node's own network namespace
  std::string gateway{};      // empty: follow the node's routes
  bool create_netns = false;
  std::string run_dir{};  // has the record of the added addresses; empty: the default
};

// Returns an OCF exit code, and prints the reason for a failure. A start reads the connections to tickle from the
// standard input, and leaves a process behind that repeats the announcements for a few seconds.
int run_address_action(const AddressOrder& order);
// Why a start would find no usable interface; empty if it would. It changes nothing.
std::string placement_problem(const AddressOrder& order);

}  // namespace hapair::agent
