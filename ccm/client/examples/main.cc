// mirror: an example that replicates a log into the partner's memory over a port.

#include "ccm/arguments/arguments.h"
#include "ccm/client/examples/options.h"
#include "ccm/client/examples/record.h"

int main(int argc, char** argv) {
  using hapair::mirror::Options;
  Options options;
  int (*chosen)(const Options&) = nullptr;
  hapair::arguments::Parser parser{"mirror a log into the partner's memory through a ccmd port"};
  hapair::arguments::Command app = parser.root();
  app.require_subcommand();
  app.add_flag("--json", options.json, "print JSON");
  const auto add = [&](const char* name, const char* what, int (*run)(const Options&)) {
    hapair::arguments::Command command = app.add_subcommand(name, what);
    command.on_chosen([&chosen, run] { chosen = run; });
    command.add_option("--record-bytes", options.record_bytes, "the record size; must match on both nodes")
        .range(std::uint64_t{4096}, std::uint64_t{1} << 24U)
        .show_default();
    return command;
  };
  const auto add_member = [&](hapair::arguments::Command command) {
    command.add_option("--socket", options.socket, "this node's ccmd socket").show_default();
    command.add_option("--name", options.name, "the consumer's name; must match on both nodes").show_default();
    command.add_option("--slots", options.slots, "the number of records in the ring; must match on both nodes")
        .range(2, 4096)
        .show_default();
  };
  hapair::arguments::Command send =
      add("send", "send records, and exit when the receiver has them all", hapair::mirror::run_sender);
  add_member(send);
  send.add_option("--records", options.records, "the number of records (default: until Ctrl-C)");
  send.add_option("--pause-ms", options.pause_ms, "the pause between records");
  send.add_flag("!--no-checksum", options.checksum, "skip the CRC32C of the payload");
  send.add_option("--acknowledged", options.acknowledged,
                  "a file that records the last acknowledged record, for verify");
  send.add_option("--patience-s", options.patience_s, "how long to wait for a receiver").show_default();
  hapair::arguments::Command receive = add("receive", "receive records until Ctrl-C", hapair::mirror::run_receiver);
  add_member(receive);
  receive.add_option("--log", options.log, "the file to append records to");
  receive.add_option("--stall-limit-s", options.stall_limit_s,
                     "report I/O progress, and count as storage-stalled if a write to the log takes longer than this");
  hapair::arguments::Command verify =
      add("verify", "check that a receiver's log has every acknowledged record", hapair::mirror::verify_log);
  verify.add_option("--log", options.log, "the receiver's log").required();
  verify.add_option("--acknowledged", options.acknowledged, "the sender's acknowledgement file").required();
  if (const auto status = parser.parse(argc, argv)) return *status;
  return chosen(options);
}
