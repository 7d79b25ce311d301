// The mirror's command line.
#pragma once

#include <cstdint>
#include <string>

namespace hapair::mirror {

struct Options {
  std::string socket = "/run/hapair/ccm.sock";
  std::string name = "mirror";
  std::size_t record_bytes = std::size_t{64} * 1024;
  std::size_t slots = 64;
  std::uint64_t records = 0;  // how many to send; 0: until interrupted
  double pause_ms = 0;        // between two records
  bool checksum = true;
  std::string acknowledged;  // sender: a file with the last mirrored record, valid after a crash
  std::string log;           // receiver: the file that gets every record
  bool json = false;
  double patience_s = 60;    // how long to wait for a partner
  double stall_limit_s = 0;  // receiver: a log write that takes longer is a stall; 0: progress is not reported
};

int run_sender(const Options& options);
int run_receiver(const Options& options);
int verify_log(const Options& options);

}  // namespace hapair::mirror
